package org.hatask.internal.durable;

import org.hatask.internal.definition.InvalidTaskException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;

/** Fails the startup of a node without a task store if a declaration needs the store. */
final class TaskStoreCheck {

    private final String advice;

    TaskStoreCheck(String advice) {
        this.advice = advice;
    }

    void checkWithoutStore(TaskRegistry tasks) {
        refuseIf(tasks.defaultFailureHandler().isPresent(), "ha.durable.on-failure is set");
        // These declarations come first, because they are the reason why the tasks that they name are durable.
        for (TaskDefinition task : tasks.all()) {
            refuseIf(task.stored().then() != null, "Task '" + task + "' has then");
            refuseIf(task.stored().onFailure() != null, "Task '" + task + "' has onFailure");
        }
        for (TaskDefinition task : tasks.all()) {
            refuseIf(task.isDurable(), "Task '" + task + "' is durable");
            if (task.isStored()) {
                refuseIf(task.flow().limit() != null, "The scheduled task '" + task + "' has a limit");
                refuseIf(task.flow().priority() != 0, "The scheduled task '" + task + "' has a priority");
            }
        }
    }

    private void refuseIf(boolean isDeclared, String declaration) {
        if (isDeclared) {
            throw new InvalidTaskException(declaration + ", but the application has no task store.", advice);
        }
    }
}
