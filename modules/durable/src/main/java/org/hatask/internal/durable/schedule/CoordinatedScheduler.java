package org.hatask.internal.durable.schedule;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.Role;
import org.hatask.TaskStep;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.attempt.Trace;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.cluster.RoleRule;
import org.hatask.internal.context.LogContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.dispatch.RetryPolicy;
import org.hatask.internal.durable.model.Avoidance;
import org.hatask.internal.durable.model.FailureText;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.transaction.RunWithoutStore;
import org.hatask.internal.durable.watch.LongRunDetector;
import org.hatask.internal.durable.watch.StalledSchedule;
import org.hatask.internal.durable.watch.Standstill;
import org.hatask.internal.durable.watch.TaskFailures;
import org.hatask.internal.durable.worker.DurableDependencies;
import org.hatask.internal.durable.worker.IndependentActions;
import org.hatask.internal.execute.Journal;
import org.hatask.internal.execute.RetryLog;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.GuardedScheduler;
import org.hatask.internal.supervision.Timeouts;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the declared schedules on a node without a task store. A node that has the role of a due task writes itself into the {@link
 * CoordinatedSchedule} as the owner, and executes the attempt when it reads that record back. So a lost response needs no special handling.
 *
 * <p>A round reads the records that may change, and one other record in turn, so that waiting schedules cause no further requests.
 *
 * <p>One thread runs the rounds and owns the fields that are not thread-safe.
 */
