package org.hatask.internal.jdbc.coordination;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.sql.DataSource;
import org.hatask.internal.coordination.Contents;
import org.hatask.internal.jdbc.ConnectionPool;
import org.hatask.internal.jdbc.ConnectionSource;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.SqlStates;
import org.jspecify.annotations.Nullable;

/** Runs the statements of coordination on one connection of its own. For one thread at a time. */
final class JdbcTables implements Tables, AutoCloseable {

    private static final Duration LONGER_THAN_STATEMENT = Duration.ofSeconds(1);

    private final ConnectionPool pool;
    private final JdbcCoordinationSettings settings;
    private final String clusters;
    private final String sessions;
    private final int timeoutSeconds;

    /** False until the tables were checked, and again after an error about a table. */
    private boolean tablesChecked;

    /** Found out at the first connection, always to the same value. */
    private @Nullable Database database;

    JdbcTables(DataSource dataSource, JdbcCoordinationSettings settings) {
        this.pool = new ConnectionPool(
                new ConnectionSource(dataSource, settings.dataSourceName()), 1, ConnectionPool.Kind.RESERVED);
        this.settings = settings;
        this.clusters = settings.table();
        this.sessions = settings.table() + "_session";
        // One that hangs must leave time for others before the session is over.
        this.timeoutSeconds =
                (int) Math.max(1, settings.sessionTimeout().dividedBy(4).toSeconds());
    }

    /** Something to do with a connection on which every statement commits by itself. */
    private interface Work<T> {
        T in(Connection connection, Database kind) throws SQLException;
    }

    private <T> T run(Work<T> work) throws SQLException {
        try {
            return pool.execute(LONGER_THAN_STATEMENT.plusSeconds(timeoutSeconds), connection -> {
                database = connection.database();
                if (!tablesChecked) {
                    settings.schema().ensure(connection, settings.createTables(), probes());
                    tablesChecked = true;
                }
                return work.in(connection.jdbc(), connection.database());
            });
        } catch (SQLException e) {
            if (SqlStates.isAboutTables(e)) {
                tablesChecked = false;
            }
            throw e;
        }
    }

    private List<String> probes() {
        return List.of(
                "SELECT cluster, revision, signed_at, records FROM " + clusters + " WHERE 1 = 0",
                "SELECT id, cluster, node_id, expires_at FROM " + sessions + " WHERE 1 = 0");
    }

    private int update(String sql, Object... values) throws SQLException {
        return run((connection, kind) -> {
            try (PreparedStatement statement = prepare(connection, kind, sql, values)) {
                return statement.executeUpdate();
            }
        });
    }

    private interface Reader<T> {
        T read(ResultSet rows) throws SQLException;
    }

    private <T> T query(Reader<T> reader, String sql, Object... values) throws SQLException {
        return run((connection, kind) -> {
            try (PreparedStatement statement = prepare(connection, kind, sql, values);
                    ResultSet rows = statement.executeQuery()) {
                return reader.read(rows);
            }
        });
    }

    /** {@code {now}} in the statement is the database's time. */
    private PreparedStatement prepare(Connection connection, Database kind, String sql, Object... values)
            throws SQLException {
        PreparedStatement statement = connection.prepareStatement(sql.replace("{now}", kind.now()));
        try {
            kind.setTimeout(statement, timeoutSeconds);
            for (int i = 0; i < values.length; i++) {
                statement.setObject(i + 1, values[i]);
            }
            return statement;
        } catch (SQLException e) {
            statement.close();
            throw e;
        }
    }

    /** The database may give a statement up in favour of another, with stricter isolation than usual: then nothing was done. */
    private boolean isDone(String sql, Object... values) throws SQLException {
        try {
            return update(sql, values) > 0;
        } catch (SQLException e) {
            if (SqlStates.isRolledBack(e)) {
                return false;
            }
            throw e;
        }
    }

