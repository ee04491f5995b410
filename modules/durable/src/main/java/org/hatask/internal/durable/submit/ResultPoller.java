package org.hatask.internal.durable.submit;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.hatask.HaException;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.Chunks;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;

/**
 * Completes futures when durable tasks finish. A task that succeeds or is cancelled on this node is reported immediately. A task that
 * fails here, or that another node signals as finished, is read immediately. For all other tasks the store is polled in chunks:
 * ten times a second during the first ten seconds of a wait, and then once a second. Thread-safe, but only one thread at
 * a time may call {@link #poll}.
 */
public final class ResultPoller {

    private static final Duration FAST_POLL_PERIOD = Duration.ofSeconds(10);
    private static final Duration SLOW_POLL_INTERVAL = Duration.ofSeconds(1);

    /** How long a task may be missing before the wait fails. A task that another node submitted may become visible with a delay. */
    private static final Duration UNKNOWN_TASK_TIMEOUT = Duration.ofSeconds(5);

    private static final int SUMMARY_CHUNK_SIZE = 500;

    /** How many finished tasks are loaded together, with their arguments and results. */
    private static final int LOAD_CHUNK_SIZE = 16;

    private final TaskStore store;
    private final LongSupplier nanoTime;
    private final Map<String, List<ResultWait>> waitsByTaskId = new ConcurrentHashMap<>();
    private final Set<String> signalledIds = ConcurrentHashMap.newKeySet();
    private long nextSlowPollNanos;
    private volatile boolean closed;

    private record ResultWait(CompletableFuture<TaskRecord> future, long sinceNanos) {}

    public ResultPoller(TaskStore store, LongSupplier nanoTime) {
        this.store = store;
        this.nanoTime = nanoTime;
        this.nextSlowPollNanos = nanoTime.getAsLong();
    }

    /**
     * Returns a future that completes when the task reaches a final state or is PARKED, which only an operator can end. The future
     * fails if the store has no such task. It completes on a thread of the engine, so its dependent stages must not block.
     */
    public CompletableFuture<TaskRecord> register(String taskId) {
        CompletableFuture<TaskRecord> future = new CompletableFuture<>();
        ResultWait wait = new ResultWait(future, nanoTime.getAsLong());
        waitsByTaskId.compute(taskId, (id, known) -> {
            List<ResultWait> taskWaits = known == null ? new CopyOnWriteArrayList<>() : known;
            taskWaits.add(wait);
            return taskWaits;
        });
        future.whenComplete((record, error) -> waitsByTaskId.computeIfPresent(taskId, (id, taskWaits) -> {
            taskWaits.remove(wait);
            return taskWaits.isEmpty() ? null : taskWaits;
        }));
        if (closed) {
            future.completeExceptionally(stoppedException());
        }
        return future;
    }

    /**
     * Completes the futures of this task if the task has finished. A failure only counts as a signal, because a retry and a new wait may
     * have followed it already. Returns whether {@link #readSignalled} should follow.
     */
    public boolean notifyWaiters(TaskRecord record) {
        if (record.allowsRetry()) {
            return onSignal(record.id());
        }
        completeIfFinished(record, currentWaits(record.id()));
        return false;
    }

    private List<ResultWait> currentWaits(String taskId) {
        return List.copyOf(waitsByTaskId.getOrDefault(taskId, List.of()));
    }

    private void completeIfFinished(TaskRecord record, List<ResultWait> waits) {
        if (hasFinished(record)) {
            waits.forEach(wait -> wait.future().complete(record));
        }
    }

    /** Reads the tasks for the waits that began before the read. A later wait may follow a retry that the read did not see. */
    private List<TaskRecord> readAndNotify(List<String> ids) {
        Map<String, List<ResultWait>> waits = new HashMap<>();
        ids.forEach(id -> waits.put(id, currentWaits(id)));
        List<TaskRecord> tasks = store.find(ids);
        tasks.forEach(task -> completeIfFinished(task, waits.getOrDefault(task.id(), List.of())));
        return tasks;
    }

