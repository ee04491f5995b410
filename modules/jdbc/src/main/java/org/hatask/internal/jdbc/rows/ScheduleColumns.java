package org.hatask.internal.jdbc.rows;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.Misfire;
import org.hatask.Timing;
import org.hatask.internal.durable.model.Sealer;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.model.TaskJson;
import org.hatask.internal.durable.schedule.Declarations;
import org.hatask.internal.durable.schedule.RunHistory;
import org.hatask.internal.durable.schedule.RunTemplate;
import org.hatask.internal.durable.schedule.Schedule;
import org.hatask.internal.durable.schedule.Timetable;
import org.hatask.internal.jdbc.Dialect;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.SqlTimes;
import org.hatask.internal.value.ScheduleValue;
import org.jspecify.annotations.Nullable;

/**
 * Converts a {@link Schedule} to and from its row. With encryption, the columns with application data are encrypted, and the column {@code
 * seal} authenticates the others. Thread-safe.
 *
 * <p>An older node writes a row without changing {@code caller_context}. So that column is not bound to the row's version, and starts with
 * a hash of the arguments that it belongs to. With other arguments, the schedule has no context.
 */
public record ScheduleColumns(EncryptedColumns encryption, Dialect dialect) {

    /** The content of an encrypted seal whose row has a context, so that the context cannot be removed. An older node writes none. */
    private static final String HAS_CONTEXT = "context";

    private record PlainColumn(String name, int sqlType, Function<Schedule, @Nullable Object> value) {}

    /** The seal covers the stored values of these columns. Nodes of all versions must use this list, so never change it. */
    private static final List<PlainColumn> PLAIN = List.of(
            time("created_at", Schedule::createdAt),
            time("ended_at", Schedule::endedAt),
            new PlainColumn("paused", Types.BOOLEAN, Schedule::paused),
            text("timings", row -> json(row.timetable().timings())),
            text("declared_timings", row -> json(row.declaredTimings())),
            text("former_timings", row -> json(row.timetable().former())),
            text("default_zone", row -> row.timetable().zone().getId()),
            text("misfire", row -> row.misfire().name()),
            time("next_at", row -> row.timetable().next()),
            time("due_at", Schedule::dueAt),
            text("run_id", row -> row.run() == null ? null : row.run().id()),
            text("run_kind", row -> row.run() == null ? null : row.run().kind().name()),
            number("max_attempts", row -> row.template().maxAttempts()),
            number("priority", row -> row.template().priority()),
            text("on_failure", row -> row.template().onFailure()),
            text("declarations", row -> json(row.declarations().all())),
            number("runs", row -> row.history().totals().runs()),
            number("failed_runs", row -> row.history().totals().failed()),
            number("missed_times", row -> row.history().totals().missed()),
            time("missed_from", row -> row.history().totals().missedFrom()),
            text("failed_run_id", row -> row.history().failedRunId()),
            time("busy_until", row -> row.history().busyUntil()),
            time("last_run_for", row -> row.history().lastRunFor()));

    /** The columns that each write sets from the parameters of the same names. */
    public static final List<String> WRITTEN = Stream.concat(
                    PLAIN.stream().map(PlainColumn::name),
                    Stream.of("recent_runs", "arguments", Column.CONTEXT, "task_key", "encryption_key", "seal"))
            .toList();

    public static final String SUMMARY = PLAIN.stream()
            .map(PlainColumn::name)
            .collect(Collectors.joining(", ", "task, id, version, recent_runs, encryption_key, seal, ", ""));

    private static PlainColumn text(String name, Function<Schedule, @Nullable Object> value) {
        return new PlainColumn(name, Types.VARCHAR, value);
    }

    private static PlainColumn number(String name, Function<Schedule, @Nullable Object> value) {
        return new PlainColumn(name, Types.BIGINT, value);
    }

    private static PlainColumn time(String name, Function<Schedule, @Nullable Object> value) {
        return new PlainColumn(name, Types.TIMESTAMP, value);
    }

