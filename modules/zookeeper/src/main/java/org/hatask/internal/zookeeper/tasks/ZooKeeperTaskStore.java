package org.hatask.internal.zookeeper.tasks;

import java.nio.charset.StandardCharsets;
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
import org.hatask.internal.zookeeper.MultiResult;
import org.hatask.internal.zookeeper.ZooKeeperAccess;
import org.hatask.spi.ClaimRequest;
import org.hatask.spi.FailedRun;
import org.hatask.spi.StoreUnavailableException;
import org.hatask.spi.TaskCounts;
import org.hatask.spi.TaskQuery;
import org.hatask.spi.TaskRecord;
import org.hatask.spi.TaskStore;
import org.hatask.spi.WaitingTasks;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps durable tasks in ZooKeeper, where the cluster is kept anyway: for small numbers, see {@code
 * docs/durable-tasks-zookeeper.md}. Reads come from memory, which one watch keeps true; every write is compared and set in
 * ZooKeeper.
 *
 * <p>Workers take what is due from that memory, each first what a hash says is its own, see {@link ClaimOperation}.
 */
public final class ZooKeeperTaskStore implements TaskStore {

    private static final Logger log = LoggerFactory.getLogger(ZooKeeperTaskStore.class);

    private static final long MAX_CLOCK_AGE_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final String USE_JDBC = "Choose ha.task-store.type=jdbc for more.";

    private final ZooKeeperAccess access;
    private final ZnodeLayout layout;
    private final SealedRecords records;
    private final StoreLimits limits;
    private final LongSupplier nanoTime;
    private final ZooKeeperClock clock;
    private final SubmissionRateLimiter rate;
    private final TaskCache cache = new TaskCache();
    private final CacheSynchronizer synchronizer;

    /** @param clusterKeys with the first one records are encrypted, with each they are read; not empty */
    public ZooKeeperTaskStore(ZooKeeperAccess access, List<byte[]> clusterKeys) {
        this(access, clusterKeys, StoreLimits.DEFAULT, System::nanoTime);
    }

    /** @param nanoTime by which leases and rates are judged */
    ZooKeeperTaskStore(ZooKeeperAccess access, List<byte[]> clusterKeys, StoreLimits limits, LongSupplier nanoTime) {
        this.access = access;
        this.layout = new ZnodeLayout(access.root());
        this.records = new SealedRecords(clusterKeys, access.root());
        this.limits = limits;
        this.nanoTime = nanoTime;
        this.clock = new ZooKeeperClock(System::nanoTime);
        this.rate = new SubmissionRateLimiter(limits.perSecond(), limits.burst(), nanoTime);
        this.synchronizer = new CacheSynchronizer(access, layout, records, cache, clock, nanoTime);
        synchronizer.start();
    }

