package org.hatask.internal.execute;

import java.lang.reflect.UndeclaredThrowableException;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.hatask.HaException;
import org.hatask.SnoozeException;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.SlotListener;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.attempt.TaskObserver.AttemptOrigin;
import org.hatask.internal.attempt.TaskObserver.RunObserver;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.context.Bindings;
import org.hatask.internal.context.CallerContext;
import org.hatask.internal.context.LogContext;
import org.hatask.internal.definition.RetrySettings;
import org.hatask.internal.execute.StopState.StopCause;
import org.hatask.internal.execute.pool.CallbackThreads;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * Calls the task's method for an attempt that {@link TaskExecutor} has allowed to start, waits for the future if the
 * method returns one, and determines the outcome. Thread-safe.
 */
final class MethodCaller {

    private static final Logger log = LoggerFactory.getLogger(MethodCaller.class);

    /** Receives the outcome of each attempt whose method was called. */
    interface OutcomeListener {

        void finished(RunningAttempt runningAttempt, Outcome outcome, long tookNanos);
    }

    private final Supplier<Node> self;
    private final LongSupplier nanoTime;
    private final TaskObserver observer;
    private final CallerContext callerContext;
    private final ThreadState threadState;
    private final OutcomeListener listener;
    private final RetryLog retryLog;

    /**
     * Cancels futures, whose callbacks may block, and finishes asynchronous parents of batches. Never closed, because attempts are still stopped after the executor
     * has closed.
     */
    private final Executor cancellations;

    private volatile Children.Factory childrenFactory = (task, attempt, journal) -> {
        throw new HaException(
                "Task " + task + " was not executed, because it has a then task and durable tasks have not started"
                        + " on this node. Call the task after the application has started.");
    };

    MethodCaller(
            Supplier<Node> self,
            LongSupplier nanoTime,
            TaskObserver observer,
            CallerContext callerContext,
            ThreadState threadState,
            OutcomeListener listener) {
        this.self = self;
        this.nanoTime = nanoTime;
        this.observer = observer;
        this.callerContext = callerContext;
        this.threadState = threadState;
        this.listener = listener;
        this.cancellations = threadState.clearAfterEachJob(CallbackThreads.unlimited("ha-cancel-"));
        this.retryLog = new RetryLog(nanoTime);
    }

    void collectChildrenWith(Children.Factory factory) {
        childrenFactory = factory;
    }

    /** Calls the method on the current thread, which {@link ThreadState#prepare} has prepared. */
    void run(RunningAttempt runningAttempt, long startNanos, Callable<@Nullable Object> body) {
        MethodResult returned;
        try {
            returned = call(runningAttempt, body);
        } catch (RuntimeException | Error e) {
            // This error is the engine's: call() returns the errors of the method.
            returned = new MethodResult(
                    RunObserver.NONE, null, e, runningAttempt.stopState().cause(), true);
        } finally {
            runningAttempt.stopState().detachThread();
            threadState.clear(runningAttempt);
        }
        if (returned.error() == null
                && runningAttempt.details().task().signature().async()
                && returned.result() instanceof CompletableFuture<?> future) {
            SlotListener slotListener = runningAttempt.details().slotListener();
            if (slotListener != null && !future.isDone()) {
                slotListener.onReturned();
            }
            finishWhenComplete(runningAttempt, startNanos, future, returned);
        } else {
            finish(runningAttempt, startNanos, returned);
        }
    }

    /** Drops a late result. A remote caller has given up at the deadline, and a local caller must see the same. */
    private static Outcome dropIfLate(RunningAttempt runningAttempt, Outcome original, long now) {
        return !(original instanceof Outcome.Succeeded) || runningAttempt.isDurable() || !runningAttempt.isOverdue(now)
                ? original
                : new Outcome.Unknown(
                        "the method returned after " + runningAttempt.details().deadlineText(), true);
    }

    /**
     * The way in which the task's method ended.
     *
     * @param observed the observer to notify of the outcome
     * @param stop why the attempt was stopped before the method finished; null if it was not stopped
     * @param ended false if the method has returned a future that had not succeeded yet
     */
    private record MethodResult(
            RunObserver observed,
            @Nullable Object result,
            @Nullable Throwable error,
            @Nullable StopCause stop,
            boolean ended) {}

