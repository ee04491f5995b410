package org.hatask.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.hatask.Delivery.DURABLE;
import static org.hatask.TaskState.PENDING;
import static org.hatask.TaskState.SUCCEEDED;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.ImportHaTasks;
import org.hatask.Retry;
import org.hatask.TaskState;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.internal.actuator.endpoint.HaEndpoint;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.actuator.report.HaReport.Concern;
import org.hatask.internal.actuator.report.HaReport.MemberInfo;
import org.hatask.internal.actuator.report.HaReport.StatusLevel;
import org.hatask.support.Extended;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.annotation.DirtiesContext;

/** Checks the test kit, the status and the count with a client and its workers. */
@Timeout(120)
@Extended
class TwoApplicationsTest {

    public interface Renderer {

        @HaTask(name = "render.pdf", delivery = DURABLE, retry = @Retry(maxAttempts = 5))
        void pdf(long id);

        @HaTask(name = "render.preview", retry = @Retry)
        String preview(long id);
    }

    /** Is one release ahead of the workers. */
    public interface NewerRenderer {

        @HaTask(name = "render.pdf", delivery = DURABLE, retry = @Retry(maxAttempts = 5))
        void pdf(long id, String title);

        @HaTask(name = "render.preview", retry = @Retry)
        String preview(long id, int page);

        @HaTask(name = "render.sign", delivery = DURABLE, retry = @Retry)
        void sign(long id);
    }

    static class PdfRenderer implements Renderer {

        @Override
        public void pdf(long id) {}

        @Override
        public String preview(long id) {
            return "preview " + id;
        }

