package org.hatask.internal.execute;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.hatask.NodeLoss;
import org.hatask.Role;
import org.hatask.StaleEpochException;
import org.hatask.TaskContext;
import org.hatask.TaskStep;
import org.hatask.internal.attempt.ArgumentSource;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.SlotListener;
import org.hatask.internal.cluster.FenceFloors;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.context.Bindings;
import org.hatask.internal.context.LogContext;
import org.hatask.internal.execute.StopState.StopCause;
import org.hatask.internal.execute.pool.TaskPools;
import org.hatask.internal.execute.pool.ThreadActivity;
import org.hatask.internal.execute.pool.ThrottledJob;
import org.hatask.internal.execute.pool.WaitLimit;
import org.jspecify.annotations.NonNull;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * The mutable state of an {@link Attempt} that is queued or running on this node. Also serves as the {@link
 * TaskContext} of the task's method. Its {@link StopState} owns the thread and the stop cause.
 */
final class RunningAttempt implements TaskContext, FenceFloors.FloorProvider {

    private static final String RECORD_ITEMS = "Record the finished items in your own data";

    private final Attempt attempt;
    private final ArgumentSource arguments;
    private final Mastership mastership;
    private final LongSupplier nanoTime;
    private final @Nullable Journal journal;
    private final StopState stopState;
    private final OpenCalls openCalls = new OpenCalls(this);
    private final long acceptedNanos;
    private volatile long startedNanos;

    /** The time of the start, or of the latest progress, checkpoint or step. */
    private volatile long progressNanos;

    private volatile boolean finishedNewStep;
    private volatile Runnable betweenSteps = () -> {};
    private volatile boolean committedBeforeResult;
    private volatile @Nullable Runnable releaseSlot;
    private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    private volatile @Nullable Throwable engineError;
    private volatile @Nullable SeparateCommitException refusal;
    private volatile @Nullable Children children;
    private volatile boolean failedMasterCheck;
    private volatile boolean onCallerThread;
    private volatile @Nullable LogContext logContext;
    private volatile Bindings bindings = Bindings.NONE;

    /** Null unless the attempt has had to wait for other attempts. */
    private volatile @Nullable BooleanSupplier leaveQueue;

    /** Null unless a throttle limits the attempt, which is then queued or running. */
    private volatile @Nullable Throttled throttled;

    private record Throttled(ThrottledJob job, BooleanSupplier leaveQueue) {}

    /** In how many rounds in a row the attempt's thread has computed. Owned by the {@link Watchdog}. */
    private int computingRounds;

    /** When the caller gets the next report if the attempt still waits. Owned by the {@link Watchdog}. */
    private long nextWaitReportNanos;

    /**
     * @param journal null if the task is not durable
     * @param now the time at which this node received the attempt
     */
    RunningAttempt(
            Attempt attempt,
            ArgumentSource arguments,
            Mastership mastership,
            LongSupplier nanoTime,
            @Nullable Journal journal,
            long now) {
        this.attempt = attempt;
        this.arguments = arguments;
        this.mastership = mastership;
        this.nanoTime = nanoTime;
        this.journal = journal;
        this.stopState = new StopState(nanoTime);
        this.acceptedNanos = now;
        this.nextWaitReportNanos = now + TimeUnit.MILLISECONDS.toNanos(Watchdog.WATCH_MILLIS);
    }

    /** Returns the immutable description of the attempt, as the caller sent it. */
    Attempt details() {
        return attempt;
    }

    @Nullable
    Object[] readArguments() {
        return arguments.get();
    }

    long acceptedNanos() {
        return acceptedNanos;
    }

    Duration age() {
        return Duration.ofNanos(nanoTime.getAsLong() - acceptedNanos);
    }

    /** Returns the time since the method was called, or zero while the attempt is queued. */
    Duration runningFor() {
        return stopState.hasStarted() ? Duration.ofNanos(nanoTime.getAsLong() - startedNanos) : Duration.ZERO;
    }

    /** Returns the time since the running method has started, or has last reported progress, saved a checkpoint or finished a step. */
    Duration withoutProgress() {
        return Duration.ofNanos(nanoTime.getAsLong() - progressNanos);
    }

    /** Completes when the attempt has finished, never exceptionally. */
    CompletableFuture<Outcome> outcome() {
        return outcome;
    }

    /**
     * Sets the action that frees the slot just before the outcome is published. Must be called before the attempt is
     * queued.
     */
    void releaseSlotWith(Runnable action) {
        releaseSlot = action;
    }

