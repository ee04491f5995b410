package org.hatask.coordination.jdbc;

import static org.awaitility.Awaitility.await;

import org.hatask.coordination.StoreSession;
import org.hatask.jdbc.Database;
import org.hatask.jdbc.DatabaseKind;
import org.hatask.jdbc.DatabaseServer;
import org.hatask.jdbc.NeedsDatabase;
import org.hatask.jdbc.ReadOnlySessions;
import org.junit.jupiter.api.Test;

@NeedsDatabase(DatabaseKind.POSTGRESQL)
class PostgreSqlStoreTest extends DatabaseServerStoreTest {

    PostgreSqlStoreTest(DatabaseServer server) {
        super(server);
    }

    @Override
    Database database() {
        return Database.POSTGRESQL;
    }

    @Test
    void aConnectionThatTurnedReadOnlyIsReplaced() {
        ReadOnlySessions sessions = new ReadOnlySessions(dataSource());
        JdbcStore a = newStore("a", newPool(sessions));
        await().until(() -> a.session() != null);

        sessions.demoteOpenSessions();

        await().until(() -> {
            StoreSession session = a.session();
            return session != null
                    && session.createMissing(a.paths().persistent()).join().isDone();
        });
        close(a);
    }
}
