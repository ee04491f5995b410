package org.hatask.internal.execute;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;
import static org.mockito.Mockito.mock;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.LongStream;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.NodeLoss;
import org.hatask.Role;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.CallKeys;
import org.hatask.internal.attempt.Trace;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.supervision.IdleSleep;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Hand-overs under streams of calls, with the default limits and a simulated clock. Times are in milliseconds. */
class DrainsTest {

    private static final Drains.DrainLimits LIMITS =
            new Drains.DrainLimits(Duration.ofSeconds(20), Duration.ofSeconds(30));
    private static final long TICK = 10;
    private static final long ENDLESS = 1_000_000;

    @SuppressWarnings("unused")
    static class Desk {

        @HaTask(role = Role.MASTER)
        public void quick() {}

        @HaTask(role = Role.MASTER)
        public void slow() {}

        @HaTask(role = Role.MASTER, timeout = "2s")
        public void urgent() {}

        @HaTask(role = Role.MASTER, delivery = Delivery.DURABLE)
        public void stored() {}

        @HaTask(role = Role.MASTER, delivery = Delivery.DURABLE, onNodeLoss = NodeLoss.FAIL)
        public void once() {}
    }

    private record Call(String task, long takes, int depth, long since) {}

    private record Stream(String task, long takes, int depth, long every) {}

    private final Node self = aNode("n1", "i1").at("http://localhost:1").build();
    private final Journal journal = mock(Journal.class);
    private final Map<String, TaskDefinition> tasks = new HashMap<>();
    private final Map<RunningAttempt, Call> running = new ConcurrentHashMap<>();
    private final List<Stream> streams = new ArrayList<>();
    private final List<Call> held = new ArrayList<>();
    private final Map<String, Long> longestHold = new HashMap<>();
    private final List<String> interrupted = new ArrayList<>();
    private long now;
    private int calls;

    /** Whether each caller repeats its call when it has finished. */
    private boolean loops;

    private boolean ignoresInterrupts;

    private final Drains drains = new Drains(running.keySet(), this::nanos, new IdleSleep());

    private static final class StoppingPeers implements Drains.DrainPeers {

        @Override
        public boolean canExecute(TaskDefinition task) {
            return false;
        }

        @Override
        public boolean hasSuccessor() {
            return false;
        }

        @Override
        public boolean areStopping() {
            return true;
        }

        @Override
        public boolean areStoppingWithTasks() {
            return true;
        }
    }

    private long nanos() {
        return now * 1_000_000;
    }

    private boolean start(String task, long takes, int depth) {
        TaskDefinition definition = tasks.computeIfAbsent(task, method -> Tasks.of(Desk.class, method));
        long deadline = nanos() + definition.direct().timeout().toNanos();
        Attempt attempt = new Attempt(
                definition,
                "t" + ++calls,
                1,
                Partition.CLUSTER,
                7,
                definition.direct().timeout(),
                deadline,
                /* inheritsDeadline= */ false,
                "n2",
                "",
                Trace.NONE,
                depth,
                CallKeys.NONE,
                Set.of(),
                null);
        RunningAttempt entry = new RunningAttempt(
                attempt, () -> new Object[0], () -> 7, this::nanos, definition.isDurable() ? journal : null, nanos());
        if (drains.refusal(self, entry, nanos()) != null) {
            return false;
        }
        entry.tryStart(nanos());
        entry.stopState().detachThread(); // The test's thread must not get the interrupt.
        running.put(entry, new Call(task, takes, depth, now));
        return true;
    }

    private void pass(long millis) {
        for (long end = now + millis; now < end; ) {
            now += TICK;
            running.forEach(this::finishIfDue);
            streams.stream()
                    .filter(stream -> now % stream.every() == 0)
                    .forEach(stream -> held.add(new Call(stream.task(), stream.takes(), stream.depth(), now)));
            for (Call call : held) {
                longestHold.merge(call.task(), now - call.since(), Math::max);
            }
            held.removeIf(call -> start(call.task(), call.takes(), call.depth()));
            drains.advance(nanos());
        }
    }

    private void finishIfDue(RunningAttempt entry, Call call) {
        if (entry.isCancelled() && !ignoresInterrupts) {
            interrupted.add(call.task());
            running.remove(entry);
        } else if (now - call.since() >= call.takes()) {
            running.remove(entry);
            if (loops) {
                held.add(new Call(call.task(), call.takes(), call.depth(), now));
            }
        }
    }

