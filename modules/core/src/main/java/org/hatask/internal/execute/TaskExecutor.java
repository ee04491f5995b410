package org.hatask.internal.execute;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.hatask.BatchResult;
import org.hatask.SnoozeException;
import org.hatask.internal.attempt.ArgumentSource;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.CodecException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.context.CallerContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.RunningAttempts.OpenAttempt;
import org.hatask.internal.execute.StopState.StopCause;
import org.hatask.internal.execute.pool.ExecutorSettings;
import org.hatask.internal.execute.pool.FairPool;
import org.hatask.internal.execute.pool.FairShares;
import org.hatask.internal.execute.pool.KeyQueues;
import org.hatask.internal.execute.pool.TaskPools;
import org.hatask.internal.execute.pool.TaskPools.PoolKind;
import org.hatask.internal.execute.pool.Throttle;
import org.hatask.internal.execute.pool.ThrottledJob;
import org.hatask.internal.execute.pool.WaitLimit;
import org.hatask.internal.supervision.IdleSleep;
import org.hatask.internal.supervision.Timeouts;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes tasks on this node. An {@link Attempt} is <em>local</em> if this node has made the call, <em>remote</em> if
 * another node has, and <em>durable</em> if it comes from the task store. All run in the same way and, except in the
 * transaction of a test, never on the caller's thread. They differ only in the thread limit that applies; see {@link TaskPools}.
 *
 * <p>This class takes an attempt from its submission to its thread. {@link Admission} decides whether the attempt may start, and {@link
 * MethodCaller} calls its method. {@link RunningAttempts} tracks and stops the attempts, and the {@link Watchdog} checks their times.
 *
 * <p>Thread-safe. Every attempt is added to the running attempts <em>before</em> the admission check. A {@link
 * Drain} or the end of a mastership first changes the state that admission checks, and then scans the running attempts.
 * So every attempt is either refused or found by the scan.
 */
