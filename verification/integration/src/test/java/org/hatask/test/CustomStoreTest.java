package org.hatask.test;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Clock;
import java.util.concurrent.CompletableFuture;
import org.hatask.Delivery;
import org.hatask.EngineAlone;
import org.hatask.HaTask;
import org.hatask.internal.durable.MemoryTaskStore;
import org.hatask.internal.durable.model.TaskStore;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

@HaClusterTest(classes = CustomStoreTest.Application.class, nodes = 1)
class CustomStoreTest {

    static class Mails {

        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<String> send() {
            return CompletableFuture.completedFuture("sent");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    static class Application {

        @Bean
        TaskStore customStore() {
            return new MemoryTaskStore(Clock.systemUTC(), 100);
        }

        @Bean
        Mails mails() {
            return new Mails();
        }
    }

    @Test
    void anApplicationWithItsOwnStoreRunsDurableTasksInTheKit(HaTestCluster cluster) {
        assertThat(cluster.node("n1").bean(Mails.class).send())
                .succeedsWithin(HaTestCluster.TIMEOUT)
                .isEqualTo("sent");
    }
}
