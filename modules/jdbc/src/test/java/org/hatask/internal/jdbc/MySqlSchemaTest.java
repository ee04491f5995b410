package org.hatask.internal.jdbc;

import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;

@NeedsDatabase(DatabaseKind.MYSQL)
@Proof
class MySqlSchemaTest extends SchemaConformanceTest {

    MySqlSchemaTest(DatabaseServer server) {
        super(Database.MYSQL, newDatabase(server));
    }
}
