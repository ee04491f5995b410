package org.hatask.internal.cluster;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The connection to the coordination store: ZooKeeper, a database or memory, in which the nodes register and elect their master. The store
 * keeps a session for each node, and deletes the node's ephemeral records when that session ends. Thread-safe.
 */
public interface Coordination extends AutoCloseable {

    /** Starts to connect and returns immediately. Failed attempts are retried without limit. */
    void start();

    /** Returns the status of the connection, for display to operators. */
    CoordinationStatus status();

    /** Closes the session, which deletes this node's ephemeral records. */
    @Override
    void close();

    /** The state of the connection. */
    enum Connectivity {
        /** No connection has been established yet. */
        CONNECTING,
        CONNECTED,
        /** The connection is interrupted, but the session may still be alive. */
        SUSPENDED,
        /** The session has expired or was closed. */
        LOST
    }

    /**
     * A snapshot of the connection for operators.
     *
     * @param state the state of the connection
     * @param since when the connection entered that state
     * @param connectString the address of the store
     * @param sessionTimeout the negotiated timeout, or the requested timeout while there is no connection
     * @param problem a description of the current problems, or null
     */
    record CoordinationStatus(
            Connectivity state,
            Instant since,
            String connectString,
            Duration sessionTimeout,
            @Nullable String problem) {}
}
