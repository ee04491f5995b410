package org.hatask.internal.attempt;

/** Why a node did not start an attempt. The order of the constants is part of the wire protocol. */
public enum Refusal {
    /** The node's queue is full, or the attempt has waited there for too long. */
    BUSY,
    /** The node is stopping, or an operator has drained the node. */
    DRAINING,
    /** The node is not the master, or its lease is not valid at the moment. */
    NOT_MASTER,
    /** The node is the master, but not in the epoch (the numbered term of a master) that the caller expected. */
    STALE_EPOCH,
    /** The node has {@code ha.node.accepts-tasks=false}, lacks a label that the task requires, or is excluded from the cluster. */
    NOT_ACCEPTING,
    /** The node has no task with this name and signature. */
    UNKNOWN_TASK,
    /** The node could not deserialize the arguments. */
    BAD_ARGUMENTS,
    /** The deadline passed before the attempt could start. */
    TOO_LATE,
    /** The node had not received the attempt when the outcome was queried, and will not start the attempt later. */
    NOT_RECEIVED,
    /** The attempt waited for a slot, and the caller has asked for it back; see {@link SlotListener#onWaiting}. */
    HANDED_BACK;

    /** Returns whether the call should not be sent to this node again. */
    public boolean isPermanent() {
        return this == NOT_ACCEPTING || this == UNKNOWN_TASK || this == BAD_ARGUMENTS;
    }
}
