package org.hatask.internal.zookeeper.tasks;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.TaskJson;
import org.hatask.internal.durable.model.ActivityRecord;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.FailedRun;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.WaitingTasks;
import org.hatask.internal.text.Durations;
import org.hatask.internal.zookeeper.MultiResult;
import org.hatask.internal.zookeeper.ZooKeeperAccess;
import org.hatask.spi.StoreUnavailableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores durable tasks in the ZooKeeper servers that the cluster also uses to elect its master, so that no database is
 * needed. Suitable for small numbers of tasks; see {@code docs/durable-tasks.md}. Reads use a local
 * {@link TaskCache}, which {@link CacheSynchronizer} keeps up to date. Updates of a record are compare-and-set
 * operations in ZooKeeper. Thread-safe.
 *
 * <p>Workers, which are the nodes that execute durable tasks, choose due tasks from the cache. A hash gives each task a
 * preferred worker, which may claim first; see {@link ClaimOperation}.
 */
public final class ZooKeeperTaskStore implements TaskStore {

    private static final Logger log = LoggerFactory.getLogger(ZooKeeperTaskStore.class);

    private static final long MAX_CLOCK_AGE_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final String USE_JDBC = "For higher limits, set ha.task-store.type=jdbc.";

    private final ZooKeeperAccess access;
    private final ZnodeLayout layout;
    private final SealedRecords records;
    private final StoreLimits limits;
    private final LongSupplier nanoTime;
    private final ZooKeeperClock clock;
    private final SubmissionRateLimiter rateLimiter;
    private final TaskCache cache = new TaskCache();
    private final CacheSynchronizer synchronizer;
    private final ActivityZnodes activity;

    /**
     * Creates a store and starts loading the tasks.
     *
     * @param clusterKeys the first key encrypts records, and every key decrypts; not empty
     */
    public ZooKeeperTaskStore(ZooKeeperAccess access, List<byte[]> clusterKeys) {
        this(access, clusterKeys, StoreLimits.DEFAULT, System::nanoTime);
    }

    /**
     * Creates a store with custom limits, for tests.
     *
     * @param nanoTime the clock for leases and the submission rate
     */
    ZooKeeperTaskStore(ZooKeeperAccess access, List<byte[]> clusterKeys, StoreLimits limits, LongSupplier nanoTime) {
        this.access = access;
        this.layout = new ZnodeLayout(access.root());
        this.records = new SealedRecords(clusterKeys, access.root());
        this.limits = limits;
        this.nanoTime = nanoTime;
        this.clock = new ZooKeeperClock(System::nanoTime);
        this.rateLimiter = new SubmissionRateLimiter(limits.perSecond(), limits.burst(), nanoTime);
        this.synchronizer = new CacheSynchronizer(access, layout, records, cache, clock, nanoTime);
        this.activity = new ActivityZnodes(layout.activity(), access, synchronizer);
        synchronizer.start();
    }

    @Override
    public Instant now() {
        if (!clock.isKnown()) {
            awaitSynced("read the time");
        } else if (clock.ageNanos() > MAX_CLOCK_AGE_NANOS) {
            // The timestamp of this write corrects the clock's estimate later; do not wait for it.
            synchronizer.write(List.of(Op.setData(layout.clock(), new byte[0], -1)), () -> {});
        }
        return clock.now();
    }

    // Submitting and finding

    @Override
    public boolean encrypts() {
        return true;
    }

    /**
     * Checks the size without the history of attempts, because their number is bounded and an outcome must always be
     * storable. A record that is already stored (version above 0) gets an allowance for the data that the engine adds.
     */
    @Override
    public boolean fits(TaskRecord task) {
        return sizeOf(task) <= limits.recordBytes() + (task.version() == 0 ? 0 : StoreLimits.ADDED_BYTES);
    }

    private static int sizeOf(TaskRecord task) {
        return TaskJson.write(task).length - TaskJson.sizeOfAttempts(task);
    }

