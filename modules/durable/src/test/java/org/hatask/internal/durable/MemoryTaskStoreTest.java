package org.hatask.internal.durable;

import java.time.Clock;
import org.hatask.spi.TaskStore;

class MemoryTaskStoreTest extends BuiltInStoreConformanceTest {

    private TaskStore newest;

    @Override
    protected TaskStore newStore() {
        newest = new MemoryTaskStore(Clock.systemUTC(), 1_000_000);
        return newest;
    }

    @Override
    protected TaskStore sameStore() {
        return newest;
    }
}
