package org.hatask.internal.jdbc.tasks;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.tasks.Encryption.Mode;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supports changes of the encryption key. Re-encrypts the rows that have an older key or none, and counts the open
 * (unfinished) tasks and the schedules for which this node has no key.
 *
 * <p>A <em>pass</em> scans the rows from the first id to the last, one limited batch at a time. A node is <em>in
 * transition</em> if it has several keys or accepts unencrypted rows. A pass then covers each {@link Table}
 * without a pause between batches. Otherwise no row needs rewriting, and the scan reads one batch of the task
 * table after each pause. The lock of this object guards the state of the pass.
 */
final class EncryptionKeyScan {

    private static final Logger log = LoggerFactory.getLogger(EncryptionKeyScan.class);

    private static final Duration PAUSE = Duration.ofSeconds(10);
    private static final int READ_PER_BATCH = 500;
    private static final int REWRITTEN_PER_BATCH = 50;

    /** The pause after a pass is at least this multiple of the time spent reading, which limits the load from large tables. */
    private static final int PAUSE_FACTOR = 100;

    /** Includes the rows of other clusters, so that the query reads no more rows than the limit. */
    private static final String NEXT_ROWS =
            "{first :atMost SELECT cluster, id, {keyIds} FROM {table} {primaryKey} WHERE id > :after ORDER BY id}";

    private static final String READ_VALUES =
            "SELECT id, task, idempotency_key, schedule_id, scheduled_for, version, arguments_key, update_key, "
                    + String.join(", ", EncryptedColumns.NAMES) + " FROM {table} WHERE id = :id AND {decryptable}";

    private static final String WRITE_VALUES = "UPDATE {table} SET "
            + EncryptedColumns.NAMES.stream().map(name -> name + " = :" + name).collect(Collectors.joining(", "))
            + ", arguments_key = :key, update_key = :key WHERE id = :id AND version = :version";

    private static final String READ_DETAILS =
            "SELECT id, version, details, details_key FROM {table} WHERE id = :id AND {decryptableDetails}";

    private static final String WRITE_DETAILS =
            "UPDATE {table} SET details = :details, details_key = :key WHERE id = :id AND version = :version";

    /** The tables with encrypted values, in the order of a pass. Each name is that of a placeholder. */
    private enum Table {
        TASKS,
        HISTORY,
        BATCHES,
        CHUNKS;

        boolean holdsTasks() {
            return this == TASKS || this == HISTORY;
        }
    }

    private final TaskStoreConnections connections;
    private final ScheduleTable schedules;
    private final JdbcStoreSettings settings;
    private final LongSupplier nanoTime;
    private final boolean inTransition;

    private long dueNanos;
    private long readingNanos;
    private Table table = Table.TASKS;
    private String lastId = "";
    private long withoutKeyInPass;
    private long outdatedInPass;
    private boolean completionLogged;
    private volatile long withoutKey;

    /** A row with the ids of its two encryption keys; see {@link EncryptedColumns}. */
    private record RowKeyIds(
            String cluster,
            String id,
            @Nullable String arguments,
            @Nullable String update) {}

    EncryptionKeyScan(TaskStoreConnections connections, ScheduleTable schedules, LongSupplier nanoTime) {
        this.schedules = schedules;
        this.connections = connections;
        this.settings = connections.settings();
        this.nanoTime = nanoTime;
        inTransition =
                settings.encryption().keys().size() > 1 || settings.encryption().mode() == Mode.ACCEPT_UNENCRYPTED;
        dueNanos = nanoTime.getAsLong();
    }

    /** Returns how many open tasks this node cannot read, as far as the scan has found. */
    long withoutKey() {
        return withoutKey;
    }

    /** Processes the next batch if one is due. Returns whether another batch is due immediately. */
    synchronized boolean runBatch() {
        long start = nanoTime.getAsLong();
        if (start - dueNanos < 0) {
            return false;
        }
        dueNanos = start + PAUSE.toNanos();
        if (table == Table.TASKS && lastId.isEmpty() && reencryptSchedules()) {
            dueNanos = start;
            return true;
        }
        List<RowKeyIds> rows = connections.query(
                inCurrentTable(NEXT_ROWS),
                Map.of("after", lastId, "atMost", READ_PER_BATCH),
                row -> new RowKeyIds(row.getString(1), row.getString(2), row.getString(3), row.getString(4)));
        readingNanos += nanoTime.getAsLong() - start;
        boolean endOfTable = processRows(rows) && rows.size() < READ_PER_BATCH;
        updateWithoutKey(Math.max(withoutKey, withoutKeyInPass));
        if (endOfTable) {
            lastId = "";
            // In transition the other tables follow the task table. In all other cases the pass is complete.
            table = Table.values()[inTransition ? (table.ordinal() + 1) % Table.values().length : 0];
            if (table == Table.TASKS) {
                finishPass();
                return false;
            }
        }
        if (inTransition) {
            dueNanos = start;
        }
        return inTransition;
    }