    /**
     * Calls the method. Scopes that observers open on the thread, such as a trace, are closed when the method returns.
     */
    private MethodResult call(RunningAttempt runningAttempt, Callable<@Nullable Object> body) {
        Attempt attempt = runningAttempt.details();
        RunObserver observed = observer.runStarted(attempt, origin(runningAttempt));
        if (attempt.task().schedule().isDeclared()
                && runningAttempt.scheduledTime().isPresent()) {
            observed = observed.around(observer.scheduledRunStarted(attempt.task()));
        }
        Object result = null;
        Throwable error = null;
        try {
            runningAttempt.setBindings(bindingsOf(runningAttempt));
            result = runningAttempt.callWithin(() -> {
                if (!runningAttempt.isOnCallerThread()) {
                    enterContext(runningAttempt);
                }
                runningAttempt.openChildren(childrenFactory);
                return body.call();
            });
        } catch (UndeclaredThrowableException e) {
            // Spring wraps the checked exception of a step if the method of the task does not declare it.
            error = runningAttempt.isDurable() && e.getCause() != null ? e.getCause() : e;
        } catch (Throwable e) {
            error = e;
        }
        boolean awaitsFuture = attempt.task().signature().async()
                && result instanceof CompletableFuture<?> future
                && (!future.isDone() || future.isCompletedExceptionally());
        StopCause stop = awaitsFuture ? null : runningAttempt.end(error != null);
        observed.returned();
        return new MethodResult(observed, result, error, stop, !awaitsFuture);
    }

    private Bindings bindingsOf(RunningAttempt runningAttempt) {
        Attempt attempt = runningAttempt.details();
        return attempt.callerContext().isEmpty()
                ? Bindings.NONE
                : callerContext.readBindings(
                        attempt.callerContext(),
                        !runningAttempt.isDurable() || !CallerContext.isFailureHandler(attempt.task()));
    }

    private void enterContext(RunningAttempt runningAttempt) {
        // The caller's context can replace the whole MDC.
        String traceId = MDC.get("traceId");
        try {
            restoreCallerContext(runningAttempt);
        } finally {
            // If the caller's user is rejected, that failure is logged too.
            putLogContext(runningAttempt.details());
            runningAttempt.setLogContext(LogContext.current(traceId));
        }
    }

    private void restoreCallerContext(RunningAttempt runningAttempt) {
        Attempt attempt = runningAttempt.details();
        if (attempt.callerContext().isEmpty()) {
            return;
        }
        if (runningAttempt.isDurable()) {
            callerContext.restoreFromStore(attempt.task(), attempt.callerContext());
        } else {
            callerContext.restore(attempt.callerContext());
        }
    }

    /**
     * Puts the identifiers of the attempt into the task's log lines. {@link ThreadState#clear} removes them after the
     * attempt.
     */
    private static void putLogContext(Attempt attempt) {
        LogContext.putFields(attempt.task().name(), attempt.taskId(), attempt.number(), MDC::put);
        if (attempt.epoch() != 0) {
            MDC.put("ha.epoch", Long.toString(attempt.epoch()));
        }
    }

    private void finish(RunningAttempt runningAttempt, long startNanos, MethodResult returned) {
        Throwable refusal = runningAttempt.refusal();
        Throwable error = refusal != null ? refusal : RerunError.unwrap(returned.error());
        Outcome original = outcome(runningAttempt, returned.stop(), returned.result(), error);
        long now = nanoTime.getAsLong();
        long took = now - startNanos;
        runningAttempt.reportFinish(error == null, now);
        Outcome outcome = sealChildren(runningAttempt, dropIfLate(runningAttempt, original, now));
        if (outcome instanceof Outcome.Failed failed && !runningAttempt.isDurable()) {
            runningAttempt.logContext().run(() -> logFailure(runningAttempt, failed));
        }
        returned.observed().finished(outcome, took);
        listener.finished(runningAttempt, outcome, took);
    }

    /** Stores the children of a successful parent. If that fails, the failure replaces the outcome. */
    private Outcome sealChildren(RunningAttempt runningAttempt, Outcome outcome) {
        Children children = runningAttempt.children();
        if (children == null) {
            return outcome;
        }
        try {
            TransactionHook hook = runningAttempt.transactionHook();
            if (outcome instanceof Outcome.Succeeded && (hook == null || hook.committedSuccess() == null)) {
                children.seal();
            }
            return outcome;
        } catch (RuntimeException e) {
            return outcome(runningAttempt, runningAttempt.stopCauseAtFinish(true), null, e);
        } finally {
            children.close();
        }
    }

    /** Logs the failure of a direct call. Without a retry, INFO is enough, because the caller handles the exception. */
    private void logFailure(RunningAttempt runningAttempt, Outcome.Failed failed) {
        Attempt attempt = runningAttempt.details();
        RetrySettings retry = attempt.task().retry().forCalls();
        boolean hasLoggedTrace = retry.maxAttempts() > 1
                && !failed.followsCommit()
                && !failed.isCausedBy(SnoozeException.class)
                && retry.noRetryFor().stream().noneMatch(type -> type.isInstance(failed.error()))
                && retryLog.warnIfTraceIsDue(
                        log,
                        "Task " + attempt + " called by node " + attempt.callerNode() + " failed, and may be retried."
                                + " This warning appears at most once a minute for each task and class of exception",
                        attempt.task().name(),
                        failed.error());
        if (hasLoggedTrace || origin(runningAttempt) == AttemptOrigin.LOCAL) {
            return;
        }
        StackTraceElement[] trace = failed.error().getStackTrace();
        log.info(
                "Task {} called by node {} failed with {} at {}. The calling node receives the exception",
                attempt,
                attempt.callerNode(),
                failed.typeNames().get(0),
                trace.length == 0 ? "an unknown location" : trace[0]);
    }

