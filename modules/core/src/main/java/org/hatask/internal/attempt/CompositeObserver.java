package org.hatask.internal.attempt;

import java.util.concurrent.Executor;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;

/**
 * Forwards all events to two observers; {@link TaskObserver} explains calls, attempts and runs. Finish events go to the
 * second observer first, so that thread-bound tracing scopes close in the reverse order of opening.
 */
record CompositeObserver(TaskObserver first, TaskObserver second) implements TaskObserver {

    @Override
    public CallObserver callStarted(TaskDefinition task, String taskId) {
        return both(first.callStarted(task, taskId), second.callStarted(task, taskId));
    }

    private static CallObserver both(CallObserver outer, CallObserver inner) {
        return new CallObserver() {
            @Override
            public AttemptObserver attemptStarted(Node node, Attempt attempt, boolean isLocal) {
                return both(outer.attemptStarted(node, attempt, isLocal), inner.attemptStarted(node, attempt, isLocal));
            }

            @Override
            public CallObserver forMember() {
                return both(outer.forMember(), inner.forMember());
            }

            @Override
            public void finished(CallResult result, @Nullable Throwable error, long tookNanos) {
                inner.finished(result, error, tookNanos);
                outer.finished(result, error, tookNanos);
            }
        };
    }

    private static AttemptObserver both(AttemptObserver outer, AttemptObserver inner) {
        return new AttemptObserver() {
            @Override
            public Trace trace() {
                return inner.trace() == Trace.NONE ? outer.trace() : inner.trace();
            }

            @Override
            public void finished(Outcome outcome, long tookNanos) {
                inner.finished(outcome, tookNanos);
                outer.finished(outcome, tookNanos);
            }
        };
    }

    @Override
    public Trace submitting(String taskName) {
        Trace outer = first.submitting(taskName);
        Trace inner = second.submitting(taskName);
        return inner == Trace.NONE ? outer : inner;
    }

    @Override
    public RunObserver runStarted(Attempt attempt, AttemptOrigin origin) {
        return first.runStarted(attempt, origin).around(second.runStarted(attempt, origin));
    }

    @Override
    public RunObserver scheduledRunStarted(TaskDefinition task) {
        return first.scheduledRunStarted(task).around(second.scheduledRunStarted(task));
    }

    @Override
    public Executor inCurrentTrace(Executor threads) {
        return second.inCurrentTrace(first.inCurrentTrace(threads));
    }
}
