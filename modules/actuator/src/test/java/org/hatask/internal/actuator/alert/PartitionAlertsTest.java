package org.hatask.internal.actuator.alert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;
import static org.hatask.internal.dispatch.SimulatedClock.MILLI;
import static org.hatask.internal.dispatch.SimulatedClock.SECOND;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.hatask.internal.actuator.report.HaReport.Severity;
import org.hatask.internal.actuator.status.Finding;
import org.hatask.internal.actuator.status.NodePhase;
import org.hatask.internal.actuator.status.Runbook;
import org.hatask.internal.actuator.status.Status;
import org.hatask.internal.cluster.Diagnosis;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.dispatch.SimulatedClock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the queues of a fleet in three zones, of which the first two cannot reach each other. The oldest node is the master. */
class PartitionAlertsTest {

    /** The time from a check until the other nodes can read that the chat has accepted its message. */
    private static final long POST_TIME = 200 * MILLI;

    private final SimulatedClock clock = new SimulatedClock();
    private final List<Node> members = new ArrayList<>();
    private final List<List<Alert>> messages = new ArrayList<>();

    /** The node that becomes unreachable for all others later, or -1. */
    private int laterNode = -1;

    @ParameterizedTest
    @CsvSource({"30, true", "30, false", "99, true", "99, false"})
    void aPartitionCausesFewMessagesAndALaterUnreachableNodeIsStillPosted(int nodes, boolean zonesStartInTurn) {
        Random random = new Random(1);
        IntUnaryOperator zoneOf = node -> zonesStartInTurn ? node * 3 / nodes : node % 3;
        IntStream.range(0, nodes)
                .forEach(node ->
                        members.add(aNode("n%02d".formatted(node), "i" + node).build()));
        IntStream.range(0, nodes).forEach(node -> start(node, zoneOf, random));

        clock.runFor(300 * SECOND);

        assertThat(messages).hasSizeLessThanOrEqualTo(4);
        assertThat(messages.stream()
                        .flatMap(List::stream)
                        .map(alert -> alert.finding().node())
                        .distinct())
                .hasSize(nodes * 2 / 3);
        assertThat(messages.stream().flatMap(List::stream))
                .anyMatch(alert -> alert.finding().severity() == Severity.CRITICAL);

        messages.clear();
        laterNode = nodes - 1;
        clock.runFor(60 * SECOND);

        assertThat(messages)
                .singleElement()
                .satisfies(alerts -> assertThat(alerts)
                        .extracting(alert -> alert.finding().node())
                        .containsExactly(members.get(laterNode).id()));
    }

    /** The node notices each peer of the other zone within 25 s, and also the reports about itself. */
    private void start(int node, IntUnaryOperator zoneOf, Random random) {
        long[] noticedAt = random.longs(members.size(), 4 * SECOND, 25 * SECOND).toArray();
        AlertQueue queue = new AlertQueue(0);
        clock.after(
                random.nextLong(5 * SECOND),
                () -> clock.every(5 * SECOND, () -> {
                    List<Finding> findings = IntStream.range(0, members.size())
                            .filter(peer -> peer == laterNode
                                    || (clock.now() >= noticedAt[peer]
                                            && (peer == node
                                                    ? zoneOf.applyAsInt(node) < 2
                                                    : zoneOf.applyAsInt(node) + zoneOf.applyAsInt(peer) == 1)))
                            .mapToObj(peer -> unreachable(peer, peer == 0 && node != 0))
                            .toList();
                    Status status = new Status(Set.of(), findings, NodePhase.RUNNING, Diagnosis.NONE, Set.of());
                    List<Alert> alerts = queue.update(status, members.get(node), List.copyOf(members), clock.now());
                    if (!alerts.isEmpty()) {
                        messages.add(alerts);
                        queue.onPosted(true, clock.now());
                    }
                    Map<String, String> open = queue.openAlerts();
                    clock.after(
                            POST_TIME, () -> members.set(node, members.get(node).withAlerts(open)));
                }));
    }

    private Finding unreachable(int node, boolean asMaster) {
        return new Finding(
                asMaster ? Runbook.NO_MASTER : Runbook.NODE_UNREACHABLE,
                Finding.Cause.GENERAL,
                null,
                asMaster ? Severity.CRITICAL : Severity.WARNING,
                members.get(node).id(),
                null,
                "cannot be reached",
                Instant.EPOCH,
                null,
                Set.of());
    }
}
