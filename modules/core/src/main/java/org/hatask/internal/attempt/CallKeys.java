package org.hatask.internal.attempt;

import java.util.List;
import java.util.Objects;
import org.hatask.internal.definition.TaskDefinition;

/**
 * The keys that determine the order of a direct call. They are sent beside the arguments, because the master must queue a
 * call before deserializing its arguments.
 *
 * @param own a hash of the call's key; empty unless the task is a {@code MASTER} task with a key
 * @param enclosing the {@linkplain #queue queues} that the enclosing ordered calls keep busy, separated by commas
 */
public record CallKeys(String own, String enclosing) {

    public static final CallKeys NONE = new CallKeys("", "");

    /** Returns the name of the call's queue in {@code KeyQueues}. Tasks with the same limit name share the queue of a key. */
    public String queue(TaskDefinition orderedTask) {
        return Integer.toHexString(Objects.requireNonNull(orderedTask.flow().limit())
                        .name()
                        .hashCode()) + "-" + own;
    }

    /** Returns whether the call would wait for a call that encloses it. */
    public boolean waitsForEnclosingCall(TaskDefinition orderedTask) {
        return List.of(enclosing.split(",")).contains(queue(orderedTask));
    }
}
