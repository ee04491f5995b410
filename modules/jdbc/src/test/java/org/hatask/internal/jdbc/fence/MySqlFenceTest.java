package org.hatask.internal.jdbc.fence;

import static org.assertj.core.api.Assertions.assertThat;

import com.mysql.cj.jdbc.MysqlXADataSource;
import com.mysql.cj.jdbc.MysqlXid;
import java.sql.Connection;
import javax.sql.DataSource;
import javax.sql.XAConnection;
import javax.transaction.xa.XAResource;
import javax.transaction.xa.Xid;
import org.hatask.internal.jdbc.Schema;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

@NeedsDatabase(DatabaseKind.MYSQL)
class MySqlFenceTest extends MariaDbFenceTest {

    MySqlFenceTest(DatabaseServer server) {
        super(server);
    }

    @Override
    DataSource dataSource() {
        return server.dataSource("");
    }

    /** The driver forbids savepoints in such a transaction. */
    @Test
    void aJtaTransactionPassesTheFence() throws Exception {
        MysqlXADataSource driver = new MysqlXADataSource();
        driver.setUrl(server.url());
        driver.setUser(server.user());
        DataSource dataSource = dataSource();
        TableFence fence = new TableFence(dataSource, new Schema("ha_", Schema.Mode.CHECK), "desk", null);
        XAConnection global = driver.getXAConnection();
        Connection connection = global.getConnection();
        connection.setAutoCommit(false);
        Xid id = new MysqlXid(new byte[] {1}, new byte[] {1}, 1);
        global.getXAResource().start(id, XAResource.TMNOFLAGS);
        TransactionSynchronizationManager.bindResource(dataSource, new ConnectionHolder(connection));
        TransactionSynchronizationManager.setActualTransactionActive(true);
        try {
            fence.pass("desk", 7);

            assertThat(new JdbcTemplate(dataSource).queryForObject("SELECT epoch FROM ha_fence", Long.class))
                    .isEqualTo(7);
        } finally {
            TransactionSynchronizationManager.clear();
            TransactionSynchronizationManager.unbindResource(dataSource);
            global.getXAResource().end(id, XAResource.TMSUCCESS);
            global.getXAResource().rollback(id);
            global.close();
        }
    }
}
