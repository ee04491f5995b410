package org.hatask.integration.actuator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Limit;
import org.hatask.TaskKey;
import org.hatask.TaskState;
import org.hatask.integration.EndpointClient;
import org.hatask.integration.StoreInternals;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.support.Extended;
import org.hatask.support.metrics.Documented;
import org.hatask.support.metrics.Scrape;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.stereotype.Component;

/** Tests how the endpoint, the status and the metrics show limits and halted keys, and the commands for both. */
@ExtendWith(OutputCaptureExtension.class)
@Timeout(120)
@Extended
class LimitsEndpointTest {

    private static final CountDownLatch EXPORTS_MAY_FINISH = new CountDownLatch(1);
    private static final Set<String> BROKEN_EVENTS = ConcurrentHashMap.newKeySet();
    private static TestNodes nodes;
    private static EndpointClient endpoint;

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(Desk.class)
    static class Application {}

    @Component("desk")
    static class Desk {

        @HaTask(delivery = Delivery.DURABLE, limit = @Limit(name = "erp", concurrency = 2))
        public void export(int invoice) throws InterruptedException {
            EXPORTS_MAY_FINISH.await();
        }

        @HaTask(delivery = Delivery.DURABLE, limit = @Limit(name = "shops", rate = "120/1m", perKey = true))
        public void sync(@TaskKey String shop) {}

        @HaTask(delivery = Delivery.DURABLE, priority = 7, limit = @Limit(ordered = true))
        public void apply(@TaskKey String account, String event) {
            if (BROKEN_EVENTS.contains(event)) {
                throw new IllegalStateException("the ledger is closed");
            }
        }
    }

    @BeforeAll
    static void start() throws Exception {
        nodes = new TestNodes(
                        Application.class,
                        TestNodes.ALL_AUTO_CONFIGURATIONS,
                        "management.endpoints.web.exposure.include=ha,prometheus",
                        "management.endpoint.ha.access=unrestricted",
                        "ha.task-store.metrics-refresh=1s",
                        "ha.durable.slots=8")
                .withTasksInH2()
                .startAll("n1");
        endpoint = new EndpointClient(nodes.port("n1"));
    }

    @AfterAll
    static void stop() throws Exception {
        EXPORTS_MAY_FINISH.countDown();
        nodes.close();
    }

    @Test
    void anOperatorSeesWaitingTasksAndRaisesAndRestoresTheirLimit(CapturedOutput output) throws Exception {
        IntStream.range(0, 6)
                .forEach(invoice -> tasks().prepare("desk.export", invoice).submit());

        awaitUsage(2, 4);
        assertThat(limit("erp").get("tasks").toString()).isEqualTo("[\"desk.export\"]");
        assertThat(limit("erp").get("overridden").asBoolean()).isFalse();
        assertThat(endpoint.get("/durable").has("oldestDue")).isFalse();
        await().untilAsserted(() -> {
            Scrape scrape = scrape();
            assertThat(scrape.sum("ha_limit_running", "limit=erp")).isEqualTo(2);
            assertThat(scrape.sum("ha_limit_waiting", "limit=erp")).isEqualTo(4);
            assertThat(scrape.sum("ha_limit_oldest_due_seconds", "limit=erp")).isPositive();
            // More nodes would not start these tasks.
            assertThat(scrape.sum("ha_durable_backlog", "task=desk.export")).isZero();
            assertThat(scrape.sum("ha_durable_oldest_due_seconds")).isZero();
        });

        endpoint.post("/limits", "{'action': 'change', 'name': 'erp', 'concurrency': 3}", 200);
        endpoint.post("/limits", "{'action': 'change', 'name': 'erp', 'rate': '50/1s'}", 200);

        awaitUsage(3, 3);
        assertThat(limit("erp").get("declared").toString()).isEqualTo("{\"concurrency\":2}");
        assertThat(limit("erp").get("effective").toString()).isEqualTo("{\"concurrency\":3,\"rate\":\"50/1s\"}");
        assertThat(output)
                .contains(
                        "Operator anonymous requested CHANGE of limits {concurrency=3, name=erp}: DONE",
                        "{name=erp, rate=50/1s}: DONE");
        await().untilAsserted(() -> {
            Scrape scrape = scrape();
            assertThat(scrape.sum("ha_limit_overridden", "limit=erp")).isOne();
            assertThat(scrape.sum("ha_limit_concurrency", "limit=erp", "value=declared"))
                    .isEqualTo(2);
            assertThat(scrape.sum("ha_limit_concurrency", "limit=erp", "value=effective"))
                    .isEqualTo(3);
            assertThat(scrape.sum("ha_limit_rate", "limit=erp", "value=effective"))
                    .isEqualTo(50);
        });

        endpoint.post("/limits", "{'action': 'restore', 'name': 'erp'}", 200);

        assertThat(limit("erp").get("effective")).isEqualTo(limit("erp").get("declared"));
        assertThat(limit("erp").get("overridden").asBoolean()).isFalse();

        // Other tests count the concerns, and would see the exports as long runs.
        EXPORTS_MAY_FINISH.countDown();
        awaitUsage(0, 0);
    }

