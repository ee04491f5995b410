package org.hatask.internal.actuator.endpoint;

import java.time.Clock;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.hatask.ConcernEvent;
import org.hatask.NodeHealthChangedEvent;
import org.hatask.TaskReassignedEvent;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.actuator.status.Runbook;
import org.hatask.internal.cluster.ClusterListener;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.execute.RunningAttempts.Interruptions;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.event.EventListener;

/**
 * Records the last {@value #MAX_EVENTS} cluster events and the departed nodes for {@link HaReport}, because the cluster
 * view contains only the current state. Also logs a warning for an unexpected departure. Any thread may write and
 * read. The monitor of this object guards the state.
 */
public final class RecentEvents implements ClusterListener {

    private static final Logger log = LoggerFactory.getLogger(RecentEvents.class);

    static final int MAX_EVENTS = 100;
    private static final int MAX_TEXT_LENGTH = 300;
    private static final Set<String> BLAMING = Set.of(Runbook.NODE_SICK.anchor(), Runbook.TASK_FAILING.anchor());

    private final Predicate<Node> leaving;
    private final Function<Node, Instant> lastAlive;
    private final Clock clock;
    private final Deque<HaReport.EventInfo> events = new ArrayDeque<>();
    private final Departures departures = new Departures();

    /** The incarnations of the members that are UNREACHABLE. */
    private final Set<String> unreachable = new HashSet<>();

    /** The node that each current concern blames, by the id of the concern. */
    private final Map<String, String> blamed = new HashMap<>();

    /** How many interruptions are recorded, by the incarnation of a member and the name of a task. */
    private final Map<String, Map<String, Integer>> recordedInterruptions = new HashMap<>();

    /**
     * Creates the recorder.
     *
     * @param leaving tests whether a node has announced its shutdown over a link
     * @param lastAlive returns the latest time at which a node that has just left may have been working
     */
    public RecentEvents(Predicate<Node> leaving, Function<Node, Instant> lastAlive, Clock clock) {
        this.lastAlive = lastAlive;
        this.leaving = leaving;
        this.clock = clock;
    }

    /** Returns the events, oldest first. */
    synchronized List<HaReport.EventInfo> events() {
        // An interruption can be recorded long after it has happened.
        return events.stream()
                .sorted(Comparator.comparing(HaReport.EventInfo::at))
                .toList();
    }

    /** Returns the nodes that left within the last hour and were neither replaced nor dismissed, oldest first. */
    synchronized List<HaReport.DepartureInfo> departed() {
        return departures.missing(clock.instant());
    }

    @Override
    public synchronized void viewChanged(ClusterView before, ClusterView after) {
        for (Node node : before.members()) {
            if (after.members().stream().noneMatch(node::isSameProcessAs)) {
                recordDeparture(node, before, after);
            }
        }
        for (Node node : after.members()) {
            before.members().stream()
                    .filter(node::isSameProcessAs)
                    .findFirst()
                    .ifPresentOrElse(old -> recordStateChange(old, node), () -> recordJoin(node, before));
        }
        after.commands().actions().stream()
                .filter(action -> action.kind() == OperatorAction.CommandKind.DISMISS
                        && action.result() == OperatorAction.CommandResult.DONE
                        && before.commands().action(action.id()).isEmpty())
                .forEach(action -> departures.forget(action.node()));
        List<String> members = after.members().stream().map(Node::incarnation).toList();
        unreachable.retainAll(members);
        // A node that has lost its session returns with the same counts, so they are kept for a while.
        if (recordedInterruptions.size() > members.size() + MAX_EVENTS) {
            recordedInterruptions.keySet().retainAll(members);
        }
        Master master = after.master();
        if (master != null && !master.equals(before.master())) {
            add(
                    HaReport.EventKind.MASTER,
                    master.nodeId(),
                    // In this node's first view, the master may have been promoted long ago.
                    (before.members().isEmpty() ? "is" : "became") + " master in epoch " + master.epoch() + " ("
                            + master.cause() + ")");
        } else if (master == null && before.master() != null) {
            add(
                    HaReport.EventKind.NO_MASTER,
                    before.master().nodeId(),
                    "stopped being master in epoch " + before.master().epoch()
                            + ", which left the cluster without a master");
        }
    }

    private void recordJoin(Node node, ClusterView before) {
        boolean hasReturned =
                departures.forget(node.id()) || before.member(node.id()).isPresent();
        // The first view lists the nodes that were members before this node.
        boolean isNew = !before.members().isEmpty() || node.isSameProcessAs(before.self());
        if (isNew && !hasReturned) {
            departures.onJoined(node, clock.instant());
        }
        add(
                HaReport.EventKind.JOINED,
                node.id(),
                (isNew ? "joined the cluster" : "was already a member") + " (" + node.uri() + ")");
    }

    private void recordDeparture(Node node, ClusterView before, ClusterView after) {
        boolean hasOwnId = node.id().equals(after.self().id());
        if (hasOwnId && !node.isSameProcessAs(after.self())) {
            add(HaReport.EventKind.LEFT, node.id(), "was restarted, and its former process has left");
            return;
        }
        HaReport.Departure how = departure(node, before);
        if (how == HaReport.Departure.VANISHED && !hasOwnId) {
            log.warn(
                    "Node {} left the cluster unexpectedly. Other nodes take over its work. Check the end of its log",
                    node.id());
        }
        add(
                HaReport.EventKind.LEFT,
                node.id(),
                switch (how) {
                    case IN_ORDER -> "shut down gracefully";
                    case VANISHED -> "left the cluster unexpectedly";
                    case UNKNOWN -> "left the cluster";
                });
        // After a quick restart, a new incarnation with the same id is already a member.
        // This node is not missing either.
        if (!hasOwnId && after.member(node.id()).isEmpty()) {
            departures.onLeft(node, how, lastAlive.apply(node), clock.instant());
        }
    }

