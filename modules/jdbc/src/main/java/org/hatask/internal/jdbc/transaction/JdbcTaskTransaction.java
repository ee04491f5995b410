package org.hatask.internal.jdbc.transaction;

import java.sql.SQLException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.jdbc.Dialects;
import org.hatask.internal.jdbc.SnapshotCheck;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.rows.Column;
import org.hatask.internal.jdbc.statements.Sql;
import org.hatask.internal.jdbc.statements.TaskDialect;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;

/**
 * Writes the state of running tasks in the transaction of their run. From the write to the commit, the database closes the connection if
 * it is idle for {@value #IDLE_SECONDS} seconds, so that a frozen node cannot keep the rows locked. The thread of the transaction owns the
 * instance.
 *
 * <p>A statement locks the rows in the order of their ids, like each other change of tasks. It waits for a locked row, because a skipped
 * row would roll back a healthy run. It passes the {@link SnapshotCheck}, because the row of a running task changes only if its attempt
 * must no longer commit.
 */
public record JdbcTaskTransaction(
        ApplicationTransaction.Joinable transaction, TaskStoreConnections connections, Writes writes)
        implements JournalStore.TaskTransaction {

    /** Runs the statements for the tables that the package {@code tasks} owns. */
    public interface Writes {

        /** Implements {@link JournalStore.TaskTransaction#saveCheckpoint}. */
        long saveCheckpoint(SqlSession session, JournalStore.Entry checkpoint) throws SQLException;

        /** Implements {@link JournalStore.TaskTransaction#storeSuccesses} for tasks in the order of their ids. */
        boolean storeSuccesses(SqlSession session, List<TaskRecord> succeeded) throws SQLException;
    }

    public static final int IDLE_SECONDS = 10;

    /** Finds the rows of the held claims through the primary key. Expects the parameters from {@link #claimsOf}. */
    private static final Sql IS_HELD = new Sql(
            d -> "id IN (:ids) AND "
                    + d.filter(
                            "CONCAT(id, ' ', claim_no, ' ', last_node_id) IN (:claims) AND state = 'RUNNING' AND NOT cancel_requested"));

    private static final Sql LOCK_CLAIMS = new Sql(d -> d.inTaskTransaction(
            "SELECT 1 FROM {tasks} {primaryKey} WHERE " + IS_HELD.in(d) + " ORDER BY id FOR UPDATE", IDLE_SECONDS));

    private static final String SET_ATTEMPT = "UPDATE {tasks} SET running_attempt = :running_attempt WHERE id = :id";

    private static final Sql DELETE = new Sql(d -> d.deleteByPrimaryKey("{tasks}") + " WHERE " + IS_HELD.in(d));

    @Override
    public Object identity() {
        return transaction.holder();
    }

    @Override
    public void beforeCommit(Runnable action) {
        transaction.beforeCommit(action);
    }

    @Override
    public boolean reachesStore() {
        return transaction.reachesStore();
    }

    @Override
    public void rollBack() {
        try {
            transaction.holder().getConnection().rollback();
        } catch (SQLException e) {
            throw connections.translateForApplication(e);
        }
    }

    @Override
    public void onCompletion(Consumer<Boolean> action) {
        transaction.onCompletion(action);
    }

    /** The interrupt of a virtual thread closes the socket, so the driver cancels nothing, and the server may wait for a lock for ever. */
    @Override
    public void limitStatements(Duration timeout) {
        // A statement would choose the database, although the method may still set a routing key.
        if (transaction.isLazyRouter()) {
            return;
        }
        run(session -> {
            // A router may lead to another kind of database than the task store.
            Dialects.of(session.connection()).limitStatements(session, timeout);
            return true;
        });
    }

    @Override
    public boolean insertMarkers(List<TaskRecord> tasks) {
        return connections.dialect().endsTransactionsUnseen()
                && !transaction.mayChooseTargetLater()
                && reachesStore()
                && run(session -> Markers.insert(session, tasks));
    }

    @Override
    public void deleteMarkers(List<TaskRecord> tasks) {
        run(session -> Markers.delete(session, tasks));
    }

    @Override
    public boolean mayHaveWritten() {
        return run(session -> TaskDialect.of(session).mayHaveWritten(session));
    }

    @Override
    public void failOnNodeLoss(TaskRecord task) {
        List<Column> columns = List.of(Column.named("running_attempt"));
        Map<String, ?> row = connections.values(columns, Transitions.failOnNodeLoss(task));
        run(session -> {
            TaskDialect.of(session).withoutTableScans(session, () -> session.update(SET_ATTEMPT, row));
            return true;
        });
    }

    @Override
    public boolean keepClaims(List<TaskRecord> tasks) {
        List<Boolean> held =
                write(session -> session.withCachedPlans().query(LOCK_CLAIMS.in(session), claimsOf(tasks), _ -> true));
        return held.size() == tasks.size();
    }

    @Override
    public long saveCheckpoint(JournalStore.Entry checkpoint) {
        // Another transaction of the attempt may have saved a checkpoint since the snapshot of this one.
        return run(session -> {
            try (SnapshotCheck suspended = SnapshotCheck.suspend(session.connection(), session.dialect())) {
                return writes.saveCheckpoint(session, checkpoint);
            }
        });
    }

    @Override
    public boolean storeSuccesses(List<TaskRecord> succeeded) {
        List<TaskRecord> sorted =
                succeeded.stream().sorted(Comparator.comparing(TaskRecord::id)).toList();
        return write(session -> writes.storeSuccesses(session, sorted));
    }

    /** Deletes the tasks whose claims hold without a requested cancellation, and returns whether these are all tasks. */
    public static boolean deleteIfHeld(SqlSession session, List<TaskRecord> tasks) throws SQLException {
        return session.update(DELETE.in(session), claimsOf(tasks)) == tasks.size();
    }

    private static Map<String, ?> claimsOf(List<TaskRecord> tasks) {
        List<String> claims = tasks.stream()
                .map(task -> task.id() + " " + task.claimNo() + " " + Objects.requireNonNull(task.lastNode()))
                .toList();
        return Map.of("ids", tasks.stream().map(TaskRecord::id).toList(), "claims", claims);
    }

    private <T> T write(SqlCallback<SqlSession, T> work) {
        return run(session -> {
            TaskDialect.of(session).limitIdleTime(session.connection(), this, IDLE_SECONDS);
            return work.run(session);
        });
    }

    private <T> T run(SqlCallback<SqlSession, T> work) {
        try {
            return work.run(connections.session(transaction.connection()));
        } catch (SQLException e) {
            throw connections.translateForApplication(e);
        }
    }
}
