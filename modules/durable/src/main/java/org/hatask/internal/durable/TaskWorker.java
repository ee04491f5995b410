package org.hatask.internal.durable;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskRegistry;
import org.hatask.internal.supervision.GuardedScheduler;
import org.hatask.internal.supervision.Supervised;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;

/**
 * Executes durable tasks on this node. {@link TaskPoller} takes what is due into the {@link ClaimedTasks}, {@link AttemptRunner} brings it to its
 * end, {@link Reconciliation} finds what got lost between the store and the hand; here they are called, each from its thread.
 *
 * <p>What happens when the node dies between two lines: before the task is its own it is nobody's; LEASED, it is given back by a
 * supervisor; once it is RUNNING its method may have been called, and the supervisor goes by {@code onNodeLoss}; and when its end is written
 * it is over.
 */
final class TaskWorker {

    private static final Logger log = LoggerFactory.getLogger(TaskWorker.class);

    /** How often the lease and what is in hand are looked at. */
    private static final Duration TICK = Duration.ofMillis(250);

    private static final Duration RECONCILE = Duration.ofSeconds(1);

    /** What was taken in advance and did not begin in this time is given back: others may be idle. */
    private static final Duration LONGEST_WAIT = Duration.ofMillis(500);

    private final TaskStore store;
    private final StoreWatch watch;
    private final WorkerSettings settings;
    private final LongSupplier nanoTime;
    private final WorkerLease lease;
    private final ClaimedTasks hand;
    private final AttemptRunner runner;
    private final TaskPoller intake;
    private final Reconciliation reconciliation;
    private final ScheduledExecutorService taker = thread("ha-durable-worker-");
    private final ScheduledExecutorService ticks = thread("ha-durable-tick-");
    private final Recurring taking;
    private final Recurring ticking;
    private final AtomicBoolean finished = new AtomicBoolean();

    /**
     * @param insteadOfRunning asked when the record says that a task has begun, and before its method is called: what becomes of it
     *     instead, or null when it is to run
     * @param ended told of tasks that ended here, on the writer's thread
     */
    TaskWorker(
            TaskStore store,
            StoreWatch watch,
            WorkerSettings settings,
            TaskManager.Parts parts,
            TaskRegistry registry,
            Function<TaskRecord, @Nullable UnaryOperator<TaskRecord>> insteadOfRunning,
            LongSupplier nanoTime,
            Consumer<TaskRecord> ended) {
        this.store = store;
        this.watch = watch;
        this.settings = settings;
        this.nanoTime = nanoTime;
        String incarnation = parts.cluster().view().self().incarnation();
        taking = new Recurring(this::take, taker, watch);
        ticking = new Recurring(this::tick, ticks, watch);
        lease = new WorkerLease(store, watch, incarnation, settings.lease(), nanoTime, this::leaseChanged);
        hand = new ClaimedTasks(
                settings.concurrency(),
                task -> registry.find(task).filter(TaskDefinition::isPlanned).isPresent(),
                parts.executor(),
                nanoTime);
        runner = new AttemptRunner(
                store, lease, hand, parts, insteadOfRunning, settings.pollInterval(), nanoTime, ended, this::madeRoom);
        intake = new TaskPoller(store, lease, hand, runner, parts, registry, settings, nanoTime);
        reconciliation = new Reconciliation(store, lease, hand, runner, intake);
    }

    private static ScheduledExecutorService thread(String name) {
        CustomizableThreadFactory threads = new CustomizableThreadFactory(name);
        threads.setDaemon(true);
        return new GuardedScheduler(1, threads);
    }

    void start() {
        lease.start();
        taking.every(settings.pollInterval());
        new Recurring(reconciliation::reconcile, taker, watch).every(RECONCILE);
        ticking.every(TICK);
        store.addListener(taking::soon);
    }

    WorkerLease lease() {
        return lease;
    }

    Supervised supervised() {
        return runner.errors();
    }

    long superseded() {
        return runner.superseded();
    }

    private void leaseChanged() {
        ticking.soon();
        taking.soon();
    }

    /** There may be something to do. */
    void wake() {
        taking.soon();
    }

    private void take() {
        if (intake.claimDue()) {
            taking.soon();
        }
    }

    private void madeRoom(String task) {
        if (intake.leavesSome() && hand.isLow(task)) {
            taking.soon();
        }
    }

    /** Asks nothing of the store, so that it is not late when that does not answer. */
    private void tick() {
        watch.tick();
        dropWithoutLease();
        long now = nanoTime.getAsLong();
        List<ClaimedTask> late = hand.stopWaiting(held -> now - held.takenNanos() > LONGEST_WAIT.toNanos());
        if (!late.isEmpty()) {
            intake.tookTooMany();
            late.forEach(runner::giveBack);
        }
        runner.startMore(); // A thread may have become free of which nobody told.
        runner.writeProgress();
    }

    /**
     * Handles the tasks for which the lease is no longer certain, since other nodes may claim them soon. Waiting tasks are released, and
     * running tasks are interrupted. A task with {@code onNodeLoss = FAIL} starts nowhere else, so it continues; a scheduled run of
     * such a task continues until its next planned time.
     */
    private void dropWithoutLease() {
        hand.stopWaiting(held -> !lease.isHeldBy(held.worker())).forEach(runner::giveBack);
        Duration toStop = TICK.multipliedBy(4);
        for (ClaimedTask held : hand.all()) {
            if (!lease.isHeldBy(held.worker())
                    && held.record()
                            .mayRunElsewhere(held.time(nanoTime.getAsLong()).plus(toStop))) {
                runner.cancel(held, "this node's lease on it could not be renewed");
            }
        }
    }

    /** Takes nothing more, and gives back what has not begun. What runs goes on. */
    void drain() {
        hand.close().forEach(runner::giveBack);
        runner.recordShutdown();
    }

    /** See {@link AttemptRunner#engineFailed}. */
    void engineFailed() {
        runner.engineFailed();
        drain();
    }

    /** See {@link AttemptRunner#recordShutdown}. */
    void recordShutdown() {
        runner.recordShutdown();
    }

    /** Returns whether a task of this name could start on this node now. */
    boolean hasSlot(String task) {
        return hand.places(List.of(task)).getOrDefault(task, 0) > 0;
    }

    /** Interrupts what still runs, and waits until what became of everything in hand is written; the first time only. */
    void finish(Duration atMost) {
        drain();
        long end = nanoTime.getAsLong() + atMost.toNanos();
        hand.all().forEach(held -> runner.cancel(held, "the node stops"));
        if (!finished.compareAndSet(false, true)) {
            return;
        }
        try {
            // What is being taken in this moment is in hand then.
            taker.submit(() -> {}).get(atMost.toNanos(), TimeUnit.NANOSECONDS);
            hand.awaitEmpty(Duration.ofNanos(end - nanoTime.getAsLong()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            log.debug("The store does not say what it has given to this node", e);
        }
    }

    /** Finishes, and gives the lease back last. */
    void close(Duration atMost) {
        finish(atMost);
        taker.shutdown();
        ticks.shutdownNow();
        runner.close(atMost);
        lease.release();
    }
}
