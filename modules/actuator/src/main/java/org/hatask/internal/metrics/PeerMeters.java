package org.hatask.internal.metrics;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.ClusterListener;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.health.BreakerStatus;
import org.hatask.internal.health.NodeHealthGate;
import org.hatask.internal.link.LinkInfo;
import org.hatask.internal.link.ReportListener;
import org.hatask.internal.link.protocol.NodeReport;

/**
 * Meters for the health of each member of the cluster (a peer) and for this node's link, or connection, to that member.
 * The meters are added and removed with the member. A restarted node that immediately replaces its previous process
 * keeps the meters. The monitor of this object guards the meters.
 */
public final class PeerMeters implements MeterBinder, ClusterListener, ReportListener {

    private final Supplier<ClusterView> view;
    private final NodeHealthGate healthGate;
    private final Supplier<List<LinkInfo>> links;
    private final List<MeterRegistry> registries = new ArrayList<>();
    private final Map<String, NodeMeters> peers = new HashMap<>();

    /** The meters of one node. */
    private record NodeMeters(Map<MeterRegistry, List<Meter>> meters, List<Timer> roundTrips) {}

    /**
     * Creates the meters.
     *
     * @param view supplies the current cluster view
     * @param healthGate provides the health of nodes
     * @param links supplies the current links
     */
    public PeerMeters(Supplier<ClusterView> view, NodeHealthGate healthGate, Supplier<List<LinkInfo>> links) {
        this.view = view;
        this.healthGate = healthGate;
        this.links = links;
    }

    @Override
    public synchronized void bindTo(MeterRegistry registry) {
        registries.add(registry);
        peers.forEach((id, peer) -> bind(id, peer, registry));
        syncWithMembers();
    }

    @Override
    public synchronized void viewChanged(ClusterView before, ClusterView after) {
        syncWithMembers();
    }

    /** Adds and removes meters according to the current view, because the view in a notification may be outdated. */
    private void syncWithMembers() {
        Set<String> ids = view.get().members().stream().map(Node::id).collect(Collectors.toSet());
        peers.entrySet().removeIf(entry -> {
            boolean gone = !ids.contains(entry.getKey());
            if (gone) {
                entry.getValue().meters().forEach((registry, meters) -> meters.forEach(registry::remove));
            }
            return gone;
        });
        for (String id : ids) {
            if (!peers.containsKey(id)) {
                NodeMeters peer = new NodeMeters(new HashMap<>(), new ArrayList<>());
                peers.put(id, peer);
                registries.forEach(registry -> bind(id, peer, registry));
            }
        }
    }

    private void bind(String id, NodeMeters peer, MeterRegistry registry) {
        Meters<PeerMeters> ofPeer = new Meters<>(registry, this).withTag("peer", id);
        List<Meter> meters = new ArrayList<>(ofPeer.gauges(
                "ha.breaker.state",
                "1 for the current health status of a peer, according to this node",
                "state",
                BreakerStatus.values(),
                (source, status) -> Meters.oneIf(source.status(id) == status)));
        meters.add(ofPeer.gauge(
                "ha.peer.slow",
                "1 while a peer is slow, according to this node",
                source -> Meters.oneIf(source.isSlow(id))));
        if (!id.equals(view.get().self().id())) {
            meters.add(ofPeer.gauge(
                    "ha.link.pending",
                    "Calls of this node that are waiting for a response from a peer",
                    source -> source.pending(id)));
            Timer roundTrip = Timer.builder("ha.link.round.trip")
                    .description("Round-trip time of heartbeats to a peer, excluding the delay on the peer")
                    .tags(ofPeer.tags())
                    .register(registry);
            meters.add(roundTrip);
            peer.roundTrips().add(roundTrip);
        }
        peer.meters().put(registry, meters);
    }

    private BreakerStatus status(String id) {
        return view.get()
                .member(id)
                .map(node -> healthGate.condition(node).status())
                .orElse(BreakerStatus.UNREACHABLE);
    }

    private boolean isSlow(String id) {
        return view.get().member(id).map(healthGate::slowness).isPresent();
    }

    private int pending(String id) {
        return links.get().stream()
                .filter(link -> link.nodeId().equals(id))
                .mapToInt(LinkInfo::pending)
                .sum();
    }

    @Override
    public void onReport(String nodeId, String incarnation, NodeReport report) {}

    @Override
    public synchronized void onRoundTrip(String nodeId, String incarnation, Duration roundTrip) {
        NodeMeters peer = peers.get(nodeId);
        if (peer != null) {
            peer.roundTrips().forEach(timer -> timer.record(roundTrip));
        }
    }
}
