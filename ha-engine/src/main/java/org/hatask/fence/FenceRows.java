package org.hatask.fence;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import org.hatask.jdbc.Database;
import org.hatask.jdbc.Schema;

/** Makes rows of a fence, and says how its table is made. */
final class FenceRows {

    private FenceRows() {}

    /** Makes the row of that name, with epoch 0, unless it is there. Waits for another that is about to make it. */
    static void create(Database database, Connection connection, String table, String name) throws SQLException {
        String insert = "INSERT INTO " + table + " (name, epoch, passes) VALUES (?, 0, 0)"
                + database.unlessItIsThere("name", "name");
        database.insertUnlessThere(connection, () -> {
            try (PreparedStatement statement = connection.prepareStatement(insert)) {
                statement.setString(1, name);
                statement.executeUpdate();
            }
        });
    }

    /** Returns the schema of a fence table. */
    static Schema schema(String table) {
        return new Schema(FenceRows.class, JdbcFence.DEFAULT_TABLE, table);
    }

    /** Returns the script that creates the table. */
    static String ddl(Database database, String table) {
        return schema(table).script(database);
    }
}
