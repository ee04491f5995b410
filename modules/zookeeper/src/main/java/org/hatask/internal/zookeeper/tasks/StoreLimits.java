package org.hatask.internal.zookeeper.tasks;

import java.time.Duration;

/**
 * Holds the limits of the ZooKeeper task store. ZooKeeper and every node keep all tasks in memory, and the same servers
 * run the master election, so the load must stay small. A <em>record</em> is the stored form of one durable task.
 *
 * @param recordBytes the maximum size of a submitted record, excluding its attempts
 * @param unfinishedTasks the maximum number of tasks that are not in a final state
 * @param finishedTasks the number of finished tasks to keep; the oldest ones beyond this number are deleted
 * @param perSecond the average number of submissions per second and node
 * @param burst the number of submissions that a node may make at once
 * @param timeout how long an operation waits for ZooKeeper
 */
record StoreLimits(
        int recordBytes, int unfinishedTasks, int finishedTasks, int perSecond, int burst, Duration timeout) {

    static final StoreLimits DEFAULT = new StoreLimits(8 * 1024, 10_000, 10_000, 100, 1_000, Duration.ofSeconds(5));

    /** The allowance for data added after the submission: state, times, node, progress and failure message. */
    static final int ADDED_BYTES = 4 * 1024;

    /** The maximum size of a znode. Larger znodes are neither read nor written. */
    static final int MAX_ZNODE_BYTES = 128 * 1024;
}
