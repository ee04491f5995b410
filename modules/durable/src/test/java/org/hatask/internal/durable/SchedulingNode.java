package org.hatask.internal.durable;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.hatask.ScheduleMissedEvent;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskRegistry;
import org.hatask.internal.execute.Tasks;

/** The parts of a node that handle schedules, without threads. */
final class SchedulingNode {

    static final Duration LEASE = Duration.ofSeconds(15);

    final TaskRegistry registry;
    final Schedules schedules;
    final DeclaredSchedules declared;
    final String worker;
    private final TaskStore store;
    private final AtomicInteger lastId = new AtomicInteger();

    SchedulingNode(
            TaskStore store, ClusterState cluster, Consumer<ScheduleMissedEvent> missed, TaskDefinition... tasks) {
        this.store = store;
        worker = cluster.view().self().incarnation() + ".1";
        registry = new TaskRegistry(List.of(tasks));
        schedules = new Schedules(
                store,
                registry,
                cluster,
                Tasks.CODEC,
                () -> worker + "-" + lastId.incrementAndGet(),
                LEASE,
                this::change,
                missed);
        declared = new DeclaredSchedules(store, registry, cluster, schedules, this::change, true);
    }

    /** Registers the worker and runs the first round. */
    SchedulingNode start() {
        store.register(worker, LEASE);
        declared.reconcile();
        return this;
    }

    void stop() {
        store.release(worker);
    }

    private Optional<TaskRecord> change(String id, UnaryOperator<TaskRecord> step) {
        try {
            return store.find(List.of(id)).stream()
                    .map(step)
                    .filter(changed -> store.replace(List.of(changed)).get(0))
                    .findFirst();
        } catch (IllegalTransitionException e) {
            return Optional.empty();
        }
    }
}
