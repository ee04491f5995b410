package org.hatask.internal.durable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.GuardedScheduler;
import org.hatask.spi.StoreUnavailableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes changes of claimed tasks to the store in batches. Changes of different tasks that arrive during a write form the next batch.
 * Changes of one task are written in order. The changes of a failed batch are retried one by one, because a single task may be the
 * cause, for example through a locked row.
 *
 * <p>A write whose response was lost is repeated unchanged. The repetition counts as successful if the stored record equals the written
 * record. If another node has changed the record, the change is applied again to the stored record, provided that the claim still
 * exists.
 *
 * <p>Any thread may add a change. The writer's thread owns all other state.
 *
 * <p>A <em>step</em> is the function that derives a task's next record from its current record.
 */
final class ChangeWriter implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ChangeWriter.class);
    private static final int MAX_BATCH = 200;
    private static final long MIN_BACKOFF_MILLIS = 100;
    private static final long MAX_BACKOFF_MILLIS = 2000;

    /**
     * The retry delay of a change that fails while other changes succeed. The delay is long, because each try blocks all other changes
     * until the store times out.
     */
    private static final Duration SUSPECT_DELAY = Duration.ofSeconds(30);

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
    private final TaskWriter writer;
    private final Thread thread;
    private final AtomicReference<WriterState> state = new AtomicReference<>(WriterState.OPEN);

    /** A change stays in this queue until its result is set, so an error on the writer's thread loses no change. */
    private final Queue<PendingChange> pendingChanges = new ConcurrentLinkedQueue<>();

    private final Semaphore wakeUps = new Semaphore(0);
    private long successfulWrites;
    private boolean retryIsNext;

    /** The delay before the next write; zero if the last write succeeded. */
    private long backoffMillis;

    private static final class PendingChange {

        private final ClaimedTask claimed;
        private final UnaryOperator<TaskRecord> step;
        private final CompletableFuture<WriteResult> result = new CompletableFuture<>();
        /** The record to which the step was last applied. The next field holds the result. */
        private @Nullable TaskRecord stepInput;

        private @Nullable TaskRecord stepOutput;

        /** The last failed write of this change. A change that has failed before is written alone, not in a batch. */
        private @Nullable FailedWrite failed;

        PendingChange(ClaimedTask claimed, UnaryOperator<TaskRecord> step) {
            this.claimed = claimed;
            this.step = step;
        }

        /** Applies the step once for each version of the record, so that a repeated write is identical to the first. */
        TaskRecord next() {
            TaskRecord before = claimed.record();
            if (stepOutput == null || before != stepInput) {
                stepOutput = step.apply(before);
                stepInput = before;
            }
            return stepOutput;
        }
    }

    /** Holds the count of successful batches at the time of a failure, and the {@code nanoTime} from which to retry. */
    private record FailedWrite(long successfulWrites, long retryNanos) {}

    ChangeWriter(TaskStore store, TaskWriter writer, String name) {
        this.writer = writer;
        this.store = store;
        this.thread = EngineThreads.create(name, this::run);
        thread.start();
    }

    /**
     * Queues a change of the task's record.
     *
     * @param step derives the new record, or returns its argument if there is nothing to change. Runs on the writer's thread, possibly
     *     several times, and only with a record that the task's worker still holds
     * @return completes on the writer's thread; exceptionally if the step throws or the store rejects the record
     */
    CompletableFuture<WriteResult> change(ClaimedTask claimed, UnaryOperator<TaskRecord> step) {
        PendingChange change = new PendingChange(claimed, step);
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
                writeNextBatch();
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

    /** Writes one batch. Waits if no change is ready or the write fails. A new change or {@link #close} ends the wait early. */
    private void writeNextBatch() throws InterruptedException {
        List<PendingChange> batch = nextBatch();
        if (batch.isEmpty()) {
            wakeUps.tryAcquire(MAX_BACKOFF_MILLIS, TimeUnit.MILLISECONDS);
            return;
        }
        try {
            replace(batch.stream().filter(this::prepare).toList());
            successfulWrites++;
            if (backoffMillis > 0) {
                backoffMillis = 0;
                log.info("Writes of durable tasks to the task store succeed again");
            }
            return;
        } catch (StoreUnavailableException e) {
            if (backoffMillis == 0) {
                log.warn(
                        "{} state changes of durable tasks could not be written to the task store; retrying: {}",
                        pendingChanges.size(),
                        e.getMessage());
            }
            backoffMillis = Math.min(MAX_BACKOFF_MILLIS, Math.max(MIN_BACKOFF_MILLIS, backoffMillis * 2));
        } catch (RuntimeException | Error e) {
            log.error(
                    "State changes of durable tasks could not be written to the task store; retrying. Starts and "
                            + "outcomes of these tasks are delayed",
                    e);
            backoffMillis = MAX_BACKOFF_MILLIS;
        }
        long now = System.nanoTime();
        for (PendingChange change : batch) {
            // If other writes succeeded between two failures of a change, the store works and this change is the
            // cause.
            boolean suspect = change.failed != null && successfulWrites > change.failed.successfulWrites();
            change.failed = new FailedWrite(successfulWrites, now + (suspect ? SUSPECT_DELAY.toNanos() : 0));
        }
        wakeUps.drainPermits();
        wakeUps.tryAcquire(backoffMillis, TimeUnit.MILLISECONDS);
    }

    /** Selects the oldest pending change of each task. Batches of new changes alternate with retries of a single failed change. */
    private List<PendingChange> nextBatch() {
        Set<ClaimedTask> seenTasks = new HashSet<>();
        List<PendingChange> batch = new ArrayList<>();
        PendingChange nextRetry = null;
        long now = System.nanoTime();
        // An open writer retries only a change that is due (delay below 1 ns). A closing writer ignores the delays.
        long shortestDelay = state.get() == WriterState.OPEN ? 1 : Long.MAX_VALUE;
        for (PendingChange change : pendingChanges) {
            if (!seenTasks.add(change.claimed)) {
                continue;
            }
            if (change.failed == null && batch.size() < MAX_BATCH) {
                batch.add(change);
            } else if (change.failed != null && change.failed.retryNanos() - now < shortestDelay) {
                nextRetry = change;
                shortestDelay = change.failed.retryNanos() - now;
            }
        }
        if (nextRetry != null && (retryIsNext || batch.isEmpty())) {
            retryIsNext = false;
            return List.of(nextRetry);
        }
        retryIsNext = true;
        return batch;
    }

    /** Applies the step, and returns whether there is a record to write. If there is none, this method completes the change. */
    private boolean prepare(PendingChange change) {
        try {
            if (!change.claimed.isHeld()) {
                complete(change, WriteResult.TOO_LATE);
            } else if (change.next() == change.claimed.record()) {
                complete(change, WriteResult.WRITTEN);
            }
        } catch (StoreUnavailableException e) {
            throw e;
        } catch (RuntimeException | Error e) {
            fail(change, e);
        }
        return !change.result.isDone();
    }

    private void replace(List<PendingChange> changes) {
        if (changes.isEmpty()) {
            return;
        }
        List<Boolean> replaced;
        try {
            replaced = writer.replace(
                    changes.stream().map(change -> change.claimed.record()).toList(),
                    changes.stream().map(PendingChange::next).toList());
        } catch (StoreUnavailableException e) {
            throw e;
        } catch (RuntimeException e) {
            // A record that the store rejects must not fail the other changes.
            if (changes.size() == 1) {
                fail(changes.get(0), e);
            } else {
                changes.forEach(change -> replace(List.of(change)));
            }
            return;
        }
        List<PendingChange> conflicts = new ArrayList<>();
        for (int i = 0; i < changes.size(); i++) {
            PendingChange change = changes.get(i);
            if (replaced.get(i)) {
                change.claimed.setRecord(change.next().withVersion(change.next().version() + 1));
                complete(change, WriteResult.WRITTEN);
            } else {
                conflicts.add(change);
            }
        }
        if (!conflicts.isEmpty()) {
            resolveConflicts(conflicts);
        }
    }

    /**
     * Handles version conflicts. Reads the stored records to find out whether each change is already stored, must be applied again, or is
     * too late.
     */
    private void resolveConflicts(List<PendingChange> conflicts) {
        Map<String, TaskRecord> records = new HashMap<>();
        try {
            store.find(conflicts.stream().map(change -> change.next().id()).toList())
                    .forEach(record -> records.put(record.id(), record));
        } catch (StoreUnavailableException e) {
            throw e;
        } catch (RuntimeException e) {
            conflicts.forEach(change -> fail(change, e));
            return;
        }
        for (PendingChange change : conflicts) {
            TaskRecord stored = records.get(change.next().id());
            if (stored != null && stored.equals(change.next().withVersion(stored.version()))) {
                change.claimed.setRecord(stored);
                complete(change, WriteResult.WRITTEN);
            } else if (stored != null && stored.hasClaimOf(change.claimed.record())) {
                change.claimed.setRecord(stored); // The next batch applies the step to this record.
            } else {
                complete(change, WriteResult.TOO_LATE);
            }
        }
    }

    private void complete(PendingChange change, WriteResult result) {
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
