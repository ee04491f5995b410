package org.hatask.internal.jdbc.tasks;

import javax.sql.DataSource;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;

@NeedsDatabase(DatabaseKind.MYSQL)
class MySqlTaskStoreTest extends MariaDbTaskStoreTest {

    MySqlTaskStoreTest(DatabaseServer server) {
        super(server);
    }

    /** Uses the settings that the documentation recommends. */
    @Override
    DataSource dataSource() {
        return server.dataSource("rewriteBatchedStatements=true&sessionVariables=time_zone='-09:30'");
    }

    @Override
    String commit() {
        return "\u0001COMMIT"; // Not "READ COMMITTED".
    }
}