    private boolean stopsBetweenSteps(String task) {
        RunningAttempt attempt = running.keySet().stream()
                .filter(each -> running.get(each).task().equals(task))
                .findFirst()
                .orElseThrow();
        drains.stopEarlyIfDraining(attempt);
        return attempt.isCancelled();
    }

    /** Returns how long the hand-over took. */
    private long handOver() {
        return await(drains.handOver(Partition.CLUSTER, 7, LIMITS));
    }

    private long await(CompletableFuture<Boolean> done) {
        long start = now;
        while (!done.isDone()) {
            assertThat(now - start).isLessThanOrEqualTo(LIMITS.total().toMillis());
            pass(TICK);
        }
        return now - start;
    }

    @ParameterizedTest
    @ValueSource(strings = {"slow", "quick"})
    void aLongCallFinishesWhileShortCallsAreServed(String longTask) {
        streams.add(new Stream("quick", 100, 0, 50));
        pass(1000);
        start(longTask, 10_000, 0);

        assertThat(handOver()).isBetween(10_000L, 10_200L);

        assertThat(interrupted).isEmpty();
        assertThat(running).isEmpty();
        assertThat(longestHold.get("quick")).isLessThanOrEqualTo(200);
        assertThat(start("quick", 100, 1)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"slow,3000", "slow,5000", "slow,9000", "quick,3000", "quick,5000"})
    void overlappingCallsAreNotInterruptedAndHeldNoLongerThanOneOfThemTakes(String task, long takes) {
        streams.add(new Stream("quick", 20, 0, 20));
        streams.add(new Stream(task, takes, 0, 1000));
        pass(12_000);

        handOver();

        assertThat(interrupted).isEmpty();
        assertThat(running).isEmpty();
        assertThat(longestHold.get(task)).isLessThanOrEqualTo(takes);
        assertThat(longestHold.get("quick")).isLessThanOrEqualTo(takes);
    }

    @Test
    void aHangingTaskIsLeftToTheNextMasterWhileOtherCallsFinish() {
        drains.setHangingTasks(Set.of(Tasks.of(Desk.class, "urgent").name()));
        assertThat(start("urgent", ENDLESS, 0)).as("before the hand-over").isTrue();
        streams.add(new Stream("urgent", ENDLESS, 0, 50));
        start("slow", 500, 0);

        assertThat(handOver()).isBetween(500L, 600L);

        assertThat(interrupted).containsExactly("urgent");
    }

    @Test
    void aStartedStoredAttemptOfAHangingTaskFinishesItsStep() {
        drains.setHangingTasks(Set.of(Tasks.of(Desk.class, "stored").name()));
        start("stored", ENDLESS, 0);

        drains.handOver(Partition.CLUSTER, 7, LIMITS);
        pass(1500);

        assertThat(interrupted).isEmpty();
        assertThat(stopsBetweenSteps("stored")).isTrue();
    }

    @Test
    void aMasterWithoutASuccessorKeepsServingAHangingTask() {
        drains.setHangingTasks(Set.of(Tasks.of(Desk.class, "urgent").name()));
        start("urgent", 500, 0);

        drains.shutDown("n1", LIMITS, new StoppingPeers());
        drains.handOver(Partition.CLUSTER, 7, LIMITS);
        pass(1000);

        assertThat(start("urgent", 100, 0)).isTrue();
        assertThat(interrupted).isEmpty();
    }

    static LongStream startsOfTheHandOver() {
        return LongStream.range(1, 40).map(half -> half * 500);
    }

    @ParameterizedTest
    @MethodSource("startsOfTheHandOver")
    void loopsOfLongCallsAreNotInterrupted(long start) {
        loops = true;
        LongStream.of(10, 5000, 6000, 7000, 7500, 8000).forEach(takes -> start("slow", takes, 0));
        pass(start);

        handOver();

        assertThat(interrupted).isEmpty();
        assertThat(longestHold.get("slow")).isLessThanOrEqualTo(8000);
    }

    @Test
    void besideAVeryLongCallOtherCallsWaitAfterHalfOfTheTime() {
        streams.add(new Stream("quick", 10, 0, 100));
        start("slow", 18_000, 0);

        assertThat(handOver()).isEqualTo(18_000);

        assertThat(interrupted).isEmpty();
        assertThat(longestHold.get("quick")).isBetween(7800L, 8000L);
    }

