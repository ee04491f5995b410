package org.hatask.internal.jdbc.tasks;

import org.hatask.internal.jdbc.Database;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

class H2BatchTest extends BatchConformanceTest {

    H2BatchTest() {
        super(
                Database.H2,
                new DriverManagerDataSource("jdbc:h2:mem:batches;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=10000", "sa", ""));
    }
}
