/**
 * Measures what callers notice when a whole machine fails. A <em>machine</em> is a network namespace with one node, and
 * possibly one ZooKeeper server. A dead machine drops all packets, so its peers get no reset.
 *
 * <p>{@code MachineDeathBenchmark} starts an {@code Experiment} in a further namespace, which routes between the machines, sends
 * the requests and runs PostgreSQL. The experiment plays each {@code Fault} on a {@code MachineCluster}, and reports an
 * {@code Observation}. The <em>leader</em> is a ZooKeeper server, and the <em>master</em> is a node.
 */
package org.hatask.benchmarks.machines;
