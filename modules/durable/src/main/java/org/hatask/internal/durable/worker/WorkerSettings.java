package org.hatask.internal.durable.worker;

import java.time.Duration;

/**
 * The settings for executing durable tasks on this node.
 *
 * @param lease how long a node keeps its claimed tasks without renewing its lease
 * @param concurrency how many tasks of one name run at the same time while no other name uses a slot; see
 *     {@link org.hatask.internal.execute.pool.FairShares}
 * @param pollInterval how often the node polls for due tasks, in addition to signals from other nodes
 * @param retention how long finished tasks are kept
 */
public record WorkerSettings(Duration lease, int concurrency, Duration pollInterval, Duration retention) {}
