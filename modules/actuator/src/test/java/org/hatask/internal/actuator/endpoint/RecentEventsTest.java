package org.hatask.internal.actuator.endpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hatask.ConcernEvent.Severity;
import org.hatask.HaNode;
import org.hatask.NodeHealthChangedEvent;
import org.hatask.NodeHealthChangedEvent.Status;
import org.hatask.TaskReassignedEvent;
import org.hatask.TaskState;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.Assignment.Leader;
import org.hatask.internal.cluster.Assignment.PartitionState;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.CommandHandler;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeLinks;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.execute.RunningAttempts.Interruptions;
import org.hatask.internal.value.Events;
import org.hatask.internal.value.NodeValue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RecentEventsTest {

    private static final Instant NOON = Instant.parse("2026-11-29T12:00:00Z");

    private final Set<String> leaving = new HashSet<>();
    private final Map<String, Instant> silentSince = new HashMap<>();
    private Instant now = NOON;
    private final Clock clock = ((InstantSource) () -> now).withZone(ZoneOffset.UTC);

    private final Node n1 = node("n1", "a");
    private final Node n2 = node("n2", "b");
    private final ClusterState cluster = new ClusterState(n1, Runnable::run, clock);
    private final RecentEvents events = new RecentEvents(
            node -> leaving.contains(node.incarnation()), node -> silentSince.getOrDefault(node.id(), now), clock);

    private static Node node(String id, String incarnation) {
        return aNode(id, incarnation).startedAt(NOON).build();
    }

    @BeforeEach
    void listen() {
        cluster.addListener(events);
        members(n1, n2);
    }

    private void members(Node... nodes) {
        cluster.setMembers(List.of(nodes), OperatorCommands.NONE);
    }

    private List<String> recorded() {
        return events.events().stream()
                .map(event -> event.kind() + " " + event.node() + " " + event.text())
                .toList();
    }

    private void health(Node node, Status before, Status after, String reason) {
        HaNode judged = new NodeValue(node.id(), node.incarnation(), node.uri(), false);
        events.on(NodeHealthChangedEvent.of(judged, before, after, reason, now));
    }

    @Test
    void eventsAreRecordedInOrder() {
        cluster.setMaster(new Master("n1", "a", 1, NOON, "first master"));
        members(n1, n2.withState(NodeState.DRAINING));
        members(n1);
        cluster.setMaster(null);

        assertThat(recorded())
                .containsExactly(
                        "JOINED n1 joined the cluster (http://n1)",
                        "JOINED n2 was already a member (http://n2)",
                        "MASTER n1 became master in epoch 1 (first master)",
                        "STATE n2 is about to stop",
                        "LEFT n2 shut down gracefully",
                        "NO_MASTER n1 stopped being master in epoch 1, which left the cluster without a master");
    }

    @Test
    void joinsDrainsAndLostTasksAreSentences() {
        Node n3 = node("n3", "c");
        members(n1, n2, n3);
        var drain = new OperatorCommands.DrainCommand(NOON, "ann", null);
        cluster.setMembers(List.of(n1, n2, n3), OperatorCommands.NONE.withDrained("n3", drain));
        members(n1, n2, n3);
        members(n1, n2);
        events.on(TaskReassignedEvent.of("desk.confirm", "t1", "n3", TaskState.PENDING));

        assertThat(recorded())
                .endsWith(
                        "JOINED n3 joined the cluster (http://n3)",
                        "STATE n3 was drained by an operator",
                        "STATE n3 is no longer drained",
                        "LEFT n3 left the cluster",
                        "TASK_MOVED n3 left a durable task named desk.confirm unfinished, which then became PENDING");
    }

    private void concern(String id, String runbook, Severity severity, boolean ended) {
        events.on(new Events.Concern(id, ended, severity, "n2", id, now, null, runbook, null, null, null, null, null));
    }

    @Test
    void aNodeIsBlamedUntilItsLastWarningAboutSicknessHasEnded() {
        concern("is OVERLOADED", "node-overloaded", Severity.WARNING, false);
        concern("is UNFIT", "node-sick", Severity.WARNING, false);
        concern("fails work", "node-sick", Severity.WARNING, false);
        concern("is UNFIT", "node-sick", Severity.WARNING, true);
        assertThat(recorded()).noneMatch(event -> event.contains("no longer"));
        concern("fails work", "node-sick", Severity.INFO, false);
        concern("fails work", "node-sick", Severity.INFO, true);

        assertThat(recorded())
                .filteredOn(event -> !event.startsWith("JOINED"))
                .containsExactly(
                        "HEALTH n2 was blamed by the status, because it is UNFIT",
                        "HEALTH n2 was blamed by the status, because it fails work",
                        "HEALTH n2 is no longer blamed by the status");
    }

    @Test
    void eachInterruptionIsRecordedOnceAtItsOwnTime() {
        for (int count : new int[] {2, 2, 1, 3}) {
            long at = NOON.minusSeconds(10 - count).toEpochMilli();
            events.recordInterruptions(n2, Map.of("report", new Interruptions(count, at)));
            members(n1);
            members(n1, n2);
        }

        assertThat(events.events())
                .map(event -> event.kind() + " " + event.count())
                .startsWith("TASK_INTERRUPTED 2", "TASK_INTERRUPTED 1", "JOINED 1");
    }

    private void assign(long epoch, List<PartitionState> accounts, List<PartitionState> imports) {
        cluster.setAssignment(Assignment.NONE.with(
                Map.of("accounts", accounts, "imports", imports), epoch, new Assignment.EpochChange(NOON, "test")));
    }

    @Test
    void aNodeThatCouldNotBeReachedWhenItLeftHasVanished() {
        health(n2, Status.UP, Status.UNREACHABLE, "connection refused");
        members(n1);

        assertThat(events.departed())
                .containsExactly(new HaReport.DepartureInfo("n2", "b", NOON, HaReport.Departure.VANISHED));
    }

    @Test
    void aRestartedNodeDoesNotListItsFormerProcessAsDeparted() {
        members(node("n1", "former"), n2);
        cluster.setMaster(new Master("n1", "former", 1, NOON, "first master"));
        members(n2);

        assertThat(events.departed()).isEmpty();
        assertThat(recorded()).last().isEqualTo("LEFT n1 was restarted, and its former process has left");
    }

    @Test
    void aNodeThatWasReachedAgainBeforeItLeftHasNotVanished() {
        health(n2, Status.UP, Status.UNREACHABLE, "connection refused");
        health(n2, Status.UNREACHABLE, Status.UP, "the node has no known fault");
        members(n1);

        assertThat(events.departed())
                .extracting(HaReport.DepartureInfo::how)
                .containsExactly(HaReport.Departure.UNKNOWN);
    }

    @Test
    void aShutdownAnnouncedOnlyOverALinkIsGraceful() {
        leaving.add("b");
        members(n1);

        assertThat(events.departed())
                .extracting(HaReport.DepartureInfo::how)
                .containsExactly(HaReport.Departure.IN_ORDER);
    }

    @ParameterizedTest
    @CsvSource({
        "BOTH, NONE,     true,  UP,       VANISHED",
        "NONE, BOTH,     true,  UP,       VANISHED",
        "BOTH, OUTGOING, true,  UP,       VANISHED",
        "NONE, NONE,     true,  DRAINING, IN_ORDER",
        "NONE, NONE,     false, UP,       UNKNOWN",
        "BOTH, BOTH,     true,  UP,       UNKNOWN"
    })
    void aNodeWithoutALinkHasVanishedIfItAcceptedTasksAndAnnouncedNoShutdown(
            NodeLinks ownLinks, NodeLinks links, boolean acceptsTasks, NodeState state, HaReport.Departure expected) {
        Node self = aNode("n1", "a").startedAt(NOON).links(ownLinks).build();
        Node other = aNode("n2", "b")
                .startedAt(NOON)
                .links(links)
                .acceptsTasks(acceptsTasks)
                .build();
        cluster.setSelf(self);
        members(self, other.withState(state));
        members(self);

        assertThat(events.departed()).extracting(HaReport.DepartureInfo::how).containsExactly(expected);
    }

    @Test
    void aMasterOfAGroupThatLeavesWithoutAHandOverHasVanished() {
        assign(1, List.of(), List.of(new PartitionState(new Leader("n2", "b", 1), 1, null, null)));
        members(n1);

        assertThat(events.departed())
                .extracting(HaReport.DepartureInfo::how)
                .containsExactly(HaReport.Departure.VANISHED);
    }

    @Test
    void aMasterThatLeavesWithoutAHandOverHasVanished() {
        cluster.setMaster(new Master("n2", "b", 1, NOON, "first master"));
        cluster.setMaster(null);
        members(n1);

        assertThat(events.departed())
                .extracting(HaReport.DepartureInfo::how)
                .containsExactly(HaReport.Departure.VANISHED);
    }

    @Test
    void aNodeIsListedAsDepartedForAnHourOrUntilItRejoins() {
        members(n1);
        now = NOON.plus(Duration.ofMinutes(59));
        assertThat(events.departed()).hasSize(1);
        now = NOON.plus(Duration.ofMinutes(61));
        assertThat(events.departed()).isEmpty();

        now = NOON;
        members(n1, node("n2", "another"));
        assertThat(events.departed()).isEmpty();
    }

    private List<String> missing() {
        return events.departed().stream().map(HaReport.DepartureInfo::id).toList();
    }

    @Test
    void eachNewNameReplacesOneDepartedNode() {
        members(n1, n2, node("n3", "c"));
        members(n1);
        members(n1, node("pod-a", "d"));
        assertThat(missing()).hasSize(1);
        members(n1, node("pod-a", "d"), node("pod-b", "e"));
        assertThat(missing()).isEmpty();
    }

    @Test
    void restartsAndCrashLoopsOfOtherNodesDoNotHideALoss() {
        members(n1, n2, node("n3", "c"));
        members(n1, node("n3", "c"));
        members(n1, node("n3", "restarted"));
        members(n1);
        members(n1, node("n3", "again"));
        for (int i = 0; i < 300; i++) {
            members(n1);
            members(n1, node("pod-" + i, "i" + i));
        }
        assertThat(missing()).containsExactly("n2");
    }

    @Test
    void aNodeThatJoinedBeforeTheLastSignOfLifeDoesNotHideALoss() {
        now = NOON.plusSeconds(600);
        Node earlier = aNode("n3", "c").startedAt(now).version("2").build();
        members(n1, n2, earlier);
        silentSince.put("n2", now.plusSeconds(1));
        now = now.plusSeconds(7);
        health(n2, Status.UP, Status.UNREACHABLE, "connection refused");
        members(n1, earlier);

        assertThat(missing()).containsExactly("n2");
    }

    @Test
    void aReplacementMayJoinBeforeTheSessionOfAKilledNodeExpires() {
        silentSince.put("n2", now);
        health(n2, Status.UP, Status.UNREACHABLE, "connection refused");
        now = NOON.plusSeconds(3);
        members(n1, n2, node("pod-a", "c"));
        members(n1, node("pod-a", "c"));
        assertThat(missing()).isEmpty();
    }

    @Test
    void aCommandThatOnlyCallsTasksReplacesNoLostNode() {
        Node command = aNode("command", "c").acceptsTasks(false).build();
        members(n1);
        members(n1, command);
        assertThat(missing()).containsExactly("n2");

        members(n1);
        members(n1, node("pod-a", "d"));
        assertThat(missing()).containsExactly("command");
    }

    @Test
    void anEarlierScaleDownDoesNotUseUpTheReplacementOfAKilledNode() {
        members(n1, n2, node("n3", "c"));
        leaving.add("c");
        members(n1, n2);
        now = NOON.plusSeconds(600);
        Node replacement = aNode("pod-a", "d").startedAt(now).build();
        members(n1, n2, replacement);
        members(n1, replacement);
        assertThat(missing()).containsExactly("n3");
    }

    @Test
    void aRollingUpdateMayKillTheOldNodeAfterStartingTheNewOne() {
        now = NOON.plusSeconds(3600);
        Node next = aNode("pod-a", "c").startedAt(now).build();
        Node nextVersion =
                aNode("pod-b", "d").startedAt(now.plusSeconds(1)).version("2").build();
        members(n1, n2, next);
        members(n1, next);
        members(n1, next, nextVersion);
        members(n1, nextVersion);
        assertThat(missing()).isEmpty();

        members(n1);
        assertThat(missing()).containsExactly("pod-b");
    }

    @Test
    void aDismissalAppliesOnlyToTheEarlierDeparture() {
        OperatorCommands dismissed = OperatorCommands.NONE.with(OperatorAction.received(
                        new CommandHandler.Command(OperatorAction.CommandKind.DISMISS, "n2", null, "ann", null),
                        "n3",
                        NOON)
                .withResult(OperatorAction.CommandResult.DONE, "done", NOON));
        members(n1);
        cluster.setMembers(List.of(n1), dismissed);
        assertThat(missing()).isEmpty();

        cluster.setMembers(List.of(n1, n2), dismissed);
        cluster.setMembers(List.of(n1), dismissed);
        assertThat(missing()).containsExactly("n2");
    }

    @Test
    void aNodeThatIsReplacedAtOnceIsNotListedAsDeparted() {
        members(n1, node("n2", "another"));

        assertThat(events.departed()).isEmpty();
    }

    @Test
    void aMarkIsAChangeOfRoutingAndALostConnectionIsAChangeOfHealth() {
        health(n2, Status.UP, Status.UNHEALTHY, "task mail keeps failing");
        health(n2, Status.UNHEALTHY, Status.UP, "the node has no known fault");
        health(n2, Status.UP, Status.UNREACHABLE, "connection refused");
        health(n2, Status.UNREACHABLE, Status.UNHEALTHY, "its calls are slow");
        health(n2, Status.UNHEALTHY, Status.UNREACHABLE, "no heartbeat");
        health(n2, Status.UNREACHABLE, Status.UP, "the node has no known fault");

        assertThat(recorded())
                .endsWith(
                        "ROUTING n2 is avoided where possible: task mail keeps failing",
                        "ROUTING n2 is no longer avoided",
                        "HEALTH n2 is UNREACHABLE: connection refused",
                        "ROUTING n2 is avoided where possible: its calls are slow",
                        "HEALTH n2 is UNREACHABLE: no heartbeat",
                        "HEALTH n2 is reachable again");
    }

    @Test
    void marksThatComeAndGoDoNotDisplaceOtherEvents() {
        for (int i = 0; i < RecentEvents.MAX_EVENTS; i++) {
            health(n2, Status.UP, Status.UNHEALTHY, "task mail keeps failing");
            health(n2, Status.UNHEALTHY, Status.UP, "the node has no known fault");
        }
        health(n2, Status.UP, Status.UNHEALTHY, "task mail keeps failing");

        assertThat(events.events())
                .map(event -> event.count() + " " + event.text())
                .containsExactly(
                        "1 joined the cluster (http://n1)",
                        "1 was already a member (http://n2)",
                        "100 is no longer avoided",
                        "101 is avoided where possible: task mail keeps failing");
    }

    @Test
    void repeatedEventsAreMergedAndTheOldestEventsAreDroppedAtTheLimit() {
        for (int i = 0; i < 1000; i++) {
            events.on(TaskReassignedEvent.of("desk.confirm", "t" + i, "n2", TaskState.PENDING));
        }
        assertThat(events.events())
                .hasSize(3)
                .last()
                .satisfies(event -> assertThat(event.count()).isEqualTo(1000));

        for (int i = 0; i < 200; i++) {
            health(n2, Status.UP, Status.UNHEALTHY, "reason " + i);
        }
        assertThat(events.events())
                .hasSize(RecentEvents.MAX_EVENTS)
                .first()
                .satisfies(event -> assertThat(event.text()).contains("reason 100"));
    }
}
