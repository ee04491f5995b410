package org.hatask.integration.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.springframework.test.util.ReflectionTestUtils.invokeMethod;

import java.lang.invoke.MethodHandles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.hatask.HaSchedule;
import org.hatask.HaSchedules;
import org.hatask.HaTasks;
import org.hatask.Timing;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TaskOperator;
import org.hatask.integration.TasksInH2;
import org.hatask.integration.TestNodes;
import org.hatask.support.Extended;
import org.hatask.support.GuideCode;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/** Runs the code of the section "Keep the name" in {@code docs/guides/change-a-task.md}. */
@TasksInH2
@HaClusterTest(nodes = 0, classes = RenameGuideTest.Application.class)
@Timeout(300)
@Extended
class RenameGuideTest {

    private static final String OLD_NAME = "billing.mail";
    private static final String NEW_NAME = "invoices.send";
    private static final Timing YEARLY = Timing.fixedRate(Duration.ofDays(365));

    /** Each class is the bean in one version of the application. The placeholders stand for the samples of the guide. */
    private static final String VERSIONS = """
            class BeforeRename {
                @HaTask(delivery = Delivery.DURABLE)
                public void mail(long invoice) { … }
            }
            class WithOldName { %1$s }
            class WithNewName {
                @HaTask(delivery = Delivery.DURABLE)
                public void send(long invoice) { … }
            }
            class WithBothNames { %1$s %2$s }
            """;

    static final List<Long> SENT = new CopyOnWriteArrayList<>();

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    static class Application {

        @Bean
        static BeanFactoryPostProcessor version(Environment environment) throws ClassNotFoundException {
            String version = environment.getRequiredProperty("bean.version");
            Class<?> type = Class.forName(Application.class.getPackageName() + "." + version);
            String name = version.equals("BeforeRename") ? "billing" : "invoices";
            return beans -> ((BeanDefinitionRegistry) beans).registerBeanDefinition(name, new RootBeanDefinition(type));
        }
    }

    @BeforeAll
    static void compile(@TempDir Path folder) throws Exception {
        GuideCode guide = new GuideCode("docs/guides/change-a-task.md");
        String code = VERSIONS.formatted(guide.sampleWith("void send("), guide.sampleWith("void sendStored("));
        GuideCode.compile(code.replace("…", "RenameGuideTest.SENT.add(invoice);"), MethodHandles.lookup(), folder);
    }

    @BeforeEach
    void reset() {
        SENT.clear();
    }

    @Test
    void theOldNameKeepsTasksAndSchedulesInARolloutAndARollback(HaTestCluster cluster) {
        HaTestNode before = cluster.add("before", "bean.version=BeforeRename");
        TaskOperator.at(before).pause(OLD_NAME);
        invokeMethod(before.context().getBean("billing"), "mail", 1L);
        List.of("ann", "bob").forEach(id -> before.bean(HaSchedules.class).put(OLD_NAME, id, YEARLY, 0L));

        HaTestNode renamed = replace(cluster, "before", "WithOldName");
        TaskOperator.at(renamed).resume(OLD_NAME);
        awaitSent(1L);
        assertThat(renamed.bean(HaSchedules.class).remove(OLD_NAME, "ann")).isTrue();
        TaskOperator.at(renamed).pause(OLD_NAME);
        invokeMethod(renamed.context().getBean("invoices"), "send", 2L);
        renamed.bean(HaSchedules.class).put(OLD_NAME, "eve", YEARLY, 0L);

        HaTestNode rolledBack = replace(cluster, "WithOldName", "BeforeRename");
        assertThat(SENT).containsExactly(1L);
        TaskOperator.at(rolledBack).resume(OLD_NAME);
        awaitSent(1L, 2L);
        HaSchedules schedules = rolledBack.bean(HaSchedules.class);
        assertThat(schedules.remove(OLD_NAME, "eve")).isTrue();
        assertThat(schedules.list(null, 10)).extracting(HaSchedule::id).containsExactly("bob");
    }

    @Test
    void aSecondMethodFinishesTheWorkThatIsStoredUnderTheNewName(HaTestCluster cluster) {
        HaTestNode before = cluster.add("before", "bean.version=BeforeRename");
        TaskOperator.at(before).pause(OLD_NAME);
        before.bean(HaTasks.class).prepare(OLD_NAME, 1L).idempotencyKey("same").submit();
        HaTestNode careless = replace(cluster, "before", "WithNewName");
        TaskOperator.at(careless).pause(NEW_NAME);
        careless.bean(HaTasks.class)
                .prepare(NEW_NAME, 2L)
                .idempotencyKey("same")
                .submit();
        careless.bean(HaSchedules.class).put(NEW_NAME, "ann", YEARLY, 3L);

        HaTestNode repaired = replace(cluster, "WithNewName", "WithBothNames");
        List.of(OLD_NAME, NEW_NAME).forEach(TaskOperator.at(repaired)::resume);
        TaskOperator.at(repaired).command("schedules", "run", "task=" + NEW_NAME, "id=ann");

        awaitSent(1L, 2L, 3L);
        assertThat(repaired.bean(HaSchedules.class).remove(NEW_NAME, "ann")).isTrue();
    }

    /** Starts a node whose id is its version, and then stops the given node. */
    private static HaTestNode replace(HaTestCluster cluster, String node, String version) {
        HaTestNode next = cluster.add(version, "bean.version=" + version);
        cluster.stop(node);
        return next;
    }

    private static void awaitSent(Long... invoices) {
        await().atMost(TestNodes.TIMEOUT).untilAsserted(() -> assertThat(SENT).containsExactlyInAnyOrder(invoices));
    }
}
