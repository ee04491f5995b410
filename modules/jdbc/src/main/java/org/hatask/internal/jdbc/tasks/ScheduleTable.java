package org.hatask.internal.jdbc.tasks;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.schedule.Schedule;
import org.hatask.internal.durable.schedule.ScheduleQuery;
import org.hatask.internal.durable.schedule.ScheduleStore;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.rows.Column;
import org.hatask.internal.jdbc.rows.EncryptedColumns;
import org.hatask.internal.jdbc.rows.ScheduleColumns;
import org.hatask.internal.jdbc.statements.ControlTable;
import org.hatask.internal.jdbc.statements.Sql;
import org.hatask.internal.jdbc.statements.SubqueryBatch;
import org.hatask.internal.jdbc.statements.TaskDialect;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.hatask.internal.jdbc.transaction.ApplicationTransaction;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads and writes the table of schedules. The statements are templates with the placeholders of {@code TaskTables}. Thread-safe. */
record ScheduleTable(TaskStoreConnections connections, ApplicationTransaction transaction, TaskUpdates updates)
        implements ScheduleStore {

    private static final Logger log = LoggerFactory.getLogger(ScheduleTable.class);

    private static final String IDENTITY = "cluster = {cluster} AND task = :task AND id = :id";

    /** The same condition for {@link #forEachRow}. */
    private static final String EACH_IDENTITY = "cluster = {cluster} AND task = :task# AND id = :id#";

    private static final String EACH_VERSION = EACH_IDENTITY + " AND version = :version#";

    /** An older node encrypts a row again without its context, so the two can have different keys. */
    private static final String DECRYPTABLE = "{decryptable} AND {decryptableContext}";

    /** The form of the first condition keeps the planner from using the index of quarantined rows. */
    private static final Sql READABLE = new Sql(d -> d.filter("quarantined IS NOT TRUE AND " + DECRYPTABLE));

    private static final String INSERT =
            """
            INSERT INTO {schedules} (cluster, task, id, version, %s) VALUES ({cluster}, :task, :id, 1, :%s)
            {skipDuplicate cluster, task, id}
            """.formatted(String.join(", ", ScheduleColumns.WRITTEN), String.join(", :", ScheduleColumns.WRITTEN));

    /** Changes a row that the transaction has locked. Unlike an update, this statement can write many rows at once on MySQL. */
    private static final Sql OVERWRITE = new Sql(d -> d.upsert(
            "{schedules}",
            "cluster, task, id",
            "cluster, task, id, version, " + String.join(", ", ScheduleColumns.WRITTEN),
            "{cluster}, :task, :id, :version + 1, :" + String.join(", :", ScheduleColumns.WRITTEN)));

    /** A frozen node must release its page long before the runs count as missed. */
    private static final int IDLE_SECONDS = 3;

    /** Limits the memory for the arguments of a page to a few megabytes. */
    private static final String FITS_IN_PAGE = "OCTET_LENGTH(arguments) <= 40000";

    private static final Sql SELECT = new Sql(d -> wholeRows(d, "{primaryKey}"));
    private static final Sql FIND = new Sql(d -> SELECT.in(d) + " AND " + IDENTITY);
    private static final Sql DECLARED =
            new Sql(d -> wholeRows(d, "{index schedule_by_id}") + " AND cluster = {cluster} AND id = ''");

    /** Leaves out the columns that a run changes. Each write also changes the encrypted values. */
    private static final Sql DECLARED_CHECKSUM = new Sql(d ->
            "SELECT COALESCE(SUM(%s), 0) FROM {schedules} {index schedule_by_id} WHERE cluster = {cluster} AND id = ''"
                    .formatted(d.hash("""
            CONCAT_WS('/', task, created_at, ended_at, paused, timings, declared_timings, default_zone, misfire,
                      max_attempts, priority, on_failure, declarations, quarantined,
                      COALESCE(encryption_key, CONCAT_WS('/', arguments, task_key)))
            """)));

    private static final String ACTIVE_OR_RESUMABLE = "(ended_at IS NULL OR (id = '' AND ended_at >= :endedSince))";

    private static final Sql CONTAINS_TEXT = new Sql(d -> """
            (POSITION(LOWER(:text) IN LOWER(task)) > 0 OR POSITION(LOWER(:text) IN LOWER(%s)) > 0)
            """.formatted(d.searchable("id")));

    /** Also checks the current run, which may have failed before the scheduler has advanced the row. */
    private static final String HAS_FAILED = """
            COALESCE((SELECT t.failed_at FROM {tasks} t WHERE t.id = s.failed_run_id),
                     (SELECT t.failed_at FROM {tasks} t WHERE t.id = s.run_id)) IS NOT NULL
            """;

    private static final String IS_PAUSED = "(s.paused OR s.task IN (" + ControlTable.SELECT_PAUSED_NAMES + "))";

    private static final Sql DUE = new Sql(d -> summaries(d, "{index schedule_due}")
            + " AND s.due_at BETWEEN :earliest AND :until ORDER BY {fixed cluster} s.due_at");

    private static final Sql POLL = new Sql(d -> "(%s) UNION ALL (%s)"
            .formatted(
                    d.first(":atMost", DUE.in(d)),
                    d.first(
                            ":atMost",
                            summaries(d, "{index schedule_run}")
                                    + " AND run_id > :after ORDER BY {fixed cluster} run_id")));

    /** Selects null in place of large arguments. */
    private static final Sql LOCK_DUE = new Sql(d -> """
            SELECT CASE WHEN %s THEN arguments END AS arguments, caller_context, task_key, %s
            FROM {schedules} {index schedule_due}
            WHERE cluster = {cluster} AND due_at BETWEEN :earliest AND :until AND %s AND %s
            %s {limit :atMost} FOR UPDATE SKIP LOCKED
            """.formatted(
                    FITS_IN_PAGE,
                    d.withIdleLimit(ScheduleColumns.SUMMARY, IDLE_SECONDS),
                    READABLE.in(d),
                    d.filter("OCTET_LENGTH(id) > 0"),
                    d.lockInIndexOrder("{fixed cluster} due_at")));

    private static final String IS_OPEN =
            "SELECT 1 FROM {tasks} WHERE id = :id AND state IN ('PENDING', 'RETRY_WAIT', 'RUNNING')";

    private static final String QUARANTINE = "UPDATE {schedules} SET quarantined = TRUE WHERE " + IDENTITY
            + " AND version = :version AND quarantined = FALSE";

    /** Needs a hint, because with outdated statistics, MariaDB would read all schedules of the cluster. */
    private static String wholeRows(TaskDialect dialect, String indexHint) {
        return "SELECT arguments, caller_context, task_key, " + ScheduleColumns.SUMMARY + " FROM {schedules} "
                + indexHint + " WHERE " + READABLE.in(dialect);
    }

    private static String summaries(TaskDialect dialect, String indexHint) {
        return "SELECT " + ScheduleColumns.SUMMARY + " FROM {schedules} s " + indexHint
                + " WHERE cluster = {cluster} AND " + READABLE.in(dialect);
    }

    private ScheduleColumns columns() {
        return new ScheduleColumns(connections.encryptedColumns(), connections.dialect());
    }

    @Override
    public void insert(Schedule schedule) {
        Map<String, Object> values = columns().parameters(schedule);
        SqlCallback<SqlSession, Boolean> insert = session -> {
            session.insertIfAbsent(INSERT, values);
            return true;
        };
        ApplicationTransaction.Joinable joinable = transaction.current();
        if (joinable != null) {
            joinable.write(insert);
        } else {
            connections.runAutoCommit(insert);
        }
    }

    @Override
    public Optional<Schedule> insertAndFind(Schedule schedule) {
        insert(schedule);
        ApplicationTransaction.Joinable joinable = transaction.current();
        return joinable != null
                ? joinable.write(session -> lock(session, schedule.identity()))
                : find(schedule.identity());
    }

    private <T> T joinOrRunInTransaction(SqlCallback<SqlSession, T> work) {
        ApplicationTransaction.Joinable joinable = transaction.current();
        return joinable != null ? joinable.write(work) : connections.runInTransaction(work);
    }

    @Override
    public Optional<Change> change(Schedule.Identity identity, Function<Schedule, Optional<Change>> rule) {
        return change(identity, find(identity).isPresent(), rule);
    }

    @Override
    public Optional<Change> changeFound(Schedule.Identity identity, Function<Schedule, Optional<Change>> rule) {
        return change(identity, /* isCommitted= */ true, rule);
    }

    private Optional<Change> change(
            Schedule.Identity identity, boolean isCommitted, Function<Schedule, Optional<Change>> rule) {
        return joinOrRunInTransaction(session -> {
            Optional<Schedule> stored = lockIfPresent(session, identity, isCommitted);
            Optional<Change> unchanged = stored.map(Change::new);
            Optional<Change> change = stored.flatMap(rule);
            if (change.isEmpty() || change.equals(unchanged)) {
                return change;
            }
            return writeLocked(session, List.of(change.get())).isEmpty() ? unchanged : change;
        });
    }

    private Optional<Schedule> lockIfPresent(SqlSession session, Schedule.Identity identity, boolean isCommitted)
            throws SQLException {
        // For a missing row, MySQL would lock the gap, and so block the inserts of other schedules.
        if (!isCommitted && !session.exists(FIND.in(session), columns().parameters(identity))) {
            return Optional.empty();
        }
        Optional<Schedule> row = lock(session, identity);
        if (row.isEmpty() && session.connection().getTransactionIsolation() > Connection.TRANSACTION_READ_COMMITTED) {
            throw new SQLException("A concurrent transaction has created or removed schedule " + identity, "40001");
        }
        return row;
    }

    private Optional<Schedule> lock(SqlSession session, Schedule.Identity identity) throws SQLException {
        Map<String, Object> values = columns().parameters(identity);
        List<Schedule> rows = session.query(
                FIND.in(session) + " FOR UPDATE", values, row -> columns().read(row, true));
        return rows.stream().findFirst();
    }

    @Override
    public List<Change> updatePage(List<Change> changes) {
        return changes.isEmpty()
                ? List.of()
                : connections.forShortWork().runInTransaction(session -> updatePage(session, changes));
    }

    private List<Change> updatePage(SqlSession session, List<Change> changes) throws SQLException {
        Set<Schedule.Identity> locked =
                lockUnchanged(session, changes.stream().map(Change::schedule).toList());
        List<Change> writable = new ArrayList<>(changes);
        writable.removeIf(change -> !locked.contains(change.schedule().identity()));
        return writeLocked(session, writable);
    }

    /** Writes and returns the changes of locked schedules, except those with a task that has changed or is locked. */
    private List<Change> writeLocked(SqlSession session, List<Change> changes) throws SQLException {
        List<Change> writable = new ArrayList<>(changes);
        Set<TaskChange> possible = updates.lockUnchanged(session, changedTasks(writable));
        writable.removeIf(change -> !possible.containsAll(change.changedTasks()));
        session.batch(OVERWRITE.in(session), writable, change -> columns().parameters(change.schedule()));
        updates.write(session, changedTasks(writable));
        List<TaskRecord> newTasks =
                writable.stream().flatMap(change -> change.newTasks().stream()).toList();
        TaskInsertion.insert(session, newTasks, connections.encryptedColumns());
        return writable;
    }

    private static List<TaskChange> changedTasks(List<Change> changes) {
        return changes.stream()
                .flatMap(change -> change.changedTasks().stream())
                .distinct()
                .toList();
    }

    private Set<Schedule.Identity> lockUnchanged(SqlSession session, List<Schedule> schedules) throws SQLException {
        TaskDialect dialect = TaskDialect.of(session);
        dialect.shortenIdleLimit(session, IDLE_SECONDS);
        Map<String, Object> values = new HashMap<>();
        String sql = forEachRow(
                "SELECT %s FROM {schedules} {primaryKey} WHERE"
                        .formatted(dialect.withIdleLimit("task, id, created_at", IDLE_SECONDS)),
                EACH_VERSION,
                " FOR UPDATE SKIP LOCKED",
                schedules.stream().map(columns()::versionParameters).toList(),
                values);
        Set<Map.Entry<Schedule.Identity, Instant>> locked = Set.copyOf(session.query(
                sql, values, row -> Map.entry(columns().readIdentity(row), ScheduleColumns.readCreatedAt(row))));
        // A row that is deleted and inserted again repeats its versions.
        return schedules.stream()
                .filter(schedule -> locked.contains(Map.entry(schedule.identity(), schedule.createdAt())))
                .map(Schedule::identity)
                .collect(Collectors.toSet());
    }

    /**
     * Returns a query for distinct rows by their primary keys, and adds its parameters to the values. Without statistics, PostgreSQL would
     * compare a list of ids with all schedules of a task. The other databases need the two lists to use the index.
     *
     * @param select the query up to the condition
     */
    private String forEachRow(
            String select, String condition, String lock, List<Map<String, Object>> rows, Map<String, Object> values) {
        TaskDialect dialect = connections.dialect();
        if (dialect.usesLateralJoins()) {
            String one = "(" + select + " " + condition + " LIMIT 1" + lock + ")";
            return dialect.withPlannerSettings(dialect.forEachSet(one, List.copyOf(rows), values));
        }
        values.put("tasks", rows.stream().map(row -> row.get("task")).distinct().toList());
        values.put("ids", rows.stream().map(row -> row.get("id")).toList());
        String any = SubqueryBatch.repeat(condition, " OR ", SqlSession.pad(rows), values);
        return select + " cluster = {cluster} AND task IN (:tasks) AND id IN (:ids) AND (" + any + ")" + lock;
    }

    @Override
    public void delete(Schedule schedule) {
        Map<String, Object> values = columns().parameters(schedule.identity());
        connections
                .forShortWork()
                .runInTransaction(
                        session -> !lockUnchanged(session, List.of(schedule)).isEmpty()
                                && session.update("DELETE FROM {schedules} WHERE " + IDENTITY, values) > 0);
    }

    @Override
    public Optional<Schedule> find(Schedule.Identity identity) {
        return select(FIND.in(connections), columns().parameters(identity), true).stream()
                .findFirst();
    }

    @Override
    public List<Schedule> findPage(List<Schedule.Identity> identities) {
        return selectEach(SELECT.in(connections) + " AND " + FITS_IN_PAGE, identities, true);
    }

    @Override
    public List<Schedule> summaries(List<Schedule.Identity> identities) {
        return selectEach(summaries(connections.dialect(), "{primaryKey}"), identities, false);
    }

    private List<Schedule> selectEach(String select, List<Schedule.Identity> identities, boolean whole) {
        Map<String, Object> values = new HashMap<>();
        String sql = forEachRow(
                select + " AND",
                EACH_IDENTITY,
                "",
                identities.stream().distinct().map(columns()::parameters).toList(),
                values);
        return select(sql, values, whole);
    }

    @Override
    public List<Schedule> declared() {
        return select(DECLARED.in(connections), Map.of(), true);
    }

    @Override
    public long declaredChecksum() {
        return connections
                .queryOne(DECLARED_CHECKSUM.in(connections), Map.of(), row -> row.getLong(1))
                .orElseThrow();
    }

    @Override
    public List<Schedule> list(@Nullable String task, ScheduleQuery query) {
        Schedule.Identity start = new Schedule.Identity("", "");
        Schedule.Identity after = query.after() == null ? start : query.after();
        String text = query.text();
        if (text.isEmpty()) {
            return list(task, query, after, "id >= :id", query.atMost());
        }
        List<Schedule> rows = new ArrayList<>();
        if (query.after() == null || after.id().equals(text)) {
            rows.addAll(list(task, query, new Schedule.Identity(after.task(), text), "id = :id", query.atMost()));
            after = start;
        }
        if (rows.size() < query.atMost()) {
            String others = "id >= :id AND " + connections.dialect().filter("id <> :exactId");
            rows.addAll(list(task, query, after, others, query.atMost() - rows.size()));
        }
        return rows;
    }

    private List<Schedule> list(
            @Nullable String task, ScheduleQuery query, Schedule.Identity after, String idRange, int atMost) {
        TaskDialect dialect = connections.dialect();
        String filter = (query.endedSince() == null ? "ended_at IS NULL" : ACTIVE_OR_RESUMABLE)
                + " AND (id > :id OR task > :task)"
                + (query.text().isEmpty() ? "" : " AND " + CONTAINS_TEXT.in(dialect))
                + switch (query.filter()) {
                    case ALL -> "";
                    case FAILED -> " AND " + HAS_FAILED;
                    case PAUSED -> " AND " + IS_PAUSED;
                };
        String conditions = " AND " + idRange + " AND " + dialect.filter(filter);
        String sql = dialect.first(
                ":atMost",
                task != null
                        ? summaries(dialect, "{primaryKey}") + conditions
                                + " AND task = :name ORDER BY {fixed cluster, task} id"
                        : summaries(dialect, "{index schedule_by_id}") + conditions
                                + " ORDER BY {fixed cluster} id, task");
        Map<String, Object> values = columns().parameters(after);
        values.putAll(Map.of("text", query.text(), "exactId", dialect.exactText(query.text()), "atMost", atMost));
        if (task != null) {
            values.put("name", task);
        }
        if (query.endedSince() != null) {
            values.put("endedSince", query.endedSince());
        }
        return select(sql, values, false);
    }

    @Override
    public List<Schedule> poll(Instant until, String afterRunId, int pageSize) {
        return select(
                POLL.in(connections),
                Map.of("earliest", Instant.EPOCH, "until", until, "after", afterRunId, "atMost", pageSize),
                false);
    }

    @Override
    public List<Change> changeDue(
            Instant until,
            int pageSize,
            Consumer<Schedule.Identity> onLocked,
            Function<Schedule, Optional<Change>> rule) {
        Map<String, Object> values = Map.of("earliest", Instant.EPOCH, "until", until, "atMost", pageSize);
        return connections.forShortWork().runInTransaction(session -> {
            TaskDialect.of(session).shortenIdleLimit(session, IDLE_SECONDS);
            ScheduleColumns columns = columns();
            List<Optional<Schedule>> page = session.query(LOCK_DUE.in(session), values, row -> {
                onLocked.accept(columns.readIdentity(row));
                return readIfWhole(columns, row);
            });
            return writeLocked(
                    session,
                    page.stream().flatMap(row -> row.flatMap(rule).stream()).toList());
        });
    }

    private static Optional<Schedule> readIfWhole(ScheduleColumns columns, ResultSet row) throws SQLException {
        try {
            return row.getString("arguments") == null ? Optional.empty() : Optional.of(columns.read(row, true));
        } catch (RuntimeException e) {
            return Optional.empty(); // The next read without a lock quarantines the row.
        }
    }

    @Override
    public boolean isOpen(String taskId) {
        return connections.exists(IS_OPEN, Map.of("id", taskId));
    }

    /**
     * Encrypts some of the rows that have an older encryption key or none with the current one, and returns their number. If all of them
     * are locked, they count as one, so that the caller neither repeats the batch at once nor reports the end of the transition.
     */
    int reencrypt(String keyId, int atMost) {
        String sql = summaries(connections.dialect(), "") + " AND (COALESCE(encryption_key, '') <> :key OR NOT ("
                + EncryptedColumns.hasKey(Column.CONTEXT, keyId) + ")) LIMIT :atMost";
        List<Schedule> outdated = select(sql, Map.of("key", keyId, "atMost", atMost), false);
        long written = outdated.stream()
                .flatMap(summary -> find(summary.identity()).stream())
                .filter(this::update)
                .count();
        return written > 0 ? outdated.size() : Math.min(1, outdated.size());
    }

    /** @param all false to leave out the schedules that have ended, are paused or have a run, so that an index can skip them */
    long countWithoutEncryptionKey(boolean all) {
        return count("NOT (" + DECRYPTABLE + ")" + (all ? "" : " AND due_at >= :earliest AND due_at < :never"));
    }

    long countQuarantined() {
        return count("quarantined = TRUE");
    }

    private long count(String condition) {
        String sql = "SELECT COUNT(*) FROM {schedules} WHERE cluster = {cluster} AND " + condition;
        return connections.queryLong(sql, Map.of("earliest", Instant.EPOCH, "never", StoredTimes.NEVER));
    }

    /** Returns the valid rows of a query, and quarantines the others. */
    private List<Schedule> select(String sql, Map<String, ?> parameters, boolean whole) {
        ScheduleColumns columns = columns();
        List<Schedule> valid = new ArrayList<>();
        List<CorruptSchedule> corrupt = new ArrayList<>();
        connections.query(sql, parameters, row -> {
            try {
                return valid.add(columns.read(row, whole));
            } catch (RuntimeException e) {
                return corrupt.add(new CorruptSchedule(columns.readIdentity(row), row.getLong("version"), e));
            }
        });
        corrupt.forEach(this::quarantine);
        return valid;
    }

    private record CorruptSchedule(Schedule.Identity identity, long version, RuntimeException error) {}

    private void quarantine(CorruptSchedule row) {
        Map<String, Object> values = columns().parameters(row.identity());
        values.put("version", row.version());
        if (connections.update(QUARANTINE, values)) {
            log.error(
                    "The row of schedule {} cannot be read: {}. The schedule does not run. Repair the row and set its column"
                            + " quarantined to false, or delete the row and store the schedule again",
                    row.identity(),
                    OneLine.of(row.error().toString()));
        }
    }
}
