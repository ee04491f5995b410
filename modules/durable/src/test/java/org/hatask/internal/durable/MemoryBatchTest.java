package org.hatask.internal.durable;

import java.time.Clock;
import org.hatask.spi.TaskStore;
import org.hatask.test.BatchConformanceTest;

class MemoryBatchTest extends BatchConformanceTest {

    @Override
    protected TaskStore newStore() {
        return new MemoryTaskStore(Clock.systemUTC(), 1_000_000);
    }
}