    private static @Nullable String json(@Nullable Object value) {
        return value == null ? null : TaskJson.toJson(value);
    }

    /** Returns the parameters {@code task} and {@code id}. */
    public Map<String, Object> parameters(Schedule.Identity identity) {
        return new HashMap<>(Map.of("task", identity.task(), "id", dialect.exactText(identity.id())));
    }

    /** Returns the parameters of the identity, and the version that was read. */
    public Map<String, Object> versionParameters(Schedule schedule) {
        Map<String, Object> values = parameters(schedule.identity());
        values.put("version", schedule.version());
        return values;
    }

    /** Returns the {@link #versionParameters}, and those of {@link #WRITTEN}. */
    public Map<String, Object> parameters(Schedule schedule) {
        Map<String, Object> values = versionParameters(schedule);
        for (PlainColumn column : PLAIN) {
            values.put(column.name(), SqlSession.nullable(column.value().apply(schedule), column.sqlType()));
        }
        Supplier<String> location = () -> location(schedule.identity(), schedule.version() + 1);
        BiConsumer<String, @Nullable String> seal = (column, value) ->
                values.put(column, SqlSession.nullable(encryption.seal(location, column, value), Types.VARCHAR));
        seal.accept("recent_runs", json(schedule.history().recent()));
        seal.accept("arguments", schedule.template().arguments());
        seal.accept("task_key", schedule.template().taskKey());
        String context = sealContext(schedule);
        values.put(Column.CONTEXT, SqlSession.nullable(context, Types.VARCHAR));
        String content = context != null && encryption.keyForWriting() != null ? HAS_CONTEXT : "";
        values.put("seal", encryption.seal(() -> location.get() + plainValues(schedule), "seal", content));
        values.put("encryption_key", SqlSession.nullable(encryption.keyForWriting(), Types.VARCHAR));
        return values;
    }

    private @Nullable String sealContext(Schedule schedule) {
        RunTemplate template = schedule.template();
        return template.context().isEmpty()
                ? null
                : encryption.seal(
                        () -> contextLocation(schedule.identity()),
                        Column.CONTEXT,
                        hashOf(template.arguments()) + template.context());
    }

    private String readContext(ResultSet row, String arguments, boolean isRequired) throws SQLException {
        String text = encryption.open(_ -> contextLocation(readIdentity(row)), Column.CONTEXT, row);
        if (text != null && text.startsWith(hashOf(arguments))) {
            return text.substring(text.indexOf(':') + 1);
        } else if (isRequired) {
            throw new IllegalArgumentException("its column caller_context was changed without the encryption key");
        }
        return "";
    }

    /** Returns the start of a stored context. The key is no secret, because the hash is encrypted if the arguments are. */
    private static String hashOf(String arguments) {
        return HexFormat.of().formatHex(Sealer.hmac(new byte[1], arguments), 0, 16) + ":";
    }

    /** Returns what the context is bound to. */
    private static String contextLocation(Schedule.Identity identity) {
        return TaskJson.toJson(List.of("schedule", identity.task(), identity.id()));
    }

    private static String location(Schedule.Identity identity, long version) {
        return TaskJson.toJson(List.of("schedule", identity.task(), identity.id(), version));
    }

    private static String plainValues(Schedule schedule) {
        return TaskJson.toJson(PLAIN.stream()
                .<@Nullable Object>map(column -> column.value().apply(schedule))
                .toList());
    }

    /** Returns the same text for a row. Uses the stored JSON, because parsing drops the fields of a newer version. */
    private static String plainValues(ResultSet row) throws SQLException {
        List<@Nullable Object> values = new ArrayList<>();
        for (PlainColumn column : PLAIN) {
            Object value = switch (column.sqlType()) {
                case Types.BIGINT -> row.getLong(column.name());
                case Types.TIMESTAMP -> readTime(row, column.name());
                case Types.BOOLEAN -> row.getBoolean(column.name());
                default -> row.getString(column.name());
            };
            values.add(value);
        }
        return TaskJson.toJson(values);
    }