    @Override
    public List<TaskRecord> submit(List<TaskRecord> tasks) {
        if (tasks.isEmpty()) {
            return List.of();
        }
        OperationDeadline deadline = new OperationDeadline("store " + describe(tasks));
        deadline.awaitSynced();
        checkLimits(tasks);
        Map<String, TaskRecord> firstTaskByKeyPath = new HashMap<>();
        List<TaskRecord> distinctTasks = new ArrayList<>();
        for (TaskRecord task : tasks) {
            String key = layout.idempotencyKeyPath(task);
            if (key == null || firstTaskByKeyPath.putIfAbsent(key, task) == null) {
                distinctTasks.add(task);
            }
        }
        Map<String, TaskRecord> stored = new HashMap<>();
        new SubmitOperation(layout, records, access, synchronizer, cache, deadline).submit(distinctTasks, stored);
        return tasks.stream()
                .map(task -> {
                    String key = layout.idempotencyKeyPath(task);
                    return storedRecord(stored, key == null ? task : firstTaskByKeyPath.getOrDefault(key, task));
                })
                .toList();
    }

    private static TaskRecord storedRecord(Map<String, TaskRecord> stored, TaskRecord task) {
        TaskRecord record = stored.get(task.id());
        if (record == null) {
            throw new IllegalStateException("Task " + task + " is missing from the result of its submission");
        }
        return record;
    }

    /** Rejects the whole submission if any task is too large, the store is full, or the rate limit is exceeded. */
    private void checkLimits(List<TaskRecord> tasks) {
        for (TaskRecord task : tasks) {
            if (!ZnodeLayout.isId(task.id())) {
                throw new IllegalArgumentException("'" + task.id() + "' is not a valid task id");
            }
            if (!fits(task)) {
                throw new TaskStoreException(
                        "Task " + task.task() + " was not stored: its record with the arguments has " + sizeOf(task)
                                + " bytes, and the limit of the ZooKeeper task store is " + limits.recordBytes()
                                + ". Keep large data elsewhere and submit a reference. " + USE_JDBC,
                        null);
            }
        }
        String subject = tasks.size() == 1 ? "Task " + tasks.get(0).task() + " was" : tasks.size() + " tasks were";
        if (cache.unfinishedCount() + tasks.size() > limits.unfinishedTasks()) {
            throw new TaskStoreException(
                    subject + " not stored: the ZooKeeper task store has " + cache.unfinishedCount()
                            + " unfinished tasks, and its limit is " + limits.unfinishedTasks() + ". " + USE_JDBC,
                    null);
        }
        // Finished tasks are deleted only periodically, so up to twice their limit is tolerated.
        if (cache.size() + tasks.size() > limits.unfinishedTasks() + 2 * limits.finishedTasks()) {
            throw new TaskStoreException(
                    subject + " not stored: the ZooKeeper task store has " + cache.size()
                            + " tasks, most of which have finished but are not deleted yet. Submit again later. "
                            + USE_JDBC,
                    null);
        }
        if (!rateLimiter.tryAcquire(tasks.size())) {
            throw new TaskStoreException(
                    subject + " not stored: the ZooKeeper task store accepts " + limits.perSecond()
                            + " submissions per second from a node, in bursts of up to " + limits.burst()
                            + ". Submit again later. " + USE_JDBC,
                    null);
        }
    }

    private static String describe(List<TaskRecord> tasks) {
        TaskRecord first = tasks.get(0);
        return tasks.size() == 1
                ? "task " + first.task() + " " + first.id()
                : tasks.size() + " tasks, the first " + first.task() + " " + first.id();
    }

    /** Reads from the cache, and queries ZooKeeper for missing ids, because another node may just have submitted them. */
    @Override
    public List<TaskRecord> find(Collection<String> ids) {
        OperationDeadline deadline = new OperationDeadline("find tasks");
        deadline.awaitSynced();
        Set<String> wanted = Set.copyOf(ids);
        List<CompletableFuture<Code>> fetched = wanted.stream()
                .filter(id -> ZnodeLayout.isId(id) && cache.get(id) == null)
                .map(synchronizer::fetch)
                .toList();
        for (CompletableFuture<Code> future : fetched) {
            deadline.requireOk(deadline.get(future));
        }
        return cache.get(wanted);
    }

    /**
     * Reads from the cache, and queries ZooKeeper for a missing idempotency key, because another node may just have
     * submitted the task.
     */
    @Override
    public Optional<TaskRecord> find(String task, String key) {
        OperationDeadline deadline = new OperationDeadline("find a task by its idempotency key");
        deadline.awaitSynced();
        Optional<TaskRecord> known = cache.find(task, key);
        if (known.isPresent()) {
            return known;
        }
        String id = deadline.get(synchronizer.fetchText(layout.idempotencyKeyPath(task, key)));
        if (id != null) {
            // The znode of a key is not authenticated, so the znode may point to another task.
            return find(List.of(id)).stream()
                    .filter(found -> task.equals(found.task()) && key.equals(found.key()))
                    .findFirst();
        }
        // Either the key does not exist or the connection was lost. After a resync, the cache has the answer.
        deadline.awaitSynced();
        return cache.find(task, key);
    }

