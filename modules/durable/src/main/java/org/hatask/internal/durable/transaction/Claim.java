package org.hatask.internal.durable.transaction;

import java.util.List;
import org.hatask.internal.durable.model.TaskRecord;

/** This node's claim on a running task, as far as the transactions of the attempt need it. The worker owns the claim. Thread-safe. */
public interface Claim {

    /** Returns the record that this node last read or wrote. */
    TaskRecord record();

    /** Returns the records of all tasks that the attempt executes. Only a method with {@code bulk} has more than one. */
    List<TaskRecord> joinedRecords();

    /** Records that the attempt uses a transaction, a checkpoint or a batch in the store. */
    void markRecordsState();

    /** Records that the method's transaction has committed changes, or may have, while the returned future was pending. */
    void markCommittedBeforeResult();

    /** Returns whether another attempt would repeat the changes of {@linkplain #markCommittedBeforeResult such a transaction}. */
    boolean hasCommittedBeforeResult();

    /** Returns the number of the last checkpoint that the attempt has committed together with its work, or 0. */
    long checkpointNo();

    void onCheckpointCommitted(long number);

    /** Records whether the stored checkpoint differs from the one with which the attempt has started. */
    void setAdvanced(boolean advanced);
}