public final class TaskExecutor implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(TaskExecutor.class);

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
    private final RunningAttempts attempts;
    private final Admission admission;
    private final Watchdog watchdog;
    private final IdleSleep idleSleep;
    private final Drains drains;
    private final CallerContext callerContext;
    private final TaskObserver observer;
    private final RunListener runListener;
    private final ArgumentChanges argumentChanges;
    private final BooleanSupplier inTestTransaction;

    /**
     * Counts the attempts of other nodes from admission to finish, including futures that hold no thread. Nested
     * attempts (calls that a task makes) are not counted, because their parents might occupy all slots and wait for
     * them. Their number is limited by the link, which is the connection to the calling node.
     */
    private final FairShares remoteAttemptSlots;

    /** Replaces the {@link #remoteAttemptSlots} for the {@linkplain ExecutorSettings#isLight light} attempts that are not ordered. */
    private final FairShares lightAttemptSlots;

    /** Needs no limit of its own: {@link #remoteAttemptSlots} and the queues of the calling nodes limit the waiting calls. */
    private final KeyQueues keyQueues = new KeyQueues(Integer.MAX_VALUE);

    /** For each task, how many local attempts still run although their callers have stopped waiting. */
    private final Map<String, AtomicInteger> abandonedAttempts = new ConcurrentHashMap<>();

    private final WaitLimit waitLimit = new WaitLimit();
    private volatile boolean paused;

    /** Receives the outcome of each attempt whose method was called, before the caller does. Must not block. */
    public interface RunListener {

        /** Ignores all outcomes. */
        RunListener NONE = (attempt, outcome, tookNanos, countsForNodeHealth) -> {};

        /**
         * Handles one outcome.
         *
         * @param countsForNodeHealth whether the outcome counts for the health of this node. A failure after a new step does not,
         *     because the task has advanced on this node
         */
        void finished(Attempt attempt, Outcome outcome, long tookNanos, boolean countsForNodeHealth);

        /** Handles the outcome of a direct call once more, with the times of the attempt at its end. */
        default void callFinished(OpenAttempt call, Outcome outcome) {}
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
            RunningAttempts attempts,
            TaskObserver observer,
            CallerContext callerContext,
            ArgumentChanges argumentChanges,
            BooleanSupplier inTestTransaction,
            IdleSleep idleSleep,
            MasterAdmission.MasterBeans masterBeans,
            RunListener runListener) {
        this.runListener = runListener;
        this.idleSleep = idleSleep;
        this.argumentChanges = argumentChanges;
        this.inTestTransaction = inTestTransaction;
        this.callerContext = callerContext;
        this.observer = observer;
        this.mastership = mastership;
        this.masterAdmission = new MasterAdmission(mastership, masterBeans);
        this.self = self;
        this.invoker = invoker;
        this.threadState = new ThreadState(invoker.classLoader(), callerContext);
        this.methodCaller = new MethodCaller(self, nanoTime, observer, callerContext, threadState, this::finish);
        this.nanoTime = nanoTime;
        this.settings = settings;
        this.remoteAttemptSlots = new FairShares(settings.remoteSlots(/* light= */ false));
        this.lightAttemptSlots = new FairShares(settings.remoteSlots(/* light= */ true));
        this.threads = new TaskPools(settings);
        this.attempts = attempts;
        this.drains = new Drains(attempts.all(), nanoTime, idleSleep);
        this.admission = new Admission(self, mastership, masterAdmission, drains, waitLimit, this::isPaused);
        this.watchdog = new Watchdog(attempts, admission, drains, threads, nanoTime, idleSleep);
    }

    /**
     * Runs an attempt of a durable task or of a scheduled run. It starts at once, because its worker has assigned a slot.
     *
     * @param journal stores the progress and checkpoints
     * @return completes with the outcome, never exceptionally
     */
    public CompletableFuture<Outcome> submitStored(Attempt attempt, ArgumentSource arguments, Journal journal) {
        RunningAttempt runningAttempt = register(attempt, arguments, journal);
        if (runningAttempt.outcome().isDone()) {
            return runningAttempt.outcome();
        }
        CompletableFuture<Outcome> outcome = runningAttempt.outcome().copy();
        if (inTestTransaction.getAsBoolean()) {
            runningAttempt.borrowCallerThread();
            execute(runningAttempt);
        } else {
            start(runningAttempt, PoolKind.DURABLE);
        }
        return outcome;
    }

    /** Runs an attempt that another node has called, and passes the outcome to {@code onOutcome} on the thread that finishes it. */
    public void submitRemote(Attempt attempt, ArgumentSource arguments, Consumer<Outcome> onOutcome) {
        RunningAttempt runningAttempt = register(attempt, arguments, null);
        if (runningAttempt.outcome().isDone()) {
            runningAttempt.outcome().thenAccept(onOutcome);
            return;
        }
        String task = runningAttempt.task();
        boolean usesRemoteSlot = attempt.depth() == 0;
        FairPool pool = threads.pool(attempt.task(), PoolKind.REMOTE, attempt.depth());
        boolean light = settings.isLight(attempt.task()) && !runningAttempt.isOrderedCall();
        FairShares slots = light ? lightAttemptSlots : remoteAttemptSlots;
        // A method can block before it returns its future, so the many slots do not limit its queue.
        boolean queueIsFull = light && !pool.hasRoom(task, settings.lightQueueLimit(attempt.task()));
        if (usesRemoteSlot && (queueIsFull || !slots.tryAcquire(task))) {
            attempts.finishWithoutRunning(runningAttempt, busyRefusal(runningAttempt));
            runningAttempt.outcome().thenAccept(onOutcome);
            return;
        }
        runningAttempt.outcome().thenAccept(outcome -> {
            if (usesRemoteSlot) {
                slots.release(task);
            }
            onOutcome.accept(outcome);
        });
        start(runningAttempt, PoolKind.REMOTE);
    }

    /**
     * Runs an attempt that this node has called itself. A full queue does not refuse such an attempt. Cancelling or
     * completing the returned future stops the attempt.
     *
     * <p>If the method returns no future, the current thread must wait for the outcome. Unless the task has slots, only its
     * {@link Throttle} delays such an attempt, because the number of callers already limits the number of attempts.
     *
     * @return completes with the outcome, never exceptionally
     */
    public CompletableFuture<Outcome> submitLocal(Attempt attempt, ArgumentSource arguments) {
        RunningAttempt runningAttempt = register(attempt, arguments, null);
        if (runningAttempt.outcome().isDone()) {
            return runningAttempt.outcome();
        }
        AtomicInteger abandoned = abandonedAttempts.computeIfAbsent(runningAttempt.task(), task -> new AtomicInteger());
        boolean blocking = !attempt.task().signature().async();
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
                attempts.stopIfOverdue(runningAttempt, nanoTime.getAsLong());
                attempts.stopAndLog(runningAttempt, StopCause.CALLER_GAVE_UP, "its caller stopped waiting");
            }
        });
        if (onCallerThread) {
            execute(runningAttempt);
            return result;
        }
        // An attempt that ignores its interrupt runs on without a caller, so the pool must limit such attempts.
        boolean isAwaited = blocking
                && settings.ownThreads(attempt.task()) == 0
                && attempt.depth() <= TaskPools.MAX_SHALLOW_DEPTH
                && abandoned.get() < settings.busyThreshold();
        start(runningAttempt, isAwaited ? PoolKind.AWAITED : PoolKind.LOCAL);
        return result;
    }

    /** Starts the attempt, if necessary after the earlier calls of its key. */
    private void start(RunningAttempt runningAttempt, PoolKind source) {
        if (!runningAttempt.isOrderedCall()) {
            startOnThread(runningAttempt, source);
            return;
        }
        Attempt attempt = runningAttempt.details();
        KeyQueues.Entry entry =
                Objects.requireNonNull(keyQueues.enter(attempt.keys().queue(attempt.task()), attempt.taskId()));
        runningAttempt.outcome().thenRun(() -> {
            entry.turn().cancel(false); // Releases the timer of an attempt that was stopped while waiting.
            entry.leave();
        });
        runningAttempt
                .stopState()
                .onStop(() -> attempts.finishWithoutRunning(runningAttempt, Admission.notStarted(runningAttempt)));
        if (!entry.turn().isDone()) {
            runningAttempt.markWaiting(() -> false); // The timer below ends this wait.
        }
        long longestWait = KeyQueues.longestWait(runningAttempt.remaining()).toNanos();
        Timeouts.completeAfter(entry.turn().thenApply(turn -> true), false, longestWait)
                .thenAccept(hasTurn -> {
                    if (hasTurn) {
                        startOnThread(runningAttempt, source);
                    } else {
                        attempts.finishWithoutRunning(
                                runningAttempt, Admission.busyUntilDeadline(runningAttempt, entry.describeWait()));
                    }
                });
    }

    private void startOnThread(RunningAttempt runningAttempt, PoolKind source) {
        Attempt attempt = runningAttempt.details();
        String task = runningAttempt.task();
        FairPool pool = threads.pool(attempt.task(), source, attempt.depth());
        Runnable body = jobOf(runningAttempt, source, pool);
        // A queued attempt that is stopped will never start, so its outcome can be published immediately.
        runningAttempt.stopState().onStop(() -> {
            if (!runningAttempt.stopState().hasStarted()) {
                pool.remove(task, body);
                attempts.finishWithoutRunning(runningAttempt, Admission.notStarted(runningAttempt));
            }
        });

        try {
            if (source == PoolKind.AWAITED
                    && body instanceof ThrottledJob job
                    && job.throttle().isQuiet()) {
                job.acquire();
                threads.start(job);
            } else if (runningAttempt.isDurable()) {
                // The next durable attempt starts as soon as this outcome is published, and can reuse this thread.
                runningAttempt.releaseSlotWith(() -> pool.releaseSlotEarly(body));
                pool.execute(task, body);
            } else if (pool.execute(task, body)) {
                runningAttempt.markWaiting(() -> pool.remove(task, body));
            }
        } catch (RejectedExecutionException e) {
            attempts.finishWithoutRunning(runningAttempt, busyRefusal(runningAttempt));
        }
    }

    /** Creates the job that runs the attempt. It is throttled unless slots limit the task. */
    private Runnable jobOf(RunningAttempt runningAttempt, PoolKind source, FairPool pool) {
        Attempt attempt = runningAttempt.details();
        Runnable body = () -> threads.runOnSuitableThread(runningAttempt.task(), () -> {
            execute(runningAttempt);
            return runningAttempt.stopState().hasStarted();
        });
        if (runningAttempt.isDurable() || attempt.task().flow().slots() > 0) {
            return body;
        }
        ThrottledJob job = threads.throttledJob(attempt, source, runningAttempt.acceptedNanos(), body);
        runningAttempt.releaseSlotWith(() -> {
            if (job.release()) {
                threads.resume();
            }
        });
        runningAttempt.throttleAs(job, () -> pool.remove(runningAttempt.task(), job));
        return job;
    }

    private Outcome.Refused busyRefusal(RunningAttempt runningAttempt) {
        int calls = remoteAttemptSlots.used(runningAttempt.task()) + lightAttemptSlots.used(runningAttempt.task());
        String message = "node " + self.get().id() + " is busy with " + calls + " running or queued calls of this task";
        if (drains.isShuttingDown()) {
            return new Outcome.Refused(Refusal.DRAINING, message);
        }
        return new Outcome.Refused(Refusal.BUSY, message, PAUSE_WHEN_BUSY);
    }

    /** Registers the attempt. If this node refuses the attempt, the outcome is already complete on return. */
    private RunningAttempt register(Attempt attempt, ArgumentSource arguments, @Nullable Journal journal) {
        long now = nanoTime.getAsLong();
        RunningAttempt runningAttempt = new RunningAttempt(attempt, arguments, mastership, nanoTime, journal, now);
        runningAttempt.onBetweenSteps(() -> drains.stopEarlyIfDraining(runningAttempt));
        attempts.add(runningAttempt);
        idleSleep.wake();
        Outcome.Refused refused = admission.refusal(runningAttempt, now);
        if (refused != null) {
            attempts.finishWithoutRunning(runningAttempt, refused);
        }
        return runningAttempt;
    }

    /** Runs on the attempt's thread, and throws nothing. */
    private void execute(RunningAttempt runningAttempt) {
        try {
            readAndRun(runningAttempt);
        } catch (RuntimeException | Error e) {
            runningAttempt.stopState().detachThread();
            runningAttempt.recordEngineError(e);
        }
    }

    private void readAndRun(RunningAttempt runningAttempt) {
        long now = nanoTime.getAsLong();
        // Check admission again, because the state of the node may have changed while the attempt was queued.
        Outcome.Refused refused = admission.refusal(runningAttempt, now);
        if (refused == null && admission.hasWaitedTooLong(runningAttempt, now)) {
            refused = admission.overloadRefusal(runningAttempt);
        }
        if (refused != null || !runningAttempt.tryStart(now)) {
            attempts.finishWithoutRunning(
                    runningAttempt, refused != null ? refused : Admission.notStarted(runningAttempt));
            return;
        }
        threadState.prepare(runningAttempt);
        @Nullable Object[] decodedArguments;
        try {
            if (!runningAttempt.isDurable()) {
                checkContext(
                        runningAttempt.details().task(),
                        runningAttempt.details().callerContext());
            }
            decodedArguments = runningAttempt.readArguments();
        } catch (RuntimeException | Error e) {
            threadState.clear(runningAttempt);
            attempts.finishWithoutRunning(
                    runningAttempt,
                    runningAttempt.isCancelled()
                            ? Admission.notStarted(runningAttempt)
                            : badArgumentsRefusal(runningAttempt, e));
            return;
        }
        // Check again, because deserialization may have taken a long time.
        now = nanoTime.getAsLong();
        refused = admission.refusal(runningAttempt, now);
        if (refused != null || runningAttempt.isCancelled()) {
            threadState.clear(runningAttempt);
            attempts.finishWithoutRunning(
                    runningAttempt, refused != null ? refused : Admission.notStarted(runningAttempt));
            return;
        }
        TaskDefinition task = runningAttempt.details().task();
        Callable<@Nullable Object> call = () -> invoker.invoke(task, decodedArguments);
        // A scheduled run and a then task have no caller that could rely on a change of the arguments.
        boolean hasNoCaller = runningAttempt.scheduledTime().isPresent()
                || (runningAttempt.isDurable()
                        && task.signature().parameterTypes().contains(BatchResult.class));
        methodCaller.run(runningAttempt, now, hasNoCaller ? call : argumentChanges.watch(task, decodedArguments, call));
    }

    /**
     * Treats a context value that this node cannot deserialize like such an argument, so that another node or version runs the task.
     *
     * @throws CodecException if the task needs such a value
     */
    public void checkContext(TaskDefinition task, String captured) {
        String problem = captured.isEmpty()
                ? null
                : callerContext.findUnreadable(task, captured).orElse(null);
        if (problem != null) {
            throw new CodecException(
                    "Task " + task + " cannot start, because " + problem + ". Run a version that can read the value",
                    null);
        }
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
            attempts.recordSuccess(runningAttempt.task(), tookNanos);
        }
        Attempt attempt = runningAttempt.details();
        // A timeout expires at the caller first, and then reaches the method a little early, as a cancellation.
        boolean timedOut = outcome instanceof Outcome.Cancelled
                && runningAttempt.remaining().compareTo(attempt.timeout().dividedBy(10)) < 0;
        Outcome reported = attempt.ofEachTask(timedOut ? new Outcome.Unknown("the caller timed out", true) : outcome);
        if ((reported instanceof Outcome.Failed failed && !failed.isCausedBy(SnoozeException.class))
                || (reported instanceof Outcome.Unknown unknown && unknown.timedOut())) {
            attempts.recordFailure(runningAttempt.task());
        }
        if (outcome instanceof Outcome.Unknown && runningAttempt.stopState().cause() == StopCause.MASTERSHIP_LOST) {
            attempts.recordInterruption(attempt, Instant.now());
        }
        if (reported.showsDuration()) {
            waitLimit.recordRun(runningAttempt.task(), tookNanos, nanoTime.getAsLong());
        }
        boolean countsForNodeHealth = reported instanceof Outcome.Succeeded || !runningAttempt.hasFinishedNewStep();
        runListener.finished(attempt, reported, tookNanos, countsForNodeHealth);
        if (!runningAttempt.isDurable()) {
            runListener.callFinished(OpenAttempt.of(runningAttempt), reported);
        }
        attempts.finish(runningAttempt, outcome);
    }

    /**
     * Returns whether this node would now start an attempt of the task that comes from the task store.
     *
     * @param partition the partition of the attempt
     */
    public boolean admits(TaskDefinition task, Partition partition) {
        return admission.admitsStored(task, partition);
    }

    /** Sets whether durable tasks and scheduled runs are refused, because Spring has paused the application context. */
    public void setPaused(boolean paused) {
        this.paused = paused;
    }

    public boolean isPaused() {
        return paused;
    }

    /**
     * Sets the source of the collectors for the children of batches. A cycle prevents a constructor parameter: the
     * batches of the durable module need this executor.
     */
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

    /** Returns the admission check for {@code MASTER} tasks, which is initially closed. */
    public MasterAdmission masterAdmission() {
        return masterAdmission;
    }

    /** Returns the drains, which end running attempts before a hand-over or a shutdown. */
    public Drains drains() {
        return drains;
    }

    /** Returns the queued and running attempts. */
    public RunningAttempts attempts() {
        return attempts;
    }

    /** Stops the attempts that run under this epoch, because the mastership has ended. */
    public void stopMasterTasks(Partition partition, long epoch) {
        drains.removeHandOver(partition, epoch);
        attempts.stopMasterTasks(partition, epoch);
    }

    public int inFlight() {
        return attempts.all().size();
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

    /** Returns how many attempts are waiting, except those of tasks with their own threads, for which a long queue is normal. */
    public int queuedForSharedThreads() {
        return threads.waitingInSharedPools();
    }

    /** Returns the running and queued attempts of the task, divided by the threads that the task can get. */
    public double load(String taskName) {
        return threads.load(taskName);
    }

    /** Returns the tasks without a free slot. */
    public List<String> fullTasks() {
        return threads.fullTasks();
    }

    /** Returns the <em>overloaded</em> tasks: those with attempts that wait for a thread. */
    public List<String> overloadedTasks() {
        if (queued() == 0) {
            return List.of();
        }
        return attempts.all().stream()
                .filter(RunningAttempt::isWaiting)
                .map(RunningAttempt::task)
                .distinct()
                .toList();
    }

    /** Returns how many attempts of one task may wait for a thread. */
    public int queueCapacity() {
        return settings.maxQueued();
    }

    /** Stops the running attempts, and refuses the queued attempts. */
    @Override
    public void close() {
        drains.close();
        attempts.all().forEach(attempt -> attempt.stopState().stop(StopCause.SHUTDOWN));
        threads.close().forEach(Runnable::run);
        watchdog.close();
    }
}
