package org.hatask.internal.coordination.groups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.Assignment.Leader;
import org.hatask.internal.cluster.Assignment.PartitionState;
import org.hatask.internal.cluster.Partition;
import org.junit.jupiter.api.Test;

class PartitionAllocatorTest {

    private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");

    private final List<GroupCandidate> candidates = new ArrayList<>();
    private Assignment now = Assignment.NONE;

    private int partitions = 64;

    private GroupCandidate node(String id, int weight) {
        return new GroupCandidate(
                new Leader(id, "x", 1),
                weight,
                true,
                false,
                false,
                Map.of("accounts", partitions, "imports", 1, "reports", 1),
                Set.of(),
                Set.of());
    }

    /** Applies assignments and hand-overs until nothing changes, and returns the number of writes. */
    private int settle() {
        int writes = 0;
        while (true) {
            Assignment next = new PartitionAllocator(now, candidates, 0).next(NOON);
            if (next == now) {
                return writes;
            }
            now = next;
            writes++;
            for (GroupCandidate candidate : candidates) {
                List<Partition> leaving = now.partitionsOf(candidate.leader()).stream()
                        .filter(partition -> now.state(partition).next() != null)
                        .toList();
                assertThat(leaving).hasSizeLessThanOrEqualTo(2 * PartitionAllocator.MAX_CONCURRENT_MOVES);
                if (!leaving.isEmpty()) {
                    now = new PartitionAllocator(now, candidates, 0).handOver(leaving, candidate.leader(), false, NOON);
                    writes++;
                }
            }
        }
    }

    private Map<String, Integer> accounts() {
        Map<String, Integer> led = new TreeMap<>();
        now.groups().get("accounts").stream()
                .map(PartitionState::master)
                .forEach(master -> led.merge(master == null ? "nobody" : master.nodeId(), 1, Integer::sum));
        return led;
    }

    @Test
    void nodesGetTheirShareByWeightWithFewWritesAndNothingElseMoves() {
        candidates.add(node("n1", 1));
        settle();
        candidates.add(node("n2", 3));

        int writes = settle();

        assertThat(accounts()).isEqualTo(Map.of("n1", 16, "n2", 48));
        assertThat(writes).as("for 48 moves").isLessThanOrEqualTo(2 * 48 / PartitionAllocator.MAX_CONCURRENT_MOVES + 2);

        Assignment before = now;
        candidates.add(node("n3", 4));
        settle();

        assertThat(accounts()).isEqualTo(Map.of("n1", 8, "n2", 24, "n3", 32));
        assertThat(IntStream.range(0, 64)
                        .mapToObj(number -> new Partition("accounts", number))
                        .filter(partition -> now.state(partition).equals(before.state(partition))))
                .hasSize(32);
    }

    @Test
    void aThousandPartitionsCostNoWriteAtRestAndLessThanOneForAMove() {
        partitions = 1000;
        candidates.addAll(List.of(node("n1", 1), node("n2", 1)));
        assertThat(settle()).isEqualTo(1);
        candidates.add(node("n3", 1));

        assertThat(settle()).as("for 333 moves").isLessThan(150);

        assertThat(accounts().values()).containsExactlyInAnyOrder(333, 333, 334);
        assertThat(settle()).isZero();
        assertThat(GroupRecordCodec.write(now)).hasSizeLessThan(32_000);
    }

    @Test
    void aPendingMoveIsCancelledWhenTheSuccessorIsDrained() {
        candidates.add(node("n1", 1));
        settle();
        GroupCandidate successor = node("n2", 1);
        now = new PartitionAllocator(now, List.of(candidates.get(0), successor), 0).next(NOON);
        assertThat(now.leaders()).contains(successor.leader());

        candidates.add(
                new GroupCandidate(successor.leader(), 1, false, true, false, successor.groups(), Set.of(), Set.of()));

        assertThat(new PartitionAllocator(now, candidates, 0).next(NOON).leaders())
                .doesNotContain(successor.leader());
    }

    @Test
    void thePartitionsOfADeadNodeAreReassignedInOneWrite() {
        candidates.addAll(List.of(node("n1", 1), node("n2", 1), node("n3", 1)));
        settle();
        candidates.remove(0);

        assertThat(settle()).isEqualTo(1);

        assertThat(accounts()).isEqualTo(Map.of("n2", 32, "n3", 32));
        assertThat(now.changes().get(now.lastEpoch()).cause()).isEqualTo("n1 is gone");
    }

    @Test
    void anAssignmentSurvivesTheRoundTripAndInvalidContentIsEmpty() {
        candidates.addAll(List.of(node("n1", 1), node("n2", 2)));
        settle();
        now = new PartitionAllocator(now, candidates, 0)
                .move(new Partition("imports", 0), "n1", "promote of n1 by anna");
        now = now.withDrained(Map.of("reports", Set.of("n2")));

        byte[] written = GroupRecordCodec.write(now);

        assertThat(GroupRecordCodec.read(written)).contains(now);
        assertThat(written).hasSizeLessThan(2_000);
        for (String odd :
                List.of("", "{}", "[]", "null", "{\"leaders\":[]}", new String(written, UTF_8).replace("n1~", "n1"))) {
            assertThat(GroupRecordCodec.read(odd.getBytes(UTF_8))).as(odd).isEmpty();
        }
    }
}