    void complete(Outcome result) {
        Runnable release = releaseSlot;
        if (release != null) {
            release.run();
        }
        outcome.complete(result);
    }

    /** Records that the attempt runs on its caller's thread, whose state must be neither set nor cleared. */
    void borrowCallerThread() {
        onCallerThread = true;
    }

    boolean isOnCallerThread() {
        return onCallerThread;
    }

    void setBindings(Bindings ofCaller) {
        bindings = ofCaller;
    }

    /** Calls the work with this attempt as its task context, and with the scoped values of the caller. */
    @Nullable
    Object callWithin(Callable<@Nullable Object> work) throws Exception {
        return bindings.<@Nullable Object, Exception>call(() -> TaskContext.callWith(this, work));
    }

    /**
     * Records an error of HA Task's own code. Allocates no memory, because the heap may be full. The {@link
     * Watchdog} then finishes the attempt.
     */
    void recordEngineError(Throwable error) {
        engineError = error;
    }

    @Nullable
    Throwable engineError() {
        return engineError;
    }

    @Override
    public boolean isDurable() {
        return journal != null;
    }

    @Override
    public Optional<Instant> scheduledTime() {
        return journal == null ? Optional.empty() : journal.scheduledTime();
    }

    /** Starts to collect the submitted tasks, if this attempt is the parent of a batch. */
    void openChildren(Children.Factory factory) {
        // A version without `then` still continues the batch of an earlier attempt, or its children would be lost.
        if (attempt.task().stored().then() != null || (journal != null && journal.checkpointChildren() > 0)) {
            children = factory.open(attempt.task(), this, journal);
        }
    }

    @Nullable
    Journal journal() {
        return journal;
    }

    /** Returns null if the task is not durable. */
    @Nullable
    TransactionHook transactionHook() {
        return journal == null ? null : journal.transactions();
    }

    @Nullable
    Children children() {
        return children;
    }

    /** Keeps the context of the method's log lines, and passes it to {@link Journal#onStart}. */
    void setLogContext(LogContext context) {
        logContext = context;
        if (journal != null) {
            journal.onStart(context);
        }
    }

    /** Returns the context in which to log the attempt's failure. */
    LogContext logContext() {
        LogContext context = logContext;
        return context != null ? context : LogContext.of(task(), attempt.taskId(), attempt());
    }

    /** See {@link Journal#holdsLimit}. */
    boolean holdsLimit() {
        return journal != null && journal.holdsLimit();
    }

    boolean isForMaster() {
        return attempt.task().placement().role() == Role.MASTER;
    }

    /** Returns whether this is a direct call that must not overlap with other calls of its key. */
    boolean isOrderedCall() {
        return attempt.task().flow().isOrdered() && !isDurable();
    }

    boolean isForMasterOf(Partition partition) {
        return isForMaster() && attempt.partition().equals(partition);
    }

    boolean isOverdue(long now) {
        return now - attempt.deadlineNanos() >= 0;
    }

    /**
     * Records that the attempt waits for other attempts.
     *
     * @param leaveQueue tries to remove the attempt from its queue, and returns whether it has done so
     */
    void markWaiting(BooleanSupplier leaveQueue) {
        this.leaveQueue = leaveQueue;
    }

    /** Returns whether the attempt waits for other attempts. */
    boolean isWaiting() {
        return leaveQueue != null && !stopState.hasStarted();
    }

    /** Reports a wait to the caller if a report is due, and returns whether the caller wants the attempt back. */
    boolean reportWait(long now) {
        SlotListener listener = attempt.slotListener();
        if (listener == null || !isWaiting() || now - nextWaitReportNanos < 0) {
            return false;
        }
        // The checks of the watchdog can delay each report, and the interval is a promise to the caller.
        nextWaitReportNanos = now
                + SlotListener.WAIT_REPORT_INTERVAL
                        .minusMillis(Watchdog.WATCH_MILLIS)
                        .toNanos();
        return listener.onWaiting();
    }

    /** Returns whether the attempt has waited for other attempts, and has too little time left to start. */
    boolean hasReached(WaitLimit limit, long now) {
        return isWaiting() && limit.isReached(task(), acceptedNanos, attempt.deadlineNanos(), now);
    }

    /** Removes the attempt from its queue. After true, no thread will start the attempt. */
    boolean tryLeaveQueue() {
        BooleanSupplier action = leaveQueue;
        return action != null && action.getAsBoolean();
    }

    /** Starts the attempt on the current thread. Returns false if the attempt has already been stopped. */
    boolean tryStart(long now) {
        startedNanos = now;
        progressNanos = now;
        return stopState.tryAttachThread();
    }

