package org.hatask.internal.dispatch;

import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.hatask.NodeHealthChangedEvent.Status;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.Attempt;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.failure.NodeCondition;
import org.hatask.internal.failure.NodeHealthGate;
import org.jspecify.annotations.Nullable;

/** Nodes are fit but for those that a test names; everything it is told is written down. */
public final class FakeFitness implements NodeHealthGate {

    final Set<String> unfit = new HashSet<>();
    final Set<String> denying = new HashSet<>();
    final Set<String> barred = new HashSet<>();
    final List<String> told = new CopyOnWriteArrayList<>();

    @Override
    public List<Node> withoutForcedOpen(List<Node> nodes) {
        return nodes.stream().filter(node -> !barred.contains(node.id())).toList();
    }

    @Override
    public List<Node> admitNodes(List<Node> nodes) {
        return nodes.stream().filter(node -> !unfit.contains(node.id())).toList();
    }

    @Override
    public List<Node> availableNodes(List<Node> nodes) {
        return admitNodes(nodes);
    }

    @Override
    public List<Node> fallbackNodes(List<Node> nodes) {
        return nodes;
    }

    @Override
    public NodeCondition condition(Node node) {
        return unfit.contains(node.id())
                ? new NodeCondition(Status.SICK, "a test says so", Instant.EPOCH)
                : new NodeCondition(Status.UP, null, Instant.EPOCH);
    }

    @Override
    public @Nullable AttemptPermit startAttempt(Node node, Attempt attempt, boolean anyway, long now) {
        if (!anyway && denying.contains(node.id())) {
            return null;
        }
        told.add("begin " + node.id());
        return new AttemptPermit() {
            @Override
            public void complete(Outcome outcome, long now) {
                told.add("ended " + node.id() + " " + outcome.getClass().getSimpleName());
            }

            @Override
            public void abandon() {
                told.add("abandoned " + node.id());
            }
        };
    }
}
