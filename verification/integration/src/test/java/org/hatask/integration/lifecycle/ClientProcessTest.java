package org.hatask.integration.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.render.api.RenderApi;
import com.example.render.shared.Cover;
import com.example.render.shared.Renderer;
import com.example.render.worker.RenderWorker;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.apache.curator.test.TestingServer;
import org.awaitility.core.ThrowingRunnable;
import org.hatask.DurableTask;
import org.hatask.HaCluster;
import org.hatask.HaNode;
import org.hatask.HaSchedule;
import org.hatask.HaSchedules;
import org.hatask.HaTasks;
import org.hatask.TaskState;
import org.hatask.TaskSubmission;
import org.hatask.Timing;
import org.hatask.integration.EndpointClient;
import org.hatask.integration.TestNodes;
import org.hatask.support.Proof;
import org.hatask.support.TestZooKeeper;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.support.process.JavaProcess;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Tests an API that imports the tasks of a worker application. The API runs in this process, and outlives three workers
 * in processes of their own. A process starts slowly, so the steps share one scenario.
 */
@Proof
@NeedsDatabase(DatabaseKind.POSTGRESQL)
@ExtendWith(OutputCaptureExtension.class)
class ClientProcessTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** Longer than the interval at which a worker lets tasks expire, deletes tasks and ends schedules. */
    private static final Duration MAINTENANCE_ROUND = Duration.ofSeconds(7);

    private static final Duration DAY = Duration.ofDays(1);
    private static final String SCHEMA = "client_process";

    /** The classes in which the worker's first release differs from the API. */
    @TempDir
    static Path firstRelease;

    @TempDir
    Path directory;

    private final DatabaseServer database;
    private final JdbcTemplate jdbc;
    private final List<String> properties = new ArrayList<>();
    private final Map<String, JavaProcess> workers = new HashMap<>();
    private @Nullable TestingServer zooKeeper;
    private ConfigurableApplicationContext api;
    private Renderer renderer;
    private HaTasks tasks;

    ClientProcessTest(DatabaseServer database) {
        this.database = database;
        this.jdbc = new JdbcTemplate(database.dataSource("currentSchema=" + SCHEMA));
    }

    @BeforeAll
    static void compileTheFirstRelease() throws IOException {
        Path source = Files.writeString(
                firstRelease.resolve("Cover.java"),
                "package com.example.render.shared; public record Cover(String title) {}");
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-d", firstRelease.toString(), source.toString()))
                .isZero();
    }

    @BeforeEach
    void createTheSchema() {
        jdbc.execute("CREATE SCHEMA " + SCHEMA);
        jdbc.execute("CREATE TABLE effect (id SERIAL, task TEXT, text TEXT)");
        properties.addAll(List.of(
                "spring.autoconfigure.exclude=org.springframework.boot.autoconfigure.orm.jpa.HibernateJpaAutoConfiguration",
                "spring.datasource.url=" + database.url() + "?currentSchema=" + SCHEMA,
                "spring.datasource.username=" + database.user(),
                "server.address=127.0.0.1",
                "ha.cluster=render",
                "ha.jdbc.initialize-schema=always",
                "ha.link.port=0",
                TestNodes.KEY,
                TestNodes.LONG_CONNECT_TIMEOUT,
                // A slow machine must not cost a living node its session or its claims.
                "ha.coordination.session-timeout=15s"));
    }

    @AfterEach
    void stop() throws IOException {
        workers.values().forEach(JavaProcess::close);
        if (api != null) {
            api.close();
        }
        if (zooKeeper != null) {
            zooKeeper.close();
        }
        jdbc.execute("DROP SCHEMA " + SCHEMA + " CASCADE");
    }

    @Test
    void anApiOutlivesItsWorkersOnZooKeeper(CapturedOutput log) throws Exception {
        zooKeeper = TestZooKeeper.start(200);
        properties.addAll(List.of(
                "ha.zookeeper.connect-string=" + zooKeeper.getConnectString(),
                "ha.zookeeper.tick-time=200ms",
                "ha.task-store.type=jdbc"));
        runTheScenario(log);
    }

    @Test
    void anApiOutlivesItsWorkersOnADatabase(CapturedOutput log) throws Exception {
        properties.add("ha.coordination.type=jdbc");
        runTheScenario(log);
    }

    private void runTheScenario(CapturedOutput log) throws Exception {
        startApi();
        theTasksOfAnApiThatStartsFirstRunWhenWorkersJoin();
        theOptionsOfASubmissionWork();
        aCallOfAllNodesReachesEachWorkerWithoutAWarning(log);
        String survivor = aDirectCallSurvivesAKilledWorker();
        aNewFieldWaitsForTheWorker();
        theClientRecoversTheTasksOfTheLastWorker(survivor);
        aClientAloneFailsDeletesAndEndsNothing();
        chaptersCommitInAnotherOrderThanTheyWereSubmitted();
        theNextReleaseOfTheWorkerContinues();
    }

    private void theTasksOfAnApiThatStartsFirstRunWhenWorkersJoin() throws Exception {
        TransactionTemplate transaction = api.getBean(TransactionTemplate.class);
        SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("ann", "", "USER"));
        try {
            ScopedValue.where(Renderer.TENANT, "acme")
                    .run(() -> transaction.executeWithoutResult(_ -> renderer.pdf(new Renderer.Invoice(1))));
        } finally {
            SecurityContextHolder.clearContext();
        }
        transaction.executeWithoutResult(status -> {
            renderer.pdf("rolled back");
            status.setRollbackOnly();
        });
        CompletableFuture<Integer> pages = renderer.pages("abc");

        eventually(() -> assertThat(status()).contains("No node has the task", "render.pdf"));
        assertThat(api.getBean(HaCluster.class).master()).isEmpty();
        assertThat(states("render.pdf")).containsExactly(TaskState.PENDING);

        String classPath = firstRelease + File.pathSeparator + System.getProperty("java.class.path");
        startWorker("w1", classPath);
        startWorker("w2", classPath);
        awaitMembers("api", "w1", "w2");

        assertThat(pages).succeedsWithin(TIMEOUT).isEqualTo(3);
        eventually(() -> assertThat(states("render.pdf")).containsExactly(TaskState.SUCCEEDED));
        assertThat(effects("render.pdf")).containsExactly("Invoice[number=1] for ann of acme");
        assertThat(api.getBean(HaCluster.class).isMaster()).isFalse();
        eventually(() -> assertThat(status()).doesNotContain("No node has the task"));
    }

    private void theOptionsOfASubmissionWork() {
        Instant start = Instant.parse("2100-01-01T00:00:00Z");
        DurableTask draft =
                pdf("draft").idempotencyKey("a").startAt(start).priority(3).submit();
        assertThat(pdf("duplicate").idempotencyKey("a").submit().id()).isEqualTo(draft.id());
        assertThat(tasks.find("render.pdf", "a").orElseThrow())
                .returns(start, DurableTask::dueAt)
                .returns(3, DurableTask::priority);
        pdf("replacement").idempotencyKey("a").replaceWaiting().submit();
        assertThat(tasks.result(draft.id(), Void.class)).succeedsWithin(TIMEOUT);

        DurableTask delayed =
                pdf("cancelled").sharedIdempotencyKey("b").startAfter(DAY).submit();
        assertThat(tasks.cancel(delayed.id())).isTrue();
        assertThat(state(delayed)).isEqualTo(TaskState.CANCELLED);
        assertThat(effects("render.pdf")).endsWith("replacement").hasSize(2);
    }

    private void aCallOfAllNodesReachesEachWorkerWithoutAWarning(CapturedOutput log) {
        renderer.evict();

        assertThat(effects("render.evict")).containsExactlyInAnyOrder("w1", "w2");
        assertThat(log).doesNotContain("have no such task");
    }

    private String aDirectCallSurvivesAKilledWorker() {
        CompletableFuture<String> preview =
                CompletableFuture.supplyAsync(renderer::preview, Thread::startVirtualThread);
        eventually(() -> assertThat(effects("render.preview")).hasSize(1));
        String killed = effects("render.preview").getFirst();
        String survivor = killed.equals("w1") ? "w2" : "w1";

        workers.get(killed).kill();

        assertThat(preview).succeedsWithin(TIMEOUT).isEqualTo(survivor);
        awaitMembers("api", survivor);
        return survivor;
    }

    private void aNewFieldWaitsForTheWorker() {
        renderer.cover(new Cover("new", "subtitle"));
        renderer.cover(new Cover("old", null));

        eventually(() ->
                assertThat(states("render.cover")).containsExactlyInAnyOrder(TaskState.PENDING, TaskState.SUCCEEDED));
        assertThat(effects("render.cover")).containsExactly("Cover[title=old]");
    }

    private void theClientRecoversTheTasksOfTheLastWorker(String worker) {
        for (int number = 0; number < 12; number++) {
            renderer.video(number);
        }
        renderer.print();
        api.getBean(HaSchedules.class).put("render.pdf", "yearly", yearly(), "report");
        eventually(() -> {
            assertThat(effects("render.video")).containsExactly(worker, worker);
            assertThat(effects("render.print")).containsExactly(worker);
            assertThat(api.getBean(HaSchedules.class).find("render.clean")).isPresent();
        });

        workers.get(worker).kill();

        awaitMembers("api");
        eventually(() -> assertThat(states("render.video")).hasSize(12).containsOnly(TaskState.PENDING));
    }

    private void aClientAloneFailsDeletesAndEndsNothing() {
        // A client that joins a cluster without workers must do no harm either.
        api.close();
        startApi();
        DurableTask late = pdf("late").timeToLive(Duration.ofSeconds(1)).submit();
        HaSchedules schedules = api.getBean(HaSchedules.class);

        await().during(MAINTENANCE_ROUND).atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(state(late)).isEqualTo(TaskState.PENDING);
            assertThat(states("render.print")).containsExactly(TaskState.RUNNING);
            assertThat(states("render.pages")).containsExactly(TaskState.SUCCEEDED);
            assertThat(schedules.find("render.clean").map(HaSchedule::ended)).contains(false);
            assertThat(schedules.find("render.pdf", "yearly").map(HaSchedule::ended))
                    .contains(false);
            assertThat(api.getBean(HaCluster.class).master()).isEmpty();
        });
    }

    private void chaptersCommitInAnotherOrderThanTheyWereSubmitted() {
        api.getBean(TransactionTemplate.class).executeWithoutResult(_ -> {
            renderer.append("book", "second commit");
            assertThat(CompletableFuture.runAsync(
                            () -> renderer.append("book", "first commit"), Thread::startVirtualThread))
                    .succeedsWithin(TIMEOUT);
        });
        renderer.append("book", "third commit");
    }

    private void theNextReleaseOfTheWorkerContinues() {
        startWorker("w3", System.getProperty("java.class.path"), "--ha.limits.video.concurrency=10");
        awaitMembers("api", "w3");

        assertThat(renderer.pages("fenced")).succeedsWithin(TIMEOUT).isEqualTo(6);
        ThrowingRunnable finalState = () -> {
            assertThat(effects("render.video")).filteredOn("w3"::equals).hasSize(10);
            assertThat(effects("render.append")).containsExactly("first commit", "second commit", "third commit");
            assertThat(effects("render.cover")).endsWith("Cover[title=new, subtitle=subtitle]");
            assertThat(effects("render.failed"))
                    .containsExactlyInAnyOrder("render.pdf EXPIRED", "render.print OUTCOME_UNKNOWN");
            assertThat(states("render.failed")).containsExactly(TaskState.SUCCEEDED, TaskState.SUCCEEDED);
            assertThat(effects("render.print")).hasSize(1);
            assertThat(effects("render.pdf")).hasSize(2);
        };
        await().during(Duration.ofSeconds(2)).atMost(TIMEOUT).untilAsserted(finalState);
    }

    /** Starts the API with a retention that would delete the worker's history at once. */
    private void startApi() {
        api = TestNodes.application(RenderApi.class)
                .run(arguments(
                                "--spring.application.name=api",
                                "--ha.node.id=api",
                                "--ha.durable.retention=1s",
                                "--management.endpoints.web.exposure.include=ha",
                                "--management.endpoint.ha.show-details=always")
                        .toArray(String[]::new));
        renderer = api.getBean(Renderer.class);
        tasks = api.getBean(HaTasks.class);
        awaitMembers("api");
    }

    private void startWorker(String id, String classPath, String... more) {
        workers.put(
                id,
                JavaProcess.mainClass(RenderWorker.class.getName())
                        .name(id)
                        .classPath(classPath)
                        .lightweight()
                        .arguments(arguments(
                                "--spring.application.name=worker",
                                "--spring.main.web-application-type=none",
                                "--ha.node.id=" + id,
                                "--ha.durable.slots=12",
                                "--ha.durable.on-failure=render.failed"))
                        .arguments(more)
                        .logFile(directory.resolve(id + ".log"))
                        .start());
    }

    private List<String> arguments(String... own) {
        return Stream.concat(properties.stream().map(property -> "--" + property), Stream.of(own))
                .toList();
    }

    /** Waits until the API sees exactly these members, and the workers among them have started. */
    private void awaitMembers(String... ids) {
        Stream.of(ids)
                .filter(workers::containsKey)
                .map(workers::get)
                .forEach(worker -> worker.await(
                        "it has started", TIMEOUT, () -> worker.log().contains("Started RenderWorker")));
        eventually(() -> assertThat(api.getBean(HaCluster.class).members())
                .map(HaNode::id)
                .containsExactlyInAnyOrder(ids));
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(TIMEOUT).untilAsserted(assertion);
    }

    private static Timing yearly() {
        return Timing.fixedRate(Duration.ofDays(365)).startingAt(Instant.now().plus(DAY));
    }

    private TaskSubmission pdf(String document) {
        return tasks.prepare(() -> renderer.pdf(document));
    }

    private TaskState state(DurableTask task) {
        return tasks.find(task.id()).orElseThrow().state();
    }

    private List<TaskState> states(String task) {
        return tasks.list(task, Set.of(), 100).stream().map(DurableTask::state).toList();
    }

    private List<String> effects(String task) {
        return jdbc.queryForList("SELECT text FROM effect WHERE task = ? ORDER BY id", String.class, task);
    }

    private String status() throws Exception {
        int port = api.getEnvironment().getRequiredProperty("local.server.port", Integer.class);
        return new EndpointClient(port).get("/status").toString();
    }
}
