package org.hatask.integration.durable.transaction;

import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;

@HaClusterTest(nodes = 0, classes = CommitApplication.class)
@NeedsDatabase(DatabaseKind.MARIADB)
class MariaDbCommitBoundaryTest extends MarkedCommitBoundaryTest {

    MariaDbCommitBoundaryTest(HaTestCluster cluster, DatabaseServer database) {
        super(cluster, database.url() + "?sessionVariables=innodb_snapshot_isolation=ON", database.user());
    }
}
