package org.hatask.internal.jdbc.tasks;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.hatask.internal.durable.model.CleanupBlocker;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;

/**
 * Finds the {@link CleanupBlocker} of PostgreSQL: the holder of the oldest transaction id, if that id has not changed since the last
 * check and the task table has many dead rows. Needs no privileges. This object's lock guards the checks.
 */
final class VacuumWatch {

    /** A scan passes this many dead rows within a few milliseconds. */
    static final int MIN_DEAD_ROWS = 20_000;

    private static final String DEAD_ROWS = "SELECT pg_stat_get_dead_tuples(CAST('{tasks}' AS regclass))";

    /** Every snapshot repeats the id of the oldest writer, so among equal ids the writer comes first. */
    private static final String OLDEST_HOLDER = """
            SELECT CAST(oldest AS text), holder, CAST(EXTRACT(EPOCH FROM clock_timestamp() - since) AS int8) FROM (
                SELECT oldest, writes, xact_start AS since,
                       CONCAT(CASE WHEN datid IS NULL THEN 'the feedback of the standby' ELSE 'the session' END,
                              ' with pid ', pid, ' (user ', usename, ', application ' || NULLIF(application_name, ''), ')') AS holder
                FROM pg_stat_activity, LATERAL (VALUES (backend_xid, TRUE), (backend_xmin, FALSE)) ids (oldest, writes)
                WHERE pid <> pg_backend_pid() AND pid NOT IN (SELECT pid FROM pg_stat_progress_vacuum)
                  AND (writes OR datid IS NULL OR datname = current_database())
                UNION ALL
                SELECT xmin, FALSE, NULL, CONCAT('the replication slot ', slot_name) FROM pg_replication_slots
                UNION ALL
                SELECT transaction, TRUE, prepared, CONCAT('the prepared transaction ', gid, ' (user ', owner, ')') FROM pg_prepared_xacts
            ) h WHERE oldest IS NOT NULL ORDER BY age(oldest) DESC, writes DESC, since NULLS FIRST LIMIT 1
            """;

    /** @param seconds the age of the transaction; 0 if the database hides it, as for the sessions of other users */
    private record Holder(String transactionId, String description, long seconds) {

        static Holder read(ResultSet row) throws SQLException {
            return new Holder(row.getString(1), OneLine.of(Objects.toString(row.getString(2)), 300), row.getLong(3));
        }
    }

    private final TaskStoreConnections connections;
    private @Nullable String lastTransactionId;
    private long firstSeenNanos;
    private volatile boolean blocked;

    VacuumWatch(TaskStoreConnections connections) {
        this.connections = connections;
    }

    /** Returns whether the last check has found a blocker. */
    boolean isBlocked() {
        return blocked;
    }

    synchronized @Nullable CleanupBlocker check() {
        if (connections.database() != Database.POSTGRESQL) {
            return null;
        }
        long deadRows = connections.queryLong(DEAD_ROWS, Map.of());
        Optional<Holder> oldest = deadRows < MIN_DEAD_ROWS
                ? Optional.empty()
                : connections.queryOne(OLDEST_HOLDER, Map.of(), Holder::read);
        String transactionId = oldest.map(Holder::transactionId).orElse(null);
        blocked = transactionId != null && transactionId.equals(lastTransactionId);
        lastTransactionId = transactionId;
        if (!blocked) {
            firstSeenNanos = System.nanoTime();
            return null;
        }
        Holder holder = oldest.orElseThrow();
        long observed = Duration.ofNanos(System.nanoTime() - firstSeenNanos).toSeconds();
        return new CleanupBlocker(
                holder.description(), Duration.ofSeconds(Math.max(observed, holder.seconds())), deadRows);
    }
}
