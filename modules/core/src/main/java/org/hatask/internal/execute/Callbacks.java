package org.hatask.internal.execute;

import java.util.concurrent.Executor;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.context.CallerContext;
import org.hatask.internal.supervision.TraceContext;
import org.jspecify.annotations.Nullable;

/**
 * Runs the jobs that complete the futures of calls, and therefore the application's <em>callbacks</em> on these futures. A callback
 * continues the work of the code that made the call, so it gets the context of that code. Its thread is cleared afterwards. Thread-safe.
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
        Runnable restore = callerContext.captureForCallbacks(captured);
        TraceContext trace = TraceContext.current();
        Executor continuation = observer.inCurrentTrace(job -> threads.execute(() -> {
            try {
                restore.run();
            } finally {
                // The job completes a future, so it runs even if an accessor of the application has thrown an Error.
                Nesting.<@Nullable Void>continueAt(depth, () -> {
                    job.run();
                    return null;
                });
            }
        }));
        // The span of a Java agent is no observation.
        return job -> continuation.execute(trace.wrap(job));
    }
}
