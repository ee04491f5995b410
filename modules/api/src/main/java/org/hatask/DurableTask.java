package org.hatask;

import java.time.Instant;
import org.hatask.internal.value.DurableTaskValue;
import org.jspecify.annotations.Nullable;

/** Holds an immutable snapshot of a durable task. Times come from the clock of the task store. */
public interface DurableTask {

    /**
     * Returns the id of the task, which is the {@link TaskContext#taskId()} of all its attempts. The id is hard to guess, but it is
     * {@linkplain HaTasks no permission}.
     */
    String id();

    /** Returns the name of the task. */
    String task();

    /** Returns the state at the time of the snapshot. */
    TaskState state();

    /**
     * Returns the number of attempts so far; an attempt is recorded before the method is called, so the method may have started less
     * often.
     */
    int attempts();

    /** Returns the time of the submission. */
    Instant submittedAt();

    /** Returns the id of the submitting node. */
    String submittedBy();

    /**
     * Returns the earliest start of the next attempt; the time of the submission while the task waits for a node that can read it. A task
     * that was interrupted keeps its place in the queue, so this time can be before its last attempt.
     */
    Instant dueAt();

    /** Returns the time at which the task {@linkplain TaskState#isFinished finished}; null until then. */
    @Nullable
    Instant endedAt();

    /** Returns the id of the node that has claimed the task or made the last attempt; null if there is none. */
    @Nullable
    String node();

    /** Returns the {@linkplain TaskSubmission#idempotencyKey idempotency key} of the submission, or null. */
    @Nullable
    String idempotencyKey();

    /** Returns the text of the {@link TaskKey} argument, or null. A list of tasks contains only its first 200 characters. */
    @Nullable
    String key();

    /** Returns the {@linkplain TaskSubmission#priority priority}. */
    int priority();

    /** Returns the id for {@link HaTasks#findBatch} if the task is a child or the {@code then} task of a batch; otherwise null. */
    @Nullable
    String batchId();

    /** Returns the latest text passed to {@link TaskContext#reportProgress}, or null. */
    @Nullable
    String progress();

    /** Returns a description of why the task or its last attempt failed, or why the task was parked; null otherwise. */
    @Nullable
    String error();

    /** Creates a task without attempts, for a unit test. Its times are {@link Instant#EPOCH}. */
    static DurableTask of(String id, String task, TaskState state) {
        return new DurableTaskValue(
                id,
                task,
                state,
                0,
                Instant.EPOCH,
                "test",
                Instant.EPOCH,
                state.isFinished() ? Instant.EPOCH : null,
                null,
                null,
                null,
                0,
                null,
                null,
                null);
    }
}