        @HaTask(name = "render.cleanUp", delivery = DURABLE)
        public void cleanUp() {}
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    static class Worker {

        @Bean
        PdfRenderer pdfRenderer() {
            return new PdfRenderer();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @ImportHaTasks(Renderer.class)
    static class Api {}

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @ImportHaTasks(NewerRenderer.class)
    static class NewerApi {}

    private static HaReport report(HaTestNode node) {
        return node.bean(HaEndpoint.class).report();
    }

    private static List<String> concerns(HaTestNode node) {
        return report(node).status().concerns().stream().map(Concern::text).toList();
    }

    @Nested
    @SpringBootTest(classes = Api.class, webEnvironment = SpringBootTest.WebEnvironment.NONE)
    @TasksInH2
    @AutoConfigureTestTasks
    @DirtiesContext
    class TheClientAlone {

        @Autowired
        private Renderer renderer;

        @Autowired
        private HaTasks tasks;

        @Test
        void theSubmissionsAreListedAndNeitherRunNorExpire(@Autowired TestTasks testTasks) {
            renderer.pdf(7);
            tasks.prepare(() -> renderer.pdf(8))
                    .timeToLive(Duration.ofMinutes(1))
                    .submit();
            testTasks.moveClock(Duration.ofHours(1));

            assertThat(testTasks.runDue()).isEmpty();
            assertThat(testTasks.submitted("render.pdf"))
                    .allMatch(task -> task.state() == PENDING)
                    .map(task -> task.arguments().getFirst())
                    .containsExactly(7L, 8L);
        }

        @Test
        void aCountHasEachRequestedStateAndRefusesAWrongName() {
            renderer.pdf(7);

            assertThat(tasks.count("render.pdf", Set.of(PENDING, SUCCEEDED)))
                    .isEqualTo(Map.of(PENDING, 1L, SUCCEEDED, 0L));
            assertThat(tasks.count("render.pdf", Set.of())).containsOnlyKeys(TaskState.values());
            for (String name : List.of("render.pfd", "render.preview")) {
                assertThatThrownBy(() -> tasks.count(name, Set.of()))
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageContainingAll(name, "[render.pdf]");
            }
        }
    }

    @Nested
    @HaClusterTest(
            nodes = 2,
            classes = Worker.class,
            clients = Api.class,
            properties = "spring.application.version=7",
            clientProperties = "spring.application.version=99")
    @TasksInH2
    class WithWorkers {

        @Test
        void theWorkersRunTheTasksOfTheClientAndNoNodeHasAConcern(HaTestCluster cluster) {
            HaTestNode client = cluster.node("c1");
            assertThat(cluster.workers()).map(HaTestNode::id).containsExactly("n1");
            assertThat(client.context().getEnvironment().getProperty("spring.application.version"))
                    .isEqualTo("99");
            assertThat(List.of(cluster.node("n1"), client))
                    .as("only the first node of an application creates the tables of its entities")
                    .map(node -> node.context().getEnvironment().getProperty("spring.jpa.hibernate.ddl-auto"))
                    .containsExactly("none", "update");

            assertThat(client.bean(Renderer.class).preview(3)).isEqualTo("preview 3");
            client.bean(Renderer.class).pdf(3);

            await().until(
                            () -> client.bean(HaTasks.class).count("render.pdf", Set.of(SUCCEEDED)),
                            Map.of(SUCCEEDED, 1L)::equals);
            assertThat(cluster.runsOf("render.pdf"))
                    .singleElement()
                    .matches(run -> !run.node().equals("c1"));
            for (String id : List.of("c1", "n1", "n2")) {
                HaReport report = report(cluster.node(id));
                assertThat(report.status().concerns()).isEmpty();
                assertThat(report.members())
                        .filteredOn(MemberInfo::client)
                        .map(member -> member.id() + " " + member.role())
                        .containsExactly("c1 CLIENT");
                assertThat(report.tasks()).isNotEmpty().allSatisfy(task -> {
                    assertThat(task.nodes()).containsExactly("n1", "n2");
                    assertThat(task.missingOn()).isEmpty();
                    // The console warns before a drain only if each other member is listed here.
                    assertThat(task.excludedOn()).containsOnlyKeys("c1");
                });
            }
        }
    }

    @Nested
    @HaClusterTest(
            nodes = 0,
            classes = Worker.class,
            clients = {Api.class, NewerApi.class})
    @TasksInH2
    class TheClientsStartFirst {

        @Test
        void theStatusNamesTheTasksThatNoNodeHas(HaTestCluster cluster) {
            HaTestNode api = cluster.node("c1");
            api.bean(Renderer.class).pdf(1);

            assertThat(report(api).status().level()).isEqualTo(StatusLevel.OK);
            assertThat(concerns(api))
                    .singleElement()
                    .asString()
                    .contains("No node has the tasks render.pdf, render.preview.");
            assertThat(cluster.runsOf("render.pdf")).isEmpty();

            cluster.add("n1");

            await().until(() -> cluster.runsOf("render.pdf").size() == 1);
            await().untilAsserted(() -> assertThat(concerns(api)).isEmpty());
            assertThat(concerns(cluster.node("n1"))).isEmpty();
            assertThat(report(cluster.node("c2")).status().level()).isEqualTo(StatusLevel.DEGRADED);
            assertThat(concerns(cluster.node("c2")))
                    .containsExactly("No node has the tasks render.preview (with this signature), render.sign");
        }
    }

    @HaClusterTest(nodes = 1, classes = Api.class)
    @TasksInH2
    static class ClientAsWorker {}

    @HaClusterTest(nodes = 0, clients = Worker.class)
    @TasksInH2
    static class WorkerAsClient {}

    @Test
    void anApplicationInTheWrongAttributeIsRefusedWithTheRemedy() {
        assertRefused(ClientAsWorker.class, "Node n1 is a client", "@HaClusterTest(clients)");
        assertRefused(WorkerAsClient.class, "Node c1 is no client", "component scan");
    }

    private static void assertRefused(Class<?> test, String... parts) {
        HaTestCluster cluster = new HaTestCluster(test);
        try {
            assertThatThrownBy(cluster::start).hasMessageContainingAll(parts);
        } finally {
            cluster.close();
        }
    }
}
