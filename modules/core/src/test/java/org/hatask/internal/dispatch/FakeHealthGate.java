package org.hatask.internal.dispatch;

import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.health.BreakerStatus;
import org.hatask.internal.health.NodeCondition;
import org.hatask.internal.health.NodeHealthGate;
import org.hatask.internal.health.SlotUse;
import org.hatask.internal.health.Slowness;
import org.jspecify.annotations.Nullable;

/** Treats all nodes as healthy except those that a test names, and records all notifications. */
public final class FakeHealthGate implements NodeHealthGate {

    public final Set<String> unreachable = new HashSet<>();
    final Set<String> unhealthy = new HashSet<>();
    final Set<String> denying = new HashSet<>();
    final List<String> rejectingNodes = new CopyOnWriteArrayList<>();
    final List<String> events = new CopyOnWriteArrayList<>();

    @Override
    public List<Node> admitNodes(List<Node> nodes) {
        return nodes.stream().filter(node -> !unhealthy.contains(node.id())).toList();
    }

    @Override
    public List<Node> preferReachable(List<Node> nodes) {
        List<Node> reachable =
                nodes.stream().filter(node -> !unreachable.contains(node.id())).toList();
        return reachable.isEmpty() ? nodes : reachable;
    }

    @Override
    public boolean isFull(Node node, String task) {
        return false;
    }

    @Override
    public void onRejection(Node node, String task, long now) {
        rejectingNodes.add(node.id());
    }

    @Override
    public NodeCondition condition(Node node) {
        if (unreachable.contains(node.id())) {
            return new NodeCondition(BreakerStatus.UNREACHABLE, "a test says so", Instant.EPOCH);
        }
        return unhealthy.contains(node.id())
                ? new NodeCondition(BreakerStatus.SICK, "a test says so", Instant.EPOCH)
                : new NodeCondition(BreakerStatus.UP, null, Instant.EPOCH);
    }

    @Override
    public @Nullable Slowness slowness(Node node) {
        return null;
    }

    @Override
    public @Nullable AttemptPermit startAttempt(
            Node node, Attempt attempt, @Nullable SlotUse slotUse, boolean anyway, long now) {
        if (!anyway && denying.contains(node.id())) {
            return null;
        }
        events.add("begin " + node.id());
        return new AttemptPermit() {
            @Override
            public void complete(Outcome outcome, long now) {
                events.add("ended " + node.id() + " " + outcome.getClass().getSimpleName());
            }

            @Override
            public void abandon() {
                events.add("abandoned " + node.id());
            }
        };
    }
}
