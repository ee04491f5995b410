package org.hatask.internal.jdbc.tasks;

import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.hatask.internal.durable.TaskJson;
import org.hatask.spi.ClaimRequest;
import org.hatask.spi.TaskRecord;

/**
 * Gives tasks to one worker, and writes that it begins them. Whoever does so at the same time passes over the rows that this one
 * has locked, for as long as the statements take; while a task runs, nothing is locked.
 *
 * <p>A claim reads a limited number of index entries for each name that is wanted and not paused. Tasks of other names or
 * signatures, tasks that are not due and ended tasks are outside these index ranges and cost nothing.
 */
final class Claim {

    /** How many tasks of a name a claim skips because they are locked, expired or left to other nodes. */
    static final int SKIPPED_AT_MOST = 300;

    /** The parts of a queue that a claim reads. A later window is read only if the earlier ones had too few claimable tasks. */
    enum Window {
        /** The oldest due tasks, as many as were requested. Usually the only window that is read. */
        OLDEST,
        /** The next tasks in the queue. Needed while other nodes claim the oldest ones. */
        FURTHER,
        /** Keeps the queue moving while housekeeping removes a large number of expired tasks from its head. */
        NEWEST;

        int size(int atMost) {
            return this == FURTHER ? atMost + SKIPPED_AT_MOST : atMost;
        }
    }

    private record Candidate(String task, String id, long version, long readyAt, boolean claimable) {}

    private final ClaimRequest request;
    private final Instant now;
    private final List<Map.Entry<String, ClaimRequest.Claimable>> tasks;

    /** @param now by the database's clock */
    Claim(ClaimRequest request, Instant now) {
        this.request = request;
        this.now = now;
        tasks = List.copyOf(request.tasks().entrySet());
    }

    TaskRows run(Connections connections) {
        return connections.database().returnsWhatItChanged()
                ? connections.statement(this::inOneStatement)
                : connections.transaction(this::inSeveralStatements);
    }

    /** First attempts are begun in it. Others, of which there are few, are for the worker: SQL is no place to change their list. */
    private TaskRows inOneStatement(Statements statements) throws SQLException {
        String statement = statements
                .sql()
                .claim(request.atMost(), request.tasks().values().stream().allMatch(request::startsWithClaim));
        return TaskRows.of(statements, statement, parameters -> parameters
                .array(Column.Kind.TEXT, tasks.stream().map(Map.Entry::getKey))
                .array(Column.Kind.TEXT, tasks.stream().map(task -> task.getValue()
                        .signature()))
                .array(Column.Kind.NUMBER, tasks.stream().map(task -> leftToOthersMillis(task.getValue())))
                .text(request.holder().worker())
                .number(request.atMost())
                .text(request.holder().worker())
                .text(request.holder().nodeId())
                .array(
                        Column.Kind.TEXT,
                        tasks.stream()
                                .map(task ->
                                        TaskJson.writeAttempts(List.of(request.firstAttempt(task.getValue(), now)))))
                .array(Column.Kind.TEXT, tasks.stream().map(Map.Entry::getKey))
                .text(request.holder().nodeId())
                .text(request.holder().nodeId()));
    }

    private long leftToOthersMillis(ClaimRequest.Claimable task) {
        return task.others().isEmpty() ? 0 : request.leaveToOthers().toMillis();
    }

    private TaskRows inSeveralStatements(Statements statements) throws SQLException {
        List<String> paused =
                statements.query(statements.sql().allPaused, Statements.Binder.NOTHING, row -> row.getString(1));
        List<Map.Entry<String, ClaimRequest.Claimable>> queues = new ArrayList<>(tasks);
        queues.removeIf(queue -> paused.contains(queue.getKey()));
        TaskRows locked = new TaskRows();
        Set<String> tried = new HashSet<>();
        for (Window window : Window.values()) {
            if (queues.isEmpty() || missing(locked) == 0) {
                break;
            }
            List<Candidate> found = candidates(statements, queues, window);
            lock(
                    statements,
                    found.stream()
                            .filter(task -> task.claimable() && tried.add(task.id()))
                            .sorted(Comparator.comparingLong(Candidate::readyAt))
                            .toList(),
                    locked);
            Map<String, Long> sizes =
                    found.stream().collect(Collectors.groupingBy(Candidate::task, Collectors.counting()));
            queues.removeIf(queue -> sizes.getOrDefault(queue.getKey(), 0L) < window.size(request.atMost()));
        }
        TaskRows given = locked.map(task -> request.give(task, now));
        List<TaskRecord> changed = given.tasks();
        if (!changed.isEmpty()) {
            statements.batch(statements.sql().update, changed, TaskRows::bindUpdate);
        }
        return given.map(task -> task.withVersion(task.version() + 1));
    }

    private int missing(TaskRows locked) {
        return request.atMost() - locked.tasks().size();
    }

    private List<Candidate> candidates(
            Statements statements, List<Map.Entry<String, ClaimRequest.Claimable>> queues, Window window)
            throws SQLException {
        return statements.query(
                statements.sql().candidates(queues.size(), window, request.atMost()),
                parameters -> {
                    for (Map.Entry<String, ClaimRequest.Claimable> queue : queues) {
                        parameters
                                .text(request.holder().nodeId())
                                .number(leftToOthersMillis(queue.getValue()))
                                .text(queue.getValue().signature())
                                .text(queue.getKey())
                                .text(queue.getValue().signature());
                    }
                },
                row -> new Candidate(
                        row.getString(1), row.getString(2), row.getLong(3), row.getLong(4), row.getInt(5) == 1));
    }

    /** Locks the first candidates. The batch size doubles, so that many locked rows cost few statements. */
    private void lock(Statements statements, List<Candidate> candidates, TaskRows locked) throws SQLException {
        int from = 0;
        for (int size = missing(locked); from < candidates.size() && missing(locked) > 0; size *= 2) {
            int to = Math.min(candidates.size(), from + Math.min(size, TaskTables.MAX_LIST));
            List<Candidate> part = Lists.padded(candidates.subList(from, to));
            locked.addAll(TaskRows.of(statements, statements.sql().lockCandidates(part.size()), parameters -> {
                parameters.texts(part.stream().map(Candidate::id).toList());
                for (Candidate task : part) {
                    parameters.text(task.id()).number(task.version());
                }
                parameters.text(request.holder().worker()).number(missing(locked));
            }));
            from = to;
        }
    }
}
