package org.hatask.integration.actuator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.BatchResult;
import org.hatask.Delivery;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.integration.EndpointClient;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.actuator.endpoint.HaHealth;
import org.hatask.support.EachGeneration;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Tests the data and the commands that the console needs for daily work, over HTTP and with a database. */
@EachGeneration
@Timeout(180)
@Extended
class ConsoleEndpointTest {

    private static final Duration LONG = Duration.ofSeconds(60);

    private static TestNodes nodes;
    private static EndpointClient endpoint;

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @EnableScheduling
    @Import(Shop.class)
    static class Application {}

    @Component("shop")
    static class Shop {

        @HaTask(name = "ship", delivery = Delivery.DURABLE)
        public void ship(@TaskKey String tenant, int order, String secret) {
            throw order % 2 == 0
                    ? new IllegalStateException("order " + order + " is locked", new IOException("disk full"))
                    : new IllegalArgumentException("no address");
        }

        @HaTask(name = "remind", delivery = Delivery.DURABLE)
        public void remind() {
            throw new IllegalStateException("no address");
        }

        @HaTask(name = "many", delivery = Delivery.DURABLE)
        public void many() {}

        @HaTask(name = "count", delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 2, delay = "1ms"))
        public void count(boolean fails) {
            if (fails) {
                throw new IllegalStateException("no");
            }
        }

        @HaTask(name = "close", delivery = Delivery.DURABLE)
        public void close(BatchResult batch) {}

        @HaTask(name = "price")
        public void price() {}

