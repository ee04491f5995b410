package org.hatask.internal.durable;

import org.hatask.internal.durable.model.TaskStore;

/** Implemented by a {@link TaskStore} whose callers would otherwise wait for each other's connections. */
public interface ReservedConnections {

    /**
     * Returns a view of this store that uses reserved connections. Claims, outcomes and task recovery use this view, so that they never
     * wait behind the application's submissions or an operator's queries. The view is closed with this store.
     */
    TaskStore reserved();
}
