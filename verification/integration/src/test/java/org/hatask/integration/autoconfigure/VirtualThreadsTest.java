package org.hatask.integration.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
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
    void localRemoteAndDurableAttemptsMoveToVirtualThreadsAndInheritNothing(HaTestCluster cluster) {
        Desk desk = cluster.node("n1").bean(Desk.class);
        USER.set("ann");
        try {
            for (Supplier<String> call : List.<Supplier<String>>of(
                    desk::direct,
                    () -> desk.later().join(),
                    () -> desk.durable().join())) {
                assertThat(call.get()).isEqualTo("virtual false, user null");
                // A call on a platform thread ends the row, so the calls of both nodes use virtual threads in the end.
                for (int inARow = 0; inARow < 4; ) {
                    String thread = call.get();
                    assertThat(thread).endsWith(", user null");
                    inARow = thread.startsWith("virtual true") ? inARow + 1 : 0;
                }
            }
        } finally {
            USER.remove();
        }
    }
}
