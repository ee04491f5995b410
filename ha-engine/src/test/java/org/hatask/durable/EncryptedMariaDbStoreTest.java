package org.hatask.durable;

import javax.sql.DataSource;
import org.hatask.Proof;
import org.hatask.jdbc.DatabaseKind;
import org.hatask.jdbc.DatabaseServer;
import org.hatask.jdbc.NeedsDatabase;

@NeedsDatabase(DatabaseKind.MARIADB)
@Proof
class EncryptedMariaDbStoreTest extends EncryptedStoreConformanceTest {

    private final DatabaseServer server;

    EncryptedMariaDbStoreTest(DatabaseServer server) {
        this.server = server;
    }

    @Override
    DataSource dataSource() {
        return server.dataSource("");
    }
}
