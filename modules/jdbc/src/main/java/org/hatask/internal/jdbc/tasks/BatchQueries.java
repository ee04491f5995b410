package org.hatask.internal.jdbc.tasks;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.BatchState;
import org.hatask.internal.durable.model.BatchIds;
import org.hatask.internal.durable.model.BatchRecord;
import org.hatask.internal.durable.model.ChildCounts;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskQuery.Position;
import org.hatask.internal.jdbc.SqlSession;
import org.jspecify.annotations.Nullable;

/** Finds and counts batches and their children. The statements are templates with the placeholders of {@link TaskTables}. Thread-safe. */
record BatchQueries(TaskStoreConnections connections, CorruptRowQuarantine quarantine) {

    /** How often a page is selected again because some of its batches were corrupt or have changed. */
    private static final int MAX_ATTEMPTS = 10;

    static final String QUARANTINE_PREFIX = "UNREADABLE:";

    private static final String READABLE = "state NOT LIKE '" + QUARANTINE_PREFIX + "%' AND {decryptable}";

    private static final String FIND = """
            SELECT id, version, state, owner, created_at, check_at, details, encryption_key FROM {batches}
            WHERE id IN (:ids) AND CONCAT(cluster, '') = {cluster} AND {filter %s}
            """.formatted(READABLE);

    private static final String DUE = """
            {first :atMost SELECT id FROM {batches} {index batch_due}
             WHERE cluster = {cluster} AND check_at <= :until AND {filter %s} ORDER BY {h2 cluster,} check_at}
            """.formatted(READABLE);

    /** A batch that no node can read is never checked, and so becomes one of the first in the index. */
    private static final String COUNT_UNREADABLE = """
            SELECT COUNT(*) FROM (
                {first :atMost SELECT state, encryption_key FROM {batches} {index batch_due}
                 WHERE cluster = {cluster} AND check_at <= {nowMillis} ORDER BY {h2 cluster,} check_at}) b
            WHERE NOT (%s)
            """.formatted(READABLE);

    private static final String NEWEST_IN_STATE = """
            ({first :atMost SELECT id, created_at FROM {batches} {index batch_state}
              WHERE cluster = {cluster} AND state = '%s' %s AND {filter {decryptable}}
              ORDER BY {h2 cluster, state,} created_at DESC, id DESC})
            """;

    private static final String BEFORE_POSITION = TaskQueries.BEFORE_POSITION.replace("submitted_at", "created_at");

    private static final String COUNT_BY_OWNER = """
            SELECT state, COUNT(*) FROM (
                {first :atMost SELECT state FROM {batches} {index batch_owner}
                 -- For an equality, PostgreSQL reads the whole table if it estimates that the value is common.
                 WHERE cluster = {cluster} AND owner >= :owner AND owner <= :owner ORDER BY {h2 cluster,} owner}) b
            GROUP BY state
            """;

    private static final String CHILDREN = """
            ({first :atMost SELECT cluster, id, state, failed_at FROM %s {primaryKey} WHERE id BETWEEN :first AND :last ORDER BY id})
            """;

    /** One statement reads both tables, so a child that moves between them is counted once. */
    private static final String COUNT_CHILDREN =
            """
            SELECT state, COUNT(*), COUNT(failed_at) FROM (%s UNION ALL %s) c WHERE CONCAT(cluster, '') = {cluster} GROUP BY state
            """.formatted(CHILDREN.formatted("{tasks}"), CHILDREN.formatted("{history}"));

    /** Returns the readable batches with these ids, and quarantines the corrupt rows among them. */
    List<BatchRecord> find(Collection<String> ids) {
        List<BatchRecord> batches = new ArrayList<>();
        for (List<String> part : SqlSession.partition(ids.stream().distinct().toList())) {
            List<Runnable> quarantines = new ArrayList<>();
            connections
                    .query(FIND, Map.of("ids", part), row -> {
                        try {
                            return Optional.of(read(row));
                        } catch (IllegalArgumentException e) {
                            String id = row.getString("id");
                            long version = row.getLong("version");
                            quarantines.add(() -> quarantine.quarantineBatch(id, version, e.getMessage()));
                            return Optional.<BatchRecord>empty();
                        }
                    })
                    .forEach(batch -> batch.ifPresent(batches::add));
            quarantines.forEach(Runnable::run);
        }
        return batches;
    }

