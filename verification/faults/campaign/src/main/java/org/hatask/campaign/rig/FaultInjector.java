package org.hatask.campaign.rig;

import java.time.Duration;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.hatask.campaign.check.History;
import org.hatask.campaign.rig.Fault.Kind;
import org.hatask.support.Polling;
import org.hatask.support.process.JavaProcess;

/**
 * Injects faults and reverts each fault after its duration. A single thread owns the state and performs all injections, so one
 * injection is complete before the next starts.
 */
public final class FaultInjector implements AutoCloseable {

    private final CampaignCluster cluster;
    private final Network network;
    private final Timeline timeline;
    private final Map<Kind, Integer> injected = new EnumMap<>(Kind.class);
    private final Map<Kind, Integer> skipped = new EnumMap<>(Kind.class);
    private final List<History.Refusal> refusals = new CopyOnWriteArrayList<>();
    private final Set<String> down = new HashSet<>();
    private final ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(1, work -> {
        Thread daemon = new Thread(work, "injector");
        daemon.setDaemon(true);
        return daemon;
    });

    /** Either the action that reverts an injected fault, or the reason why the fault was skipped. */
    private sealed interface Result {}

    private record Injected(String description, Runnable undo) implements Result {}

    private record Skipped(String reason) implements Result {}

    public FaultInjector(CampaignCluster cluster, Timeline timeline) {
        this.cluster = cluster;
        this.network = cluster.network();
        this.timeline = timeline;
    }

    /** Injects the faults at their scheduled times, and waits until all have been reverted. */
    public void run(List<Fault> faults, Duration length) {
        long start = System.nanoTime();
        for (Fault fault : faults) {
            schedule(start, fault.at(), () -> inject(fault));
        }
        Polling.pause(length);
        Polling.until(Duration.ofSeconds(60), () -> thread.getQueue().isEmpty() && thread.getActiveCount() == 0);
    }

    public Map<Kind, Integer> injected() {
        return Map.copyOf(injected);
    }

    public Map<Kind, Integer> skipped() {
        return Map.copyOf(skipped);
    }

    /** Returns the completed periods in which a node refused connections. */
    public List<History.Refusal> refusals() {
        return List.copyOf(refusals);
    }

    private void schedule(long start, Duration after, Runnable work) {
        long in = start + after.toNanos() - System.nanoTime();
        thread.schedule(
                () -> {
                    try {
                        work.run();
                    } catch (RuntimeException e) {
                        timeline.add("the injector failed: " + e);
                    }
                },
                in,
                TimeUnit.NANOSECONDS);
    }

    private void inject(Fault fault) {
        String target = "n" + fault.target();
        if (fault.onMaster() && fault.kind() != Kind.PROMOTE) {
            target = cluster.master().orElse(target);
        }
        String node = target;
        Result result = apply(fault, node);
        if (result instanceof Skipped skip) {
            skipped.merge(fault.kind(), 1, Integer::sum);
            timeline.add("skipped " + fault.kind() + " of " + node + ": " + skip.reason());
        } else if (result instanceof Injected done) {
            injected.merge(fault.kind(), 1, Integer::sum);
            timeline.add(fault.kind() + " " + done.description() + " for "
                    + fault.length().toMillis() + " ms");
            schedule(System.nanoTime(), fault.length(), () -> {
                done.undo().run();
                timeline.add("end of " + fault.kind() + " " + done.description());
            });
        }
    }

    private Result apply(Fault fault, String node) {
        String other = "n" + fault.other();
        if (other.equals(node)) {
            other = "n" + fault.target();
        }
        String server = "z" + fault.target();
        return switch (fault.kind()) {
            case KILL -> stop(node, JavaProcess::kill);
            case TERMINATE -> stop(node, JavaProcess::terminate);
            case PAUSE -> pause(node);
            case BREAK -> breakNode(node);
            case CLOCK -> clock(node, fault.amount());
            case CUT -> cut(node + " <> " + other, network.between(node, other).toList());
            case CUT_ONE_WAY -> cut(node + " -> " + other, List.of(network.flow(node, other)));
            case SLOW ->
                slow(node + " <> " + other, network.between(node, other).toList(), fault.amount());
            case ZOOKEEPER_SLOW -> slow(node + " <> ZooKeeper", flowsToZooKeeper(node), fault.amount());
            case ZOOKEEPER_CUT -> cut(node + " <> ZooKeeper", flowsToZooKeeper(node));
            case ZOOKEEPER_CUT_ONE_WAY ->
                cut(
                        node + " -> ZooKeeper",
                        cluster.remoteZooKeepers(node).stream()
                                .map(z -> network.flow(node, z))
                                .toList());
            case ZOOKEEPER_MINORITY -> isolateWithMinority(node);
            case ZOOKEEPER_KILL -> killServers(List.of(server));
            case ZOOKEEPER_RESTART -> killServers(cluster.zooKeepers());
            case REJECT -> reject(node);
            case FALSE_CRASH -> falseCrash(node);
            case PROMOTE -> promote(node);
            case TASK_STORE_CUT ->
                cut(
                        node + " <> task store",
                        network.between(node, CampaignCluster.TASK_STORE).toList());
            case TASK_STORE_RESET -> resetTaskStoreConnections(node);
        };
    }

