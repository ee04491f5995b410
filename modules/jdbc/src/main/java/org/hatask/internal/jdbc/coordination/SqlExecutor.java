package org.hatask.internal.jdbc.coordination;

import java.util.concurrent.CompletableFuture;
import org.hatask.internal.jdbc.SqlCallback;

/**
 * Runs the coordination statements asynchronously, one at a time, so that the event loop of {@link
 * JdbcCoordinationStore} never waits for the database.
 */
interface SqlExecutor {

    /**
     * Queues a callback that runs one statement. If the future fails, the statement may or may not have taken effect.
     */
    <T> CompletableFuture<T> execute(SqlCallback<CoordinationTables, T> callback);
}
