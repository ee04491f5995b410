package org.hatask.internal.jdbc.tasks;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.batch.Batch;
import org.hatask.internal.durable.batch.BatchStore;
import org.hatask.internal.durable.batch.Member;
import org.hatask.internal.durable.model.BatchMember;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.rows.BatchColumns;
import org.hatask.internal.jdbc.statements.CorruptRowQuarantine;
import org.hatask.internal.jdbc.statements.Sql;
import org.hatask.internal.jdbc.statements.TaskDialect;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the table of batches, and finds the members of a batch. Every write starts with the row of its batch, so the lock on
 * that row orders the changes of a batch. The statements are templates with the placeholders of {@code TaskTables}. Thread-safe.
 */
public record BatchTable(
        TaskStoreConnections connections, TaskUpdates updates, ListQueries lists, CorruptRowQuarantine quarantine)
        implements BatchStore {

    private static final Logger log = LoggerFactory.getLogger(BatchTable.class);

    private static final int SEARCHED_PAGE = 1000;
    private static final long LOADED_BYTES = 4 << 20;
    private static final String CORRUPT = "Its row is corrupt. Repair the row, or delete it and submit the work again.";

    /** No index matches this form, so the database uses the index of the other conditions. */
    private static final Sql OWN = new Sql(d -> d.filter("CONCAT(cluster, '') = {cluster}"));

    private static final Sql READABLE = new Sql(d -> d.filter("quarantined IS NOT TRUE AND {decryptable}"));
    private static final String SELECT =
            "SELECT id, version, quarantined, " + String.join(", ", BatchColumns.WRITTEN) + " FROM {batches} ";
    public static final String INSERT =
            """
            INSERT INTO {batches} (cluster, id, version, %s) VALUES ({cluster}, :id, 1, :%s)
            """.formatted(String.join(", ", BatchColumns.WRITTEN), String.join(", :", BatchColumns.WRITTEN));
    private static final String UNCHANGED = " WHERE id = :id AND version = :version";
    private static final String UPDATE = BatchColumns.WRITTEN.stream()
            .map(name -> name + " = :" + name)
            .collect(Collectors.joining(", ", "UPDATE {batches} SET version = version + 1, ", UNCHANGED));
    private static final String QUARANTINE =
            "UPDATE {batches} SET quarantined = TRUE, problem = :problem" + UNCHANGED + " AND quarantined = FALSE";
    private static final Sql DUE = new Sql(d -> byCheckTime(d, READABLE.in(d)));
    private static final Sql COUNT_UNREADABLE = new Sql(
            d -> "SELECT COUNT(*) FROM (%s) b WHERE NOT (%s)".formatted(byCheckTime(d, "TRUE"), READABLE.in(d)));
    private static final Sql FIND =
            new Sql(d -> SELECT + "WHERE id IN (:ids) AND " + d.filter("{decryptable}") + " AND " + OWN.in(d));
    private static final Sql WITH_PROBLEM =
            new Sql(d -> d.first(":atMost", SELECT + """
            {index batch_problem} WHERE problem >= '' AND %s AND %s ORDER BY problem
            """.formatted(OWN.in(d), d.filter("{decryptable}"))));

    /** One statement reads both tables, so a task that moves between them is seen once. */
    private static final Sql CHILDREN = new Sql(d -> asMembers("(%s) UNION ALL (%s) ORDER BY batch_index LIMIT :atMost"
            .formatted(
                    childrenIn(d, "{tasks} {index task_in_batch}"),
                    childrenIn(d, "{history} {index task_history_in_batch}"))));

    private static final Sql MEMBER_BY_ID = new Sql(d -> asMembers("""
            (SELECT id, batch_index, state, provisional FROM {tasks} WHERE id = :id AND %1$s)
            UNION ALL (SELECT id, batch_index, state, provisional FROM {history} WHERE id = :id AND %1$s)
            """.formatted(OWN.in(d))));

    private static final String UNRESOLVED =
            "provisional IS NOT TRUE AND (failed_at IS NOT NULL OR state NOT IN ('FAILED', 'PARKED'))";
    private static final Sql UNRESOLVED_THEN_TASK =
            new Sql(d -> d.first(1, """
            SELECT id FROM {tasks} {index task_in_batch}
            WHERE batch_id = :id AND batch_index IS NULL AND %s AND %s ORDER BY {fixed batch_id} batch_index
            """.formatted(d.filter(UNRESOLVED), OWN.in(d))));

    private static String byCheckTime(TaskDialect d, String condition) {
        return d.first(":atMost", SELECT + """
                {index batch_due} WHERE cluster = {cluster} AND check_at <= :until AND %s ORDER BY {fixed cluster} check_at
                """.formatted(condition));
    }

    private static String childrenIn(TaskDialect d, String tableWithHint) {
        return d.first(":atMost", """
                SELECT id, batch_index, state, provisional FROM %s
                WHERE batch_id = :id AND batch_index >= :first AND %s ORDER BY {fixed batch_id} batch_index
                """.formatted(tableWithHint, OWN.in(d)));
    }

    /** Adds the state of its inner batch to each task. */
    private static String asMembers(String tasks) {
        return """
                SELECT id, batch_index, state, provisional,
                    CASE WHEN state NOT IN ('STAGED', 'PENDING', 'RETRY_WAIT', 'RUNNING') THEN
                        (SELECT CASE WHEN b.quarantined THEN 'FAILED' ELSE b.state END FROM {batches} b WHERE b.id = m.id) END AS inner_state
                FROM (%s) m ORDER BY batch_index
                """.formatted(tasks);
    }

    @Override
    public boolean write(Batch batch) {
        if (batch.deletedStagedTasks.isEmpty() && batch.newTasks.isEmpty() && batch.changedTasks.isEmpty()) {
            // Without a transaction, a node that freezes keeps no lock.
            return connections.forShortWork().runReadCommitted(session -> writeRow(session, batch));
        }
        return connections.runInTransaction(session -> {
            if (!writeRow(session, batch)) {
                return false;
            }
            delete(session, "{tasks}", "state = 'STAGED'", batch.deletedStagedTasks);
            TaskInsertion.insert(session, batch.newTasks, connections.encryptedColumns());
            // A cancellation is repeated, so it need not wait for a frozen node that has locked its task.
            TaskUpdates.IfLocked ifLocked =
                    batch.state == Batch.State.CANCELLING ? TaskUpdates.IfLocked.SKIP : TaskUpdates.IfLocked.WAIT;
            batch.storedChanges = updates.change(session, batch.changedTasks, ifLocked, batch.taskRule);
            return true;
        });
    }

    private boolean writeRow(SqlSession session, Batch batch) throws SQLException {
        Map<String, Object> row = BatchColumns.parameters(batch, connections.encryptedColumns());
        return batch.version == 0
                ? WriteStrategy.of(session.dialect()).insertBatch(session, row)
                : session.update(UPDATE, row) > 0;
    }

    private static int delete(SqlSession session, String table, String condition, List<String> ids)
            throws SQLException {
        // For a list of ids, the database may scan the table, and MySQL would then wait for other rows.
        session.batch(
                "DELETE FROM " + table + " WHERE id = :id AND "
                        + TaskDialect.of(session).filter(condition),
                ids,
                id -> Map.of("id", id));
        return ids.size();
    }

    @Override
    public void deleteSome(Batch batch, int atMost) {
        String unused = "state IN ('STAGED', 'FAILED', 'PARKED')";
        List<String> finished = memberIds("{history} {index task_history_in_batch}", batch.id, "TRUE", atMost);
        List<String> others = memberIds("{tasks} {index task_in_batch}", batch.id, unused, atMost);
        connections.runInTransaction(session -> finished.isEmpty() && others.isEmpty()
                ? session.update("DELETE FROM {batches}" + UNCHANGED, Map.of("id", batch.id, "version", batch.version))
                : delete(session, "{history}", "TRUE", finished) + delete(session, "{tasks}", unused, others));
    }

    private List<String> memberIds(String table, String batchId, String condition, int atMost) {
        TaskDialect dialect = connections.dialect();
        String sql = "SELECT id FROM %s WHERE batch_id = :id AND %s AND %s ORDER BY {fixed batch_id} batch_index"
                .formatted(table, OWN.in(dialect), dialect.filter(condition));
        return connections.queryIds(dialect.first(":atMost", sql), Map.of("id", batchId, "atMost", atMost));
    }

    @Override
    public List<Batch> find(Collection<String> ids) {
        return SqlSession.partition(ids.stream().filter(OneLine::isClean).toList()).stream()
                .flatMap(part -> select(FIND.in(connections), Map.of("ids", part)).stream())
                .toList();
    }

    @Override
    public List<Batch> due(Instant until, int atMost) {
        return select(DUE.in(connections), Map.of("until", until, "atMost", atMost));
    }

    /** Returns a time before which finished tasks may be deleted. A parent must stay until its batch has been checked. */
    Instant limitPruning(Instant endedBefore) {
        List<Batch> due = due(endedBefore.plus(Batch.MAX_CHECK_INTERVAL), 1);
        return due.isEmpty() ? endedBefore : due.get(0).checkAt.minus(Batch.MAX_CHECK_INTERVAL);
    }

    /** Counts the batches that this node cannot read. No node checks them, so they become the first in the index. */
    long countUnreadable(Instant now) {
        return connections.queryLong(COUNT_UNREADABLE.in(connections), Map.of("until", now, "atMost", 1000));
    }

    @Override
    public List<Batch> withProblem(int atMost) {
        return select(WITH_PROBLEM.in(connections), Map.of("atMost", atMost));
    }

    @Override
    public List<Batch> list(Set<Batch.State> states, TaskQuery.@Nullable Position after, int atMost) {
        TaskDialect dialect = connections.dialect();
        String position = after == null ? "" : "AND created_at <= :time AND " + dialect.beforePosition("created_at");
        String sql = Stream.of(Batch.State.values())
                .filter(state -> states.isEmpty() || states.contains(state))
                .map(state -> dialect.first(":atMost", SELECT + """
                        {index batch_state} WHERE cluster = {cluster} AND state = '%s' %s AND %s
                        ORDER BY {fixed cluster, state} created_at DESC, id DESC
                        """.formatted(state, position, READABLE.in(dialect))))
                .collect(Collectors.joining(
                        ") UNION ALL (", "SELECT * FROM ((", ")) p ORDER BY created_at DESC, id DESC LIMIT :atMost"));
        return select(
                sql,
                after == null
                        ? Map.of("atMost", atMost)
                        : Map.of("atMost", atMost, "time", after.time(), "id", after.id()));
    }

    private List<Batch> select(String sql, Map<String, ?> parameters) {
        Map<Batch, String> corrupt = new HashMap<>();
        List<Batch> batches = connections.query(sql, parameters, row -> {
            try {
                if (row.getBoolean("quarantined")) {
                    return placeholder(row);
                }
                Batch batch = BatchColumns.read(row);
                connections.encryptedColumns().open(_ -> BatchColumns.boundTo(batch), "seal", row);
                return batch;
            } catch (IllegalArgumentException e) {
                Batch batch = placeholder(row);
                corrupt.put(batch, OneLine.of(String.valueOf(e.getMessage())));
                return batch;
            }
        });
        corrupt.forEach((batch, reason) -> {
            Map<String, ?> values = Map.of("id", batch.id, "version", batch.version, "problem", CORRUPT);
            if (connections.update(QUARANTINE, values)) {
                log.error(
                        "Batch {} is quarantined and does not continue: {}. {}", OneLine.of(batch.id), reason, CORRUPT);
            }
        });
        return batches;
    }

    private static Batch placeholder(ResultSet row) throws SQLException {
        Batch batch = new Batch(row.getString("id"), Instant.EPOCH);
        batch.version = row.getLong("version");
        batch.state = Batch.State.FAILED;
        batch.problem = CORRUPT;
        batch.quarantined = true;
        return batch;
    }

    @Override
    public List<Member> children(String batchId, int fromIndex, int atMost) {
        return connections.query(
                CHILDREN.in(connections),
                Map.of("id", batchId, "first", fromIndex, "atMost", atMost),
                BatchTable::readMember);
    }

    @Override
    public Optional<Member> member(String taskId) {
        return OneLine.isClean(taskId)
                ? connections.queryOne(MEMBER_BY_ID.in(connections), Map.of("id", taskId), BatchTable::readMember)
                : Optional.empty();
    }

    private static Member readMember(ResultSet row) throws SQLException {
        TaskState state = parse(row.getString("state"), TaskState.FAILED);
        String inner = row.getString("inner_state");
        return new Member(
                row.getString("id"),
                row.getInt("batch_index"),
                state == TaskState.PARKED ? TaskState.FAILED : state,
                row.getBoolean("provisional"),
                inner == null ? null : parse(inner, Batch.State.FAILED));
    }

    private static <E extends Enum<E>> E parse(String name, E ifUnknown) {
        try {
            return Enum.valueOf(ifUnknown.getDeclaringClass(), name);
        } catch (IllegalArgumentException e) {
            return ifUnknown;
        }
    }

    @Override
    public List<Member> loadable(List<Member> children) {
        Map<String, Long> sizes = lists.sizes(children.stream().map(Member::id).toList());
        int count = 0;
        for (long bytes = 0; bytes < LOADED_BYTES && count < children.size(); count++) {
            bytes += sizes.getOrDefault(children.get(count).id(), 0L);
        }
        return children.subList(0, count);
    }

    @Override
    public void authenticate(String batchId, List<Member> members) {
        if (connections.encryptedColumns().keyForWriting() == null) {
            return;
        }
        List<Member> succeeded = members.stream()
                .filter(member -> member.state() == TaskState.SUCCEEDED)
                .toList();
        List<String> ids = succeeded.stream().map(Member::id).toList();
        Map<String, Batch.State> inner =
                find(ids).stream().collect(Collectors.toMap(batch -> batch.id, batch -> batch.state));
        Set<Member> authentic = new HashSet<>();
        for (TaskRecord task : quarantine.find(ids, /* withPayloads= */ false)) {
            BatchMember place = task.batch();
            if (place != null && place.batchId().equals(batchId)) {
                authentic.add(new Member(
                        task.id(),
                        Objects.requireNonNullElse(place.index(), 0),
                        task.state(),
                        false,
                        inner.get(task.id())));
            }
        }
        for (Member member : succeeded) {
            if (!authentic.remove(member)) {
                throw new TaskStoreException(
                        "The success of task " + member.id()
                                + " cannot be authenticated. Check the log for a corrupt row or a missing encryption key.",
                        null);
            }
        }
    }

    @Override
    public boolean hasCommittedChildren(String batchId) {
        return hasChild(batchId, "state = 'STAGED' AND provisional IS NOT TRUE");
    }

    @Override
    public boolean hasUnresolvedMembers(String batchId) {
        return connections.exists(UNRESOLVED_THEN_TASK.in(connections), Map.of("id", batchId))
                || hasChild(batchId, UNRESOLVED);
    }

    @Override
    public boolean hasUnresolvedFailedChildren(String batchId) {
        return hasChild(batchId, "state IN ('FAILED', 'PARKED') AND failed_at IS NOT NULL");
    }

    /** Searches page by page, because one statement could time out on the provisional or failed children of a large batch. */
    private boolean hasChild(String batchId, String condition) {
        String children = connections.dialect().first(":atMost", """
                SELECT batch_index, state, provisional, failed_at FROM {tasks} {index task_in_batch}
                WHERE batch_id = :id AND batch_index >= :first AND %s ORDER BY {fixed batch_id} batch_index
                """.formatted(OWN.in(connections)));
        String sql = "SELECT COUNT(*), MAX(batch_index), COUNT(CASE WHEN %s THEN 1 END) FROM (%s) c"
                .formatted(condition, children);
        record Page(int size, int lastIndex, int matches) {}
        for (long first = 0; ; ) {
            Page page = connections
                    .query(
                            sql,
                            Map.of("id", batchId, "first", first, "atMost", SEARCHED_PAGE),
                            row -> new Page(row.getInt(1), row.getInt(2), row.getInt(3)))
                    .get(0);
            if (page.matches() > 0 || page.size() < SEARCHED_PAGE) {
                return page.matches() > 0;
            }
            first = page.lastIndex() + 1L;
        }
    }

    @Override
    public List<String> unresolvedInnerBatches(String batchId, int atMost) {
        return ids("outer", "outer_id = :id AND resolved = FALSE", Map.of("id", batchId), atMost);
    }

    @Override
    public List<String> innerBatches(List<String> batchIds, boolean resolved, int atMost) {
        String condition = "outer_id IN (:ids) AND resolved = " + (resolved ? "TRUE" : "FALSE");
        return SqlSession.partition(batchIds).stream()
                .flatMap(part -> ids("outer", condition, Map.of("ids", part), atMost).stream())
                .limit(atMost)
                .toList();
    }

    @Override
    public boolean hasUnfinished(String task, String scheduleId, String ownRunId) {
        String condition = "parent_task = :task AND schedule_id = :id AND ended_at IS NULL AND id <> :own";
        Map<String, ?> parameters = Map.of("task", task, "id", scheduleId, "own", ownRunId);
        return !ids("schedule", condition, parameters, 1).isEmpty();
    }

    private List<String> ids(String index, String condition, Map<String, ?> parameters, int atMost) {
        String sql = "SELECT id FROM {batches} {index batch_%s} WHERE %s AND %s AND quarantined IS NOT TRUE LIMIT %s"
                .formatted(index, condition, OWN.in(connections), atMost);
        return connections.queryIds(sql, parameters);
    }
}