    // Changing

    @Override
    public List<Boolean> replace(List<TaskRecord> changed) {
        if (changed.isEmpty()) {
            return List.of();
        }
        OperationDeadline deadline = new OperationDeadline("update " + describe(changed));
        List<ReplaceOperation> replacements =
                changed.stream().map(this::replacement).toList();
        List<ReplaceOperation> undecidedReplacements = replacements;
        while (!undecidedReplacements.isEmpty()) {
            deadline.awaitSynced();
            List<CompletableFuture<Void>> steps = undecidedReplacements.stream()
                    .map(ReplaceOperation::attempt)
                    .toList();
            steps.forEach(deadline::get);
            undecidedReplacements = undecidedReplacements.stream()
                    .filter(each -> each.replaced() == null)
                    .toList();
            if (!undecidedReplacements.isEmpty()) {
                deadline.markOutcomeUnknown();
            }
        }
        return replacements.stream()
                .map(each -> Boolean.TRUE.equals(each.replaced()))
                .toList();
    }

    private ReplaceOperation replacement(TaskRecord changed) {
        byte[] sealed = records.write(changed);
        if (sealed.length > StoreLimits.MAX_ZNODE_BYTES) {
            throw new TaskStoreException(
                    "Task " + changed + " was not updated: its record would have " + sealed.length
                            + " bytes, and the limit of the ZooKeeper task store is " + StoreLimits.MAX_ZNODE_BYTES
                            + ". "
                            + USE_JDBC,
                    null);
        }
        return new ReplaceOperation(changed, sealed, layout, synchronizer, cache);
    }

    // Workers

    @Override
    public void register(String worker, Duration lease) {
        if (!ZnodeLayout.isName(worker)) {
            throw new IllegalArgumentException("'" + worker + "' is not a valid worker id");
        }
        byte[] content = CacheSynchronizer.leaseAsBytes(lease);
        String path = layout.worker(worker);
        OperationDeadline deadline = new OperationDeadline("register worker " + worker);
        Code code = deadline.write(
                List.of(Op.create(path, content, access.acl(path), CreateMode.PERSISTENT)),
                () -> recordRenewal(worker, lease));
        if (code == Code.NODEEXISTS) {
            code = deadline.write(List.of(Op.setData(path, content, -1)), () -> recordRenewal(worker, lease));
        }
        deadline.requireOk(code);
    }

    @Override
    public boolean renew(String worker, Duration lease) {
        if (!ZnodeLayout.isName(worker)) {
            return false;
        }
        OperationDeadline deadline = new OperationDeadline("renew the lease of worker " + worker);
        Op write = Op.setData(layout.worker(worker), CacheSynchronizer.leaseAsBytes(lease), -1);
        Code code = deadline.write(List.of(write), () -> recordRenewal(worker, lease));
        if (code == Code.NONODE) {
            return false;
        }
        deadline.requireOk(code);
        return true;
    }

    private void recordRenewal(String worker, Duration lease) {
        cache.recordRenewal(worker, nanoTime.getAsLong());
        cache.setLease(worker, lease);
    }

    @Override
    public void release(String worker) {
        if (!ZnodeLayout.isName(worker)) {
            return;
        }
        OperationDeadline deadline = new OperationDeadline("release worker " + worker);
        Code code = deadline.write(List.of(Op.delete(layout.worker(worker), -1)), () -> cache.removeWorker(worker));
        if (code != Code.NONODE) {
            deadline.requireOk(code);
        }
    }

    /**
     * Removes the workers for which this node has observed no renewal for the length of their lease, by the local
     * clock. The parameter is not used.
     */
    @Override
    public void expire(Instant latest) {
        OperationDeadline deadline = new OperationDeadline("remove expired leases");
        deadline.awaitSynced();
        for (String worker : cache.expiredWorkers(nanoTime.getAsLong())) {
            Integer version = deadline.get(synchronizer.fetchLease(worker));
            // Check again, because the lease may have become longer. A concurrent renewal changes the version and fails
            // the delete.
            if (version != null && cache.expiredWorkers(nanoTime.getAsLong()).contains(worker)) {
                deadline.get(synchronizer.write(
                        List.of(Op.delete(layout.worker(worker), version)), () -> cache.removeWorker(worker)));
            }
        }
    }

