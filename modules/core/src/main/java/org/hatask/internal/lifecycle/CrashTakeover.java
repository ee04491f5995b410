package org.hatask.internal.lifecycle;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.MasterElection;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.coordination.CrashWitnesses;
import org.hatask.internal.link.LinkTransport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that the process of another node has died, without waiting for the end of its session. Every node keeps a link to the master
 * of the cluster and to a few other members, and the master keeps links to the masters of groups. A link closes when its process dies. If a
 * new connection is then refused, a master is deposed, and any member is reported to {@link CrashWitnesses}.
 *
 * <p>A paused, overloaded or cut-off process refuses nothing. A refusal at an address that this node has never reached is ignored,
 * because the address may be wrong.
 *
 * <p>Called on the threads that deliver the changes. The monitor guards the state and the order of the attended nodes.
 */
public final class CrashTakeover implements LinkTransport.PeerWatcher {

    private static final Logger log = LoggerFactory.getLogger(CrashTakeover.class);

    /** All of a cluster of three; in a large one the links stay few. */
    private static final int SUCCESSORS = 2;

    /** How many members each node watches. Two witnesses remain if one of the three dies together with the watched node. */
    private static final int NEIGHBOURS = 3;

    private final ClusterState cluster;
    private final MasterElection election;
    private final Consumer<Node> groups;
    private final BiConsumer<Node, Boolean> neighbours;
    private final WatchRegistrar links;
    private final Predicate<Node> linked;

    /** By incarnation: the attended processes that were reached. */
    private final Set<String> reached = new HashSet<>();

    /** Those of which the log says that they cannot be reached. */
    private final Set<String> warned = new HashSet<>();

    /** Who was last the master of the cluster; its member record may go before its own. */
    private @Nullable Node master;

    /** What it needs of the links: see {@link LinkTransport#watch}. */
    @FunctionalInterface
    public interface WatchRegistrar {
        void watch(Collection<Node> targets, LinkTransport.PeerWatcher attendant);
    }

    /**
     * @param groups told on the master of the cluster that the process of a master of groups is gone
     */
    public CrashTakeover(
            ClusterState cluster,
            MasterElection election,
            Consumer<Node> groups,
            CrashWitnesses witnesses,
            LinkTransport transport) {
        this(cluster, election, groups, witnesses::report, transport::watch, node -> transport.links().stream()
                .anyMatch(link -> link.dialled() && link.incarnation().equals(node.incarnation())));
    }

    /**
     * @param neighbours called with a watched member and whether it refused a connection
     * @param linked whether this node has opened a link to that one, which still stands
     */
    public CrashTakeover(
            ClusterState cluster,
            MasterElection election,
            Consumer<Node> groups,
            BiConsumer<Node, Boolean> neighbours,
            WatchRegistrar links,
            Predicate<Node> linked) {
        this.cluster = cluster;
        this.election = election;
        this.groups = groups;
        this.neighbours = neighbours;
        this.links = links;
        this.linked = linked;
        cluster.addObserver(this::updateWatchedNodes);
    }

    private synchronized void updateWatchedNodes() {
        ClusterView view = cluster.view();
        List<Node> targets = Stream.of(masters(view).stream(), successors(view), neighbours(view))
                .flatMap(nodes -> nodes)
                .distinct()
                .toList();
        Set<String> incarnations = targets.stream().map(Node::incarnation).collect(Collectors.toSet());
        reached.retainAll(incarnations);
        warned.retainAll(incarnations);
        targets.stream().filter(linked).forEach(target -> reached.add(target.incarnation()));
        links.watch(targets, this);
    }

    /** Who will probably lead next: to open a link only then would take as long as the election, and calls wait for both. */
    private static Stream<Node> successors(ClusterView view) {
        return view.members().stream()
                .filter(node -> node.mayLead() && node.acceptsLinks() && !view.isMaster(node))
                .sorted(Comparator.comparing(Node::startedAt))
                .limit(SUCCESSORS)
                .filter(node -> !node.isSameProcessAs(view.self()));
    }

    /** Returns the members after this node in the ring of incarnations. Their order is random, so neighbours rarely share a machine. */
    private static Stream<Node> neighbours(ClusterView view) {
        String self = view.self().incarnation();
        return view.members().stream()
                .filter(node -> node.acceptsLinks() && !node.isSameProcessAs(view.self()))
                .sorted(Comparator.comparing((Node node) -> node.incarnation().compareTo(self) < 0)
                        .thenComparing(Node::incarnation))
                .limit(NEIGHBOURS);
    }

    private List<Node> masters(ClusterView view) {
        Master current = view.master();
        if (current == null) {
            Node last = master;
            return last == null
                    ? List.of()
                    : view.members().stream().filter(last::isSameProcessAs).toList();
        }
        if (current.is(view.self())) {
            master = null;
            Set<Assignment.Leader> leaders = view.assignment().leaders();
            return view.members().stream()
                    .filter(node -> !node.isSameProcessAs(view.self())
                            && leaders.stream().anyMatch(leader -> leader.is(node)))
                    .toList();
        }
        master = view.masterNode().orElse(master);
        return master == null ? List.of() : List.of(master);
    }

    @Override
    public void onConnectionRefused(Node target) {
        boolean known;
        synchronized (this) {
            if (reached.contains(target.incarnation())
                    && neighbours(cluster.view()).anyMatch(target::isSameProcessAs)) {
                neighbours.accept(target, true);
            }
            if (masters(cluster.view()).stream().noneMatch(target::isSameProcessAs)) {
                reached.remove(target.incarnation()); // Should it be elected after this, it lives.
                return;
            }
            known = reached.contains(target.incarnation());
            if (!known && !warned.add(target.incarnation())) {
                return;
            }
        }
        ClusterView view = cluster.view();
        Master current = view.master();
        if (!known) {
            log.warn(
                    "Master {} refuses connections at the address that it announces, and was never reached there: its tasks fail"
                            + " here. Is {} its address, as seen from this machine? Else set ha.node.host there",
                    target.id(),
                    target.uri());
        } else if (current != null && current.is(target)) {
            election.reportMasterDead(current);
        } else if (current != null && current.is(view.self())) {
            synchronized (this) {
                reached.remove(target.incarnation()); // Should it live, it is not deposed again and again.
                warned.add(target.incarnation()); // Its address was right.
            }
            groups.accept(target);
        }
    }

    @Override
    public void onConnected(Node target) {
        synchronized (this) {
            reached.add(target.incarnation());
            neighbours.accept(target, false);
        }
        Master current = cluster.view().master();
        if (current != null && current.is(target)) {
            election.reportMasterAlive(current);
        }
    }
}
