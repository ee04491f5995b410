package org.hatask.benchmarks.machines;

import java.util.List;

/**
 * The effects of one fault on the users of the two other machines.
 *
 * @param failedWithoutRetry the failed calls of the {@code ANY} task without {@code retry}
 * @param otherFailures the responses of all other failed requests
 * @param masterCallSeconds the longest request that called the {@code MASTER} task
 * @param plainPageSeconds the longest request without a task
 * @param durableTaskSeconds the longest time from the submission of a durable task to its end, or 0 without a database
 * @param beanStops how often the {@code @MasterOnly} bean has stopped on a living node
 * @param elections by how much the epoch has grown
 * @param lostSessions how often the ZooKeeper session of a living node has expired
 * @param violations the broken guarantees
 */
record Observation(
        Fault fault,
        long failedWithoutRetry,
        List<String> otherFailures,
        double masterCallSeconds,
        double plainPageSeconds,
        double durableTaskSeconds,
        long beanStops,
        long elections,
        long lostSessions,
        List<String> violations) {}
