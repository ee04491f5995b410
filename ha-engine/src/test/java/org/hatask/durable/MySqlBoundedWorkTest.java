package org.hatask.durable;

import org.hatask.jdbc.DatabaseKind;
import org.hatask.jdbc.DatabaseServer;
import org.hatask.jdbc.NeedsDatabase;

@NeedsDatabase(DatabaseKind.MYSQL)
class MySqlBoundedWorkTest extends MariaDbBoundedWorkTest {

    MySqlBoundedWorkTest(DatabaseServer server) {
        super(server);
    }
}
