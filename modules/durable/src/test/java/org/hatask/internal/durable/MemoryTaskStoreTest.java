package org.hatask.internal.durable;

import java.time.Clock;
import org.hatask.spi.TaskStore;

class MemoryTaskStoreTest extends TaskStoreConformanceTest {

    private TaskStore newest;

    @Override
    TaskStore newStore() {
        newest = new MemoryTaskStore(Clock.systemUTC(), 1_000_000);
        return newest;
    }

    @Override
    TaskStore sameStore() {
        return newest;
    }
}
