package org.hatask.internal.jdbc.tasks;

import org.hatask.internal.jdbc.Database;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;

@NeedsDatabase(DatabaseKind.MYSQL)
@Proof
class MySqlBatchTest extends BatchConformanceTest {

    MySqlBatchTest(DatabaseServer server) {
        super(Database.MYSQL, server.dataSource(""));
    }
}
