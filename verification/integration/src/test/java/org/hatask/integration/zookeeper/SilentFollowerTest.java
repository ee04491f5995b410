package org.hatask.integration.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.integration.TestNodes;
import org.hatask.support.Proof;
import org.hatask.support.process.FreePorts;
import org.hatask.support.zookeeper.ZooKeeperProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** Tests the session timeout that the deployment guide recommends, with three ZooKeeper processes and their usual tick. */
@Proof
@EnabledOnOs(OS.LINUX)
@Timeout(300)
class SilentFollowerTest {

    private static final Duration SESSION = Duration.ofSeconds(30);
    private static final Duration TICK = Duration.ofSeconds(2);

    private final List<ZooKeeperProcess> servers = new ArrayList<>();

    static class Desk {
        static final Semaphore started = new Semaphore(0);
        static final Semaphore mayReturn = new Semaphore(0);

        @HaTask(role = Role.MASTER)
        public CompletableFuture<Long> settle() throws InterruptedException {
            started.release();
            mayReturn.acquire();
            return CompletableFuture.completedFuture(
                    TaskContext.current().epoch().orElseThrow());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(Desk.class)
    static class Application {}

    @BeforeEach
    void configureServers(@TempDir Path directory) throws Exception {
        List<Integer> ports = FreePorts.several(9);
        List<String> settings = new ArrayList<>(List.of("initLimit=10", "syncLimit=5"));
        for (int i = 0; i < 3; i++) {
            settings.add("server." + (i + 1) + "=127.0.0.1:" + ports.get(3 + i) + ":" + ports.get(6 + i));
        }
        for (int i = 0; i < 3; i++) {
            String id = Integer.toString(i + 1);
            servers.add(new ZooKeeperProcess("zk" + id, directory, ports.get(i), TICK, settings, jvm -> jvm));
            Files.writeString(directory.resolve("zk" + id).resolve("myid"), id);
        }
    }

    @AfterEach
    void stopServers() {
        servers.forEach(ZooKeeperProcess::close);
    }

    @Test
    void aLongMasterCallSurvivesWhenTheServerOfItsNodeGoesSilent() throws Exception {
        // The first two servers elect the one with the larger id.
        // The third starts late, so the node connects to the first.
        ZooKeeperProcess follower = servers.get(0);
        ZooKeeperProcess otherFollower = servers.get(2);
        follower.process().start();
        servers.get(1).startAndAwait();
        try (ConfigurableApplicationContext node = TestNodes.application(Application.class)
                .properties(
                        TestNodes.KEY,
                        "ha.zookeeper.connect-string=" + follower.connectString() + "," + otherFollower.connectString(),
                        "ha.coordination.session-timeout=" + SESSION)
                .run()) {
            Desk desk = node.getBean(Desk.class);
            CompletableFuture<Long> call = desk.settle();
            Desk.started.acquire();
            otherFollower.startAndAwait();

            follower.process().pause();

            await().during(SESSION).atMost(SESSION.multipliedBy(2)).until(() -> !call.isDone());
            Desk.mayReturn.release(2);
            assertThat(desk.settle().get()).as("the epoch").isEqualTo(call.get());
        }
    }
}
