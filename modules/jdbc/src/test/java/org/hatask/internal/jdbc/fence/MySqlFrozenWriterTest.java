package org.hatask.internal.jdbc.fence;

import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;

@NeedsDatabase(DatabaseKind.MYSQL)
@Proof
class MySqlFrozenWriterTest extends MariaDbFrozenWriterTest {

    MySqlFrozenWriterTest(DatabaseServer server) {
        super(server);
    }
}