    /**
     * Classifies a departure. In a graceful shutdown, a node announces the shutdown, hands over its masterships and
     * stays reachable. This node may miss the announcement, but a node that was still a master or was unreachable did
     * not shut down gracefully. The same holds for a node that accepts tasks and has no link with this node: it
     * announces its shutdown for two polls of the store, so this node would have seen that.
     */
    private HaReport.Departure departure(Node node, ClusterView before) {
        if (node.state() == NodeState.DRAINING || leaving.test(node)) {
            return HaReport.Departure.IN_ORDER;
        }
        Master last = before.master() != null ? before.master() : before.formerMaster();
        boolean wasMaster = (last != null && last.is(node))
                || before.assignment().leaders().stream().anyMatch(leader -> leader.is(node));
        boolean acceptsTasksWithoutLink = node.acceptsTasks() && !before.self().canCall(node);
        return wasMaster || acceptsTasksWithoutLink || unreachable.contains(node.incarnation())
                ? HaReport.Departure.VANISHED
                : HaReport.Departure.UNKNOWN;
    }

    private void recordStateChange(Node before, Node after) {
        if (before.state() != after.state()) {
            add(
                    HaReport.EventKind.STATE,
                    after.id(),
                    switch (after.state()) {
                        case UP ->
                            before.state() == NodeState.DRAINED ? "is no longer drained" : "is no longer about to stop";
                        case DRAINING -> "is about to stop";
                        case DRAINED -> "was drained by an operator";
                    });
        }
    }

    @EventListener
    synchronized void on(NodeHealthChangedEvent event) {
        String node = event.node().id();
        if (event.after() == NodeHealthChangedEvent.Status.UNREACHABLE) {
            unreachable.add(event.node().incarnation());
            add(HaReport.EventKind.HEALTH, node, "is UNREACHABLE: " + event.reason());
            return;
        }
        unreachable.remove(event.node().incarnation());
        if (event.after() == NodeHealthChangedEvent.Status.UNHEALTHY) {
            // A failing task also causes this status on healthy nodes, so only a concern may blame the node.
            add(HaReport.EventKind.ROUTING, node, "is avoided where possible: " + event.reason());
        } else if (event.before() == NodeHealthChangedEvent.Status.UNHEALTHY) {
            add(HaReport.EventKind.ROUTING, node, "is no longer avoided");
        } else {
            add(HaReport.EventKind.HEALTH, node, "is reachable again");
        }
    }

    @EventListener
    void on(TaskReassignedEvent event) {
        add(
                HaReport.EventKind.TASK_MOVED,
                event.node(),
                "left a durable task named " + event.task() + " unfinished, which then became " + event.state());
    }

    /** Records when the status starts and stops blaming a node: the node is sick, or is a master that a hanging task blocks. */
    @EventListener
    synchronized void on(ConcernEvent concern) {
        String node = concern.node();
        if (node != null
                && BLAMING.contains(concern.runbook())
                && !concern.ended()
                && concern.severity() != ConcernEvent.Severity.INFO) {
            blamed.put(concern.id(), node);
            add(HaReport.EventKind.HEALTH, node, "was blamed by the status, because it " + concern.text());
            return;
        }
        String former = blamed.remove(concern.id());
        if (former != null && !blamed.containsValue(former)) {
            add(HaReport.EventKind.HEALTH, former, "is no longer blamed by the status");
        }
    }

    /** Records the interruptions that are new in the statistics of a member. */
    synchronized void recordInterruptions(Node node, Map<String, Interruptions> byTask) {
        Map<String, Integer> recorded =
                recordedInterruptions.computeIfAbsent(node.incarnation(), any -> new HashMap<>());
        byTask.forEach((task, all) -> {
            int added = all.count() - recorded.getOrDefault(task, 0);
            if (added > 0) {
                recorded.put(task, all.count());
                String text = "interrupted a running task named " + task + ", because its mastership ended";
                append(new HaReport.EventInfo(
                        Instant.ofEpochMilli(all.lastMillis()),
                        HaReport.EventKind.TASK_INTERRUPTED,
                        node.id(),
                        OneLine.of(text, MAX_TEXT_LENGTH),
                        added));
            }
        });
    }

    /**
     * Adds an event. Identical consecutive events, such as a thousand reassigned tasks of one node, are merged into
     * one. So are all identical changes of routing, because a task that mostly fails causes them every few seconds.
     */
    private synchronized void add(HaReport.EventKind kind, @Nullable String node, String text) {
        String line = OneLine.of(text, MAX_TEXT_LENGTH);
        HaReport.EventInfo last = kind == HaReport.EventKind.ROUTING
                ? events.stream()
                        .filter(event -> event.isSame(kind, node, line))
                        .findAny()
                        .orElse(null)
                : events.peekLast();
        int count = 1;
        if (last != null && last.isSame(kind, node, line)) {
            count += last.count();
            events.removeLastOccurrence(last);
        }
        append(new HaReport.EventInfo(clock.instant(), kind, node, line, count));
    }

    private void append(HaReport.EventInfo event) {
        events.addLast(event);
        if (events.size() > MAX_EVENTS) {
            events.removeFirst();
        }
    }
}
