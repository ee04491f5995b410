package org.hatask.internal.jdbc.tasks;

import javax.sql.DataSource;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;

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
