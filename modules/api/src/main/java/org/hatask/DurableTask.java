package org.hatask;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Holds an immutable snapshot of a durable task. Times come from the clock of the task store.
 *
 * @param id the id of the task, which is the {@link TaskContext#taskId()} of all its attempts
 * @param task the name of the task
 * @param state the state at the time of the snapshot
 * @param attempts the number of attempts so far; an attempt is recorded before the method is called, so the method may have started
 *     less often
 * @param submittedAt the time of the submission
 * @param submittedBy the id of the submitting node
 * @param dueAt the earliest start of the next attempt
 * @param endedAt the time at which the task reached a final state; null until then
 * @param node the id of the node that has claimed the task or made the last attempt; null if there is none
 * @param idempotencyKey the {@linkplain TaskSubmission#idempotencyKey key} of the submission, or null
 * @param progress the latest text passed to {@link TaskContext#progress}, or null
 * @param error a description of why the task or its last attempt failed, or why the task was parked; null otherwise
 */
public record DurableTask(
        String id,
        String task,
        TaskState state,
        int attempts,
        Instant submittedAt,
        String submittedBy,
        Instant dueAt,
        @Nullable Instant endedAt,
        @Nullable String node,
        @Nullable String idempotencyKey,
        @Nullable String progress,
        @Nullable String error) {}
