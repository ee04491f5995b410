package org.hatask.internal.jdbc.coordination;

import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;

@NeedsDatabase(DatabaseKind.MYSQL)
@Proof
class MySqlStoreTest extends MariaDbStoreTest {

    MySqlStoreTest(DatabaseServer server) {
        super(server);
    }
}
