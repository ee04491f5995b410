package org.hatask.internal.jdbc.tasks;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.hatask.TaskStoreException;
import org.hatask.spi.TaskRecord;

/** Puts records in the place of those that they were made from, many in one batch. */
final class TaskUpdates {

    private final Connections connections;
    private final TaskHistory history;
    private final CorruptRowQuarantine setAside;

    TaskUpdates(Connections connections, TaskHistory history, CorruptRowQuarantine setAside) {
        this.connections = connections;
        this.history = history;
        this.setAside = setAside;
    }

    /** @return for each whether it was changed */
    List<Boolean> replace(List<TaskRecord> changed) {
        if (changed.isEmpty()) {
            return List.of();
        }
        // Two nodes lock the rows that both change in one order; several changes of one task stay in theirs.
        List<Integer> order = IntStream.range(0, changed.size())
                .boxed()
                .sorted(Comparator.comparing(i -> changed.get(i).id()))
                .toList();
        List<TaskRecord> sorted = order.stream().map(changed::get).toList();
        boolean[] done = connections.database().returnsWhatItChanged() && areOfDifferentTasks(sorted)
                ? replaceTogether(sorted)
                : sorted.size() == 1
                        ? connections.statement(statements -> replaceOpen(statements, sorted))
                        : connections.transaction(statements -> replaceOpen(statements, sorted));
        Boolean[] all = new Boolean[done.length];
        for (int i = 0; i < done.length; i++) {
            // Seldom: somebody else was faster, or it had ended and is retried.
            all[order.get(i)] = done[i] || history.moveBack(sorted.get(i));
        }
        return List.copyOf(Arrays.asList(all));
    }

    private static boolean[] replaceOpen(Statements statements, List<TaskRecord> sorted) throws SQLException {
        if (statements.sql().database.countsAreUncertain() && sorted.size() > 1) {
            return replaceLocked(statements, sorted);
        }
        boolean[] done = new boolean[sorted.size()];
        if (sorted.size() == 1) {
            TaskRecord only = sorted.get(0);
            done[0] =
                    statements.update(statements.sql().update, parameters -> TaskRows.bindUpdate(parameters, only)) > 0;
            return done;
        }
        int[] counts = statements.batch(statements.sql().update, sorted, TaskRows::bindUpdate);
        for (int i = 0; i < counts.length; i++) {
            if (counts[i] < 0) {
                throw new IllegalStateException(
                        "The driver of the database does not tell which of the statements of a batch hit a row");
            }
            done[i] = counts[i] > 0;
        }
        return done;
    }

    private static boolean areOfDifferentTasks(List<TaskRecord> sorted) {
        return IntStream.range(1, sorted.size())
                .noneMatch(i -> sorted.get(i).id().equals(sorted.get(i - 1).id()));
    }

    /**
     * All that go on in one statement, and all that end in another, which moves them to the history at once: that costs the
     * database a good deal less than a statement for each.
     */
    private boolean[] replaceTogether(List<TaskRecord> sorted) {
        List<TaskRecord> ended =
                sorted.stream().filter(task -> task.state().isFinal()).toList();
        List<TaskRecord> open =
                sorted.stream().filter(task -> !task.state().isFinal()).toList();
        Set<String> replaced;
        try {
            replaced = changeAll(open, ended);
        } catch (TaskStoreException e) {
            Set<String> duplicates = setAside.markDuplicates(
                    () -> ended.stream().map(TaskRecord::id).toList(), e);
            List<TaskRecord> others = new ArrayList<>(ended);
            others.removeIf(task -> duplicates.contains(task.id()));
            replaced = changeAll(open, others);
        }
        boolean[] done = new boolean[sorted.size()];
        for (int i = 0; i < done.length; i++) {
            done[i] = replaced.contains(sorted.get(i).id());
        }
        return done;
    }

    private Set<String> changeAll(List<TaskRecord> open, List<TaskRecord> ended) {
        return ended.isEmpty() || open.isEmpty()
                ? connections.statement(statements -> changeAll(statements, open, ended))
                : connections.transaction(statements -> changeAll(statements, open, ended));
    }

    /** @return ids of those that were changed */
    private static Set<String> changeAll(Statements statements, List<TaskRecord> open, List<TaskRecord> ended)
            throws SQLException {
        Set<String> changed = new HashSet<>();
        if (!open.isEmpty()) {
            changed.addAll(changeAll(statements, statements.sql().updateAll, open));
        }
        if (!ended.isEmpty()) {
            changed.addAll(changeAll(statements, statements.sql().endAll, ended));
        }
        return changed;
    }

    private static List<String> changeAll(Statements statements, String statement, List<TaskRecord> tasks)
            throws SQLException {
        return statements.query(
                statement, parameters -> TaskRows.bindUpdates(parameters, tasks), row -> row.getString(1));
    }

    /** First locks them, to know their versions for certain whatever the driver tells of the batch. */
    private static boolean[] replaceLocked(Statements statements, List<TaskRecord> sorted) throws SQLException {
        Map<String, Long> versions =
                lock(statements, sorted.stream().map(TaskRecord::id).distinct().toList());
        boolean[] done = new boolean[sorted.size()];
        Collection<TaskRecord> matching = new ArrayList<>();
        for (int i = 0; i < done.length; i++) {
            TaskRecord task = sorted.get(i);
            done[i] = versions.replace(task.id(), task.version(), task.version() + 1);
            if (done[i]) {
                matching.add(task);
            }
        }
        if (!matching.isEmpty()) {
            statements.batch(statements.sql().update, matching, TaskRows::bindUpdate);
        }
        return done;
    }

    private static Map<String, Long> lock(Statements statements, List<String> ids) throws SQLException {
        Map<String, Long> versions = new HashMap<>();
        for (List<String> some : Lists.parts(ids, TaskTables.MAX_LIST)) {
            List<String> padded = Lists.padded(some);
            statements.query(
                    statements.sql().lockVersions(padded.size()),
                    parameters -> parameters.texts(padded),
                    row -> versions.put(row.getString(1), row.getLong(2)));
        }
        return versions;
    }
}
