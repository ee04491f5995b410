package org.hatask.internal.jdbc.rows;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.jdbc.rows.Encryption.Mode;
import org.hatask.internal.jdbc.tasks.JdbcTaskStore;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Most clusters have a cluster key but no encryption, and must not pay for the values to which encrypted columns are bound. */
class UnusedEncryptionTest {

    private final AtomicInteger reads = new AtomicInteger();

    @ParameterizedTest
    @CsvSource({"OFF, 0", "ON, 1"})
    void onlyAnEncryptedRowIsReadForItsBoundValues(Mode mode, int furtherReads) {
        DataSource h2 = new DriverManagerDataSource("jdbc:h2:mem:unused" + mode + ";DB_CLOSE_DELAY=-1", "sa", "");
        DataSource counted = new DelegatingDataSource(h2) {
            @Override
            public Connection getConnection() throws SQLException {
                return (Connection) counting(Connection.class, super.getConnection());
            }
        };
        try (JdbcTaskStore store = new JdbcTaskStore(counted, settings(mode))) {
            store.afterPropertiesSet();
            TaskRecord task = TaskRecord.draft("t1", "mail", "[]", store.now(), "n1", null, Duration.ZERO, null, 1)
                    .toRecord();
            store.submit(List.of(task));
            reads.set(0);

            assertThat(store.find(List.of("t1"))).hasSize(1);

            assertThat(reads).hasValue(1 + furtherReads);
        }
    }

    @ParameterizedTest
    @CsvSource({"OFF, 0", "ON, 2"})
    void onlyAnEncryptingNodeBuildsBoundValuesForAWrite(Mode mode, int expected) {
        EncryptedColumns columns = new EncryptedColumns(settings(mode));
        AtomicInteger built = new AtomicInteger();

        for (String value : List.of("[]", "enc:escaped")) {
            columns.seal(() -> "row " + built.incrementAndGet(), "arguments", value);
        }

        assertThat(built).hasValue(expected);
    }

    private static JdbcStoreSettings settings(Mode mode) {
        Encryption encryption = new Encryption(mode, List.of(new byte[32]));
        return new JdbcStoreSettings(
                "ledger", "ha_", "shop", 1000, Duration.ofSeconds(30), Schema.Mode.CREATE, encryption, false);
    }

    /** Counts the reads of one column that is both in the record and among the bound values. */
    private Object counting(Class<?> type, Object target) {
        return Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {type}, (_, method, arguments) -> {
            if (method.getName().equals("getString") && arguments[0].equals("failure_of")) {
                reads.incrementAndGet();
            }
            Object result;
            try {
                result = method.invoke(target, arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
            return result instanceof PreparedStatement || result instanceof ResultSet
                    ? counting(method.getReturnType(), result)
                    : result;
        });
    }
}
