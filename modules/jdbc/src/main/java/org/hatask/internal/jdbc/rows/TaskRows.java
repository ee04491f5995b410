package org.hatask.internal.jdbc.rows;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.Avoidance;
import org.hatask.internal.durable.model.BatchMember;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.ScheduledRun;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskJson;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.SqlTimes;
import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

/**
 * Runs task queries, and collects their rows as readable tasks or as corrupt rows. One corrupt row thus does not fail a
 * whole query. The caller passes the corrupt rows to {@code CorruptRowQuarantine}, which <em>quarantines</em> them: it
 * marks their state so that the store ignores them. An instance is used by one thread.
 */
public final class TaskRows {

    /** The state of a quarantined row. */
    public static final String QUARANTINED = "QUARANTINED";

    /** The attempts of a task that has not been started. */
    static final String NO_ATTEMPTS = "[]";

    /**
     * No real claim number or version is this high. A row with a higher one is quarantined before the number can overflow.
     */
    public static final long MAX_COUNTER = Long.MAX_VALUE / 2;

    private static final String FIND = byIds("{columns}");
    private static final String FIND_SUMMARIES = byIds("{summaryColumns}");

    private final SqlSession session;
    private final EncryptedColumns encryptedColumns;
    private final List<TaskRecord> tasks = new ArrayList<>();
    private final List<CorruptRow> corrupt = new ArrayList<>();

    /** The rows of one claim have equal running attempts, which are parsed once. */
    private final Map<String, TaskAttempt> runningAttempts = new HashMap<>();

    /** A row that cannot be read and is not yet quarantined. */
    public record CorruptRow(String id, long claimNo, String task, String state, String reason) {

        public static CorruptRow of(ResultSet row, String reason) throws SQLException {
            return new CorruptRow(
                    row.getString("id"),
                    row.getLong("claim_no"),
                    row.getString("task"),
                    row.getString("state"),
                    reason);
        }
    }

    public TaskRows(SqlSession session, EncryptedColumns encrypted) {
        this.session = session;
        this.encryptedColumns = encrypted;
    }

    /** Adds the rows of a statement that returns {@code {columns}, worker_id, running_attempt}. */
    public TaskRows select(String sql, Map<String, ?> parameters) throws SQLException {
        session.query(sql, parameters, row -> add(row, true));
        return this;
    }

    /** Adds the current row of such a statement. */
    public void add(ResultSet row) throws SQLException {
        add(row, true);
    }

    /** Adds the rows of a query that selects {@code {summaryColumns}, worker_id, running_attempt}. */
    public TaskRows selectSummaries(String sql, Map<String, ?> parameters) throws SQLException {
        selectStarts(sql, parameters, TaskRecord::summary);
        return this;
    }

    /** Adds the rows of a query that selects only the start of long columns, and removes the incomplete values with the function. */
    private void selectStarts(String sql, Map<String, ?> parameters, UnaryOperator<TaskRecord> reduce)
            throws SQLException {
        int tasksBefore = tasks.size();
        int corruptBefore = corrupt.size();
        session.query(sql, parameters, row -> add(row, false));
        tasks.subList(tasksBefore, tasks.size()).replaceAll(reduce);
        // An intact row can look corrupt if a column is cut. Such rows are removed from the corrupt rows
        // (through the sublist view) and read again in full.
        List<CorruptRow> possiblyCorrupt = corrupt.subList(corruptBefore, corrupt.size());
        List<String> ids = possiblyCorrupt.stream().map(CorruptRow::id).toList();
        possiblyCorrupt.clear();
        findOneByOne(ids, reduce);
    }

    /** Reads whole rows, but holds the values of only one row at a time. */
    private void findOneByOne(List<String> ids, UnaryOperator<TaskRecord> reduce) throws SQLException {
        for (String id : ids) {
            int before = tasks.size();
            select(FIND, Map.of("ids", List.of(id)));
            tasks.subList(before, tasks.size()).replaceAll(reduce);
        }
    }

