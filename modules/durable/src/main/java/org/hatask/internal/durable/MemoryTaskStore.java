package org.hatask.internal.durable;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import org.hatask.BatchState;
import org.hatask.internal.durable.model.ActivityRecord;
import org.hatask.internal.durable.model.BatchChange;
import org.hatask.internal.durable.model.BatchIds;
import org.hatask.internal.durable.model.BatchRecord;
import org.hatask.internal.durable.model.ChildCounts;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.FailedRun;
import org.hatask.internal.durable.model.LimitOverride;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.WaitingTasks;
import org.jspecify.annotations.Nullable;

/**
 * Keeps durable tasks in the memory of this process. The store is meant for tests, and for a single node whose tasks need not survive a
 * restart. The object's monitor guards all state.
 */
public final class MemoryTaskStore implements TaskStore {

    private final Clock clock;
    private final PayloadLimit limit;
    private final Map<String, TaskRecord> tasks = new HashMap<>();
    private final TaskIndex index = new TaskIndex();
    private final MemoryBatches batches = new MemoryBatches();
    private final MemoryLanes lanes = new MemoryLanes();
    private final ClaimDispatcher claims = new ClaimDispatcher(
            request -> lanes.dueQueues(request, this.pausedNames, now()), this::claimPlain, this::claimControlled);
    private final Map<String, String> idByIdempotencyKey = new HashMap<>();
    private final Map<String, Instant> leaseEndsByWorker = new HashMap<>();
    private final Set<String> pausedNames = new TreeSet<>();
    private final Map<String, LimitOverride> overridesByLimit = new HashMap<>();
    private final List<ActivityRecord> activity = new ArrayList<>();
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

    /**
     * Creates an empty store.
     *
     * @param maxPayload the maximum number of characters in the arguments, in the result and in the checkpoint of a task
     */
    public MemoryTaskStore(Clock clock, int maxPayload) {
        this.clock = clock;
        limit = new PayloadLimit(maxPayload);
    }

    @Override
    public Instant now() {
        return clock.instant().truncatedTo(ChronoUnit.MILLIS);
    }

    @Override
    public boolean fits(TaskRecord task) {
        return limit.allows(task);
    }

    @Override
    public boolean isShared() {
        return false;
    }

    @Override
    public List<TaskRecord> submit(List<TaskRecord> newTasks) {
        limit.requireAllowed(newTasks);
        List<TaskRecord> stored;
        synchronized (this) {
            stored = newTasks.stream().map(this::insertIfAbsent).toList();
        }
        listeners.forEach(Runnable::run);
        return stored;
    }

    private TaskRecord insertIfAbsent(TaskRecord task) {
        if (task.key() != null) {
            String existingId = idByIdempotencyKey.putIfAbsent(keyOf(task.task(), task.key()), task.id());
            if (existingId != null) {
                return Objects.requireNonNull(tasks.get(existingId));
            }
        }
        TaskRecord stored = task.withVersion(1);
        tasks.put(task.id(), stored);
        index.add(stored);
        lanes.add(stored, now());
        return stored;
    }

    @Override
    public TaskRecord replaceWaiting(TaskRecord task) {
        limit.requireAllowed(List.of(task));
        String key = Objects.requireNonNull(task.key());
        TaskRecord next;
        synchronized (this) {
            next = find(task.task(), key)
                    .map(owner -> Transitions.replaceWaiting(owner, task))
                    .orElse(task);
            if (!replace(next)) {
                idByIdempotencyKey.remove(keyOf(task.task(), key));
                insertIfAbsent(next);
            }
        }
        listeners.forEach(Runnable::run);
        return next.withVersion(next.version() + 1);
    }

    private static String keyOf(String task, String key) {
        return task + " " + key;
    }

    @Override
    public synchronized List<TaskRecord> find(Collection<String> ids) {
        return ids.stream().distinct().map(tasks::get).filter(Objects::nonNull).toList();
    }

    @Override
    public synchronized Optional<TaskRecord> find(String task, String key) {
        return Optional.ofNullable(idByIdempotencyKey.get(keyOf(task, key))).map(tasks::get);
    }

    @Override
    public List<Boolean> replace(List<TaskRecord> changed) {
        return replace(changed, Map.of());
    }

