package org.hatask.internal.jdbc.tasks;

import org.junit.jupiter.api.Nested;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Tests the guarantees that concern tables, connections and transactions.
 *
 * <p>The tests are in {@link TaskTableConformanceTest}, {@link TaskTransactionConformanceTest}, {@link TaskRunConformanceTest},
 * {@link TaskConnectionConformanceTest} and {@link CorruptRowConformanceTest}. Each of these classes extends the one before it only so that
 * a database inherits all tests. Shared helpers belong in {@link JdbcTaskStoreFixture}.
 */
abstract class JdbcTaskStoreConformanceTest extends CorruptRowConformanceTest {

    @Nested
    class ScheduleTransactionTest extends ScheduleTransactionConformanceTest {

        @Override
        JdbcTemplate jdbc() {
            return jdbc;
        }
    }

    @Nested
    class ScheduleTableTest extends ScheduleTableConformanceTest {

        @Override
        JdbcTemplate jdbc() {
            return jdbc;
        }
    }
}
