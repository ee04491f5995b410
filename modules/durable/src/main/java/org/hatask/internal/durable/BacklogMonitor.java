package org.hatask.internal.durable;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Mastership;
import org.hatask.spi.TaskCounts;
import org.hatask.spi.TaskStore;
import org.hatask.spi.WaitingTasks;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows which tasks wait in vain: on every node those whose name is paused, on the master also those that no node can execute. Of these
 * it tells operators: once, until none of that kind waits any more. Its monitor guards what it has told; what it found, anybody may read.
 */
final class BacklogMonitor {

    private static final Logger log = LoggerFactory.getLogger(BacklogMonitor.class);

    private final TaskStore store;
    private final ClusterState cluster;
    private final Mastership mastership;
    private final Set<TaskVariant> logged = new HashSet<>();
    private volatile Set<String> pausedNames = Set.of();
    private volatile Map<String, Long> paused = Map.of();
    private volatile List<UnrunnableTasks> unrunnable = List.of();
    private volatile long withoutKey;
    private volatile Set<String> names = Set.of();

    private record TaskVariant(String task, String signature) {

        static TaskVariant of(UnrunnableTasks tasks) {
            return new TaskVariant(tasks.task(), tasks.signature());
        }
    }

    BacklogMonitor(TaskStore store, ClusterState cluster, Mastership mastership) {
        this.store = store;
        this.cluster = cluster;
        this.mastership = mastership;
    }

    /** How many tasks wait of each name that is paused. */
    Map<String, Long> paused() {
        return paused;
    }

    /** Whether the name was paused at the last look. */
    boolean isPaused(String task) {
        return pausedNames.contains(task);
    }

    /** Empty on a node that is not master. */
    List<UnrunnableTasks> unrunnable() {
        return unrunnable;
    }

    /** Of all tasks that wait, as the master found them. */
    Set<String> names() {
        return names;
    }

    /** Returns how many open tasks this node has no encryption key for. */
    long withoutKey() {
        return withoutKey;
    }

    synchronized void refresh() {
        withoutKey = store.withoutKey();
        boolean leads = mastership.isHeld();
        Set<String> held = store.paused();
        pausedNames = held;
        // To count a long backlog is work: not for every node without a reason.
        List<WaitingTasks> waiting = leads || !held.isEmpty() ? store.waiting() : List.of();
        paused = waiting.stream()
                .filter(kind -> held.contains(kind.task()) && !TaskRuns.isDormantSignature(kind.signature()))
                .collect(Collectors.groupingBy(
                        WaitingTasks::task, TreeMap::new, Collectors.summingLong(WaitingTasks::count)));
        names = waiting.stream().map(WaitingTasks::task).collect(Collectors.toSet());
        unrunnable = leads ? UnrunnableTasks.find(waiting, cluster.view().members()) : List.of();
        Set<TaskVariant> kinds = unrunnable.stream().map(TaskVariant::of).collect(Collectors.toSet());
        logged.removeIf(kind -> logIfResolved(kind, kinds, leads));
        unrunnable.stream().filter(tasks -> logged.add(TaskVariant.of(tasks))).forEach(BacklogMonitor::logUnrunnable);
    }

    /** Who leads no more does not know what becomes of it. */
    private static boolean logIfResolved(TaskVariant kind, Set<TaskVariant> unrunnable, boolean leads) {
        boolean over = !unrunnable.contains(kind);
        if (over && leads) {
            log.info("No durable task '{}' {} waits in vain any more", kind.task(), kind.signature());
        }
        return over;
    }

    private static void logUnrunnable(UnrunnableTasks tasks) {
        log.warn(
                "{} durable tasks '{}' {} wait and cannot be executed: {}. They are kept; start a node that has the task as it was when"
                        + " they were submitted, or cancel them",
                TaskCounts.format(tasks.waiting()),
                tasks.task(),
                tasks.signature(),
                tasks.why());
    }
}
