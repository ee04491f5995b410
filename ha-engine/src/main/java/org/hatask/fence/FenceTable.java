package org.hatask.fence;

import org.hatask.jdbc.Database;
import org.hatask.jdbc.Schema;

/** Provides the script that creates the table of a fence. */
final class FenceTable {

    private FenceTable() {}

    /** Returns the script that creates the table. */
    static String ddl(Database database, String table) {
        return new Schema(FenceTable.class, JdbcFence.DEFAULT_TABLE, table).script(database);
    }
}
