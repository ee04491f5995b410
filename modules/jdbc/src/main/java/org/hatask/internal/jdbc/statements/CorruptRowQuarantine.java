package org.hatask.internal.jdbc.statements;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.rows.TaskRows;
import org.hatask.internal.jdbc.rows.TaskRows.CorruptRow;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps task rows that cannot be read from blocking other tasks. To <em>quarantine</em> a row is to give it
 * the state {@link TaskRows#QUARANTINED}, so that the store ignores the row until an operator has fixed it. Only
 * the node whose update succeeds logs a row, so each row is logged once in the cluster. Thread-safe.
 */
public record CorruptRowQuarantine(TaskStoreConnections connections) {

    private static final Logger log = LoggerFactory.getLogger(CorruptRowQuarantine.class);

    private static final String ALSO_IN_HISTORY =
            "SELECT t.id, t.claim_no, t.task, t.state FROM {tasks} t JOIN {history} h ON h.id = t.id WHERE t.id IN (:ids)";

    /** Quarantines the corrupt rows and returns the tasks of the other rows. */
    public List<TaskRecord> filter(TaskRows rows) {
        rows.corrupt().forEach(this::quarantine);
        return rows.tasks();
    }

    /**
     * Returns the readable tasks with these ids, and quarantines the corrupt rows among them. Returns only summaries
     * unless {@code withPayloads} is true.
     */
    public List<TaskRecord> find(Collection<String> ids, boolean withPayloads) {
        return ids.isEmpty() ? List.of() : read(rows -> rows.find(ids, withPayloads));
    }

    /** Runs a search of {@link TaskRows} among the committed tasks, quarantines the corrupt rows, and returns the other tasks. */
    public List<TaskRecord> read(SqlCallback<TaskRows, TaskRows> search) {
        return filter(connections
                .forShortWork()
                .runAutoCommit(session -> search.run(new TaskRows(session, connections.encryptedColumns()))));
    }

    /**
     * Quarantines the tasks that cannot move to the history table, because that table already
     * has a row with their id.
     *
     * @param failure the error of the statement that tried to move the tasks
     * @throws TaskStoreException the given failure, if no duplicate id caused the failure
     */
    public void quarantineDuplicates(List<String> ids, TaskStoreException failure) {
        if (failure instanceof StoreUnavailableException) {
            throw failure;
        }
        List<CorruptRow> rows = new ArrayList<>();
        for (List<String> batch : SqlSession.partition(ids)) {
            rows.addAll(connections.query(
                    ALSO_IN_HISTORY,
                    Map.of("ids", batch),
                    row -> CorruptRow.of(row, "the history has another row with its id")));
        }
        if (rows.isEmpty()) {
            throw failure;
        }
        rows.stream().filter(row -> !row.state().equals(TaskRows.QUARANTINED)).forEach(this::quarantine);
    }

    private static String quarantineIn(String table) {
        return "UPDATE " + table + " SET quarantined_from = :state, state = 'QUARANTINED'"
                + " WHERE id = :id AND claim_no = :claimNo AND state = :state";
    }

    private void quarantine(CorruptRow row) {
        Map<String, ?> parameters = Map.of("id", row.id(), "claimNo", row.claimNo(), "state", row.state());
        String tables = "%1$s or %1$s_history".formatted(connections.settings().table());
        try {
            // The history may have an intact row with the same id, which must stay unchanged.
            if (connections.runInTransaction(session -> session.update(quarantineIn("{tasks}"), parameters) > 0
                    || session.update(quarantineIn("{history}"), parameters) > 0)) {
                log.error(
                        "The record of task {} {} in the table {} cannot be read: {}. The row was quarantined, so "
                                + "the task is ignored. Fix the row and set its state to the value of quarantined_from, or delete the row",
                        clean(row.task()),
                        clean(row.id()),
                        tables,
                        clean(row.reason()));
            }
        } catch (TaskStoreException e) {
            log.warn(
                    "The record of task {} {} in the table {} cannot be read, and could not be quarantined. The "
                            + "task is skipped, and the quarantine is tried again when the row is next read. Fix or "
                            + "delete the row. Cause: {}",
                    clean(row.task()),
                    clean(row.id()),
                    tables,
                    clean(e.getMessage()));
        }
    }

    /** Cleans text from a corrupt row for the log. A database may repeat such text in an error message. */
    private static String clean(@Nullable String text) {
        return OneLine.of(String.valueOf(text), 500);
    }
}
