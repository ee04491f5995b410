package org.hatask.internal.jdbc.coordination;

import org.hatask.internal.jdbc.Database;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;

@NeedsDatabase(DatabaseKind.MARIADB)
@Extended
class MariaDbStoreTest extends DatabaseServerStoreTest {

    MariaDbStoreTest(DatabaseServer server) {
        super(server);
    }

    @Override
    Database database() {
        return Database.MYSQL;
    }
}