    @Override
    public Set<String> workers() {
        awaitSynced("list the workers");
        return cache.workers();
    }

    @Override
    public List<TaskRecord> heldBy(String worker) {
        awaitSynced("find the tasks of worker " + worker);
        return cache.heldBy(worker).stream().map(TaskRecord::summary).toList();
    }

    @Override
    public List<TaskRecord> abandoned(int atMost) {
        awaitSynced("find abandoned tasks");
        return cache.abandoned(atMost);
    }

    @Override
    public List<TaskRecord> outdated(int atMost) {
        awaitSynced("find expired tasks");
        return cache.outdated(now(), atMost);
    }

    @Override
    public List<TaskRecord> claim(ClaimRequest request) {
        if (!ZnodeLayout.isName(request.holder().worker())) {
            return List.of();
        }
        return new ClaimOperation(
                        request, layout, records, clock, synchronizer, cache, new OperationDeadline("claim due tasks"))
                .run();
    }

    @Override
    public void addListener(Runnable listener) {
        synchronizer.addListener(listener);
    }

    // Operators

    @Override
    public void pause(String task) {
        OperationDeadline deadline = new OperationDeadline("pause task " + task);
        String path = layout.pausedTask(task);
        Op create = Op.create(path, new byte[0], access.acl(path), CreateMode.PERSISTENT);
        // Changing the parent's version fails the claims of nodes whose cache does not have this pause yet.
        Code code = deadline.write(List.of(create, Op.setData(layout.paused(), new byte[0], -1)), () -> {});
        if (code != Code.NODEEXISTS) {
            deadline.requireOk(code);
        }
        deadline.get(synchronizer.fetchPaused());
    }

    @Override
    public void resume(String task) {
        OperationDeadline deadline = new OperationDeadline("resume task " + task);
        Op delete = Op.delete(layout.pausedTask(task), -1);
        Code code = deadline.write(List.of(delete), () -> {});
        if (code != Code.NONODE) {
            deadline.requireOk(code);
        }
        deadline.get(synchronizer.fetchPaused());
    }

    @Override
    public Set<String> paused() {
        awaitSynced("list the paused tasks");
        return cache.paused();
    }

    @Override
    public TaskCounts counts() {
        awaitSynced("count the tasks");
        return cache.counts(now());
    }

    @Override
    public List<WaitingTasks> waiting() {
        awaitSynced("count the waiting tasks");
        return cache.waiting(now());
    }

    @Override
    public List<TaskRecord> list(TaskQuery query) {
        awaitSynced("list tasks");
        return cache.list(query::matches, query.atMost());
    }

    @Override
    public List<TaskRecord> schedules(int atMost) {
        awaitSynced("list schedules");
        return cache.list(task -> task.recurrence() != null, atMost);
    }

    @Override
    public List<FailedRun> failedRuns(int atMostPerName) {
        awaitSynced("list the failed tasks");
        return cache.failedRuns(atMostPerName);
    }

    /** Also deletes the oldest finished tasks that exceed the limit. */
    @Override
    public int prune(Instant endedBefore, int atMost) {
        OperationDeadline deadline = new OperationDeadline("delete old tasks");
        deadline.awaitSynced();
        List<TaskRecord> prunableTasks = cache.prunable(endedBefore, limits.finishedTasks(), atMost);
        List<CompletableFuture<MultiResult>> responses = prunableTasks.stream()
                .map(task -> delete(task, layout.idempotencyKeyPath(task)))
                .toList();
        int deleted = 0;
        int deletedFailures = 0;
        for (int i = 0; i < responses.size(); i++) {
            MultiResult written = deadline.get(responses.get(i));
            if (written.code() == Code.NONODE && layout.idempotencyKeyPath(prunableTasks.get(i)) != null) {
                // The key's znode, and possibly the task's znode, was already deleted.
                written = deadline.get(delete(prunableTasks.get(i), null));
            }
            if (written.isOk()) {
                deleted++;
                deletedFailures += prunableTasks.get(i).failedAt() == null ? 0 : 1;
            }
        }
        if (deletedFailures > 0) {
            log.warn(
                    "Deleted the {} oldest failed tasks although they were not dismissed, because the task store in ZooKeeper"
                            + " keeps at most {} finished tasks. The deleted tasks can no longer be retried."
                            + " Retry or dismiss (acknowledge) the remaining failed tasks in the console or at /actuator/ha/durable.",
                    deletedFailures,
                    limits.finishedTasks());
        }
        return deleted;
    }