    @Test
    void aCallWaitsAtMostHalfOfItsTimeoutForALongCall() {
        streams.add(new Stream("urgent", 100, 0, 50));
        start("slow", ENDLESS, 0);

        handOver();

        assertThat(interrupted).containsExactly("slow");
        assertThat(longestHold.get("urgent")).isLessThanOrEqualTo(1000 + TICK);
    }

    @Test
    void callsWithAShortTimeoutDoNotKeepTheHandOverOpen() {
        streams.add(new Stream("urgent", 100, 0, 50));
        pass(1000);

        assertThat(handOver()).isLessThanOrEqualTo(300);
    }

    @ParameterizedTest
    @ValueSource(longs = {1000, ENDLESS})
    void aLongShutdownTimeoutDoesNotHoldCallsUntilTheyGiveUp(long earlierCallTakes) {
        streams.add(new Stream("quick", 100, 0, 500));
        start("slow", earlierCallTakes, 0);
        CompletableFuture<Boolean> done = drains.handOver(
                Partition.CLUSTER, 7, new Drains.DrainLimits(Duration.ofMinutes(2), LIMITS.electionWait()));
        assertThat(start("slow", ENDLESS, 0)).isTrue();

        while (!done.isDone()) {
            pass(TICK);
        }

        assertThat(interrupted).containsOnly("slow");
        assertThat(longestHold.get("quick")).isLessThanOrEqualTo(15_000 + TICK);
    }

    @Test
    void shortNestedCallsFromElsewhereAreNotInterruptedWithALongCall() {
        streams.add(new Stream("quick", 300, 1, 50));
        streams.add(new Stream("quick", 300, 2, 50));
        start("slow", ENDLESS, 0);

        handOver();

        assertThat(interrupted).containsExactly("slow");
        assertThat(running).isEmpty();
    }

    @Test
    void aLongNestedCallThatStartsDuringTheHoldIsInterruptedToo() {
        start("slow", ENDLESS, 0);
        CompletableFuture<Boolean> done = drains.handOver(Partition.CLUSTER, 7, LIMITS);
        pass(15_000);
        assertThat(start("slow", ENDLESS, 1)).isTrue();

        await(done);

        assertThat(interrupted).containsExactly("slow", "slow");
        assertThat(done).isCompletedWithValue(true);
    }

    @Test
    void theLastMasterServesTheOtherStoppingNodesUntilTheDeadline() {
        drains.shutDown("n1", LIMITS, new StoppingPeers());
        CompletableFuture<Boolean> done = drains.handOver(Partition.CLUSTER, 7, LIMITS);
        pass(19_000);

        assertThat(start("quick", 100, 1)).isTrue();
        assertThat(start("quick", 100, 0)).isTrue();
        assertThat(await(done)).isEqualTo(1000);
    }

    @Test
    void aLongCallThatStartsDuringTheHandOverFinishesToo() {
        streams.add(new Stream("quick", 100, 0, 50));
        start("quick", 5000, 0);
        CompletableFuture<Boolean> done = drains.handOver(Partition.CLUSTER, 7, LIMITS);
        pass(4500);
        assertThat(start("quick", 10_000, 0)).isTrue();

        await(done);

        assertThat(interrupted).isEmpty();
        assertThat(longestHold.get("quick")).isLessThanOrEqualTo(9500);
    }

    @Test
    void anEndlessCallIsInterruptedAtTheDeadlineAndNoOtherCallIs() {
        streams.add(new Stream("quick", 100, 0, 50));
        start("slow", ENDLESS, 0);

        assertThat(handOver()).isBetween(20_000L, 20_100L);

        assertThat(interrupted).containsExactly("slow");
        assertThat(longestHold.get("quick")).isLessThanOrEqualTo(10_000);
    }

    @Test
    void aStoredTaskIsInterruptedEarlyAndOtherStoredTasksStartMeanwhile() {
        streams.add(new Stream("stored", 100, 0, 1000));
        streams.add(new Stream("quick", 100, 0, 50));
        start("stored", ENDLESS, 0);

        assertThat(handOver()).isBetween(12_000L, 12_200L);

        assertThat(interrupted).containsExactly("stored");
        assertThat(longestHold.get("stored")).isLessThanOrEqualTo(2100);
    }

