package org.hatask.campaign.app;

/**
 * Under which master something is done.
 *
 * @param partition that it is master of; empty for the master of the cluster
 */
record Term(long epoch, String partition) {

    /** As it is written down, such as {@code 7} or {@code 7000001@keys/3}. */
    @Override
    public String toString() {
        return partition.isEmpty() ? Long.toString(epoch) : epoch + "@" + partition;
    }
}