    public static boolean hasFinished(TaskRecord record) {
        return record.state().isFinished() || record.state() == TaskState.PARKED;
    }

    /** Records that the task may have finished. Returns whether {@link #readSignalled} should follow. */
    public boolean onSignal(String taskId) {
        return waitsByTaskId.containsKey(taskId) && signalledIds.add(taskId);
    }

    /** Reads the signalled tasks, and completes the futures of those that have finished. Any thread may call this method. */
    @SuppressWarnings("ModifySourceCollectionInStream") // The set is concurrent.
    public void readSignalled() {
        List<String> ids = signalledIds.stream().filter(signalledIds::remove).toList();
        Chunks.of(ids, LOAD_CHUNK_SIZE).forEach(this::readAndNotify);
    }

    public boolean hasWaits() {
        return !waitsByTaskId.isEmpty();
    }

    /** Reads the states of the awaited tasks, and completes the futures of those that have finished. */
    public void poll() {
        if (waitsByTaskId.isEmpty()) {
            return;
        }
        long now = nanoTime.getAsLong();
        boolean includesOldWaits = now - nextSlowPollNanos >= 0;
        if (includesOldWaits) {
            nextSlowPollNanos = now + SLOW_POLL_INTERVAL.toNanos();
        }
        List<String> ids = waitsByTaskId.entrySet().stream()
                .filter(entry -> entry.getValue().stream().anyMatch(wait -> includesOldWaits || isRecent(wait, now)))
                .map(Map.Entry::getKey)
                .toList();
        Chunks.of(ids, SUMMARY_CHUNK_SIZE).forEach(chunk -> poll(chunk, now));
    }

    private static boolean isRecent(ResultWait wait, long now) {
        return now - wait.sinceNanos() < FAST_POLL_PERIOD.toNanos();
    }

    private void poll(Collection<String> ids, long now) {
        Map<String, TaskRecord> found =
                store.summaries(ids).stream().collect(Collectors.toMap(TaskRecord::id, Function.identity()));
        List<String> finished = new ArrayList<>();
        for (String id : ids) {
            TaskRecord summary = found.get(id);
            if (summary == null) {
                failUnknown(id, now);
            } else if (hasFinished(summary)) {
                finished.add(id);
            }
        }
        for (List<String> chunk : Chunks.of(finished, LOAD_CHUNK_SIZE)) {
            Set<String> missing = new HashSet<>(chunk);
            readAndNotify(List.copyOf(missing)).forEach(task -> missing.remove(task.id()));
            // The summary existed, so a missing record was deleted or is unreadable. Waiting longer would not help.
            missing.forEach(id -> waitsByTaskId.getOrDefault(id, List.of()).forEach(wait -> fail(wait, id)));
        }
    }

    private void failUnknown(String id, long now) {
        for (ResultWait wait : waitsByTaskId.getOrDefault(id, List.of())) {
            if (now - wait.sinceNanos() >= UNKNOWN_TASK_TIMEOUT.toNanos()) {
                fail(wait, id);
            }
        }
    }

    private static void fail(ResultWait wait, String id) {
        wait.future()
                .completeExceptionally(new HaException("Durable task " + id
                        + " was not found. The id is unknown, the task was deleted after its retention, or its record cannot be"
                        + " read. The log lists unreadable records."));
    }

    /** Fails all current and future waits. The tasks themselves are not affected. */
    public void close() {
        closed = true;
        List<ResultWait> remaining = new ArrayList<>();
        waitsByTaskId.values().forEach(remaining::addAll);
        remaining.forEach(wait -> wait.future().completeExceptionally(stoppedException()));
    }

    private static HaException stoppedException() {
        return new HaException(
                "This node is stopping and no longer waits for the result. The durable task is not affected. Call "
                        + "HaTasks.result(…) on another node to get the result.");
    }
}
