package org.hatask.internal.jdbc.tasks;

import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;

@NeedsDatabase(DatabaseKind.MYSQL)
@Proof
class MySqlBoundedWorkTest extends MariaDbBoundedWorkTest {

    MySqlBoundedWorkTest(DatabaseServer server) {
        super(server);
    }
}
