package org.hatask.internal.jdbc.tasks;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.internal.jdbc.Database;
import org.hatask.spi.TaskCounts;

/**
 * The statements of one cluster for one table name in one database.
 *
 * <p>Every statement that finds rows is restricted to the cluster. Statements that change a row by its id are not: ids are unique
 * across clusters, and the id comes from a restricted statement.
 */
final class TaskTables {

    /** Most values that a list in a statement has. */
    static final int MAX_LIST = 512;

    private static final Pattern MARIADB_VERSION = Pattern.compile("(\\d+)\\.(\\d+)\\.\\d+(-\\d+)?-MariaDB");

    /** For how long the plan of a statement is kept. */
    private static final int SECONDS_PLANNED = 2;

    /** Columns of a task that stay the same, and those that change, but for its lease, which ended tasks have not. */
    private static final List<String> COMMON = List.of(
            "cluster",
            "id",
            "version",
            "task",
            "signature",
            "state",
            "submitted_at",
            "submitted_by",
            "idempotency_key",
            "due_at",
            "expires_at",
            "max_attempts",
            "attempts_before",
            "failures",
            "node_deaths",
            "cancel_requested",
            "last_node_id",
            "ended_at",
            "failed_at",
            "arguments",
            "attempts",
            "progress",
            "checkpoint",
            "result",
            "failure",
            "recurrence",
            SealedColumns.ARGUMENTS_KEY,
            SealedColumns.UPDATE_KEY);

    private static final String COLUMNS = String.join(", ", COMMON);
    private static final String ALL_COLUMNS = COLUMNS + ", worker, node_id";
    private static final String ENDED = "state IN ('SUCCEEDED', 'FAILED', 'CANCELLED')";
    private static final String HELD = "state IN ('LEASED', 'RUNNING')";

    /** A lower bound for times. It keeps an index scan from reading the entries that are null. */
    private static final String EARLIEST = "-" + Long.MAX_VALUE;

    /** Bound by {@link #bindNameAfter}. With the strict comparison alone, H2 would read every entry of the previous name. */
    private static final String NAME_AFTER = "task >= ? AND task > ?";

    /** The same columns without payloads. Failure and recurrence have theirs at the end, so a prefix is enough. */
    private static final String SUMMARY = COMMON.stream()
            .map(column -> switch (column) {
                case "arguments" -> "'' AS arguments";
                case "result" -> "NULL AS result";
                case "checkpoint" -> "CASE WHEN checkpoint IS NOT NULL THEN '' END AS checkpoint";
                case "failure", "recurrence" -> "SUBSTRING(" + column + ", 1, 4000) AS " + column;
                default -> column;
            })
            .collect(Collectors.joining(", "));

    private static final String PAYLOAD_SIZE = Stream.of("arguments", "checkpoint", "failure", "recurrence")
            .map(column -> "COALESCE(OCTET_LENGTH(" + column + "), 0)")
            .collect(Collectors.joining(" + "));

    final Database database;
    final SealedColumns sealed;
    final String tasks;
    final String history;
    final String keys;
    final String workers;
    final String paused;

    final String now;
    final String insert;
    final String update;
    final String updateAll;
    final String endAll;
    final String insertKey;
    final String deleteKey;
    final String ownerOf;
    final String moveBack;
    final String heldBy;
    final String register;
    final String renew;
    final String release;
    final String expire;
    final String allWorkers;
    final String pause;
    final String resume;
    final String allPaused;
    final Duration clockOffset;
    private final String insertInto;

    /** The expression for the current time of the store: the clock of the database plus {@link #clockOffset}. */
    private final String time;

    /** The name of the cluster as a literal. {@link JdbcStoreSettings} allows only characters that need no escaping. */
    private final String cluster;

    /** Selects the rows of the cluster. Every index starts with this column, except the primary keys of tasks. */
    private final String ours;

