package org.hatask.internal.jdbc.fence;

import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.Schema;

/** Provides the script that creates the table of a fence. */
final class FenceTable {

    private FenceTable() {}

    /** Returns the script that creates the table. */
    static String ddl(Database database, String table) {
        return new Schema("org/hatask/fence", TableFence.DEFAULT_TABLE, table).script(database);
    }
}