    private CompletableFuture<MultiResult> delete(TaskRecord task, @Nullable String key) {
        List<Op> operations = new ArrayList<>();
        operations.add(Op.delete(layout.task(task.id()), (int) (task.version() - 1)));
        if (key != null) {
            operations.add(Op.delete(key, -1));
        }
        return synchronizer.write(operations, () -> cache.remove(task.id()));
    }

    // Activity

    @Override
    public boolean supportsActivity() {
        return true;
    }

    @Override
    public void saveActivity(ActivityRecord record, Instant keptFrom) {
        activity.save(record, keptFrom, new OperationDeadline("save the activity of this node"));
    }

    @Override
    public List<ActivityRecord> activity(Instant from, int atMost) {
        return activity.read(from, atMost, new OperationDeadline("read the activity"));
    }

    private void awaitSynced(String operation) {
        new OperationDeadline(operation).awaitSynced();
    }

    @Override
    public void close() {
        synchronizer.close();
    }

    /**
     * Limits the time that one store operation waits for ZooKeeper, and creates the exceptions for its failures. Used only by the
     * calling thread.
     */
    final class OperationDeadline {

        private final String operation;
        private final long deadlineNanos = System.nanoTime() + limits.timeout().toNanos();
        private boolean outcomeUnknown;

        /**
         * Starts the timeout.
         *
         * @param operation a verb phrase that follows "could not" in messages
         */
        OperationDeadline(String operation) {
            this.operation = operation;
        }

        /** Records that the operation may have been applied, at least in part. */
        void markOutcomeUnknown() {
            outcomeUnknown = true;
        }

        /**
         * Creates the exception for a rejected task. If other batches may have been stored, the exception reports an unknown outcome.
         */
        TaskStoreException rejection(String reason) {
            return outcomeUnknown
                    ? new StoreUnavailableException(
                            reason
                                    + " Other tasks of the same submission may have been stored; check with HaTasks.find().",
                            null)
                    : new TaskStoreException(reason, null);
        }

        void awaitSynced() {
            if (System.nanoTime() - deadlineNanos >= 0) {
                throw unavailable("ZooKeeper did not respond", null);
            }
            try {
                String problem = synchronizer.awaitSynced(deadlineNanos);
                if (problem != null) {
                    throw unavailable(problem, null);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw unavailable("interrupted while waiting for ZooKeeper", e);
            }
        }

        <T extends @Nullable Object> T get(CompletableFuture<T> future) {
            try {
                return future.get(Math.max(0, deadlineNanos - System.nanoTime()), TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                outcomeUnknown = true;
                throw unavailable("interrupted while waiting for ZooKeeper", e);
            } catch (TimeoutException e) {
                outcomeUnknown = true;
                throw unavailable("ZooKeeper did not respond", e);
            } catch (ExecutionException e) {
                outcomeUnknown = true;
                throw e.getCause() instanceof TaskStoreException known
                        ? known
                        : unavailable("an unexpected error", e.getCause());
            }
        }

        /** Repeats an idempotent transaction until a response arrives or the deadline passes. */
        Code write(List<Op> operations, Runnable applied) {
            while (true) {
                awaitSynced();
                Code code = get(synchronizer.write(operations, applied)).code();
                if (!MultiResult.isOutcomeUnknown(code)) {
                    return code;
                }
                outcomeUnknown = true;
            }
        }

        void requireOk(Code code) {
            if (code != Code.OK) {
                outcomeUnknown |= MultiResult.isOutcomeUnknown(code);
                throw unavailable(
                        "ZooKeeper returned " + code
                                + (code == Code.NOAUTH
                                        ? "; check ha.zookeeper.auth against the ACLs of the znodes"
                                        : ""),
                        null);
            }
        }

        StoreUnavailableException unavailable(String reason, @Nullable Throwable cause) {
            return new StoreUnavailableException(
                    "The task store in ZooKeeper could not " + operation + " within "
                            + Durations.format(limits.timeout()) + ": " + reason + ". "
                            + (outcomeUnknown
                                    ? "The operation may have been applied. Check its result when ZooKeeper is available again."
                                    : "The operation had no effect. See /actuator/health for the state of ZooKeeper."),
                    cause);
        }
    }
}
