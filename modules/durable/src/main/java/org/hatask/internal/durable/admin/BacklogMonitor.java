package org.hatask.internal.durable.admin;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.WaitingTasks;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds waiting tasks that cannot start, because their name is paused or because no node can execute them. Every node does this, so that
 * all nodes report the same status. The master also logs one warning for each name and signature that no node can execute.
 *
 * <p>This object's lock lets one thread refresh at a time; any thread may read the results.
 */
public final class BacklogMonitor {

    private static final Logger log = LoggerFactory.getLogger(BacklogMonitor.class);

    private final TaskStore store;
    private final ClusterState cluster;
    private final Mastership mastership;
    private final ActivityRecorder activity;
    private final Set<TaskVariant> loggedVariants = new HashSet<>();
    private volatile Set<String> pausedNames = Set.of();
    private volatile Map<String, Long> waitingCountsByPausedName = Map.of();
    private volatile List<UnrunnableTasks> unrunnable = List.of();
    private volatile long tasksWithoutEncryptionKey;
    private volatile long quarantined;

    /** A task name with one method signature. Versions of the application may have different signatures for one name. */
    private record TaskVariant(String task, String signature) {

        static TaskVariant of(UnrunnableTasks tasks) {
            return new TaskVariant(tasks.task(), tasks.signature());
        }
    }

    public BacklogMonitor(TaskStore store, ClusterState cluster, Mastership mastership, ActivityRecorder activity) {
        this.store = store;
        this.cluster = cluster;
        this.mastership = mastership;
        this.activity = activity;
    }

    /** Returns the number of waiting tasks for each paused name. */
    public Map<String, Long> paused() {
        return waitingCountsByPausedName;
    }

    /** Returns whether the name was paused at the last refresh. */
    public boolean isPaused(String task) {
        return pausedNames.contains(task);
    }

    /** Returns the waiting tasks that no node can execute. */
    public List<UnrunnableTasks> unrunnable() {
        return unrunnable;
    }

    /** Returns how many unfinished tasks this node has no encryption key for. */
    public long withoutKey() {
        return tasksWithoutEncryptionKey;
    }

    /** See {@link TaskStore#countQuarantined}. */
    public long quarantined() {
        return quarantined;
    }

    public synchronized void refresh() {
        tasksWithoutEncryptionKey = store.withoutKey();
        quarantined = store.countQuarantined();
        Set<String> pausedInStore = store.paused();
        pausedNames = pausedInStore;
        List<WaitingTasks> waiting = store.waiting();
        waitingCountsByPausedName = waiting.stream()
                .filter(variant -> pausedInStore.contains(variant.task()))
                .collect(Collectors.groupingBy(
                        WaitingTasks::task, TreeMap::new, Collectors.summingLong(WaitingTasks::count)));
        unrunnable = UnrunnableTasks.find(waiting, cluster.view().members());
        if (mastership.isHeld()) {
            activity.countBacklog(dueCounts(waiting));
            logChanges();
        } else {
            loggedVariants.clear();
        }
    }

    private void logChanges() {
        Set<TaskVariant> variants = unrunnable.stream().map(TaskVariant::of).collect(Collectors.toSet());
        loggedVariants.removeIf(variant -> logIfResolved(variant, variants));
        unrunnable.stream()
                .filter(tasks -> loggedVariants.add(TaskVariant.of(tasks)))
                .forEach(BacklogMonitor::logUnrunnable);
    }

    public static Map<String, Long> dueCounts(List<WaitingTasks> waiting) {
        return waiting.stream()
                .filter(variant -> variant.due() > 0)
                .collect(Collectors.toMap(WaitingTasks::task, WaitingTasks::due, Long::sum));
    }

    /** Returns whether the warning no longer applies. */
    private static boolean logIfResolved(TaskVariant variant, Set<TaskVariant> unrunnable) {
        boolean resolved = !unrunnable.contains(variant);
        if (resolved) {
            log.info(
                    "Durable tasks '{}' {} are no longer blocked by a missing task implementation",
                    variant.task(),
                    variant.signature());
        }
        return resolved;
    }

    private static void logUnrunnable(UnrunnableTasks tasks) {
        log.warn(
                "{} durable tasks '{}' {} are waiting and cannot be executed: {}. The tasks stay stored. Start a node"
                        + " that has a task with this name and signature, or cancel the tasks",
                TaskCounts.format(tasks.waiting()),
                tasks.task(),
                tasks.signature(),
                tasks.why());
    }
}
