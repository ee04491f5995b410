package org.hatask.internal.durable.model;

import java.time.Instant;
import java.util.Objects;
import org.hatask.BatchState;
import org.jspecify.annotations.Nullable;

/**
 * Holds the stored state of a batch. A store persists all components. A change is a new record, which replaces the stored one only if
 * that has the same {@link #version}; see {@link TaskStore#changeBatch}.
 *
 * @param id the unique id, of at most 64 ASCII characters
 * @param version incremented by the store with every change; 0 before the first write
 * @param state the state
 * @param owner groups batches for {@link TaskStore#countBatches}; at most 64 ASCII characters, or null. May change
 * @param createdAt the time of the first write. Never changes
 * @param checkAt when a node must next check the batch
 * @param details an opaque text of any Unicode characters, usually a few kilobytes, with no upper limit. The text contains the
 *     caller's context and names a task to run, so encryption also covers this text
 */
public record BatchRecord(
        String id,
        long version,
        BatchState state,
        @Nullable String owner,
        Instant createdAt,
        Instant checkAt,
        String details) {

    /**
     * Validates the components.
     *
     * @throws IllegalArgumentException if the id contains a control character, or a time is not between 1970 and 9999
     */
    public BatchRecord {
        Objects.requireNonNull(state);
        Objects.requireNonNull(details);
        createdAt = StoredValues.time(createdAt);
        checkAt = StoredValues.time(checkAt);
        if (!StoredValues.isOneLine(id)) {
            throw new IllegalArgumentException("its id contains a control character");
        }
    }

    /** Returns the same record with another version. */
    public BatchRecord withVersion(long newVersion) {
        return new BatchRecord(id, newVersion, state, owner, createdAt, checkAt, details);
    }

    /** Returns the id and the state, for messages. */
    @Override
    public String toString() {
        return id + " (" + state + ")";
    }
}
