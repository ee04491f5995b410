package org.hatask;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.Mockito.spy;
import static org.mockito.Mockito.when;

import java.time.Clock;
import org.hatask.internal.durable.MemoryTaskStore;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;

/** Tests that task stores without flow control refuse limits and priorities. */
@HaClusterTest(nodes = 0, classes = LimitsWithoutSqlTest.Application.class)
@Timeout(120)
class LimitsWithoutSqlTest {

    private static volatile boolean hasFlowControl;

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @Import(LimitedTasks.class)
    static class Application {

        @Bean
        @Primary
        TaskStore withoutFlowControl() {
            TaskStore store = spy(new MemoryTaskStore(Clock.systemUTC(), 1000));
            when(store.supportsFlowControl()).thenAnswer(call -> hasFlowControl);
            return store;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(LimitedTasks.class)
    static class WebApplication {}

    @Test
    void theZooKeeperStoreFailsStartup() throws Exception {
        try (TestNodes nodes = new TestNodes(WebApplication.class)) {
            assertThatThrownBy(() -> nodes.start("n1"))
                    .hasStackTraceContaining("ZooKeeperTaskStore supports no keys, priorities and limits")
                    .hasStackTraceContaining("ha.task-store.type=jdbc");
        }
    }

    @Test
    void aStoreWithoutFlowControlRejectsTheOptionsOfASubmission(HaTestCluster cluster) {
        hasFlowControl = true;
        HaTasks tasks = cluster.add("n1").bean(HaTasks.class);
        hasFlowControl = false;

        assertThatThrownBy(() -> tasks.prepare("flow.plain", "a").priority(1).submit())
                .hasMessageContaining("does not support priorities. Set ha.task-store.type=jdbc");
        assertThatThrownBy(() -> tasks.prepare("flow.plain", "a")
                        .idempotencyKey("k")
                        .replaceWaiting()
                        .submit())
                .hasMessageContaining("does not support replaceWaiting()");
    }
}
