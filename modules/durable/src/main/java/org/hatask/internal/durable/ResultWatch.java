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
final class ResultWatch {

    private static final Duration YOUNG = Duration.ofSeconds(10);
    private static final Duration SELDOM = Duration.ofSeconds(1);

    /** A store may know a task that another node submitted only after a moment. */
    private static final Duration UNKNOWN_AT_MOST = Duration.ofSeconds(5);

    private static final int AT_ONCE = 500;

    /** How many finished tasks are loaded together, with their payloads. */
    private static final int LOADED_AT_ONCE = 16;

    private final TaskStore store;
    private final Executor callbacks;
    private final LongSupplier nanoTime;
    private final Map<String, List<Wait>> waits = new ConcurrentHashMap<>();
    private long nextSeldom;
    private volatile boolean closed;

    /** @param told whether its end is with the callbacks, which may take long before they complete it */
    private record Wait(CompletableFuture<TaskRecord> end, long sinceNanos, AtomicBoolean told) {}

    /** @param callbacks completes the futures, on which the application may hang what blocks */
    ResultWatch(TaskStore store, Executor callbacks, LongSupplier nanoTime) {
        this.store = store;
        this.callbacks = callbacks;
        this.nanoTime = nanoTime;
        this.nextSeldom = nanoTime.getAsLong();
    }

    /** Completes when the task is over or laid aside, and fails when it is not known (any more). */
    CompletableFuture<TaskRecord> end(String taskId) {
        CompletableFuture<TaskRecord> end = new CompletableFuture<>();
        Wait wait = new Wait(end, nanoTime.getAsLong(), new AtomicBoolean());
        waits.compute(taskId, (id, known) -> {
            List<Wait> all = known == null ? new CopyOnWriteArrayList<>() : known;
            all.add(wait);
            return all;
        });
        end.whenComplete((record, error) -> waits.computeIfPresent(taskId, (id, all) -> {
            all.remove(wait);
            return all.isEmpty() ? null : all;
        }));
        if (closed) {
            end.completeExceptionally(stopped());
        }
        return end;
    }

    /** A task that may be over. */
    void tell(TaskRecord record) {
        if (hasFinished(record)) {
            List<Wait> known = waits.get(record.id());
            if (known != null) {
                known.forEach(wait -> tell(wait, end -> end.complete(record)));
            }
        }
    }

    private static boolean hasFinished(TaskRecord record) {
        return record.state().isFinal() || record.state() == TaskState.PARKED;
    }

    private void tell(Wait wait, Consumer<CompletableFuture<TaskRecord>> what) {
        if (wait.told().compareAndSet(false, true)) {
            boolean handedOver = false;
            try {
                callbacks.execute(() -> what.accept(wait.end()));
                handedOver = true;
            } finally {
                wait.told().set(handedOver);
            }
        }
    }

    /** Looks for the ends of those that somebody waits for. */
    void poll() {
        if (waits.isEmpty()) {
            return;
        }
        long now = nanoTime.getAsLong();
        boolean all = now - nextSeldom >= 0;
        if (all) {
            nextSeldom = now + SELDOM.toNanos();
        }
        List<String> ids = waits.entrySet().stream()
                .filter(entry ->
                        entry.getValue().stream().anyMatch(wait -> !wait.told().get() && (all || isYoung(wait, now))))
                .map(Map.Entry::getKey)
                .toList();
        for (int from = 0; from < ids.size(); from += AT_ONCE) {
            poll(ids.subList(from, Math.min(ids.size(), from + AT_ONCE)), now);
        }
    }

    private static boolean isYoung(Wait wait, long now) {
        return now - wait.sinceNanos() < YOUNG.toNanos();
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
        for (int from = 0; from < finished.size(); from += LOADED_AT_ONCE) {
            Set<String> missing =
                    new HashSet<>(finished.subList(from, Math.min(finished.size(), from + LOADED_AT_ONCE)));
            for (TaskRecord task : store.find(List.copyOf(missing))) {
                missing.remove(task.id());
                tell(task);
            }
            // The store had the summary, so it cannot be a task that it has not seen yet.
            missing.forEach(id -> waits.getOrDefault(id, List.of()).forEach(wait -> fail(wait, id)));
        }
    }

    private void failUnknown(String id, long now) {
        for (Wait wait : waits.getOrDefault(id, List.of())) {
            if (now - wait.sinceNanos() >= UNKNOWN_AT_MOST.toNanos()) {
                fail(wait, id);
            }
        }
    }

    private void fail(Wait wait, String id) {
        tell(
                wait,
                end -> end.completeExceptionally(
                        new HaException(
                                "There is no durable task " + id
                                        + ", or it is no longer kept, or its record cannot be read. The log names unreadable records.")));
    }

    /** Nobody looks any more: the tasks go on, but their ends are not told here. */
    void close() {
        closed = true;
        List<Wait> left = new ArrayList<>();
        waits.values().forEach(left::addAll);
        left.forEach(wait -> wait.end().completeExceptionally(stopped()));
    }

    private static HaException stopped() {
        return new HaException(
                "This node stops. The durable task goes on, and HaTasks.result(…) on another node tells what"
                        + " becomes of it.");
    }
}
