package org.hatask.internal.jdbc.fence;

import java.sql.Connection;
import javax.sql.DataSource;
import org.hatask.internal.jdbc.Database;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;

@NeedsDatabase(DatabaseKind.POSTGRESQL)
@Extended
class PostgreSqlFenceTest extends FenceConformanceTest {

    private final DatabaseServer server;

    PostgreSqlFenceTest(DatabaseServer server) {
        this.server = server;
    }

    @Override
    DataSource dataSource() {
        return server.dataSource("");
    }

    @Override
    Database database() {
        return Database.POSTGRESQL;
    }

    @Override
    boolean refusesTheOneThatWaited(int isolation) {
        return isolation != Connection.TRANSACTION_READ_COMMITTED;
    }

    @Override
    String afterAReadBefore(int isolation) {
        return isolation == Connection.TRANSACTION_READ_COMMITTED ? "fresh" : "refused";
    }
}
