package org.hatask.internal.durable.schedule;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.hatask.HaEvent;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.context.NoContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.DurableStore;
import org.hatask.internal.execute.Tasks;

/** The parts of a node that handle stored schedules, without threads. */
public final class TestScheduler {

    static final Duration LEASE = Duration.ofSeconds(15);

    final TaskRegistry registry;
    public final Schedules schedules;
    final Scheduler scheduler;
    final DeclaredSchedules declared;
    final String worker;
    int requestedPolls;
    private final String incarnation;
    private final DurableStore store;
    private int lastId;

    public TestScheduler(DurableStore store, ClusterState cluster, Consumer<HaEvent> events, TaskDefinition... tasks) {
        this.store = store;
        incarnation = cluster.view().self().incarnation();
        worker = incarnation + ".1";
        registry = new TaskRegistry(List.of(tasks));
        SchedulingNode node = new SchedulingNode(
                cluster,
                registry,
                Tasks.CODEC,
                new NoContext(),
                List.of(tasks),
                () -> worker + "-" + ++lastId,
                run -> {},
                events);
        declared = new DeclaredSchedules(store, store.schedules(), node, (task, continueWith) -> true);
        scheduler = new Scheduler(store, store.schedules(), node, declared);
        schedules = new Schedules(store, store.schedules(), node, scheduler, () -> requestedPolls++);
    }

    /** Registers the worker and declares the schedules. */
    TestScheduler start() {
        store.workers().register(worker, "n1", incarnation, LEASE);
        declared.reconcile();
        return this;
    }

    void stop() {
        store.workers().release(worker);
    }

    /** Does the periodic work once. */
    public void runRound() {
        declared.reconcile();
        scheduler.poll(List.of());
    }

    /** Returns the number of failed runs of a declared schedule. */
    public long failedRuns(String task) {
        return store.schedules()
                .find(Schedule.Identity.declared(task))
                .orElseThrow()
                .history()
                .totals()
                .failed();
    }
}
