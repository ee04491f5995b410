package org.hatask.internal.execute;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.context.Bindings;
import org.hatask.internal.context.CallbackContext;
import org.hatask.internal.context.CallerContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.supervision.TraceContext;
import org.jspecify.annotations.Nullable;

/**
 * Runs the jobs that complete the futures of calls, and therefore the application's <em>callbacks</em> on these futures. Such a job gets
 * the context of the code that made the call, and its thread is cleared afterwards. A {@link ContextFuture} replaces that context for a
 * callback whose attaching code has one of its own. Thread-safe.
 */
public final class Callbacks {

    private final Executor threads;
    private final CallerContext callerContext;
    private final TaskObserver observer;

    /**
     * @param threads must not let a blocked job delay other jobs
     * @param loader the class loader of the application
     */
    public Callbacks(
            Executor threads, @Nullable ClassLoader loader, CallerContext callerContext, TaskObserver observer) {
        this.threads = new ThreadState(loader, callerContext).clearAfterEachJob(threads);
        this.callerContext = callerContext;
        this.observer = observer;
    }

    /**
     * Returns an executor whose jobs have the user, the trace, the registered values and the {@linkplain Nesting depth} that the current
     * thread has now.
     *
     * @param captured the context that the call has {@linkplain CallerContext#capture captured} anyway; null if there is no call
     */
    public Executor forCurrentCaller(@Nullable String captured) {
        int depth = Nesting.depthOfNextCall();
        Runnable restore = callerContext.captureForCompletion(captured);
        Executor completions = callerContext.captureBindings().completions();
        TraceContext trace = TraceContext.current();
        Executor continuation = observer.inCurrentTrace(job -> threads.execute(() -> {
            try {
                restore.run();
            } finally {
                // The job completes a future, so it runs even if an accessor of the application has thrown an Error.
                runAt(depth, () -> completions.execute(job));
            }
        }));
        // The span of a Java agent is no observation.
        return job -> continuation.execute(trace.wrap(job));
    }

    private static void runAt(int depth, Runnable job) {
        Nesting.<@Nullable Void>continueAt(depth, () -> {
            job.run();
            return null;
        });
    }

    /**
     * Returns the argument for the {@link ContextFuture} of a call. Returns null if the caller gets a {@code Mono} instead of the future:
     * its subscriber has made the call, and may have its user only in the Reactor context.
     */
    public @Nullable Callbacks forFutureOf(TaskDefinition task) {
        return task.signature().isReactive() || task.signature().isSuspending() ? null : this;
    }

    /**
     * Captures the user, the registered values and the trace of the current thread, for a callback that it is attaching. Throws nothing.
     *
     * @return null if the callback needs no change of its thread
     */
    @Nullable
    CallbackContext captureForCallback() {
        try {
            CallbackContext context = callerContext.captureForCallback(false);
            Bindings bindings = callerContext.captureBindings();
            if (context == null) {
                // The callback keeps the scoped values of the call, but never gets those of an application's thread.
                return bindings.all().isEmpty()
                        ? null
                        : callback -> (Bindings.isInCompletion() ? Bindings.ofCompletion() : bindings)
                                .run(() -> callback.accept(null));
            }
            TraceContext trace = TraceContext.current();
            Executor inTrace = observer.inCurrentTrace(Runnable::run);
            return callback -> runWith(
                    bindings,
                    () -> context.run(failure -> inTrace.execute(trace.wrap(() -> callback.accept(failure)))));
        } catch (RuntimeException e) {
            return callback -> callback.accept(e);
        }
    }

    /**
     * Moves the callback to another thread if the call has a scoped value that the callback must not see. A thread of the application
     * keeps the callback, which may need the locks of that thread.
     */
    private void runWith(Bindings bindings, Runnable callback) {
        if (Bindings.isInCompletion() && bindings.leaksOnCurrentThread()) {
            int depth = Nesting.depthOfNextCall();
            CompletableFuture.runAsync(() -> runAt(depth, () -> bindings.run(callback)), threads)
                    .join();
        } else {
            bindings.run(callback);
        }
    }
}
