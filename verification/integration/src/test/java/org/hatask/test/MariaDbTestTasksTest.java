package org.hatask.test;

import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.api.BeforeAll;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.transaction.annotation.Transactional;

/** Checks that the stopped clock and the reset also work in this database. */
@Proof
@NeedsDatabase(DatabaseKind.MARIADB)
@Transactional
class MariaDbTestTasksTest extends TestTasksContract {
    private static DatabaseServer database;

    @BeforeAll
    static void setDatabase(DatabaseServer server) {
        database = server;
    }

    @DynamicPropertySource
    static void useDatabase(DynamicPropertyRegistry properties) {
        properties.add("spring.datasource.url", database::url);
        properties.add("spring.datasource.username", database::user);
        properties.add("ha.jdbc.initialize-schema", () -> "always");
    }
}
