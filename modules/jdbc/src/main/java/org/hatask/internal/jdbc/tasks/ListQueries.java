package org.hatask.internal.jdbc.tasks;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskQuery.Position;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.SqlTimes;
import org.hatask.internal.jdbc.rows.Column;
import org.hatask.internal.jdbc.rows.IdempotencyKey;
import org.hatask.internal.jdbc.statements.CorruptRowQuarantine;
import org.hatask.internal.jdbc.statements.Sql;
import org.hatask.internal.jdbc.statements.SubqueryBatch;
import org.hatask.internal.jdbc.statements.TaskDialect;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.hatask.internal.text.Surrogates;

/** Finds the tasks that match a {@link TaskQuery} or an idempotency key, and the sizes of their payloads. Thread-safe. */
record ListQueries(TaskStoreConnections connections, NameQueries names, CorruptRowQuarantine quarantine) {

    /** The maximum number of rows that a list skips, for example because this node has no encryption key for them. */
    private static final int MAX_SKIPPED = 1000;

    private static final Comparator<IndexEntry> NEWEST_FIRST =
            Comparator.comparing(IndexEntry::time).thenComparing(IndexEntry::id).reversed();

    private static final String IDEMPOTENCY_KEY_OWNER =
            "SELECT id FROM {keys} WHERE cluster = {cluster} AND task = :task AND idempotency_key = :key";

    private static final String SIZES = """
            SELECT id, %1$s FROM {tasks} {primaryKey} WHERE id IN (:ids) AND CONCAT(cluster, '') = {cluster}
            UNION ALL SELECT id, %1$s FROM {history} {primaryKey} WHERE id IN (:ids) AND CONCAT(cluster, '') = {cluster}
            """.formatted(Column.ENCRYPTED.stream()
            .map(column -> "COALESCE(OCTET_LENGTH(" + column + "), 0)")
            .collect(Collectors.joining(" + ")));

    private static final Sql FIRST_OF_KEY = new Sql(d -> d.first(1, """
            SELECT # AS slot, id, place FROM {tasks} {index task_order}
            WHERE cluster = {cluster} AND {notDismissed} AND key_hash = :key# AND task = :task# AND place >= 0
            ORDER BY {fixed cluster, dismissed, key_hash, task} place
            """));

    /** Returns the id of the task that owns the idempotency key, or an empty list. */
    List<String> idempotencyKeyOwner(String task, String idempotencyKey) {
        if (idempotencyKey.indexOf('\0') >= 0
                || task.indexOf('\0') >= 0
                || Surrogates.hasHalf(idempotencyKey)
                || Surrogates.hasHalf(task)) {
            return List.of();
        }
        Object storedKey = new IdempotencyKey(task, idempotencyKey).storedKey(connections.dialect());
        return connections.queryIds(IDEMPOTENCY_KEY_OWNER, Map.of("task", task, "key", storedKey));
    }

    Map<String, Long> sizes(Collection<String> ids) {
        Map<String, Long> sizes = new HashMap<>();
        for (List<String> chunk : SqlSession.partition(List.copyOf(ids))) {
            connections.query(
                    SIZES, Map.of("ids", chunk), row -> sizes.merge(row.getString(1), row.getLong(2), Long::sum));
        }
        return sizes;
    }

    /** Finds the same task as the claim of an ordered key does. */
    Map<String, TaskRecord> firstOfKeys(Collection<String> tasks, Set<String> keys) {
        record Search(String task, String key) {}
        record Head(String key, String id, long place) {}
        connections.checkTables(); // Loads the secret of the hash.
        List<Head> heads = SubqueryBatch.inChunks(
                connections,
                FIRST_OF_KEY.in(connections),
                Map.of(),
                keys.stream()
                        .flatMap(key -> tasks.stream().map(task -> new Search(task, key)))
                        .toList(),
                search -> Map.of(
                        "task",
                        search.task(),
                        "key",
                        connections.encryptedColumns().keyHash(search.key())),
                (search, row) -> new Head(search.key(), row.getString("id"), row.getLong("place")));
        Map<String, String> firstIds = heads.stream()
                .sorted(Comparator.comparingLong(Head::place))
                .collect(Collectors.toMap(Head::key, Head::id, (first, _) -> first));
        Map<String, TaskRecord> byId = quarantine.find(firstIds.values(), /* withPayloads= */ false).stream()
                .collect(Collectors.toMap(TaskRecord::id, task -> task, (one, _) -> one));
        Map<String, TaskRecord> byKey = new HashMap<>();
        firstIds.forEach((key, id) -> Optional.ofNullable(byId.get(id)).ifPresent(task -> byKey.put(key, task)));
        return byKey;
    }

