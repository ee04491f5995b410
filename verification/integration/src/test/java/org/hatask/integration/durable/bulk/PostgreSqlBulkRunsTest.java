package org.hatask.integration.durable.bulk;

import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.test.HaTestCluster;

@Extended
@NeedsDatabase(DatabaseKind.POSTGRESQL)
class PostgreSqlBulkRunsTest extends BulkRunsTest {

    PostgreSqlBulkRunsTest(HaTestCluster cluster, DatabaseServer database) {
        super(cluster, database.url(), database.user());
    }
}
