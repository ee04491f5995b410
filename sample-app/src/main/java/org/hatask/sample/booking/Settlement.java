package org.hatask.sample.booking;

/**
 * The result of one settlement run.
 *
 * @param settled the number of trades that were settled
 * @param epoch the epoch of the master; 0 without a cluster
 * @param node the node that ran the settlement
 */
public record Settlement(int settled, long epoch, String node) {}
