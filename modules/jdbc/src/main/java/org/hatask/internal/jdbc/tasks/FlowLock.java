package org.hatask.internal.jdbc.tasks;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.SqlSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the transactions that read or write lanes and rates, one at a time in the cluster. The lock is one row. Nothing else takes the
 * lock: no submission, no result, no lease, and no claim of tasks without a key or a limit. Thread-safe.
 */
final class FlowLock {

    private static final Logger log = LoggerFactory.getLogger(FlowLock.class);

    /** The database ends the transaction of a holder that is frozen for this long. */
    private static final int IDLE_SECONDS = 3;

    private static final Duration MAX_WAIT = Duration.ofMillis(200);
    private static final Duration RETRY_PAUSE = Duration.ofMillis(2);
    private static final int MAX_RETRY_PAUSES = 5;

    /** For how long callers try only once after a wait has failed. The same thread must also claim the tasks without a limit. */
    private static final Duration WITHOUT_WAIT = Duration.ofSeconds(2);

    private static final int FAILED_WAITS_PER_WARNING = 10;

    /**
     * Does not wait, because MySQL cannot limit a wait to less than a second. The tables can grow faster than their statistics, so
     * PostgreSQL must follow the indexes in this transaction. The costs that this adds to a plan must not start the JIT compiler.
     */
    private static final String LOCK = """
            SELECT {nowMillis} {postgresql , set_config('idle_in_transaction_session_timeout', '%ss', TRUE),
                                       set_config('enable_seqscan', 'off', TRUE), set_config('enable_sort', 'off', TRUE),
                                       set_config('jit', 'off', TRUE)}
            FROM {lock} WHERE cluster = {cluster} FOR UPDATE SKIP LOCKED
            """.formatted(IDLE_SECONDS);

    private static final String EXISTS = "SELECT 1 FROM {lock} WHERE cluster = {cluster}";
    private static final String CREATE = """
            INSERT INTO {lock} (cluster) VALUES ({cluster})
            {postgresql ON CONFLICT (cluster) DO NOTHING} {mysql ON DUPLICATE KEY UPDATE cluster = cluster}
            """;

    /** Runs under the lock. May run again after a rollback. */
    interface Work<T> {
        /** @param now the time of the store at which the lock was taken */
        T run(SqlSession session, Instant now) throws SQLException;
    }

    private final TaskStoreConnections connections;

    // Only hints, so that a lost update does no harm.
    private volatile int failedWaits;
    private volatile long lastFailureNanos;

    FlowLock(TaskStoreConnections connections) {
        this.connections = connections;
    }

    /** Returns the result of the work; empty if another transaction has kept the lock. */
    <T> Optional<T> run(Work<T> work) {
        long start = System.nanoTime();
        int failures = failedWaits;
        boolean waits = failures == 0 || start - lastFailureNanos > WITHOUT_WAIT.toNanos();
        for (int attempt = 1; ; attempt++) {
            Optional<T> result = connections.runInTransaction(session -> tryOnce(session, work));
            if (result.isPresent()) {
                failedWaits = 0;
                return result;
            } else if (!waits) {
                return result;
            } else if (attempt == 1) {
                createRow();
            } else if (attempt > 2 && System.nanoTime() - start > MAX_WAIT.toNanos()) {
                recordFailure(failures + 1);
                return result;
            }
            LockSupport.parkNanos(RETRY_PAUSE.toNanos() * Math.min(attempt, MAX_RETRY_PAUSES));
        }
    }

    /** Pauses until every waiting caller has tried again. The lock has no queue, so a loop without this pause could starve the others. */
    static void yieldToWaiters() {
        LockSupport.parkNanos(RETRY_PAUSE.toNanos() * (MAX_RETRY_PAUSES + 1));
    }

    private <T> Optional<T> tryOnce(SqlSession session, Work<T> work) throws SQLException {
        if (session.database() == Database.MYSQL) {
            // DedicatedConnection restores the value after the transaction.
            session.update("SET wait_timeout = " + IDLE_SECONDS, Map.of());
        }
        List<Long> time = session.query(LOCK, Map.of(), row -> row.getLong(1));
        return time.isEmpty() ? Optional.empty() : Optional.of(work.run(session, Instant.ofEpochMilli(time.get(0))));
    }

    /** Inserts the row if it is missing. Checks first, because the insert would wait for the holder of an existing row. */
    private void createRow() {
        if (connections.query(EXISTS, Map.of(), row -> true).isEmpty()) {
            connections.runInTransaction(session -> {
                session.database().insertIfAbsent(session.connection(), () -> session.update(CREATE, Map.of()));
                return true;
            });
        }
    }

    private void recordFailure(int failures) {
        lastFailureNanos = System.nanoTime();
        failedWaits = failures;
        if (failures % FAILED_WAITS_PER_WARNING == 0) {
            log.warn(
                    "Another database session keeps the row of this cluster in the table {}_lock locked, so tasks with a key or a "
                            + "limit do not start on this node. Find that session in the database, and end it",
                    connections.settings().table());
        }
    }
}
