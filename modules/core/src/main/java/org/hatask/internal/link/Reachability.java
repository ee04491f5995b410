package org.hatask.internal.link;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.LinkReports;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.link.LinkProblem.Certainty;
import org.hatask.internal.text.LogThrottle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Diagnoses why this node cannot open a link to another node, or another node to this node, for the status and the log.
 *
 * <p>At first, a wrong address looks like a crash. But a crashed node loses its membership after the session timeout. A
 * failure that lasts longer is therefore logged, and published in the coordination store. The unreachable node reads the
 * report there, which works without any link.
 *
 * <p>A node is <em>isolated</em> if such failures leave it without a link to most of its peers that accept links, and to at least two.
 *
 * <p>The coordination thread checks once a second and owns the state. Other threads read an immutable result.
 */
public final class Reachability {

    private static final Logger log = LoggerFactory.getLogger(Reachability.class);
    private static final Duration PERIOD = Duration.ofSeconds(1);

    /** Limits the size of a report. Each node reports its successors in a ring, so that every node is covered. */
    private static final int MAX_PUBLISHED = 4;

    /** Starts a line of the report that names an incarnation whose key this node has refused. */
    static final String REFUSED_KEY = "refused-key ";

    private final ClusterState cluster;
    private final LinkTransport transport;
    private final LinkReports reports;
    private final boolean generatedKey;
    private final LogThrottle<String> warnings = new LogThrottle<>(Duration.ofMinutes(10));

    /** Since when the dials to each incarnation have failed while the store was reachable, in nanoseconds. */
    private final Map<String, Long> failingSince = new HashMap<>();

    private volatile List<LinkProblem> problems = List.of();
    private volatile boolean isolated;

    /**
     * Starts the checks, which stop with the coordination thread.
     *
     * @param generatedKey whether this node has no configured key, and would need none without links
     */
    public Reachability(LinkReports reports, ClusterState cluster, LinkTransport transport, boolean generatedKey) {
        this.generatedKey = generatedKey;
        this.cluster = cluster;
        this.transport = transport;
        this.reports = reports;
        reports.schedule(PERIOD, this::check);
    }

    /** Returns the current problems, at most one for each unreachable node. Thread-safe. */
    public List<LinkProblem> problems() {
        return problems;
    }

    /** Returns whether this node should be only the last resort in elections. Thread-safe. */
    public boolean isIsolated() {
        return isolated;
    }

    private void check() {
        reports.schedule(PERIOD, this::check);
        ClusterView view = cluster.view();
        Duration sessionTimeout = reports.sessionTimeout();
        if (sessionTimeout == null || !view.isJoined()) {
            // Without the store, a dead node stays in the list of members.
            failingSince.clear();
            problems = List.of();
            return;
        }
        // The store checks for expired sessions only periodically, so allow half a timeout more.
        long expiryNanos = sessionTimeout.toNanos() * 3 / 2;
        long now = reports.nanoTime();
        Node self = view.self();
        List<Node> others = othersInRingOrder(view);
        // Reveals a closed port before the first call, also if no crash takeover dials in advance.
        others.stream().filter(Node::acceptsLinks).findFirst().ifPresent(transport::redial);
        List<LinkProblem> found = new ArrayList<>();
        List<String> lasting = new ArrayList<>();
        Set<String> failingPeers = new HashSet<>();
        Map<String, Long> earlier = Map.copyOf(failingSince);
        failingSince.clear();
        for (Node target : others) {
            FailedDial failure = transport.failedDial(target);
            if (failure != null) {
                long since = earlier.getOrDefault(target.incarnation(), now);
                failingSince.put(target.incarnation(), since);
                failure = withKeyCheck(failure, target, self);
                // A node that refuses the key is running.
                boolean alive = now - since >= expiryNanos || failure.cause() == DialCause.GENERATED_KEY;
                found.add(describe(failure, self, target, alive, view));
                if (alive) {
                    lasting.add(failure.format());
                    failingPeers.add(target.id());
                }
                // Only another dial shows that the problem is solved.
                transport.redial(target);
            }
        }
        publish(lasting, others);
        List<LinkProblem> reported = new ArrayList<>();
        for (Node dialler : others) {
            findReport(dialler, self).ifPresent(failure -> {
                reported.add(describe(failure, dialler, self, true, view));
                failingPeers.add(dialler.id());
            });
        }
        reported.stream().findFirst().ifPresent(found::add);
        if (isolated || !reported.isEmpty()) {
            // A node without calls dials only a few peers. If only its port is closed, these links carry their calls.
            others.forEach(transport::redial);
        }
        updateIsolation(self, others, failingPeers);
        logChanges(found, view);
        problems = List.copyOf(found);
    }

    private Optional<FailedDial> findReport(Node dialler, Node target) {
        return reports.of(dialler).stream()
                .flatMap(line -> FailedDial.parse(line).stream())
                .filter(failure -> failure.target().equals(target.incarnation()))
                .findFirst();
    }

