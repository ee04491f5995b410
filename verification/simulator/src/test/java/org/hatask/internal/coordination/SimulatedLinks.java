package org.hatask.internal.coordination;

import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.link.LinkTransport.PeerWatcher;
import org.jspecify.annotations.Nullable;

/** What nodes see of each other by connecting: a process that answers, one that does not, or nobody. */
final class SimulatedLinks {

    private static final Duration REDIAL = Duration.ofSeconds(1);

    private final Simulation simulation;

    /** Ids of nodes that announce a wrong address, at which everybody is refused. */
    private final Set<String> unreachable;

    private final Set<String> dead = new HashSet<>();
    private final Map<SimulatedNode, Map<String, Attended>> attended = new LinkedHashMap<>();

    private static final class Attended {
        private final Node target;
        private final PeerWatcher attendant;
        private boolean linked;

        Attended(Node target, PeerWatcher attendant) {
            this.target = target;
            this.attendant = attendant;
        }
    }

    SimulatedLinks(Simulation simulation, Set<String> unreachable) {
        this.simulation = simulation;
        this.unreachable = unreachable;
    }

    void attend(SimulatedNode who, Collection<Node> targets, PeerWatcher attendant) {
        Map<String, Attended> now = attended.computeIfAbsent(who, any -> new TreeMap<>());
        now.keySet().retainAll(targets.stream().map(Node::incarnation).collect(Collectors.toSet()));
        for (Node target : targets) {
            if (!now.containsKey(target.incarnation())) {
                Attended added = new Attended(target, attendant);
                now.put(target.incarnation(), added);
                dial(who, added);
            }
        }
    }

    private @Nullable Attended attended(SimulatedNode who, Node target) {
        return attended.getOrDefault(who, Map.of()).get(target.incarnation());
    }

    boolean isLinked(SimulatedNode who, Node target) {
        Attended current = attended(who, target);
        return current != null && current.linked;
    }

    /** Its links close, and whoever had one dials again. */
    void died(SimulatedNode node) {
        dead.add(node.node.incarnation());
        attended.remove(node);
        attended.keySet().forEach(who -> {
            Attended current = attended(who, node.node);
            if (current != null && current.linked) {
                current.linked = false;
                dial(who, current);
            }
        });
    }

    private void dial(SimulatedNode who, Attended current) {
        simulation.after(
                simulation.between(Duration.ofMillis(1), Duration.ofMillis(40)),
                () -> who.process.reach(() -> {
                    if (attended(who, current.target) != current || current.linked) {
                        return;
                    }
                    if (unreachable.contains(current.target.id()) || dead.contains(current.target.incarnation())) {
                        current.attendant.onConnectionRefused(current.target);
                        simulation.after(REDIAL, () -> dial(who, current));
                    } else {
                        current.linked = true;
                        current.attendant.onConnected(current.target);
                    }
                }));
    }
}
