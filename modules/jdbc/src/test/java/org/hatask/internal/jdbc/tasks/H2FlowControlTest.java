package org.hatask.internal.jdbc.tasks;

import org.hatask.internal.jdbc.Database;
import org.hatask.support.Extended;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

@Extended
class H2FlowControlTest extends JdbcFlowControlConformanceTest {

    H2FlowControlTest() {
        super(
                Database.H2,
                new DriverManagerDataSource("jdbc:h2:mem:flow;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=10000", "sa", ""));
    }
}