    private BatchRecord read(ResultSet row) throws SQLException {
        long version = row.getLong("version");
        if (version < 1 || version > TaskRows.MAX_VERSION) {
            throw new IllegalArgumentException("its version is out of range");
        }
        return new BatchRecord(
                row.getString("id"),
                version,
                state(row.getString("state")).orElseThrow(() -> new IllegalArgumentException("its state is unknown")),
                row.getString("owner"),
                Instant.ofEpochMilli(row.getLong("created_at")),
                Instant.ofEpochMilli(row.getLong("check_at")),
                Objects.requireNonNull(connections.encryptedColumns().open(row.getString("id"), "details", row)));
    }

    private static Optional<BatchState> state(String name) {
        return Stream.of(BatchState.values())
                .filter(state -> state.name().equals(name))
                .findFirst();
    }

    List<BatchRecord> due(Instant until, int atMost) {
        return page(
                DUE,
                Map.of("until", until.toEpochMilli(), "atMost", atMost),
                batch -> !batch.checkAt().isAfter(until),
                Comparator.comparing(BatchRecord::checkAt));
    }

    List<BatchRecord> list(Set<BatchState> states, @Nullable Position after, int atMost) {
        Set<BatchState> selected = states.isEmpty() ? EnumSet.allOf(BatchState.class) : EnumSet.copyOf(states);
        String sql = selected.stream()
                .map(state -> NEWEST_IN_STATE.formatted(state, after == null ? "" : BEFORE_POSITION))
                .collect(Collectors.joining(
                        " UNION ALL ", "SELECT id FROM (", ") p ORDER BY created_at DESC, id DESC LIMIT :atMost"));
        Map<String, Object> parameters = new HashMap<>(Map.of("atMost", atMost));
        if (after != null) {
            parameters.putAll(Map.of("time", after.submittedAt().toEpochMilli(), "id", after.id()));
        }
        return page(
                sql,
                parameters,
                batch -> selected.contains(batch.state()),
                Comparator.comparing(BatchRecord::createdAt)
                        .thenComparing(BatchRecord::id)
                        .reversed());
    }

    /** Reads the batches whose ids the statement selects. Tries to avoid a short page, which a caller treats as the last page. */
    private List<BatchRecord> page(
            String sql, Map<String, ?> parameters, Predicate<BatchRecord> wanted, Comparator<BatchRecord> order) {
        for (int attempt = 1; ; attempt++) {
            List<String> ids = connections.query(sql, parameters, row -> row.getString("id"));
            List<BatchRecord> page =
                    find(ids).stream().filter(wanted).sorted(order).toList();
            if (page.size() == ids.size() || attempt == MAX_ATTEMPTS) {
                return page;
            }
        }
    }

    /** Counts the due batches that are quarantined, or for which this node has no key. */
    long countUnreadable() {
        return connections
                .query(COUNT_UNREADABLE, Map.of("atMost", 1000), row -> row.getLong(1))
                .get(0);
    }

    Map<BatchState, Integer> count(String owner) {
        Map<BatchState, Integer> counts = new EnumMap<>(BatchState.class);
        connections
                .query(
                        COUNT_BY_OWNER,
                        Map.of("owner", owner, "atMost", TaskCounts.CAP),
                        row -> Map.entry(state(row.getString(1)).orElse(BatchState.FAILED), row.getInt(2)))
                .forEach(count -> counts.merge(count.getKey(), count.getValue(), Integer::sum));
        return counts;
    }

    ChildCounts countChildren(String batchId, int from, int to) {
        ChildCounts none = new ChildCounts(0, 0, 0, 0);
        if (from >= to) {
            return none;
        }
        Map<String, ?> range = Map.of(
                "first", BatchIds.child(batchId, from), "last", BatchIds.child(batchId, to - 1), "atMost", to - from);
        return connections
                .query(COUNT_CHILDREN, range, row -> {
                    int tasks = row.getInt(2);
                    int unresolved = row.getInt(3);
                    return TaskRows.state(row.getString(1))
                            .map(state -> switch (state) {
                                case SUCCEEDED -> new ChildCounts(0, tasks, 0, 0);
                                case CANCELLED -> new ChildCounts(0, 0, tasks, 0);
                                case FAILED, PARKED -> new ChildCounts(0, 0, 0, unresolved);
                                default -> new ChildCounts(tasks, 0, 0, 0);
                            })
                            .orElse(none);
                })
                .stream()
                .reduce(
                        none,
                        (a, b) -> new ChildCounts(
                                a.open() + b.open(),
                                a.succeeded() + b.succeeded(),
                                a.cancelled() + b.cancelled(),
                                a.unresolved() + b.unresolved()));
    }
}
