package org.hatask.internal.jdbc.coordination;

import javax.sql.DataSource;
import org.hatask.internal.jdbc.Database;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

class H2StoreTest extends JdbcStoreConformanceTest {

    @Override
    Database database() {
        return Database.H2;
    }

    @Override
    DataSource dataSource() {
        return new DriverManagerDataSource(
                "jdbc:h2:mem:coordination;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=10000;TIME ZONE=Asia/Tokyo", "sa", "");
    }
}
