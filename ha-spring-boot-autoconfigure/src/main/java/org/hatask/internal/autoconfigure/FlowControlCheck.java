package org.hatask.internal.autoconfigure;

import org.hatask.internal.execute.FlowSettings;
import org.hatask.internal.execute.InvalidTaskException;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskRegistry;
import org.hatask.spi.TaskStore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Fails the startup if the task store would ignore the key, the priority or the limit of a task. */
final class FlowControlCheck {

    private static final Logger log = LoggerFactory.getLogger(FlowControlCheck.class);

    private FlowControlCheck() {}

    /** @param standalone whether {@code ha.enabled} is false, as in the tests of an application that uses another store in production */
    static void check(TaskRegistry tasks, TaskStore store, boolean standalone) {
        for (TaskDefinition task : tasks.all()) {
            FlowSettings flow = task.flow();
            if (!task.isStored() || flow.equals(FlowSettings.NONE)) {
                continue;
            }
            String setting = flow.limit() != null ? "limit" : flow.priority() != 0 ? "priority" : "@TaskKey";
            String remedy = "Set ha.task-store.type=jdbc, or remove the " + setting + ".";
            if (!store.supportsFlowControl()) {
                throw new InvalidTaskException(
                        "Task '" + task + "' has a " + setting + ", but the task store "
                                + store.getClass().getSimpleName() + " supports no keys, priorities and limits.",
                        remedy);
            }
            if (!task.isDurable() && !store.isShared()) {
                String problem = "Task '" + task + "' has a " + setting
                        + " that has no effect, because its schedule is not stored in a task store of one process.";
                if (!standalone) {
                    throw new InvalidTaskException(problem, remedy + " Or set delivery = DURABLE.");
                }
                log.warn("{} To apply the {} with ha.enabled=false, set delivery = DURABLE", problem, setting);
            }
        }
    }
}
