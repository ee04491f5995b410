package org.hatask.internal.execute;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.BatchResult;
import org.hatask.Role;
import org.hatask.internal.cluster.Labels;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.context.CallerContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.pool.ExecutorSettings;
import org.hatask.internal.execute.pool.FairPool;
import org.hatask.internal.execute.pool.FairShares;
import org.hatask.internal.execute.pool.KeyQueues;
import org.hatask.internal.execute.pool.TaskPools;
import org.hatask.internal.execute.pool.WaitLimit;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.IdleSleep;
import org.hatask.internal.supervision.Timeouts;
import org.hatask.internal.text.Durations;
import org.hatask.internal.text.LogThrottle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes tasks on this node. An {@link Attempt} is <em>local</em> if this node has made the call, <em>remote</em> if
 * another node has, and <em>durable</em> if it comes from the task store. All run in the same way and, except in the
 * transaction of a test, never on the caller's thread. They differ only in the thread limit that applies; see {@link TaskPools}. This class admits
 * attempts (decides whether they may start), tracks them and stops them. {@link MethodCaller} calls their methods.
 *
 * <p>Thread-safe. Every attempt is added to {@link #runningAttempts} <em>before</em> the admission check. A {@link
 * Drain} or the end of a mastership first changes the state that admission checks, and then scans the running attempts.
 * So every attempt is either refused or found by the scan. A watchdog thread stops overdue attempts, twenty times per
 * second. It also refuses the queued attempts that have reached the {@link WaitLimit}. An open attempt or drain prevents the {@link
 * IdleSleep}.
 */
