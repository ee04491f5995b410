package org.hatask.internal.autoconfigure;

import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.execute.FlowSettings;
import org.hatask.internal.execute.InvalidTaskException;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskRegistry;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Fails the startup if the task store would ignore the key, the priority, the limit, the batch or the failure handler of a task. */
final class FlowControlCheck {

    private static final Logger log = LoggerFactory.getLogger(FlowControlCheck.class);

    private FlowControlCheck() {}

    /** @param standalone whether {@code ha.enabled} is false, as in the tests of an application that uses another store in production */
    static void check(TaskRegistry tasks, TaskStore store, boolean standalone) {
        if (tasks.defaultFailureHandler().isPresent() && !store.supportsFailureHandlers()) {
            throw unsupported("ha.durable.on-failure is set", store, "failure handlers", "the property");
        }
        for (TaskDefinition task : tasks.all()) {
            if (task.then() != null && !store.supportsBatches()) {
                throw unsupported("Task '" + task + "' has then", store, "batches", "then");
            }
            if (task.onFailure() != null && !store.supportsFailureHandlers()) {
                throw unsupported("Task '" + task + "' has onFailure", store, "failure handlers", "onFailure");
            }
            FlowSettings flow = task.flow();
            if (!task.isStored() || flow.equals(FlowSettings.NONE)) {
                continue;
            }
            String setting = flow.limit() != null ? "limit" : flow.priority() != 0 ? "priority" : "@TaskKey";
            if (!store.supportsFlowControl()) {
                throw unsupported(
                        "Task '" + task + "' has a " + setting, store, "keys, priorities and limits", "the " + setting);
            }
            if (!task.isDurable() && !store.isShared()) {
                String problem = "Task '" + task + "' has a " + setting
                        + " that has no effect, because its schedule is not stored in a task store of one process.";
                if (!standalone) {
                    throw new InvalidTaskException(problem, remedy("the " + setting) + " Or set delivery = DURABLE.");
                }
                log.warn("{} To apply the {} with ha.enabled=false, set delivery = DURABLE", problem, setting);
            }
        }
    }

    private static InvalidTaskException unsupported(
            String declaration, TaskStore store, String feature, String setting) {
        return new InvalidTaskException(
                declaration + ", but the task store " + store.getClass().getSimpleName() + " supports no " + feature
                        + ".",
                remedy(setting));
    }

    private static String remedy(String setting) {
        return "Set ha.task-store.type=jdbc, or remove " + setting + ".";
    }
}
