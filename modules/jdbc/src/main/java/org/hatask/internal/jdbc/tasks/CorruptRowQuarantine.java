package org.hatask.internal.jdbc.tasks;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.hatask.TaskStoreException;
import org.hatask.internal.cluster.OneLine;
import org.hatask.spi.StoreUnavailableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Marks rows that cannot be read, so that nobody looks at them again but who has mended them, and logs each once in the whole
 * cluster: whoever marks it does.
 */
final class CorruptRowQuarantine {

    private static final Logger log = LoggerFactory.getLogger(CorruptRowQuarantine.class);

    private final Connections connections;
    private final JdbcStoreSettings settings;

    CorruptRowQuarantine(Connections connections, JdbcStoreSettings settings) {
        this.connections = connections;
        this.settings = settings;
    }

    /** @return how many were marked now */
    int mark(List<TaskRows.Unreadable> rows) {
        int marked = 0;
        for (TaskRows.Unreadable row : rows) {
            try {
                marked += mark(row);
            } catch (TaskStoreException e) {
                log.warn(
                        "The record of task {} {} cannot be read, and could not be set aside: {}",
                        shown(row.task()),
                        shown(row.id()),
                        shown(e.getMessage()));
            }
        }
        return marked;
    }

    /**
     * Quarantines those of the tasks that cannot move to the history, because the history already has their id.
     *
     * @param failure the error of the statement that tried to move them
     * @return the ids of these tasks; never empty
     * @throws TaskStoreException the given failure, if it has another cause
     */
    Set<String> markDuplicates(Supplier<List<String>> ids, TaskStoreException failure) {
        if (failure instanceof StoreUnavailableException) {
            throw failure;
        }
        List<TaskRows.Unreadable> rows = new ArrayList<>();
        for (List<String> some : Lists.parts(ids.get(), TaskTables.MAX_LIST)) {
            rows.addAll(connections.once(statements -> statements.query(
                    statements.sql().duplicates(some.size()),
                    parameters -> parameters.texts(some),
                    row -> new TaskRows.Unreadable(
                            row.getString(1),
                            row.getLong(2),
                            row.getString(3),
                            row.getString(4),
                            "the history has another row with its id"))));
        }
        if (rows.isEmpty()) {
            throw failure;
        }
        mark(rows.stream()
                .filter(row -> !row.state().startsWith(TaskRows.SET_ASIDE))
                .toList());
        return rows.stream().map(TaskRows.Unreadable::id).collect(Collectors.toSet());
    }

    private int mark(TaskRows.Unreadable row) {
        String state = TaskRows.SET_ASIDE + row.state();
        int marked = connections.transaction(statements -> {
            int hit = 0;
            for (String table : List.of(statements.sql().tasks, statements.sql().history)) {
                hit += statements.update(TaskTables.setState(table), parameters -> parameters
                        .text(state)
                        .text(row.id())
                        .number(row.version())
                        .text(row.state()));
                if (hit > 0) {
                    break;
                }
            }
            return hit;
        });
        if (marked > 0) {
            log.error(
                    "The record of task {} {} in the table {} cannot be read: {}. It was set aside, with the state '{}'; mend it"
                            + " and set its state again, or delete it",
                    shown(row.task()),
                    shown(row.id()),
                    settings.table(),
                    shown(row.why()),
                    shown(state));
        }
        return marked;
    }

    /** Marks what is in a state that is not known, and that no statement but the one that counts would come upon. */
    void markUnknown(String task, String state) {
        if (state.startsWith(TaskRows.SET_ASIDE)) {
            return;
        }
        try {
            int marked = connections.transaction(statements -> {
                int hit = 0;
                for (String table : List.of(statements.sql().tasks, statements.sql().history)) {
                    hit += statements.update(statements.sql().setStateOfAll(table), parameters -> parameters
                            .text(TaskRows.SET_ASIDE + state)
                            .text(task)
                            .text(state));
                }
                return hit;
            });
            if (marked > 0) {
                log.error(
                        "{} records in the table {} are in the state '{}', which is unknown. They were set aside, with '{}'"
                                + " before it; mend them and set their state again, or delete them",
                        marked,
                        settings.table(),
                        shown(state),
                        TaskRows.SET_ASIDE);
            }
        } catch (TaskStoreException e) {
            log.warn(
                    "Records in the unknown state '{}' could not be set aside: {}",
                    shown(state),
                    shown(e.getMessage()));
        }
    }

    /** Cleans text from a rejected row, which a database may also repeat in an error message. */
    private static String shown(@Nullable String text) {
        return OneLine.of(String.valueOf(text), 500);
    }
}
