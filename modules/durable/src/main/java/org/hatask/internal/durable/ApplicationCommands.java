package org.hatask.internal.durable;

import static org.hatask.internal.durable.submit.CallChecker.requireArgument;

import org.hatask.HaTasks;
import org.hatask.TaskContext;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.transaction.Transaction;
import org.hatask.internal.durable.transaction.TransactionResult;
import org.hatask.internal.execute.RunningAttempts;

/** Ties the application's {@linkplain TaskCommands commands} to its open transaction. {@link HaTasks} describes them. Stateless. */
record ApplicationCommands(TaskStoreAccess access, CurrentMode mode, TaskReads reads, TaskCommands commands) {

    boolean cancel(String taskId) {
        requireArgument(taskId, "id of the task");
        commands.explainUnreleased(taskId).ifPresent(reason -> {
            throw new IllegalStateException(reason);
        });
        // The transaction of a cancelled task cannot commit, so it could never store its own cancellation.
        String ownId = TaskContext.find().map(RunningAttempts::idOf).orElse(null);
        if (taskId.equals(ownId) || !Transaction.isOpen() || !access.store().joinsTransaction()) {
            return commands.cancel(taskId).isPresent();
        }
        boolean cancelled =
                access.store().cancelInTransaction(taskId, task -> mode.get().onChanged(task));
        if (cancelled) {
            TransactionResult.rejectWaitsInTransaction(taskId);
        }
        return cancelled;
    }

    boolean retry(String taskId) {
        requireArgument(taskId, "id of the task");
        if (!Transaction.isOpen()) {
            return commands.retry(taskId).isPresent();
        }
        boolean allowed = reads.summary(taskId).filter(TaskRecord::allowsRetry).isPresent();
        if (allowed) {
            Transaction.writeAfterCommit("the retry of task " + taskId, () -> commands.retry(taskId), reason -> {});
        }
        return allowed;
    }

    boolean runNow(String taskId) {
        requireArgument(taskId, "id of the task");
        if (!Transaction.isOpen()) {
            return commands.runNow(taskId).isPresent();
        }
        boolean waits = reads.summary(taskId)
                .filter(task -> task.allowsRunNow(reads.now()))
                .isPresent();
        // A task that does not wait now may have snoozed by the time of the commit.
        Transaction.writeAfterCommit("the new due time of task " + taskId, () -> commands.runNow(taskId), reason -> {});
        return waits;
    }

    static void requireNoTransaction(String method, String task) {
        if (Transaction.isOpen()) {
            throw new IllegalStateException("HaTasks." + method + "(…) was called for task '" + task
                    + "' in an open transaction. No task is changed, because a rollback could not undo the change."
                    + " Call the method after the commit, for example in a durable task that is not @Transactional.");
        }
    }
}
