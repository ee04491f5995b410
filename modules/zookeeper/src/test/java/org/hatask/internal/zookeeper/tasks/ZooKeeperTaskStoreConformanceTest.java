package org.hatask.internal.zookeeper.tasks;

import org.hatask.internal.durable.BuiltInStoreConformanceTest;
import org.hatask.spi.TaskStore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

class ZooKeeperTaskStoreConformanceTest extends BuiltInStoreConformanceTest {

    private static TaskStoreFixture scene;

    @BeforeAll
    static void startServer() throws Exception {
        scene = new TaskStoreFixture();
    }

    @AfterAll
    static void stopServer() throws Exception {
        scene.close();
    }

    @Override
    protected TaskStore newStore() {
        try {
            scene.empty();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
        return sameStore();
    }

    @Override
    protected TaskStore sameStore() {
        return scene.patientStore();
    }
}