    /** @throws TaskTablesException when the database cannot do what the store needs */
    static TaskTables of(Connection connection, JdbcStoreSettings settings, Duration clockOffset) throws SQLException {
        DatabaseMetaData data = connection.getMetaData();
        String product = data.getDatabaseProductName();
        // MariaDB announces itself as "5.5.5-10.11.6-MariaDB", and MySQL's driver reports that as version 5.5.
        Matcher mariaVersion = MARIADB_VERSION.matcher(data.getDatabaseProductVersion());
        boolean namesMaria = mariaVersion.find();
        boolean maria = namesMaria || product.equalsIgnoreCase("mariadb");
        int version = namesMaria
                ? 100 * Integer.parseInt(mariaVersion.group(1)) + Integer.parseInt(mariaVersion.group(2))
                : 100 * data.getDatabaseMajorVersion() + data.getDatabaseMinorVersion();
        Database found = Database.of(connection);
        int oldest =
                switch (found) {
                    case POSTGRESQL -> 1200;
                    case MYSQL -> maria ? 1006 : 800;
                    case H2 -> 202;
                    case OTHER -> Integer.MAX_VALUE;
                };
        if (version < oldest) {
            throw new TaskTablesException(
                    "Durable tasks cannot be kept in the database of the data source " + settings.dataSourceName()
                            + ", which is " + product + " " + data.getDatabaseProductVersion() + ".",
                    "Use PostgreSQL from 12, MariaDB from 10.6, MySQL from 8.0 or H2 from 2.2 on, or another ha.task-store.type.",
                    null);
        }
        return new TaskTables(found, settings.table(), settings.cluster(), new SealedColumns(settings), clockOffset);
    }

    private TaskTables(
            Database database, String table, String clusterName, SealedColumns sealed, Duration clockOffset) {
        this.sealed = sealed;
        this.clockOffset = clockOffset;
        time = clockOffset.isZero() ? database.now() : "(" + database.now() + " + " + clockOffset.toMillis() + ")";
        cluster = "'" + clusterName + "'";
        ours = "cluster = " + cluster;
        this.database = database;
        tasks = table;
        history = table + "_history";
        keys = table + "_key";
        workers = table + "_worker";
        paused = table + "_paused";

        now = "SELECT " + database.now();
        insertInto = "INSERT INTO " + tasks + " (cluster, " + each(Column.ALL, Column::name) + ") ";
        insert = insertInto + "VALUES (" + cluster + ", " + list(Column.ALL.size()) + ")";
        update = "UPDATE " + tasks + " SET " + each(Column.CHANGING, column -> column.name() + " = ?")
                + " WHERE id = ? AND version = ?";
        String changes = "unnest(CAST(? AS text[]), CAST(? AS int8[]), "
                + each(Column.CHANGING, Column::array) + ") AS c (task_id, old_version, "
                + each(Column.CHANGING, Column::name) + ")";
        // Row by row by the primary key, in the order of the changes, so that nobody waits for each other. The outer
        // version matters where the row was changed meanwhile, and PostgreSQL is of before November 2025 ("Add missing
        // EPQ recheck for TID Scan").
        String kept = "LATERAL (SELECT ctid FROM " + tasks
                + " WHERE id = c.task_id AND version = c.old_version OFFSET 0) k WHERE t.ctid = k.ctid AND t.version = c.old_version";
        updateAll =
                "UPDATE " + tasks + " t SET " + each(Column.CHANGING, column -> column.name() + " = c." + column.name())
                        + " FROM " + changes + ", " + kept + " RETURNING t.id";
        Set<String> changing = Column.CHANGING.stream().map(Column::name).collect(Collectors.toSet());
        endAll = "WITH c AS (SELECT * FROM " + changes + "), ended AS (DELETE FROM " + tasks + " t USING c, " + kept
                + " RETURNING t.*) INSERT INTO " + history + " (" + COLUMNS + ") SELECT "
                + COMMON.stream()
                        .map(column -> (changing.contains(column) ? "c." : "ended.") + column)
                        .collect(Collectors.joining(", "))
                + " FROM ended JOIN c ON c.task_id = ended.id RETURNING id";
        insertKey = "INSERT INTO " + keys + " (cluster, task, idempotency_key, id) VALUES (" + cluster + ", ?, ?, ?)"
                + database.unlessItIsThere("cluster, task, idempotency_key", "id");
        deleteKey = "DELETE FROM " + keys + " WHERE " + ours + " AND task = ? AND idempotency_key = ?";
        ownerOf = "SELECT id FROM " + keys + " WHERE " + ours + " AND task = ? AND idempotency_key = ?";
        moveBack = "DELETE FROM " + history + " WHERE id = ? AND version = ? AND NOT EXISTS (SELECT 1 FROM " + tasks
                + " t WHERE t.id = " + history + ".id)";
        // Uses an ordered range instead of an equality.
        // PostgreSQL reads the whole table if it estimates that the value of an equality is common.
        heldBy = "SELECT " + SUMMARY + ", worker, node_id FROM " + indexed(tasks, "_held")
                + " WHERE " + ours + " AND worker >= ? AND worker <= ? AND " + database.seldomFalse(HELD)
                + orderBy("worker")
                + limit(Integer.MAX_VALUE);
        register = "INSERT INTO " + workers + " (cluster, worker, lease_end) VALUES (" + cluster + ", ?, " + time
                + " + ?)";
        renew = "UPDATE " + workers + " SET lease_end = " + time + " + ? WHERE " + ours + " AND worker = ?";
        release = "DELETE FROM " + workers + " WHERE " + ours + " AND worker = ?";
        allWorkers = "SELECT worker FROM " + workers + " WHERE " + ours;
        pause = "INSERT INTO " + paused + " (cluster, task) VALUES (" + cluster + ", ?)"
                + database.unlessItIsThere("cluster, task", "task");
        resume = "DELETE FROM " + paused + " WHERE " + ours + " AND task = ?";
        allPaused = "SELECT task FROM " + paused + " WHERE " + ours;
        expire = "DELETE FROM " + workers + " WHERE " + ours + " AND lease_end <= " + time + " AND " + time + " <= ?";
    }

