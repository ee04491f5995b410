package org.hatask.internal.execute;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.HaException;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.Partition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the attempts of this node, of other nodes and of durable tasks, all in the same way and never on the caller's thread. They differ only
 * in the limit that applies to them; see {@link TaskThreads}. This class admits, tracks and stops attempts; {@link MethodCaller} calls their methods.
 *
 * <p>Every attempt is entered into {@link #running} <em>before</em> it is admitted. Whoever forbids something (a drain, the
 * end of a mastership) first makes the condition true that admission checks, and then goes through the running ones: so an
 * attempt either is refused or is found. A watchdog goes through them twenty times a second and stops what is overdue.
 */
public final class TaskExecutor implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(TaskExecutor.class);
    private static final long WATCH_MILLIS = 50;
    private static final long DRAIN_POLL_MILLIS = 2;
    private static final int DURATIONS_KEPT = 64;

    private final Mastership mastership;
    private final MasterAdmission masterAdmission;
    private final Supplier<Node> self;
    private final TaskInvoker invoker;
    private final LongSupplier nanoTime;
    private final ExecutorSettings settings;
    private final TaskThreads threads;
    private final ThreadState threadState;
    private final MethodCaller methods;
    private final DeadlockDetector deadlocks;
    private final Thread watchdog;
    private final Drains drains;
    private final CallerContext callerContext;

    private final Set<RunningAttempt> running = ConcurrentHashMap.newKeySet();

    /**
     * Counts the attempts of other nodes from admission to finish, including futures that hold no thread. Nested attempts are exempt: their
     * parents might have used up the count. The limits of the link bound them.
     */
    private final FairShares admitted;

    private final Map<String, TaskThroughput> throughputs = new ConcurrentHashMap<>();
    private final Map<String, RecentDurations> durations = new ConcurrentHashMap<>();
    private volatile boolean closed;
    private volatile @Nullable String suspicion;

    /**
     * How fast a task is executed.
     *
     * @param completed attempts of other nodes that have finished
     * @param abandoned attempts of this node that still run although their callers have stopped waiting
     */
    private record TaskThroughput(LongAdder completed, RetryAfterEstimator retryAfter, AtomicInteger abandoned) {}

    /** Wraps the call of a task's method. */
    public interface Decorator {

        /** Returns the call to make instead of {@code call}, which invokes the method with these arguments. */
        Callable<@Nullable Object> decorate(@Nullable Object[] arguments, Callable<@Nullable Object> call);
    }

    /**
     * @param self this node
     * @param nanoTime monotonic clock, the one of the attempts' deadlines
     * @param observer told of every attempt that begins here
     * @param callerContext what tasks know of their caller beside the arguments
     */
    public TaskExecutor(
            ExecutorSettings settings,
            Mastership mastership,
            Supplier<Node> self,
            TaskInvoker invoker,
            LongSupplier nanoTime,
            TaskObserver observer,
            CallerContext callerContext) {
        this.callerContext = callerContext;
        this.mastership = mastership;
        this.masterAdmission = new MasterAdmission(mastership);
        this.self = self;
        this.invoker = invoker;
        this.threadState = new ThreadState(invoker.classLoader(), callerContext);
        this.methods = new MethodCaller(self, nanoTime, observer, callerContext, threadState, this::finish);
        this.nanoTime = nanoTime;
        this.settings = settings;
        this.admitted =
                new FairShares((int) Math.min((long) settings.threads() + settings.queueCapacity(), Integer.MAX_VALUE));
        this.threads = new TaskThreads(settings);
        this.deadlocks = new DeadlockDetector(settings.virtualThreads());
        this.drains = new Drains(running, durations::get, nanoTime);
        this.watchdog = new DaemonThreads("ha-watchdog-").newThread(this::watchUntilClosed);
        this.watchdog.start();
    }

    /**
     * Runs the attempt on a thread of the pool. The future completes with what became of it, never exceptionally.
     */
    public CompletableFuture<Outcome> submit(Attempt attempt, ArgumentSource arguments) {
        return submit(attempt, arguments, null);
    }

    /**
     * The same for an attempt of a durable task, which does not wait for a thread here: its time would go by, and other nodes may be
     * idle.
     *
     * @param journal where it writes what it says of itself; null when the task is not durable
     */
    public CompletableFuture<Outcome> submit(Attempt attempt, ArgumentSource arguments, @Nullable Journal journal) {
        RunningAttempt entry = register(attempt, arguments, journal);
        if (entry.outcome().isDone()) {
            return entry.outcome();
        }
        String task = entry.taskName();
        TaskThroughput pace = throughput(task);
        boolean counted = journal == null && attempt.depth() == 0;
        if (counted && !admitted.tryAcquire(task)) {
            finishWithoutRunning(entry, busyRefusal(entry, pace));
            return entry.outcome();
        }
        CompletableFuture<Outcome> ended = entry.outcome().whenComplete((done, error) -> {
            if (counted) {
                if (entry.hasStarted()) {
                    pace.completed().increment();
                }
                admitted.release(task);
            }
        });
        TaskThreads.PoolKind source = journal == null ? TaskThreads.PoolKind.REMOTE : TaskThreads.PoolKind.DURABLE;
        start(entry, threads.pool(source, attempt.depth()), (read, call) -> call);
        // A copy, because cancelling the stage itself would skip its action.
        return ended.copy();
    }

    /**
     * Runs an attempt that this node has called itself. It is not refused for a full queue. Cancelling or completing the returned future stops
     * the attempt.
     *
     * <p>If the method returns no future, the current thread must wait for the outcome. Such an attempt starts at once: the number of callers
     * already limits the number of attempts.
     *
     * @return completes with the outcome, or exceptionally with an {@link HaException} if the attempt is in a deadlock with its caller
     */
    public CompletableFuture<Outcome> submitLocal(Attempt attempt, ArgumentSource arguments, Decorator decorator) {
        RunningAttempt entry = register(attempt, arguments, null);
        if (entry.outcome().isDone()) {
            return entry.outcome();
        }
        AtomicInteger abandoned = throughput(entry.taskName()).abandoned();
        boolean blocking = !attempt.task().async();
        if (blocking) {
            entry.blockCurrentThread();
        }
        CompletableFuture<Outcome> result = entry.outcome().copy();
        entry.lockCycle().thenRun(() -> result.completeExceptionally(new HaException(entry.deadlock())));
        result.whenComplete((outcome, error) -> {
            if (!entry.outcome().isDone()) {
                abandoned.incrementAndGet();
                entry.outcome().thenRun(abandoned::decrementAndGet);
                stopIfOverdue(entry, nanoTime.getAsLong());
                entry.stop(RunningAttempt.StopCause.CALLER_GAVE_UP);
            }
        });
        // An attempt that ignores its interrupt runs on without a caller, so the pool must limit such attempts.
        boolean atOnce =
                blocking && attempt.depth() <= TaskThreads.MAX_SHALLOW_DEPTH && abandoned.get() < settings.threads();
        start(entry, atOnce ? null : threads.pool(TaskThreads.PoolKind.LOCAL, attempt.depth()), decorator);
        return result;
    }

    /**
     * Registers a direct call that the current thread makes, to any node, for the detection of deadlocks.
     *
     * @return the action to run when the call has finished
     */
    public Runnable registerCall() {
        return deadlocks.register(threadState.transactionResources());
    }

    /** @param pool null to start the attempt at once */
    private void start(RunningAttempt entry, @Nullable FairPool pool, Decorator decorator) {
        String task = entry.taskName();
        Runnable body = () -> execute(entry, decorator);
        // What waits for a thread and is told to stop does not begin any more, so nobody need wait for that thread.
        entry.onStop(() -> {
            if (!entry.hasStarted()) {
                if (pool != null) {
                    pool.remove(task, body);
                }
                finishWithoutRunning(entry, notStarted(entry));
            }
        });
        boolean taken = true;
        try {
            if (pool == null) {
                threads.start(body);
            } else if (entry.isDurable()) {
                // The next durable attempt starts as soon as this outcome is published, and must find the slot free.
                entry.releaseSlotWith(() -> pool.releaseSlotEarly(body));
                taken = pool.executeNow(task, body);
            } else {
                pool.execute(task, body);
            }
        } catch (RejectedExecutionException e) {
            taken = false;
        }
        if (!taken) {
            finishWithoutRunning(entry, busyRefusal(entry, throughput(task)));
        }
    }

    private TaskThroughput throughput(String task) {
        TaskThroughput known = throughputs.get(task);
        return known != null
                ? known
                : throughputs.computeIfAbsent(
                        task,
                        name -> new TaskThroughput(
                                new LongAdder(), new RetryAfterEstimator(nanoTime.getAsLong()), new AtomicInteger()));
    }

    private Outcome.Refused busyRefusal(RunningAttempt entry, TaskThroughput pace) {
        int threads = settings.threads();
        int others = admitted.used(entry.taskName());
        int waiting = Math.max(0, others - threads);
        String what = "node " + self.get().id() + " runs " + Math.min(others, threads) + " calls of it and " + waiting
                + " more wait";
        return drains.isShuttingDown()
                ? new Outcome.Refused(Refusal.DRAINING, what)
                : new Outcome.Refused(
                        Refusal.BUSY,
                        what,
                        pace.retryAfter()
                                .estimate(nanoTime.getAsLong(), pace.completed().sum(), waiting));
    }

    /** Registers the attempt; its outcome is complete on return if this node refuses it. */
    private RunningAttempt register(Attempt attempt, ArgumentSource arguments, @Nullable Journal journal) {
        long now = nanoTime.getAsLong();
        RunningAttempt entry = new RunningAttempt(attempt, arguments, mastership, nanoTime, journal, now);
        running.add(entry);
        Outcome.Refused refused = admit(entry, entry.isDurable(), now);
        if (refused != null) {
            finishWithoutRunning(entry, refused);
        }
        return entry;
    }

    private void finishWithoutRunning(RunningAttempt entry, Outcome what) {
        entry.detachThread();
        running.remove(entry);
        entry.complete(what);
    }

    /** Runs on the attempt's thread, and throws nothing. */
    private void execute(RunningAttempt entry, Decorator decorator) {
        try {
            readAndRun(entry, decorator);
        } catch (RuntimeException | Error e) {
            entry.detachThread();
            entry.recordEngineError(e);
        }
    }

    private void readAndRun(RunningAttempt entry, Decorator decorator) {
        long now = nanoTime.getAsLong();
        Outcome.Refused refused = admit(entry, entry.isDurable(), now);
        if (refused != null || !entry.tryStart(now)) {
            finishWithoutRunning(entry, refused != null ? refused : notStarted(entry));
            return;
        }
        threadState.prepare();
        @Nullable Object[] read;
        try {
            read = entry.readArguments();
        } catch (RuntimeException | Error e) {
            threadState.clear();
            finishWithoutRunning(entry, entry.stopReason() == null ? badArgumentsRefusal(entry, e) : notStarted(entry));
            return;
        }
        // That may have taken long, and what was allowed before it is not any more.
        now = nanoTime.getAsLong();
        refused = admit(entry, entry.isDurable(), now);
        if (refused != null || entry.stopReason() != null) {
            threadState.clear();
            finishWithoutRunning(entry, refused != null ? refused : notStarted(entry));
            return;
        }
        methods.run(
                entry,
                now,
                decorator.decorate(read, () -> invoker.invoke(entry.details().task(), read)));
    }

    private static Outcome badArgumentsRefusal(RunningAttempt entry, Throwable e) {
        if (e instanceof CodecException) {
            return new Outcome.Refused(Refusal.BAD_ARGUMENTS, String.valueOf(e.getMessage()));
        }
        Attempt attempt = entry.details();
        log.error(
                "The arguments of task {} of node {} cannot be read: a class of theirs fails. The call fails with that",
                attempt,
                attempt.callerNode(),
                e);
        return new Outcome.Refused(
                Refusal.BAD_ARGUMENTS, "reading them ended with " + e.getClass().getName());
    }

    private void finish(RunningAttempt entry, Outcome outcome, long tookNanos) {
        if (outcome instanceof Outcome.Succeeded) {
            durations
                    .computeIfAbsent(entry.taskName(), name -> new RecentDurations(DURATIONS_KEPT))
                    .add(tookNanos);
            drains.recordSuccess(entry, tookNanos);
        }
        running.remove(entry);
        entry.complete(outcome);
    }

    /** Whether this node may start the attempt now; null when it may. */
    private Outcome.@Nullable Refused admit(RunningAttempt entry, boolean stored, long now) {
        Attempt attempt = entry.details();
        Node node = self.get();
        if (!node.acceptsTasks()) {
            return new Outcome.Refused(Refusal.NOT_ACCEPTING, "node " + node.id() + " executes no tasks");
        }
        if (mastership.isRejected()) {
            return new Outcome.Refused(
                    Refusal.NOT_ACCEPTING,
                    "node " + node.id() + " is out of the cluster, because it declares tasks differently; see its log");
        }
        Outcome.Refused drained = drains.refusal(node, entry, stored, now);
        if (drained != null) {
            return drained;
        }
        String suspected = suspicion;
        if (suspected != null) {
            return new Outcome.Refused(Refusal.SUSPECT, "node " + node.id() + " takes no tasks: " + suspected);
        }
        if (now - attempt.deadlineNanos() >= 0) {
            return new Outcome.Refused(Refusal.TOO_LATE, "its time was over before it could start");
        }
        return attempt.task().role() == Role.MASTER
                ? masterAdmission.refusal(attempt.partition(), attempt.epoch(), node.id())
                : null;
    }

    /**
     * Returns whether this node would start a stored attempt of the task now.
     *
     * @param partition whose master executes it
     */
    public boolean admits(TaskDefinition task, Partition partition) {
        long now = nanoTime.getAsLong();
        long deadline = now + TimeUnit.MILLISECONDS.toNanos(WATCH_MILLIS);
        Attempt probe = new Attempt(
                task,
                "",
                1,
                partition,
                mastership.heldEpoch(partition),
                deadline,
                self.get().id(),
                "",
                Trace.NONE);
        return admit(new RunningAttempt(probe, () -> new Object[0], mastership, nanoTime, null, now), true, now)
                == null;
    }

    /** What tasks know of their caller beside the arguments. */
    public CallerContext callerContext() {
        return callerContext;
    }

    /** Returns how many more durable attempts of the task would start at once. */
    public int freeSlots(String task) {
        return threads.pool(TaskThreads.PoolKind.DURABLE, 0).freeSlots(task);
    }

    /**
     * Returns the running durable attempts if each of them is among the candidates and only waits, by blocking on a future or by having
     * returned one. Otherwise returns an empty set.
     */
    public Set<TaskContext> durableAttemptsIfAllWait(Set<TaskContext> candidates) {
        List<RunningAttempt> durable =
                running.stream().filter(RunningAttempt::isDurable).toList();
        boolean allWait = candidates.containsAll(durable)
                && durable.stream()
                        .map(RunningAttempt::thread)
                        .allMatch(thread -> thread == null || DeadlockDetector.isJoining(thread));
        return allWait ? Set.copyOf(durable) : Set.of();
    }

    private static Outcome notStarted(RunningAttempt entry) {
        RunningAttempt.StopCause stop = entry.stopReason();
        return switch (stop == null ? RunningAttempt.StopCause.SHUTDOWN : stop) {
            case TIMED_OUT -> new Outcome.Refused(Refusal.TOO_LATE, "its time was over before it could start");
            case MASTERSHIP_LOST ->
                new Outcome.Refused(Refusal.NOT_MASTER, "the mastership ended before it could start");
            case CALLER_GONE ->
                new Outcome.Refused(Refusal.TOO_LATE, "its caller had left the cluster before it could start");
            case DEADLOCKED -> new Outcome.Refused(Refusal.BUSY, entry.deadlock());
            case SHUTDOWN -> new Outcome.Refused(Refusal.DRAINING, "the node stopped before it could start");
            case CALLER_GAVE_UP ->
                entry.isDurable()
                        ? new Outcome.Refused(Refusal.TOO_LATE, "it was told to stop before it could start")
                        : new Outcome.Cancelled();
        };
    }

    /**
     * Runs the watchdog in a plain loop. A scheduled executor allocates memory between two runs,
     * and never repeats a run that has failed.
     */
    private void watchUntilClosed() {
        Throwable unreported = null;
        long watched = System.nanoTime();
        long checked = watched;
        while (!closed) {
            try {
                LockSupport.parkNanos(
                        TimeUnit.MILLISECONDS.toNanos(drains.isActive() ? DRAIN_POLL_MILLIS : WATCH_MILLIS));
                Thread.interrupted();
                if (unreported != null) {
                    Throwable error = unreported;
                    unreported = null;
                    log.error("The watchdog of running tasks failed; it continues", error);
                }
                drains.advance(nanoTime.getAsLong());
                long now = System.nanoTime();
                if (now - watched >= TimeUnit.MILLISECONDS.toNanos(WATCH_MILLIS)) {
                    watched = now;
                    watch();
                }
                if (now - checked >= DeadlockDetector.INTERVAL.toNanos()) {
                    checked = now;
                    deadlocks.check(running, threads.pools());
                }
            } catch (RuntimeException | Error e) {
                // Logged in the next round: there may be no memory for it now.
                unreported = e;
            }
        }
    }

    private void watch() {
        long now = nanoTime.getAsLong();
        throughputs.forEach((task, pace) ->
                pace.retryAfter().sample(now, pace.completed().sum(), admitted.used(task) >= settings.threads()));
        for (RunningAttempt entry : running) {
            Throwable error = entry.engineError();
            if (error == null) {
                stopIfOverdue(entry, now);
            } else {
                finishWithoutRunning(entry, new Outcome.Unknown("the executor failed with " + error, false));
                log.error("The executor failed while it ran task {}; the outcome is unknown", entry.details(), error);
            }
        }
        threads.pools().forEach(FairPool::resume);
    }

    private static void stopIfOverdue(RunningAttempt entry, long now) {
        if (entry.isOverdue(now) && entry.stopReason() == null) {
            log.warn(
                    "Task {} is told to stop after its timeout of {}",
                    entry.details(),
                    entry.details().task().timeoutText());
            entry.stop(RunningAttempt.StopCause.TIMED_OUT);
        }
    }

    /** Returns the attempts whose method still runs at least this long after its timeout. */
    public List<Overrun> overruns(Duration atLeast) {
        List<Overrun> found = List.of();
        long now = nanoTime.getAsLong();
        for (RunningAttempt entry : running) {
            Attempt attempt = entry.details();
            Duration runningFor = entry.runningFor();
            // The deadline of a nested call may be earlier than the task's timeout, and a scheduled run may have none.
            Duration excess = Duration.ofNanos(Math.min(
                    now - attempt.deadlineNanos(),
                    runningFor.minus(attempt.task().timeout()).toNanos()));
            if (excess.compareTo(atLeast) >= 0) {
                found = found.isEmpty() ? new ArrayList<>() : found;
                found.add(new Overrun(attempt, runningFor, excess));
            }
        }
        return found;
    }

    /**
     * @param attempt what runs for too long
     * @param runningFor since its method was called
     * @param excess since its timeout
     */
    public record Overrun(Attempt attempt, Duration runningFor, Duration excess) {}

    /**
     * From now on refuses everything new, for a task that is stuck here; what only waits for a thread is refused, too.
     *
     * @param reason for messages; null means to take work again
     */
    public void setSuspect(@Nullable String reason) {
        suspicion = reason;
    }

    /** Returns whether the method of this attempt is inside {@link System#exit}. */
    public boolean isExitingJvm(Attempt attempt) {
        return running.stream()
                .filter(entry -> entry.details() == attempt)
                .flatMap(entry -> Stream.ofNullable(entry.thread()))
                .flatMap(thread -> Stream.of(thread.getStackTrace()))
                .anyMatch(frame -> frame.getClassName().equals(Runtime.class.getName())
                        && frame.getMethodName().equals("exit"));
    }

    /** Tells a running or queued attempt that its caller gave up; nothing happens when there is none. */
    public void cancel(String taskId, int attemptNumber, String reason) {
        for (RunningAttempt entry : running) {
            if (entry.details().number() == attemptNumber
                    && entry.details().taskId().equals(taskId)) {
                log.debug("Task {} is told to stop: {}", entry.details(), reason);
                entry.stop(RunningAttempt.StopCause.CALLER_GAVE_UP);
            }
        }
    }

    /**
     * Tells running and queued attempts that nobody waits for them any more, since the process that called has left the
     * cluster; nothing happens to those that were told to stop before. Unlike after {@link #cancel} their outcome is not
     * "cancelled": should that process come back and ask, it has not given up.
     *
     * @param whose which attempts are of that process
     */
    public void stopForDepartedCaller(Predicate<Attempt> whose) {
        List<RunningAttempt> theirs =
                running.stream().filter(entry -> whose.test(entry.details())).toList();
        // What only waits comes first: the end of the others would start it.
        theirs.stream().filter(entry -> entry.runningFor().isZero()).forEach(TaskExecutor::stopOrphan);
        theirs.forEach(TaskExecutor::stopOrphan);
    }

    private static void stopOrphan(RunningAttempt entry) {
        if (entry.stopReason() == null) {
            Attempt attempt = entry.details();
            log.info("Task {} is told to stop: its caller {} has left the cluster", attempt, attempt.callerNode());
            entry.stop(RunningAttempt.StopCause.CALLER_GONE);
        }
    }

    /** Which tasks for the master may begin here; closed until it is opened. */
    public MasterAdmission masterAdmission() {
        return masterAdmission;
    }

    /** Returns the drains, which end running attempts before a hand-over or a shutdown. */
    public Drains drains() {
        return drains;
    }

    /** Whether an attempt for the master of this partition runs that has taken longer than this, or usually does. */
    public boolean runsLongMasterTask(Partition partition, Duration limit) {
        return running.stream()
                .filter(entry -> entry.isForMasterOf(partition) && !entry.ignoresStop(Drain.STOP_WAIT))
                .anyMatch(entry -> {
                    Duration usual = usualDuration(entry.taskName());
                    return entry.age().compareTo(limit) >= 0 || usual != null && usual.compareTo(limit) >= 0;
                });
    }

    /** The mastership of this epoch is over: stops the tasks that run under it. */
    public void stopMasterTasks(Partition partition, long epoch) {
        drains.removeHandOver(partition, epoch);
        for (RunningAttempt entry : running) {
            if (entry.isForMasterOf(partition) && entry.details().epoch() == epoch) {
                log.warn(
                        "Task {} is told to stop: the mastership of {} in epoch {} is over",
                        entry.details(),
                        partition,
                        epoch);
                entry.stop(RunningAttempt.StopCause.MASTERSHIP_LOST);
            }
        }
    }

    /** The attempts that run here now, the oldest first. */
    public List<AttemptSummary> running() {
        List<AttemptSummary> list = new ArrayList<>();
        for (RunningAttempt entry : running) {
            Attempt attempt = entry.details();
            list.add(new AttemptSummary(
                    attempt.task().name(), attempt.taskId(), attempt.number(), attempt.callerNode(), entry.age()));
        }
        list.sort(Comparator.comparing(AttemptSummary::age).reversed());
        return list;
    }

    /** How long the task usually runs here: the median of its last successful runs; null before the first. */
    public @Nullable Duration usualDuration(String taskName) {
        RecentDurations last = durations.get(taskName);
        return last == null ? null : last.sorted().percentile(50);
    }

    /** How often the task has run here with success. */
    public long successCount(String taskName) {
        RecentDurations last = durations.get(taskName);
        return last == null ? 0 : last.count();
    }

    public int inFlight() {
        return running.size();
    }

    /** How many attempts of one task may run for other nodes at the same time. */
    public int threads() {
        return settings.threads();
    }

    /** How many attempts wait for a thread. */
    public int queued() {
        return threads.pools().stream().mapToInt(FairPool::waiting).sum();
    }

    /** How many of one task may wait. */
    public int queueCapacity() {
        return settings.queueCapacity();
    }

    /**
     * @param task its name
     * @param taskId id of the execution
     * @param attempt number of the attempt
     * @param callerNode whose call it is
     * @param age since it was taken on
     */
    public record AttemptSummary(String task, String taskId, int attempt, String callerNode, Duration age) {}

    /** Stops what still runs and refuses what still waits. */
    @Override
    public void close() {
        drains.close();
        running.forEach(entry -> entry.stop(RunningAttempt.StopCause.SHUTDOWN));
        threads.close().forEach(Runnable::run);
        closed = true;
        LockSupport.unpark(watchdog);
    }
}
