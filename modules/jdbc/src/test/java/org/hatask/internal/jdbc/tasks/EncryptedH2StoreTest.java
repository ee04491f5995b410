package org.hatask.internal.jdbc.tasks;

import javax.sql.DataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

class EncryptedH2StoreTest extends EncryptedStoreConformanceTest {

    @Override
    DataSource dataSource() {
        return new DriverManagerDataSource("jdbc:h2:mem:encrypted;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=10000", "sa", "");
    }
}
