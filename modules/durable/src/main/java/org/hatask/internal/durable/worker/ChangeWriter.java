package org.hatask.internal.durable.worker;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.hatask.SchemaException;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.JournalStore.Entry;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.GuardedScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes changes of claimed tasks to the store in chunks: new records, progress, and checkpoints outside a transaction.
 * Changes of different tasks that arrive during a write form the next chunk.
 * Changes of one task are written in order. A change whose row is locked is tried again later, and delays no other task.
 *
 * <p>A write takes effect only while the claim of its task holds. It can therefore be repeated after a lost response.
 *
 * <p>Any thread may add a change. The writer's thread owns all other state.
 */
final class ChangeWriter implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ChangeWriter.class);
    private static final int MAX_CHUNK = 200;
    private static final long MIN_BACKOFF_MILLIS = 100;
    private static final long MAX_BACKOFF_MILLIS = 2000;

    /** How often the writer tries to change a locked row. */
    private static final Duration LOCKED_DELAY = Duration.ofMillis(50);

    /** How long a chunk waits for further changes that are expected. */
    private static final Duration LINGER = Duration.ofMillis(5);

    enum WriteResult {
        WRITTEN,
        /** The claim has ended, or the writer has stopped. */
        TOO_LATE
    }

    private enum WriterState {
        OPEN,
        /** The thread stops when no change is pending. */
        CLOSING,
        STOPPED
    }

    private final TaskStore store;
    private final TaskChanges writer;
    private final BooleanSupplier expectsMore;
    private final Thread thread;
    private final AtomicReference<WriterState> state = new AtomicReference<>(WriterState.OPEN);

    /** A change stays in this queue until its result is set, so an error on the writer's thread loses no change. */
    private final Queue<PendingChange> pendingChanges = new ConcurrentLinkedQueue<>();

    private final Semaphore wakeUps = new Semaphore(0);

    /** The delay before the next write; zero if the last write succeeded. */
    private long backoffMillis;

    private volatile @Nullable StoreFailure failure;

    private static final class PendingChange {

        private final ClaimedTask claimed;
        private final UnaryOperator<TaskRecord> transition;

        /** If not null, this entry is written instead of the record. */
        private final @Nullable Entry entry;

        private final Runnable onWritten;
        private final CompletableFuture<WriteResult> result = new CompletableFuture<>();

        /** The record that was last sent to the store. */
        private @Nullable TaskRecord sent;

        private long dueNanos = System.nanoTime();

        PendingChange(
                ClaimedTask claimed, UnaryOperator<TaskRecord> transition, @Nullable Entry entry, Runnable onWritten) {
            this.onWritten = onWritten;
            this.claimed = claimed;
            this.transition = transition;
            this.entry = entry;
        }

        /** Applies the transition if the claim still holds. */
        @SuppressWarnings("ReferenceEquality") // An unchanged task is the same object.
        TaskRecord applyTo(TaskRecord stored) {
            if (!stored.hasClaimOf(claimed.record())) {
                return stored;
            }
            sent = transition.apply(stored);
            // A copy makes the store report the task as written, even if the transition has changed nothing.
            return sent == stored ? stored.edit(draft -> {}) : sent;
        }
    }

    /** @param expectsMore whether further changes will probably follow at once */
    ChangeWriter(TaskChanges writer, BooleanSupplier expectsMore, String name) {
        this.writer = writer;
        this.store = writer.store();
        this.expectsMore = expectsMore;
        this.thread = EngineThreads.create(name, this::run);
        thread.start();
    }

    /**
     * Queues a change of the task's record.
     *
     * @param transition derives the new record, or returns its argument if there is nothing to change. Runs on the writer's thread,
     *     possibly several times, and only with a record that the task's worker still holds
     * @return completes on the writer's thread; exceptionally if the transition throws or the store rejects the record
     */
    CompletableFuture<WriteResult> change(ClaimedTask claimed, UnaryOperator<TaskRecord> transition) {
        return change(claimed, transition, () -> {});
    }

    /**
     * Queues a change whose success is logged. A callback on the future could not do that: Datadog's agent runs it in the trace of the
     * thread that has registered it, which may be the trace of an unrelated request.
     *
     * @param onWritten runs on the writer's thread if the change is written, before the future completes
     */
    CompletableFuture<WriteResult> change(
            ClaimedTask claimed, UnaryOperator<TaskRecord> transition, Runnable onWritten) {
        return add(new PendingChange(claimed, transition, null, onWritten));
    }

    /** Queues the progress or a checkpoint of the task, with the same result as {@link #change}. */
    CompletableFuture<WriteResult> save(ClaimedTask claimed, Entry entry) {
        return add(new PendingChange(claimed, UnaryOperator.identity(), entry, () -> {}));
    }

    /** Returns null unless the last write has failed and will be repeated. Any thread may call this method. */
    @Nullable
    StoreFailure failure() {
        return failure;
    }

    private CompletableFuture<WriteResult> add(PendingChange change) {
        pendingChanges.add(change);
        wakeUps.release();
        if (state.get() == WriterState.STOPPED) {
            complete(change, WriteResult.TOO_LATE);
        }
        return change.result;
    }

    private void run() {
        while (!Thread.interrupted() && (state.get() == WriterState.OPEN || !pendingChanges.isEmpty())) {
            try {
                writeNextChunk();
                wakeUps.drainPermits();
            } catch (InterruptedException e) {
                break;
            } catch (Throwable e) {
                GuardedScheduler.logFailure(e);
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(MIN_BACKOFF_MILLIS));
            }
        }
        state.set(WriterState.STOPPED);
        if (!pendingChanges.isEmpty()) {
            log.warn(
                    "{} state changes of durable tasks were not written before this node stopped; other nodes "
                            + "recover these tasks. A task whose outcome was not written may run again",
                    pendingChanges.size());
        }
        pendingChanges.forEach(change -> complete(change, WriteResult.TOO_LATE));
    }

    /** Writes one chunk. Waits if no change is ready or the write fails. A new change or {@link #close} ends that wait early. */
    private void writeNextChunk() throws InterruptedException {
        if (expectsMore.getAsBoolean() && mayLinger()) {
            LockSupport.parkNanos(LINGER.toNanos());
        }
        Map<String, PendingChange> chunk = nextChunk();
        if (chunk.isEmpty()) {
            wakeUps.tryAcquire(
                    pendingChanges.isEmpty() ? MAX_BACKOFF_MILLIS : LOCKED_DELAY.toMillis(), TimeUnit.MILLISECONDS);
            return;
        }
        try {
            write(chunk);
            if (backoffMillis > 0) {
                backoffMillis = 0;
                failure = null;
                log.info("Writes of durable tasks to the task store succeed again");
            }
            return;
        } catch (StoreUnavailableException | SchemaException e) {
            if (backoffMillis == 0) {
                log.warn(
                        "{} state changes of durable tasks could not be written to the task store; retrying: {}",
                        pendingChanges.size(),
                        e.getMessage());
            }
            failure = StoreFailure.after(failure, e, Instant.now());
            backoffMillis = Math.min(MAX_BACKOFF_MILLIS, Math.max(MIN_BACKOFF_MILLIS, backoffMillis * 2));
        }
        wakeUps.drainPermits();
        wakeUps.tryAcquire(backoffMillis, TimeUnit.MILLISECONDS);
    }

    /** Returns false if a delay would hold up a task: one that saves a checkpoint, or the next task of a limit. */
    private boolean mayLinger() {
        return !pendingChanges.isEmpty()
                && pendingChanges.stream().noneMatch(change -> change.entry != null || change.claimed.holdsLimit());
    }

    /** Returns the oldest pending change of each task by the task's id, if that change is due. */
    private Map<String, PendingChange> nextChunk() {
        Set<String> seenIds = new HashSet<>();
        Map<String, PendingChange> chunk = new LinkedHashMap<>();
        for (PendingChange change : pendingChanges) {
            String id = change.claimed.record().id();
            if (seenIds.add(id) && System.nanoTime() - change.dueNanos >= 0 && chunk.size() < MAX_CHUNK) {
                chunk.put(id, change);
            }
        }
        return chunk;
    }

    /** @param chunk loses the changes that are written */
    private void write(Map<String, PendingChange> chunk) {
        try {
            verifyCheckpoints(chunk);
            List<TaskChange> successes = chunk.values().stream()
                    .filter(change -> change.entry == null && change.sent == null && change.claimed.isHeld())
                    .map(change -> new TaskChange(change.claimed.record(), change.applyTo(change.claimed.record())))
                    .filter(change -> change.after().state() == TaskState.SUCCEEDED)
                    .toList();
            completeWritten(chunk, writer.succeed(successes));
            // These transitions need the stored record, because a cancellation may have been requested.
            UnaryOperator<TaskRecord> rule =
                    stored -> Objects.requireNonNull(chunk.get(stored.id())).applyTo(stored);
            List<String> ids = chunk.values().stream()
                    .filter(change -> change.entry == null)
                    .map(change -> change.claimed.record().id())
                    .toList();
            completeWritten(chunk, writer.change(ids, rule));
            writeEntries(chunk);
            if (!chunk.isEmpty()) {
                checkSkipped(chunk);
            }
        } catch (StoreUnavailableException | SchemaException | OutOfMemoryError e) {
            throw e;
        } catch (RuntimeException | Error e) {
            // A transition that throws, or a record that the store rejects, must not fail the other changes.
            if (chunk.size() == 1) {
                chunk.values().forEach(change -> fail(change, e));
            } else {
                chunk.forEach((id, change) -> write(new HashMap<>(Map.of(id, change))));
            }
        }
    }

    /** Detects that committed work of an attempt is lost, so that its outcome must not count. */
    private void verifyCheckpoints(Map<String, PendingChange> chunk) {
        // These numbers are read first, because a method that ignores its timeout can commit further checkpoints.
        Map<String, Long> committed = chunk.values().stream()
                .filter(change -> change.entry == null && change.claimed.checkpointNo() > 0)
                .collect(Collectors.toMap(
                        change -> change.claimed.record().id(), change -> change.claimed.checkpointNo()));
        Map<String, Long> stored =
                committed.isEmpty() ? Map.of() : store.journal().checkpointNumbers(List.copyOf(committed.keySet()));
        committed.forEach((id, number) -> {
            if (stored.getOrDefault(id, 0L) < number) {
                Objects.requireNonNull(chunk.get(id)).claimed.markCheckpointLost();
            }
        });
    }

    private void writeEntries(Map<String, PendingChange> chunk) {
        List<Entry> entries = chunk.values().stream()
                .map(change -> change.entry)
                .filter(Objects::nonNull)
                .toList();
        if (!entries.isEmpty()) {
            for (Entry written : store.journal().write(entries)) {
                complete(Objects.requireNonNull(chunk.remove(written.task().id())), WriteResult.WRITTEN);
            }
        }
    }

    private void completeWritten(Map<String, PendingChange> chunk, List<TaskChange> written) {
        for (TaskChange each : written) {
            PendingChange change =
                    Objects.requireNonNull(chunk.remove(each.after().id()));
            change.claimed.setRecord(each.after());
            complete(change, WriteResult.WRITTEN);
        }
    }

    /** Finds out for each skipped task whether its row is locked, the response to an earlier write was lost, or its claim has ended. */
    private void checkSkipped(Map<String, PendingChange> skipped) {
        Map<String, TaskRecord> records = new HashMap<>();
        // Unlike a summary, a whole record is missing if any column is corrupt.
        // Such a row would otherwise seem locked forever.
        store.find(skipped.keySet()).forEach(record -> records.put(record.id(), record));
        skipped.forEach((id, change) -> {
            TaskRecord stored = records.get(id);
            TaskRecord sent = change.sent;
            TaskRecord claim = change.claimed.record();
            if (stored != null && (stored.hasClaimOf(claim) || stored.precedesClaimOf(claim))) {
                // The change waits for the row lock, or until the ClaimReconciler has taken the claim back.
                change.dueNanos = System.nanoTime() + LOCKED_DELAY.toNanos();
            } else if (stored != null
                    && sent != null
                    && stored.claimNo() == sent.claimNo()
                    && stored.state() == sent.state()
                    && stored.attempts().equals(sent.attempts())) {
                change.claimed.setRecord(stored);
                complete(change, WriteResult.WRITTEN);
            } else {
                complete(change, WriteResult.TOO_LATE);
            }
        });
    }

    private void complete(PendingChange change, WriteResult result) {
        try {
            if (result == WriteResult.WRITTEN) {
                change.onWritten.run();
            }
        } catch (RuntimeException | Error e) {
            GuardedScheduler.logFailure(e);
        }
        change.result.complete(result);
        pendingChanges.remove(change);
    }

    private void fail(PendingChange change, Throwable error) {
        change.result.completeExceptionally(error);
        pendingChanges.remove(change);
    }

    /**
     * Writes the pending changes and stops the thread. Returns false after a timeout; the remaining changes then complete with
     * {@code TOO_LATE}.
     */
    boolean close(Duration atMost) {
        state.compareAndSet(WriterState.OPEN, WriterState.CLOSING);
        wakeUps.release();
        try {
            thread.join(Math.max(1, atMost.toMillis()));
            if (!thread.isAlive()) {
                return true;
            }
            thread.interrupt();
            thread.join(1000);
        } catch (InterruptedException e) {
            thread.interrupt();
            Thread.currentThread().interrupt();
        }
        return false;
    }

    @Override
    public void close() {
        close(Duration.ZERO);
    }
}
