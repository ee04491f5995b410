package org.hatask.internal.durable;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.hatask.NodeLoss;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskRecord;
import org.junit.jupiter.api.Test;

/** Tests the order in which nodes try to claim a task. */
class ClaimRequestTest {

    private static final Instant DUE = Instant.parse("2026-06-01T12:00:00Z");
    private static final Set<String> NODES = Set.of("n1", "n2", "n3");

    private static ClaimRequest by(String node) {
        Set<String> others = new HashSet<>(NODES);
        others.remove(node);
        return new ClaimRequest(
                new Lease(node + ".1", node),
                Map.of("mail", new ClaimRequest.Claimable("()void", 0, others, NodeLoss.RERUN)),
                Duration.ZERO,
                10,
                false);
    }

    private static TaskRecord task(int number) {
        return TaskRecord.submitted("3f9a-d" + number, "mail", "()void", "[]", DUE, "n1", null, Duration.ZERO, null, 3);
    }

    @Test
    void everyTaskHasOneNodeThatIsFirstAndAnotherTurnForEachOther() {
        for (int i = 0; i < 100; i++) {
            TaskRecord task = task(i);
            assertThat(NODES.stream().map(node -> ClaimTurns.earliestClaimTime(by(node), task)))
                    .containsExactlyInAnyOrder(DUE, DUE.plusMillis(150), DUE.plus(ClaimTurns.MAX_DELAY));
        }
    }

    @Test
    void everyNodeIsFirstForItsPart() {
        for (String node : NODES) {
            assertThat(IntStream.range(0, 3000)
                            .mapToObj(ClaimRequestTest::task)
                            .filter(task ->
                                    ClaimTurns.earliestClaimTime(by(node), task).equals(DUE)))
                    .hasSizeBetween(850, 1150);
        }
    }

    @Test
    void noNodeWaitsForTheNodeOfTheLastAttempt() {
        List<String> first = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            TaskRecord failed = Transitions.markFailed(
                    task(i).leasedTo(new Lease("n1.1", "n1")).started(DUE, 0, NodeLoss.RERUN),
                    DUE,
                    new TaskFailure(TaskFailure.Kind.THREW, "no", null),
                    Duration.ZERO);
            List.of("n2", "n3").stream()
                    .filter(node ->
                            ClaimTurns.earliestClaimTime(by(node), failed).equals(DUE))
                    .forEach(first::add);
        }
        assertThat(first).hasSize(100).contains("n2", "n3");
    }
}