public final class TaskExecutor implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(TaskExecutor.class);
    private static final long WATCH_MILLIS = 50;
    private static final long DRAIN_POLL_MILLIS = 2;
    private static final int DURATIONS_KEPT = 64;

    /** The shortest pause of a caller after a full queue. The caller lengthens its pauses while all nodes stay busy. */
    static final Duration PAUSE_WHEN_BUSY = Duration.ofMillis(10);

    private final Mastership mastership;
    private final MasterAdmission masterAdmission;
    private final Supplier<Node> self;
    private final TaskInvoker invoker;
    private final LongSupplier nanoTime;
    private final ExecutorSettings settings;
    private final TaskPools threads;
    private final ThreadState threadState;
    private final MethodCaller methodCaller;
    private final Thread watchdog;
    private final IdleSleep idleSleep;
    private final Drains drains;
    private final CallerContext callerContext;
    private final TaskObserver observer;
    private final ArgumentChanges argumentChanges;
    private final BooleanSupplier inTestTransaction;

    private final Set<RunningAttempt> runningAttempts = ConcurrentHashMap.newKeySet();

    /**
     * Counts the attempts of other nodes from admission to finish, including futures that hold no thread. Nested
     * attempts (calls that a task makes) are not counted, because their parents might occupy all slots and wait for
     * them. Their number is limited by the link, which is the connection to the calling node.
     */
    private final FairShares remoteAttemptSlots;

    /** Needs no limit of its own: {@link #remoteAttemptSlots} and the queues of the calling nodes limit the waiting calls. */
    private final KeyQueues keyQueues = new KeyQueues(Integer.MAX_VALUE);

    /** For each task, how many local attempts still run although their callers have stopped waiting. */
    private final Map<String, AtomicInteger> abandonedAttempts = new ConcurrentHashMap<>();

    private final Map<String, RecentDurations> durations = new ConcurrentHashMap<>();
    private final WaitLimit waitLimit = new WaitLimit();
    private final LogThrottle<String> stackThrottle = new LogThrottle<>(Duration.ofSeconds(10));
    private volatile boolean closed;
    private volatile RunListener runListener = (attempt, outcome, tookNanos) -> {};

    /**
     * Receives the outcome of each attempt whose method was called, before the caller does. A failure after a new step is left out,
     * because the task has advanced on this node. Must not block.
     */
    public interface RunListener {
        void finished(Attempt attempt, Outcome outcome, long tookNanos);
    }

    /** Wraps the call of a task's method. */
    public interface Decorator {

        /** Returns the call to make instead of {@code call}, which invokes the method with these arguments. */
        Callable<@Nullable Object> decorate(@Nullable Object[] arguments, Callable<@Nullable Object> call);
    }

    /**
     * @param argumentChanges reports the methods that modify their arguments
     * @param inTestTransaction returns whether the current thread is in a transaction that a test framework manages
     */
    public TaskExecutor(
            ExecutorSettings settings,
            Mastership mastership,
            Supplier<Node> self,
            TaskInvoker invoker,
            LongSupplier nanoTime,
            TaskObserver observer,
            CallerContext callerContext,
            ArgumentChanges argumentChanges,
            BooleanSupplier inTestTransaction,
            IdleSleep idleSleep) {
        this.idleSleep = idleSleep;
        this.argumentChanges = argumentChanges;
        this.inTestTransaction = inTestTransaction;
        this.callerContext = callerContext;
        this.observer = observer;
        this.mastership = mastership;
        this.masterAdmission = new MasterAdmission(mastership);
        this.self = self;
        this.invoker = invoker;
        this.threadState = new ThreadState(invoker.classLoader(), callerContext);
        this.methodCaller = new MethodCaller(self, nanoTime, observer, callerContext, threadState, this::finish);
        this.nanoTime = nanoTime;
        this.settings = settings;
        this.remoteAttemptSlots = new FairShares(
                (int) Math.min((long) settings.remoteThreads() + settings.queueCapacity(), Integer.MAX_VALUE));
        this.threads = new TaskPools(settings);
        this.drains = new Drains(runningAttempts, nanoTime, idleSleep);
        this.watchdog = EngineThreads.numbered("ha-watchdog-").newThread(this::watchUntilClosed);
        this.watchdog.start();
    }

    /** Runs an attempt from another node. The future completes with the outcome, never exceptionally. */
    public CompletableFuture<Outcome> submit(Attempt attempt, ArgumentSource arguments) {
        return submit(attempt, arguments, null);
    }

    /**
     * Runs a remote or durable attempt. A durable attempt starts at once, because its worker has assigned a slot.
     *
     * @param journal stores the progress and checkpoints; null if the task is not durable
     */
    public CompletableFuture<Outcome> submit(Attempt attempt, ArgumentSource arguments, @Nullable Journal journal) {
        CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        submit(attempt, arguments, journal, outcome::complete);
        return outcome;
    }

    /** Runs a remote or durable attempt, and passes the outcome to {@code onOutcome} on the thread that finishes the attempt. */
    public void submit(
            Attempt attempt, ArgumentSource arguments, @Nullable Journal journal, Consumer<Outcome> onOutcome) {
        RunningAttempt runningAttempt = register(attempt, arguments, journal);
        if (runningAttempt.outcome().isDone()) {
            runningAttempt.outcome().thenAccept(onOutcome);
            return;
        }
        if (journal != null && inTestTransaction.getAsBoolean()) {
            runningAttempt.borrowCallerThread();
            execute(runningAttempt, checkOfArguments(attempt, journal));
            runningAttempt.outcome().thenAccept(onOutcome);
            return;
        }
        String task = runningAttempt.task();
        boolean usesRemoteSlot = journal == null && attempt.depth() == 0;
        if (usesRemoteSlot && !remoteAttemptSlots.tryAcquire(task)) {
            finishWithoutRunning(runningAttempt, busyRefusal(runningAttempt));
            runningAttempt.outcome().thenAccept(onOutcome);
            return;
        }
        runningAttempt.outcome().thenAccept(outcome -> {
            if (usesRemoteSlot) {
                remoteAttemptSlots.release(task);
            }
            onOutcome.accept(outcome);
        });
        TaskPools.PoolKind source = journal == null ? TaskPools.PoolKind.REMOTE : TaskPools.PoolKind.DURABLE;
        start(runningAttempt, threads.pool(source, attempt.depth()), checkOfArguments(attempt, journal));
    }

    /**
     * Runs an attempt that this node has called itself. A full queue does not refuse such an attempt. Cancelling or
     * completing the returned future stops the attempt.
     *
     * <p>If the method returns no future, the current thread must wait for the outcome. Such an attempt starts at once,
     * because the number of callers already limits the number of attempts.
     *
     * @return completes with the outcome, never exceptionally
     */
    public CompletableFuture<Outcome> submitLocal(Attempt attempt, ArgumentSource arguments) {
        return submitLocal(attempt, arguments, checkOfArguments(attempt, null));
    }

    /** A scheduled run and a {@code then} task are not checked, because they have no caller that could rely on a change. */
    private Decorator checkOfArguments(Attempt attempt, @Nullable Journal journal) {
        return journal != null
                        && (journal.scheduledTime().isPresent()
                                || attempt.task().parameterTypes().contains(BatchResult.class))
                ? (arguments, call) -> call
                : (arguments, call) -> argumentChanges.watch(attempt.task(), arguments, call);
    }

    /** Like {@link #submitLocal(Attempt, ArgumentSource)}, with a decorator for the call of the method. */
    public CompletableFuture<Outcome> submitLocal(Attempt attempt, ArgumentSource arguments, Decorator decorator) {
        RunningAttempt runningAttempt = register(attempt, arguments, null);
        if (runningAttempt.outcome().isDone()) {
            return runningAttempt.outcome();
        }
        AtomicInteger abandoned = abandonedAttempts.computeIfAbsent(runningAttempt.task(), task -> new AtomicInteger());
        boolean blocking = !attempt.task().async();
        // The transaction of a test is never committed, so only the test's own thread can see the test's data.
        boolean onCallerThread = inTestTransaction.getAsBoolean();
        if (onCallerThread) {
            runningAttempt.borrowCallerThread();
        }
        CompletableFuture<Outcome> result = runningAttempt.outcome().copy();
        // If the result completes before the attempt, the caller has stopped waiting.
        result.whenComplete((outcome, error) -> {
            if (!runningAttempt.outcome().isDone()) {
                abandoned.incrementAndGet();
                runningAttempt.outcome().thenRun(abandoned::decrementAndGet);
                stopIfOverdue(runningAttempt, nanoTime.getAsLong());
                logAndStop(runningAttempt, RunningAttempt.StopCause.CALLER_GAVE_UP, "its caller stopped waiting");
            }
        });
        if (onCallerThread) {
            execute(runningAttempt, decorator);
            return result;
        }
        // An attempt that ignores its interrupt runs on without a caller, so the pool must limit such attempts.
        boolean startsAtOnce = blocking
                && attempt.depth() <= TaskPools.MAX_SHALLOW_DEPTH
                && abandoned.get() < settings.busyThreshold();
        start(runningAttempt, startsAtOnce ? null : threads.pool(TaskPools.PoolKind.LOCAL, attempt.depth()), decorator);
        return result;
    }

    /** Starts the attempt, if necessary after the earlier calls of its key. */
    private void start(RunningAttempt runningAttempt, @Nullable FairPool pool, Decorator decorator) {
        if (!runningAttempt.isOrderedCall()) {
            startOnThread(runningAttempt, pool, decorator);
            return;
        }
        Attempt attempt = runningAttempt.details();
        KeyQueues.Entry entry =
                Objects.requireNonNull(keyQueues.enter(attempt.keys().queue(attempt.task()), attempt.taskId()));
        runningAttempt.outcome().thenRun(() -> {
            entry.turn().cancel(false); // Releases the timer of an attempt that was stopped while waiting.
            entry.leave();
        });
        runningAttempt.onStop(() -> finishWithoutRunning(runningAttempt, notStarted(runningAttempt)));
        if (!entry.turn().isDone()) {
            runningAttempt.markWaiting(() -> false); // The timer below ends this wait.
        }
        long longestWait = KeyQueues.longestWait(runningAttempt.remaining()).toNanos();
        Timeouts.completeAfter(entry.turn().thenApply(turn -> true), false, longestWait)
                .thenAccept(hasTurn -> {
                    if (hasTurn) {
                        startOnThread(runningAttempt, pool, decorator);
                    } else {
                        finishWithoutRunning(runningAttempt, busyUntilDeadline(runningAttempt, entry.describeWait()));
                    }
                });
    }

    /** @param pool null to start the attempt at once */
    private void startOnThread(RunningAttempt runningAttempt, @Nullable FairPool pool, Decorator decorator) {
        String task = runningAttempt.task();
        Runnable body = () -> execute(runningAttempt, decorator);
        // A queued attempt that is stopped will never start, so its outcome can be published immediately.
        runningAttempt.onStop(() -> {
            if (!runningAttempt.hasStarted()) {
                if (pool != null) {
                    pool.remove(task, body);
                }
                finishWithoutRunning(runningAttempt, notStarted(runningAttempt));
            }
        });

        try {
            if (pool == null) {
                threads.start(body);
            } else if (runningAttempt.isDurable()) {
                // The next durable attempt starts as soon as this outcome is published, and can reuse this thread.
                runningAttempt.releaseSlotWith(() -> pool.releaseSlotEarly(body));
                pool.execute(task, body);
            } else if (pool.execute(task, body)) {
                runningAttempt.markWaiting(() -> pool.remove(task, body));
            }
        } catch (RejectedExecutionException e) {

            finishWithoutRunning(runningAttempt, busyRefusal(runningAttempt));
        }
    }

    private Outcome.Refused busyRefusal(RunningAttempt runningAttempt) {
        int threads = settings.remoteThreads();
        int acceptedCalls = remoteAttemptSlots.used(runningAttempt.task());
        int waiting = Math.max(0, acceptedCalls - threads);
        String message = "node " + self.get().id() + " is busy with " + Math.min(acceptedCalls, threads)
                + " running and " + waiting + " queued calls of this task";
        if (drains.isShuttingDown()) {
            return new Outcome.Refused(Refusal.DRAINING, message);
        }
        return new Outcome.Refused(Refusal.BUSY, message, PAUSE_WHEN_BUSY);
    }

    private Outcome.Refused overloadRefusal(RunningAttempt runningAttempt) {
        return busyUntilDeadline(
                runningAttempt,
                "node " + self.get().id() + " is overloaded: after " + Durations.format(runningAttempt.age())
                        + " in its queue, the call had too little time left to finish. Make fewer calls, or raise the"
                        + " timeout or the capacity (ha.executor.threads)");
    }

    /** Returns a refusal whose delay keeps the caller from sending the attempt here again for the rest of its time. */
    private static Outcome.Refused busyUntilDeadline(RunningAttempt runningAttempt, String message) {
        Duration delay = Durations.min(runningAttempt.remaining().plusSeconds(1), Duration.ofDays(1));
        return new Outcome.Refused(Refusal.BUSY, message, delay);
    }

    /** Registers the attempt. If this node refuses the attempt, the outcome is already complete on return. */
    private RunningAttempt register(Attempt attempt, ArgumentSource arguments, @Nullable Journal journal) {
        long now = nanoTime.getAsLong();
        RunningAttempt runningAttempt = new RunningAttempt(attempt, arguments, mastership, nanoTime, journal, now);
        runningAttempt.onBetweenSteps(() -> drains.stopEarlyIfDraining(runningAttempt));
        runningAttempts.add(runningAttempt);
        idleSleep.wake();
        Outcome.Refused refused = admit(runningAttempt, runningAttempt.isDurable(), now);
        if (refused != null) {
            finishWithoutRunning(runningAttempt, refused);
        }
        return runningAttempt;
    }

    private void finishWithoutRunning(RunningAttempt runningAttempt, Outcome outcome) {
        runningAttempt.detachThread();
        runningAttempts.remove(runningAttempt);
        runningAttempt.complete(outcome);
    }

    /** Runs on the attempt's thread, and throws nothing. */
    private void execute(RunningAttempt runningAttempt, Decorator decorator) {
        try {
            readAndRun(runningAttempt, decorator);
        } catch (RuntimeException | Error e) {
            runningAttempt.detachThread();
            runningAttempt.recordEngineError(e);
        }
    }

    private void readAndRun(RunningAttempt runningAttempt, Decorator decorator) {
        long now = nanoTime.getAsLong();
        // Check admission again, because the state of the node may have changed while the attempt was queued.
        Outcome.Refused refused = admit(runningAttempt, runningAttempt.isDurable(), now);
        if (refused == null && runningAttempt.hasReached(waitLimit, now)) {
            refused = overloadRefusal(runningAttempt);
        }
        if (refused != null || !runningAttempt.tryStart(now)) {
            finishWithoutRunning(runningAttempt, refused != null ? refused : notStarted(runningAttempt));
            return;
        }
        threadState.prepare(runningAttempt);
        @Nullable Object[] decodedArguments;
        try {
            decodedArguments = runningAttempt.readArguments();
        } catch (RuntimeException | Error e) {
            threadState.clear(runningAttempt);
            finishWithoutRunning(
                    runningAttempt,
                    runningAttempt.stopReason() == null
                            ? badArgumentsRefusal(runningAttempt, e)
                            : notStarted(runningAttempt));
            return;
        }
        // Check again, because deserialization may have taken a long time.
        now = nanoTime.getAsLong();
        refused = admit(runningAttempt, runningAttempt.isDurable(), now);
        if (refused != null || runningAttempt.stopReason() != null) {
            threadState.clear(runningAttempt);
            finishWithoutRunning(runningAttempt, refused != null ? refused : notStarted(runningAttempt));
            return;
        }
        methodCaller.run(
                runningAttempt,
                now,
                decorator.decorate(
                        decodedArguments,
                        () -> invoker.invoke(runningAttempt.details().task(), decodedArguments)));
    }

    private static Outcome badArgumentsRefusal(RunningAttempt runningAttempt, Throwable e) {
        if (e instanceof CodecException) {
            return new Outcome.Refused(Refusal.BAD_ARGUMENTS, String.valueOf(e.getMessage()));
        }
        Attempt attempt = runningAttempt.details();
        log.error(
                "Failed to deserialize the arguments of task {} called by node {}; the attempt is refused."
                        + " The caller tries another node, and the call fails if none is left. Check that all nodes have"
                        + " the same version of the argument classes, and fix the class that the stack trace shows",
                attempt,
                attempt.callerNode(),
                e);
        return new Outcome.Refused(
                Refusal.BAD_ARGUMENTS,
                "deserializing the arguments failed with " + e.getClass().getName());
    }

    private void finish(RunningAttempt runningAttempt, Outcome outcome, long tookNanos) {
        if (outcome instanceof Outcome.Succeeded) {
            durations
                    .computeIfAbsent(runningAttempt.task(), name -> new RecentDurations(DURATIONS_KEPT))
                    .add(tookNanos);
        }
        TaskDefinition task = runningAttempt.details().task();
        // A timeout expires at the caller first, and then reaches the method a little early, as a cancellation.
        boolean timedOut = outcome instanceof Outcome.Cancelled
                && runningAttempt.remaining().compareTo(task.timeout().dividedBy(10)) < 0;
        Outcome reported = timedOut ? new Outcome.Unknown("the caller timed out", true) : outcome;
        if (reported.showsDuration()) {
            waitLimit.recordRun(task.name(), tookNanos, nanoTime.getAsLong());
        }
        if (reported instanceof Outcome.Succeeded || !runningAttempt.hasFinishedNewStep()) {
            runListener.finished(runningAttempt.details(), reported, tookNanos);
        }
        runningAttempts.remove(runningAttempt);
        runningAttempt.complete(outcome);
    }

    /** Returns why this node must not start the attempt now, or null if the attempt may start. */
    private Outcome.@Nullable Refused admit(RunningAttempt runningAttempt, boolean isStoredTask, long now) {
        Attempt attempt = runningAttempt.details();
        Node node = self.get();
        // An ALL task maintains local state, which a node also has while it takes no other work.
        boolean isForAll = attempt.task().role() == Role.ALL;
        if (!node.acceptsTasks() && !isForAll) {
            return new Outcome.Refused(Refusal.NOT_ACCEPTING, "node " + node.id() + " does not accept tasks");
        }
        Set<String> missingLabels = Labels.missing(attempt.task().requires(), node);
        if (!missingLabels.isEmpty()) {
            return new Outcome.Refused(
                    Refusal.NOT_ACCEPTING, "node " + node.id() + " lacks " + Labels.describe(missingLabels));
        }
        if (mastership.isRejected()) {
            return new Outcome.Refused(
                    Refusal.NOT_ACCEPTING,
                    "node " + node.id()
                            + " is excluded from the cluster, because its task declarations conflict with those of other"
                            + " nodes; see its log");
        }
        Outcome.Refused drainRefusal = drains.refusal(node, runningAttempt, isStoredTask, now);
        if (drainRefusal != null) {
            return drainRefusal;
        }
        if (runningAttempt.isOverdue(now)) {
            return new Outcome.Refused(Refusal.TOO_LATE, "the attempt timed out before it could start");
        }
        return attempt.task().role() == Role.MASTER
                ? masterAdmission.refusal(attempt.task().beanName(), attempt.partition(), attempt.epoch(), node.id())
                : null;
    }

    /**
     * Returns whether this node would now start an attempt of the task that comes from the task store.
     *
     * @param partition the partition of the attempt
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

    /** Sets the source of the collectors for the children of batches. */
    public void collectChildrenWith(Children.Factory factory) {
        methodCaller.collectChildrenWith(factory);
    }

    public CallerContext callerContext() {
        return callerContext;
    }

    /** Captures the user, the thread-local values and the trace of the current thread as the text of a {@link StoredContext}. */
    public String captureForStore(String taskName) {
        return new StoredContext(callerContext.captureForStore(taskName), observer.submitting(taskName)).text();
    }

    /** Returns the outcome of an attempt that was stopped before its method was called. */
    private static Outcome notStarted(RunningAttempt runningAttempt) {
        RunningAttempt.StopCause stop = runningAttempt.stopReason();
        return switch (stop == null ? RunningAttempt.StopCause.SHUTDOWN : stop) {
            case TIMED_OUT -> new Outcome.Refused(Refusal.TOO_LATE, "the attempt timed out before it could start");
            case MASTERSHIP_LOST ->
                new Outcome.Refused(Refusal.NOT_MASTER, "the mastership ended before the attempt could start");
            case CALLER_GONE ->
                new Outcome.Refused(
                        Refusal.TOO_LATE, "the calling node left the cluster before the attempt could start");
            case CLAIM_ENDED -> new Outcome.Refused(Refusal.TOO_LATE, "the claim ended before the attempt could start");
            case SHUTDOWN -> new Outcome.Refused(Refusal.DRAINING, "the node stopped before the attempt could start");
            case CALLER_GAVE_UP ->
                runningAttempt.isDurable()
                        ? new Outcome.Refused(Refusal.TOO_LATE, "the attempt was cancelled before it could start")
                        : new Outcome.Cancelled();
        };
    }

    /**
     * Runs the watchdog in a plain loop, so that it survives a full heap. A scheduled executor allocates memory between
     * two runs, and never repeats a run that has failed.
     */
    private void watchUntilClosed() {
        Throwable unloggedError = null;
        long lastWatchNanos = System.nanoTime();
        while (!closed) {
            try {
                LockSupport.parkNanos(
                        TimeUnit.MILLISECONDS.toNanos(drains.isActive() ? DRAIN_POLL_MILLIS : WATCH_MILLIS));
                Thread.interrupted();
                if (unloggedError != null) {
                    Throwable error = unloggedError;
                    unloggedError = null;
                    log.error(
                            "The task watchdog failed with an unexpected error and continues."
                                    + " Timeouts of tasks may have been detected late",
                            error);
                }
                drains.advance(nanoTime.getAsLong());
                long now = System.nanoTime();
                if (now - lastWatchNanos >= TimeUnit.MILLISECONDS.toNanos(WATCH_MILLIS)) {
                    lastWatchNanos = now;
                    watch();
                }
                if (!runningAttempts.isEmpty() || drains.isActive()) {
                    idleSleep.wake();
                } else if (!closed) {
                    idleSleep.sleepIfIdle(now);
                }
            } catch (InterruptedException e) {
                // Only close() ends the watchdog.
            } catch (RuntimeException | Error e) {
                // Log the error in the next round, because the heap may be full now.
                unloggedError = e;
            }
        }
    }

    private void watch() {
        long now = nanoTime.getAsLong();
        for (RunningAttempt runningAttempt : runningAttempts) {
            Throwable error = runningAttempt.engineError();
            if (error == null) {
                stopIfOverdue(runningAttempt, now);
                if (runningAttempt.hasReached(waitLimit, now) && runningAttempt.tryLeaveQueue()) {
                    finishWithoutRunning(runningAttempt, overloadRefusal(runningAttempt));
                }
            } else {
                finishWithoutRunning(runningAttempt, new Outcome.Unknown("the executor failed with " + error, false));
                log.error(
                        "The executor failed while running task {}; the outcome is unknown."
                                + " The method may have run, so check its effects unless the task is retried",
                        runningAttempt.details(),
                        error);
            }
        }
        threads.pools().forEach(FairPool::resume);
    }

    /** Reading a stack can pause all threads. In an overload, a pause for each timeout would delay heartbeats and leases. */
    private String sampleStack(RunningAttempt attempt, long now) {
        boolean isDue = attempt.thread() != null && stackThrottle.allows(attempt.task(), "stack", now);
        return isDue ? attempt.describeStack() : "";
    }

    private void stopIfOverdue(RunningAttempt runningAttempt, long now) {
        if (runningAttempt.isOverdue(now) && runningAttempt.stopReason() == null) {
            log.warn(
                    "Task {} exceeded its timeout of {}; interrupting it."
                            + " If the task needs more time, raise its timeout in @HaTask or under ha.tasks{}",
                    runningAttempt.details(),
                    runningAttempt.details().task().timeoutText(),
                    sampleStack(runningAttempt, now));
            runningAttempt.stop(RunningAttempt.StopCause.TIMED_OUT);
        }
    }

    /** Returns the attempts whose method still runs at least this long after its timeout. */
    public List<Overrun> overruns(Duration atLeast) {
        List<Overrun> found = new ArrayList<>();
        long now = nanoTime.getAsLong();
        for (RunningAttempt runningAttempt : runningAttempts) {
            Attempt attempt = runningAttempt.details();
            Duration runningFor = runningAttempt.runningFor();
            // The deadline of a nested call may be earlier than the task's timeout, and a scheduled run may have none.
            Duration excess = Duration.ofNanos(Math.min(
                    now - attempt.deadlineNanos(),
                    runningFor.minus(attempt.task().timeout()).toNanos()));
            if (excess.compareTo(atLeast) >= 0) {
                found.add(new Overrun(attempt, runningFor, excess));
            }
        }
        return found;
    }

    /**
     * An attempt that is still running after its timeout.
     *
     * @param runningFor the time since the method was called
     * @param excess the time since the timeout
     */
    public record Overrun(Attempt attempt, Duration runningFor, Duration excess) {}

    /** Returns the attempts of {@code MASTER} tasks that are running or queued. */
    public List<OpenAttempt> openMasterAttempts() {
        return runningAttempts.stream()
                .filter(RunningAttempt::isForMaster)
                .map(attempt -> new OpenAttempt(attempt.details().task(), attempt.age(), attempt.runningFor()))
                .toList();
    }

    /**
     * An attempt that has not finished.
     *
     * @param age the time since this node received the attempt
     * @param runningFor the time since the method was called; zero while the attempt is queued
     */
    public record OpenAttempt(TaskDefinition task, Duration age, Duration runningFor) {}

    public void reportRunsTo(RunListener listener) {
        runListener = listener;
    }

    /** Returns whether the method of this attempt is inside {@link System#exit}. */
    @SuppressWarnings("ReferenceEquality") // Each attempt is one object.
    public boolean isExitingJvm(Attempt attempt) {
        return runningAttempts.stream()
                .filter(runningAttempt -> runningAttempt.details() == attempt)
                .flatMap(runningAttempt -> Stream.ofNullable(runningAttempt.thread()))
                .flatMap(thread -> Stream.of(thread.getStackTrace()))
                .anyMatch(frame -> frame.getClassName().equals(Runtime.class.getName())
                        && frame.getMethodName().equals("exit"));
    }

    /** Stops a running or queued attempt that its caller has cancelled. Does nothing if there is no such attempt. */
    public void cancel(String taskId, int attemptNumber, String reason) {
        stop(taskId, attemptNumber, RunningAttempt.StopCause.CALLER_GAVE_UP, reason);
    }

    /** Stops the attempt of a stored task whose claim this node has lost or gives up. Does nothing if there is no such attempt. */
    public void interrupt(String taskId, int attemptNumber, String reason) {
        stop(taskId, attemptNumber, RunningAttempt.StopCause.CLAIM_ENDED, reason);
    }

    private void stop(String taskId, int attemptNumber, RunningAttempt.StopCause cause, String reason) {
        for (RunningAttempt runningAttempt : runningAttempts) {
            if (runningAttempt.attempt() == attemptNumber
                    && runningAttempt.taskId().equals(taskId)) {
                logAndStop(runningAttempt, cause, reason);
            }
        }
    }

    /**
     * Stops the attempt, and logs its stack if most of its time is over. The timeout of a remote or nested call
     * expires at the caller first, and then reaches the attempt as a cancellation.
     */
    private void logAndStop(RunningAttempt runningAttempt, RunningAttempt.StopCause cause, String reason) {
        boolean isLate = runningAttempt.runningFor().compareTo(runningAttempt.remaining()) > 0;
        if (runningAttempt.stopReason() == null && (isLate || runningAttempt.isDurable())) {
            log.info(
                    "Interrupting task {} after {}: {}{}",
                    runningAttempt.details(),
                    Durations.format(runningAttempt.runningFor()),
                    reason,
                    isLate ? sampleStack(runningAttempt, nanoTime.getAsLong()) : "");
        } else {
            log.debug("Cancelling task {}: {}", runningAttempt.details(), reason);
        }
        runningAttempt.stop(cause);
    }

    /**
     * Stops the running and queued attempts of a caller that has left the cluster. Unlike after {@link #cancel}, the
     * outcome is not {@link Outcome.Cancelled}: the caller has not cancelled anything, and may return to query the
     * outcome.
     *
     * @param ofCaller selects the attempts of that caller
     */
    public void stopForDepartedCaller(Predicate<Attempt> ofCaller) {
        List<RunningAttempt> orphans = runningAttempts.stream()
                .filter(runningAttempt -> ofCaller.test(runningAttempt.details()))
                .toList();
        // Stop the queued attempts first. Otherwise they would start in the slots that the running attempts free.
        orphans.stream()
                .filter(runningAttempt -> runningAttempt.runningFor().isZero())
                .forEach(TaskExecutor::stopOrphan);
        orphans.forEach(TaskExecutor::stopOrphan);
    }

    private static void stopOrphan(RunningAttempt runningAttempt) {
        if (runningAttempt.stopReason() == null) {
            Attempt attempt = runningAttempt.details();
            log.info(
                    "Interrupting task {}, because the calling node {} has left the cluster",
                    attempt,
                    attempt.callerNode());
            runningAttempt.stop(RunningAttempt.StopCause.CALLER_GONE);
        }
    }

    /** Returns the admission check for {@code MASTER} tasks, which is initially closed. */
    public MasterAdmission masterAdmission() {
        return masterAdmission;
    }

    /** Returns the drains, which end running attempts before a hand-over or a shutdown. */
    public Drains drains() {
        return drains;
    }

    /** Returns whether a {@code MASTER} attempt of the partition is at least as old as the limit. */
    public boolean runsLongMasterTask(Partition partition, Duration limit) {
        return runningAttempts.stream()
                .filter(runningAttempt ->
                        runningAttempt.isForMasterOf(partition) && !runningAttempt.ignoresStop(Drain.STOP_WAIT))
                .anyMatch(runningAttempt -> runningAttempt.age().compareTo(limit) >= 0);
    }

    /** Stops the attempts that run under this epoch, because the mastership has ended. */
    public void stopMasterTasks(Partition partition, long epoch) {
        drains.removeHandOver(partition, epoch);
        for (RunningAttempt runningAttempt : runningAttempts) {
            if (runningAttempt.isForMasterOf(partition)
                    && runningAttempt.details().epoch() == epoch) {
                log.warn(
                        "Interrupting task {}, because the mastership of {} in epoch {} has ended."
                                + " The task's retry and onNodeLoss settings decide whether it runs again",
                        runningAttempt.details(),
                        partition,
                        epoch);
                runningAttempt.stop(RunningAttempt.StopCause.MASTERSHIP_LOST);
            }
        }
    }

    /** Returns the running and queued attempts, oldest first. */
    public List<AttemptSummary> running() {
        return runningAttempts.stream()
                .map(runningAttempt -> new AttemptSummary(
                        runningAttempt.task(),
                        runningAttempt.taskId(),
                        runningAttempt.attempt(),
                        runningAttempt.callerNode(),
                        runningAttempt.age()))
                .sorted(Comparator.comparing(AttemptSummary::age).reversed())
                .toList();
    }

    /** Returns the median duration of the task's recent successful attempts on this node, or null if there are none. */
    public @Nullable Duration usualDuration(String taskName) {
        RecentDurations recentDurations = durations.get(taskName);
        return recentDurations == null ? null : recentDurations.percentile(50);
    }

    /** Returns how often the task has succeeded on this node. */
    public long successCount(String taskName) {
        RecentDurations recentDurations = durations.get(taskName);
        return recentDurations == null ? 0 : recentDurations.count();
    }

    public int inFlight() {
        return runningAttempts.size();
    }

    /** Returns how many remote attempts of one task may run concurrently. */
    public int threads() {
        return settings.remoteThreads();
    }

    /** Returns the {@link ExecutorSettings#busyThreshold}. */
    public int busyThreshold() {
        return settings.busyThreshold();
    }

    /** Returns how many attempts are waiting for a thread. */
    public int queued() {
        return threads.pools().stream().mapToInt(FairPool::waiting).sum();
    }

    /** Returns the <em>overloaded</em> tasks: calls wait for a thread, although the runs are not slow. */
    public List<String> overloadedTasks() {
        if (queued() == 0) {
            return List.of();
        }
        return runningAttempts.stream().collect(Collectors.groupingBy(RunningAttempt::task)).entrySet().stream()
                .filter(task -> isOverloaded(task.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Checks the finished runs to detect a slow task, and the current runs to detect a hanging one. */
    private boolean isOverloaded(List<RunningAttempt> attemptsOfTask) {
        TaskDefinition task = attemptsOfTask.get(0).details().task();
        Duration usual = usualDuration(task.name());
        long running =
                attemptsOfTask.stream().filter(RunningAttempt::hasStarted).count();
        long slow = attemptsOfTask.stream()
                .filter(attempt -> attempt.runningFor().compareTo(task.slowAfter()) > 0)
                .count();
        return attemptsOfTask.stream().anyMatch(RunningAttempt::isWaiting)
                && (usual == null || usual.compareTo(task.slowAfter()) <= 0)
                && slow <= running / 2;
    }

    /** Returns how many attempts of one task may wait for a thread. */
    public int queueCapacity() {
        return settings.queueCapacity();
    }

    /**
     * A running or queued attempt, for reports.
     *
     * @param task the name of the task
     * @param taskId the id of the call
     * @param attempt the number of the attempt
     * @param callerNode the id of the calling node
     * @param age the time since this node received the attempt
     */
    public record AttemptSummary(String task, String taskId, int attempt, String callerNode, Duration age) {}

    /** Stops the running attempts, and refuses the queued attempts. */
    @Override
    public void close() {
        drains.close();
        runningAttempts.forEach(runningAttempt -> runningAttempt.stop(RunningAttempt.StopCause.SHUTDOWN));
        threads.close().forEach(Runnable::run);
        closed = true;
        idleSleep.wake();
        LockSupport.unpark(watchdog);
    }
}
