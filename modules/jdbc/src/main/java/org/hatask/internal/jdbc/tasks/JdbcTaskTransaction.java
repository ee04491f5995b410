package org.hatask.internal.jdbc.tasks;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.submit.TransactionScope;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.jdbc.datasource.DataSourceUtils;

/**
 * Writes the state of a running task in the transaction of that task. From the write to the commit, the database closes the connection if
 * it is idle for {@value #IDLE_SECONDS} seconds, so that a frozen node cannot keep the row locked. The thread of the transaction owns the
 * instance.
 */
record JdbcTaskTransaction(ApplicationTransaction.Joinable transaction, JournalTables journal)
        implements JournalStore.TaskTransaction {

    private static final Logger log = LoggerFactory.getLogger(JdbcTaskTransaction.class);

    private static final int IDLE_SECONDS = 10;

    /**
     * PostgreSQL would scan a small table. It would then reject one of any two SERIALIZABLE tasks that overlap, and keep that plan when
     * the table grows.
     */
    private static final String BEFORE_IN_POSTGRESQL =
            "SET LOCAL idle_in_transaction_session_timeout = '%ss'; SET LOCAL enable_seqscan = off; "
                    .formatted(IDLE_SECONDS);

    /** The deferred triggers of the application still have to run. */
    private static final String AFTER_IN_POSTGRESQL = "; SET LOCAL enable_seqscan TO DEFAULT";

    /** MySQL has no idle timeout for a single transaction. The variable keeps the original value of the session. */
    private static final String LIMIT_IN_MYSQL =
            "SET @ha_wait_timeout = CAST(COALESCE(@ha_wait_timeout, @@wait_timeout) AS UNSIGNED), wait_timeout = "
                    + IDLE_SECONDS;

    private static final String RESTORE_IN_MYSQL = "SET wait_timeout = @ha_wait_timeout";

    private static final String IS_HELD =
            "id = :id AND {filter claim_no = :claim_no AND last_node_id = :last_node_id AND state = 'RUNNING' AND NOT cancel_requested}";

    private static final String LOCK_CLAIM =
            withSettings("SELECT 1 FROM {tasks} {primaryKey} WHERE " + IS_HELD + " FOR UPDATE");

    private static final String DELETE = "DELETE FROM {tasks} WHERE " + IS_HELD;

    /** Waits for a locked row, because the transaction cannot try again later. */
    private static final String SUCCEED_IN_POSTGRESQL = withSettings(
            "WITH ended AS (%s RETURNING *) INSERT INTO {history} ({columns}) SELECT %s FROM ended t RETURNING 1"
                    .formatted(DELETE, TaskUpdates.succeededRow(":")));

    @Override
    public Object identity() {
        return transaction.holder();
    }

    @Override
    public void beforeCommit(Runnable writes) {
        transaction.beforeCommit(() -> {
            if (transaction.reachesStore()) {
                writes.run();
            }
        });
    }

    @Override
    public void onCompletion(Consumer<Boolean> action) {
        TransactionScope.runAtCompletion(transaction.holder(), action);
    }

    /** The interrupt of a virtual thread closes the socket, so the driver cancels nothing, and PostgreSQL would wait for a lock for ever. */
    @Override
    public void limitStatements(Duration timeout) {
        // A lazy proxy must not choose its connection yet, because the method may still set a routing key.
        if (transaction.holder().getConnection() instanceof ConnectionProxy) {
            return;
        }
        run(session -> {
            // A router may lead to another kind of database than the task store.
            if (Database.of(session.connection()) == Database.POSTGRESQL
                    && session.query("SHOW statement_timeout", Map.of(), row -> row.getString(1))
                            .contains("0")) {
                execute(session.connection(), "SET LOCAL statement_timeout = " + timeout.toMillis());
            }
            return true;
        });
    }

    @Override
    public boolean keepClaim(TaskRecord task) {
        return write(session -> matches(session, LOCK_CLAIM, claimOf(task)));
    }

    @Override
    public long saveCheckpoint(JournalStore.Entry checkpoint) {
        return run(session -> journal.saveNumbered(session, checkpoint));
    }

    @Override
    public boolean storeSuccess(TaskRecord succeeded) {
        TaskStoreConnections connections = journal.connections();
        return write(session -> {
            if (session.database() == Database.POSTGRESQL) {
                return matches(
                        session, SUCCEED_IN_POSTGRESQL, connections.values(TaskUpdates.SUCCESS_COLUMNS, succeeded));
            }
            if (session.update(DELETE, claimOf(succeeded)) == 0) {
                return false;
            }
            TaskInsertion.insertIntoHistory(session, List.of(succeeded), connections.encryptedColumns());
            return true;
        });
    }

    /** Adds PostgreSQL's settings. The driver sends them in the same round trip. */
    private static String withSettings(String sql) {
        return "{postgresql " + BEFORE_IN_POSTGRESQL + "}" + sql + "{postgresql " + AFTER_IN_POSTGRESQL + "}";
    }

    private static Map<String, ?> claimOf(TaskRecord task) {
        return Map.of(
                "id", task.id(), "claim_no", task.claimNo(), "last_node_id", Objects.requireNonNull(task.lastNode()));
    }

    /** Returns whether the statement returns a row. */
    private static boolean matches(SqlSession session, String sql, Map<String, ?> parameters) throws SQLException {
        SqlSession caching = new SqlSession(session.connection(), session.dialect(), session.timeoutSeconds(), true);
        return !caching.query(sql, parameters, row -> true).isEmpty();
    }

    private boolean write(SqlCallback<SqlSession, Boolean> work) {
        return run(session -> {
            if (session.database() == Database.MYSQL) {
                // Hibernate may release the pooled connection with the commit.
                Connection connection = DataSourceUtils.getTargetConnection(session.connection())
                        .unwrap(Connection.class);
                execute(session.connection(), LIMIT_IN_MYSQL);
                onCompletion(committed -> restoreTimeout(connection));
            }
            return work.run(session);
        });
    }

    private static void restoreTimeout(Connection connection) {
        try {
            execute(connection, RESTORE_IN_MYSQL);
        } catch (SQLException e) {
            log.debug("The wait_timeout of a broken connection is not restored", e);
        }
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private <T> T run(SqlCallback<SqlSession, T> work) {
        try {
            return work.run(journal.connections().session(transaction.connection()));
        } catch (SQLException e) {
            throw journal.connections().translateForApplication(e);
        }
    }
}
