package org.hatask.internal.jdbc.tasks;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hatask.internal.durable.model.EndedWorker;
import org.hatask.internal.text.OneLine;

/**
 * Reads and writes the table of workers. A worker is active until its column {@code recover_after} is set. Thread-safe.
 *
 * @param leaseConnections used only for a node's own lease, so that no other work delays a renewal
 */
record WorkerTable(TaskStoreConnections connections, TaskStoreConnections leaseConnections) {

    /** How long the row of an ended worker is kept for the recovery of its tasks. */
    private static final Duration RETENTION = Duration.ofHours(1);

    private static final String ACTIVE = " WHERE cluster = {cluster} AND recover_after IS NULL";
    private static final String OF_NODE = " WHERE cluster = {cluster} AND incarnation = :incarnation";
    private static final String END_NOW = "UPDATE {workers} SET recover_after = {now}";

    private static final String REGISTER = """
            INSERT INTO {workers} (cluster, id, node_id, incarnation, lease_until)
            VALUES ({cluster}, :id, :node, :incarnation, {nowPlus :lease})
            """;
    private static final String RENEW =
            "UPDATE {workers} SET lease_until = {nowPlus :lease}" + ACTIVE + " AND id = :id";
    private static final String END_DEAD = END_NOW + OF_NODE + " AND (recover_after IS NULL OR recover_after > {now})";
    private static final String END_CUT_OFF =
            "UPDATE {workers} SET recover_after = lease_until" + OF_NODE + " AND recover_after IS NULL";
    private static final String SELECT_ENDED = """
            SELECT id, stopping, recover_after > {now} AS may_run FROM {workers}
            WHERE cluster = {cluster} AND recover_after IS NOT NULL
            """;
    private static final String PRUNE = "DELETE FROM {workers} WHERE cluster = {cluster} AND recover_after < :before";

    void register(String id, String node, String incarnation, Duration lease) {
        if (!renew(id, lease)) {
            writeLease(
                    REGISTER,
                    lease,
                    Map.of("id", id, "node", node, "incarnation", incarnation, "lease", lease.toMillis()));
        }
    }

    boolean renew(String id, Duration lease) {
        return writeLease(RENEW, lease, Map.of("id", id, "lease", lease.toMillis()));
    }

    private boolean writeLease(String sql, Duration lease, Map<String, ?> parameters) {
        // A connection that hangs must leave time for another attempt before the lease expires.
        return leaseConnections.runAutoCommit(lease.dividedBy(5), session -> session.update(sql, parameters) > 0);
    }

    void markStopping(String incarnation) {
        update("UPDATE {workers} SET stopping = TRUE" + OF_NODE, Map.of("incarnation", incarnation));
    }

    void release(String id) {
        update(END_NOW + " WHERE cluster = {cluster} AND id = :id", Map.of("id", id));
    }

    boolean releaseNode(String incarnation, boolean hasDied) {
        return update(hasDied ? END_DEAD : END_CUT_OFF, Map.of("incarnation", incarnation));
    }

    void expire(Instant latest) {
        update(END_NOW + ACTIVE + " AND lease_until <= {now} AND {now} <= :latest", Map.of("latest", latest));
    }

    void prune(Instant now) {
        update(PRUNE, Map.of("before", now.minus(RETENTION)));
    }

    private boolean update(String sql, Map<String, ?> parameters) {
        return connections.runReadCommitted(session -> session.update(sql, parameters) > 0);
    }

    /** Returns the values of one text column of the active workers. */
    Set<String> active(String column) {
        String sql = "SELECT " + column + " FROM {workers}" + ACTIVE;
        return Set.copyOf(connections.query(sql, Map.of(), row -> OneLine.of(row.getString(1))));
    }

    List<EndedWorker> ended() {
        return connections.query(
                SELECT_ENDED,
                Map.of(),
                row -> new EndedWorker(row.getString("id"), row.getBoolean("stopping"), row.getBoolean("may_run")));
    }
}
