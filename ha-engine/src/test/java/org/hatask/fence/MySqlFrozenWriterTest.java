package org.hatask.fence;

import org.hatask.jdbc.DatabaseKind;
import org.hatask.jdbc.DatabaseServer;
import org.hatask.jdbc.NeedsDatabase;

@NeedsDatabase(DatabaseKind.MYSQL)
class MySqlFrozenWriterTest extends MariaDbFrozenWriterTest {

    MySqlFrozenWriterTest(DatabaseServer server) {
        super(server);
    }
}