    private AttemptOrigin origin(RunningAttempt runningAttempt) {
        if (runningAttempt.isDurable()) {
            return AttemptOrigin.DURABLE;
        }
        return runningAttempt.details().callerNode().equals(self.get().id())
                ? AttemptOrigin.LOCAL
                : AttemptOrigin.REMOTE;
    }

    /** Finishes the attempt when the returned future completes. Stopping the attempt cancels the future. */
    private void finishWhenComplete(
            RunningAttempt runningAttempt, long startNanos, CompletableFuture<?> future, MethodResult returned) {
        // Cancelling a plain future does not stop its work, which the next task of a limit would then overlap.
        // The same holds for a stage that is derived from the future of a direct call.
        boolean isPlain = future.getClass() == CompletableFuture.class || future.getClass() == ContextFuture.class;
        if (!runningAttempt.holdsLimit() || !isPlain) {
            runningAttempt.stopState().onStop(() -> cancellations.execute(() -> cancel(runningAttempt, future)));
        }
        // Storing the children blocks, which the thread that completes the future may not allow.
        Executor finisher = runningAttempt.children() == null ? Runnable::run : cancellations;
        ContextFuture.whenDone(
                future,
                (value, error) -> finisher.execute(() -> {
                    try {
                        // If the future had already succeeded when the method returned,
                        // a later stop must not replace its result.
                        StopCause stop = returned.ended() ? returned.stop() : runningAttempt.end(error != null);
                        Throwable cause = error instanceof CompletionException && error.getCause() != null
                                ? error.getCause()
                                : error;
                        finish(
                                runningAttempt,
                                startNanos,
                                new MethodResult(returned.observed(), value, cause, stop, true));
                    } catch (RuntimeException | Error e) {
                        runningAttempt.recordEngineError(e);
                    }
                }));
    }

    /** Cancels the future. This may block, because it runs the application's callbacks on the future. */
    private static void cancel(RunningAttempt runningAttempt, CompletableFuture<?> future) {
        try {
            future.cancel(true);
        } catch (RuntimeException e) {
            log.warn(
                    "The future of task {} could not be cancelled."
                            + " The task may keep running. Check the cancel method of the returned future",
                    runningAttempt.details(),
                    e);
        }
    }

    /**
     * Determines the outcome. The result of a stopped attempt is ignored, because a method that returns after an
     * interrupt may have left its work unfinished.
     */
    private Outcome outcome(
            RunningAttempt runningAttempt,
            @Nullable StopCause stop,
            @Nullable Object result,
            @Nullable Throwable error) {
        Attempt attempt = runningAttempt.details();
        TransactionHook hook = runningAttempt.transactionHook();
        Outcome committed = hook == null ? null : hook.committedSuccess();
        if (hook != null && committed != null) {
            if (error != null) {
                hook.onFailureAfterCommit(error);
                runningAttempt
                        .logContext()
                        .run(() -> log.warn(
                                "Task {} threw after its transaction had committed. The task has succeeded and does not run again",
                                attempt,
                                error));
            }
            return committed;
        }
        // A task that fills the heap can make the lease expire. Its OutOfMemoryError must count as a failure, not as an
        // interruption. Otherwise the task would run again on one node after another, for ever.
        if (stop == null || error instanceof OutOfMemoryError) {
            if (error == null) {
                return new Outcome.Succeeded(result);
            }
            Outcome.Failed failed = Outcome.Failed.of(error);
            return runningAttempt.isDurable()
                    ? failed.orSnoozed()
                    : new Outcome.Failed(error, failed.typeNames(), runningAttempt.hasCommittedBeforeResult());
        }
        if (error != null) {
            log.debug("Task {} threw after it was stopped ({})", attempt, stop, error);
        }
        return switch (stop) {
            case TIMED_OUT -> new Outcome.Unknown("the attempt was interrupted after " + attempt.deadlineText(), true);
            case MASTERSHIP_LOST ->
                Outcome.Unknown.interrupted("the attempt was interrupted on node "
                        + self.get().id() + ", whose mastership of epoch " + attempt.epoch() + " ended");
            case CLAIM_ENDED ->
                Outcome.Unknown.interrupted("the attempt was interrupted on node "
                        + self.get().id() + ", which stopped, or lost its lease or its claim");
            case SHUTDOWN ->
                Outcome.Unknown.interrupted("the attempt was interrupted by the shutdown of node "
                        + self.get().id());
            case CALLER_GONE ->
                new Outcome.Unknown(
                        "the attempt was interrupted on node " + self.get().id()
                                + ", because the calling node had left the cluster",
                        false);
            case CALLER_GAVE_UP -> new Outcome.Cancelled();
        };
    }
}
