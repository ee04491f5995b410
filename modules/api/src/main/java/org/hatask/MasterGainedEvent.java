package org.hatask;

/**
 * Reports that this node has become the master of the cluster. Published on that node only.
 *
 * @param epoch the epoch of the new mastership
 */
public record MasterGainedEvent(long epoch) {}
