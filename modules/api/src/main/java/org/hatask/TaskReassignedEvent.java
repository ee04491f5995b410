package org.hatask;

import org.hatask.internal.value.Events;

/**
 * Reports that a durable task was recovered from a node that died or could not renew its lease. Published only on the node that
 * performed the recovery.
 */
public interface TaskReassignedEvent extends HaEvent {

    /** Returns the name of the task. */
    String task();

    /** Returns the id of the task. */
    String taskId();

    /** Returns the id of the node that had claimed the task. */
    String node();

    /**
     * Returns the new state: {@link TaskState#PENDING} if the task will run again, {@link TaskState#FAILED} if it may have run and must
     * not run twice, {@link TaskState#PARKED} if several nodes died while executing it, or {@link TaskState#CANCELLED} if a cancellation
     * had been requested.
     */
    TaskState state();

    /** Creates an event for a unit test of a listener. */
    static TaskReassignedEvent of(String task, String taskId, String node, TaskState state) {
        return new Events.TaskReassigned(task, taskId, node, state);
    }
}
