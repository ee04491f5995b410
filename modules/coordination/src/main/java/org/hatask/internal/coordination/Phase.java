package org.hatask.internal.coordination;

/**
 * Where a node stands towards the mastership: in exactly one of these at any time.
 *
 * <pre>
 * AWAY ─► PREPARING ─► WAITING ─► TAKING ─► LEADING ─► HANDING_OVER ─► RELEASING ─► WAITING, or RESIGNED
 * </pre>
 *
 * <p>From everywhere the end of the session leads back to {@link #AWAY}.
 */
enum Phase {
    /** Begins without a session, or when the store turns out to be empty. Ends when it is reached. */
    AWAY,
    /** What must exist in the store is made, and epochs that it has forgotten are told to it. Ends with the answer. */
    PREPARING,
    /** In touch with the store and not master. Ends when this node is entitled and nobody else is master. */
    WAITING,
    /** Tries to become master. Ends with the answer. */
    TAKING,
    /** It was this node's turn, and the store does not let it. Ends after a session timeout, in which others may try. */
    REFUSED,
    /** Master from the committed transaction on. Ends by an order, a wish to stop, or the loss of what it rests on. */
    LEADING,
    /** Still master, but nothing new begins. Ends when what runs for the master has ended. */
    HANDING_OVER,
    /** Not master any more; its records go in one transaction. Ends with the answer, or when it was waited for in vain. */
    RELEASING,
    /** Will not be master again. */
    RESIGNED;

    /** Whether the mastership is this node's as long as its session certainly lives. */
    boolean isHolding() {
        return this == LEADING || this == HANDING_OVER;
    }
}