    /** @param leaveQueue see {@link #markWaiting} */
    void throttleAs(ThrottledJob job, BooleanSupplier leaveQueue) {
        throttled = new Throttled(job, leaveQueue);
    }

    /** Shows the pools whether the attempt computes or waits. Called in each round of the {@link Watchdog}. */
    void showTo(TaskPools pools, long now) {
        Throttled call = throttled;
        Thread thread = stopState.thread();
        boolean isVirtual = thread != null && thread.isVirtual();
        boolean matters = isVirtual || (call != null && !call.job().throttle().isQuiet());
        computingRounds = matters && thread != null && ThreadActivity.computes(thread) ? computingRounds + 1 : 0;
        if (isVirtual) {
            pools.observeVirtualThread(task(), computingRounds);
        }
        if (call == null) {
            return;
        }
        if (stopState.hasStarted()) {
            call.job().observeRunning(computingRounds, startedNanos, now);
            return;
        }
        call.job().observeQueued();
        // The limit may have begun after the attempt was queued, or its pool may wait for a processor.
        if (now - acceptedNanos >= TimeUnit.MILLISECONDS.toNanos(Watchdog.WATCH_MILLIS)) {
            markWaiting(call.leaveQueue());
        }
    }

    /** Shows the throttle how the method or its future has ended. */
    void reportFinish(boolean hasReturned, long now) {
        Throttled call = throttled;
        if (call != null) {
            call.job().onFinish(startedNanos, hasReturned, isCancelled(), now);
        }
    }

    StopState stopState() {
        return stopState;
    }

    OpenCalls openCalls() {
        return openCalls;
    }

    /** Sets the action that may {@linkplain StopState#stopEarly stop} the attempt before a new step. */
    void onBetweenSteps(Runnable action) {
        betweenSteps = action;
    }

    /** Replaces the result or the exception of the method. See {@link CallerTransactions}. */
    void failWith(SeparateCommitException failure) {
        refusal = failure;
    }

    @Nullable
    SeparateCommitException refusal() {
        return refusal;
    }

    /** Records that the method's transaction may have committed although its future was not complete. */
    void markCommittedBeforeResult() {
        committedBeforeResult = true;
    }

    boolean hasCommittedBeforeResult() {
        return committedBeforeResult;
    }

    /**
     * Returns the stop cause that replaces the method's own outcome, or null if there is none. Must be called as soon
     * as the method has finished. A method may detect the loss of the mastership before the interrupt arrives. So the
     * cause is also {@code MASTERSHIP_LOST} if {@link #checkMaster} has failed, or if the method threw any exception
     * and the mastership has ended.
     */
    @Nullable
    StopCause stopCauseAtFinish(boolean threw) {
        StopCause reason = stopState.cause();
        return reason == null && (failedMasterCheck || (threw && hasLostMastership()))
                ? StopCause.MASTERSHIP_LOST
                : reason;
    }

    /**
     * Records that the method or its future has finished, and returns the {@link #stopCauseAtFinish}. The {@link StopCallbacks} run if
     * and only if the result is not null, also if a stop arrives at the same moment.
     */
    @Nullable
    StopCause end(boolean threw) {
        StopCause cause = stopCauseAtFinish(threw);
        if (cause == null && stopState.callbacks().tryDiscard()) {
            return null;
        }
        stopState.callbacks().stop();
        return cause != null ? cause : stopState.cause();
    }

    private boolean hasLostMastership() {
        return isForMaster() && !mastership.isHeld(attempt.partition(), attempt.epoch());
    }

    @Override
    public String task() {
        return attempt.task().name();
    }

    @Override
    public String taskId() {
        refuseInBulk("task id", "Give each item an id of its own, for example as the idempotency key of a request");
        return attempt.taskId();
    }

    /** Also throws in a run of one task, so that a test without load shows the mistake. */
    private void refuseInBulk(String feature, String remedy) {
        if (attempt.task().stored().bulk() > 0) {
            throw new IllegalStateException("Task " + task() + " has bulk, so it has no " + feature
                    + ": a run joins several tasks, and the next attempt can have other items. " + remedy
                    + ", or remove bulk.");
        }
    }

    @Override
    public int attempt() {
        return attempt.number();
    }

    @Override
    public OptionalLong epoch() {
        return attempt.epoch() == 0 ? OptionalLong.empty() : OptionalLong.of(attempt.epoch());
    }

    @Override
    public String partition() {
        return attempt.partition().isCluster() ? "" : attempt.partition().toString();
    }