public final class CoordinatedScheduler implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(CoordinatedScheduler.class);

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(3);

    /** How long a due run that has failed before may wait, also for another node, until it is reported. */
    private static final Duration PATIENCE_WITH_RETRY = Avoidance.WAIT_OF_LAST_ATTEMPT.plusSeconds(5);

    private final List<TaskDefinition> tasks;
    private final DurableDependencies dependencies;
    private final InstantSource clock;
    private final CoordinatedRecords records;
    private final MissedRuns missedRuns;
    private final RetryLog retryLog = new RetryLog(System::nanoTime);
    private final ScheduledExecutorService thread = new GuardedScheduler(1, EngineThreads.numbered("ha-schedules-"));

    /** The attempts of this node, until their outcome is stored or another node has taken over. */
    private final Map<TaskDefinition, OwnAttempt> attempts = new ConcurrentHashMap<>();

    /** The tasks whose record names this node as the owner, or will do so if a pending write succeeds. */
    private final Set<TaskDefinition> claims = ConcurrentHashMap.newKeySet();

    private final Map<String, CoordinatedSchedule> lastRead = new ConcurrentSkipListMap<>();
    private final Map<String, CoordinatedSchedule.RunFailure> dismissed = new ConcurrentHashMap<>();
    /** The duration of the longest successful run that this node has seen. */
    private final Map<TaskDefinition, Duration> longestRuns = new ConcurrentHashMap<>();

    private Future<?> timer = CompletableFuture.completedFuture(null);
    private long lastContactNanos;
    private int turn;
    private volatile boolean shutdownBegun;
    private volatile boolean stopping;

    private record OwnAttempt(Attempt attempt, RunJournal journal, CompletableFuture<Outcome> outcome) {}

    public CoordinatedScheduler(List<TaskDefinition> tasks, DurableDependencies dependencies, InstantSource clock) {
        this.tasks = tasks;
        this.dependencies = dependencies;
        this.clock = clock;
        records = new CoordinatedRecords(dependencies.coordination(), dependencies.cluster());
        missedRuns = new MissedRuns(dependencies.events());
    }

    public void start() {
        dependencies.cluster().addObserver(this::wake);
        wake();
    }

    private void wake() {
        runAfter(Duration.ZERO);
    }

    private Future<?> runAfter(Duration delay) {
        try {
            return thread.schedule(this::runRound, delay.toNanos(), TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.completedFuture(null); // This node has stopped.
        }
    }

    private void runRound() {
        Instant start = clock.instant();
        Instant nextRound = start.plus(Scheduler.POLL_INTERVAL);
        try {
            missedRuns.logSummaryIfDue(start);
            long nanos = System.nanoTime();
            List<CoordinatedRecords.Snapshot> read = records.read(tasksToRead(nextRound));
            // A standalone node keeps the records in memory. Its request fails only if the process was paused.
            if (!read.isEmpty() || dependencies.standalone()) {
                lastContactNanos = nanos;
            } else if (System.nanoTime() - lastContactNanos
                    > dependencies.coordination().sessionTimeout().toNanos()) {
                attempts.values()
                        .forEach(own -> interrupt(own, "this node has lost contact with the coordination store"));
            }
            IndependentActions actions = new IndependentActions();
            List<Instant> dueTimes = new ArrayList<>();
            for (CoordinatedRecords.Snapshot snapshot : read) {
                actions.run(() -> dueTimes.add(
                        advance(snapshot) ? start : snapshot.schedule().dueAt()));
            }
            nextRound = dueTimes.stream().filter(time -> !time.isBefore(start)).reduce(nextRound, StoredTimes::earlier);
            actions.throwIfFailed();
        } finally {
            timer.cancel(false);
            timer = runAfter(
                    Collections.min(List.of(Duration.between(clock.instant(), nextRound), Scheduler.POLL_INTERVAL)));
        }
    }

    private List<TaskDefinition> tasksToRead(Instant nextRound) {
        turn = (turn + 1) % tasks.size();
        String nameInTurn = tasks.get(turn).name();
        return tasks.stream()
                .filter(task -> task.name().equals(nameInTurn) || !restsUntil(task, nextRound))
                .toList();
    }

    private boolean restsUntil(TaskDefinition task, Instant time) {
        CoordinatedSchedule schedule = lastRead.get(task.name());
        Set<String> nodesWithTask = dependencies
                .cluster()
                .view()
                .membersAndSelf()
                .filter(node -> node.mayHaveTask(task.name()))
                .map(Node::incarnation)
                .collect(Collectors.toSet());
        return schedule != null
                && !attempts.containsKey(task)
                && !claims.contains(task)
                && schedule.restsUntil(time, nodesWithTask);
    }

    /** Makes the next change of one schedule, and returns whether the record was written. */
    private boolean advance(CoordinatedRecords.Snapshot snapshot) {
        TaskDefinition task = snapshot.task();
        CoordinatedSchedule before = snapshot.schedule();
        noteDuration(task, lastRead.put(task.name(), before), before);
        Instant now = clock.instant();
        boolean isOwner = self().incarnation().equals(before.owner());
        CoordinatedSchedule after = isOwner ? execute(task, before, now) : recover(task, before, now);
        if (after.failure() != null && after.failure().equals(dismissed.get(task.name()))) {
            after = after.withFailure(null);
        }
        // Counting checks every node, so that their waiting times run in parallel.
        if (after.storedBy().stream().filter(records::isLive).count() == 0) {
            after = after.declare(task, self(), records::isLive, now);
        }
        boolean mayClaim = before.owner() == null && !after.dueAt().isAfter(now) && mayStart(task);
        if (isOwner || mayClaim) {
            claims.add(task);
        } else {
            claims.remove(task);
        }
        // Check again, because a drain that came before the entry may have found no claim.
        if (mayClaim && mayStart(task) && tryTakeRun(task, after, now)) {
            after = after.claim(self().incarnation(), now);
        }
        boolean written = (snapshot.record() == null || !after.equals(before)) && records.write(snapshot, after);
        if (written && before.owner() != null && after.owner() == null) {
            logIfFailed(task, before, after);
        }
        return written;
    }

    /** Starts the attempt that this node owns, or applies its outcome. */
    private CoordinatedSchedule execute(TaskDefinition task, CoordinatedSchedule schedule, Instant now) {
        OwnAttempt own = attempts.get(task);
        if (own != null) {
            return checkAttempt(task, own, schedule, now);
        } else if (stopping) {
            return schedule.afterAttempt(
                    task, new Outcome.Refused(Refusal.DRAINING, "the node is stopping"), List.of(), now);
        }
        Timetable timetable = Objects.requireNonNull(schedule.timetable());
        int number = Objects.requireNonNull(schedule.run()).attempt();
        if (number == 1
                && missedRuns.check(
                        Schedule.Identity.declared(task.name()),
                        timetable,
                        task.schedule().misfire(),
                        schedule.busyUntil(),
                        now)) {
            return schedule.finish(task, null, now).withFailure(schedule.failure());
        }
        OwnAttempt started = submit(task, timetable.next(), number);
        attempts.put(task, started);
        started.outcome().thenRun(this::wake);
        return schedule;
    }

    /** Makes one attempt without a record, for a test. */
    public Outcome runOnce(TaskDefinition task, Instant planned) {
        return submit(task, planned, 1).outcome().join();
    }

    private OwnAttempt submit(TaskDefinition task, Instant planned, int number) {
        Attempt attempt = Attempt.ofRun(
                task,
                runId(task, planned),
                number,
                partition(task),
                epoch(task),
                System.nanoTime(),
                self().id(),
                "",
                Trace.NONE,
                1);
        RunJournal journal = new RunJournal(planned, dependencies.storeAdvice());
        return new OwnAttempt(
                attempt, journal, dependencies.executor().submitStored(attempt, () -> new Object[0], journal));
    }

    private static String runId(TaskDefinition task, Instant planned) {
        return task.name() + "@" + planned;
    }

    /** Applies the outcome if the attempt has ended. A shutdown counts neither as a failure of the run nor as a node death. */
    private CoordinatedSchedule checkAttempt(
            TaskDefinition task, OwnAttempt own, CoordinatedSchedule schedule, Instant now) {
        boolean shuttingDown = isShuttingDown();
        if (!own.outcome().isDone()) {
            // A task that has called System.exit would stop one node after the other.
            boolean excused =
                    shuttingDown && !dependencies.executor().attempts().isExitingJvm(own.attempt());
            return excused ? schedule.withStoppingOwner() : schedule;
        }
        Outcome outcome = own.outcome().join();
        if (own.journal().transactions().hasCommittedBeforeResult() && !(outcome instanceof Outcome.Succeeded)) {
            return schedule.afterFinalFailure(task, FailureText.afterCommit(outcome), now);
        }
        if (shuttingDown
                && outcome instanceof Outcome.Failed failed
                && (failed.mayBeCausedByShutdown()
                        || RetryPolicy.forRuns(task.retry()).rerunsInShutdown(failed))) {
            return schedule.afterInterruption(
                    task, 0, "The shutdown of the node caused " + FailureText.of(failed.error()), now);
        }
        return schedule.afterAttempt(task, outcome, candidatesForRetry(task, schedule), now);
    }

    /** Records that the application has begun to shut down. Its executors can close before this node drains. */
    public void recordShutdown() {
        shutdownBegun = true;
    }

    private boolean isShuttingDown() {
        return shutdownBegun || self().state() == NodeState.DRAINING;
    }

    /** Stops an attempt that this node no longer owns, and ends the attempt of a node that is gone. */
    private CoordinatedSchedule recover(TaskDefinition task, CoordinatedSchedule schedule, Instant now) {
        OwnAttempt own = attempts.get(task);
        if (own != null && own.outcome().isDone()) {
            attempts.remove(task);
        } else if (own != null) {
            interrupt(own, "another node has taken over the run");
        }
        String owner = schedule.owner();
        return owner == null || records.isLive(owner)
                ? schedule
                : schedule.afterInterruption(
                        task, 1, "The node died or was disconnected during the run. The outcome is unknown.", now);
    }

    private boolean mayStart(TaskDefinition task) {
        return RoleRule.allowsClaim(
                        dependencies.mastership(),
                        dependencies.cluster().view(),
                        task.placement().role(),
                        partition(task))
                && !stopping
                && !isShuttingDown()
                && !attempts.containsKey(task)
                && dependencies.executor().admits(task, partition(task));
    }

    /** Returns false if the verdict excludes this node, or if the run avoids this node. */
    private boolean tryTakeRun(TaskDefinition task, CoordinatedSchedule schedule, Instant now) {
        CoordinatedSchedule.OpenRun run = schedule.run();
        boolean leavesRetry =
                run != null && run.avoidance().avoids(self().incarnation(), candidatesForRetry(task, schedule), now);
        Stream<Node> others = withSchedule(dependencies.alternatives(task), schedule);
        return !leavesRetry && dependencies.tryTakeAttempt(task, run == null ? 0 : run.failures(), () -> others);
    }

    private List<String> candidatesForRetry(TaskDefinition task, CoordinatedSchedule schedule) {
        return withSchedule(dependencies.candidatesForRetry(task), schedule)
                .map(Node::incarnation)
                .toList();
    }

    private static Stream<Node> withSchedule(Stream<Node> nodes, CoordinatedSchedule schedule) {
        return nodes.filter(node -> schedule.declarations().hasNode(Set.of(node.incarnation())));
    }

    private void noteDuration(TaskDefinition task, @Nullable CoordinatedSchedule earlier, CoordinatedSchedule current) {
        CoordinatedSchedule.OpenRun run = earlier == null ? null : earlier.run();
        // A retry also sets busyUntil, and a time from a wrong clock is no duration.
        boolean isSameRun = run != null
                && current.run() != null
                && current.run().startedAt().equals(run.startedAt());
        Instant end = isSameRun || current.isAheadOf(clock.instant()) ? null : current.busyUntil();
        if (run != null && end != null && end.isAfter(run.dueAt()) && current.failure() == null) {
            longestRuns.merge(task, Duration.between(run.dueAt(), end), Durations::max);
        }
    }

    /** Returns the attempts on any member that take unusually long, without reading the store. Logs the stacks of those on this node. */
    public List<LongRunDetector.LongRun> longRuns() {
        List<LongRunDetector.LongRun> found = new ArrayList<>();
        for (TaskDefinition task : tasks) {
            CoordinatedSchedule schedule = lastRead.get(task.name());
            CoordinatedSchedule.OpenRun run = schedule == null ? null : schedule.run();
            if (run == null) {
                continue;
            }
            Duration expected = LongRunDetector.threshold(
                    task, List.of(), Stream.ofNullable(longestRuns.get(task)).toList());
            // The due time of a running attempt is its start.
            if (run.dueAt().plus(expected).isBefore(clock.instant())) {
                dependencies.executor().attempts().reportLongRun(task.name(), null);
                dependencies.cluster().view().members().stream()
                        .filter(node -> node.incarnation().equals(run.owner()))
                        .forEach(node -> found.add(
                                new LongRunDetector.LongRun(task.name(), null, node.id(), run.dueAt(), expected)));
            }
        }
        return found;
    }

    /** Returns the schedules whose run keeps failing, does not start or lies in the future, without reading the store. */
    public List<StalledSchedule> stalled() {
        if (!dependencies.hasSession()) {
            return List.of(); // The last records are outdated, and other nodes may run the schedules.
        }
        Instant now = clock.instant();
        List<StalledSchedule> stalled = new ArrayList<>();
        lastRead.forEach((task, schedule) -> {
            Timetable times = schedule.timetable();
            int failures = schedule.run() == null ? 0 : schedule.run().failures();
            if (times != null && schedule.isAheadOf(now)) {
                stalled.add(new StalledSchedule(task, "", times.next(), failures, null, false, records.path(task)));
            } else if (times != null
                    && (schedule.dueAt().isBefore(now.minus(failures == 0 ? Standstill.PATIENCE : PATIENCE_WITH_RETRY))
                            || StalledSchedules.keepsFailing(times, failures, schedule.owner() != null, now))) {
                stalled.add(new StalledSchedule(task, "", times.next(), failures, null, false));
            }
        });
        return stalled;
    }

    private Partition partition(TaskDefinition task) {
        return dependencies.cluster().view().partition(task.placement().group(), null);
    }

    private long epoch(TaskDefinition task) {
        return task.placement().role() == Role.MASTER
                ? dependencies.mastership().heldEpoch(partition(task))
                : 0;
    }

    private Node self() {
        return dependencies.cluster().view().self();
    }

    private void interrupt(OwnAttempt own, String reason) {
        dependencies
                .executor()
                .attempts()
                .interrupt(own.attempt().taskId(), own.attempt().number(), reason);
    }

    private void logIfFailed(TaskDefinition task, CoordinatedSchedule before, CoordinatedSchedule after) {
        OwnAttempt own = attempts.get(task);
        Outcome outcome = own != null && own.outcome().isDone() ? own.outcome().join() : null;
        Throwable thrown = outcome instanceof Outcome.Failed failed ? failed.error() : null;
        Instant planned = Objects.requireNonNull(before.timetable()).next();
        int number = Objects.requireNonNull(before.run()).attempt();
        LogContext context = Objects.requireNonNullElseGet(
                own == null ? null : own.journal().logContext,
                () -> LogContext.of(task.name(), runId(task, planned), number));
        CoordinatedSchedule.RunFailure failure = after.failure();
        if (failure != null && !failure.equals(before.failure())) {
            context.run(() -> log.error(
                    "The run of task {}, planned for {}, failed and is not repeated: {}",
                    task,
                    planned,
                    failure.error(),
                    thrown));
        } else if (after.run() != null && !(outcome instanceof Outcome.Snoozed)) {
            String line = "The run of task " + task + ", planned for " + planned
                    + ", has not finished and continues at " + after.run().dueAt();
            context.run(() -> retryLog.warn(log, line, task.name(), thrown));
        }
    }

    /** Returns the number of runs that this node is claiming or owns, without reading the store. */
    public int countClaims() {
        return claims.size();
    }

    /** Returns whether the records of all schedules exist. */
    public boolean hasDeclared() {
        return lastRead.values().stream()
                        .filter(schedule -> schedule.timetable() != null
                                || !schedule.storedBy().isEmpty())
                        .count()
                == tasks.size();
    }

    /** Returns the unresolved failures, without reading the store. */
    public List<TaskFailures> failures() {
        List<TaskFailures> failures = new ArrayList<>();
        lastRead.forEach((task, schedule) -> {
            CoordinatedSchedule.RunFailure failure = schedule.failure();
            if (failure != null && !failure.equals(dismissed.get(task))) {
                failures.add(new TaskFailures(task, 1, failure.at(), failure.error(), "", /* allowsRetry= */ false));
            }
        });
        return failures;
    }

    /** Dismisses the failure of the task, which the next round stores. Returns whether there was a failure. */
    public boolean dismiss(String task) {
        CoordinatedSchedule schedule = lastRead.get(task);
        CoordinatedSchedule.RunFailure failure = schedule == null ? null : schedule.failure();
        return failure != null && !failure.equals(dismissed.put(task, failure));
    }

    /** Takes over the runs of a process that has died, without waiting for its session to end. Does not block. */
    public void onProcessDied(String incarnation) {
        records.onProcessDied(incarnation);
        wake();
    }

    /** Interrupts the attempts of this node, and waits briefly until their outcomes are stored. */
    @Override
    public void close() {
        stopping = true;
        attempts.values().forEach(own -> interrupt(own, "the node is stopping"));
        CompletableFuture<?>[] outcomes =
                attempts.values().stream().map(OwnAttempt::outcome).toArray(CompletableFuture<?>[]::new);
        Timeouts.await(CompletableFuture.allOf(outcomes).thenRunAsync(this::runRound, thread), STOP_TIMEOUT);
        abandon();
    }

    /** Stops without storing any outcome, so that the attempts count as lost with this node. */
    public void abandon() {
        thread.shutdownNow();
        attempts.values().forEach(own -> interrupt(own, "the node is stopping"));
        attempts.clear();
        missedRuns.logSummary();
    }

    /** Supplies the scheduled time. A run without a task store has no progress and no checkpoint. */
    private static final class RunJournal implements Journal {

        private final Instant planned;
        private final String storeAdvice;
        private volatile @Nullable LogContext logContext;

        private final RunWithoutStore transactions = new RunWithoutStore();

        RunJournal(Instant planned, String storeAdvice) {
            this.planned = planned;
            this.storeAdvice = storeAdvice;
        }

        @Override
        public void onStart(LogContext context) {
            logContext = context;
        }

        @Override
        public Optional<Instant> scheduledTime() {
            return Optional.of(planned);
        }

        @Override
        public RunWithoutStore transactions() {
            return transactions;
        }

        @Override
        public void reportProgress(String text) {}

        @Override
        public <T> Optional<T> checkpoint(Class<T> type) {
            return Optional.empty();
        }

        @Override
        public Object step(String name, Class<?> type, TaskStep<?> step, Runnable betweenSteps) {
            throw new IllegalStateException(
                    "Step '" + name + "' is not run, because this node has no task store. " + storeAdvice);
        }

        @Override
        public void saveCheckpoint(Object value) {
            throw new IllegalStateException(
                    "The checkpoint cannot be saved, because this node has no task store. " + storeAdvice);
        }
    }
}
