package org.hatask.internal.jdbc.tasks;

import org.hatask.internal.jdbc.Database;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;

@NeedsDatabase(DatabaseKind.POSTGRESQL)
@Extended
class PostgreSqlBatchTest extends BatchConformanceTest {

    PostgreSqlBatchTest(DatabaseServer server) {
        super(Database.POSTGRESQL, server.dataSource(""));
    }
}
