package org.hatask.internal.coordination;

import org.hatask.internal.coordination.store.CoordinationStore;

/** A process's connection to a {@link SimulatedStore}, with methods that inject faults. */
public interface SimulatedConnection {

    CoordinationStore store();

    void start();

    /** Closes the session, as a graceful shutdown does. */
    void close();

    /** Reports that the process has died. The connection closes, but the session lives until its timeout. */
    void died();

    /** Breaks the connection. Both ends detect the break. */
    void cut();

    void setUnreachable(boolean now);

    /** Holds back all messages without an error. The messages arrive later, or never if one end closes the connection first. */
    void setSilent(boolean now);
}
