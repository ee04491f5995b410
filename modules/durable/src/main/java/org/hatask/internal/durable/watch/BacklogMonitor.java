package org.hatask.internal.durable.watch;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.admin.ActivityRecorder;
import org.hatask.internal.durable.claim.UnreadableTasks;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.UnreadableGroup;
import org.hatask.internal.durable.model.WaitingTasks;
import org.hatask.internal.durable.worker.DurableDependencies;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds waiting tasks that cannot start, because their name is paused or because no node can execute them, and those that wait for
 * a writable database. Every node does this, so that all nodes report the same status.
 * The master also logs one warning for each name that no node can execute.
 *
 * <p>The lock lets one thread refresh at a time; any thread may read the results.
 */
public final class BacklogMonitor {

    private static final Logger log = LoggerFactory.getLogger(BacklogMonitor.class);

    /** How many retries of each name are read. The newest tasks suffice, because a read-only database fails them too. */
    private static final int RETRIES_READ = 20;

    /** Fewer retries than this are read together, and not name by name. */
    private static final int RETRIES_OF_ALL_NAMES = 250;

    private final ReentrantLock lock = new ReentrantLock();
    private final TaskStore store;
    private final ClusterState cluster;
    private final TaskRegistry registry;
    private final Mastership mastership;
    private final ActivityRecorder activity;
    private final Set<String> loggedNames = new HashSet<>();
    private volatile Set<String> pausedNames = Set.of();
    private volatile Map<String, Long> waitingCountsByPausedName = Map.of();
    private volatile List<UnrunnableTasks> unrunnable = List.of();
    private volatile @Nullable TaskRecord readOnlyRetry;
    private volatile long tasksWithoutEncryptionKey;
    private volatile long quarantined;

    public BacklogMonitor(TaskStore store, DurableDependencies dependencies, ActivityRecorder activity) {
        this.store = store;
        this.cluster = dependencies.cluster();
        this.registry = dependencies.registry().get();
        this.mastership = dependencies.mastership();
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

    /** Returns one of the tasks that wait for a retry because their database was read-only, or null. */
    public @Nullable TaskRecord readOnlyRetry() {
        return readOnlyRetry;
    }

    /** Returns the names whose tasks are paused, or that no node can execute. */
    public Set<String> blockedNames() {
        return Stream.concat(pausedNames.stream(), unrunnable.stream().map(UnrunnableTasks::task))
                .collect(Collectors.toSet());
    }

    /** Returns how many unfinished tasks this node has no encryption key for. */
    public long withoutEncryptionKey() {
        return tasksWithoutEncryptionKey;
    }

    /** See {@link TaskStore#countQuarantined}. */
    public long quarantined() {
        return quarantined;
    }

    /** Reads the store, and returns the counts of the waiting tasks. */
    public List<WaitingTasks> refresh() {
        lock.lock();
        try {
            tasksWithoutEncryptionKey = store.withoutEncryptionKey();
            quarantined = store.countQuarantined();
            Set<String> pausedInStore = store.paused();
            pausedNames = pausedInStore;
            List<WaitingTasks> waiting = store.waiting();
            waitingCountsByPausedName = waiting.stream()
                    .filter(tasks -> pausedInStore.contains(tasks.task()))
                    .collect(Collectors.groupingBy(
                            WaitingTasks::task, TreeMap::new, Collectors.summingLong(WaitingTasks::count)));
            unrunnable = findUnrunnable(waiting);
            readOnlyRetry = findReadOnlyRetry(waiting);
            if (mastership.isHeld()) {
                activity.countBacklog(dueCounts(waiting));
                logChanges();
            } else {
                loggedNames.clear();
            }
            return waiting;
        } finally {
            lock.unlock();
        }
    }

    /** Reads the tasks whose name no member has, or whose values no member can read, sorted by name. */
    public List<UnrunnableTasks> findUnrunnable(List<WaitingTasks> waiting) {
        ClusterView view = cluster.view();
        List<UnrunnableTasks> found = new ArrayList<>(UnrunnableTasks.find(waiting, view.members()));
        store.unreadableGroups().stream()
                .filter(group -> UnreadableTasks.hasNoReader(group, view, registry))
                .collect(Collectors.groupingBy(UnreadableGroup::task))
                .values()
                .forEach(groups -> UnrunnableTasks.ofUnreadable(groups, store).ifPresent(found::add));
        found.sort(Comparator.comparing(UnrunnableTasks::task));
        return found;
    }

    private @Nullable TaskRecord findReadOnlyRetry(List<WaitingTasks> waiting) {
        List<TaskRecord> newest = waiting.isEmpty() ? List.of() : newestRetries(null, RETRIES_OF_ALL_NAMES);
        // A full page may consist of the retries of one name.
        Stream<TaskRecord> retries = newest.size() < RETRIES_OF_ALL_NAMES
                ? newest.stream()
                : waiting.stream().flatMap(tasks -> newestRetries(tasks.task(), RETRIES_READ).stream());
        return retries.filter(TaskRecord::hasFailedAsReadOnly).findFirst().orElse(null);
    }

    private List<TaskRecord> newestRetries(@Nullable String task, int atMost) {
        return store.list(new TaskQuery(task, Set.of(TaskState.RETRY_WAIT), null, atMost));
    }

    private void logChanges() {
        Set<String> names = unrunnable.stream().map(UnrunnableTasks::task).collect(Collectors.toSet());
        loggedNames.stream()
                .filter(name -> !names.contains(name))
                .forEach(name -> log.info("Durable tasks '{}' no longer wait for a suitable node", name));
        loggedNames.retainAll(names);
        unrunnable.stream().filter(tasks -> loggedNames.add(tasks.task())).forEach(BacklogMonitor::logUnrunnable);
    }

    public static Map<String, Long> dueCounts(List<WaitingTasks> waiting) {
        return waiting.stream()
                .filter(tasks -> tasks.due() > 0)
                .collect(Collectors.toMap(WaitingTasks::task, WaitingTasks::due, Long::sum));
    }

    private static void logUnrunnable(UnrunnableTasks tasks) {
        log.warn(
                "{} durable tasks '{}' are waiting and cannot be executed: {}. The tasks stay stored. {}",
                TaskCounts.format(tasks.waiting()),
                tasks.task(),
                tasks.why(),
                tasks.remedy());
    }
}
