package org.hatask.internal.execute;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.hatask.HaException;
import org.hatask.TaskContext;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.supervision.HeapGuard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls the method of an admitted attempt, follows the future that it may return, and determines the outcome. Thread-safe. */
final class MethodCaller {

    private static final Logger log = LoggerFactory.getLogger(MethodCaller.class);

    /** Receives the outcome of each attempt whose method was called. */
    interface OutcomeListener {

        void finished(RunningAttempt entry, Outcome outcome, long tookNanos);
    }

    private final Supplier<Node> self;
    private final LongSupplier nanoTime;
    private final TaskObserver observer;
    private final CallerContext callerContext;
    private final ThreadState threadState;
    private final OutcomeListener listener;

    /** Cancels futures, whose callbacks may block. Never closed, because attempts are still stopped after the executor has closed. */
    private final ExecutorService cancellations = Executors.newCachedThreadPool(new DaemonThreads("ha-cancel-"));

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
    }

    /** Calls the method on the current thread, which {@link ThreadState#prepare} has prepared. */
    void run(RunningAttempt entry, long begun, Callable<@Nullable Object> body) {
        MethodResult ran;
        try {
            ran = call(entry, body);
        } catch (RuntimeException | Error e) {
            // This error is the engine's: call() returns the errors of the method.
            ran = new MethodResult(TaskObserver.RunObserver.NONE, null, e, entry.stopReason());
        } finally {
            entry.detachThread();
            threadState.clear();
        }
        if (ran.error() == null
                && entry.details().task().async()
                && ran.result() instanceof CompletableFuture<?> future) {
            finishWhenComplete(entry, begun, future, ran);
        } else {
            finish(entry, begun, outcome(entry, ran.stop(), ran.result(), ran.error()), ran.observed());
        }
    }

    /** Drops a late result. A remote caller has given up at the deadline, and a local caller must see the same. */
    private static Outcome dropIfLate(RunningAttempt entry, Outcome ended, long now) {
        return !(ended instanceof Outcome.Succeeded) || entry.isDurable() || !entry.isOverdue(now)
                ? ended
                : new Outcome.Unknown(
                        "it returned after its timeout of "
                                + entry.details().task().timeoutText(),
                        true);
    }

    /** The observer of a method, its result or exception, and why the attempt was stopped before the method finished. */
    private record MethodResult(
            TaskObserver.RunObserver observed,
            @Nullable Object result,
            @Nullable Throwable error,
            RunningAttempt.@Nullable StopCause stop) {}

    /** What observers open on the thread, such as the scope of a trace, is there for the method alone, too. */
    private MethodResult call(RunningAttempt entry, Callable<@Nullable Object> body) {
        Attempt attempt = entry.details();
        TaskObserver.RunObserver observed = observer.runStarted(attempt, origin(entry));
        Object result = null;
        Throwable error = null;
        try {
            if (!attempt.callerContext().isEmpty()) {
                callerContext.restore(attempt.callerContext());
            }
            LogContext.put(attempt);
            result = TaskContext.callWith(entry, body);
        } catch (Throwable e) {
            error = e;
        }
        RunningAttempt.StopCause stop = entry.stopReasonAtFinish(error != null);
        HeapGuard.awaitAvailable(); // Otherwise the outcome could be lost while another task fills the heap.
        observed.returned();
        return new MethodResult(observed, result, error, stop);
    }

    private void finish(RunningAttempt entry, long begun, Outcome ended, TaskObserver.RunObserver observed) {
        long now = nanoTime.getAsLong();
        long took = now - begun;
        Outcome what = dropIfLate(entry, ended, now);
        if (what instanceof Outcome.Failed failed && origin(entry) == TaskObserver.AttemptOrigin.REMOTE) {
            logFailure(entry.details(), failed);
        }
        observed.finished(what, took);
        listener.finished(entry, what, took);
    }

    /** Logs only at INFO, because the caller on the other node handles the failure. */
    private static void logFailure(Attempt attempt, Outcome.Failed failed) {
        StackTraceElement[] trace = failed.error().getStackTrace();
        log.info(
                "Task {} of node {} failed with {} at {}",
                attempt,
                attempt.callerNode(),
                failed.typeNames().get(0),
                trace.length == 0 ? "an unknown place" : trace[0]);
    }

    private TaskObserver.AttemptOrigin origin(RunningAttempt entry) {
        if (entry.isDurable()) {
            return TaskObserver.AttemptOrigin.DURABLE;
        }
        return entry.details().callerNode().equals(self.get().id())
                ? TaskObserver.AttemptOrigin.LOCAL
                : TaskObserver.AttemptOrigin.REMOTE;
    }

    /** The method has returned a future: the attempt runs until that completes; to stop it means to cancel the future. */
    private void finishWhenComplete(RunningAttempt entry, long begun, CompletableFuture<?> future, MethodResult ran) {
        boolean doneOnReturn = future.isDone() && !future.isCompletedExceptionally();
        entry.onStop(() -> cancellations.execute(() -> cancel(entry, future)));
        future.whenComplete((value, error) -> {
            try {
                RunningAttempt.StopCause stop = doneOnReturn ? ran.stop() : entry.stopReasonAtFinish(error != null);
                finish(entry, begun, outcome(entry, stop, value, error == null ? null : unwrap(error)), ran.observed());
            } catch (RuntimeException | Error e) {
                entry.recordEngineError(e);
            }
        });
    }

    /** Runs the application's callbacks on the future, which may block. */
    private static void cancel(RunningAttempt entry, CompletableFuture<?> future) {
        try {
            future.cancel(true);
        } catch (RuntimeException e) {
            log.warn("The future of task {} could not be cancelled", entry.details(), e);
        }
    }

    private static Throwable unwrap(Throwable error) {
        return error instanceof CompletionException && error.getCause() != null ? error.getCause() : error;
    }

    /** A stopped attempt has no outcome of its own: a method that returns after an interrupt may have left its work unfinished. */
    private Outcome outcome(
            RunningAttempt entry,
            RunningAttempt.@Nullable StopCause stop,
            @Nullable Object result,
            @Nullable Throwable error) {
        Attempt attempt = entry.details();
        // A task that fills the heap causes the loss of a lease itself, and must not move from node to node for ever.
        if (stop == null || error instanceof OutOfMemoryError) {
            return error == null ? new Outcome.Succeeded(result) : Outcome.Failed.of(error);
        }
        if (error != null) {
            log.debug("Task {} threw after it was stopped ({})", attempt, stop, error);
        }
        return switch (stop) {
            case TIMED_OUT ->
                new Outcome.Unknown(
                        "it was interrupted after its timeout of "
                                + attempt.task().timeoutText(),
                        true);
            case MASTERSHIP_LOST ->
                Outcome.Unknown.interrupted("it was interrupted on node "
                        + self.get().id() + ", whose mastership of epoch " + attempt.epoch() + " ended");
            case SHUTDOWN ->
                Outcome.Unknown.interrupted(
                        "it was interrupted by the stop of node " + self.get().id());
            case CALLER_GONE ->
                new Outcome.Unknown(
                        "it was interrupted on node " + self.get().id() + ", as its caller had left the cluster",
                        false);
            case CALLER_GAVE_UP -> new Outcome.Cancelled();
            case DEADLOCKED -> Outcome.Failed.of(new HaException(entry.deadlock(), error));
        };
    }
}
