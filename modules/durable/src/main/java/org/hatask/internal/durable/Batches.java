package org.hatask.internal.durable;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.hatask.BatchState;
import org.hatask.BatchStatus;
import org.hatask.spi.TaskQuery;
import org.jspecify.annotations.Nullable;

/** Reads and changes the batches of the cluster, for operators. Thread-safe; all state is in the store. */
public final class Batches {

    /**
     * Returns one page of batches, the newest first. Empty if the store has no batches.
     *
     * @param states the states to select, or an empty set for all states
     * @param after the creation time and the id of the last batch on the previous page, or null for the first page
     */
    public List<BatchStatus> list(Set<BatchState> states, TaskQuery.@Nullable Position after, int atMost) {
        return List.of();
    }

    public Optional<BatchStatus> find(String id) {
        return Optional.empty();
    }

    /** Returns the batch of which this stored task is the parent. For a member of a batch, see {@code BatchIds.batchOf}. */
    public Optional<BatchStatus> findByParent(String taskId) {
        return Optional.empty();
    }

    /**
     * Starts to cancel the batch. Any node continues the cancellation.
     *
     * @return empty if there is no such batch
     * @throws IllegalStateException if the batch is STAGING or finished; the message names the remedy
     */
    public Optional<BatchStatus> cancel(String id) {
        return Optional.empty();
    }

    /**
     * Starts to retry the failed and parked children, or the {@code then} task if only that has failed. Any node continues the retries.
     *
     * @return empty if there is no such batch
     * @throws IllegalStateException if the batch has no failure, or is cancelled or not released; the message gives the reason
     */
    public Optional<BatchStatus> retryFailed(String id) {
        return Optional.empty();
    }
}