    @Override
    public boolean supportsFailureHandlers() {
        return true;
    }

    @Override
    public List<Boolean> replace(List<TaskRecord> changed, Map<String, TaskRecord> handlers) {
        List<Boolean> replaced = new ArrayList<>();
        synchronized (this) {
            for (TaskRecord task : changed) {
                boolean isReplaced = replace(task);
                replaced.add(isReplaced);
                if (isReplaced && handlers.containsKey(task.id())) {
                    insertIfAbsent(handlers.get(task.id()));
                }
            }
        }
        listeners.forEach(Runnable::run);
        return replaced;
    }

    private boolean replace(TaskRecord changed) {
        TaskRecord stored = tasks.get(changed.id());
        if (stored == null || stored.version() != changed.version()) {
            return false;
        }
        TaskRecord next = changed.withVersion(changed.version() + 1);
        tasks.put(next.id(), next);
        index.remove(stored);
        index.add(next);
        lanes.remove(stored, now());
        lanes.add(next, now());
        return true;
    }

    @Override
    public synchronized void register(String worker, Duration lease) {
        leaseEndsByWorker.put(worker, now().plus(lease));
    }

    @Override
    public synchronized boolean renew(String worker, Duration lease) {
        return leaseEndsByWorker.computeIfPresent(worker, (id, end) -> now().plus(lease)) != null;
    }

    @Override
    public synchronized void release(String worker) {
        leaseEndsByWorker.remove(worker);
    }

    @Override
    public synchronized void expire(Instant latest) {
        Instant now = now();
        if (!now.isAfter(latest)) {
            leaseEndsByWorker.values().removeIf(end -> !end.isAfter(now));
        }
    }

    @Override
    public synchronized Set<String> workers() {
        return Set.copyOf(leaseEndsByWorker.keySet());
    }

    @Override
    public synchronized List<TaskRecord> heldBy(String worker) {
        return index.held()
                .filter(task -> task.isHeldBy(worker))
                .map(TaskRecord::summary)
                .toList();
    }

    @Override
    public synchronized List<TaskRecord> abandoned(int atMost) {
        return index.held()
                .filter(task -> task.lease() != null
                        && !leaseEndsByWorker.containsKey(task.lease().worker()))
                .limit(atMost)
                .toList();
    }

    @Override
    public synchronized List<TaskRecord> outdated(int atMost) {
        return index.outdated(now(), atMost);
    }

    @Override
    public synchronized List<TaskRecord> claim(ClaimRequest request) {
        return leaseEndsByWorker.containsKey(request.holder().worker()) ? claims.claim(request) : List.of();
    }

    private List<TaskRecord> claimPlain(ClaimRequest request) {
        Instant now = now();
        return index.claimable(request, pausedNames, this::waitsForPredecessor, now).stream()
                .map(task -> claim(request, task, now))
                .toList();
    }

    private List<TaskRecord> claimControlled(ClaimRequest request, Map<TaskQueue, Instant> queues) {
        Instant now = now();
        LaneStorage<RuntimeException> storage = lanes.storage(
                request, now, index.held(), id -> claim(request, Objects.requireNonNull(tasks.get(id)), now));
        return new ControlledClaim<>(storage, request, queues, now).run();
    }

    private TaskRecord claim(ClaimRequest request, TaskRecord task, Instant now) {
        TaskRecord changed = request.claim(task, now);
        replace(changed);
        return changed.withVersion(changed.version() + 1);
    }

    private boolean waitsForPredecessor(TaskRecord task) {
        TaskRecord predecessor = tasks.get(task.flow().predecessor());
        return predecessor != null && predecessor.state().isHeld();
    }

    @Override
    public void addListener(Runnable listener) {
        listeners.add(listener);
    }

    @Override
    public boolean supportsFlowControl() {
        return true;
    }

    @Override
    public synchronized Map<String, LimitOverride> limitOverrides() {
        return Map.copyOf(overridesByLimit);
    }

    @Override
    public synchronized void overrideLimit(String name, @Nullable LimitOverride override) {
        overridesByLimit.compute(name, (same, former) -> override);
    }

    @Override
    public boolean supportsBatches() {
        return true;
    }

