package org.hatask.internal.jdbc;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The place in which HA Task's own connections have found its tables. A connection of the application may use the schema of a tenant, or
 * lead to another database.
 *
 * @param url has no parameters or credentials
 * @param catalog null in MySQL, where a catalog is a schema
 * @param user the database user at the time when the tables were found
 * @param prefix the start of the table names, with their schema
 */
public record TableLocation(
        String url, @Nullable String catalog, @Nullable String user, String prefix) {

    /**
     * Finds the tables.
     *
     * @param prefix the configured prefix
     * @param table the name of one table, without the prefix
     */
    public static TableLocation find(DedicatedConnection own, String prefix, String table) throws SQLException {
        Connection connection = own.jdbc();
        String schema = prefix.contains(".") ? null : quotedSchema(own, prefix + table);
        return new TableLocation(
                urlOf(connection),
                own.database() == Database.MYSQL ? null : connection.getCatalog(),
                connection.getMetaData().getUserName(),
                schema == null ? prefix : schema + "." + prefix);
    }

    private static @Nullable String quotedSchema(DedicatedConnection own, String table) throws SQLException {
        String query =
                switch (own.database()) {
                    // The table may be in any schema of the search path.
                    case POSTGRESQL ->
                        "SELECT relnamespace::regnamespace FROM pg_class WHERE oid = to_regclass('" + table + "')";
                    case MYSQL -> "SELECT CONCAT('`', REPLACE(DATABASE(), '`', '``'), '`')";
                    case H2 -> "SELECT QUOTE_IDENT(CURRENT_SCHEMA)";
                    case OTHER -> null;
                };
        if (query == null) {
            return null;
        }
        try (Statement statement = own.jdbc().createStatement();
                ResultSet row = statement.executeQuery(query)) {
            return row.next() ? row.getString(1) : null;
        }
    }

    /** Returns whether the connection leads to the database of the tables, whatever its current schema is. */
    public boolean isReachedBy(Connection connection) throws SQLException {
        return url.equals(urlOf(connection)) && sharesCatalogWith(connection);
    }

    /** Returns whether the connection's database has the same name as the database of the tables, on whatever server. */
    public boolean sharesCatalogWith(Connection connection) throws SQLException {
        return catalog == null || catalog.equals(connection.getCatalog());
    }

    private static String urlOf(Connection connection) throws SQLException {
        return Objects.toString(connection.getMetaData().getURL())
                .replaceFirst("[?;].*", "")
                .replaceFirst("//.*@", "//");
    }
}
