package org.hatask.internal.jdbc;

import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;

@NeedsDatabase(DatabaseKind.MARIADB)
@Proof
class MariaDbConnectionsTest extends ServerConnectionsConformanceTest {

    MariaDbConnectionsTest(DatabaseServer server) {
        super(server);
    }

    @Override
    String[] createLimitedUser(String name) {
        return new String[] {"CREATE USER " + name + " WITH MAX_USER_CONNECTIONS 1", "GRANT SELECT ON *.* TO " + name};
    }
}
