package org.hatask.internal.durable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.hatask.HaException;
import org.hatask.TaskState;
import org.hatask.spi.TaskRecord;
import org.hatask.spi.TaskStore;

/**
 * Waits for the ends of tasks: those that end on this node tell it at once, the others are looked for in the store, all
 * together, ten times a second while they are young and once a second afterwards. Thread-safe; {@link #poll} is called by one
 * thread at a time.
 */
final class ResultPoller {

    private static final Duration FAST_POLL_PERIOD = Duration.ofSeconds(10);
    private static final Duration SLOW_POLL_INTERVAL = Duration.ofSeconds(1);

    /** A store may know a task that another node submitted only after a moment. */
    private static final Duration UNKNOWN_TASK_TIMEOUT = Duration.ofSeconds(5);

    private static final int SUMMARY_BATCH_SIZE = 500;

    /** How many finished tasks are loaded together, with their payloads. */
    private static final int LOAD_BATCH_SIZE = 16;

    private final TaskStore store;
    private final Executor callbacks;
    private final LongSupplier nanoTime;
    private final Map<String, List<ResultWait>> waits = new ConcurrentHashMap<>();
    private long nextSlowPollNanos;
    private volatile boolean closed;

    /** @param notified whether its end is with the callbacks, which may take long before they complete it */
    private record ResultWait(CompletableFuture<TaskRecord> future, long sinceNanos, AtomicBoolean notified) {}

    /** @param callbacks completes the futures, on which the application may hang what blocks */
    ResultPoller(TaskStore store, Executor callbacks, LongSupplier nanoTime) {
        this.store = store;
        this.callbacks = callbacks;
        this.nanoTime = nanoTime;
        this.nextSlowPollNanos = nanoTime.getAsLong();
    }

    /** Completes when the task is over or laid aside, and fails when it is not known (any more). */
    CompletableFuture<TaskRecord> register(String taskId) {
        CompletableFuture<TaskRecord> end = new CompletableFuture<>();
        ResultWait wait = new ResultWait(end, nanoTime.getAsLong(), new AtomicBoolean());
        waits.compute(taskId, (id, known) -> {
            List<ResultWait> all = known == null ? new CopyOnWriteArrayList<>() : known;
            all.add(wait);
            return all;
        });
        end.whenComplete((record, error) -> waits.computeIfPresent(taskId, (id, all) -> {
            all.remove(wait);
            return all.isEmpty() ? null : all;
        }));
        if (closed) {
            end.completeExceptionally(stoppedException());
        }
        return end;
    }

    /** A task that may be over. */
    void notifyWaiters(TaskRecord record) {
        if (hasFinished(record)) {
            List<ResultWait> known = waits.get(record.id());
            if (known != null) {
                known.forEach(wait -> notifyWaiters(wait, end -> end.complete(record)));
            }
        }
    }

    private static boolean hasFinished(TaskRecord record) {
        return record.state().isFinal() || record.state() == TaskState.PARKED;
    }

    private void notifyWaiters(ResultWait wait, Consumer<CompletableFuture<TaskRecord>> what) {
        if (wait.notified().compareAndSet(false, true)) {
            boolean handedOver = false;
            try {
                callbacks.execute(() -> what.accept(wait.future()));
                handedOver = true;
            } finally {
                wait.notified().set(handedOver);
            }
        }
    }

    /** Looks for the ends of those that somebody waits for. */
    void poll() {
        if (waits.isEmpty()) {
            return;
        }
        long now = nanoTime.getAsLong();
        boolean all = now - nextSlowPollNanos >= 0;
        if (all) {
            nextSlowPollNanos = now + SLOW_POLL_INTERVAL.toNanos();
        }
        List<String> ids = waits.entrySet().stream()
                .filter(entry -> entry.getValue().stream()
                        .anyMatch(wait -> !wait.notified().get() && (all || isRecent(wait, now))))
                .map(Map.Entry::getKey)
                .toList();
        for (int from = 0; from < ids.size(); from += SUMMARY_BATCH_SIZE) {
            poll(ids.subList(from, Math.min(ids.size(), from + SUMMARY_BATCH_SIZE)), now);
        }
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
        for (int from = 0; from < finished.size(); from += LOAD_BATCH_SIZE) {
            Set<String> missing =
                    new HashSet<>(finished.subList(from, Math.min(finished.size(), from + LOAD_BATCH_SIZE)));
            for (TaskRecord task : store.find(List.copyOf(missing))) {
                missing.remove(task.id());
                notifyWaiters(task);
            }
            // The store had the summary, so it cannot be a task that it has not seen yet.
            missing.forEach(id -> waits.getOrDefault(id, List.of()).forEach(wait -> fail(wait, id)));
        }
    }

    private void failUnknown(String id, long now) {
        for (ResultWait wait : waits.getOrDefault(id, List.of())) {
            if (now - wait.sinceNanos() >= UNKNOWN_TASK_TIMEOUT.toNanos()) {
                fail(wait, id);
            }
        }
    }

    private void fail(ResultWait wait, String id) {
        notifyWaiters(
                wait,
                end -> end.completeExceptionally(
                        new HaException(
                                "There is no durable task " + id
                                        + ", or it is no longer kept, or its record cannot be read. The log names unreadable records.")));
    }

    /** Nobody looks any more: the tasks go on, but their ends are not told here. */
    void close() {
        closed = true;
        List<ResultWait> left = new ArrayList<>();
        waits.values().forEach(left::addAll);
        left.forEach(wait -> wait.future().completeExceptionally(stoppedException()));
    }

    private static HaException stoppedException() {
        return new HaException(
                "This node stops. The durable task goes on, and HaTasks.result(…) on another node tells what"
                        + " becomes of it.");
    }
}
