package org.hatask.internal.jdbc.coordination;

import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;

/** The way to the database. */
interface SqlExecutor {

    /** Has one statement carried out, after all before it; the future fails when nobody knows whether it was. */
    <T> CompletableFuture<T> execute(Question<T> question);

    /** One call of one method. */
    interface Question<T> {
        T to(Tables tables) throws SQLException;
    }
}