    @Override
    public Optional<VersionProbe> probeVersion() throws SQLException {
        return query(
                rows -> rows.next()
                        ? Optional.of(new VersionProbe(
                                rows.getLong(1),
                                Instant.ofEpochMilli(rows.getLong(2)),
                                Instant.ofEpochMilli(rows.getLong(3)),
                                rows.getLong(4),
                                rows.getInt(5)))
                        : Optional.empty(),
                "SELECT c.revision, c.signed_at, {now}, COALESCE(SUM(s.id), 0),"
                        + " COALESCE(SUM(CASE WHEN s.expires_at <= {now} THEN 1 ELSE 0 END), 0) FROM " + clusters
                        + " c LEFT JOIN " + sessions
                        + " s ON s.cluster = c.cluster WHERE c.cluster = ? GROUP BY c.revision, c.signed_at",
                settings.cluster());
    }

    @Override
    public Optional<Contents> contents() throws SQLException {
        return query(
                rows -> rows.next()
                        ? Optional.of(RecordsAsText.read(rows.getLong(1), rows.getString(2)))
                        : Optional.empty(),
                "SELECT revision, records FROM " + clusters + " WHERE cluster = ?",
                settings.cluster());
    }

    @Override
    public Set<Long> sessions() throws SQLException {
        return query(
                rows -> {
                    Set<Long> ids = new HashSet<>();
                    while (rows.next()) {
                        ids.add(rows.getLong(1));
                    }
                    return ids;
                },
                "SELECT id FROM " + sessions + " WHERE cluster = ?",
                settings.cluster());
    }

    @Override
    public void create(Contents first) throws SQLException {
        String insert = "INSERT INTO " + clusters + " (cluster, revision, signed_at, records) VALUES (?, ?, 0, ?)";
        run((connection, kind) -> {
            String sql = insert + kind.unlessItIsThere("cluster", "cluster");
            try (PreparedStatement statement =
                    prepare(connection, kind, sql, settings.cluster(), first.revision(), RecordsAsText.write(first))) {
                return statement.executeUpdate();
            } catch (SQLException e) {
                if (kind.ignoresDuplicates() || !String.valueOf(e.getSQLState()).startsWith("23")) {
                    throw e;
                }
                return 0;
            }
        });
    }

    @Override
    public boolean replace(long revision, Contents next, long session) throws SQLException {
        return isDone(
                "UPDATE " + clusters + " SET revision = ?, records = ? WHERE cluster = ? AND revision = ?" + ifStands(),
                next.revision(),
                RecordsAsText.write(next),
                settings.cluster(),
                revision,
                session);
    }

    @Override
    public boolean heartbeat(long revision, long session) throws SQLException {
        return isDone(
                "UPDATE " + clusters + " SET signed_at = {now} WHERE cluster = ? AND revision = ?" + ifStands(),
                settings.cluster(),
                revision,
                session);
    }

    private String ifStands() {
        return " AND EXISTS (SELECT 1 FROM " + sessions + " WHERE id = ?)";
    }

    @Override
    public void open(long session) throws SQLException {
        update(
                "INSERT INTO " + sessions + " (id, cluster, node_id, expires_at) VALUES (?, ?, ?, {now} + ?)",
                session,
                settings.cluster(),
                settings.nodeId(),
                settings.sessionTimeout().toMillis());
    }

    @Override
    public boolean renew(long session) throws SQLException {
        return update(
                        "UPDATE " + sessions + " SET expires_at = {now} + ? WHERE id = ?",
                        settings.sessionTimeout().toMillis(),
                        session)
                > 0;
    }

    @Override
    public void expire() throws SQLException {
        update("DELETE FROM " + sessions + " WHERE cluster = ? AND expires_at <= {now}", settings.cluster());
    }

    @Override
    public void end(long session) throws SQLException {
        update("DELETE FROM " + sessions + " WHERE id = ?", session);
    }

    /**
     * Checks the tables, and creates them if the settings allow it. If the database is unreachable, the first statement does that later.
     *
     * @throws CoordinationTablesException if the database is reachable and the tables are missing or have another version
     */
    void require() throws SQLException {
        try {
            run((connection, kind) -> true);
        } catch (SQLException e) {
            if (!SqlStates.isAboutTables(e)) {
                throw e;
            }
            Database known = database;
            throw new CoordinationTablesException(
                    "The coordination tables " + clusters + " and " + sessions + " (data source "
                            + settings.dataSourceName() + ") cannot be used: " + e.getMessage(),
                    settings.schema().remedy(known == null ? Database.OTHER : known),
                    e);
        }
    }

    @Override
    public void close() {
        pool.close();
    }
}
