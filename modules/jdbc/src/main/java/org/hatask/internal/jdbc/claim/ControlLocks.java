package org.hatask.internal.jdbc.claim;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.statements.ControlTable;
import org.hatask.internal.jdbc.statements.Sql;
import org.hatask.internal.jdbc.statements.TaskDialect;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.hatask.internal.text.OneLine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs transactions that hold the locks of some task names and limits, or only the {@link KeyLocks} of some of their keys. The lock of a
 * name guards the limits that count all keys together, and the tasks without a key. Thread-safe.
 */
final class ControlLocks {

    private static final Logger log = LoggerFactory.getLogger(ControlLocks.class);

    /** The database ends the transaction of a holder that is frozen for this long. */
    static final int IDLE_SECONDS = 3;

    /** After this many failed attempts in a row, the holder of a lock is probably frozen. */
    private static final int USUAL_FAILURES = 40;

    private static final int FAILURES_BEFORE_WARNING = 200;

    /** Two transactions may find missing rows, and another one a set that is partly busy. */
    private static final int MAX_ATTEMPTS = 4;

    /** Must not read the time: H2 keeps the first reading for the whole transaction, and a {@link ControlledClaim} needs a later one. */
    private static final Sql LOCK = new Sql(d -> """
            SELECT %s FROM {control} {primaryKey} WHERE cluster = {cluster} AND name IN (:names) FOR UPDATE SKIP LOCKED
            """.formatted(d.withIdleLimit("name", IDLE_SECONDS)));

    /** The kinds of locks that a transaction takes. */
    enum Scope {
        KEYS,
        NAMES_AND_KEYS
    }

    /**
     * The session and the locks that the work may use.
     *
     * @param names the names of the sets that are not busy
     */
    record Transaction(SqlSession session, Scope scope, Set<String> names, KeyLocks keys) {}

    private final TaskStoreConnections connections;
    private final ControlTable table;
    private final Map<Set<String>, Integer> failuresInARow = new ConcurrentHashMap<>();

    ControlLocks(TaskStoreConnections connections) {
        this.connections = connections;
        table = new ControlTable(connections);
    }

    /**
     * Returns the task's name, and the names of all limits and tasks that are connected with the task. The locks of the limits alone would
     * not exclude a node of another version, which may claim the same tasks under other limits.
     */
    static Set<String> connectedNames(String task, List<TaskLimit> limits) {
        Set<String> names = new TreeSet<>(Set.of(task));
        int before = 0;
        while (names.size() > before) {
            before = names.size();
            for (TaskLimit limit : limits) {
                if (!Collections.disjoint(names, limit.tasks())) {
                    names.add(limit.name());
                    names.addAll(limit.tasks());
                }
            }
        }
        return names;
    }

    /**
     * Locks each set of names completely or not at all, if the scope includes names. Runs the work for the sets that are not busy.
     *
     * @param work locks the keys that it needs, and may run again after a rollback
     * @return empty if all sets were busy
     */
    <T> Optional<T> run(List<Set<String>> sets, Scope scope, List<TaskLimit> limits, SqlCallback<Transaction, T> work) {
        List<Set<String>> free = new ArrayList<>(sets);
        Optional<T> result = Optional.empty();
        for (int attempt = 0; attempt < MAX_ATTEMPTS && result.isEmpty() && !free.isEmpty(); attempt++) {
            try {
                result = tryOnce(free, scope, limits, work);
            } catch (KeyLocks.MissingRowsException e) {
                e.names.forEach(name -> run(
                        name,
                        Scope.NAMES_AND_KEYS,
                        transaction -> transaction.keys().createRows(name)));
            }
        }
        return result;
    }

    /** Runs work for one name that claims no task, and so needs no limits. */
    <T> Optional<T> run(String name, Scope scope, SqlCallback<Transaction, T> work) {
        return run(List.of(Set.of(name)), scope, List.of(), work);
    }

    /** Records whether a claim has got the locks that it needed for these names. */
    void recordAttempt(Set<String> names, boolean isLocked) {
        if (isLocked) {
            failuresInARow.remove(names);
        } else if (failuresInARow.merge(names, 1, Integer::sum) == FAILURES_BEFORE_WARNING) {
            log.warn(
                    "Another database session keeps a row for {} in the table {}control or {}task_lock locked, so tasks with these "
                            + "names or limits do not start. Find that session in the database, and end it",
                    OneLine.of(names.toString()),
                    connections.settings().prefix(),
                    connections.settings().prefix());
        }
    }

    /** Returns whether the last attempt to lock these names has failed, and another attempt will probably succeed soon. */
    boolean isBrieflyBusy(Set<String> names) {
        Integer failures = failuresInARow.get(names);
        return failures != null && failures <= USUAL_FAILURES;
    }

    /** Runs the work, unless a row is missing or a set is only partly locked. Removes the busy sets from the list. */
    private <T> Optional<T> tryOnce(
            List<Set<String>> sets, Scope scope, List<TaskLimit> limits, SqlCallback<Transaction, T> work) {
        Set<String> names = union(sets);
        Set<String> missing = new HashSet<>();
        Optional<T> result = connections.runInTransaction(session -> {
            TaskDialect.of(session).shortenIdleLimit(session, IDLE_SECONDS);
            Set<String> locked =
                    scope == Scope.KEYS ? names : ControlTable.selectNames(session, LOCK.in(session), names);
            if (!locked.containsAll(names) && missing.addAll(ControlTable.missing(session, names))) {
                return Optional.empty();
            }
            sets.removeIf(set -> !locked.containsAll(set));
            // Two nodes that keep different rows of one set during their work could exclude each other again and again.
            if (sets.isEmpty() || !locked.equals(union(sets))) {
                return Optional.empty();
            }
            KeyLocks keys = new KeyLocks(session, connections.settings().cluster(), limits);
            return Optional.of(work.run(new Transaction(session, scope, locked, keys)));
        });
        table.create(missing);
        return result;
    }

    private static Set<String> union(List<Set<String>> sets) {
        return sets.stream().flatMap(Set::stream).collect(Collectors.toSet());
    }
}
