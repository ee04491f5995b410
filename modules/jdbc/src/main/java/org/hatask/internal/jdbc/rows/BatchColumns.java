package org.hatask.internal.jdbc.rows;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.hatask.internal.durable.batch.Batch;
import org.hatask.internal.durable.batch.Tally;
import org.hatask.internal.durable.model.BatchMember;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.model.TaskJson;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.SqlTimes;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.SqlParameterValue;
import org.springframework.util.StringUtils;

/** Converts a {@link Batch} to and from its row. With encryption, the column {@code seal} authenticates the others. */
public final class BatchColumns {

    private static final int MAX_PROBLEM = 500;

    /** The columns that each write sets from the parameters of the same names. */
    public static final List<String> WRITTEN = Stream.concat(
                    facts(new Batch("", Instant.EPOCH)).keySet().stream(),
                    Stream.of("check_at", "problem", "encryption_key", "seal"))
            .toList();

    private BatchColumns() {}

    /** Returns the authenticated values by their columns. Nodes of all versions must use these columns, so never add one here. */
    private static Map<String, SqlParameterValue> facts(Batch batch) {
        BatchMember outer = batch.parent.outer();
        Map<String, SqlParameterValue> facts = new TreeMap<>();
        facts.put("state", text(batch.state));
        facts.put("parent_task", text(batch.parent.task()));
        facts.put("parent_attempt", number(batch.parent.attempt()));
        facts.put("incarnation", text(batch.parent.incarnation()));
        facts.put("outer_id", text(outer == null ? null : outer.batchId()));
        facts.put("outer_index", number(outer == null ? null : outer.index()));
        facts.put("schedule_id", text(batch.parent.scheduleId()));
        facts.put("scheduled_for", time(batch.parent.scheduledTime()));
        facts.put("then_task", text(batch.thenTask));
        facts.put("then_id", text(batch.thenId));
        facts.put("then_round", number(batch.round));
        facts.put("total", number(batch.total));
        Map.of("", batch.counts, "settled_", batch.settled, "scanned_", batch.scanned)
                .forEach((prefix, tally) -> {
                    facts.put(prefix + "succeeded", number(tally.succeeded()));
                    facts.put(prefix + "failed", number(tally.failed()));
                    facts.put(prefix + "cancelled", number(tally.cancelled()));
                });
        facts.put("settled_index", number(batch.settled.end()));
        facts.put("scanned_index", number(batch.scanned.end()));
        facts.put("sweep", text(batch.sweep));
        facts.put("sweep_index", number(batch.sweepIndex));
        facts.put("reopens_outer", new SqlParameterValue(Types.BOOLEAN, batch.reopensOuter));
        facts.put("resolved", new SqlParameterValue(Types.BOOLEAN, batch.resolved));
        facts.put("created_at", time(batch.createdAt));
        facts.put("changed_at", time(batch.changedAt));
        facts.put("started_at", time(batch.startedAt));
        facts.put("ended_at", time(batch.endedAt));
        return facts;
    }

    private static SqlParameterValue text(@Nullable Object value) {
        return new SqlParameterValue(Types.VARCHAR, value == null ? null : value.toString());
    }

    private static SqlParameterValue number(@Nullable Integer value) {
        return new SqlParameterValue(Types.INTEGER, value);
    }

    private static SqlParameterValue time(@Nullable Instant value) {
        return new SqlParameterValue(Types.TIMESTAMP, value == null ? null : StoredTimes.normalize(value));
    }

    public static String boundTo(Batch batch) {
        return TaskJson.toJson(List.of(
                "batch",
                batch.id,
                facts(batch).values().stream()
                        .<@Nullable Object>map(SqlParameterValue::getValue)
                        .toList()));
    }

    /** Returns the parameters {@code id}, {@code version} and {@link #WRITTEN}. */
    public static Map<String, Object> parameters(Batch batch, EncryptedColumns encryption) {
        Map<String, SqlParameterValue> values = facts(batch);
        values.put("check_at", time(batch.checkAt));
        values.put("problem", text(batch.problem == null ? null : StringUtils.truncate(batch.problem, MAX_PROBLEM)));
        values.put("encryption_key", text(encryption.keyForWriting()));
        values.put("seal", text(encryption.seal(() -> boundTo(batch), "seal", "")));
        Map<String, Object> parameters = new HashMap<>(Map.of("id", batch.id, "version", batch.version));
        values.forEach(
                (name, value) -> parameters.put(name, SqlSession.nullable(value.getValue(), value.getSqlType())));
        return parameters;
    }

    /**
     * Reads a row, and does not authenticate it.
     *
     * @throws IllegalArgumentException if a value is invalid
     */
    public static Batch read(ResultSet row) throws SQLException {
        String outer = row.getString("outer_id");
        String sweep = row.getString("sweep");
        Batch batch = new Batch(row.getString("id"), SqlTimes.require(row, "created_at"));
        batch.version = row.getLong("version");
        batch.state = Batch.State.valueOf(row.getString("state"));
        batch.parent = new Batch.Parent(
                row.getString("parent_task"),
                row.getInt("parent_attempt"),
                row.getString("incarnation"),
                outer == null ? null : new BatchMember(outer, row.getObject("outer_index", Integer.class), false),
                row.getString("schedule_id"),
                SqlTimes.read(row, "scheduled_for"));
        batch.thenTask = row.getString("then_task");
        batch.thenId = row.getString("then_id");
        batch.round = row.getInt("then_round");
        batch.total = row.getInt("total");
        batch.counts = tally(row, "", 0);
        batch.settled = tally(row, "settled_", row.getInt("settled_index"));
        batch.scanned = tally(row, "scanned_", row.getInt("scanned_index"));
        batch.sweep = sweep == null ? null : Batch.Sweep.valueOf(sweep);
        batch.sweepIndex = row.getInt("sweep_index");
        batch.reopensOuter = row.getBoolean("reopens_outer");
        batch.resolved = row.getBoolean("resolved");
        batch.changedAt = SqlTimes.require(row, "changed_at");
        batch.checkAt = SqlTimes.require(row, "check_at");
        batch.startedAt = SqlTimes.read(row, "started_at");
        batch.endedAt = SqlTimes.read(row, "ended_at");
        batch.problem = row.getString("problem");
        if (batch.version < 1
                || batch.version > Long.MAX_VALUE / 2
                || batch.createdAt.isBefore(Instant.EPOCH)
                || batch.checkAt.isBefore(Instant.EPOCH)) {
            throw new IllegalArgumentException("its version or one of its times is out of range");
        }
        return batch;
    }

    private static Tally tally(ResultSet row, String prefix, int end) throws SQLException {
        return new Tally(
                end, row.getInt(prefix + "succeeded"), row.getInt(prefix + "failed"), row.getInt(prefix + "cancelled"));
    }
}
