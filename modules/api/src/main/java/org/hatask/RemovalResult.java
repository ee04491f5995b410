package org.hatask;

import java.util.Set;
import org.hatask.internal.value.RemovalResultValue;

/**
 * Holds the immutable result of {@link HaTasks#cancelByKey} or {@link HaTasks#deleteByKey}. The numbers leave out rows that are corrupt,
 * or encrypted with an encryption key that this node does not have.
 */
public interface RemovalResult {

    /** Returns the number of tasks that the call has cancelled, asked to stop, or deleted. */
    long changed();

    /**
     * Returns the number of tasks that still had to be cancelled or deleted at the end of the call. This includes running tasks that have
     * not stopped yet, and tasks that were submitted during the call. {@link HaTasks#listByKey} returns the tasks.
     */
    long left();

    /** Returns the ids of the {@linkplain HaTasks#findBatch batches} whose children are among the tasks that are {@link #left}. */
    Set<String> batchIds();

    /** Creates a result for a unit test. */
    static RemovalResult of(long changed, long left, Set<String> batchIds) {
        return new RemovalResultValue(changed, left, batchIds);
    }
}
