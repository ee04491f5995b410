package org.hatask.internal.jdbc;

import java.util.UUID;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

class H2SchemaTest extends SchemaConformanceTest {

    H2SchemaTest() {
        super(Database.H2, new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1"));
    }
}
