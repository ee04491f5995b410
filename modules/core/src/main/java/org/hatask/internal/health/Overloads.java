package org.hatask.internal.health;

import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * Decides which nodes are overloaded. There are three kinds of evidence:
 *
 * <ul>
 *   <li>A call of this node waits for long.
 *   <li>This node has rejected a call, because the other node had no room. A call with a short timeout never waits for long.
 *   <li>The heartbeats mostly show waiting calls of a task without slots. So a node that makes no calls sees the overload too.
 * </ul>
 *
 * <p>An overload is <em>lasting</em> after two windows of rejections, during which other calls of the task have succeeded on the node. A task
 * that hangs fills its queue too, but its successes leave the counts after one window.
 *
 * <p>Has no thread. Times are monotonic nanoseconds. The monitor of {@link NodeHealth} guards {@link #update}, and any thread may call the
 * other methods.
 */
final class Overloads {

    /** Bridges the gaps between the rejections of a task that has only a few calls a second. */
    private static final long REJECTION_COUNTS_NANOS = Duration.ofSeconds(30).toNanos();

    /** By how much the time with a queue must exceed the time without one. */
    private static final long QUEUE_LEAD_NANOS = Duration.ofSeconds(5).toNanos();

    /** Keeps a sleep of the health timer from counting as time with a queue. */
    private static final long LONGEST_STEP_NANOS = Duration.ofSeconds(1).toNanos();

    private record Rejection(String task, long at) {}

    /** The history of one node. */
    private static final class History {

        long queueLead;

        /** The last task with a queue. Set when the lead reaches its limit, and null when the lead is used up. */
        @Nullable
        String queuedTask;

        /** Null unless calls are rejected while others succeed. */
        @Nullable
        Long rejectingSince;
    }

    private record Overload(NodeCondition condition, boolean isLasting) {}

    private final long lastingAfterNanos;
    private final Clock clock;

    // The maps are keyed by incarnation.
    private final Map<String, Rejection> lastRejections = new ConcurrentHashMap<>();
    private final Map<String, History> histories = new HashMap<>();
    private volatile Map<String, Overload> overloads = Map.of();

    private long updatedAt;

    Overloads(Duration window, Clock clock, long now) {
        this.lastingAfterNanos = 2 * window.toNanos();
        this.clock = clock;
        this.updatedAt = now;
    }

    void onRejection(Node node, String task, long now) {
        lastRejections.put(node.incarnation(), new Rejection(task, now));
    }

    /**
     * Judges the members.
     *
     * @param reports the latest reports, by incarnation
     * @param longWaits describes a long wait of this node's calls, by incarnation
     */
    void update(List<Node> members, Map<String, HealthReport> reports, Map<String, String> longWaits, long now) {
        long step = Math.min(now - updatedAt, LONGEST_STEP_NANOS);
        updatedAt = now;
        lastRejections.values().removeIf(rejection -> now - rejection.at() >= REJECTION_COUNTS_NANOS);
        histories.keySet().retainAll(members.stream().map(Node::incarnation).toList());
        Map<String, Overload> found = new HashMap<>();
        for (Node node : members) {
            String incarnation = node.incarnation();
            History history = histories.computeIfAbsent(incarnation, _ -> new History());
            HealthReport report = reports.get(incarnation);
            Rejection rejection = lastRejections.get(incarnation);
            weighQueue(history, node, report, step);
            if (rejection == null || report == null || !report.hasSuccess(rejection.task())) {
                history.rejectingSince = null;
            } else if (history.rejectingSince == null) {
                history.rejectingSince = now;
            }
            String reason = describe(rejection, longWaits.get(incarnation), history.queuedTask);
            if (reason != null) {
                NodeCondition before = condition(node);
                NodeCondition condition =
                        new NodeCondition(BreakerStatus.UP, reason, before == null ? clock.instant() : before.since());
                boolean isLasting = rejection != null
                        && history.rejectingSince != null
                        && rejection.at() - history.rejectingSince >= lastingAfterNanos;
                found.put(incarnation, new Overload(condition, isLasting));
            }
        }
        overloads = found;
    }

    /** Leaves out the tasks with slots, for which a queue is normal. */
    private static void weighQueue(History history, Node node, @Nullable HealthReport report, long step) {
        String task = report == null
                ? null
                : report.overloaded().stream()
                        .filter(name -> node.slotsOf(name) == 0)
                        .findFirst()
                        .orElse(null);
        history.queueLead = Math.clamp(history.queueLead + (task == null ? -step : step), 0, QUEUE_LEAD_NANOS);
        if (history.queueLead == 0 || history.queueLead == QUEUE_LEAD_NANOS) {
            history.queuedTask = history.queueLead == 0 ? null : task;
        }
    }

    private static @Nullable String describe(
            @Nullable Rejection rejection, @Nullable String longWait, @Nullable String queuedTask) {
        if (rejection != null) {
            return "calls of task " + rejection.task() + " are rejected, because they wait too long";
        }
        return longWait != null || queuedTask == null ? longWait : describeWait(queuedTask, "thread");
    }

    static String describeWait(String task, String awaited) {
        return "calls of task " + task + " wait for a " + awaited;
    }

    /** Returns whether a call of the task has recently been rejected, because the node had no room. */
    boolean hasRejected(Node node, String task) {
        Rejection rejection = lastRejections.get(node.incarnation());
        return rejection != null && rejection.task().equals(task);
    }

    /** Returns the reason and the start of the node's overload, or null. */
    @Nullable
    NodeCondition condition(Node node) {
        Overload overload = overloads.get(node.incarnation());
        return overload == null ? null : overload.condition();
    }

    boolean isLasting(Node node) {
        Overload overload = overloads.get(node.incarnation());
        return overload != null && overload.isLasting();
    }

    boolean isEmpty() {
        return overloads.isEmpty();
    }
}
