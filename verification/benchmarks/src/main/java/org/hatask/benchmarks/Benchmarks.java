package org.hatask.benchmarks;

import java.util.Arrays;
import org.hatask.benchmarks.calls.CallsBenchmark;
import org.hatask.benchmarks.calls.Member;
import org.hatask.benchmarks.calls.MixedBenchmark;
import org.hatask.benchmarks.calls.NodeDeathBenchmark;
import org.hatask.benchmarks.calls.TakeoverBenchmark;
import org.hatask.benchmarks.durable.DurableBenchmark;
import org.hatask.benchmarks.growth.CountingZooKeeper;
import org.hatask.benchmarks.growth.GrowthBenchmark;
import org.hatask.benchmarks.growth.Nodes;
import org.hatask.benchmarks.local.LocalBenchmark;
import org.hatask.benchmarks.masters.LedgerNode;
import org.hatask.benchmarks.masters.MastersBenchmark;
import org.hatask.benchmarks.starter.StarterBenchmark;

/** The first argument is the question. */
public final class Benchmarks {

    /** The tick of ZooKeeper's sample configuration, unless the system property {@code tick} is set. */
    public static final int ZOOKEEPER_TICK_MILLIS = Integer.getInteger("tick", 2000);

    private static final String USAGE = """
            usage: verification/benchmarks/run <question> [--<option>=<value> …]

              calls       remote calls per second, their times and their cost, beside raw sockets, Dubbo, Hazelcast, Ignite, RestClient
              mixed       how long short calls take beside long ones and large ones
              node-death  what callers see when one of three servers is killed
              takeover    how long there is no master when it is killed, frozen or stopped in order
              local       what a call costs whose node is the caller's own, over the plain proxied call (JMH)
              durable     durable tasks submitted and completed per second, beside db-scheduler and JobRunr
              masters     fenced writes a second with one master and with many, and what waits when a node is killed
              growth      what nodes cost ZooKeeper, each other and themselves as there are more of them
              starter     what the starter adds to a plain web application: start-up, heap, threads, classes
            """;

    private Benchmarks() {}

    public static void main(String[] args) throws Exception {
        String question = args.length == 0 ? "" : args[0];
        String[] rest = args.length == 0 ? args : Arrays.copyOfRange(args, 1, args.length);
        try {
            switch (question) {
                case "calls" -> CallsBenchmark.run(new Arguments(rest));
                case "takeover" -> TakeoverBenchmark.run(new Arguments(rest));
                case "local" -> LocalBenchmark.run(new Arguments(rest));
                case "mixed" -> MixedBenchmark.run(new Arguments(rest));
                case "node-death" -> NodeDeathBenchmark.run(new Arguments(rest));
                case "durable" -> DurableBenchmark.run(new Arguments(rest));
                case "masters" -> MastersBenchmark.run(new Arguments(rest));
                case "growth" -> GrowthBenchmark.run(new Arguments(rest));
                case "starter" -> StarterBenchmark.run(new Arguments(rest));
                // A process of a benchmark that needs several.
                case "member" -> Member.run(rest);
                case "ledger-node" -> LedgerNode.serve(rest[0], rest[1], rest[2]);
                case "nodes" -> Nodes.serve(Integer.parseInt(rest[0]));
                case "zookeeper" -> CountingZooKeeper.serve();
                default -> throw new IllegalArgumentException("'" + question + "' is none of the questions.");
            }
        } catch (IllegalArgumentException e) {
            System.err.println(e.getMessage());
            System.err.print(USAGE);
            System.exit(2);
        }
        // Some of what was measured leaves threads behind.
        System.exit(0);
    }
}
