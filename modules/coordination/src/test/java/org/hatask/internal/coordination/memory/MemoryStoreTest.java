package org.hatask.internal.coordination.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import org.hatask.internal.coordination.StoreConformanceTest;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.coordination.store.StoreWrite;
import org.junit.jupiter.api.Test;

class MemoryStoreTest extends StoreConformanceTest {

    private final MemoryServer server = new MemoryServer();

    @Override
    protected CoordinationStore newStore(String nodeId) {
        MemoryStore store = new MemoryStore("test", server);
        store.start();
        return store;
    }

    @Override
    protected void close(CoordinationStore store) {
        ((MemoryStore) store).close();
    }

    @Override
    protected void endSession(CoordinationStore store) {
        ((MemoryStore) store).endSession();
    }

    @Test
    void aDisconnectedStoreHasNoSessionUntilReconnected() throws Exception {
        MemoryStore a = (MemoryStore) connect("a");
        CoordinationStore b = connect("b");
        StoreSession former = session(a);
        String own = a.paths().members() + "/a";
        write(a, StoreWrite.createEphemeral(own, text("x")));

        a.disconnect();

        assertThat(former.hasValidLease()).isFalse();
        assertThat(read(b, own)).isNull();
        assertThat(onLoop(a, a::session)).isNull();
        a.reconnect();
        await().until(() -> a.session() != null);
        assertThat(session(a).id()).isNotEqualTo(former.id());
    }
}
