package org.hatask.internal.jdbc.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.api.Test;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.TransactionTimedOutException;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

@NeedsDatabase(DatabaseKind.MARIADB)
@Extended
class MariaDbFenceTest extends FenceConformanceTest {

    final DatabaseServer server;

    MariaDbFenceTest(DatabaseServer server) {
        this.server = server;
    }

    /** Has the default of MariaDB 11.6.2 and later on every server. */
    @Override
    DataSource dataSource() {
        return server.dataSource("sessionVariables=innodb_snapshot_isolation=ON");
    }

    @Override
    Database database() {
        return Database.MYSQL;
    }

    @Override
    boolean refusesTheOneThatWaited(int isolation) {
        return false;
    }

    /** At REPEATABLE READ, the snapshot can be older than the wait for the fence. */
    @Override
    String afterAReadBefore(int isolation) {
        return isolation == Connection.TRANSACTION_REPEATABLE_READ ? "old" : "fresh";
    }

    @Test
    void aPassThatTimesOutLeavesSnapshotIsolationOn() throws SQLException {
        assumeTrue(server.url().startsWith("jdbc:mariadb:"), "MySQL has no such variable");
        DataSource source = dataSource();
        TableFence node =
                new TableFence(source, new Schema("ha_", Schema.Mode.CHECK), "desk", null, Duration.ofMinutes(1));
        node.afterPropertiesSet();
        DataSourceTransactionManager manager = new DataSourceTransactionManager(source);
        DefaultTransactionDefinition timed = new DefaultTransactionDefinition();
        timed.setTimeout(1);
        try (Connection holding = source.getConnection()) {
            holding.setAutoCommit(false);
            SqlSession.execute(holding, List.of("INSERT INTO ha_fence (name, epoch, passes) VALUES ('desk', 1, 0)"));
            TransactionStatus transaction = manager.getTransaction(timed);
            try {
                assertThatThrownBy(() -> node.pass("desk", 1))
                        .isInstanceOfAny(QueryTimeoutException.class, TransactionTimedOutException.class);

                Connection waiting = DataSourceUtils.getConnection(source);
                assertThat(SqlSession.queryText(waiting, "SELECT @@innodb_snapshot_isolation"))
                        .isEqualTo("1");
            } finally {
                manager.rollback(transaction);
            }
        }
    }

    @Test
    void theSameEpochPassesAgainWhereTheDriverCountsOnlyChangedRows() {
        DataSource counting = server.dataSource("useAffectedRows=true");
        TableFence node = new TableFence(counting, new Schema("ha_", Schema.Mode.CHECK), "desk", null);
        TransactionTemplate inTransaction = new TransactionTemplate(new DataSourceTransactionManager(counting));
        for (int i = 0; i < 3; i++) {
            inTransaction.executeWithoutResult(status -> node.pass("desk", 3));
        }
        JdbcTemplate countingJdbc = new JdbcTemplate(counting);
        assertThat(countingJdbc.update("UPDATE ha_fence SET epoch = epoch")).isZero();
        assertThat(countingJdbc.queryForObject("SELECT passes FROM ha_fence", Long.class))
                .isEqualTo(3);
    }
}