    /**
     * Adds the tasks with these ids, from the task table or the history table. Reads only {@linkplain
     * TaskRecord#summary summaries} unless {@code withPayloads} is true.
     */
    public TaskRows find(Collection<String> ids, boolean withPayloads) throws SQLException {
        for (List<String> batch : SqlSession.partition(ids.stream().distinct().toList())) {
            if (withPayloads) {
                select(FIND, Map.of("ids", batch));
            } else {
                selectSummaries(FIND_SUMMARIES, Map.of("ids", batch));
            }
        }
        return withDistinctIds();
    }

    /** Works like {@link #find}, but adds the tasks {@linkplain TaskRecord#withoutValues without their values}. */
    public TaskRows findWithoutValues(Collection<String> ids) throws SQLException {
        for (List<String> batch : SqlSession.partition(ids.stream().distinct().toList())) {
            int before = tasks.size();
            selectStarts(FIND_SUMMARIES, Map.of("ids", batch), TaskRecord::withoutValues);
            List<TaskRecord> added = tasks.subList(before, tasks.size());
            List<String> withLongKey = added.stream()
                    .filter(TaskRows::mayHaveCutKey)
                    .map(TaskRecord::id)
                    .toList();
            added.removeIf(TaskRows::mayHaveCutKey);
            findOneByOne(withLongKey, TaskRecord::withoutValues);
        }
        return withDistinctIds();
    }

    private static boolean mayHaveCutKey(TaskRecord task) {
        String key = task.flow().key();
        return key != null && key.length() >= EncryptedColumns.SUMMARY_KEY_LENGTH;
    }

    /** Keeps the first row of each id. An id can be in both tables if a row was restored from a backup or forged. */
    private TaskRows withDistinctIds() {
        Set<String> seen = new HashSet<>();
        tasks.removeIf(task -> !seen.add(task.id()));
        return this;
    }

    private static String byIds(String columns) {
        return """
                -- No index matches CONCAT, so the database looks up the ids instead of scanning all rows of the cluster.
                SELECT %1$s, worker_id, running_attempt FROM {tasks} WHERE id IN (:ids) AND CONCAT(cluster, '') = {cluster}
                UNION ALL
                SELECT %1$s, NULL, NULL FROM {history} WHERE id IN (:ids) AND CONCAT(cluster, '') = {cluster}
                """.formatted(columns);
    }

    /** Replaces each collected task in place, and returns this object. */
    public TaskRows map(UnaryOperator<TaskRecord> change) {
        tasks.replaceAll(change);
        return this;
    }

    public List<TaskRecord> tasks() {
        return tasks;
    }

    public List<CorruptRow> corrupt() {
        return corrupt;
    }

    /**
     * Adds the row to the tasks or to the corrupt rows. Returns false if the row is skipped; callers ignore the result.
     */
    private boolean add(ResultSet row, boolean withPayloads) throws SQLException {
        // A row whose encryption key this node lacks is skipped, but is not corrupt.
        // EncryptionKeyScan counts such rows.
        if (row.getString("state").equals(QUARANTINED)
                || !encryptedColumns.accepts(row.getString(EncryptedColumns.KEY_ID))) {
            return false;
        }
        try {
            return tasks.add(read(row, withPayloads));
        } catch (IllegalArgumentException e) {
            return corrupt.add(CorruptRow.of(row, String.valueOf(e.getMessage())));
        }
    }

