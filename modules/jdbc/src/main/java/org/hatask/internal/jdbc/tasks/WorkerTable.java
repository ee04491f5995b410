package org.hatask.internal.jdbc.tasks;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.hatask.internal.durable.model.EndedWorker;
import org.hatask.internal.durable.model.RenewalResult;
import org.hatask.internal.durable.model.WorkerStore;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.hatask.internal.text.OneLine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the table of workers. A worker is active until its column {@code recover_after} is set. Thread-safe.
 *
 * @param leaseConnections used only for a node's own lease, so that no other work delays a renewal
 */
record WorkerTable(TaskStoreConnections connections, TaskStoreConnections leaseConnections) implements WorkerStore {

    private static final Logger log = LoggerFactory.getLogger(WorkerTable.class);

    private static final String ACTIVE = " WHERE cluster = {cluster} AND recover_after IS NULL";
    private static final String OF_NODE = " WHERE cluster = {cluster} AND incarnation = :incarnation";
    private static final String END_NOW = "UPDATE {workers} SET recover_after = {now}";

    private static final String REGISTER = """
            INSERT INTO {workers} (cluster, id, node_id, incarnation, lease_until, server_id)
            VALUES ({cluster}, :id, :node, :incarnation, {nowPlus :lease}, {serverId})
            """;
    private static final String RENEW =
            "UPDATE {workers} SET lease_until = {nowPlus :lease}, renewals = GREATEST(renewals, :renewals + 1)" + ACTIVE
                    + " AND id = :id";
    private static final String RENEW_IF_CURRENT = RENEW + " AND renewals >= :renewals AND server_id = {serverId}";
    private static final String SELECT_RENEWALS =
            "SELECT renewals FROM {workers} WHERE cluster = {cluster} AND id = :id";
    private static final String CONFIRM = "UPDATE {workers} SET server_id = :server" + ACTIVE + " AND id = :id";
    private static final String SELECT_UNCONFIRMED =
            "SELECT node_id FROM {workers}" + ACTIVE + " AND server_id <> {serverId} ORDER BY node_id";
    private static final String EXPIRED = ACTIVE + " AND lease_until <= {now}";
    private static final String END_DEAD = END_NOW + OF_NODE + " AND (recover_after IS NULL OR recover_after > {now})";
    private static final String END_CUT_OFF =
            "UPDATE {workers} SET recover_after = lease_until" + OF_NODE + " AND recover_after IS NULL";
    private static final String SELECT_ENDED = """
            SELECT id, stopping, recover_after > {now} AS may_run FROM {workers}
            WHERE cluster = {cluster} AND recover_after IS NOT NULL
            """;
    private static final String PRUNE = "DELETE FROM {workers} WHERE cluster = {cluster} AND recover_after < :before";

    @Override
    public void register(String id, String node, String incarnation, Duration lease) {
        Map<String, ?> values =
                Map.of("id", id, "node", node, "incarnation", incarnation, "lease", lease.toMillis(), "renewals", 0L);
        writeLease(lease, session -> session.update(RENEW, values) > 0 || session.update(REGISTER, values) > 0);
    }

    @Override
    public RenewalResult renew(String id, Duration lease, long renewals) {
        Map<String, ?> values = Map.of("id", id, "lease", lease.toMillis(), "renewals", renewals);
        return writeLease(lease, session -> {
            if (session.update(RENEW_IF_CURRENT, values) > 0) {
                return RenewalResult.RENEWED;
            }
            List<Long> stored = session.query(SELECT_RENEWALS, values, row -> row.getLong(1));
            if (stored.isEmpty()) {
                return RenewalResult.MISSING;
            }
            if (session.update(RENEW, values) == 0) {
                return RenewalResult.ENDED;
            }
            return stored.get(0) < renewals ? RenewalResult.BEHIND : RenewalResult.UNCONFIRMED;
        });
    }

    private <T> T writeLease(Duration lease, SqlCallback<SqlSession, T> write) {
        // A connection that hangs must leave time for another attempt before the lease expires.
        return leaseConnections.writeLease(lease.dividedBy(5), write);
    }

    @Override
    public void confirmClaims(String id, long serverId) {
        connections.update(CONFIRM, Map.of("id", id, "server", serverId));
        List<String> awaited = unconfirmedNodes();
        if (!awaited.isEmpty()) {
            log.warn(
                    "The nodes {} have not confirmed their claims on this database server. No durable task starts until they "
                            + "confirm or their leases end. Unless the database has just failed over or restarted, connect all nodes to the same server",
                    awaited);
        }
    }

    @Override
    public List<String> unconfirmedNodes() {
        return connections.query(SELECT_UNCONFIRMED, Map.of(), row -> OneLine.of(row.getString(1)));
    }

    @Override
    public void checkServer() {
        connections.checkServer();
    }

    @Override
    public boolean hasExpiredLeases() {
        return connections.exists("SELECT id FROM {workers}" + EXPIRED, Map.of());
    }

    @Override
    public void markStopping(String incarnation) {
        connections.update("UPDATE {workers} SET stopping = TRUE" + OF_NODE, Map.of("incarnation", incarnation));
    }

    @Override
    public void release(String id) {
        // A temporary store deletes the row next. The shutdown would otherwise wait twice for a stopped database.
        if (!connections.settings().temporary()) {
            connections.update(END_NOW + " WHERE cluster = {cluster} AND id = :id", Map.of("id", id));
        }
    }

    @Override
    public boolean releaseNode(String incarnation, boolean hasDied) {
        return connections.update(hasDied ? END_DEAD : END_CUT_OFF, Map.of("incarnation", incarnation));
    }

    @Override
    public void expire(Instant latest) {
        connections.update(END_NOW + EXPIRED + " AND {now} <= :latest", Map.of("latest", latest));
    }

    void prune(Instant now) {
        connections.update(PRUNE, Map.of("before", now.minus(EndedWorker.RETENTION)));
    }

    @Override
    public long serverId() {
        return connections.queryLong("SELECT {serverId}", Map.of());
    }

    @Override
    public Set<String> ids() {
        return active("id");
    }

    @Override
    public Set<String> incarnations() {
        return active("incarnation");
    }

    @Override
    public Map<String, String> liveNodes() {
        String sql = "SELECT incarnation, node_id FROM {workers}" + ACTIVE + " AND lease_until > {now}";
        return connections
                .query(sql, Map.of(), row -> Map.entry(OneLine.of(row.getString(1)), OneLine.of(row.getString(2))))
                .stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, (first, second) -> first));
    }

    private Set<String> active(String column) {
        String sql = "SELECT " + column + " FROM {workers}" + ACTIVE;
        return Set.copyOf(connections.query(sql, Map.of(), row -> OneLine.of(row.getString(1))));
    }

    @Override
    public List<EndedWorker> endedWorkers() {
        return connections.query(
                SELECT_ENDED,
                Map.of(),
                row -> new EndedWorker(row.getString("id"), row.getBoolean("stopping"), row.getBoolean("may_run")));
    }
}