    /**
     * The statement in a text that is another one every other second. PostgreSQL remembers how to execute a text that comes again
     * and again. What it thinks best when the table of tasks is all but empty, to read it from end to end, it would go on doing
     * while thousands are submitted, until the table is analyzed: for a minute or more.
     */
    String planned(String statement) {
        return database == Database.POSTGRESQL
                ? statement + " /* " + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime()) / SECONDS_PLANNED + " */"
                : statement;
    }

    /** Many tasks, in PostgreSQL: an array for each of the columns with these names, and one value for each of the others. */
    String insertAll(Set<String> varying) {
        return insertInto + "SELECT " + cluster + ", "
                + each(Column.ALL, column -> varying.contains(column.name()) ? "unnest(" + column.array() + ")" : "?");
    }

    private static String each(List<Column> columns, Function<Column, String> sql) {
        return columns.stream().map(sql).collect(Collectors.joining(", "));
    }

    // Bounded reads. Each one is a scan of one index in the order of that index, which stops at a limit.

    /** Names a table together with the index that the statement must use, where the database accepts such a hint. */
    private String indexed(String table, String index) {
        return table
                + (database == Database.H2
                        ? " USE INDEX (" + plainName() + index + ")"
                        : database.keptTo(plainName() + index));
    }

    /**
     * PostgreSQL accepts no hints. If stale statistics promise fewer rows than the limit, it reads and sorts all matching rows.
     * For a limit that the planner cannot see, it prefers the plan that returns the first rows soonest: the index scan.
     */
    private String limit(Object rows) {
        return database == Database.POSTGRESQL ? " LIMIT (SELECT " + rows + ")" : " LIMIT " + rows;
    }

    /** Returns the first rows of an ordered query. */
    private String first(String query, int rows) {
        return estimatedAtMost(query + limit(rows), rows);
    }

    /** PostgreSQL estimates a hidden limit as a tenth of all rows, and would spend time on JIT compilation for that cost. */
    private String estimatedAtMost(String query, int rows) {
        return database == Database.POSTGRESQL ? "SELECT * FROM (" + query + ") f LIMIT " + rows : query;
    }

    /** H2 follows an index only if the order names its leading columns. MySQL may sort if it does. */
    private String orderBy(String constantColumns, String columns) {
        return " ORDER BY " + (database == Database.H2 ? "cluster, " + constantColumns + ", " : "") + columns;
    }

    private String orderBy(String columns) {
        return " ORDER BY " + (database == Database.H2 ? "cluster, " : "") + columns;
    }

    private String hash(String signature) {
        return switch (database) {
            case POSTGRESQL -> "hashtext(" + signature + ")";
            case MYSQL -> "CRC32(" + signature + ")";
            case H2, OTHER -> "ORA_HASH(CAST(" + signature + " AS VARCHAR))";
        };
    }

    private static String unionAll(Stream<String> parts) {
        return parts.collect(Collectors.joining(") UNION ALL (", "(", ")"));
    }

    /** Selects id and payload size of tasks whose worker is not registered. */
    String abandoned(int atMost) {
        String unregistered = HELD + " AND worker NOT IN (SELECT w.worker FROM " + workers + " w WHERE w." + ours + ")";
        return first(
                "SELECT id, " + PAYLOAD_SIZE + " FROM " + indexed(tasks, "_held") + " WHERE " + ours
                        + " AND worker >= '' AND " + database.seldomFalse(unregistered + " AND " + sealed.condition())
                        + orderBy("worker"),
                atMost);
    }

    /** Selects id and payload size of waiting tasks whose time to live is over. */
    String outdated(int atMost) {
        return first(
                "SELECT id, " + PAYLOAD_SIZE + " FROM " + indexed(tasks, "_expires") + " WHERE " + ours
                        + " AND outdated_at BETWEEN " + EARLIEST + " AND " + time + " AND "
                        + database.seldomFalse(sealed.condition()) + orderBy("outdated_at"),
                atMost);
    }

    // Claims. A queue is the waiting tasks of one name and signature: one range of the index "ready".

    private String isNotOutdated() {
        return "(outdated_at IS NULL OR outdated_at > " + time + ")";
    }

    /** Takes the id of the claiming node as a parameter. */
    private String isClaimable(String leftToOthersMillis, String signature) {
        return "ready_at <= " + time + " AND " + isNotOutdated() + " AND " + sealed.condition()
                + " AND (last_node_id IS NULL OR last_node_id <> ? OR due_at <= " + time + " - "
                + leftToOthersMillis + ") AND signature = " + signature;
    }

    private String queue(String columns, String task, String signature, String dueUntil, boolean newestFirst) {
        String index = newestFirst && database == Database.H2 ? "_newest" : "_ready";
        return "SELECT " + columns + " FROM " + indexed(tasks, index) + " WHERE " + ours + " AND task = " + task
                + " AND signature_hash = " + hash(signature) + " AND ready_at BETWEEN " + EARLIEST + " AND " + dueUntil
                + orderBy("task, signature_hash", newestFirst ? "ready_at DESC" : "ready_at");
    }

    /**
     * Claims tasks in PostgreSQL and returns them, first attempts already started if so requested. The three windows of {@link Claim.Window} are
     * read lazily, and only as many rows are locked as are claimed.
     *
     * <p>Parameters: the arrays of names, signatures and milliseconds left to others; worker; how many; worker, node; the arrays
     * of first attempts and names; node, twice.
     */
    String claim(int atMost, boolean start) {
        String begun = "CASE WHEN attempts = '" + TaskRows.NO_ATTEMPTS + "'" + (start ? "" : " AND FALSE") + " THEN ";
        String asked = "n FROM asked";
        int estimate = Math.max(atMost, 100); // The same text for all usual sizes.
        String oldest = queue("ctid AS row_id, ready_at", "w.task", "w.signature", time, false);
        String newest = queue("ctid AS row_id, ready_at", "w.task", "w.signature", time, true);
        String candidates = unionAll(Stream.of(
                "SELECT * FROM oldest ORDER BY ready_at",
                "SELECT * FROM filled w, LATERAL ("
                        + estimatedAtMost(
                                oldest + limit(Claim.SKIPPED_AT_MOST) + " OFFSET (SELECT " + asked + ")",
                                Claim.SKIPPED_AT_MOST)
                        + ") r",
                "SELECT * FROM filled w, LATERAL (" + estimatedAtMost(newest + limit(asked), estimate) + ") r"));
        // An array makes sure that the inner query is run once: a join might run it again, and lock more.
        return "WITH wanted AS (SELECT * FROM unnest((SELECT CAST(? AS text[])), (SELECT CAST(? AS text[])),"
                + " (SELECT CAST(? AS int8[]))) w (task, signature, left_millis) WHERE task NOT IN (SELECT p.task FROM "
                + paused + " p WHERE p." + ours + ") AND EXISTS (SELECT 1 FROM " + workers + " WHERE " + ours
                + " AND worker = ?)),"
                + " asked AS (SELECT CAST(? AS int8) AS n),"
                + " oldest AS (SELECT * FROM wanted w, LATERAL (" + estimatedAtMost(oldest + limit(asked), estimate)
                + ") r), filled AS (SELECT task, signature, left_millis FROM oldest GROUP BY 1, 2, 3"
                + " HAVING COUNT(*) = (SELECT " + asked + "))"
                + " UPDATE " + tasks + " SET version = LEAST(version, " + TaskRows.MAX_VERSION + ") + 1,"
                + " worker = ?, node_id = ?, state = " + begun
                + "'RUNNING' ELSE 'LEASED' END, attempts = " + begun
                + "(CAST(? AS text[]))[array_position(CAST(? AS text[]), task)] ELSE attempts END, last_node_id = "
                + begun + "? ELSE last_node_id END WHERE id = ANY (ARRAY(SELECT l.id FROM (" + candidates
                + ") c, LATERAL (SELECT id FROM " + tasks + " WHERE ctid = c.row_id AND "
                + database.seldomFalse(isClaimable("c.left_millis", "c.signature")) + " FOR UPDATE SKIP LOCKED) l"
                + limit(asked) + ")) RETURNING " + ALL_COLUMNS;
    }

    /**
     * Selects name, id, version, due time and whether the task may be claimed, for one window of each queue. Locks nothing.
     *
     * <p>Parameters for each queue: node, milliseconds left to others, signature; name, signature.
     */
    String candidates(int queues, Claim.Window window, int atMost) {
        String columns = "task, id, version, ready_at, CASE WHEN " + isClaimable("?", "?") + " THEN 1 ELSE 0 END";
        String one = queue(columns, "?", "?", time, window == Claim.Window.NEWEST) + limit(window.size(atMost));
        return unionAll(Collections.nCopies(queues, one).stream());
    }

    /** Locks those candidates that are unchanged and not locked. Parameters: ids; each id with its version; worker; how many. */
    String lockCandidates(int ids) {
        String version = database == Database.H2 ? "CAST(? AS BIGINT)" : "? + 0";
        return "SELECT " + ALL_COLUMNS + " FROM " + tasks + database.keptTo("PRIMARY") + " WHERE id IN (" + list(ids)
                + ") AND version = CASE id" + (" WHEN ? THEN " + version).repeat(ids)
                + " END AND EXISTS (SELECT 1 FROM " + workers + " w WHERE w." + ours
                + " AND w.worker = ?) ORDER BY id LIMIT ? FOR UPDATE SKIP LOCKED";
    }

    /** Selects name, signature and hash of the next queue. Parameters: {@link #bindNameAfter}, or a name and the lowest hash. */
    String nextQueue(boolean sameTask) {
        // Only PostgreSQL leaves the other tasks out of the index. Elsewhere a queue may turn out to be empty.
        return first(
                "SELECT task, signature, signature_hash FROM " + indexed(tasks, "_ready") + " WHERE " + ours + " AND "
                        + (sameTask ? "task = ? AND signature_hash >= ?" : NAME_AFTER)
                        + (database == Database.POSTGRESQL ? " AND ready_at IS NOT NULL" : "")
                        + (sameTask ? orderBy("task", "signature_hash") : orderBy("task, signature_hash")),
                1);
    }

    /** Counts the tasks of a queue, up to the cap. Parameters: name, signature. */
    String queueLength() {
        return "SELECT COUNT(*) FROM ("
                + first(queue("ready_at", "?", "?", String.valueOf(Long.MAX_VALUE), false), TaskCounts.CAP) + ") q";
    }

    /** Selects for how many milliseconds the first task of a queue has been due. Parameters: name, signature. */
    String oldestDue() {
        return "SELECT " + time + " - MIN(GREATEST(ready_at, 0)) FROM ("
                + first(queue("ready_at, outdated_at", "?", "?", time, false), Claim.SKIPPED_AT_MOST)
                + ") q WHERE " + isNotOutdated();
    }

    String lockVersions(int ids) {
        return "SELECT id, version FROM " + tasks + database.keptTo("PRIMARY") + " WHERE id IN (" + list(ids)
                + ") ORDER BY id FOR UPDATE";
    }

    /** Ids, twice. */
    String find(int ids, boolean payloads) {
        String columns = payloads ? COLUMNS : SUMMARY;
        // CONCAT keeps the planner from reading all rows of the cluster through another index.
        String where = " WHERE id IN (" + list(ids) + ") AND CONCAT(cluster, '') = " + cluster;
        return "SELECT " + columns + ", worker, node_id FROM " + tasks + where + " UNION ALL SELECT " + columns
                + ", NULL, NULL FROM " + history + where;
    }

    /** Names and keys. A lock, where it is held already, sees the newest row whatever the transaction's snapshot shows. */
    String ownersOf(int keyed) {
        return "SELECT task, idempotency_key, id FROM " + keys + database.keptTo("PRIMARY") + " WHERE "
                + String.join(" OR ", Collections.nCopies(keyed, ours + " AND task = ? AND idempotency_key = ?"))
                + (database == Database.MYSQL ? " FOR UPDATE" : "");
    }

    // Lists and counts, for one task name at a time.
    // One statement reads all ranges of a name, so it does not miss a task that changes its state.

    /** Sets the parameters that select the names after this one. */
    static Parameters bindNameAfter(Parameters parameters, String previous) throws SQLException {
        return parameters.text(previous + '\u0001').text(previous);
    }

    private String byState(boolean inHistory) {
        return inHistory ? indexed(history, "_history_state") : indexed(tasks, "_state");
    }

    /** Selects the next task name in either table. Parameters: {@link #bindNameAfter}, twice. */
    String nextName() {
        Stream<String> next = Stream.of(false, true)
                .map(inHistory -> first(
                        "SELECT task FROM " + byState(inHistory) + " WHERE " + ours + " AND " + NAME_AFTER
                                + " AND state_group IS NOT NULL" + orderBy("task"),
                        1));
        return "SELECT task FROM (" + unionAll(next) + ") n ORDER BY task LIMIT 1";
    }

    private String newestOf(StateRange range, String columns, String condition, int rows) {
        return first(
                "SELECT " + columns + " FROM " + byState(range.inHistory()) + " WHERE " + ours
                        + " AND task = ? AND state_group = '"
                        + range.group() + "'"
                        + (range.filter() == null ? "" : " AND " + database.seldomFalse(range.filter())) + condition
                        + orderBy("task, state_group", "submitted_at DESC, id DESC"),
                rows);
    }

    /** Selects state and count, up to the cap in each range. Parameters: the name, for each range. */
    String counts(List<StateRange> ranges) {
        return unionAll(ranges.stream().map(range -> {
            // A constant lets the database count in the index alone.
            String state = range.state() == null ? "state" : "'" + range.state() + "' AS state";
            return "SELECT state, COUNT(*) FROM (" + newestOf(range, state, "", TaskCounts.CAP) + ") c GROUP BY state";
        }));
    }

    /**
     * Selects submission time and id of the newest tasks of a name. Parameters for each range: the name and, with {@code after},
     * the position as time, time, id.
     */
    String positions(List<StateRange> ranges, boolean after, int atMost) {
        String before = database == Database.POSTGRESQL
                ? " AND submitted_at <= ? AND (submitted_at, id) < (?, ?)"
                : " AND submitted_at <= ? AND (submitted_at < ? OR id < ?)";
        return "SELECT submitted_at, id FROM ("
                + unionAll(
                        ranges.stream().map(range -> newestOf(range, "submitted_at, id", after ? before : "", atMost)))
                + ") p ORDER BY submitted_at DESC, id DESC LIMIT " + atMost;
    }

    /** Selects name, id and time of unresolved failures, ordered by name and time. Parameters: {@link #bindNameAfter}, twice. */
    String failedRuns(int atMost) {
        Stream<String> both = Stream.of(indexed(tasks, "_failed"), indexed(history, "_history_failed"))
                .map(table -> first(
                        "SELECT failed_task, id, failed_at FROM " + table + " WHERE " + ours
                                + " AND failed_task >= ? AND failed_task > ?" + orderBy("failed_task, failed_at"),
                        atMost));
        return "SELECT * FROM (" + unionAll(both) + ") r ORDER BY failed_task, failed_at LIMIT " + atMost;
    }

    /** Selects the next cluster that has open tasks. Parameter: the previous name with an exclamation mark appended. */
    String nextCluster() {
        return first(
                "SELECT cluster FROM " + byState(false)
                        + " WHERE cluster >= ? AND state_group IS NOT NULL ORDER BY cluster",
                1);
    }

    /** Selects the clusters that have a running node. */
    String clustersWithWorkers() {
        return "SELECT DISTINCT cluster FROM " + workers + " WHERE lease_end > " + time;
    }

    // Housekeeping

    /** Selects cluster, id and key ids of the rows after an id. Includes other clusters, so that it reads no more than the limit. */
    String keysAfter(boolean inHistory, int atMost) {
        return first(
                "SELECT cluster, id, arguments_key, update_key FROM " + (inHistory ? history : tasks)
                        + database.keptTo("PRIMARY") + " WHERE id > ? ORDER BY id",
                atMost);
    }

    /** Selects the encrypted columns of a row that this node can read. Parameter: id. */
    String sealedValues(boolean inHistory) {
        return "SELECT id, task, idempotency_key, version, arguments_key, update_key, "
                + String.join(", ", SealedColumns.NAMES) + " FROM " + (inHistory ? history : tasks)
                + " WHERE id = ? AND " + sealed.condition();
    }

    /** Parameters: the encrypted columns; key id, twice; id, version. */
    String reseal(boolean inHistory) {
        return "UPDATE " + (inHistory ? history : tasks) + " SET " + String.join(" = ?, ", SealedColumns.NAMES)
                + " = ?, arguments_key = ?, update_key = ? WHERE id = ? AND version = ?";
    }

    /** How many. */
    String moveAndCount() {
        return "WITH moved AS (DELETE FROM " + tasks + " WHERE id = ANY (ARRAY(" + lockEnded() + ")) RETURNING "
                + COLUMNS + ") INSERT INTO " + history + " (" + COLUMNS + ") SELECT " + COLUMNS + " FROM moved";
    }

    /** How many. */
    String lockEnded() {
        return lockLongestEnded("id", false, "");
    }

    private String lockLongestEnded(String columns, boolean moved, String condition) {
        // In the history, tasks with an unresolved failure are outside the index range.
        String time = moved ? "retained_since" : "ended_at";
        String ordered = " FROM " + (moved ? indexed(history, "_history_ended") : indexed(tasks, "_ended"))
                + " WHERE " + ours + " AND " + time + " >= " + EARLIEST + condition + " AND "
                + database.seldomFalse(ENDED)
                + orderBy(time) + limit("?");
        // A statement that locks in H2 reads and sorts all matching rows, whatever its limit.
        String rows = database == Database.H2
                ? " FROM " + (moved ? history : tasks) + " WHERE id IN (SELECT id" + ordered + ") AND " + ENDED
                        + (condition.isEmpty() ? "" : " AND failed_at IS NULL")
                : ordered;
        return "SELECT " + columns + rows + " FOR UPDATE SKIP LOCKED";
    }

    /** Selects id, version, name and state of those tasks whose id is also in the history. Parameters: ids. */
    String duplicates(int ids) {
        return "SELECT t.id, t.version, t.task, t.state FROM " + tasks + " t JOIN " + history
                + " h ON h.id = t.id WHERE t.id IN (" + list(ids) + ")";
    }

    String copyToHistory(int ids) {
        return "INSERT INTO " + history + " (" + COLUMNS + ") SELECT " + COLUMNS + " FROM " + tasks + " WHERE id IN ("
                + list(ids) + ")";
    }

    /** Time and how many. */
    String endedBefore(boolean moved) {
        return lockLongestEnded(
                "id, task, idempotency_key",
                moved,
                moved ? " AND retained_since < ?" : " AND ended_at < ? AND failed_at IS NULL");
    }

    /** New state, id, version, old state. */
    static String setState(String table) {
        return "UPDATE " + table + " SET state = ? WHERE id = ? AND version = ? AND state = ?";
    }

    /** New state, name, old state. */
    String setStateOfAll(String table) {
        return "UPDATE " + table + " SET state = ? WHERE " + ours
                + " AND task = ? AND state_group = 'UNKNOWN' AND state = ?";
    }

    /** For one id, as MariaDB would search a small table from end to end for several, and cannot be told an index here. */
    static String delete(String table) {
        return "DELETE FROM " + table + " WHERE id = ?";
    }

    /** Statements that fail unless the tables and their columns are there. */
    List<String> probes() {
        return List.of(
                "SELECT " + ALL_COLUMNS + ", ready_at, outdated_at, signature_hash, state_group, failed_task FROM "
                        + tasks + " WHERE 1 = 0",
                "SELECT " + COLUMNS + ", state_group, failed_task, retained_since FROM " + history + " WHERE 1 = 0",
                "SELECT cluster, task, idempotency_key, id FROM " + keys + " WHERE 1 = 0",
                "SELECT cluster, worker, lease_end FROM " + workers + " WHERE 1 = 0",
                "SELECT cluster, task FROM " + paused + " WHERE 1 = 0");
    }

    private String plainName() {
        return tasks.substring(tasks.lastIndexOf('.') + 1);
    }

    private static String list(int size) {
        return String.join(", ", Collections.nCopies(size, "?"));
    }
}
