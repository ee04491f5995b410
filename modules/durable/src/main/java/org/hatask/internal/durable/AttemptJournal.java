package org.hatask.internal.durable;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.hatask.HaException;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.execute.ArgumentCodec;
import org.hatask.internal.execute.CodecException;
import org.hatask.internal.execute.Journal;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/**
 * Stores the progress and the checkpoints of a running attempt. The {@link TaskWorker} writes progress periodically. A checkpoint is
 * written immediately, and the task waits for the write. Thread-safe.
 *
 * <p>Progress is a text for operators. A checkpoint is a value from which a later attempt continues. The task sets both through its
 * {@code TaskContext}.
 */
final class AttemptJournal implements Journal {

    /** How long the last checkpoint of an interrupted attempt waits for the store. */
    private static final Duration LAST_CHECKPOINT_WAIT = Duration.ofSeconds(2);

    private final ClaimedTask claimed;
    private final ChangeWriter writer;
    private final TaskStore store;
    private final ArgumentCodec codec;
    private final AtomicBoolean savedAfterInterrupt = new AtomicBoolean();
    private final Optional<Instant> scheduledTime;
    private volatile @Nullable BatchStaging staging;
    private volatile @Nullable String traceId;

    AttemptJournal(ClaimedTask claimed, ChangeWriter writer, TaskStore store, ArgumentCodec codec) {
        this.claimed = claimed;
        this.writer = writer;
        this.store = store;
        this.codec = codec;
        this.scheduledTime = TaskRuns.scheduledTime(claimed.record());
    }

    TaskRecord record() {
        return claimed.record();
    }

    /** Makes each checkpoint include the children that were submitted before it. */
    void stageWith(BatchStaging children) {
        staging = children;
    }

    /** Reads the trace id from the log context, into which every tracer of Spring Boot puts the id. */
    @Override
    public void onStart() {
        traceId = MDC.get("traceId");
    }

    /** Adds the trace id, if there is one, to the running attempt of the record. */
    TaskRecord withTraceId(TaskRecord record) {
        String id = traceId;
        return id == null ? record : Transitions.withTraceId(record, id);
    }

    @Override
    public Optional<Instant> scheduledTime() {
        return scheduledTime;
    }

    @Override
    public boolean holdsLimit() {
        return claimed.holdsLimit();
    }

    @Override
    public void progress(String text) {
        claimed.setProgress(text);
    }

    @Override
    public <T> Optional<T> checkpoint(Class<T> type) {
        String json = claimed.record().checkpoint();
        if (json == null) {
            return Optional.empty();
        }
        try {
            return Optional.of(codec.readCheckpoint(
                    claimed.task(), RecordedCall.parse(json).arguments().getBytes(StandardCharsets.UTF_8), type));
        } catch (CodecException e) {
            throw new HaException(String.valueOf(e.getMessage()), e);
        }
    }

    @Override
    @SuppressWarnings("ConstantValue") // The task may be compiled without a null checker.
    public void saveCheckpoint(Object value) {
        if (value == null) {
            throw new IllegalArgumentException("Task " + claimed
                    + " tried to save null as its checkpoint. Save a value from which the next attempt can continue.");
        }
        String json;
        try {
            json = new String(codec.writeCheckpoint(claimed.task(), value), StandardCharsets.UTF_8);
        } catch (CodecException e) {
            throw new TaskStoreException(String.valueOf(e.getMessage()), e);
        }
        BatchStaging children = staging;
        String checkpoint = children == null ? json : children.withPosition(json);
        ChangeWriter.WriteResult result;
        try {
            result = await(writer.change(claimed, record -> withCheckpoint(record, checkpoint)));
        } catch (InterruptedException | TimeoutException e) {
            Thread.currentThread().interrupt();
            throw new TaskStoreException(
                    "Task " + claimed
                            + " was interrupted while its checkpoint was written. The checkpoint may not be stored.",
                    e);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof TaskStoreException storeFailure
                    ? storeFailure
                    : new TaskStoreException(
                            "The checkpoint of task " + claimed + " could not be stored", e.getCause());
        }
        if (result == ChangeWriter.WriteResult.TOO_LATE) {
            throw new TaskStoreException(
                    "The checkpoint of task " + claimed
                            + " is not stored, because this attempt was superseded. Stop the attempt.",
                    null);
        }
    }

    /**
     * Waits for the write. An interrupted task may save one last checkpoint without an exception. Later calls throw, because a task that
     * runs in a loop may have no other way to notice the interrupt.
     */
    private <T> T await(Future<T> pendingWrite) throws InterruptedException, ExecutionException, TimeoutException {
        if (!Thread.interrupted()) {
            return pendingWrite.get();
        }
        try {
            if (savedAfterInterrupt.getAndSet(true)) {
                throw new InterruptedException();
            }
            return pendingWrite.get(LAST_CHECKPOINT_WAIT.toNanos(), TimeUnit.NANOSECONDS);
        } finally {
            Thread.currentThread().interrupt();
        }
    }

    private TaskRecord withCheckpoint(TaskRecord record, String json) {
        TaskRecord after = Transitions.withProgress(record, record.progress(), json);
        if (!store.fits(after)) {
            throw new TaskStoreException(
                    "The checkpoint of task " + record + " is too large for the task store: " + json.length()
                            + " characters of JSON. Store the data elsewhere and save a reference as the checkpoint.",
                    null);
        }
        return after;
    }
}