    /** Re-encrypts a batch of schedules, with which a pass starts. Returns whether more may be left. */
    private boolean reencryptSchedules() {
        int rewritten =
                inTransition && settings.encryption().mode() != Mode.OFF ? schedules.reencrypt(REWRITTEN_PER_BATCH) : 0;
        outdatedInPass += rewritten;
        return rewritten == REWRITTEN_PER_BATCH;
    }

    /** Counts or re-encrypts the rows. Returns false if the limit of rewrites was reached before the last row. */
    private boolean processRows(List<RowKeyIds> rows) {
        EncryptedColumns columns = connections.encryptedColumns();
        int rewritten = 0;
        for (RowKeyIds row : rows) {
            if (rewritten == REWRITTEN_PER_BATCH) {
                return false;
            }
            // Set first, so that a row whose update fails does not block the rows after it.
            lastId = row.id();
            if (!row.cluster().equals(settings.cluster())) {
                continue;
            }
            if (!columns.accepts(row.arguments()) || !columns.accepts(row.update())) {
                withoutKeyInPass += table == Table.TASKS ? 1 : 0;
            } else if (columns.isOutdated(row.arguments()) || columns.isOutdated(row.update())) {
                rewritten++;
                outdatedInPass++;
                if (!connections.runAutoCommit(session -> rewrite(session, row.id()))) {
                    outdatedInPass--;
                }
            }
        }
        return true;
    }

    /**
     * Re-encrypts one row. Keeps the version of the row, because the task does not change. A row that changed meanwhile
     * waits for the next pass.
     *
     * @return false if the row fails authentication, so that no pass can rewrite the row
     */
    private boolean rewrite(SqlSession session, String id) throws SQLException {
        List<Map<String, Object>> found;
        try {
            found = session.query(
                    inCurrentTable(table.holdsTasks() ? READ_VALUES : READ_DETAILS), Map.of("id", id), this::reencrypt);
        } catch (IllegalArgumentException e) {
            return false;
        }
        for (Map<String, Object> values : found) {
            session.update(inCurrentTable(table.holdsTasks() ? WRITE_VALUES : WRITE_DETAILS), values);
        }
        return true;
    }

    private Map<String, Object> reencrypt(ResultSet row) throws SQLException {
        EncryptedColumns columns = connections.encryptedColumns();
        Map<String, Object> values = new HashMap<>(
                Map.of("id", row.getString("id"), "version", row.getLong("version"), "key", columns.currentKey()));
        if (!table.holdsTasks()) {
            values.putAll(columns.writeDetails(row.getString("id"), columns.readDetails(row)));
            return values;
        }
        for (String column : EncryptedColumns.NAMES) {
            String value =
                    columns.encrypt(EncryptedColumns.RowIdentity.of(row), column, columns.read(row, column, true));
            values.put(column, SqlSession.nullable(value, Types.VARCHAR));
        }
        return values;
    }

    private String inCurrentTable(String sql) {
        return sql.replace("{table}", "{" + table.name().toLowerCase(Locale.ROOT) + "}")
                .replace("{keyIds}", table.holdsTasks() ? "arguments_key, update_key" : "details_key, details_key");
    }

    private void finishPass() {
        withoutKeyInPass += schedules.countWithoutKey();
        updateWithoutKey(withoutKeyInPass);
        boolean complete = outdatedInPass == 0 && withoutKeyInPass == 0;
        if (inTransition
                && complete
                && !completionLogged
                && settings.encryption().mode() != Mode.OFF) {
            log.info(
                    "All tasks in table {} and its history are encrypted with ha.security.key, whose id is {}",
                    settings.table(),
                    connections.encryptedColumns().currentKey());
        }
        completionLogged = complete;
        if (inTransition && outdatedInPass == 0) {
            dueNanos += PAUSE_FACTOR * readingNanos;
        }
        readingNanos = 0;
        outdatedInPass = 0;
        withoutKeyInPass = 0;
    }

    private void updateWithoutKey(long count) {
        if (count > 0 && withoutKey == 0) {
            log.warn(
                    "At least {} tasks in table {} are {}encrypted with a key that this node does not have. They are kept, but this"
                            + " node does not run them. Add their key to ha.security.accepted-keys{}.",
                    TaskCounts.format(count),
                    settings.table(),
                    settings.encryption().mode() == Mode.ON ? "unencrypted, or " : "",
                    settings.encryption().mode() == Mode.ON
                            ? ", or set ha.task-store.accept-unencrypted=true if your application stored them unencrypted"
                            : "");
        }
        withoutKey = count;
    }
}
