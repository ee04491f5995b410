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
    private final List<Line> lines = new ArrayList<>();
    private volatile boolean closed;

    /** @param lives returns whether the target process is alive */
    private record Line(String from, String to, ProxiedRoute proxy, BooleanSupplier lives) {}

    Network(long seed) {
        this.seed = seed;
    }

    ProxiedRoute line(
            String from, String to, InetSocketAddress address, InetSocketAddress target, BooleanSupplier lives) {
        ProxiedRoute proxy = new ProxiedRoute(address, target, flow(from, to), flow(to, from));
        lines.add(new Line(from, to, proxy, lives));
        return proxy;
    }

    /** Starts a thread that makes each proxy listen only while the proxy's target listens. */
    void watchDoors() {
        Thread thread = new Thread(this::keepDoors, "doors");
        thread.setDaemon(true);
        thread.start();
    }

    private void keepDoors() {
        while (!closed) {
            Map<InetSocketAddress, Boolean> known = new HashMap<>();
            for (Line line : lines) {
                ProxiedRoute proxy = line.proxy();
                if (!line.lives().getAsBoolean()) {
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

    Stream<ProxiedRoute> linesTo(String target, List<String> sources) {
        return lines.stream()
                .filter(line -> line.to().equals(target) && sources.contains(line.from()))
                .map(Line::proxy);
    }

    int connections(String from, String to) {
        return lines.stream()
                .filter(line -> line.from().equals(from) && line.to().equals(to))
                .mapToInt(line -> line.proxy().connections())
                .sum();
    }

    @Override
    public void close() {
        closed = true;
        lines.forEach(line -> line.proxy().close());
    }
}
