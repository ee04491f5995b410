package org.hatask.internal.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.List;
import org.hatask.Role;
import org.hatask.internal.balance.RoleRouter;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.node.Engine;

/**
 * The gauge for autoscalers. The <em>demand</em> of a task is the number of nodes that its work on this node needs. The tasks of a node
 * run side by side, so a cluster needs the sum of the highest demand of each node.
 */
public record DemandMeters(Engine engine, DurableMeters durable) implements MeterBinder {

    /** Only a claim shows how many waiting tasks their keys and rates allow. So the cluster grows by this factor until slots stay free. */
    private static final double GROWTH = 1.5;

    /** Starts or keeps one node for waiting work. The value is small, because every node may report it. */
    private static final double FIRST_NODE = 0.001;

    @Override
    public void bindTo(MeterRegistry registry) {
        Meters<DemandMeters> meters = new Meters<>(registry, this);
        engine.whenTasksAreKnown(tasks -> tasks.all().stream()
                .filter(task -> task.placement().role() != Role.ALL)
                .forEach(task -> meters.withTag("task", task.name())
                        .withTag("role", Meters.tag(task.placement().role()))
                        .gauge(
                                "ha.task.demand",
                                "Nodes that the task's work on this node needs",
                                source -> source.demand(task))));
    }

    private double demand(TaskDefinition task) {
        boolean hasBacklog = task.isStored() && durable.hasBacklog(task.name());
        int waitingCalls = task.isDurable() ? 0 : engine.dispatcher().waitingCalls(task);
        double growth = task.placement().hasChoiceOfNodes() ? GROWTH : 1;
        double stored = task.isStored() ? durable.load(task.name(), hasBacklog) * (hasBacklog ? growth : 1) : 0;
        double direct = task.isDurable() ? 0 : engine.executor().load(task.name());
        // A call that waits for the master, or for the node of its key, cannot simply use another node.
        double demand = Math.max(stored, task.placement().takesAnyNode() ? direct : Math.min(direct, growth));
        return hasBacklog || waitingCalls > 0 ? withWaitingWork(demand, task, waitingCalls) : demand;
    }

    private double withWaitingWork(double demand, TaskDefinition task, int waitingCalls) {
        ClusterView view = engine.cluster().state().view();
        List<Node> candidates = RoleRouter.candidates(view, task, Partition.CLUSTER);
        int slots =
                candidates.stream().mapToInt(node -> node.slotsOf(task.name())).reduce(0, Math::max);
        boolean needsNode = candidates.isEmpty() || candidates.stream().anyMatch(view.self()::isSameProcessAs);
        return Math.max(demand + (slots == 0 ? 0 : (double) waitingCalls / slots), needsNode ? FIRST_NODE : 0);
    }
}
