package org.hatask.internal.zookeeper.tasks;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.zookeeper.data.Stat;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.FailedRun;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.WaitingTasks;
import org.jspecify.annotations.Nullable;

/**
 * Holds this node's copy of the durable tasks, workers and paused task names in ZooKeeper. ZooKeeper cannot search or
 * sort, so {@link ZooKeeperTaskStore} runs its queries on this copy.
 *
 * <p>A <em>worker</em> is a node that claims tasks, and stays registered while it renews its lease. A
 * <em>quarantined</em> record is one that this node cannot read; only its id is kept.
 *
 * <p>This object's monitor guards the state. Only the thread of {@link CacheSynchronizer} writes, in the order of
 * ZooKeeper's responses and events.
 */
final class TaskCache {

    private static final Comparator<TaskRecord> EARLIEST_DUE_FIRST =
            Comparator.comparing(TaskRecord::dueAt).thenComparing(TaskRecord::id);
    private static final Comparator<TaskRecord> NEWEST_FIRST = Comparator.comparing(TaskRecord::submittedAt)
            .thenComparing(TaskRecord::id)
            .reversed();

    /** Tasks with an unresolved failure are deleted last. */
    private static final Comparator<TaskRecord> FIRST_TO_DELETE = Comparator.comparing(
                    (TaskRecord task) -> task.failedAt() != null)
            .thenComparing(TaskCache::endedAt)
            .thenComparing(TaskRecord::id);

    private final Map<String, TaskRecord> tasks = new HashMap<>();
    private final Map<TaskState, Integer> counts = new EnumMap<>(TaskState.class);
    /** The tasks that are PENDING or in RETRY_WAIT. */
    private final TreeSet<TaskRecord> waiting = new TreeSet<>(EARLIEST_DUE_FIRST);
    /** The claimed tasks, by worker and then by id. */
    private final Map<String, Map<String, TaskRecord>> claimedByWorker = new HashMap<>();
    /** The ids of the quarantined records, each with the ZooKeeper transaction id of its last write. */
    private final Map<String, Long> quarantinedZxids = new HashMap<>();

    private final Map<String, ObservedLease> workers = new TreeMap<>();
    private final Set<String> paused = new TreeSet<>();
    private int pausedVersion;

    /**
     * Describes the lease of a registered worker.
     *
     * @param length the length of the lease; null until the znode was read
     * @param renewedNanos when this node last observed a renewal, on the local monotonic clock
     */
    private record ObservedLease(@Nullable Duration length, long renewedNanos) {

        boolean isOver(long nowNanos) {
            return length != null && nowNanos - renewedNanos >= length.toNanos();
        }
    }

    // Tasks

    synchronized void put(TaskRecord task) {
        remove(task.id());
        tasks.put(task.id(), task);
        counts.merge(task.state(), 1, Integer::sum);
        if (isWaiting(task)) {
            waiting.add(task);
        }
        if (task.lease() != null) {
            claimedByWorker
                    .computeIfAbsent(task.lease().worker(), any -> new HashMap<>())
                    .put(task.id(), task);
        }
    }

    synchronized void remove(String id) {
        quarantinedZxids.remove(id);
        TaskRecord before = tasks.remove(id);
        if (before == null) {
            return;
        }
        counts.merge(before.state(), -1, Integer::sum);
        waiting.remove(before);
        if (before.lease() != null) {
            claimedByWorker.computeIfPresent(before.lease().worker(), (worker, byId) -> {
                byId.remove(id);
                return byId.isEmpty() ? null : byId;
            });
        }
    }

    /** Marks a record as unreadable. Returns false if this version of the record was already marked. */
    synchronized boolean quarantine(String id, long zxid) {
        Long known = quarantinedZxids.get(id);
        remove(id);
        quarantinedZxids.put(id, zxid);
        return known == null || known != zxid;
    }

    synchronized boolean isQuarantined(String id) {
        return quarantinedZxids.containsKey(id);
    }

    /** Removes the tasks of a {@linkplain ZnodeLayout bucket} whose ids are not among these znode names. */
    synchronized void retain(String bucket, Collection<String> names) {
        Set<String> existing = new HashSet<>(names);
        List<String> deletedIds = Stream.concat(tasks.keySet().stream(), quarantinedZxids.keySet().stream())
                .filter(id -> ZnodeLayout.bucketOf(id).equals(bucket) && !existing.contains(id))
                .toList();
        deletedIds.forEach(this::remove);
    }

    /** Returns whether the cache has the version that {@code stat} describes. */
    synchronized boolean isCurrent(String id, Stat stat) {
        // A record's version is its znode's version plus one.
        TaskRecord task = tasks.get(id);
        return task != null
                ? task.version() == stat.getVersion() + 1L
                : Objects.equals(quarantinedZxids.get(id), stat.getMzxid());
    }

    @Nullable
    synchronized TaskRecord get(String id) {
        return tasks.get(id);
    }

    synchronized List<TaskRecord> get(Collection<String> ids) {
        return ids.stream().map(tasks::get).filter(Objects::nonNull).toList();
    }

    /** Finds a task by its task name and idempotency key. */
    synchronized Optional<TaskRecord> find(String task, String key) {
        return tasks.values().stream()
                .filter(known -> key.equals(known.key()) && task.equals(known.task()))
                .findFirst();
    }

