package org.hatask.internal.autoconfigure;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.internal.dispatch.CallerCheck;
import org.hatask.internal.durable.Transaction;
import org.hatask.internal.execute.TaskDefinition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.util.context.ContextView;

/**
 * Logs a warning, once per task, for a direct call from inside a writing transaction. Without {@code @HaTask}, the
 * method would have joined that transaction. Thread-safe.
 */
final class TransactionWarning implements CallerCheck {

    private static final Logger log = LoggerFactory.getLogger(TransactionWarning.class);

    private final TestSupport tests;
    private final Set<String> reportedTasks = ConcurrentHashMap.newKeySet();

    TransactionWarning(TestSupport tests) {
        this.tests = tests;
    }

    @Override
    public void beforeCall(TaskDefinition task) {
        if (!task.isDurable() && Transaction.isWriting() && !tests.isInTestTransaction()) {
            report(task);
        }
    }

    @Override
    public void beforeSubscription(TaskDefinition task, ContextView context) {
        if (!task.isDurable() && Transaction.isWriting(context)) {
            report(task);
        }
    }

    private void report(TaskDefinition task) {
        if (reportedTasks.add(task.name())) {
            log.warn(
                    "Task {} is called inside a writing transaction, but does not join that transaction. The task does"
                            + " not see uncommitted data, waits for rows that the caller has locked, and is not rolled back with"
                            + " the caller; changes to the entities that it returns are not saved. Call the task outside the"
                            + " transaction, move @HaTask to the method that starts the transaction, or use delivery = DURABLE",
                    task);
        }
    }
}
