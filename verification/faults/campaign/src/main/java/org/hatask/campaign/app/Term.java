package org.hatask.campaign.app;

/**
 * Identifies the mastership under which a task runs.
 *
 * @param partition the master's partition; empty for the master of the cluster
 */
record Term(long epoch, String partition) {

    /** Returns the form used in event files, such as {@code 7} or {@code 7000001@keys/3}. */
    @Override
    public String toString() {
        return partition.isEmpty() ? Long.toString(epoch) : epoch + "@" + partition;
    }
}
