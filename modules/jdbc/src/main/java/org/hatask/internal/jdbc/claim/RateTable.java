package org.hatask.internal.jdbc.claim;

import java.sql.SQLException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.hatask.internal.durable.flow.Lane;
import org.hatask.internal.durable.flow.LimitUsage;
import org.hatask.internal.durable.flow.LimitUsage.RateId;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.SqlTimes;
import org.hatask.internal.jdbc.statements.Sql;
import org.hatask.internal.jdbc.statements.SubqueryBatch;

/** Reads and writes the last start under each rate. A writer holds the {@linkplain ControlLocks lock} of the limit or of the key. */
final class RateTable {

    private static final String LAST_START = """
            (SELECT # AS slot, last_start_at FROM {rates} {primaryKey}
             WHERE cluster = {cluster} AND limit_name = :limit# AND key_hash = :key# AND per_key = (:perKey# = 1) LIMIT 1)
            """;

    private static final Sql SAVE = new Sql(d -> d.replace(
            "{rates}",
            "cluster, limit_name, key_hash, per_key",
            "cluster, limit_name, key_hash, per_key, last_start_at, keep_until",
            "{cluster}, :limit, :key, :perKey = 1, :at, :keepUntil"));

    private static final Sql EXPIRED = Sql.first(SqlSession.MAX_LIST, """
            SELECT limit_name, per_key, key_hash FROM {rates} {index task_rate_expiry}
            WHERE cluster = {cluster} AND {byExpiry} AND keep_until < {now} ORDER BY {fixed cluster} keep_until
            """);

    private static final String DELETE = """
            DELETE FROM {rates}
            WHERE cluster = {cluster} AND limit_name = :limit AND key_hash = :key AND per_key = (:perKey = 1) AND keep_until < {now}
            """;

    private RateTable() {}

    /** Adds the last starts that the usage still needs for these lanes. */
    static void load(SqlSession session, LimitUsage usage, List<Lane.Id> lanes) throws SQLException {
        Stream<RateId> missing = lanes.stream()
                .flatMap(lane -> usage.rateIds(lane.task(), lane.key()).stream())
                .filter(id -> !usage.hasLastStart(id));
        SubqueryBatch.byItem(
                        session,
                        LAST_START,
                        Map.of(),
                        missing,
                        RateTable::parameters,
                        row -> SqlTimes.require(row, "last_start_at"))
                .forEach((id, stored) -> usage.addLastStart(id, stored.isEmpty() ? Instant.EPOCH : stored.get(0)));
    }

    static void save(SqlSession session, LimitUsage usage) throws SQLException {
        session.batch(SAVE.in(session), usage.newStarts().entrySet(), start -> {
            Map<String, Object> values = new HashMap<>(parameters(start.getKey()));
            values.put("at", start.getValue().at());
            values.put("keepUntil", start.getValue().keepUntil());
            return values;
        });
    }

    /** Returns at most {@link SqlSession#MAX_LIST} rates whose last start no longer delays anything. */
    static List<RateId> expired(SqlSession session) throws SQLException {
        return session.query(
                EXPIRED.in(session),
                Map.of(),
                row -> new RateId(row.getString("limit_name"), row.getBoolean("per_key"), row.getString("key_hash")));
    }

    static void deleteIfExpired(SqlSession session, List<RateId> rates) throws SQLException {
        session.batch(DELETE, rates, RateTable::parameters);
    }

    private static Map<String, ?> parameters(RateId id) {
        return Map.of("limit", id.limit(), "key", id.key(), "perKey", id.perKey() ? 1L : 0L);
    }
}
