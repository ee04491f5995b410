package org.hatask.internal.health;

import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the node or the task is responsible when a task is overdue, which means that it still runs after its
 * timeout, or {@linkplain HangingTasks hangs} on several nodes. Without this distinction, one faulty task would take every node out of use in turn.
 *
 * <p>If a task is overdue on one node, that node is responsible. If the task is also overdue on a second node, the task
 * is reported as sick, and only the first node stays responsible. The history is kept for a while after the task has
 * finished, because a slow task is often retried on another node and becomes overdue there later.
 *
 * <p>Owned by {@link NodeHealth} and guarded by its monitor.
 */
final class OverdueTaskAttribution {

    /** How long a task stays sick after it was last overdue. */
    private static final Duration SICK_FOR = Duration.ofMinutes(1);

    /** Reports arrive with a delay, so the order of starts that are this close is unknown. */
    private static final Duration SAME_START = Duration.ofSeconds(1);

    private final Duration retention;
    private final Clock clock;
    private final Map<String, OverdueHistory> histories = new HashMap<>();

    /** The nodes on which the tasks of one name were recently overdue. */
    private static final class OverdueHistory {
        private String responsibleNode;
        private final List<String> nodes = new ArrayList<>();
        /** The earliest known start, in monotonic nanoseconds, on each node on which the task is overdue now. */
        private final Map<String, Long> starts = new HashMap<>();

        private long lastSeen;
        private boolean hasTimedOut;
        private @Nullable SickTask sick;

        OverdueHistory(String responsibleNode) {
            this.responsibleNode = responsibleNode;
        }

        /**
         * Selects the node on which the task started first, and the lowest id among simultaneous starts. Two nodes may
         * each have selected themselves before exchanging reports, and this rule makes them agree. A responsible node on
         * which the task has finished stays responsible.
         */
        void selectResponsibleNode() {
            if (starts.containsKey(responsibleNode)) {
                long first = Collections.min(starts.values());
                responsibleNode = starts.entrySet().stream()
                        .filter(start -> start.getValue() - first <= SAME_START.toNanos())
                        .map(Map.Entry::getKey)
                        .min(Comparator.naturalOrder())
                        .orElseThrow();
            }
        }
    }

    /** Creates an attribution that keeps the history of a task for {@code retention} after the task was last overdue. */
    OverdueTaskAttribution(Duration retention, Clock clock) {
        this.retention = retention;
        this.clock = clock;
    }

    /** Records all tasks that are overdue now, and returns the tasks that are newly sick or overdue on a further node. */
    List<SickTask> update(List<OverdueTask> hanging, List<OverdueTask> timedOut, long now) {
        List<OverdueTask> overdue =
                Stream.concat(hanging.stream(), timedOut.stream()).toList();
        List<SickTask> found = new ArrayList<>();
        for (OverdueTask entry : overdue) {
            OverdueHistory history =
                    histories.computeIfAbsent(entry.task(), task -> new OverdueHistory(entry.nodeId()));
            history.lastSeen = now;
            history.starts.merge(entry.nodeId(), now - entry.runningMillis() * 1_000_000, Math::min);
            if (!history.nodes.contains(entry.nodeId())) {
                history.nodes.add(entry.nodeId());
            }
        }
        histories.forEach((task, history) -> {
            history.hasTimedOut |=
                    timedOut.stream().anyMatch(entry -> entry.task().equals(task));
            history.starts
                    .keySet()
                    .removeIf(node -> overdue.stream()
                            .noneMatch(entry ->
                                    entry.task().equals(task) && entry.nodeId().equals(node)));
            history.selectResponsibleNode();
            SickTask before = history.sick;
            if (now - history.lastSeen > SICK_FOR.toNanos()) {
                history.sick = null;
            } else if (history.nodes.size() > 1
                    && (before == null || before.nodes().size() < history.nodes.size())) {
                history.sick = new SickTask(task, history.nodes, before == null ? clock.instant() : before.since());
                found.add(history.sick);
            }
        });
        histories.values().removeIf(history -> now - history.lastSeen > retention.toNanos());
        return found;
    }

    /** Forgets the tasks that have only hung, and succeed again. A success does not refute a timeout of another call. */
    void forgetHangs(Predicate<String> succeeds) {
        histories.entrySet().removeIf(entry -> !entry.getValue().hasTimedOut && succeeds.test(entry.getKey()));
    }

    /** Returns whether the given node is responsible for the task being overdue there. */
    boolean isNodeResponsible(String task, String nodeId) {
        OverdueHistory history = histories.get(task);
        return history == null || history.responsibleNode.equals(nodeId);
    }

    /** Returns the tasks that were overdue on several nodes, and on one of them within the last minute. */
    List<SickTask> sickTasks() {
        return histories.values().stream()
                .map(history -> history.sick)
                .filter(Objects::nonNull)
                .toList();
    }
}
