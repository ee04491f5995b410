package org.hatask.internal.jdbc.tasks;

import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;

@NeedsDatabase(DatabaseKind.MARIADB)
class MariaDbRoundTripsTest extends MySqlRoundTripsTest {

    MariaDbRoundTripsTest(DatabaseServer server) {
        super(server);
    }
}
