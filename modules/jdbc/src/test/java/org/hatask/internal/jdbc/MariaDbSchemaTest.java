package org.hatask.internal.jdbc;

import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;

@NeedsDatabase(DatabaseKind.MARIADB)
@Extended
class MariaDbSchemaTest extends SchemaConformanceTest {

    MariaDbSchemaTest(DatabaseServer server) {
        super(Database.MYSQL, newDatabase(server));
    }
}