    public Schedule.Identity readIdentity(ResultSet row) throws SQLException {
        return new Schedule.Identity(row.getString("task"), dialect.readExactText(row, "id"));
    }

    /**
     * Reads a row whose encryption key this node accepts.
     *
     * @param whole false if the statement selects only {@link #SUMMARY}
     * @throws RuntimeException if a value is invalid or fails authentication
     */
    public Schedule read(ResultSet row, boolean whole) throws SQLException {
        Timing[] declared = readJson(row.getString("declared_timings"), Timing[].class);
        SqlCallback<ResultSet, String> location =
                EncryptedColumns.once(_ -> location(readIdentity(row), row.getLong("version")));
        String runId = row.getString("run_id");
        String seal = Objects.requireNonNull(encryption.open(_ -> location.run(row) + plainValues(row), "seal", row));
        String arguments = whole ? Objects.requireNonNull(encryption.open(location, "arguments", row)) : "";
        Schedule schedule = new Schedule(
                readIdentity(row),
                row.getLong("version"),
                readCreatedAt(row),
                readTime(row, "ended_at"),
                row.getBoolean("paused"),
                new Timetable(
                        readList(row.getString("timings"), Timing[].class),
                        ZoneId.of(row.getString("default_zone")),
                        Objects.requireNonNull(readTime(row, "next_at")),
                        readJson(row.getString("former_timings"), Timetable.FormerTimings.class)),
                declared == null ? null : List.of(declared),
                Misfire.valueOf(row.getString("misfire")),
                new RunTemplate(
                        arguments,
                        whole ? readContext(row, arguments, seal.equals(HAS_CONTEXT)) : "",
                        whole ? encryption.open(location, "task_key", row) : null,
                        row.getInt("max_attempts"),
                        row.getInt("priority"),
                        row.getString("on_failure")),
                new Declarations(readList(row.getString("declarations"), Declarations.Declaration[].class)),
                runId == null
                        ? null
                        : new Schedule.CurrentRun(runId, Schedule.RunKind.valueOf(row.getString("run_kind"))),
                new RunHistory(
                        new ScheduleValue.TotalsValue(
                                row.getLong("runs"),
                                row.getLong("failed_runs"),
                                row.getLong("missed_times"),
                                readTime(row, "missed_from")),
                        readList(encryption.open(location, "recent_runs", row), RunHistory.PastRun[].class),
                        row.getString("failed_run_id"),
                        readTime(row, "busy_until"),
                        Objects.requireNonNull(readTime(row, "last_run_for"))));
        if (schedule.version() > TaskRows.MAX_COUNTER || !Objects.equals(schedule.dueAt(), readTime(row, "due_at"))) {
            throw new IllegalArgumentException(
                    "its version is out of range, or due_at does not match its other columns");
        }
        // Fails if the row cannot become a task.
        schedule.template().toTask("", schedule.identity(), Instant.EPOCH, Instant.EPOCH, "");
        return schedule;
    }

    public static Instant readCreatedAt(ResultSet row) throws SQLException {
        return Objects.requireNonNull(readTime(row, "created_at"));
    }

    private static @Nullable Instant readTime(ResultSet row, String column) throws SQLException {
        Instant time = SqlTimes.read(row, column);
        return time == null ? null : StoredTimes.normalize(time);
    }

    private static <T> List<T> readList(@Nullable String json, Class<T[]> type) {
        return List.of(Objects.requireNonNull(readJson(json, type)));
    }

    private static <T> @Nullable T readJson(@Nullable String json, Class<T> type) {
        return json == null
                ? null
                : TaskJson.read(json, type)
                        .orElseThrow(
                                () -> new IllegalArgumentException("its JSON is not a valid " + type.getSimpleName()));
    }
}
