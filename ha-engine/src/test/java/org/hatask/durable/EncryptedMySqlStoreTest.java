package org.hatask.durable;

import javax.sql.DataSource;
import org.hatask.Proof;
import org.hatask.jdbc.DatabaseKind;
import org.hatask.jdbc.DatabaseServer;
import org.hatask.jdbc.NeedsDatabase;

@NeedsDatabase(DatabaseKind.MYSQL)
@Proof
class EncryptedMySqlStoreTest extends EncryptedStoreConformanceTest {

    private final DatabaseServer server;

    EncryptedMySqlStoreTest(DatabaseServer server) {
        this.server = server;
    }

    @Override
    DataSource dataSource() {
        return server.dataSource("");
    }
}