    List<TaskRecord> list(TaskQuery query) {
        List<String> tasks = query.task() == null ? possibleNames(query) : List.of(query.task());
        TaskQuery.Key key = query.key();
        List<TaskRecord> page = list(tasks, query);
        if (key == null || !key.includesIdempotencyKeys()) {
            return page;
        }
        List<String> owners = tasks.stream()
                .flatMap(task -> idempotencyKeyOwner(task, key.text()).stream())
                .filter(id -> page.stream().noneMatch(listed -> listed.id().equals(id)))
                .toList();
        return Stream.concat(
                        page.stream(), quarantine.find(owners, false).stream().filter(query::matches))
                .sorted(query.order())
                .limit(query.atMost())
                .toList();
    }

    /**
     * The position of a row in a list. Unlike a {@link Position}, an entry may have the invalid time of a corrupt row.
     */
    private record IndexEntry(Instant time, String id) {}

    /** Finds the positions of a page in the index, and then reads only the rows of that page. */
    private List<TaskRecord> list(List<String> tasks, TaskQuery query) {
        Position start = query.after();
        int atMost = query.atMost();
        List<TaskRecord> page = new ArrayList<>();
        IndexEntry after = start == null ? new IndexEntry(SqlTimes.MAX, "") : new IndexEntry(start.time(), start.id());
        // The caller treats a short page as the last page.
        // So further tasks replace those that are corrupt or have changed meanwhile.
        for (int read = 0; page.size() < atMost && read - page.size() < MAX_SKIPPED; ) {
            int size = atMost - page.size();
            List<IndexEntry> positions = positions(tasks, query, after, size);
            read += positions.size();
            List<String> ids = positions.stream().map(IndexEntry::id).toList();
            quarantine.find(ids, false).stream()
                    .filter(query::matches)
                    .sorted(query.order())
                    .forEach(page::add);
            if (positions.size() < size) {
                break;
            }
            after = positions.get(size - 1);
        }
        return page;
    }

    private static Collection<TaskState> states(TaskQuery query) {
        return query.states().isEmpty() ? StateRows.ALL_STATES : query.states();
    }

    private List<String> possibleNames(TaskQuery query) {
        return query.failedFrom() == null ? names.inStates(states(query)) : names.withUnresolvedFailures();
    }

    private List<IndexEntry> positions(List<String> tasks, TaskQuery query, IndexEntry after, int atMost) {
        TaskQuery.Key taskKey = query.key();
        Instant failedFrom = query.failedFrom();
        String time = failedFrom == null ? "submitted_at" : "failed_at";
        String pages = failedFrom == null
                ? StateRows.union(states(query), taskKey == null ? this::page : this::pageOfKey)
                : pageOfFailures();
        String sql = "SELECT # AS slot, %1$s, id FROM (%2$s) p ORDER BY %1$s DESC, id DESC LIMIT :atMost"
                .formatted(time, pages);
        Map<String, Object> parameters =
                new HashMap<>(Map.of("atMost", atMost, "time", after.time(), "id", after.id()));
        if (failedFrom != null) {
            parameters.put("failedFrom", failedFrom);
        } else if (taskKey != null) {
            connections.checkTables(); // Loads the secret of the hash.
            parameters.put("key", connections.encryptedColumns().keyHash(taskKey.text()));
        }
        return SubqueryBatch.inChunks(
                        connections,
                        sql,
                        parameters,
                        tasks,
                        task -> Map.of("task", task),
                        (task, row) -> new IndexEntry(SqlTimes.require(row, time), row.getString("id")))
                .stream()
                .sorted(NEWEST_FIRST)
                .limit(atMost)
                .toList();
    }

    private String page(StateRows rows) {
        TaskDialect dialect = connections.dialect();
        return dialect.first(
                ":atMost", """
                SELECT submitted_at, id FROM %s
                WHERE cluster = {cluster} AND {byState} AND state = '%s' AND task = :task# AND submitted_at <= :time AND %s
                ORDER BY {fixed cluster, state, task} submitted_at DESC, id DESC
                """.formatted(rows.byState(), rows.state(), dialect.beforePosition("submitted_at")));
    }

    private String pageOfKey(StateRows rows) {
        TaskDialect dialect = connections.dialect();
        return dialect.first(":atMost", """
                SELECT submitted_at, id FROM %s
                WHERE cluster = {cluster} AND key_hash = :key AND task = :task# AND %s = '%s' AND submitted_at <= :time AND %s
                ORDER BY {fixed cluster, key_hash, task, state} submitted_at DESC, id DESC
                """.formatted(
                        rows.byKey(), rows.stateByKey(), rows.state(), dialect.beforePosition("submitted_at")));
    }

    private String pageOfFailures() {
        TaskDialect dialect = connections.dialect();
        return dialect.first(":atMost", """
                SELECT failed_at, id FROM {tasks} {index task_failed}
                WHERE cluster = {cluster} AND {unresolved} AND task = :task# AND failed_at >= :failedFrom AND failed_at <= :time AND %s
                ORDER BY {fixed cluster, unresolved, task} failed_at DESC, id DESC
                """.formatted(dialect.beforePosition("failed_at")));
    }
}
