package org.hatask.internal.durable.transaction;

import java.util.List;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.TaskRecord;

/** Does the worker's part of recording an attempt, which is the same with and without a transaction. Thread-safe. */
public interface AttemptRecorder {

    /** Returns the {@linkplain Claim#joinedRecords records} after this success. Serializes the result, and writes nothing. */
    List<TaskRecord> succeededRecords(Outcome.Succeeded outcome);

    /**
     * Writes the checkpoint in a transaction of the store, and waits for that write.
     *
     * @throws org.hatask.TaskStoreException if the checkpoint may not be stored, for example because the claim has ended
     */
    void writeNow(JournalStore.Entry checkpoint);
}