    private Result stop(String node, Consumer<JavaProcess> how) {
        JavaProcess child = cluster.process(node);
        if (!child.isAlive() || down.contains(node)) {
            return new Skipped("the node is down");
        }
        if (countOthersUp(node) < minNodesUp()) {
            return new Skipped("too few other nodes are up");
        }
        how.accept(child);
        down.add(node);
        return new Injected(node, () -> {
            // A paused process handles SIGTERM only after it is resumed.
            child.resume();
            if (!child.waitFor(Duration.ofSeconds(15))) {
                timeline.add(node + " did not stop gracefully and is killed");
                child.kill();
            }
            child.start();
            down.remove(node);
        });
    }

    /** Returns how many nodes must stay up. With fewer, the campaign would test a single node. */
    private int minNodesUp() {
        int nodes = cluster.nodes().size();
        return Math.min(2, nodes - 1);
    }

    /** Counts the other nodes that respond. A node that is still starting cannot take over, and starts are slow on a busy machine. */
    private long countOthersUp(String node) {
        return cluster.nodes().stream()
                .filter(other -> !other.equals(node) && cluster.responds(other))
                .count();
    }

    private Result pause(String node) {
        JavaProcess child = cluster.process(node);
        if (!child.isRunning()) {
            return new Skipped("the node is paused or down");
        }
        child.pause();
        return new Injected(node, child::resume);
    }

    private Result breakNode(String node) {
        cluster.setBroken(node, true);
        return new Injected(node, () -> cluster.setBroken(node, false));
    }

    private Result clock(String node, int seconds) {
        ShiftedClock clock = cluster.clock(node);
        if (!clock.canShift()) {
            return new Skipped("shifting the clock needs a C compiler");
        }
        clock.shift(seconds);
        return new Injected(node + " by " + seconds + " s", () -> clock.shift(0));
    }

    private List<Flow> flowsToZooKeeper(String node) {
        return cluster.remoteZooKeepers(node).stream()
                .flatMap(server -> network.between(node, server))
                .toList();
    }

    private static Result cut(String description, List<Flow> flows) {
        flows.forEach(Flow::cut);
        return new Injected(description, () -> flows.forEach(Flow::heal));
    }

    private static Result slow(String description, List<Flow> flows, int millis) {
        // Combine a short delay with high packet loss, and a long delay with low packet loss.
        double loss = millis < 100 ? 0.25 : 0.05;
        flows.forEach(flow -> flow.slowDown(Duration.ofMillis(millis), loss));
        return new Injected(
                description + " by " + millis + " ms and " + Math.round(loss * 100) + " %",
                () -> flows.forEach(Flow::endSlowdown));
    }

    /** Cuts off the node and its current ZooKeeper server from the other servers. */
    private Result isolateWithMinority(String node) {
        Optional<String> connected = cluster.zooKeeperOf(node);
        if (connected.isEmpty()) {
            return new Skipped("the node has no connection to ZooKeeper");
        }
        String server = connected.get();
        List<Flow> flows = cluster.remoteZooKeepers(server).stream()
                .flatMap(other -> Stream.concat(network.between(server, other), network.between(node, other)))
                .toList();
        return cut(node + " with " + server, flows);
    }

    private Result resetTaskStoreConnections(String node) {
        Flow responses = network.flow(CampaignCluster.TASK_STORE, node);
        responses.cut();
        return new Injected("of " + node, () -> {
            network.routesTo(CampaignCluster.TASK_STORE, List.of(node)).forEach(ProxiedRoute::reset);
            responses.heal();
        });
    }

    private Result killServers(List<String> servers) {
        if (servers.stream().anyMatch(down::contains)) {
            return new Skipped("one of the servers is down");
        }
        servers.forEach(server -> cluster.server(server).kill());
        down.addAll(servers);
        return new Injected(String.join(" ", servers), () -> {
            servers.forEach(server -> cluster.server(server).start());
            servers.forEach(down::remove);
        });
    }

    private Result reject(String node) {
        List<ProxiedRoute> routes = network.routesTo(node, cluster.nodes()).toList();
        return new Injected("by " + node, refuse(routes));
    }

    private Result falseCrash(String node) {
        List<ProxiedRoute> routes = network.routesTo(node, cluster.nodes()).toList();
        List<Flow> flows = flowsToZooKeeper(node);
        flows.forEach(Flow::cut);
        Runnable admission = refuse(routes);
        return new Injected("of " + node, () -> {
            admission.run();
            flows.forEach(Flow::heal);
        });
    }

    /** Makes the routes refuse connections, and returns the action that reverts this. */
    private Runnable refuse(List<ProxiedRoute> routes) {
        long from = System.nanoTime();
        routes.forEach(ProxiedRoute::reject);
        return () -> {
            routes.forEach(ProxiedRoute::admit);
            refusals.add(new History.Refusal(from, System.nanoTime()));
        };
    }

    /** Promotes a running node that is not the master. The command goes to a running worker, which may be the same node. */
    private Result promote(String preferred) {
        String master = cluster.master().orElse("nobody");
        List<String> running = cluster.nodes().stream()
                .filter(node -> !node.equals(master) && cluster.process(node).isRunning())
                .toList();
        if (running.isEmpty()) {
            return new Skipped("no other node is running");
        }
        String promoted = running.contains(preferred) ? preferred : running.get(0);
        String via = running.get(running.size() - 1);
        return cluster.promote(via, promoted)
                ? new Injected(promoted + " at " + via, () -> {})
                : new Skipped(via + " refused to promote " + promoted + ", or did not respond");
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