    @Override
    public Instant now() {
        if (!clock.isKnown()) {
            awaitSynced("ask the time");
        } else if (clock.ageNanos() > MAX_CLOCK_AGE_NANOS) {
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
     * Its attempts do not count: their number is bounded, and it must always be possible to write down what became of one. Nor does,
     * once it is submitted, what the engine adds.
     */
    @Override
    public boolean fits(TaskRecord task) {
        return sizeOf(task) <= limits.recordBytes() + (task.version() == 0 ? 0 : StoreLimits.ADDED_BYTES);
    }

    private static int sizeOf(TaskRecord task) {
        return TaskJson.write(task).length
                - TaskJson.writeAttempts(task.attempts()).getBytes(StandardCharsets.UTF_8).length;
    }

    @Override
    public List<TaskRecord> submit(List<TaskRecord> tasks) {
        if (tasks.isEmpty()) {
            return List.of();
        }
        OperationDeadline deadline = new OperationDeadline("record " + describe(tasks));
        deadline.awaitSynced();
        checkLimits(tasks);
        Map<String, TaskRecord> byKey = new HashMap<>();
        List<TaskRecord> fresh = new ArrayList<>();
        for (TaskRecord task : tasks) {
            String key = layout.key(task);
            if (key == null || byKey.putIfAbsent(key, task) == null) {
                fresh.add(task);
            }
        }
        Map<String, TaskRecord> kept = new HashMap<>();
        new SubmitOperation(layout, records, access, synchronizer, cache, deadline).submit(fresh, kept);
        return tasks.stream()
                .map(task -> {
                    String key = layout.key(task);
                    return storedRecord(kept, key == null ? task : byKey.getOrDefault(key, task));
                })
                .toList();
    }

    private static TaskRecord storedRecord(Map<String, TaskRecord> kept, TaskRecord task) {
        TaskRecord record = kept.get(task.id());
        if (record == null) {
            throw new IllegalStateException("Task " + task + " was submitted and is not among what is kept");
        }
        return record;
    }

    /** Nothing is kept when one of them cannot be. */
    private void checkLimits(List<TaskRecord> tasks) {
        for (TaskRecord task : tasks) {
            if (!ZnodeLayout.isId(task.id())) {
                throw new IllegalArgumentException("'" + task.id() + "' cannot be the id of a task");
            }
            if (!fits(task)) {
                throw new TaskStoreException(
                        "Task " + task.task() + " was not recorded: with its arguments it has " + sizeOf(task)
                                + " bytes, and the task store in ZooKeeper takes " + limits.recordBytes()
                                + ". Keep what is large elsewhere and submit where it is. " + USE_JDBC,
                        null);
            }
        }
        String what = tasks.size() == 1 ? "Task " + tasks.get(0).task() + " was" : tasks.size() + " tasks were";
        if (cache.openCount() + tasks.size() > limits.open()) {
            throw new TaskStoreException(
                    what + " not recorded: the task store in ZooKeeper has " + cache.openCount()
                            + " tasks that have not ended, and takes " + limits.open() + ". " + USE_JDBC,
                    null);
        }
        if (cache.size() + tasks.size() > limits.open() + 2 * limits.finished()) {
            throw new TaskStoreException(
                    what + " not recorded: the task store in ZooKeeper has " + cache.size()
                            + " tasks, most of which have ended and wait to be forgotten. "
                            + USE_JDBC,
                    null);
        }
        if (!rate.tryAcquire(tasks.size())) {
            throw new TaskStoreException(
                    what + " not recorded: the task store in ZooKeeper takes " + limits.perSecond()
                            + " submissions a second from a node, and " + limits.burst()
                            + " at once. Submit them later. " + USE_JDBC,
                    null);
        }
    }

    private static String describe(List<TaskRecord> tasks) {
        TaskRecord first = tasks.get(0);
        return tasks.size() == 1
                ? "task " + first.task() + " " + first.id()
                : tasks.size() + " tasks, the first " + first.task() + " " + first.id();
    }

    /** From memory; those that are not there are looked for in ZooKeeper, since they may be new. */
    @Override
    public List<TaskRecord> find(Collection<String> ids) {
        OperationDeadline deadline = new OperationDeadline("find tasks");
        deadline.awaitSynced();
        Set<String> wanted = Set.copyOf(ids);
        List<CompletableFuture<Code>> fetched = wanted.stream()
                .filter(id -> ZnodeLayout.isId(id) && cache.get(id) == null)
                .map(synchronizer::fetch)
                .toList();
        for (CompletableFuture<Code> answer : fetched) {
            deadline.requireOk(deadline.get(answer));
        }
        return cache.get(wanted);
    }

    /** From memory; what is not there is looked for in ZooKeeper, since it may be new. */
    @Override
    public Optional<TaskRecord> find(String task, String key) {
        OperationDeadline deadline = new OperationDeadline("find a task by its idempotency key");
        deadline.awaitSynced();
        Optional<TaskRecord> known = cache.find(task, key);
        if (known.isPresent()) {
            return known;
        }
        String id = deadline.get(synchronizer.fetchText(layout.key(task, key)));
        if (id != null) {
            // The znode of a key is not authenticated, so it may point to another task.
            return find(List.of(id)).stream()
                    .filter(found -> task.equals(found.task()) && key.equals(found.key()))
                    .findFirst();
        }
        // There is none, or the connection got lost: when it is back, memory knows.
        deadline.awaitSynced();
        return cache.find(task, key);
    }

    // Changing

    @Override
    public List<Boolean> replace(List<TaskRecord> changed) {
        if (changed.isEmpty()) {
            return List.of();
        }
        OperationDeadline deadline = new OperationDeadline("change " + describe(changed));
        List<ReplaceOperation> all = changed.stream().map(this::replacement).toList();
        List<ReplaceOperation> open = all;
        while (!open.isEmpty()) {
            deadline.awaitSynced();
            List<CompletableFuture<Void>> steps =
                    open.stream().map(ReplaceOperation::attempt).toList();
            steps.forEach(deadline::get);
            open = open.stream().filter(each -> each.replaced() == null).toList();
            if (!open.isEmpty()) {
                deadline.markOutcomeUnknown();
            }
        }
        return all.stream().map(each -> Boolean.TRUE.equals(each.replaced())).toList();
    }

    private ReplaceOperation replacement(TaskRecord changed) {
        byte[] sealed = records.write(changed);
        if (sealed.length > StoreLimits.MAX_ZNODE_BYTES) {
            throw new TaskStoreException(
                    "Task " + changed + " was not changed: its record would have " + sealed.length
                            + " bytes, and the task store in ZooKeeper takes " + StoreLimits.MAX_ZNODE_BYTES + ". "
                            + USE_JDBC,
                    null);
        }
        return new ReplaceOperation(changed, sealed, layout, synchronizer, cache);
    }

    // Workers

    @Override
    public void register(String worker, Duration lease) {
        if (!ZnodeLayout.isName(worker)) {
            throw new IllegalArgumentException("'" + worker + "' cannot be the id of a worker");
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

    /** A worker that was not heard of for the length of its lease, by this machine's clock, is gone. */
    @Override
    public void expire(Instant latest) {
        OperationDeadline deadline = new OperationDeadline("end the leases that have run out");
        deadline.awaitSynced();
        for (String worker : cache.expiredWorkers(nanoTime.getAsLong())) {
            Integer version = deadline.get(synchronizer.fetchLease(worker));
            // It may be longer than was known; and whoever renews it in this moment raises its version.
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
        awaitSynced("find tasks whose worker is gone");
        return cache.abandoned(atMost);
    }

    @Override
    public List<TaskRecord> outdated(int atMost) {
        awaitSynced("find tasks whose time to live is over");
        return cache.outdated(now(), atMost);
    }

    @Override
    public List<TaskRecord> claim(ClaimRequest request) {
        if (!ZnodeLayout.isName(request.holder().worker())) {
            return List.of();
        }
        return new ClaimOperation(
                        request,
                        layout,
                        records,
                        clock,
                        synchronizer,
                        cache,
                        new OperationDeadline("take tasks that are due"))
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
        // Who has not heard of it knows another version, and takes nothing.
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
        awaitSynced("list the tasks that are paused");
        return cache.paused();
    }

    @Override
    public TaskCounts counts() {
        awaitSynced("count the tasks");
        return cache.counts(now());
    }

    @Override
    public List<WaitingTasks> waiting() {
        awaitSynced("count the tasks that wait");
        return cache.waiting();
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
        OperationDeadline deadline = new OperationDeadline("forget old tasks");
        deadline.awaitSynced();
        List<TaskRecord> old = cache.prunable(endedBefore, limits.finished(), atMost);
        List<CompletableFuture<MultiResult>> answers =
                old.stream().map(task -> delete(task, layout.key(task))).toList();
        int forgotten = 0;
        int unresolved = 0;
        for (int i = 0; i < answers.size(); i++) {
            MultiResult written = deadline.get(answers.get(i));
            if (written.code() == Code.NONODE && layout.key(old.get(i)) != null) {
                // Somebody has deleted its key, or both.
                written = deadline.get(delete(old.get(i), null));
            }
            if (written.isOk()) {
                forgotten++;
                unresolved += old.get(i).failedAt() == null ? 0 : 1;
            }
        }
        if (unresolved > 0) {
            log.warn(
                    "Deleted the {} oldest failed tasks although they were not dismissed, because the task store in ZooKeeper"
                            + " keeps at most {} finished tasks. Retry or dismiss the others.",
                    unresolved,
                    limits.finished());
        }
        return forgotten;
    }

    private CompletableFuture<MultiResult> delete(TaskRecord task, @Nullable String key) {
        List<Op> operations = new ArrayList<>();
        operations.add(Op.delete(layout.task(task.id()), (int) (task.version() - 1)));
        if (key != null) {
            operations.add(Op.delete(key, -1));
        }
        return synchronizer.write(operations, () -> cache.remove(task.id()));
    }

    private void awaitSynced(String what) {
        new OperationDeadline(what).awaitSynced();
    }

    @Override
    public void close() {
        synchronizer.close();
    }

    /** For how long a caller waits, and what it is told when that was in vain. Belongs to the caller's thread. */
    final class OperationDeadline {

        private final String operation;
        private final long nanos = System.nanoTime() + limits.timeout().toNanos();
        private boolean outcomeUnknown;

        /** @param what to be read after "could not" */
        OperationDeadline(String what) {
            this.operation = what;
        }

        /** A part of it was done, or may have been. */
        void markOutcomeUnknown() {
            outcomeUnknown = true;
        }

        /** What to throw when it is refused for a reason of its own. */
        TaskStoreException rejection(String why) {
            return outcomeUnknown
                    ? new StoreUnavailableException(
                            why + " Others submitted with it may have been: look them up.", null)
                    : new TaskStoreException(why, null);
        }

        void awaitSynced() {
            if (System.nanoTime() - nanos >= 0) {
                throw unavailable("there was no answer", null);
            }
            try {
                String problem = synchronizer.awaitSynced(nanos);
                if (problem != null) {
                    throw unavailable(problem, null);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw unavailable("interrupted while waiting for ZooKeeper", e);
            }
        }

        <T extends @Nullable Object> T get(CompletableFuture<T> answer) {
            try {
                return answer.get(Math.max(0, nanos - System.nanoTime()), TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                outcomeUnknown = true;
                throw unavailable("interrupted while waiting for ZooKeeper", e);
            } catch (TimeoutException e) {
                outcomeUnknown = true;
                throw unavailable("there was no answer", e);
            } catch (ExecutionException e) {
                outcomeUnknown = true;
                throw e.getCause() instanceof TaskStoreException known
                        ? known
                        : unavailable("an unexpected error", e.getCause());
            }
        }

        /** Writes what may be written twice, until there is an answer. */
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
                        "ZooKeeper refused it: " + code
                                + (code == Code.NOAUTH ? "; check ha.zookeeper.auth against the ACLs there" : ""),
                        null);
            }
        }

        StoreUnavailableException unavailable(String why, @Nullable Throwable cause) {
            return new StoreUnavailableException(
                    "The task store in ZooKeeper could not " + operation + " within "
                            + limits.timeout().toMillis() + " ms: " + why + ". "
                            + (outcomeUnknown
                                    ? "It is not known whether it was done: look it up when ZooKeeper is back."
                                    : "Nothing was done; see /actuator/health for the state of ZooKeeper."),
                    cause);
        }
    }
}
