package org.hatask.internal.execute;

import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/** Tells two observers, and the second first of what ends, so that what they open on a thread is closed in reverse. */
record CompositeObserver(TaskObserver first, TaskObserver second) implements TaskObserver {

    @Override
    public CallObserver callStarted(TaskDefinition task, String taskId) {
        CallObserver ours = first.callStarted(task, taskId);
        CallObserver theirs = second.callStarted(task, taskId);
        if (ours == CallObserver.NONE || theirs == CallObserver.NONE) {
            return ours == CallObserver.NONE ? theirs : ours;
        }
        return new CallObserver() {
            @Override
            public AttemptObserver attemptStarted(Node node, Attempt attempt, boolean here) {
                return both(ours.attemptStarted(node, attempt, here), theirs.attemptStarted(node, attempt, here));
            }

            @Override
            public void finished(CallResult ending, @Nullable Throwable error, long tookNanos) {
                theirs.finished(ending, error, tookNanos);
                ours.finished(ending, error, tookNanos);
            }
        };
    }

    private static AttemptObserver both(AttemptObserver ours, AttemptObserver theirs) {
        if (ours == AttemptObserver.NONE || theirs == AttemptObserver.NONE) {
            return ours == AttemptObserver.NONE ? theirs : ours;
        }
        return new AttemptObserver() {
            @Override
            public Trace trace() {
                return theirs.trace() == Trace.NONE ? ours.trace() : theirs.trace();
            }

            @Override
            public void finished(Outcome outcome, long tookNanos) {
                theirs.finished(outcome, tookNanos);
                ours.finished(outcome, tookNanos);
            }
        };
    }

    @Override
    public RunObserver runStarted(Attempt attempt, AttemptOrigin origin) {
        RunObserver ours = first.runStarted(attempt, origin);
        RunObserver theirs = second.runStarted(attempt, origin);
        if (ours == RunObserver.NONE || theirs == RunObserver.NONE) {
            return ours == RunObserver.NONE ? theirs : ours;
        }
        return new RunObserver() {
            @Override
            public void returned() {
                theirs.returned();
                ours.returned();
            }

            @Override
            public void finished(Outcome outcome, long tookNanos) {
                theirs.finished(outcome, tookNanos);
                ours.finished(outcome, tookNanos);
            }
        };
    }
}