    synchronized int unfinishedCount() {
        return tasks.size() - finishedCount();
    }

    synchronized int size() {
        return tasks.size();
    }

    synchronized List<TaskRecord> heldBy(String worker) {
        return claimedByWorker.getOrDefault(worker, Map.of()).values().stream()
                .sorted(EARLIEST_DUE_FIRST)
                .toList();
    }

    /** Returns the claimed tasks whose worker is no longer registered. */
    synchronized List<TaskRecord> abandoned(int atMost) {
        return claimedByWorker.entrySet().stream()
                .filter(entry -> !workers.containsKey(entry.getKey()))
                .flatMap(entry -> entry.getValue().values().stream())
                .sorted(EARLIEST_DUE_FIRST)
                .limit(atMost)
                .toList();
    }

    synchronized List<TaskRecord> outdated(Instant now, int atMost) {
        return waiting.stream()
                .filter(task -> task.isOutdated(now))
                .limit(atMost)
                .toList();
    }

    /** Returns the due tasks that match the request and are not paused, earliest due time first. */
    synchronized List<TaskRecord> claimable(ClaimRequest request, Instant now, int atMost) {
        return waiting.stream()
                .takeWhile(task -> !task.dueAt().isAfter(now))
                .filter(task -> task.isDue(now) && !paused.contains(task.task()) && request.matches(task, now))
                .limit(atMost)
                .toList();
    }

    synchronized TaskCounts counts(Instant now) {
        return TaskCounts.of(tasks.values(), now, quarantinedZxids.size());
    }

    synchronized List<WaitingTasks> waiting(Instant now) {
        return WaitingTasks.count(waiting.stream(), now);
    }

    synchronized List<TaskRecord> list(Predicate<TaskRecord> wanted, int atMost) {
        return tasks.values().stream()
                .filter(wanted)
                .sorted(NEWEST_FIRST)
                .limit(atMost)
                .map(TaskRecord::summary)
                .toList();
    }

    /** Returns the finished tasks to delete: those that finished before the given time, and the oldest ones that exceed the limit. */
    synchronized List<TaskRecord> prunable(Instant endedBefore, int keptAtMost, int atMost) {
        int excessCount = Math.max(0, finishedCount() - keptAtMost);
        List<TaskRecord> oldest = tasks.values().stream()
                .filter(task -> task.state().isFinal())
                .sorted(FIRST_TO_DELETE)
                .limit(atMost)
                .toList();
        int expiredCount = (int) oldest.stream()
                .takeWhile(task -> task.failedAt() == null && endedAt(task).isBefore(endedBefore))
                .count();
        return oldest.subList(0, Math.min(oldest.size(), Math.max(expiredCount, excessCount)));
    }

    synchronized List<FailedRun> failedRuns(int atMostPerName) {
        return tasks.values().stream()
                .filter(task -> task.failedAt() != null)
                .map(FailedRun::of)
                .collect(Collectors.groupingBy(FailedRun::task))
                .values()
                .stream()
                .flatMap(runs -> runs.stream().sorted(FailedRun.OLDEST).limit(atMostPerName))
                .toList();
    }

    private int finishedCount() {
        return counts.entrySet().stream()
                .filter(entry -> entry.getKey().isFinal())
                .mapToInt(Map.Entry::getValue)
                .sum();
    }

    private static boolean isWaiting(TaskRecord task) {
        return task.state() == TaskState.PENDING || task.state() == TaskState.RETRY_WAIT;
    }

    /** Returns the end time of a finished task. A record without an end time counts as very old. */
    private static Instant endedAt(TaskRecord task) {
        Instant ended = task.endedAt();
        return ended == null ? Instant.EPOCH : ended;
    }

    // Workers

    /** Sets the registered workers. Every lease starts again, because this node may have missed renewals. */
    synchronized void setWorkers(Collection<String> names, long nowNanos) {
        workers.keySet().retainAll(names);
        names.forEach(name -> recordRenewal(name, nowNanos));
    }

    synchronized void recordRenewal(String worker, long nowNanos) {
        ObservedLease before = workers.get(worker);
        workers.put(worker, new ObservedLease(before == null ? null : before.length(), nowNanos));
    }

    synchronized void setLease(String worker, Duration length) {
        workers.computeIfPresent(worker, (name, before) -> new ObservedLease(length, before.renewedNanos()));
    }

    synchronized void removeWorker(String worker) {
        workers.remove(worker);
    }

    synchronized Set<String> workers() {
        return Set.copyOf(workers.keySet());
    }

    /** Returns the workers whose lease has expired. */
    synchronized List<String> expiredWorkers(long nowNanos) {
        return workers.entrySet().stream()
                .filter(entry -> entry.getValue().isOver(nowNanos))
                .map(Map.Entry::getKey)
                .toList();
    }

    // Paused tasks

    /**
     * Sets the paused task names.
     *
     * @param version the version of the parent znode, which changes whenever a name is added
     */
    synchronized void setPaused(Collection<String> names, int version) {
        paused.clear();
        paused.addAll(names);
        pausedVersion = version;
    }

    synchronized int pausedVersion() {
        return pausedVersion;
    }

    synchronized Set<String> paused() {
        return new TreeSet<>(paused);
    }
}
