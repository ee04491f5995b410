package org.hatask.campaign.rig;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.hatask.support.Polling;

/** Holds the proxied routes between all nodes and coordination servers, and the {@link Flow} for each direction. */
final class Network implements AutoCloseable {

    private final long seed;
    private final Map<String, Flow> flows = new ConcurrentHashMap<>();
    private final List<Route> routes = new ArrayList<>();
    private volatile boolean closed;

    /** @param targetAlive returns whether the target process is alive */
    private record Route(String from, String to, ProxiedRoute proxy, BooleanSupplier targetAlive) {}

    Network(long seed) {
        this.seed = seed;
    }

    ProxiedRoute addRoute(
            String from, String to, InetSocketAddress address, InetSocketAddress target, BooleanSupplier targetAlive) {
        ProxiedRoute proxy = new ProxiedRoute(address, target, flow(from, to), flow(to, from));
        routes.add(new Route(from, to, proxy, targetAlive));
        return proxy;
    }

    /** Starts a thread that makes each proxy listen only while the proxy's target listens. */
    void startMonitoringTargets() {
        Thread thread = new Thread(this::monitorTargets, "target-monitor");
        thread.setDaemon(true);
        thread.start();
    }

    private void monitorTargets() {
        while (!closed) {
            Map<InetSocketAddress, Boolean> known = new HashMap<>();
            for (Route route : routes) {
                ProxiedRoute proxy = route.proxy();
                if (!route.targetAlive().getAsBoolean()) {
                    proxy.targetListens(false);
                } else if (!proxy.targetListens()) {
                    // Probe only while the target is down, because a server treats every connection as a peer.
                    proxy.targetListens(known.computeIfAbsent(proxy.target(), Network::listens));
                }
            }
            Polling.pause(Duration.ofMillis(100));
        }
    }

    /** Returns whether the target accepts connections. The kernel accepts them for a paused process too. */
    private static boolean listens(InetSocketAddress target) {
        try (Socket socket = new Socket()) {
            socket.connect(target, 200);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    Flow flow(String from, String to) {
        return flows.computeIfAbsent(from + ">" + to, name -> new Flow(seed * 31 + name.hashCode()));
    }

    /** Returns the flows of both directions. */
    Stream<Flow> between(String one, String other) {
        return Stream.of(flow(one, other), flow(other, one));
    }

    Stream<ProxiedRoute> routesTo(String target, List<String> sources) {
        return routes.stream()
                .filter(route -> route.to().equals(target) && sources.contains(route.from()))
                .map(Route::proxy);
    }

    int connections(String from, String to) {
        return routes.stream()
                .filter(route -> route.from().equals(from) && route.to().equals(to))
                .mapToInt(route -> route.proxy().connections())
                .sum();
    }

    @Override
    public void close() {
        closed = true;
        routes.forEach(route -> route.proxy().close());
    }
}
