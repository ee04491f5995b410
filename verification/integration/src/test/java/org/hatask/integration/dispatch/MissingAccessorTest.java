package org.hatask.integration.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.hatask.Delivery;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Role;
import org.hatask.Timing;
import org.hatask.integration.TestNodes;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.UnreadableGroup;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** Tests a cluster in which only some nodes have registered the tenant. */
@Timeout(180)
class MissingAccessorTest {

    private static final ScopedValue<String> TENANT = ScopedValue.newInstance();
    private static final Queue<String> SEEN = new ConcurrentLinkedQueue<>();

    static class Desk {

        @HaTask(role = Role.WORKER)
        public String tenant() {
            return TENANT.orElse("default");
        }

        @HaTask(name = "note", role = Role.WORKER, delivery = Delivery.DURABLE)
        public void note(String text) {
            SEEN.add(text + " of " + TENANT.orElse("default"));
        }

        @HaTask(name = "close", role = Role.WORKER, delivery = Delivery.DURABLE)
        public void close() {
            SEEN.add("then of " + TENANT.orElse("default"));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(Desk.class)
    static class Application {

        @Bean
        @ConditionalOnProperty("test.registers")
        static ScopedValue<String> tenant() {
            return TENANT;
        }
    }

    @Test
    void onlyANodeThatHasRegisteredTheTenantRunsItsTasks() throws Exception {
        try (TestNodes nodes = new TestNodes(Application.class).withTasksInH2()) {
            nodes.start("web", "test.registers=true");
            nodes.awaitAgreement();
            nodes.start("bare");
            nodes.awaitAgreement();
            Desk desk = nodes.bean("web", Desk.class);
            HaTasks tasks = nodes.bean("web", HaTasks.class);
            HaSchedules schedules = nodes.bean("web", HaSchedules.class);

            ScopedValue.where(TENANT, "ash").run(() -> {
                assertThatThrownBy(desk::tenant).hasMessageContainingAll("'tenant'", "on all nodes");
                desk.note("task");
                tasks.batch("close", () -> desk.note("child"));
                tasks.batch("close", () -> {});
                schedules.put("note", "daily", Timing.fixedRate(Duration.ofDays(1)), "run");
            });
            schedules.runNow("note", "daily", null);
            desk.note("task");

            assertThat(desk.tenant()).isEqualTo("default");
            await().atMost(TestNodes.TIMEOUT).untilAsserted(() -> {
                assertThat(nodes.bean("web", TaskStore.class).unreadableGroups())
                        .map(UnreadableGroup::task)
                        .contains("note", "close");
                assertThat(SEEN).containsExactly("task of default");
            });

            nodes.start("worker", "test.registers=true");
            nodes.awaitAgreement();

            for (int call = 0; call < 5; call++) {
                assertThat(ScopedValue.where(TENANT, "ash").call(desk::tenant)).isEqualTo("ash");
            }
            await().atMost(TestNodes.TIMEOUT)
                    .untilAsserted(() -> assertThat(SEEN)
                            .containsExactlyInAnyOrder(
                                    "task of default",
                                    "task of ash",
                                    "child of ash",
                                    "run of ash",
                                    "then of ash",
                                    "then of ash"));
        }
    }
}
