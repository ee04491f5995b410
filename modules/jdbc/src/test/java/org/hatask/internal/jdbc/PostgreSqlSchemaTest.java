package org.hatask.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.api.Test;

@NeedsDatabase(DatabaseKind.POSTGRESQL)
@Extended
class PostgreSqlSchemaTest extends SchemaConformanceTest {

    PostgreSqlSchemaTest(DatabaseServer server) {
        super(Database.POSTGRESQL, newDatabase(server));
    }

    @Test
    void aScriptGivesUpWhileATableIsBusyAndIsAppliedLater() throws Exception {
        start(true, 1);
        try (Connection busy = dataSource.getConnection()) {
            busy.setAutoCommit(false);
            busy.createStatement().execute("LOCK TABLE ha_fence");

            assertThatThrownBy(() -> start(true, 2)).hasMessageContaining("lock timeout");
        }

        start(true, 2);

        assertThat(versions()).containsExactly(1, 2);
    }
}
