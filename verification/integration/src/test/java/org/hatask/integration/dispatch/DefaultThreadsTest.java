package org.hatask.integration.dispatch;

import static org.awaitility.Awaitility.await;

import java.util.concurrent.Semaphore;
import org.hatask.Balance;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.integration.EngineAlone;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import reactor.core.publisher.Mono;

/** Shows how many direct calls a node runs at a time without {@code ha.executor.threads}. */
@HaClusterTest(classes = DefaultThreadsTest.Application.class, nodes = 2)
class DefaultThreadsTest {

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @Import(Api.class)
    static class Application {}

    static class Api {

        private final Semaphore responses = new Semaphore(0);

        @HaTask(role = Role.MASTER)
        public Mono<Void> onMaster() {
            return awaitResponse();
        }

        @HaTask(balance = Balance.LOCAL_FIRST)
        public Mono<Void> localFirst() {
            return awaitResponse();
        }

        private Mono<Void> awaitResponse() {
            responses.acquireUninterruptibly();
            return Mono.empty();
        }

        public int running() {
            return responses.getQueueLength();
        }

        public void respond() {
            responses.release(running());
        }
    }

    private Api master;
    private Api worker;

    @BeforeEach
    void findBeans(HaTestCluster cluster) {
        master = cluster.master().bean(Api.class);
        worker = cluster.workers().get(0).bean(Api.class);
    }

    @AfterEach
    void finishCalls() {
        master.respond();
        worker.respond();
        await().until(() -> master.running() + worker.running() == 0);
    }

    @Test
    void aNodeRunsAsManyRemoteCallsAsTomcatHasRequestThreads() {
        for (int i = 0; i < 200; i++) {
            worker.onMaster().subscribe();
        }

        await().until(() -> master.running() == 200);
    }

    @Test
    void localFirstUsesAnotherNodeFromTheBusyThresholdOn() {
        int threshold = Math.max(16, 8 * Runtime.getRuntime().availableProcessors());

        for (int i = 0; i < threshold; i++) {
            worker.localFirst().subscribe();
        }
        await().until(() -> worker.running() == threshold);

        worker.localFirst().subscribe();

        await().until(() -> master.running() == 1);
    }
}
