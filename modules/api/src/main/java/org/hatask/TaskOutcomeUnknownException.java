package org.hatask;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reports that an attempt was sent to a node and did not finish normally: the node died, the link broke, the attempt timed out, or a
 * shutdown or hand-over interrupted it. The outcome is {@link TaskOutcome#MAY_HAVE_RUN}.
 *
 * <p>The caller receives this exception only if no further attempt follows, for example because the task has no {@link Retry}.
 */
public class TaskOutcomeUnknownException extends TaskException {

    /** Tells why the outcome of an attempt is unknown. */
    public enum Reason {
        /** The node died, or the link to the node broke. */
        LOST,
        /** A shutdown or the end of a mastership interrupted the method. */
        INTERRUPTED,
        /** The attempt timed out, or the reason was not recorded, as for the stored outcome of a durable task. */
        OTHER
    }

    private final Reason reason;

    /** Creates an exception for an attempt on the given node, with the reason {@link Reason#OTHER}. */
    public TaskOutcomeUnknownException(
            String message, String task, String taskId, String node, @Nullable Throwable cause) {
        this(message, task, taskId, node, Reason.OTHER, cause);
    }

    /** Creates an exception for an attempt on the given node. */
    public TaskOutcomeUnknownException(
            String message, String task, String taskId, String node, Reason reason, @Nullable Throwable cause) {
        super(message, task, taskId, node, TaskOutcome.MAY_HAVE_RUN, cause);
        this.reason = reason;
    }

    /**
     * Returns why the outcome is unknown. If a durable task or a scheduled run does not catch this exception, its own attempt also counts as
     * lost or interrupted. A lost call inside a {@linkplain TaskContext#step(String, Class, TaskStep) step} is an ordinary failure instead.
     */
    public Reason reason() {
        return reason;
    }

    /** Returns the id of the call, which is the same as {@link TaskContext#taskId()}. Never returns null. */
    @Override
    public String taskId() {
        return Objects.requireNonNull(super.taskId());
    }

    /** Returns the id of the node that received the last attempt. Never returns null. */
    @Override
    public String node() {
        return Objects.requireNonNull(super.node());
    }
}