        @Scheduled(cron = "0 0 2 29 2 *")
        @HaTask(name = "yearly", retry = @Retry(maxAttempts = 2, delay = "1ms"))
        public void yearly() {
            if (TaskContext.current().scheduledTime().orElseThrow().equals(time(22))) {
                throw new IllegalStateException("the books do not balance");
            }
        }
    }

    @BeforeAll
    static void start() throws Exception {
        nodes = new TestNodes(
                Application.class,
                "spring.autoconfigure.exclude=",
                "spring.datasource.url=jdbc:h2:mem:console-endpoint;DB_CLOSE_DELAY=-1",
                "ha.task-store.type=jdbc",
                "management.endpoint.ha.access=unrestricted");
        startNode("n1");
    }

    private static void startNode(String id) {
        nodes.startAll(id);
        endpoint = new EndpointClient(nodes.port(id));
    }

    @AfterAll
    static void stop() throws Exception {
        nodes.close();
    }

    private static HaTasks tasks() {
        return nodes.bean(nodes.masterId(), HaTasks.class);
    }

    private static Instant time(int minute) {
        return Instant.parse("2020-01-01T00:00:00Z").plusSeconds(60L * minute);
    }

    private static List<String> ids(String query) throws Exception {
        return endpoint.get("/durable?" + query).get("tasks").findValuesAsText("id");
    }

    private static void awaitFailed(int attempts, String... ids) {
        await().atMost(LONG)
                .until(() -> Stream.of(ids)
                        .map(id -> tasks().find(id).orElseThrow())
                        .allMatch(task -> task.state() == TaskState.FAILED && task.attempts() == attempts));
    }

    private static void awaitSubject(String json) {
        await().atMost(LONG)
                .untilAsserted(() -> assertThat(endpoint.get("/status").findValues("subject"))
                        .map(JsonNode::toString)
                        .contains(json.replace('\'', '"')));
    }

    @Test
    void failedTasksAreGroupedByErrorAndARepeatedCommandRetriesAGroupOnlyOnce() throws Exception {
        String first = tasks().prepare("ship", "acme", 10, "s3cret").submit().id();
        String second = tasks().prepare("ship", "globex", 12, "s3cret")
                .idempotencyKey("order-12")
                .submit()
                .id();
        String other = tasks().prepare("ship", "acme", 11, "s3cret").submit().id();
        awaitFailed(1, first, second, other);

        awaitSubject("{'task':'ship'}");
        assertThat(nodes.bean(nodes.masterId(), HaHealth.class).report().toString())
                .contains("DEGRADED")
                .doesNotContain("acme", "is locked", "disk full", "no address");
        JsonNode errors = endpoint.get("/errors?task=ship&unresolved=true");
        assertThat(errors.findValuesAsText("pattern"))
                .containsExactly("java.io.IOException: disk full; order # is locked", "no address");
        assertThat(errors.findValuesAsText("count")).containsExactly("2", "1");
        String group = errors.at("/groups/0/id").asText();
        assertThat(ids("task=ship&error=" + group)).containsExactlyInAnyOrder(first, second);
        assertThat(ids("error=java.lang.IllegalArgumentException")).containsExactly(other);
        JsonNode detail = endpoint.get("/durable/" + first);
        assertThat(detail.get("stackTrace").asText())
                .startsWith(
                        "java.lang.IllegalStateException: order 10 is locked\n\tat org.hatask.integration.actuator.ConsoleEndpointTest$Shop.ship(")
                .contains("Caused by: java.io.IOException: disk full");
        assertThat(detail.toString()).doesNotContain("s3cret");
        assertThat(endpoint.get("/durable?task=ship").toString()).doesNotContain("s3cret");
        assertThat(ids("key=acme")).containsExactlyInAnyOrder(first, other);
        assertThat(ids("key=order-12")).containsExactly(second);
        assertThat(ids("id=" + other)).containsExactly(other);

        JsonNode matches = endpoint.get("/matches?action=retry&task=ship&error=" + group);
        assertThat(matches.get("count").asInt()).isEqualTo(2);
        String late = tasks().prepare("ship", "initech", 14, "s3cret").submit().id();
        awaitFailed(1, late);
        String retry = "{'action': 'retry', 'task': 'ship', 'error': '%s', 'asOf': '%s'}"
                .formatted(group, matches.get("asOf").asText());
        assertThat(endpoint.send("/durable", retry, 200).get("changed").asInt()).isEqualTo(2);
        awaitFailed(2, first, second);
        assertThat(endpoint.send("/durable", retry, 200).get("changed").asInt()).isZero();

        assertThat(endpoint.post("/durable", "{'action': 'dismiss', 'key': 'acme'}", 200))
                .isEqualTo("2 tasks were dismissed.");
        assertThat(ids("task=ship&unresolved=true")).containsExactlyInAnyOrder(second, late);
        assertThat(endpoint.post("/durable", "{'action': 'retry', 'key': 'acme'}", 200))
                .isEqualTo("0 tasks were queued for retry.");
        assertThat(endpoint.get("/matches?action=retry&key=acme&unresolved=false")
                        .get("count")
                        .asInt())
                .isEqualTo(2);
    }

    @Test
    void manyTasksAreCountedAndCancelledInChunks() throws Exception {
        endpoint.post("/durable", "{'action': 'pause', 'task': 'many'}", 200);
        tasks().submitAll(IntStream.range(0, 2100)
                .mapToObj(i -> tasks().prepare("many"))
                .toList());
        awaitSubject("{'task':'many'}");
        await().atMost(LONG)
                .until(() -> endpoint.get("/activity?task=many")
                        .at("/tasks/many/backlog")
                        .toString()
                        .contains("2100"));

        JsonNode counted = endpoint.get("/matches?action=cancel&task=many");
        String asOf = counted.get("asOf").asText();
        JsonNode rest = endpoint.get("/matches?action=cancel&task=many&asOf=" + asOf + "&after="
                + counted.get("next").asText());
        assertThat(List.of(counted, rest))
                .map(part -> part.get("count").asInt())
                .containsExactly(2000, 100);
        String late = tasks().prepare("many").submit().id();

        int changed = 0;
        String after = "";
        do {
            JsonNode step = endpoint.send(
                    "/durable",
                    "{'action': 'cancel', 'task': 'many', 'asOf': '%s', 'after': '%s'}".formatted(asOf, after),
                    200);
            assertThat(step.get("changed").asInt()).isLessThanOrEqualTo(1000);
            changed += step.get("changed").asInt();
            after = step.path("next").asText();
        } while (!after.isEmpty());

        assertThat(changed).isEqualTo(2100);
        assertThat(ids("task=many&state=pending")).containsExactly(late);
        endpoint.post("/durable", "{'action': 'resume', 'task': 'many'}", 200);
    }

    @Test
    void aScheduleShowsItsRecentRunsWhichAreTasks() throws Exception {
        await().atMost(LONG).until(() -> endpoint.status("/schedules/yearly") == 200);
        assertThat(endpoint.get("/schedules/yearly").at("/schedule/defaultZone").asText())
                .isEqualTo(ZoneId.systemDefault().getId());
        endpoint.post("/schedules", "{'action': 'run', 'task': 'yearly', 'scheduledTime': 'tomorrow'}", 400);
        for (int run = 1; run <= 22; run++) {
            int runs = run;
            OffsetDateTime local = time(run).atOffset(ZoneOffset.ofHours(1));
            endpoint.post("/schedules", "{'action': 'run', 'task': 'yearly', 'scheduledTime': '" + local + "'}", 200);
            await().atMost(LONG)
                    .pollInterval(Duration.ofMillis(20))
                    .until(() -> endpoint.get("/schedules/yearly")
                                    .at("/schedule/totals/runs")
                                    .asInt()
                            == runs);
        }

        JsonNode runs = endpoint.get("/schedules?task=yearly&state=failed").at("/schedules/0/recentRuns");
        assertThat(runs.findValuesAsText("scheduledTime"))
                .isEqualTo(IntStream.range(0, 20)
                        .mapToObj(i -> time(22 - i).toString())
                        .toList());
        assertThat(runs.get(0).toString())
                .contains("\"attempts\":2", "\"outcome\":\"FAILED\"", "do not balance", "\"endedAt\":\"20");
        assertThat(runs.get(1).toString()).contains("\"attempts\":1", "\"outcome\":\"SUCCEEDED\"");
        awaitSubject("{'task':'yearly','scheduleId':''}");
        assertThat(endpoint.get("/schedules/yearly").get("schedule").has("batches"))
                .isFalse();
        JsonNode record = endpoint.get("/schedules/yearly").get("record");
        assertThat(record.get("stackTrace").asText()).contains("Shop.yearly(");

        assertThat(ids("task=yearly&state=failed"))
                .containsExactly(record.at("/task/id").asText());
        assertThat(endpoint.get("/durable").at("/byTask/yearly/SUCCEEDED").asInt())
                .isEqualTo(21);
        assertThat(endpoint.post("/schedules", "{'action': 'dismiss', 'task': 'yearly'}", 200))
                .isEqualTo("1 failure was dismissed.");
        assertThat(endpoint.get("/schedules/yearly").get("schedule").hasNonNull("failedAt"))
                .isFalse();

        endpoint.post("/durable", "{'action': 'pause', 'task': 'yearly'}", 200);
        endpoint.post("/schedules", "{'action': 'run', 'task': 'yearly'}", 200);
        endpoint.post("/schedules", "{'action': 'cancel', 'task': 'yearly'}", 200);
        endpoint.post("/schedules", "{'action': 'cancel', 'task': 'yearly'}", 409);
        endpoint.post("/durable", "{'action': 'resume', 'task': 'yearly'}", 200);
    }

    @Test
    @Proof
    void tenThousandSchedulesArePagedAndTheLastIsFoundBehindOlderFailures() throws Exception {
        HaSchedules schedules = nodes.bean(nodes.masterId(), HaSchedules.class);
        List<String> ids =
                IntStream.range(10_000, 20_000).mapToObj(i -> "a&b/" + i).toList();
        ids.forEach(id -> schedules.put("remind", id, Timing.cron("0 0 2 29 2 MON", ZoneOffset.UTC)));
        tasks().submitAll(Stream.generate(() -> tasks().prepare("remind"))
                .limit(1000)
                .toList());
        await().atMost(LONG).until(() -> endpoint.get("/status").toString().contains("remind has 1000+"));
        schedules.runNow("remind", "a&b/19999", null);

        List<String> listed = new ArrayList<>();
        String after = "";
        do {
            JsonNode page = endpoint.get("/schedules?task=remind&limit=900&after=" + after);
            listed.addAll(page.findValuesAsText("id"));
            after = page.path("next").asText();
        } while (!after.isEmpty());

        assertThat(listed).isEqualTo(ids);
        assertThat(endpoint.get("/schedules?search=19998").findValuesAsText("id"))
                .containsExactly("a&b/19998");
        await().atMost(LONG)
                .untilAsserted(
                        () -> assertThat(endpoint.get("/schedules?state=failed").findValuesAsText("id"))
                                .containsExactly("a&b/19999"));
        await().atMost(LONG)
                .until(() -> endpoint.post("/schedules", "{'action': 'dismiss', 'task': 'remind'}", 200)
                        .equals("1 failure was dismissed."));
        assertThat(endpoint.get("/schedules?state=failed").get("schedules")).isEmpty();
    }

    @Test
    void theLastHourSurvivesTheReplacementOfAllNodes() throws Exception {
        String succeeds = tasks().prepare("count", false).submit().id();
        awaitFailed(2, tasks().prepare("count", true).submit().id());
        await().atMost(LONG).until(() -> tasks().find(succeeds).orElseThrow().state() == TaskState.SUCCEEDED);
        nodes.bean(nodes.masterId(), Shop.class).price();

        nodes.stop(nodes.masterId());
        startNode("n2");

        JsonNode history = endpoint.get("/activity").get("tasks");
        for (String series : List.of("/count/succeeded", "/count/failed", "/count/retried", "/price/succeeded")) {
            assertThat(history.at(series))
                    .as(series)
                    .hasSize(60)
                    .filteredOn(count -> count.asInt() > 0)
                    .map(JsonNode::asInt)
                    .containsExactly(1);
        }
    }

    @Test
    void aMemberLinksToItsBatch() throws Exception {
        String batch = tasks().batch("close", () -> {});
        await().atMost(LONG)
                .until(() -> endpoint.get("/batches/" + batch).get("batch").hasNonNull("thenId"));

        JsonNode report = endpoint.get("/batches/" + batch).get("batch");
        assertThat(report.fieldNames())
                .toIterable()
                .contains("id", "state", "open")
                .doesNotContain("status");
        assertThat(endpoint.get("/durable/" + report.get("thenId").asText())
                        .get("batchId")
                        .asText())
                .isEqualTo(batch);
    }

    @Test
    void hiddenValuesCannotBeSearched() throws Exception {
        assertThat(endpoint.status("/durable?search=s3cret")).isEqualTo(400);
        assertThat(endpoint.get("/durable?search=s3cret").get("message").asText())
                .contains("ha.console.show-values=true");
    }

    @Test
    void aPeriodSelectsNoTasksForACommand() throws Exception {
        assertThat(endpoint.post(
                        "/durable", "{'action': 'delete', 'task': 'ship', 'failedFrom': '2026-01-01T00:00:00Z'}", 400))
                .contains("'failedFrom'", "Nothing was changed");
    }

    @Test
    void aTextSelectsNoTasksForACommand() throws Exception {
        assertThat(endpoint.post("/durable", "{'action': 'delete', 'task': 'ship', 'search': 'acme'}", 400))
                .contains("'search'", "Nothing was changed");
        assertThat(endpoint.status("/durable?search=acme", "{'action': 'delete', 'task': 'ship'}"))
                .isEqualTo(400);
    }

    @ParameterizedTest
    @CsvSource({
        "/durable?limit=many, limit",
        "/durable?key=, key",
        "/durable?id=x&task=ship, id",
        "/errors?unresolved=yes, unresolved",
        "/errors?asOf=today, asOf",
        "/durable?failedFrom=yesterday, failedFrom",
        "/durable?failedBefore=1900-01-01T00:00:00Z, failedBefore",
        "/durable?failedFrom=2026-01-02T00:00:00Z&failedBefore=2026-01-01T00:00:00Z, failedBefore",
        "/matches?action=retry&task=ship&failedBefore=2026-01-01T00:00:00Z, failedBefore",
        "/matches?task=ship, action",
        "/matches?action=cancel, task",
        "/matches?action=cancel&task=ship&search=acme, search",
        "/matches?action=retry&state=running, state",
        "/matches?action=retry&task=ship&after=1~x, asOf",
        "/matches?action=retry&task=ship&asOf=2999-01-01T00:00:00Z, asOf",
        "/schedules?after=odd, after",
        "/schedules?state=odd, state"
    })
    void aBadParameterIsNamed(String path, String parameter) throws Exception {
        assertThat(endpoint.status(path)).isEqualTo(400);
        assertThat(endpoint.get(path).get("message").asText()).contains("'" + parameter + "'");
    }
}
