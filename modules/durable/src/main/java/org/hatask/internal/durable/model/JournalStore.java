package org.hatask.internal.durable.model;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Stores the checkpoints and the progress of tasks. They are kept apart from the record of the task, because a transaction at REPEATABLE
 * READ cannot store the success in a row that has changed since its snapshot. Thread-safe.
 */
public interface JournalStore {

    enum Kind {
        CHECKPOINT,
        PROGRESS
    }

    /**
     * Replaces the earlier entry of its task and kind.
     *
     * @param task the record of the claim
     * @param children how many children the task had submitted before a checkpoint
     * @param unchangedMillis for a checkpoint that is written again, how long ago the attempt first wrote it; otherwise 0. The store
     *     cannot compare encrypted texts
     * @param advancedBy the number of the claim if the checkpoint differs from the one with which the attempt has started; otherwise 0
     * @param blocks all {@linkplain Checkpoint#blocks blocks} of a checkpoint
     * @param storedBlocks how many of them an earlier write has stored. {@link #write} stores those again if the store has lost them
     */
    record Entry(
            TaskRecord task,
            Kind kind,
            String text,
            int children,
            long unchangedMillis,
            long advancedBy,
            List<String> blocks,
            int storedBlocks) {

        public Entry(TaskRecord task, Kind kind, String text, int children) {
            this(task, kind, text, children, 0, 0, List.of(), 0);
        }
    }

    /** Returns whether the store accepts a checkpoint of this {@linkplain Checkpoint#length length}. */
    boolean fits(long length);

    /** Describes the limit of {@link #fits}, as a phrase that follows a number of characters. Must not block. */
    String describeSizeLimit();

    /**
     * Writes the entries whose claim still exists, and returns them. Skips the checkpoint of a task whose row is locked. Never joins a
     * transaction of the application. Ignores all but the last entry of a task and kind.
     */
    List<Entry> write(List<Entry> entries);

    /**
     * Returns the committed checkpoint of a task, with those of its blocks that exist.
     *
     * @throws org.hatask.TaskStoreException if this node cannot decrypt the checkpoint
     */
    Optional<Entry> checkpoint(TaskRecord task);

    /** Returns the {@linkplain TaskTransaction#saveCheckpoint numbers} of the committed checkpoints of 1 to 512 tasks, by their ids. */
    Map<String, Long> checkpointNumbers(List<String> taskIds);

    /** Returns {@link Entry#advancedBy} of the committed checkpoints of 1 to 512 tasks, by their ids. Needs no encryption key. */
    Map<String, Long> advancingClaims(List<String> taskIds);

    boolean hasCheckpoint(String taskId);

    /** Deletes the checkpoint, provided that the task {@linkplain TaskRecord#allowsRetry allows a retry}. */
    void deleteCheckpoint(String taskId);

    /** Returns the tasks, with the latest progress in those that are running. */
    List<TaskRecord> withProgress(List<TaskRecord> tasks);

    /** Returns the ids of those tasks whose progress or checkpoint has changed after this time. */
    Set<String> changedAfter(List<String> taskIds, Instant time);

    /** Waits until the database has ended a transaction of the task whose commit got no response. */
    void awaitCommit(TaskRecord task);

    /** Returns the writing transaction of the calling thread on the store's data source, or null. */
    @Nullable
    TaskTransaction currentTransaction();

    /**
     * A transaction of the application in a run of one task or of several. A list has the tasks of that run: 1 to 512 different ones, in
     * any order. {@link #keepClaims} and {@link #storeSuccesses} lock the rows of the tasks, and return false if any claim has ended or
     * any cancellation is requested. The caller must then roll back. Used only by the thread of the transaction.
     */
    interface TaskTransaction {

        /** Returns an object that is the same for all instances of one transaction. */
        Object identity();

        /** Runs the writes just before the commit. */
        void beforeCommit(Runnable writes);

        /** Returns false if the transaction was routed to another database. May run a statement, and fail like a write. */
        boolean reachesStore();

        /** Reports whether the transaction is known to have committed. A rollback to an earlier savepoint also reports false. */
        void onCompletion(Consumer<Boolean> action);

        /** Makes the database server end each statement after this time, where the server would not notice a closed socket. */
        void limitStatements(Duration timeout);

        /** Rolls back the work so far. Any thread may call this method before the {@linkplain #onCompletion completion}. */
        void rollBack();

        /**
         * Begins the transaction with a marker for each task, if the database could end the transaction unseen. Returns false if it has
         * written none. If a marker outlives its attempt, the store {@linkplain Transitions#failAfterUnseenCommit fails the task}.
         */
        boolean insertMarkers(List<TaskRecord> tasks);

        /** Deletes the markers just before the commit, and throws if a rollback has removed them. */
        void deleteMarkers(List<TaskRecord> tasks);

        /** Returns false if the transaction has certainly written nothing. Must precede {@link #keepClaims}, whose locks count as writes. */
        boolean mayHaveWritten();

        boolean keepClaims(List<TaskRecord> tasks);

        /** Stores {@link Transitions#failOnNodeLoss} after {@link #keepClaims}. */
        void failOnNodeLoss(TaskRecord task);

        /** Stores a checkpoint after {@link #keepClaims}, and returns its number, which is higher than that of the replaced checkpoint. */
        long saveCheckpoint(Entry checkpoint);

        boolean storeSuccesses(List<TaskRecord> succeeded);
    }
}
