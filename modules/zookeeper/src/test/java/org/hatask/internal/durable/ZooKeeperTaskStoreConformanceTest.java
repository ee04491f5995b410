package org.hatask.internal.durable;

import org.hatask.internal.zookeeper.tasks.StoreScene;
import org.hatask.spi.TaskStore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

class ZooKeeperTaskStoreConformanceTest extends TaskStoreConformanceTest {

    private static StoreScene scene;

    @BeforeAll
    static void startServer() throws Exception {
        scene = new StoreScene();
    }

    @AfterAll
    static void stopServer() throws Exception {
        scene.close();
    }

    @Override
    TaskStore newStore() {
        try {
            scene.empty();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
        return sameStore();
    }

    @Override
    TaskStore sameStore() {
        return scene.patientStore();
    }
}
