package org.hatask.integration.durable;

import org.hatask.integration.durable.flow.PostgreSqlLimitedTasksTest;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;

@HaClusterTest(
        nodes = 0,
        classes = {PostgreSqlLimitedTasksTest.Application.class, PlaceInQueueTest.Jobs.class},
        properties = PlaceInQueueTest.SHORT_DRAIN)
@NeedsDatabase(DatabaseKind.MYSQL)
@Extended
class MySqlPlaceInQueueTest extends PlaceInQueueTest {

    MySqlPlaceInQueueTest(HaTestCluster cluster, DatabaseServer database) {
        super(cluster, database);
    }
}
