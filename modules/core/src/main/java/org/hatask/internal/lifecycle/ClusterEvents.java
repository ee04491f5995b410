package org.hatask.internal.lifecycle;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.hatask.MasterElectedEvent;
import org.hatask.MasterGainedEvent;
import org.hatask.MasterLostEvent;
import org.hatask.NodeHealthChangedEvent;
import org.hatask.NodeJoinedEvent;
import org.hatask.NodeLeftEvent;
import org.hatask.PartitionsGainedEvent;
import org.hatask.PartitionsLostEvent;
import org.hatask.internal.cluster.ClusterListener;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.MastershipListener;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.coordination.CoordinationProblems;
import org.hatask.internal.coordination.Loop;
import org.hatask.internal.failure.NodeCondition;
import org.hatask.internal.failure.SickTask;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.springframework.context.ApplicationEventPublisher;

/**
 * Tells the application and the log what changes in the cluster. Called on the one thread that notifies, so events are
 * published in order; a listener that hangs or fails keeps nothing of the engine from going on.
 */
public final class ClusterEvents
        implements ClusterListener, MastershipListener, GroupRole.PartitionOwnershipListener, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(ClusterEvents.class);

    private static final int MAX_LISTED_PARTITIONS = 8;

    private final String clusterName;
    private final ApplicationEvents application;

    /** The mastership of this node, or null; another object each time that it is gained. */
    private volatile @Nullable GainedEventDelivery mastership;

    private static final class GainedEventDelivery {
        /** Whether the application was told. Belongs to the thread of its events. */
        private boolean delivered;
    }

    /**
     * @param loop of the node
     * @param problems where operators see listeners that hang or fail
     */
    public ClusterEvents(
            String clusterName, ApplicationEventPublisher publisher, Loop loop, CoordinationProblems problems) {
        this.clusterName = clusterName;
        this.application = new ApplicationEvents(publisher, loop, problems);
    }

    @Override
    public void viewChanged(ClusterView before, ClusterView after) {
        for (Node node : missing(before.members(), after.members())) {
            log.info("Node {} left cluster '{}'", node, clusterName);
            publish(new NodeLeftEvent(LocalCluster.toHaNode(before, node)));
        }
        for (Node node : missing(after.members(), before.members())) {
            log.info("Node {} joined cluster '{}'", node, clusterName);
            publish(new NodeJoinedEvent(LocalCluster.toHaNode(after, node)));
        }
        for (Node node : after.members()) {
            boolean drained = after.commands().isDrained(node.id());
            if (drained != before.commands().isDrained(node.id())) {
                log.info("Node {} of cluster '{}' was {}", node.id(), clusterName, drained ? "drained" : "resumed");
            }
        }
        Master master = after.master();
        if (master != null && !master.equals(before.master())) {
            log.info(
                    "Node {} is master of cluster '{}' in epoch {}: {}",
                    master.nodeId(),
                    clusterName,
                    master.epoch(),
                    master.cause());
            publish(new MasterElectedEvent(master.nodeId(), master.epoch(), master.since(), master.cause()));
        } else if (master == null && before.master() != null) {
            log.info(
                    "Cluster '{}' has no master since {} of epoch {} is gone",
                    clusterName,
                    before.master().nodeId(),
                    before.master().epoch());
        }
    }

    /** The processes of {@code nodes} that are not among {@code others}. */
    private static List<Node> missing(List<Node> nodes, List<Node> others) {
        return nodes.stream()
                .filter(node -> others.stream().noneMatch(node::isSameProcessAs))
                .toList();
    }

    @Override
    public void onGained(long epoch) {
        log.info("This node is master of cluster '{}' in epoch {}", clusterName, epoch);
        GainedEventDelivery gained = new GainedEventDelivery();
        mastership = gained;
        application.publish(new MasterGainedEvent(epoch), () -> {
            gained.delivered = mastership == gained; // Else its end would be waited for by whatever it starts.
            return gained.delivered;
        });
    }

    @Override
    public void onLost(long epoch, String cause) {
        log.info("This node is no longer master of cluster '{}', epoch {}: {}", clusterName, epoch, cause);
        GainedEventDelivery lost = mastership;
        mastership = null;
        application.publish(new MasterLostEvent(epoch, cause), () -> lost != null && lost.delivered);
    }

    @Override
    public void onPartitionsGained(Map<Partition, Long> epochs, String cause) {
        log.info("This node is master of {} in cluster '{}': {}", describe(epochs.keySet()), clusterName, cause);
        publish(new PartitionsGainedEvent(byName(epochs), cause));
    }

    @Override
    public void onPartitionsLost(Map<Partition, Long> epochs, String cause) {
        log.info(
                "This node is no longer master of {} in cluster '{}': {}",
                describe(epochs.keySet()),
                clusterName,
                cause);
        publish(new PartitionsLostEvent(byName(epochs), cause));
    }

    private static Map<String, Long> byName(Map<Partition, Long> epochs) {
        Map<String, Long> byName = new TreeMap<>();
        epochs.forEach((partition, epoch) -> byName.put(partition.toString(), epoch));
        return Collections.unmodifiableMap(byName);
    }

    /** Such as "accounts/3, accounts/8, imports/0"; or how many they are. */
    private static String describe(Set<Partition> partitions) {
        return partitions.size() > MAX_LISTED_PARTITIONS
                ? partitions.size() + " partitions"
                : partitions.stream().map(Partition::toString).sorted().collect(Collectors.joining(", "));
    }

    /** This node, with its view of the cluster, thinks otherwise of a node than before. */
    public void healthChanged(ClusterView view, Node node, NodeCondition before, NodeCondition after) {
        String reason = after.reason() == null ? "it is well" : after.reason();
        log.atLevel(isUnhealthy(after.status()) && !isUnhealthy(before.status()) ? Level.WARN : Level.INFO)
                .log(
                        "Node {} of cluster '{}' is {} (was {}): {}",
                        node.id(),
                        clusterName,
                        after.status(),
                        before.status(),
                        reason);
        publish(new NodeHealthChangedEvent(
                LocalCluster.toHaNode(view, node), before.status(), after.status(), reason, after.since()));
    }

    private static boolean isUnhealthy(NodeHealthChangedEvent.Status status) {
        return switch (status) {
            case UNREACHABLE, SICK, SUSPECT -> true;
            case UP, RAMPING, PROBING -> false;
        };
    }

    /** So many nodes look sick that none is left out any more, or that is over. */
    public void panicChanged(boolean panic, int sick, int living) {
        if (panic) {
            log.warn(
                    "{} of {} nodes of cluster '{}' look sick to this node: it distrusts its judgement and uses them all",
                    sick,
                    living,
                    clusterName);
        } else {
            log.info("This node trusts its judgement of the nodes of cluster '{}' again", clusterName);
        }
    }

    /** A task is overdue wherever it runs. */
    public void sickTaskDetected(SickTask task) {
        log.warn(
                "Task {} is overdue on nodes {} of cluster '{}': the task is to blame, no further node is left out for it",
                task.task(),
                task.nodes(),
                clusterName);
    }

    /** For what the log knows already. */
    public void publish(Object event) {
        application.publish(event);
    }

    @Override
    public void close() {
        application.close();
    }
}