    @Test
    void aStoredTaskThatCannotRunAgainIsWaitedForAndNoSuchTaskStartsUnlessAwaited() {
        start("once", 15_000, 0);
        CompletableFuture<Boolean> done = drains.handOver(Partition.CLUSTER, 7, LIMITS);

        assertThat(start("once", 100, 0)).isFalse();
        drains.setAwaitedTasks(Set.of(tasks.get("once").name()));
        assertThat(start("once", 100, 0)).isTrue();
        assertThat(await(done)).isBetween(15_000L, 15_100L);
        assertThat(interrupted).isEmpty();
    }

    @Test
    void aStoredTaskThatIgnoresTheEarlyInterruptDoesNotOverlapWithTheSuccessor() {
        ignoresInterrupts = true;
        streams.add(new Stream("quick", 100, 0, 50));
        start("stored", 15_000, 0);

        assertThat(handOver()).isBetween(15_000L, 15_200L);

        assertThat(running).isEmpty();
        assertThat(longestHold.get("quick")).isLessThanOrEqualTo(5000);
    }

    @Test
    void aCallThatIgnoresTheInterruptDelaysTheHandOverByTwoSeconds() {
        ignoresInterrupts = true;
        start("slow", ENDLESS, 0);
        CompletableFuture<Boolean> done = drains.handOver(Partition.CLUSTER, 7, LIMITS);

        assertThat(await(done)).isEqualTo(22_000);
        assertThat(done).isCompletedWithValue(false);
    }

    @Test
    void nestedCallsFromElsewhereDoNotKeepTheHandOverOpen() {
        streams.add(new Stream("quick", 300, 1, 50));
        pass(1000);

        assertThat(handOver()).isLessThan(1000);
    }

    @Test
    void rebalancingHoldsNoCallBesideAnEarlierLongCall() {
        streams.add(new Stream("quick", 100, 0, 50));
        start("slow", ENDLESS, 0);
        CompletableFuture<Boolean> done = drains.rebalance(Partition.CLUSTER, 7, LIMITS);

        assertThat(await(done)).isEqualTo(3000);
        assertThat(done).isCompletedWithValue(false);
        assertThat(longestHold.get("quick")).isZero();
    }

    @Test
    void rebalancingAdmitsNestedCallsAndGivesUpWithoutAnInterrupt() {
        start("quick", 100, 0);
        CompletableFuture<Boolean> done = drains.rebalance(Partition.CLUSTER, 7, LIMITS);
        start("slow", ENDLESS, 0);
        pass(100);

        assertThat(start("slow", 100, 0)).isFalse();
        assertThat(start("slow", 100, 1)).isTrue();
        assertThat(await(done)).isEqualTo(3000);
        assertThat(done).isCompletedWithValue(false);
        assertThat(start("slow", 100, 0)).isTrue();
        assertThat(interrupted).isEmpty();
    }

    @Test
    void aTaskThatHasStoppedBetweenStepsDoesNotStartAgainDuringTheHandOver() {
        start("slow", 5000, 0);
        start("stored", ENDLESS, 0);
        start("once", 5000, 0);
        assertThat(stopsBetweenSteps("stored")).isFalse();

        drains.handOver(Partition.CLUSTER, 7, LIMITS);

        assertThat(stopsBetweenSteps("once")).isFalse();
        assertThat(stopsBetweenSteps("stored")).isTrue();
        assertThat(start("stored", 100, 0)).isFalse();
        assertThat(start("quick", 100, 0)).isTrue();
    }

    @Test
    void aHandOverWaitsForTheCleanUpOfATaskThatHasStoppedBetweenSteps() {
        ignoresInterrupts = true;
        start("stored", 5000, 0);
        CompletableFuture<Boolean> done = drains.handOver(Partition.CLUSTER, 7, LIMITS);

        assertThat(stopsBetweenSteps("stored")).isTrue();
        assertThat(await(done)).isGreaterThanOrEqualTo(5000);
    }

    @Test
    void aRebalancingStopsNoTaskBetweenSteps() {
        start("stored", ENDLESS, 0);
        drains.rebalance(Partition.CLUSTER, 7, LIMITS);

        assertThat(stopsBetweenSteps("stored")).isFalse();
    }
}
