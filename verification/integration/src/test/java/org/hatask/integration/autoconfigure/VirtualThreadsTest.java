package org.hatask.integration.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.stereotype.Component;

/** Checks that attempts run on virtual threads if the application enables them. */
@HaClusterTest(
        nodes = 2,
        classes = {EngineAlone.Application.class, VirtualThreadsTest.Desk.class},
        properties = {"spring.threads.virtual.enabled=true", "ha.dispatch.balance=round-robin"})
@Timeout(120)
@TasksInH2
class VirtualThreadsTest {

    private static final InheritableThreadLocal<String> USER = new InheritableThreadLocal<>();

    @Component("desk")
    static class Desk {

        @HaTask
        public String direct() {
            return "virtual " + Thread.currentThread().isVirtual() + ", user " + USER.get();
        }

        @HaTask
        public CompletableFuture<String> later() {
            return CompletableFuture.completedFuture(direct());
        }

        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<String> durable() {
            return later();
        }
    }

    @Test
    void localRemoteAndDurableAttemptsUseVirtualThreadsThatInheritNothing(HaTestCluster cluster) {
        String expected = "virtual true, user null";
        Desk desk = cluster.node("n1").bean(Desk.class);
        USER.set("ann");
        try {
            for (int i = 0; i < 4; i++) {
                assertThat(desk.direct()).isEqualTo(expected);
                assertThat(desk.later().join()).isEqualTo(expected);
                assertThat(desk.durable().join()).isEqualTo(expected);
            }
        } finally {
            USER.remove();
        }
    }
}
