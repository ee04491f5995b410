/**
 * Measures many nodes in three zones. A <em>zone</em> is a network namespace, and each node is a process in one of them.
 *
 * <p>{@code FleetBenchmark} starts a {@code FleetExperiment} in a further namespace, which routes between the zones, and runs
 * ZooKeeper and the {@code Chat}. The experiment plays its scenarios on a {@code Fleet}, in which each {@code FleetNode} makes its
 * own calls.
 */
package org.hatask.benchmarks.fleet;
