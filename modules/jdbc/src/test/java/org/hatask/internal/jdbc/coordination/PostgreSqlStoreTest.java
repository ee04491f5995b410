package org.hatask.internal.jdbc.coordination;

import static org.awaitility.Awaitility.await;

import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.jdbc.Database;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.support.jdbc.ReadOnlySessions;
import org.junit.jupiter.api.Test;

@NeedsDatabase(DatabaseKind.POSTGRESQL)
@Extended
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
        JdbcCoordinationStore a = newStore("a", newPool(sessions));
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
