package org.hatask.internal.link.protocol;

/**
 * Asks another node to read the task store now instead of at its next poll. A signal has no response and may be lost. The receiver
 * acts only on the contents of the store, so a false signal costs one read.
 *
 * @param subject the name or the id of a task, depending on the kind
 * @param hops how many nodes have sent this signal so far, from 0 to 255
 */
public record Signal(Kind kind, String subject, int hops) {

    /** The position of a constant is its code on the wire. */
    public enum Kind {
        /** Stands for the kinds of later versions, which the receiver ignores. */
        UNKNOWN,
        /** Durable tasks with the name in the subject may be ready to start. */
        TASKS_DUE,
        /** The durable task with the id in the subject has finished. */
        TASK_FINISHED
    }
}
