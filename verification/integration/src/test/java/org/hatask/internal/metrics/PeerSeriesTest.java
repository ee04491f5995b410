package org.hatask.internal.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.hatask.HaTask;
import org.hatask.OffRole;
import org.hatask.integration.Operator;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.support.Extended;
import org.hatask.support.GuideCode;
import org.hatask.support.Polling;
import org.hatask.support.metrics.Documented;
import org.hatask.support.metrics.Scrape;
import org.hatask.support.process.Programs;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/**
 * Tests the section "Large clusters" of the metrics page. Node n1 has the filter of that section, and n2 has none. The tests
 * with faults come last, because their concerns can outlast them.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(180)
@Extended
class PeerSeriesTest {

    private static final String PROMTOOL_TEST = """
            rule_files: ['%s']
            tests:
              - interval: 1m
                input_series: [%s]
                alert_rule_test:
                  - {eval_time: 15m, alertname: HaNodeSick}
                  - eval_time: 15m
                    alertname: HaNeedsAttention
                    exp_alerts:
                      - exp_labels: {severity: warning, job: desk}
                        exp_annotations: {summary: "The status of desk has concerns. See the console or /actuator/ha/status."}
            """;

    static class Desk {

        @Value("${ha.node.id}")
        String nodeId;

        @HaTask
        public String where() {
            return nodeId;
        }

        /** Runs on the calling node, which therefore stays slow without a gap. */
        @HaTask(slowAfter = "100ms", offRole = OffRole.REJECT)
        public void slow() {
            Polling.pause(Duration.ofMillis(150));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(Desk.class)
    static class Application {}

    @TempDir
    static Path folder;

    private static TestNodes nodes;

    @BeforeAll
    static void start() throws Exception {
        String filter = """
                import io.micrometer.core.instrument.config.MeterFilter;
                import org.springframework.context.annotation.Bean;
                class FilterOfThePage { %s }
                """.formatted(new GuideCode("docs/metrics.md").sampleWith("MeterFilter"));
        Class<?> source =
                GuideCode.compile(filter, MethodHandles.lookup(), folder).get(0);
        nodes = new TestNodes(
                Application.class,
                TestNodes.ALL_AUTO_CONFIGURATIONS,
                "management.endpoints.web.exposure.include=ha,prometheus",
                "ha.failure-detection.window=3s",
                "ha.failure-detection.minimum-calls=1");
        nodes.start("n1", "spring.main.sources=" + source.getName());
        nodes.startAll("n2");
        nodes.makeMaster("n1");
        for (String id : List.of("n1", "n2")) {
            breaker(id, "payment");
            await().until(() -> !nodes.bean(id, Desk.class).where().equals(id));
        }
    }

    @AfterAll
    static void stop() throws Exception {
        nodes.close();
    }

    @Test
    @Order(1)
    void thePageCountsTheSeriesOfAPair() throws IOException {
        int forPeer = seriesAbout("n1", scrape("n2")).size();
        int forItself = seriesAbout("n2", scrape("n2")).size();

        assertThat(section())
                .contains("%d series for each other node, and %d for itself".formatted(forPeer, forItself))
                .contains("%d × n² − %d × n".formatted(forPeer, forPeer - forItself))
                .contains(String.format(Locale.ROOT, "%,d with 30 nodes", 30 * (29 * forPeer + forItself)))
                .contains(String.format(Locale.ROOT, "%,d with 100", 100 * (99 * forPeer + forItself)));
    }

    @Test
    @Order(1)
    void theFilterRemovesTheSeriesOfPairsButNotThoseOfTheApplicationsBreakers() {
        assertThat(seriesAbout("n2", scrape("n1"))).isEmpty();
        assertThat(seriesAbout("n1", scrape("n1"))).isEmpty();
        assertThat(seriesAbout("payment", scrape("n1")))
                .isNotEmpty()
                .hasSameSizeAs(seriesAbout("payment", scrape("n2")));
    }

    @Test
    @Order(1)
    void thePageNamesExactlyTheRulesAndPanelsThatLoseTheirSeries() throws IOException {
        Set<String> lost = scrape("n2").names();
        lost.removeAll(scrape("n1").names());

        assertThat(usersOf(lost, Documented.alerts())).hasSameElementsAs(listedAfter("stay silent:", "`(\\w+)`"));
        assertThat(usersOf(lost, Documented.panels())).hasSameElementsAs(listedAfter("stay empty:", "\\*(.+?)\\*"));
    }

    @Test
    @Order(2)
    void aSickNodeStillNeedsAttention() throws IOException {
        CircuitBreaker breaker = breaker("n1", "ha-task-n2");
        try {
            assertNeedsAttention("is SICK", breaker::transitionToForcedOpenState);
        } finally {
            breaker.transitionToClosedState();
        }
    }

    @Test
    @Order(3)
    void aSlowNodeStillNeedsAttention() throws IOException {
        assertNeedsAttention("is SLOW", nodes.bean("n2", Desk.class)::slow);
    }

    @Test
    @Order(4)
    void anUnreachableNodeStillNeedsAttention() throws IOException {
        nodes.stop("n2");
        nodes.start("n3", "ha.security.key=dGhlIGtleSBvZiBzb21lIG90aGVyIGNsdXN0ZXIgISE=");

        assertNeedsAttention("is UNREACHABLE", nodes.bean("n1", Desk.class)::where);
    }

    /** Repeats the fault until it is the only concern of n1. Then lets promtool see that scrape for 15 minutes. */
    private static void assertNeedsAttention(String concern, Runnable fault) throws IOException {
        String promtool = Programs.assumeInstalled("promtool");
        Scrape scrape = await().until(
                        () -> {
                            fault.run();
                            return scrape("n1");
                        },
                        seen -> seen.sum("ha_concerns") == 1 && hasOnlyConcern(concern));
        String series = scrape.samples().stream()
                .filter(sample -> sample.name().startsWith("ha_") && Double.isFinite(sample.value()))
                .map(PeerSeriesTest::asConstantSeries)
                .collect(Collectors.joining(", "));
        Path test = Files.writeString(folder.resolve("test.yml"), PROMTOOL_TEST.formatted(Documented.ALERTS, series));

        Programs.Result result = Programs.run(List.of(promtool, "test", "rules", test.toString()));

        assertThat(result.status()).as(result.output()).isZero();
    }

    private static boolean hasOnlyConcern(String text) {
        List<JsonNode> concerns = Operator.read(nodes.node("n1"), "status").findParents("severity").stream()
                .filter(concern -> !concern.path("severity").asText().equals("INFO"))
                .toList();
        return concerns.size() == 1 && concerns.get(0).path("text").asText().startsWith(text);
    }

    private static String asConstantSeries(Scrape.Sample sample) {
        String labels = sample.labels().entrySet().stream()
                .map(label -> ", %s=\"%s\"".formatted(label.getKey(), label.getValue()))
                .collect(Collectors.joining());
        return String.format(
                Locale.ROOT, "{series: '%s{job=\"desk\"%s}', values: %fx15}", sample.name(), labels, sample.value());
    }

    private static Scrape scrape(String id) {
        return Scrape.of(nodes.port(id));
    }

    private static CircuitBreaker breaker(String id, String name) {
        return nodes.bean(id, CircuitBreakerRegistry.class).circuitBreaker(name);
    }

    /** Searches all labels, so that a new kind of meter is found too. A node exports its marks only for itself. */
    private static List<Scrape.Sample> seriesAbout(String subject, Scrape scrape) {
        return scrape.samples().stream()
                .filter(sample -> !sample.name().equals("ha_node_excluded"))
                .filter(sample -> sample.labels().values().stream().anyMatch(value -> value.endsWith(subject)))
                .toList();
    }

    private static List<String> usersOf(Set<String> metrics, Map<String, String> expressions) {
        return expressions.keySet().stream()
                .filter(name -> Documented.selectors(expressions.get(name)).stream()
                        .anyMatch(selector -> metrics.contains(selector.name())))
                .toList();
    }

    private static List<String> listedAfter(String start, String item) throws IOException {
        String sentence = section().split(start + "\\*\\*")[1].split("\\.")[0];
        return Pattern.compile(item)
                .matcher(sentence)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private static String section() throws IOException {
        return Files.readString(Documented.PAGE)
                .split("\n## Large clusters\n")[1]
                .split("\n## ")[0];
    }
}
