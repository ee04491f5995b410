package org.hatask.durable;

import javax.sql.DataSource;
import org.hatask.Proof;
import org.hatask.jdbc.DatabaseKind;
import org.hatask.jdbc.DatabaseServer;
import org.hatask.jdbc.NeedsDatabase;

@NeedsDatabase(DatabaseKind.POSTGRESQL)
@Proof
class EncryptedPostgreSqlStoreTest extends EncryptedStoreConformanceTest {

    private final DatabaseServer server;

    EncryptedPostgreSqlStoreTest(DatabaseServer server) {
        this.server = server;
    }

    @Override
    DataSource dataSource() {
        return server.dataSource("");
    }
}