    private TaskRecord read(ResultSet row, boolean withPayloads) throws SQLException {
        long claimNo = row.getLong("claim_no");
        if (claimNo < 0 || claimNo > MAX_COUNTER) {
            throw new IllegalArgumentException("its claim number is out of range");
        }
        TaskState state = TaskState.valueOf(row.getString("state"));
        // Only a success writes a result, also for a void method. So the encrypted result proves the state.
        if (row.getString(EncryptedColumns.KEY_ID) != null
                && (state == TaskState.SUCCEEDED) != (row.getString("result") != null)) {
            throw new IllegalArgumentException("its result does not match its state");
        }
        // A row without a key id can have encrypted columns, which a node in another mode has written.
        SqlCallback<ResultSet, String> plainValues = EncryptedColumns.once(Column::boundTo);
        String context = Objects.requireNonNullElse(encryptedColumns.open(plainValues, Column.CONTEXT, row), "");
        SqlCallback<ResultSet, String> boundTo = same -> plainValues.run(same) + context;
        List<TaskAttempt> attempts = attempts(Objects.requireNonNull(open(row, boundTo, "attempts", withPayloads)));
        TaskAttempt running = runningAttempt(row);
        String worker = row.getString("worker_id");
        String failure = open(row, boundTo, "failure", withPayloads);
        return new TaskRecord(
                row.getString("id"),
                row.getString("task"),
                Objects.requireNonNullElse(open(row, boundTo, "arguments", withPayloads), ""),
                context,
                state,
                SqlTimes.require(row, "submitted_at"),
                row.getString("submitted_by"),
                row.getString("idempotency_key"),
                SqlTimes.require(row, "due_at"),
                SqlTimes.read(row, "expires_at"),
                row.getInt("max_attempts"),
                row.getInt("attempts_before"),
                row.getInt("failures"),
                row.getInt("node_deaths"),
                lostAdvancing(row.getString("lost_advancing")),
                claimNo,
                worker == null || running == null ? null : new Lease(worker, running.node()),
                row.getBoolean("cancel_requested"),
                running == null || state != TaskState.RUNNING ? attempts : running.appendTo(attempts),
                open(row, boundTo, "progress", withPayloads),
                open(row, boundTo, "result", withPayloads),
                failure == null ? null : require(TaskJson.readFailure(failure), "its failure"),
                SqlTimes.read(row, "ended_at"),
                SqlTimes.read(row, "failed_at"),
                schedule(row),
                batch(row),
                new TaskFlow(
                        open(row, boundTo, "task_key", withPayloads),
                        row.getInt("priority"),
                        row.getBoolean("ordered"),
                        row.getString("predecessor")),
                row.getString("on_failure"),
                row.getString("failure_of"),
                unreadableOn(row),
                new Avoidance(NodeList.read(row.getString("failed_on")), SqlTimes.read(row, "avoid_until")));
    }

    public static Set<String> unreadableOn(ResultSet row) throws SQLException {
        String incarnations = row.getString("unreadable_on");
        return incarnations == null ? Set.of() : StringUtils.commaDelimitedListToSet(incarnations);
    }

    private @Nullable String open(ResultSet row, SqlCallback<ResultSet, String> boundTo, String column, boolean whole)
            throws SQLException {
        return whole ? encryptedColumns.open(boundTo, column, row) : encryptedColumns.openSummary(boundTo, column, row);
    }

    private static List<TaskAttempt> attempts(String json) {
        return json.equals(NO_ATTEMPTS) ? List.of() : require(TaskJson.readAttempts(json), "its attempts");
    }

    private static List<Integer> lostAdvancing(@Nullable String json) {
        return json == null
                ? List.of()
                : IntStream.of(require(TaskJson.read(json, int[].class), "its list of lost attempts"))
                        .boxed()
                        .toList();
    }

    private static <T> T require(Optional<T> value, String description) {
        return value.orElseThrow(() -> new IllegalArgumentException(description + " cannot be read"));
    }

    static @Nullable ScheduledRun schedule(ResultSet row) throws SQLException {
        String id = row.getString("schedule_id");
        return id == null
                ? null
                : new ScheduledRun(
                        id, require(Optional.ofNullable(SqlTimes.read(row, "scheduled_for")), "its scheduled time"));
    }

    /** Reads the attempt that the claim has written. The column is not encrypted, so it must not supply a message. */
    private @Nullable TaskAttempt runningAttempt(ResultSet row) throws SQLException {
        String json = row.getString("running_attempt");
        return json == null ? null : runningAttempts.computeIfAbsent(json, TaskRows::readRunningAttempt);
    }

    private static TaskAttempt readRunningAttempt(String json) {
        return require(
                attempts(json).stream().findFirst().filter(attempt -> attempt.end() == null && attempt.error() == null),
                "its running attempt");
    }

    static @Nullable BatchMember batch(ResultSet row) throws SQLException {
        String id = row.getString("batch_id");
        return id == null
                ? null
                : new BatchMember(id, row.getObject("batch_index", Integer.class), row.getBoolean("provisional"));
    }
}
