package org.hatask.internal.jdbc.rows;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.time.Duration;
import org.hatask.TaskStoreException;
import org.hatask.internal.jdbc.Database;
import org.hatask.spi.StoreUnavailableException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SqlErrorsTest {

    private final SqlErrors errors = new SqlErrors(
            new JdbcStoreSettings("ledger", "ha_", "shop", 1000, Duration.ofSeconds(10), false, Encryption.NONE));

    @ParameterizedTest
    @CsvSource({
        "HY000, 1290", // MariaDB, MySQL: --read-only
        "25006, 0", // PostgreSQL: read-only transaction
        "HY000, 1114", // table is full
        "HY000, 1205", // lock wait timeout
        "55P03, 0", // lock not available
        "57P01, 0", // admin shutdown
        "53300, 0", // too many connections
        "08006, 0",
        "40001, 1213",
        "XX000, 0",
        "42P01, 0", // a table is missing, in a migration perhaps
        "42501, 0" // a privilege was revoked
    })
    void temporaryErrorsAreRetryable(String state, int code) {
        assertThat(errors.translate(new SQLException("no", state, code), Database.MYSQL))
                .isInstanceOf(StoreUnavailableException.class)
                .hasMessageContaining("ledger");
    }

    @ParameterizedTest
    @CsvSource({"40P01, deadlock detected", "25P02, current transaction is aborted"})
    void aRollbackIsReportedAsHavingNoEffect(String state, String message) {
        assertThat(errors.translate(new SQLException(message, state), Database.POSTGRESQL))
                .isInstanceOf(StoreUnavailableException.class)
                .hasMessageContaining(message)
                .hasMessageContaining("Nothing was changed");
    }

    @ParameterizedTest
    @CsvSource({"22001, 1406", "22021, 0", "23505, 0", "23000, 1062", "08S01, 1153"})
    void rejectedValuesAreAPermanentError(String state, int code) {
        assertThat(errors.translate(new SQLException("no", state, code), Database.MYSQL))
                .isExactlyInstanceOf(TaskStoreException.class)
                .hasMessageContaining("ledger");
    }
}
