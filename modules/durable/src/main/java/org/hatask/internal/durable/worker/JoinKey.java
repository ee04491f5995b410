package org.hatask.internal.durable.worker;

import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.submit.OnFailure;

/**
 * Holds the values that claimed tasks of a method with {@code bulk} must share to join one {@link Run}.
 *
 * @param attempt the number of the attempt, which the method can read
 * @param values the registered values of the context, such as the tenant
 * @param skipsDefaultHandler the setting that the tasks which the method submits inherit
 */
public record JoinKey(
        String task, String worker, long epoch, int priority, int attempt, String values, boolean skipsDefaultHandler) {

    JoinKey(TaskRecord task, String worker, String values) {
        this(
                task.task(),
                worker,
                task.epoch(),
                task.flow().priority(),
                task.attempt(),
                values,
                OnFailure.skipsDefault(task.onFailure()));
    }

    /**
     * Returns whether a claimed task may join others. A crash must not count against tasks that only shared a run with its cause, so the
     * attempt must be excused. A claim excuses no rerun, so a task runs alone after an interruption or a loss. A task that has hung or was
     * in a counted crash would delay the others for too long.
     */
    static boolean mayJoin(TaskRecord task) {
        TaskAttempt attempt = task.lastAttempt();
        return attempt != null
                && attempt.excused()
                && task.nodeDeaths() == 0
                && (task.failure() == null || task.failure().kind() != TaskFailure.Kind.TIMED_OUT)
                && task.rerunsOnNodeLoss()
                && task.flow().key() == null
                && !task.flow().ordered()
                && !task.isExclusive()
                && !task.isThenTask()
                && task.failureOf() == null;
    }
}
