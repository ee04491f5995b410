package org.hatask;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.hatask.OnFailureTest.awaitHandled;
import static org.mockito.Mockito.spy;
import static org.mockito.Mockito.when;

import java.time.Clock;
import org.hatask.FailedTask.Reason;
import org.hatask.OnFailureTest.SoldOut;
import org.hatask.internal.durable.MemoryTaskStore;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.core.env.Environment;

/** Tests {@code onFailure} with task stores that lack features of the SQL store. */
@HaClusterTest(
        nodes = 0,
        classes = {OnFailureTest.Application.class, OnFailureWithoutSqlTest.Stores.class})
@Timeout(120)
class OnFailureWithoutSqlTest {

    static class Stores {

        @Bean
        @Primary
        TaskStore storeOfOneProcess(Environment environment) {
            TaskStore store = spy(new MemoryTaskStore(Clock.systemUTC(), 100_000));
            when(store.supportsFailureHandlers())
                    .thenReturn(!"without-handlers".equals(environment.getProperty("store")));
            when(store.supportsBatches()).thenReturn(false);
            return store;
        }
    }

    @BeforeEach
    void reset() {
        OnFailureTest.HANDLED.clear();
    }

    @Test
    void runsThatSpringFiresReachTheHandler(HaTestCluster cluster) {
        cluster.add("n1", "store=memory", "nightly=* * * * * *", "late=* * * * * *");

        assertThat(awaitHandled("nightly")).satisfies(failed -> {
            assertThat(failed.exception()).isInstanceOf(SoldOut.class);
            assertThat(failed.scheduledTime().getNano()).isZero();
            assertThat(failed.arguments()).isEmpty();
        });
        assertThat(awaitHandled("late").reason()).isEqualTo(Reason.TIMED_OUT);
    }

    @Test
    void aStoreWithoutSupportFailsStartup(HaTestCluster cluster) {
        assertThatThrownBy(() -> cluster.add("n1", "store=without-handlers"))
                .hasStackTraceContaining("has onFailure, but the task store")
                .hasStackTraceContaining("Set ha.task-store.type=jdbc, or remove onFailure");
        assertThatThrownBy(() -> cluster.add("n2", "store=without-handlers", "ha.durable.on-failure=alert"))
                .hasStackTraceContaining("ha.durable.on-failure is set, but the task store");
        assertThatThrownBy(() -> cluster.add("n3", "store=memory", "ha.tasks.slow.then=mail"))
                .hasStackTraceContaining("supports no batches");
    }
}
