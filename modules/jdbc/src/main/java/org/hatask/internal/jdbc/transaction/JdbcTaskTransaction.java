package org.hatask.internal.jdbc.transaction;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.jdbc.Dialects;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.rows.Column;
import org.hatask.internal.jdbc.statements.Sql;
import org.hatask.internal.jdbc.statements.TaskDialect;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.springframework.jdbc.datasource.ConnectionProxy;

/**
 * Writes the state of a running task in the transaction of that task. From the write to the commit, the database closes the connection if
 * it is idle for {@value #IDLE_SECONDS} seconds, so that a frozen node cannot keep the row locked. The thread of the transaction owns the
 * instance.
 */
public record JdbcTaskTransaction(
        ApplicationTransaction.Joinable transaction, TaskStoreConnections connections, Writes writes)
        implements JournalStore.TaskTransaction {

    /** Runs the statements for the tables that the package {@code tasks} owns. */
    public interface Writes {

        /** Implements {@link JournalStore.TaskTransaction#saveCheckpoint}. */
        long saveCheckpoint(SqlSession session, JournalStore.Entry checkpoint) throws SQLException;

        /** Moves the task to the history with {@link JdbcTaskTransaction#DELETE}. Returns false if that statement finds no row. */
        boolean storeSuccess(SqlSession session, TaskRecord succeeded) throws SQLException;
    }

    public static final int IDLE_SECONDS = 10;

    private static final String IS_HELD =
            "claim_no = :claim_no AND last_node_id = :last_node_id AND state = 'RUNNING' AND NOT cancel_requested";

    private static final Sql LOCK_CLAIM = new Sql(d -> d.inTaskTransaction(
            "SELECT 1 FROM {tasks} {primaryKey} WHERE id = :id AND " + d.filter(IS_HELD) + " FOR UPDATE",
            IDLE_SECONDS));

    private static final String SET_ATTEMPT = "UPDATE {tasks} SET running_attempt = :running_attempt WHERE id = :id";

    public static final Sql DELETE = new Sql(d -> "DELETE FROM {tasks} WHERE id = :id AND " + d.filter(IS_HELD));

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
        // A lazy proxy must not choose its connection yet, because the method may still set a routing key.
        if (transaction.holder().getConnection() instanceof ConnectionProxy) {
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
                && tasks.stream().allMatch(task -> run(session -> Markers.insert(session, task)));
    }

    @Override
    public void deleteMarkers(List<TaskRecord> tasks) {
        tasks.forEach(task -> run(session -> Markers.delete(session, task)));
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
        return tasks.stream()
                .allMatch(task ->
                        write(session -> session.withCachedPlans().exists(LOCK_CLAIM.in(session), claimOf(task))));
    }

    @Override
    public long saveCheckpoint(JournalStore.Entry checkpoint) {
        return run(session -> writes.saveCheckpoint(session, checkpoint));
    }

    @Override
    public boolean storeSuccesses(List<TaskRecord> succeeded) {
        return succeeded.stream().allMatch(task -> write(session -> writes.storeSuccess(session, task)));
    }

    public static Map<String, ?> claimOf(TaskRecord task) {
        return Map.of(
                "id", task.id(), "claim_no", task.claimNo(), "last_node_id", Objects.requireNonNull(task.lastNode()));
    }

    private boolean write(SqlCallback<SqlSession, Boolean> work) {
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
