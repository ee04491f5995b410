package org.hatask.internal.jdbc;

import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;

@NeedsDatabase(DatabaseKind.POSTGRESQL)
@Extended
class PostgreSqlSchemaTest extends SchemaConformanceTest {

    PostgreSqlSchemaTest(DatabaseServer server) {
        super(Database.POSTGRESQL, newDatabase(server));
    }
}
