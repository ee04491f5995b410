package org.hatask.internal.durable;

import org.hatask.spi.TaskStore;

/** Implemented by a {@link TaskStore} whose callers would otherwise wait for each other's connections. */
public interface ReservedConnections {

    /**
     * Returns the same store over connections that are reserved for claims, results and takeovers, so that these never wait behind the
     * application's submissions or an operator's queries. It is closed with this store.
     */
    TaskStore reserved();
}
