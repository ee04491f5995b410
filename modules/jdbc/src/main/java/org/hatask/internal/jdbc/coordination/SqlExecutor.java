package org.hatask.internal.jdbc.coordination;

import java.util.concurrent.CompletableFuture;
import org.hatask.internal.jdbc.SqlCallback;

/** Runs the statements of coordination asynchronously, one after the other. */
interface SqlExecutor {

    /** Queues a callback that runs one statement. If the future fails, it is unknown whether the statement took effect. */
    <T> CompletableFuture<T> execute(SqlCallback<Tables, T> callback);
}