    @Override
    public boolean changeBatch(BatchChange change) {
        synchronized (this) {
            if (!batches.replace(change)) {
                return false;
            }
            change.submitted().forEach(this::insertIfAbsent);
            change.replaced().forEach(this::replace);
            delete(find(change.deletedTasks()).stream()
                    .filter(task -> task.state().isFinal())
                    .toList());
        }
        if (!change.submitted().isEmpty() || !change.replaced().isEmpty()) {
            listeners.forEach(Runnable::run);
        }
        return true;
    }

    @Override
    public synchronized void deleteBatch(BatchRecord batch) {
        batches.delete(batch);
    }

    @Override
    public synchronized List<BatchRecord> findBatches(Collection<String> ids) {
        return batches.find(ids);
    }

    @Override
    public synchronized List<BatchRecord> dueBatches(Instant until, int atMost) {
        return batches.due(until, atMost);
    }

    @Override
    public synchronized List<BatchRecord> listBatches(
            Set<BatchState> states, TaskQuery.@Nullable Position after, int atMost) {
        return batches.list(states, after, atMost);
    }

    @Override
    public synchronized Map<BatchState, Integer> countBatches(String owner) {
        return batches.count(owner);
    }

    @Override
    public synchronized Optional<String> chunk(String batchId, int number) {
        return batches.chunk(batchId, number);
    }

    @Override
    public synchronized ChildCounts countChildren(String batchId, int from, int to) {
        int open = 0;
        int succeeded = 0;
        int cancelled = 0;
        int unresolved = 0;
        for (int i = from; i < to; i++) {
            TaskRecord child = tasks.get(BatchIds.child(batchId, i));
            if (child != null) {
                switch (child.state()) {
                    case SUCCEEDED -> succeeded++;
                    case CANCELLED -> cancelled++;
                    case FAILED, PARKED -> unresolved += child.failedAt() == null ? 0 : 1;
                    default -> open++;
                }
            }
        }
        return new ChildCounts(open, succeeded, cancelled, unresolved);
    }

    @Override
    public synchronized void pause(String task) {
        pausedNames.add(task);
    }

    @Override
    public void resume(String task) {
        synchronized (this) {
            pausedNames.remove(task);
        }
        listeners.forEach(Runnable::run);
    }

    @Override
    public synchronized Set<String> paused() {
        return new TreeSet<>(pausedNames);
    }

    @Override
    public synchronized TaskCounts counts() {
        return index.counts(now());
    }

    @Override
    public synchronized List<WaitingTasks> waiting() {
        return index.waiting(now());
    }

    @Override
    public synchronized List<TaskRecord> list(TaskQuery query) {
        return index.list(query, name -> find(name, Objects.requireNonNull(query.key())));
    }

    @Override
    public synchronized List<TaskRecord> schedules(int atMost) {
        return index.schedules(atMost);
    }

    @Override
    public synchronized List<FailedRun> failedRuns(int atMostPerName) {
        return index.failedRuns(atMostPerName);
    }

    @Override
    public synchronized int prune(Instant endedBefore, int atMost) {
        List<TaskRecord> prunedTasks = index.finishedBefore(endedBefore, atMost);
        delete(prunedTasks);
        return prunedTasks.size();
    }

    private void delete(List<TaskRecord> finished) {
        for (TaskRecord task : finished) {
            tasks.remove(task.id());
            index.remove(task);
            if (task.key() != null) {
                idByIdempotencyKey.remove(keyOf(task.task(), task.key()), task.id());
            }
        }
        lanes.prune(finished, now());
    }

    @Override
    public boolean supportsActivity() {
        return true;
    }

    @Override
    public synchronized void saveActivity(ActivityRecord record, Instant keptFrom) {
        activity.removeIf(old -> old.minute().isBefore(keptFrom)
                || old.minute().equals(record.minute()) && old.source().equals(record.source()));
        activity.add(record);
    }

    @Override
    public synchronized List<ActivityRecord> activity(Instant from, int atMost) {
        return activity.stream()
                .filter(record -> !record.minute().isBefore(from))
                .sorted(Comparator.comparing(ActivityRecord::minute).reversed())
                .limit(atMost)
                .toList();
    }

    @Override
    public void close() {}
}
