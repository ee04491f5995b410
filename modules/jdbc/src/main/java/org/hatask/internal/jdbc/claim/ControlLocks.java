package org.hatask.internal.jdbc.claim;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.statements.ControlTable;
import org.hatask.internal.jdbc.statements.Sql;
import org.hatask.internal.jdbc.statements.TaskDialect;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.hatask.internal.text.OneLine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs transactions that hold the locks of some task names and limits. The lock of a task name guards its claims, its lanes and the
 * deletion of its signals. The lock of a limit guards its rates. Thread-safe.
 */
final class ControlLocks {

    private static final Logger log = LoggerFactory.getLogger(ControlLocks.class);

    /** The database ends the transaction of a holder that is frozen for this long. */
    private static final int IDLE_SECONDS = 3;

    /** After this many failed attempts in a row, the holder of a lock is probably frozen. */
    private static final int USUAL_FAILURES = 40;

    private static final int FAILURES_BEFORE_WARNING = 200;

    /** One transaction may find missing rows, and the next one a set that is partly busy. */
    private static final int MAX_ATTEMPTS = 3;

    /** Must not read the time: H2 keeps the first reading for the whole transaction, and a {@link ControlledClaim} needs a later one. */
    private static final Sql LOCK = new Sql(d -> """
            SELECT %s FROM {control} {primaryKey} WHERE cluster = {cluster} AND name IN (:names) FOR UPDATE SKIP LOCKED
            """.formatted(d.withIdleLimit("name", IDLE_SECONDS)));

    /** Runs under the locks of some names, and may run again after a rollback. */
    interface Work<T> {
        T run(SqlSession session, Set<String> locked) throws SQLException;
    }

    private final TaskStoreConnections connections;
    private final ControlTable table;
    private final Map<Set<String>, Integer> failuresInARow = new ConcurrentHashMap<>();

    ControlLocks(TaskStoreConnections connections) {
        this.connections = connections;
        table = new ControlTable(connections);
    }

    /**
     * Locks each set of names completely or not at all, and runs the work for the sets that are not busy.
     *
     * @return empty if no set was locked
     */
    <T> Optional<T> run(List<Set<String>> sets, Work<T> work) {
        List<Set<String>> free = new ArrayList<>(sets);
        Optional<T> result = Optional.empty();
        for (int attempt = 0; attempt < MAX_ATTEMPTS && result.isEmpty() && !free.isEmpty(); attempt++) {
            result = tryOnce(free, work);
        }
        for (Set<String> names : sets) {
            recordAttempt(names, result.isPresent() && free.contains(names));
        }
        return result;
    }

    private void recordAttempt(Set<String> names, boolean isLocked) {
        if (isLocked) {
            failuresInARow.remove(names);
        } else if (failuresInARow.merge(names, 1, Integer::sum) == FAILURES_BEFORE_WARNING) {
            log.warn(
                    "Another database session keeps one of the rows {} in the table {}control locked, so the tasks with these "
                            + "names or limits do not start. Find that session in the database, and end it",
                    OneLine.of(names.toString()),
                    connections.settings().prefix());
        }
    }

    /** Returns whether the last attempt to lock these names has failed, and another attempt will probably succeed soon. */
    boolean isBrieflyBusy(Set<String> names) {
        Integer failures = failuresInARow.get(names);
        return failures != null && failures <= USUAL_FAILURES;
    }

    /** Runs the work, unless a row is missing or a set is only partly locked. Removes the busy sets from the list. */
    private <T> Optional<T> tryOnce(List<Set<String>> sets, Work<T> work) {
        Set<String> names = union(sets);
        Set<String> missing = new HashSet<>();
        Optional<T> result = connections.runInTransaction(session -> {
            TaskDialect.of(session).shortenIdleLimit(session, IDLE_SECONDS);
            Set<String> locked = ControlTable.selectNames(session, LOCK.in(session), names);
            if (!locked.containsAll(names) && missing.addAll(ControlTable.missing(session, names))) {
                return Optional.empty();
            }
            sets.removeIf(set -> !locked.containsAll(set));
            // Two nodes that keep different rows of one set during their work could exclude each other again and again.
            return sets.isEmpty() || !locked.equals(union(sets))
                    ? Optional.empty()
                    : Optional.of(work.run(session, locked));
        });
        table.create(missing);
        return result;
    }

    private static Set<String> union(List<Set<String>> sets) {
        return sets.stream().flatMap(Set::stream).collect(Collectors.toSet());
    }
}
