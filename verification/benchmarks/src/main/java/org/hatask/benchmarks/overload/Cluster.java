package org.hatask.benchmarks.overload;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.hatask.benchmarks.calls.ChildProcess;
import org.hatask.support.Polling;

/** The processes for a load: the measured node, and a second node if the load needs one. */
final class Cluster implements AutoCloseable {

    /** The purpose of the second node. */
    enum Peer {
        NONE,
        /** Shares the load until it is killed at the start of the peak. */
        VICTIM,
        /** Makes all calls, and executes none. */
        CALLER
    }

    /**
     * Describes the processes.
     *
     * @param cores the core of the measured node and that of its peer, or empty to leave the choice to the system
     */
    record Settings(String zooKeeper, List<Integer> cores, List<String> javaOptions, List<String> properties) {}

    private final Peer peer;
    private final List<ChildProcess> nodes = new ArrayList<>();

    private Cluster(Peer peer) {
        this.peer = peer;
    }

    /** Starts the nodes, and warms them up with calls like those of the load. */
    static Cluster start(Settings settings, Peer peer, Load load) throws IOException, InterruptedException {
        Cluster cluster = new Cluster(peer);
        try {
            cluster.startNodes(settings);
            cluster.requestAll("await-members " + cluster.nodes.size());
            cluster.requestAll("call-empty " + load.name() + " " + (load == Load.MEMORY ? 300 : 1500));
            ChildProcess.awaitCompilersIdle(cluster.nodes);
            return cluster;
        } catch (IOException | InterruptedException | RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    private void startNodes(Settings settings) throws IOException {
        String name = UUID.randomUUID().toString();
        // On one core, the C2 compiler takes much of the capacity for minutes. But without it, TLS is too slow for
        // large arguments.
        List<String> javaOptions =
                new ArrayList<>(List.of("-Xmx256m", "-XX:TieredStopAtLevel=" + (peer == Peer.CALLER ? 4 : 1)));
        javaOptions.addAll(settings.javaOptions());
        for (int i = 0; i < (peer == Peer.NONE ? 1 : 2); i++) {
            List<String> arguments = new ArrayList<>(List.of(
                    "overload-node",
                    "ha.zookeeper.connect-string=" + settings.zooKeeper(),
                    "ha.cluster=" + name,
                    "ha.node.accepts-tasks=" + (i == 0 || peer == Peer.VICTIM)));
            arguments.addAll(settings.properties());
            List<String> launcher = settings.cores().isEmpty()
                    ? List.of()
                    : List.of("taskset", "-c", settings.cores().get(i).toString());
            nodes.add(ChildProcess.startThrough(launcher, javaOptions, arguments.toArray(String[]::new)));
        }
    }

    /** Returns the CPU time in nanoseconds that the measured node spends on a call, apart from the work of the method. */
    long measureCost(Load load) throws IOException {
        ChildProcess measured = nodes.getFirst();
        Duration before = measured.cpu().minus(measured.compilerCpu());
        caller().request("call-empty " + load.name() + " " + samples(load));
        Duration used = measured.cpu().minus(measured.compilerCpu()).minus(before);
        return Math.max(0, used.toNanos() / samples(load));
    }

    /** Plays a load. After a kill, the measured node also makes the calls of the dead one, as it would behind a load balancer. */
    Score play(Load load, boolean plain, int peakSeconds, long seed, long costNanos) throws IOException {
        String prepare = "prepare " + load.name() + " " + plain + " ";
        caller().request(prepare + peakSeconds + " " + seed);
        if (peer == Peer.VICTIM) {
            nodes.getLast().request(prepare + 0 + " " + ~seed);
        }
        // On Linux, all processes of a machine share the monotonic clock.
        long start = System.nanoTime() + 300 * Load.MILLISECOND;
        String play = "play " + start + " " + costNanos;
        caller().send(play);
        if (peer == Peer.VICTIM) {
            nodes.getLast().send(play);
            Polling.pause(Duration.ofNanos(start + Load.PEAK_START - System.nanoTime()));
            nodes.getLast().kill();
        }
        return Score.parse(caller().readResponse());
    }

    private ChildProcess caller() {
        return peer == Peer.CALLER ? nodes.getLast() : nodes.getFirst();
    }

    private static int samples(Load load) {
        return load == Load.LARGE || load == Load.MEMORY ? 100 : 500;
    }

    private void requestAll(String command) throws IOException {
        nodes.forEach(node -> node.send(command));
        for (ChildProcess node : nodes) {
            node.readResponse();
        }
    }

    @Override
    public void close() {
        nodes.forEach(ChildProcess::kill);
    }
}
