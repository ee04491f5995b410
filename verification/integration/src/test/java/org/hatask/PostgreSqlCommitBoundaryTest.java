package org.hatask;

import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;

@HaClusterTest(nodes = 0, classes = CommitApplication.class)
@NeedsDatabase(DatabaseKind.POSTGRESQL)
class PostgreSqlCommitBoundaryTest extends CommitBoundaryTest {

    PostgreSqlCommitBoundaryTest(HaTestCluster cluster, DatabaseServer database) {
        super(cluster, database.url(), database.user());
    }

    @Test
    void aLostPageIsRepeatedAlthoughTheDatabaseRejectsTheOutcome() {
        outside.execute("ALTER TABLE ha_task ADD CHECK (progress <> 'rejected progress')");

        assertRepeatsLostPage(2, () -> TaskContext.current().progress("rejected progress"));
    }
}
