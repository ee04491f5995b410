package org.hatask.internal.jdbc.fence;

import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;

@NeedsDatabase(DatabaseKind.MYSQL)
class MySqlFenceTest extends MariaDbFenceTest {

    MySqlFenceTest(DatabaseServer server) {
        super(server);
    }
}
