package org.hatask.internal.durable.worker;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.hatask.HaTask;
import org.hatask.NodeLoss;
import org.hatask.StoreUnavailableException;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.coordination.SimulatedProcess;
import org.hatask.internal.coordination.Simulation;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.DurableStore;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.schedule.TestScheduler;
import org.hatask.internal.execute.Tasks;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.annotation.Scheduled;

/**
 * A schedule of a simulated cluster that is due every second. Each scheduled time must get one run, or be covered by a catch-up run. With
 * {@code onNodeLoss = RERUN} a run is repeated until the run succeeds or is parked. With {@code FAIL} no run is repeated. A run overlaps
 * a later one only while its node is cut off and has no lease. The nodes have several versions. Leases, supervisors and schedulers are
 * real. The tables and the threads of a node are simulated.
 */
public final class SimulatedSchedule {

    private static final Duration LEASE = Duration.ofSeconds(15);
    private static final Duration LONGEST_RUN = Duration.ofSeconds(12);

    /** Covers the detection of a dead node, the expiry of its lease, and the duration of the next run. */
    private static final Duration LONGEST_GAP = Duration.ofSeconds(40);

    /** Two versions of an application, which declare the same times in different ways. */
    static class Jobs {

        @Scheduled(cron = "* * * * * *", zone = "UTC")
        @HaTask(name = "job")
        public void job() {}

        @Scheduled(cron = "*/1 * * * * *", zone = "UTC")
        @HaTask(name = "job")
        public void again() {}
    }

    private static final List<TaskDefinition> VERSIONS =
            List.of(Tasks.of(Jobs.class, "job"), Tasks.of(Jobs.class, "again"));

    private final Simulation simulation;
    private final Consumer<String> violations;
    private final Consumer<String> eventLog;
    private final SimulatedTaskStore database;
    private final DurableStore store;
    private final NodeLoss onNodeLoss;
    private final List<Worker> workers = new ArrayList<>();

    /** The first scheduled time that no run has covered yet. */
    private @Nullable Instant expected;

    /** The scheduled time of the last run, until that run has succeeded. */
    private @Nullable Instant unfinished;

    private long failedRuns;
    private String lastRunId = "";
    private int started;

    /**
     * @param violations receives the description of each violated rule
     * @param eventLog receives the events for the failure message
     */
    public SimulatedSchedule(Simulation simulation, Consumer<String> violations, Consumer<String> eventLog) {
        this.simulation = simulation;
        this.violations = violations;
        this.eventLog = eventLog;
        this.onNodeLoss = simulation.chance(0.5) ? NodeLoss.RERUN : NodeLoss.FAIL;
        InstantSource time = () -> Instant.EPOCH.plusNanos(simulation.now());
        this.database = new SimulatedTaskStore(time);
        this.store = database.connect(() -> true);
    }

    /** Adds a worker for the node of this process. */
    public void start(SimulatedProcess process, ClusterState cluster) {
        workers.removeIf(worker -> worker.process.isDead());
        Worker worker = new Worker(process, cluster);
        workers.add(worker);
        worker.start();
    }

    /** Disconnects the process from the task store, or reconnects the process. */
    public void cutOff(SimulatedProcess process, boolean now) {
        workers.stream().filter(worker -> worker.process == process).forEach(worker -> worker.isCutOff = now);
    }

    /** Checks that the schedule is running after a quiet period. Returns the problem, or null. */
    public @Nullable String checkRecovery() {
        return expected == null || (expected.isBefore(store.now().minus(LONGEST_GAP)) && !hasWaitedAfterSecondLoss())
                ? "the schedule has not run since " + expected + ", and it is " + store.now()
                : null;
    }

    /** Such a run is due a minute after the loss, and the gap counts from then. */
    private boolean hasWaitedAfterSecondLoss() {
        Instant since = store.now().minus(LONGEST_GAP).minusSeconds(60);
        return store.find(List.of(lastRunId)).stream()
                .flatMap(run -> run.attempts().stream())
                .filter(attempt -> attempt.end() == TaskAttempt.End.LOST)
                .skip(1)
                .anyMatch(attempt -> attempt.endedAt().isAfter(since));
    }

    private void onRunStarted(Worker worker, TaskRecord run) {
        lastRunId = run.id();
        Instant planned = run.schedule().scheduledFor();
        eventLog.accept(worker + " starts the run planned for " + planned);
        if (run.attempt() > 1) {
            if (onNodeLoss == NodeLoss.FAIL || !planned.equals(unfinished)) {
                violations.accept(worker + " repeats the run for " + planned);
            }
            return;
        }
        long failed = worker.scheduler.failedRuns(run.task());
        if (unfinished != null && failed == failedRuns) {
            violations.accept("the run for " + unfinished + " neither succeeded nor counts as failed");
        }
        unfinished = planned;
        failedRuns = failed;
        if (expected != null && !planned.equals(expected)) {
            violations.accept(worker + " starts the run planned for " + planned + ", but the next scheduled time was "
                    + expected);
        }
        expected = run.startedAt().truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
    }

