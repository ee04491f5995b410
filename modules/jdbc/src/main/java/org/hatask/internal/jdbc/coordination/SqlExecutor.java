package org.hatask.internal.jdbc.coordination;

import java.util.concurrent.CompletableFuture;
import org.hatask.internal.jdbc.SqlCallback;

/** Runs the coordination statements asynchronously, one at a time. */
interface SqlExecutor {

    /**
     * Queues a callback that runs one statement. If the future fails, the statement may or may not have taken effect.
     */
    <T> CompletableFuture<T> execute(SqlCallback<CoordinationTables, T> callback);
}