    /**
     * Requires a majority, so that the reports of isolated nodes do not mark the healthy ones. Only links end the isolation, because a
     * report also ends when its author stops or loses the store, which is just when an election follows.
     *
     * @param failingPeers the ids of the peers to which or from which the dials keep failing
     */
    private void updateIsolation(Node self, List<Node> others, Set<String> failingPeers) {
        List<Node> peers = others.stream().filter(Node::acceptsLinks).toList();
        List<Node> unlinked =
                peers.stream().filter(peer -> !transport.hasLink(peer)).toList();
        List<Node> cutOff = unlinked.stream()
                .filter(peer -> failingPeers.contains(peer.id()))
                .toList();
        // Marking both halves would let the election choose a node of the half that was isolated first.
        boolean otherHalfIsMarked = cutOff.size() * 2 == peers.size() + 1
                && cutOff.stream().allMatch(peer -> peer.marks().backingOff());
        if (!isolated && cutOff.size() >= 2 && cutOff.size() * 2 > peers.size() && !otherHalfIsMarked) {
            isolated = true;
            log.info(
                    "Node {} has no link to {}. Until its links work, it is elected only as the last resort",
                    self.id(),
                    cutOff.stream().map(Node::id).toList());
        } else if (isolated && !peers.isEmpty() && unlinked.size() * 2 <= peers.size()) {
            isolated = false;
            log.info("Node {} has links again, and is no longer the last resort in elections", self.id());
        }
    }

    private static List<Node> othersInRingOrder(ClusterView view) {
        return view.otherMembers()
                .filter(node -> node.state() != NodeState.DRAINING)
                .sorted(view.ringOrder())
                .toList();
    }

    private void publish(List<String> failures, List<Node> others) {
        List<String> lines = new ArrayList<>(failures.subList(0, Math.min(failures.size(), MAX_PUBLISHED)));
        others.stream()
                .filter(transport.acceptor()::hasRefusedKeyOf)
                .forEach(dialler -> lines.add(REFUSED_KEY + dialler.incarnation()));
        reports.publish(cluster.view().self(), lines);
    }

    /** Every invalid greeting gets the same refusal, so only the target's report shows that the key was the reason. */
    private FailedDial withKeyCheck(FailedDial failure, Node target, Node self) {
        return failure.cause() == DialCause.FORBIDDEN && reports.of(target).contains(REFUSED_KEY + self.incarnation())
                ? new FailedDial(
                        failure.target(),
                        generatedKey ? DialCause.GENERATED_KEY : DialCause.WRONG_KEY,
                        failure.reachedBefore(),
                        "the nodes have different cluster keys")
                : failure;
    }

    private LinkProblem describe(FailedDial failure, Node dialler, Node target, boolean alive, ClusterView view) {
        String remedy = remedy(failure, dialler, target, view);
        if (!failure.reachedBefore()
                && !failure.cause().isAboutKey()
                && transport.links().isEmpty()) {
            remedy += ". No link of this node works in either direction. If the platform allows no traffic between"
                    + " instances, set ha.link.enabled=false on all nodes";
        }
        return new LinkProblem(
                target.id(),
                "from " + dialler.id() + " at " + target.linkAddress() + ": " + failure.error(),
                remedy,
                alive
                        ? Certainty.ALIVE
                        : failure.reachedBefore() ? Certainty.PROBABLY_FAILED : Certainty.PROBABLY_ALIVE,
                failure.cause() == DialCause.GENERATED_KEY
                        && dialler.isSameProcessAs(view.self())
                        && !dialler.acceptsLinks());
    }

    private static String remedy(FailedDial failure, Node dialler, Node target, ClusterView view) {
        if (failure.reachedBefore() && failure.cause().occursAtCorrectAddress()) {
            return "This address worked before. Check the network, firewalls and proxies between the nodes, and that "
                    + target.id() + " responds";
        }
        String sharing = view.members().stream()
                .filter(node -> node.linkAddress().equals(target.linkAddress()) && !node.isSameProcessAs(target))
                .map(Node::id)
                .limit(MAX_PUBLISHED)
                .collect(Collectors.joining(", "));
        if (!sharing.isEmpty() && !failure.cause().isAboutKey()) {
            return "The same address is announced by " + sharing
                    + ". Set ha.node.host and ha.link.announced-port on each node to"
                    + " an address that leads only to that node, and not to a load balancer";
        }
        return failure.cause().remedy(target.id(), dialler.id());
    }

    private void logChanges(List<LinkProblem> found, ClusterView view) {
        for (LinkProblem problem : found) {
            if (problem.certainty() == Certainty.ALIVE
                    && warnings.allows(problem.nodeId(), problem.remedy(), reports.nanoTime())) {
                log.warn(
                        "Node {} is running but cannot be reached {}. Calls to the node fail or go to other nodes, unless"
                                + " the node itself has opened a link. {}",
                        problem.nodeId(),
                        problem.text(),
                        problem.remedy());
            }
        }
        Set<String> unreachable = found.stream().map(LinkProblem::nodeId).collect(Collectors.toSet());
        for (LinkProblem former : problems) {
            if (former.certainty() == Certainty.ALIVE && !unreachable.contains(former.nodeId())) {
                warnings.reset(former.nodeId());
                if (view.members().stream().anyMatch(node -> node.id().equals(former.nodeId()))) {
                    log.info("Connections to node {} no longer fail", former.nodeId());
                }
            }
        }
    }
}
