package org.hatask.integration.durable.transaction;

import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;

@HaClusterTest(nodes = 0, classes = CommitApplication.class)
@NeedsDatabase(DatabaseKind.MYSQL)
class MySqlCommitBoundaryTest extends MarkedCommitBoundaryTest {

    MySqlCommitBoundaryTest(HaTestCluster cluster, DatabaseServer database) {
        super(cluster, database.url(), database.user());
    }
}
