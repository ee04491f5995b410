package org.hatask.internal.durable;

import java.time.Clock;
import org.hatask.spi.TaskStore;
import org.hatask.test.FlowControlConformanceTest;

class MemoryFlowControlTest extends FlowControlConformanceTest {

    private final TaskStore store = new MemoryTaskStore(Clock.systemUTC(), 1_000_000);

    @Override
    protected TaskStore newStore() {
        return store;
    }

    @Override
    protected TaskStore sameStore() {
        return store;
    }
}
