package org.hatask.internal.node;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.hatask.HaNode;
import org.hatask.NodeHealthChangedEvent;
import org.hatask.NodeHealthChangedEvent.Status;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.health.NodeCondition;
import org.hatask.internal.health.NodeHealthGate;
import org.hatask.internal.health.Slowness;
import org.hatask.internal.health.VisibleMark;
import org.hatask.internal.lifecycle.ClusterEvents;
import org.hatask.internal.lifecycle.LocalCluster;
import org.hatask.internal.value.Events;

/**
 * Derives each {@link NodeHealthChangedEvent} from the circuit breaker, the marks and the speed of a member. They have
 * the same order as in the status. The monitor of the {@link MarkPublisher} guards the state.
 */
final class HealthEvents {

    private final NodeHealthGate breakers;
    private final ClusterEvents events;

    /** By incarnation. */
    private final Map<String, Status> published = new HashMap<>();

    HealthEvents(NodeHealthGate breakers, ClusterEvents events) {
        this.breakers = breakers;
        this.events = events;
    }

    /** @param marks the marks that the status shows, by incarnation */
    void publishChanges(ClusterView view, Map<String, List<VisibleMark>> marks) {
        published
                .keySet()
                .retainAll(view.members().stream().map(Node::incarnation).toList());
        for (Node node : view.members()) {
            NodeCondition condition = breakers.condition(node);
            String reason = String.valueOf(condition.reason());
            switch (condition.status()) {
                case UNREACHABLE -> update(view, node, Status.UNREACHABLE, reason);
                case SICK, PROBING -> update(view, node, Status.UNHEALTHY, reason);
                case UP ->
                    marks.getOrDefault(node.incarnation(), List.of()).stream()
                            .filter(mark -> mark.kind() != VisibleMark.Kind.STARTING)
                            .findFirst()
                            .ifPresentOrElse(
                                    mark -> update(view, node, Status.UNHEALTHY, mark.reason()),
                                    () -> updateBySpeed(view, node));
            }
        }
    }

    private void updateBySpeed(ClusterView view, Node node) {
        Slowness slowness = breakers.slowness(node);
        if (slowness != null && slowness.isReported()) {
            update(view, node, Status.UNHEALTHY, slowness.reason());
        } else {
            update(view, node, Status.UP, "the node has no known fault");
        }
    }

    private void update(ClusterView view, Node node, Status after, String reason) {
        Status before = Objects.requireNonNullElse(published.put(node.incarnation(), after), Status.UP);
        if (after != before) {
            HaNode member = LocalCluster.toHaNode(view, node);
            events.publish(new Events.NodeHealthChanged(member, before, after, reason, Instant.now()));
        }
    }
}
