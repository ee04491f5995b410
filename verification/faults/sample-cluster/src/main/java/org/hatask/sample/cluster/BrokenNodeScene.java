package org.hatask.sample.cluster;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.StreamSupport;
import org.hatask.support.Polling;
import tools.jackson.databind.JsonNode;

/**
 * The part of the drill in which a node stays alive under load, but every task on that node throws.
 *
 * @param observer another node, which is asked for the status
 */
record BrokenNodeScene(NodeProcess node, NodeProcess observer, Load load, Timeline timeline) {

    private static final Duration TIMEOUT = Progress.TIMEOUT;
    private static final DeskClient CLIENT = new DeskClient(TIMEOUT);

    /** Breaks and repairs the node. The drill's other checks show that no call or task has failed meanwhile. */
    void play(Verdict verdict) {
        long accounts = load.countBookedAccounts(Instant.MIN);
        node.breakDisk();
        Instant broken = Instant.now();
        timeline.add(broken, node.id() + " has lost its disk, and every task there throws");

        timeline.waitingFor("the other nodes to do the work of " + node.id());
        Polling.until(TIMEOUT, () -> !findings().isEmpty());
        List<String> findings = findings();
        verdict.check(!findings.isEmpty(), "the status named the broken node", node.id());
        findings.forEach(finding -> timeline.add(observer.id() + " reports: " + finding));
        verdict.check(
                Progress.until(
                                TIMEOUT,
                                () -> load.countBookedAccounts(broken),
                                () -> load.countBookedAccounts(broken) == accounts)
                        && load.successesSince(broken).noneMatch(this::ranOnTheNode),
                "the other nodes did the work of the broken node",
                load.successesSince(broken).count() + " calls for " + load.countBookedAccounts(broken) + " of "
                        + accounts + " accounts");

        node.repairDisk();
        Instant repaired = Instant.now();
        timeline.add(repaired, node.id() + " is repaired");
        timeline.waitingFor(node.id() + " to get work again");
        boolean returned = Polling.until(
                TIMEOUT,
                () -> load.successesSince(repaired).anyMatch(this::ranOnTheNode)
                        && findings().isEmpty());
        if (returned) {
            timeline.add(node.id() + " gets work again");
        }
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
                .filter(finding -> finding.path("node").asString().equals(node.id()))
                .map(finding -> node.id() + " is " + finding.path("kind").asString() + ": "
                        + finding.path("reason").asString())
                .toList();
    }

    private boolean ranOnTheNode(Load.Call call) {
        return call.ranOn().equals(node.id());
    }
}