    /** The durable task worker of one node. */
    private final class Worker {

        private final SimulatedProcess process;
        private final ClusterState cluster;
        private boolean isCutOff;
        private final DurableStore workerStore = database.connect(() -> !isCutOff);
        private final WorkerLease lease;
        private final TaskSupervisor supervisor;
        private final TaskDefinition job;
        private final TestScheduler scheduler;

        /** The running task. */
        private @Nullable TaskRecord run;

        private int ticks;

        Worker(SimulatedProcess process, ClusterState cluster) {
            this.process = process;
            this.cluster = cluster;
            Node self = cluster.view().self();
            lease = new WorkerLease(
                    workerStore,
                    new TaskStoreMonitor(process.clock()),
                    self,
                    LEASE,
                    process::nanoTime,
                    this::checkLease);
            supervisor = new TaskSupervisor(
                    workerStore,
                    EngineInternals.writer(workerStore),
                    lease,
                    process::nanoTime,
                    event -> {},
                    () -> {},
                    task -> false);
            job = VERSIONS.get(started++ % VERSIONS.size());
            scheduler = new TestScheduler(workerStore, cluster, event -> {}, job);
        }

        void start() {
            cluster.addListener(supervisor);
            tick();
        }

        private void tick() {
            if (ticks++ % 3 == 0 || !lease.isHeld()) {
                lease.renew();
            }
            checkLease();
            try {
                supervisor.supervise();
                scheduler.runRound();
                claim();
            } catch (StoreUnavailableException e) {
                // The next tick retries.
            }
            later(Duration.ofSeconds(1), this::tick);
        }

        private void later(Duration delay, Runnable action) {
            simulation.after(delay, () -> process.deliver(action));
        }

        /** Stops a run whose worker has ended, for example after a pause, as {@link ClaimLoop} does. */
        private void checkLease() {
            TaskRecord held = run;
            if (held == null) {
                return;
            }

            if (lease.hasEnded(held.lease().worker())) {
                eventLog.accept(this + " stops its run");
                run = null;
                write(held, false);
                return;
            }
            if (isCutOff && !lease.isHeld()) {
                return;
            }
            workers.stream()
                    .filter(other -> other.process.isRunning() && other.run != null)
                    .filter(other -> other.run.startedAt().isAfter(held.startedAt()))
                    .forEach(other -> violations.accept("the run of " + this + " goes on beside that of " + other));
        }

        private void claim() {
            ClusterView view = cluster.view();
            String worker = lease.worker();
            if (run != null || worker == null || view.self().state() == NodeState.DRAINING) {
                return;
            }
            Set<String> others = view.members().stream()
                    .filter(node -> !node.isSameProcessAs(view.self()) && node.canReceiveTasks())
                    .map(Node::id)
                    .collect(Collectors.toSet());
            ClaimRequest request = new ClaimRequest(
                    new Lease(worker, view.self().id()),
                    Map.of(job.name(), new ClaimRequest.Claimable(0, others, onNodeLoss, false, false)),
                    Set.of(),
                    1,
                    false,
                    List.of(),
                    null,
                    Integer.MAX_VALUE);
            for (TaskRecord claimed : workerStore.claim(request)) {
                onRunStarted(this, claimed);
                run = claimed;
                Duration most = simulation.chance(0.1) ? LONGEST_RUN : Duration.ofMillis(1500);
                later(simulation.between(Duration.ZERO, most), () -> finish(claimed));
            }
        }

        private void finish(TaskRecord ended) {
            if (run == ended) {
                run = null;
                write(ended, true);
            }
        }

        private void write(TaskRecord ended, boolean succeeded) {
            try {
                UnaryOperator<TaskRecord> step = kept -> succeeded
                        ? Transitions.markSucceeded(kept, store.now(), "null")
                        : Transitions.markInterrupted(kept, store.now(), "lease expired");
                boolean written = workerStore
                        .change(ended.id(), kept -> kept.hasClaimOf(ended) ? step.apply(kept) : kept)
                        .isPresent();
                if (succeeded && written) {
                    unfinished = null;
                }
            } catch (StoreUnavailableException e) {
                later(Duration.ofMillis(500), () -> write(ended, succeeded));
            }
        }

        @Override
        public String toString() {
            return cluster.view().self().id();
        }
    }
}
