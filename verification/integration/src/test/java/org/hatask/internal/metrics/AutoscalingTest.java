package org.hatask.internal.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Limit;
import org.hatask.Role;
import org.hatask.TaskKey;
import org.hatask.integration.Operator;
import org.hatask.integration.TaskOperator;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.support.Documentation;
import org.hatask.support.Extended;
import org.hatask.support.metrics.Scrape;
import org.hatask.support.process.Programs;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.stereotype.Component;
import org.yaml.snakeyaml.Yaml;

/**
 * Tests the autoscaler of the deployment guide. Prometheus evaluates the guide's query on the metrics of real nodes, and the formula of
 * Kubernetes turns the result into pods. The node "web" only submits, and each pod has four slots for a task.
 */
@Timeout(180)
@Extended
class AutoscalingTest {

    /** Kubernetes ignores a smaller deviation from the target. */
    private static final double TOLERANCE = 0.1;

    private static final Pattern RESULT = Pattern.compile("got: \\{} (\\S+)");
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final AtomicInteger running = new AtomicInteger();
    private static volatile CountDownLatch mayFinish = new CountDownLatch(1);

    @TempDir
    static Path directory;

    private static String promtool;
    private static JsonNode trigger;
    private static TestNodes nodes;
    private static int pods;

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(Desk.class)
    static class Application {}

    @Component("desk")
    static class Desk {

        @HaTask(delivery = Delivery.DURABLE)
        public void plain(String key) {
            work();
        }

        @HaTask(delivery = Delivery.DURABLE, limit = @Limit(concurrency = 2, perKey = true))
        public void tenants(@TaskKey String tenant) {
            work();
        }

        @HaTask(delivery = Delivery.DURABLE, limit = @Limit(ordered = true))
        public void ordered(@TaskKey String account) {
            work();
        }

        @HaTask(delivery = Delivery.DURABLE, limit = @Limit(concurrency = 4))
        public void limited(String key) {
            work();
        }

        @HaTask(delivery = Delivery.DURABLE, role = Role.MASTER)
        public void onMaster(String key) {
            work();
        }

        @HaTask(delivery = Delivery.DURABLE, role = Role.WORKER)
        public void onWorker(String key) {
            work();
        }

        @HaTask(slots = 4, timeout = "3m")
        public CompletableFuture<Void> direct() {
            work();
            return CompletableFuture.completedFuture(null);
        }

        @HaTask(role = Role.MASTER, slots = 4, timeout = "3m")
        public CompletableFuture<Void> directOnMaster() {
            work();
            return CompletableFuture.completedFuture(null);
        }

        private static void work() {
            running.incrementAndGet();
            try {
                mayFinish.await();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            } finally {
                running.decrementAndGet();
            }
        }
    }

    @BeforeAll
    static void start() throws Exception {
        promtool = Programs.assumeInstalled("promtool");
        String recipe = Documentation.samplesOf(Documentation.ROOT.resolve("docs/guides/deployment.md")).stream()
                .map(Documentation.Sample::text)
                .filter(text -> text.contains("kind: ScaledObject"))
                .findFirst()
                .orElseThrow();
        trigger = JSON.<JsonNode>valueToTree(new Yaml().load(recipe)).at("/spec/triggers/0");
        assertThat(trigger.path("metricType").asText()).isEqualTo("AverageValue");
        nodes = new TestNodes(
                        Application.class,
                        TestNodes.ALL_AUTO_CONFIGURATIONS,
                        "management.endpoints.web.exposure.include=ha,prometheus",
                        "ha.task-store.metrics-refresh=1s",
                        "ha.durable.slots=4")
                .withTasksInH2();
        nodes.start("web", "ha.node.accepts-tasks=false");
    }

    @AfterAll
    static void stop() throws Exception {
        if (nodes != null) {
            nodes.close();
        }
    }

    @AfterEach
    void anIdleClusterNeedsNoPod() {
        mayFinish.countDown();
        awaitUnfinished(0);
        awaitDesiredPods(0);
        mayFinish = new CountDownLatch(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "tenants", "ordered"})
    void waitingTasksWakeTheFirstPodAndAddPodsWhileTheSlotsAreFull(String task) {
        scaleTo(0);
        await().untilAsserted(() -> assertThat(
                        Operator.read(nodes.node("web"), "status").toString())
                .contains("\"level\":\"OK\"", "Workers are missing"));
        submit(task, 40, 10);
        awaitUnfinished(40);
        awaitDesiredPods(1);

        scaleTo(1);
        awaitRunning(4);
        awaitDesiredPods(2);

        scaleTo(2);
        awaitRunning(8);
        awaitDesiredPods(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"tenants", "ordered"})
    void theBacklogOfOneKeyAddsNoPod(String task) {
        scaleTo(1);
        submit(task, 40, 1);

        awaitRunning(task.equals("tenants") ? 2 : 1);
        awaitUnfinished(40);
        awaitDesiredPods(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"limited", "onMaster"})
    void fullSlotsAddNoPodIfAnotherPodWouldRunNothing(String task) {
        scaleTo(1);
        submit(task, 40, 10);

        awaitRunning(4);
        awaitUnfinished(40);
        awaitDesiredPods(1);
    }

    @Test
    void pausedTasksNeitherWakeNorAddAPod() {
        TaskOperator operator = new TaskOperator(nodes.node("web"));
        scaleTo(0);
        operator.pause("desk.plain");
        try {
            submit("plain", 40, 10);
            awaitUnfinished(40);
            awaitDesiredPods(0);

            operator.resume("desk.plain");
            scaleTo(1);
            awaitRunning(4);
            awaitDesiredPods(2);

            operator.pause("desk.plain");
            awaitDesiredPods(1);
        } finally {
            operator.resume("desk.plain");
        }
    }

