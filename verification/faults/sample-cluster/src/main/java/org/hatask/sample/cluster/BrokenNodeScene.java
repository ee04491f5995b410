package org.hatask.sample.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.hatask.support.Polling;

/**
 * The part of the drill in which a node stays alive under load, but every task on that node throws.
 *
 * @param observer another node, which is asked for the status
 */
record BrokenNodeScene(NodeProcess node, NodeProcess observer, Load load, Timeline timeline) {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final DeskClient CLIENT = new DeskClient(TIMEOUT);

    /** Breaks and repairs the node. The drill's other checks show that no call or task has failed meanwhile. */
    void play(Verdict verdict) {
        long accounts = countBookedAccounts(Instant.MIN);
        node.breakDisk();
        Instant broken = Instant.now();
        timeline.add(broken, node.id() + " has lost its disk, and every task there throws");

        Polling.until(TIMEOUT, () -> !findings().isEmpty());
        List<String> findings = findings();
        verdict.check(!findings.isEmpty(), "the status named the broken node", node.id());
        findings.forEach(finding -> timeline.add(observer.id() + " reports: " + finding));
        verdict.check(
                Polling.until(TIMEOUT, () -> countBookedAccounts(broken) == accounts)
                        && successesSince(broken).noneMatch(this::ranOnTheNode),
                "the other nodes did the work of the broken node",
                successesSince(broken).count() + " calls for " + countBookedAccounts(broken) + " of " + accounts
                        + " accounts");

        node.repairDisk();
        Instant repaired = Instant.now();
        timeline.add(repaired, node.id() + " is repaired");
        boolean returned = Polling.until(
                TIMEOUT,
                () -> successesSince(repaired).anyMatch(this::ranOnTheNode)
                        && findings().isEmpty());
        verdict.check(
                returned,
                "the repaired node got work again, without a restart",
                returned
                        ? "after " + Timeline.seconds(Duration.between(repaired, Instant.now()))
                        : findings().toString());
    }

    /** Returns the reasons why the cluster leaves out the node. */
    private List<String> findings() {
        JsonNode report = Polling.untilPresent(TIMEOUT, () -> CLIENT.ha(observer.uri()))
                .orElseThrow(() -> new ClusterException(observer.id() + " does not respond at /actuator/ha."));
        return StreamSupport.stream(report.at("/failureDetection/findings").spliterator(), false)
                .filter(finding -> finding.path("node").asText().equals(node.id()))
                .map(finding -> node.id() + " is " + finding.path("kind").asText() + ": "
                        + finding.path("reason").asText())
                .toList();
    }

    private long countBookedAccounts(Instant since) {
        return successesSince(since)
                .filter(call -> call.kind() == Load.Kind.BOOK)
                .map(Load.Call::account)
                .distinct()
                .count();
    }

    private Stream<Load.Call> successesSince(Instant since) {
        return load.calls().stream()
                .filter(call -> !call.failed() && call.start().isAfter(since));
    }

    private boolean ranOnTheNode(Load.Call call) {
        return call.ranOn().equals(node.id());
    }
}
