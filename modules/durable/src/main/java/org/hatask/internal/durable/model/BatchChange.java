package org.hatask.internal.durable.model;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Lists the writes that {@link TaskStore#changeBatch} makes atomically. A <em>chunk</em> is a numbered text that belongs to a batch. It
 * holds children that are not tasks yet, including their arguments, so encryption also covers chunks.
 * A chunk is usually shorter than 300,000 characters, but may also hold a task of the largest size.
 *
 * @param batch the new record, with the version of the stored record; version 0 inserts the batch
 * @param chunks the chunks to insert or overwrite, by their number, which is not negative
 * @param deletedChunks the numbers of the chunks to delete. Unknown numbers are ignored
 * @param submitted new tasks, which are stored in this order as by {@link TaskStore#submit}. They have no idempotency keys
 * @param replaced changed tasks, which are stored as by {@link TaskStore#replace}. A task with an outdated version is skipped, and the
 *     other writes are still made
 * @param deletedTasks the ids of at most 1,000 tasks to delete. Unknown ids and tasks whose state is not final are ignored
 */
public record BatchChange(
        BatchRecord batch,
        Map<Integer, String> chunks,
        Set<Integer> deletedChunks,
        List<TaskRecord> submitted,
        List<TaskRecord> replaced,
        List<String> deletedTasks) {

    /** Copies the collections. */
    public BatchChange {
        chunks = Map.copyOf(chunks);
        deletedChunks = Set.copyOf(deletedChunks);
        submitted = List.copyOf(submitted);
        replaced = List.copyOf(replaced);
        deletedTasks = List.copyOf(deletedTasks);
    }

    /** Creates a change that writes only the batch. */
    public static BatchChange of(BatchRecord batch) {
        return new BatchChange(batch, Map.of(), Set.of(), List.of(), List.of(), List.of());
    }

    /** Returns this change with other {@link #chunks}. */
    public BatchChange withChunks(Map<Integer, String> texts) {
        return new BatchChange(batch, texts, deletedChunks, submitted, replaced, deletedTasks);
    }

    /** Returns this change with other {@link #deletedChunks}. */
    public BatchChange withDeletedChunks(Set<Integer> numbers) {
        return new BatchChange(batch, chunks, numbers, submitted, replaced, deletedTasks);
    }

    /** Returns this change with other {@link #submitted} tasks. */
    public BatchChange withSubmitted(List<TaskRecord> tasks) {
        return new BatchChange(batch, chunks, deletedChunks, tasks, replaced, deletedTasks);
    }

    /** Returns this change with other {@link #replaced} tasks. */
    public BatchChange withReplaced(List<TaskRecord> tasks) {
        return new BatchChange(batch, chunks, deletedChunks, submitted, tasks, deletedTasks);
    }

    /** Returns this change with other {@link #deletedTasks}. */
    public BatchChange withDeletedTasks(List<String> ids) {
        return new BatchChange(batch, chunks, deletedChunks, submitted, replaced, ids);
    }
}
