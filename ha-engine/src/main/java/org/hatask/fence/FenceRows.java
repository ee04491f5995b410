package org.hatask.fence;

import org.hatask.jdbc.Database;
import org.hatask.jdbc.Schema;

/** Provides the script that creates the table of a fence. */
final class FenceRows {

    private FenceRows() {}

    /** Returns the schema of a fence table. */
    static Schema schema(String table) {
        return new Schema(FenceRows.class, JdbcFence.DEFAULT_TABLE, table);
    }

    /** Returns the script that creates the table. */
    static String ddl(Database database, String table) {
        return schema(table).script(database);
    }
}