    private static void awaitUsage(int running, int waiting) {
        await().untilAsserted(() -> {
            JsonNode erp = limit("erp");
            assertThat(List.of(erp.get("running").asInt(), erp.get("waiting").asInt()))
                    .containsExactly(running, waiting);
        });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            {'action': 'change', 'concurrency': 1}                         | 400 | 'name' must be
            {'action': 'double', 'name': 'shops'}                          | 400 | change, restore
            {'action': 'change', 'name': 'shops'}                          | 400 | Specify 'concurrency'
            {'action': 'change', 'name': 'shops', 'concurrency': 0}        | 400 | pause the task
            {'action': 'change', 'name': 'shops', 'concurrency': 2.5}      | 400 | whole number
            {'action': 'change', 'name': 'shops', 'concurrency': 9999999999} | 400 | whole number
            {'action': 'change', 'name': 'shops', 'rate': '5/60'}          | 400 | such as 60ms, 60s
            {'action': 'change', 'name': 'shops', 'rate': '5/+60'}         | 400 | such as 100/1m
            {'action': 'restore', 'name': 'shops', 'rate': '5/1s'}         | 400 | Leave out
            {'action': 'change', 'name': 'shop', 'concurrency': 1}         | 404 | desk.apply, erp and shops
            {'action': 'restore', 'name': 'shop'}                          | 404 | No running node declares
            """)
    void anInvalidCommandIsExplainedAndChangesNothing(String command, int status, String message) throws Exception {
        assertThat(endpoint.post("/limits", command, status)).contains(message);
        assertThat(limit("shops").get("overridden").asBoolean()).isFalse();
    }

    @Test
    void anOverrideOfARemovedLimitIsShownAndCanBeRemoved() throws Exception {
        StoreInternals.overrideUndeclaredLimit(nodes.node("n1"), "fax", 4);

        assertThat(limit("fax").has("declared")).isFalse();
        assertThat(limit("fax").at("/effective/concurrency").asInt()).isEqualTo(4);

        endpoint.post("/limits", "{'action': 'restore', 'name': 'fax'}", 200);

        assertThat(endpoint.get("/limits").findValuesAsText("name")).doesNotContain("fax");
    }

    @Test
    void nodesThatDeclareDifferentValuesAreReported() throws Exception {
        nodes.start("n2", "ha.limits.shops.rate=1/1s");
        try {
            await().until(() -> limit("shops").get("nodesDisagree").asBoolean());
            assertThat(limit("shops").at("/effective/rate").asText()).isEqualTo("1/1s");
            assertThat(limit("erp").get("nodesDisagree").asBoolean()).isFalse();
            await().until(() -> scrape().sum("ha_limit_disagreement", "limit=shops") == 1);
        } finally {
            nodes.stop("n2");
        }
        await().until(() -> !limit("shops").get("nodesDisagree").asBoolean());
    }

    @Test
    void aHaltedKeyIsReportedUntilItsTaskIsRetriedAndCannotBeDismissed() throws Exception {
        String failed = halt("acc\n1", "secret-event");
        String next = tasks().prepare("desk.apply", "acc\n1", "next").submit().id();

        await().untilAsserted(() -> assertThat(concerns())
                .singleElement()
                .asString()
                .contains("Key 'acc 1' of task desk.apply is halted, because task " + failed, "the ledger is closed"));
        assertThat(endpoint.get("/status").get("level").asText()).isEqualTo("DEGRADED");
        assertThat(endpoint.get("/status").at("/concerns/0/runbook").asText()).isEqualTo("key-halted");
        assertThat(scrape().sum("ha_durable_halted")).isOne();
        assertThat(endpoint.get("/durable/" + failed).toString())
                .contains("\"key\":\"acc 1\"", "\"priority\":7", "\"haltsKey\":true")
                .doesNotContain("secret-event");

        assertThat(endpoint.post("/durable", "{'action': 'dismiss', 'id': '" + failed + "'}", 409))
                .contains("halts its ordered key");
        assertThat(endpoint.post("/durable", "{'action': 'dismiss', 'task': 'desk.apply'}", 200))
                .contains("0 tasks were dismissed", "retry or cancel");
        assertThat(state(next)).isEqualTo(TaskState.PENDING);

        BROKEN_EVENTS.clear();
        endpoint.post("/durable", "{'action': 'retry', 'id': '" + failed + "'}", 200);

        await().until(() -> state(next) == TaskState.SUCCEEDED && concerns().isEmpty());
    }

    @Test
    void manyHaltedKeysAreSummarizedAndCancellingReleasesThem() throws Exception {
        List<String> failed =
                IntStream.range(0, 30).mapToObj(i -> halt("many-" + i, "bad")).toList();
        List<String> next = IntStream.range(0, 30)
                .mapToObj(i -> tasks().prepare("desk.apply", "many-" + i, "next")
                        .submit()
                        .id())
                .toList();
        await().untilAsserted(() ->
                assertThat(concerns()).hasSize(4).contains("Task desk.apply has about 27 more halted keys"));

        assertThat(tasks().cancel(failed.get(0))).isTrue();
        endpoint.post("/durable", "{'action': 'cancel', 'id': '" + failed.get(1) + "'}", 200);
        await().until(() -> next.stream().limit(2).allMatch(id -> state(id) == TaskState.SUCCEEDED));
        assertThat(state(next.get(2))).isEqualTo(TaskState.PENDING);

        assertThat(endpoint.post("/durable", "{'action': 'cancel', 'task': 'desk.apply', 'state': 'failed'}", 200))
                .contains("28 tasks were cancelled or asked to stop.");

        await().until(() -> next.stream().allMatch(id -> state(id) == TaskState.SUCCEEDED)
                && concerns().isEmpty());
    }

    @Test
    void theDocumentationUsesExactlyTheMetersOfALimit() throws Exception {
        assertThat(nodes.bean("n1", MeterRegistry.class).getMeters().stream()
                        .map(meter -> meter.getId().getName())
                        .filter(name -> name.startsWith("ha.limit."))
                        .distinct())
                .containsExactlyInAnyOrderElementsOf(Documented.meters().stream()
                        .filter(name -> name.startsWith("ha.limit."))
                        .toList());
        Scrape scrape = scrape();
        assertThat(Documented.dashboardExpressions().stream()
                        .flatMap(expression -> Documented.selectors(expression).stream())
                        .map(Documented.Selector::name)
                        .filter(name -> name.startsWith("ha_limit_")))
                .isNotEmpty()
                .allMatch(scrape::has);
    }

    private static String halt(String account, String event) {
        BROKEN_EVENTS.add(event);
        return tasks().prepare("desk.apply", account, event).submit().id();
    }

    private static HaTasks tasks() {
        return nodes.bean("n1", HaTasks.class);
    }

    private static TaskState state(String id) {
        return tasks().find(id).orElseThrow().state();
    }

    private static Scrape scrape() {
        return Scrape.of(nodes.port("n1"));
    }

    private static List<String> concerns() throws Exception {
        return endpoint.get("/status").get("concerns").findValuesAsText("text");
    }

    private static JsonNode limit(String name) throws Exception {
        return StreamSupport.stream(endpoint.get("/limits").get("limits").spliterator(), false)
                .filter(limit -> limit.get("name").asText().equals(name))
                .findFirst()
                .orElseThrow();
    }
}