    @Override
    public Duration remaining() {
        return Duration.ofNanos(Math.max(0, attempt.deadlineNanos() - nanoTime.getAsLong()));
    }

    @Override
    public String callerNode() {
        return attempt.callerNode();
    }

    @Override
    public boolean isCancelled() {
        return stopState.cause() != null;
    }

    @Override
    public Registration closeOnStop(AutoCloseable resource) {
        return stopState.callbacks().register(this, resource);
    }

    @Override
    public void reportProgress(String text) {
        progressNanos = nanoTime.getAsLong();
        if (journal != null) {
            journal.reportProgress(text);
        }
    }

    @Override
    public <T> Optional<T> checkpoint(Class<T> type) {
        refuseInBulk("checkpoint", RECORD_ITEMS);
        return journal == null ? Optional.empty() : journal.checkpoint(type);
    }

    @Override
    public void saveCheckpoint(Object value) {
        refuseInBulk("checkpoint", RECORD_ITEMS);
        progressNanos = nanoTime.getAsLong();
        if (journal == null) {
            TaskContext.super.saveCheckpoint(value);
            return;
        }
        try {
            journal.saveCheckpoint(value);
        } catch (RuntimeException e) {
            throwIfRerun(e);
            throw e;
        }
    }

    @Override
    @SuppressWarnings({"unchecked", "NullAway"}) // The result is that of the step, or was read as the type.
    public <T extends @Nullable Object> T step(String name, Class<@NonNull T> type, TaskStep<T> step) {
        refuseInBulk("steps", RECORD_ITEMS);
        if (journal == null) {
            throw new IllegalStateException("Step '" + name + "' is not run, because task " + task()
                    + " is not durable. Annotate the task with @HaTask(delivery = DURABLE).");
        }
        TaskStep<T> unlessStopped = () -> {
            checkMaster();
            requireNotStopped(name);
            long firstCall = openCalls.nextNumber();
            T result = step.call();
            openCalls.keepFrom(firstCall);
            // A step that returns after an interrupt may have left its work unfinished.
            requireNotStopped(name);
            finishedNewStep = true;
            progressNanos = nanoTime.getAsLong();
            return result;
        };
        Class<?> boxed = ClassUtils.resolvePrimitiveIfNecessary(type);
        // The default method lets checked exceptions pass.
        return TaskContext.super.step(name, type, () -> {
            try {
                return (T) journal.step(name, boxed, unlessStopped, betweenSteps);
            } catch (Exception e) {
                throwIfRerun(e);
                throw e;
            }
        });
    }

    /** Throws a {@link RerunError} if the task would start again after this exception, even without {@code retry}. */
    void throwIfRerun(Exception exception) {
        if (journal == null) {
            return;
        }
        boolean rerunsAfterException = !isCancelled() && journal.decideRerun(Outcome.Failed.of(exception));
        boolean rerunsAfterInterruption = attempt.task().retry().onNodeLoss() == NodeLoss.RERUN;
        if (rerunsAfterInterruption) {
            // A node that was frozen gets its interrupt only some time after it has woken up.
            if (hasLostMastership()) {
                stopState.stop(StopCause.MASTERSHIP_LOST);
            } else if (!rerunsAfterException && !isCancelled() && journal.hasLostClaim(this::isCancelled)) {
                stopState.stop(StopCause.CLAIM_ENDED);
            }
        }
        StopCause cause = stopCauseAtFinish(true);
        if (cause == null ? rerunsAfterException : (cause.isInterruption() && rerunsAfterInterruption)) {
            // On a virtual thread, the flag would make a rollback fail, whose exception would replace the error.
            stopState.clearInterrupt();
            throw new RerunError(attempt, exception);
        }
    }

    /** Returns whether a step has run to its end in this attempt. A skipped step does not count. */
    boolean hasFinishedNewStep() {
        return finishedNewStep;
    }

    private void requireNotStopped(String step) {
        StopCause cause = stopState.cause();
        if (cause != null) {
            throw new CancellationException(
                    "Task " + attempt + " was stopped (" + cause + "), so its step '" + step + "' is not finished.");
        }
    }

    @Override
    public FenceFloors fenceFloors() {
        return mastership.fenceFloors();
    }

    @Override
    public void checkMaster() {
        if (hasLostMastership()) {
            failedMasterCheck = true;
            throw new StaleEpochException("Task " + attempt + " runs for the master of " + attempt.partition()
                    + " in epoch " + attempt.epoch() + ", but this node no longer holds a valid lease for that epoch."
                    + " The task must stop, because another node may be master");
        }
    }
}
