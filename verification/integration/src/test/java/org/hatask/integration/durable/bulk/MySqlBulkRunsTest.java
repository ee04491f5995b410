package org.hatask.integration.durable.bulk;

import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.test.HaTestCluster;

@NeedsDatabase(DatabaseKind.MYSQL)
class MySqlBulkRunsTest extends MarkedBulkRunsTest {

    MySqlBulkRunsTest(HaTestCluster cluster, DatabaseServer database) {
        super(cluster, database.url(), database.user());
    }
}
