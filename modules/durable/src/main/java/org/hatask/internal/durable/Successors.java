package org.hatask.internal.durable;

import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a task that was submitted with {@code replaceWaiting()} from being followed by older arguments. Such a <em>successor</em> was
 * stored while its predecessor was claimed. The predecessor may since have returned to the store, for a retry or after the loss of its
 * node. Stateless.
 *
 * @param delay how long a successor waits after a node was faster to claim its predecessor
 */
record Successors(TaskStore store, Duration delay) {

    private static final Logger log = LoggerFactory.getLogger(Successors.class);

    /** Limits how many predecessors are followed, because corrupt records may form a cycle. */
    private static final int MAX_PREDECESSORS = 16;

    /**
     * Cancels the unfinished predecessors of a claimed task. Called just before the task's method.
     *
     * @return the change to store instead of calling the method; null if the method is to be called
     */
    @Nullable
    UnaryOperator<TaskRecord> replacementStep(TaskRecord task) {
        String id = task.flow().predecessor();
        // A predecessor may itself be a successor that was replaced before it could cancel its own predecessor.
        for (int i = 0; id != null && i < MAX_PREDECESSORS; i++) {
            List<TaskRecord> found = store.find(List.of(id));
            if (found.isEmpty() || found.get(0).state() == TaskState.SUCCEEDED) {
                break;
            }
            TaskRecord earlier = found.get(0);
            if (!earlier.state().isFinal() && !cancel(earlier, task)) {
                return record -> Transitions.release(record, store.now().plus(delay));
            }
            id = earlier.flow().predecessor();
        }
        return null;
    }

    private boolean cancel(TaskRecord earlier, TaskRecord successor) {
        boolean cancelled = earlier.state() != TaskState.RUNNING
                && store.replace(List.of(Transitions.cancel(earlier, store.now())))
                        .get(0);
        if (cancelled) {
            log.info("Task {} is cancelled, because its successor {} starts with newer arguments", earlier, successor);
        }
        return cancelled;
    }
}
