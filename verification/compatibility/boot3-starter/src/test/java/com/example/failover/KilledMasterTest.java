package com.example.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.support.TestZooKeeper;
import org.hatask.support.process.FreePorts;
import org.hatask.support.process.JavaProcess;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;

/** Kills the process of a master that runs on the starter for Spring Boot 3.5. The second node is in this JVM. */
@Timeout(600)
class KilledMasterTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final String DOOMED = "doomed";
    private static final String STARTED = "The task has started on the master";

    @Test
    void theOtherNodeBecomesMasterAndRepeatsTheRunningCall(@TempDir Path directory) throws Exception {
        assertThat(SpringBootVersion.getVersion()).startsWith("3.5.");
        try (var zooKeeper = TestZooKeeper.start(/* tickMillis= */ 2000);
                var master = JavaProcess.mainClass(Node.class.getName())
                        .lightweight()
                        .arguments(settings(DOOMED, zooKeeper.getConnectString()))
                        .logFile(directory.resolve("master.log"))
                        .start()) {
            master.await("it is master", TIMEOUT, () -> master.log().contains(Node.ELECTED));
            try (var survivor = SpringApplication.run(Node.class, settings("survivor", zooKeeper.getConnectString()))) {
                HaCluster cluster = survivor.getBean(HaCluster.class);
                await().atMost(TIMEOUT).until(() -> cluster.master().isPresent());
                long firstEpoch = cluster.epoch().orElseThrow();
                CompletableFuture<String> call = survivor.getBean(Tasks.class).nameOfTheMaster();
                master.await("it runs the task", TIMEOUT, () -> master.log().contains(STARTED));

                master.kill();

                assertThat(call).succeedsWithin(TIMEOUT).isEqualTo("survivor");
                assertThat(cluster.epoch().orElseThrow()).isGreaterThan(firstEpoch);
            }
        }
    }

    private static String[] settings(String id, String zooKeeper) {
        return new String[] {
            "--spring.application.name=failover",
            "--server.address=127.0.0.1",
            "--server.port=0",
            "--ha.node.id=" + id,
            "--ha.node.host=127.0.0.1",
            "--ha.link.address=127.0.0.1",
            "--ha.link.port=" + FreePorts.one(),
            "--ha.security.key=dGhlIGNsdXN0ZXIga2V5IG9mIHRoaXMgb25lIHRlc3Q=",
            "--ha.zookeeper.connect-string=" + zooKeeper,
            // A slow machine must not depose the master before the kill.
            "--ha.coordination.session-timeout=30s"
        };
    }

    @EnableAutoConfiguration
    @Import(Tasks.class)
    static class Node {

        static final String ELECTED = "This node has become master";

        public static void main(String[] args) {
            HaCluster cluster = SpringApplication.run(Node.class, args).getBean(HaCluster.class);
            await().atMost(TIMEOUT).until(cluster::isMaster);
            System.out.println(ELECTED);
        }
    }

    static class Tasks {

        private final HaCluster cluster;

        Tasks(HaCluster cluster) {
            this.cluster = cluster;
        }

        @HaTask(role = Role.MASTER, timeout = "3m", retry = @Retry(maxAttempts = 5))
        public CompletableFuture<String> nameOfTheMaster() throws InterruptedException {
            String id = cluster.self().id();
            if (id.equals(DOOMED)) {
                System.out.println(STARTED);
                new CountDownLatch(1).await();
            }
            return CompletableFuture.completedFuture(id);
        }
    }
}
