package org.hatask.integration.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.Delivery.DURABLE;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.withSettings;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.StoreInternals;
import org.hatask.internal.durable.DurableStore;
import org.hatask.internal.durable.model.CleanupBlocker;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.mockito.AdditionalAnswers;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.stereotype.Component;

@HaClusterTest(
        classes = CancellationBesideOldTransactionTest.Application.class,
        nodes = 1,
        properties = "ha.task-store.type=jdbc")
@Extended
class CancellationBesideOldTransactionTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final CompletableFuture<Void> STARTED = new CompletableFuture<>();
    private static final CompletableFuture<Void> INTERRUPTED = new CompletableFuture<>();

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @Import(Jobs.class)
    static class Application {

        /** Returns a store that reports a blocker, and whose scan of the claimed tasks shows no cancellation. */
        @Bean
        DurableStore haTaskStore() {
            DurableStore store = mock(
                    DurableStore.class,
                    withSettings().defaultAnswer(AdditionalAnswers.delegatesTo(StoreInternals.newStore())));
            doReturn(new CleanupBlocker("a report", Duration.ofHours(1), 1_000_000))
                    .when(store)
                    .checkCleanup();
            doReturn(List.of()).when(store).heldBy(any());
            doReturn(store).when(store).reserved();
            return store;
        }
    }

    @Component("jobs")
    static class Jobs {

        @HaTask(delivery = DURABLE)
        public void endless() {
            STARTED.complete(null);
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException e) {
                INTERRUPTED.complete(null);
            }
        }
    }

    @Test
    void aCancellationDoesNotWaitForTheNextScan(HaTestCluster cluster) {
        HaTasks tasks = cluster.node("n1").bean(HaTasks.class);
        String id = tasks.prepare("jobs.endless").submit().id();
        assertThat(STARTED).succeedsWithin(PATIENCE);

        tasks.cancel(id);

        assertThat(INTERRUPTED).succeedsWithin(PATIENCE);
    }
}
