package org.hatask.internal.node;

import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.diagnosis.TaskCounter;
import org.hatask.internal.execute.RunningAttempts.OpenAttempt;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.health.CallCounter;
import org.hatask.internal.health.MasterTaskWatch;
import org.hatask.internal.health.Verdict;

/** Passes the outcomes of this node's attempts to the parts that evaluate them. {@link MarkPublisher} reads these parts. Thread-safe. */
record RunHealth(Verdict verdict, MasterTaskWatch masterTasks, TaskCounter counter, CallCounter calls)
        implements TaskExecutor.RunListener {

    @Override
    public void finished(Attempt attempt, Outcome outcome, long tookNanos, boolean countsForNodeHealth) {
        if (countsForNodeHealth) {
            verdict.recordRun(attempt, outcome, tookNanos);
            masterTasks.recordRun(attempt, outcome, tookNanos, System.nanoTime());
        }
        counter.recordRun(attempt, outcome, tookNanos, System.nanoTime());
    }

    @Override
    public void callFinished(OpenAttempt call, Outcome outcome) {
        calls.record(call, outcome, System.nanoTime());
    }
}
