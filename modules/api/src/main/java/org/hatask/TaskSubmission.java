package org.hatask;

import java.time.Duration;

/** A durable task about to be submitted. Nothing is recorded before {@link #submit()}. Not thread-safe. */
public interface TaskSubmission {

    /**
     * A second submission of the same task with the same key records nothing and returns what became of the first, whatever
     * its arguments, delay and time to live. So it is for as long as the first is kept, which is until it has been over for
     * {@code ha.durable.retention} (with {@code zookeeper} less, when very many have ended), also when it is FAILED or CANCELLED:
     * to try it again takes an operator's retry or another key.
     *
     * @param key 1 to 200 characters
     */
    TaskSubmission idempotencyKey(String key);

    /** The task does not begin before this time has passed: zero to 36500 days. */
    TaskSubmission startAfter(Duration delay);

    /**
     * If it has not begun when this time has passed since the submission, it never does, and is {@link TaskState#FAILED}. So is
     * one that failed and whose next attempt would begin later.
     *
     * @param time more than zero, at most 36500 days, and longer than the delay
     */
    TaskSubmission timeToLive(Duration time);

    /**
     * Stores the task. In an open transaction the task is stored only if that transaction commits: as part of the transaction if the
     * {@code jdbc} store can join it, otherwise right after the commit, and then a failure is thrown by the commit. Without an open
     * transaction, which includes the callbacks after a commit or rollback, the task is stored when this method returns.
     *
     * @throws IllegalArgumentException when its time to live is over before its delay is
     * @throws TaskStoreException when the store cannot be reached, is full, the arguments are too large, or the transaction is
     *     routed to a database that no node polls; the task is not recorded then, or the message says that this is not known
     */
    DurableTask submit();
}