    @Test
    void runningTasksKeepThePodsThatTheyFill() {
        scaleTo(2);
        submit("plain", 8, 8);

        awaitRunning(8);
        awaitUnfinished(8);
        awaitDesiredPods(2);
    }

    @Test
    void workerTasksGetPodsBesideTheMaster() {
        scaleTo(1);
        submit("onWorker", 40, 10);
        awaitDesiredPods(2);

        scaleTo(2);
        awaitRunning(4);
        awaitDesiredPods(3);
    }

    @Test
    void directCallsWakeTheFirstPodAndGetThePodsThatTheyWouldFill() {
        scaleTo(0);
        Desk desk = nodes.bean("web", Desk.class);
        CompletableFuture<Void> first = desk.direct();
        awaitDesiredPods(1);
        first.cancel(true);

        scaleTo(1);
        List<CompletableFuture<Void>> calls =
                Stream.generate(desk::direct).limit(20).toList();
        awaitRunning(4);
        awaitDesiredPods(5);

        scaleTo(2);
        awaitRunning(8);
        awaitDesiredPods(5);

        mayFinish.countDown();
        calls.forEach(CompletableFuture::join);
    }

    @Test
    void directCallsOfTheMasterAddNoPod() {
        scaleTo(1);
        List<CompletableFuture<Void>> calls = Stream.generate(nodes.bean("web", Desk.class)::directOnMaster)
                .limit(20)
                .toList();

        awaitRunning(4);
        await().atMost(TestNodes.TIMEOUT).until(() -> scrape("pod1").sum("ha_executor_queued") == 16);
        awaitDesiredPods(1);

        mayFinish.countDown();
        calls.forEach(CompletableFuture::join);
    }

    private static void submit(String task, int count, int keys) {
        HaTasks tasks = nodes.bean("web", HaTasks.class);
        IntStream.range(0, count)
                .forEach(i -> tasks.prepare("desk." + task, "key" + i % keys).submit());
    }

    private static void scaleTo(int wanted) {
        while (pods > wanted) {
            nodes.stop("pod" + pods--);
        }
        while (pods < wanted) {
            nodes.start("pod" + ++pods);
        }
        if (pods > 0) {
            nodes.awaitAgreement();
        }
    }

    private static List<String> nodeIds() {
        return Stream.concat(Stream.of("web"), IntStream.rangeClosed(1, pods).mapToObj(pod -> "pod" + pod))
                .toList();
    }

    private static Scrape scrape(String id) {
        return Scrape.of(nodes.port(id));
    }

    private static void awaitRunning(int tasks) {
        await().atMost(TestNodes.TIMEOUT)
                .untilAsserted(() -> assertThat(running).hasValue(tasks));
    }

    /** Waits until the cached counts of all nodes are current, so that no assertion passes on older counts. */
    private static void awaitUnfinished(int tasks) {
        await().atMost(TestNodes.TIMEOUT)
                .untilAsserted(() -> assertThat(nodeIds()).allSatisfy(id -> {
                    Scrape scrape = scrape(id);
                    assertThat(scrape.sum("ha_durable_tasks", "state=running")).isEqualTo(running.get());
                    assertThat(scrape.sum("ha_durable_tasks", "state=pending")).isEqualTo(tasks - running.get());
                }));
    }

    private static void awaitDesiredPods(int expected) {
        await().atMost(TestNodes.TIMEOUT)
                .untilAsserted(() -> assertThat(desiredPods()).isEqualTo(expected));
    }

    /** Applies the formula of the HorizontalPodAutoscaler for an external metric. KEDA itself starts the first pod. */
    private static int desiredPods() throws IOException {
        double value = evaluate(trigger.at("/metadata/query").asText());
        double target = trigger.at("/metadata/threshold").asDouble();
        if (pods == 0) {
            return value > 0 ? 1 : 0;
        }
        return Math.abs(1 - value / (target * pods)) <= TOLERANCE ? pods : (int) Math.ceil(value / target);
    }

    /** Runs a test of promtool that expects no result, because only a failed test prints the result. */
    private static double evaluate(String query) throws IOException {
        List<Map<String, String>> series = new ArrayList<>();
        for (String id : nodeIds()) {
            scrape(id).samples().stream()
                    .filter(sample -> query.contains(sample.name()))
                    .forEach(sample -> series.add(
                            Map.of("series", seriesName(sample, id), "values", String.valueOf(sample.value()))));
        }
        Map<String, Object> test =
                Map.of("interval", "1m", "input_series", series, "promql_expr_test", List.of(Map.of("expr", query)));
        Path file = Files.writeString(
                directory.resolve("query.yml"), JSON.writeValueAsString(Map.of("tests", List.of(test))));
        String output = Programs.run(List.of(promtool, "test", "rules", file.toString()))
                .output();
        Matcher result = RESULT.matcher(output);
        assertThat(result.find()).as("one result in: %s", output).isTrue();
        return Double.parseDouble(result.group(1));
    }

    private static String seriesName(Scrape.Sample sample, String instance) {
        return sample.labels().entrySet().stream()
                .map(label -> label.getKey() + "=\"" + label.getValue() + "\",")
                .collect(Collectors.joining("", sample.name() + "{", "job=\"desk\",instance=\"" + instance + "\"}"));
    }
}
