package org.hatask.internal.zookeeper.tasks;

import org.hatask.internal.durable.BuiltInStoreConformanceTest;
import org.hatask.spi.TaskStore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

class ZooKeeperTaskStoreConformanceTest extends BuiltInStoreConformanceTest {

    private static TaskStoreFixture fixture;

    @BeforeAll
    static void startServer() throws Exception {
        fixture = new TaskStoreFixture();
    }

    @AfterAll
    static void stopServer() throws Exception {
        fixture.close();
    }

    @Override
    protected TaskStore newStore() {
        try {
            fixture.reset();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
        return sameStore();
    }

    @Override
    protected TaskStore sameStore() {
        return fixture.storeWithLongTimeout();
    }
}
