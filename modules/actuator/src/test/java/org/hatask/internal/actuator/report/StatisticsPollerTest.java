package org.hatask.internal.actuator.report;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.hatask.internal.cluster.Node;
import org.hatask.support.Fixtures;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class StatisticsPollerTest {

    private static final NodeStatistics COUNTED = new NodeStatistics(
            2,
            Map.of("price", new HaReport.TaskOnNode(7, 1.5, 1, 0, 3.0, 9.0, 4, 0, null)),
            List.of(),
            List.of(new NodeStatistics.ComponentOnNode("feed", "", "FAILED", 7, "no route")),
            Map.of(),
            null);
    private static final List<Node> SIXTY = IntStream.range(0, 60)
            .mapToObj(i -> aNode("n" + i, "i" + i).at("http://h:1").build())
            .toList();

    private CompletableFuture<byte[]> answer = CompletableFuture.completedFuture(StatisticsPoller.write(COUNTED));
    private int questions;
    private long now;

    private final StatisticsPoller poller = new StatisticsPoller(
            node -> {
                questions++;
                return answer.isDone() ? answer.copy() : answer;
            },
            () -> now);

    @Test
    @Tag(Fixtures.TAG)
    void theStatisticsOfEachVersionAreRead() throws Exception {
        for (byte[] json : Fixtures.ofEachVersion("wire/statistics.json", StatisticsPoller.write(COUNTED))) {
            answer = CompletableFuture.completedFuture(json);
            now += Duration.ofSeconds(4).toNanos();

            assertThat(poller.poll(SIXTY)).containsEntry("n7", COUNTED);
        }
    }

    @Test
    void theStatisticsKeepTheirText() {
        assertThat(new String(StatisticsPoller.write(COUNTED), UTF_8)).isEqualTo("""
                {"queued":2,"tasks":{"price":{"calls":7,"perSecond":1.5,"failures":1,"retries":0,"p50Millis":3.0,\
                "p99Millis":9.0,"executed":4,"failedExecutions":0,"usualMillis":null}},"blocked":[],\
                "components":[{"name":"feed","group":"","state":"FAILED","sinceMillis":7,"problem":"no route"}]}""");
    }

    @Test
    void eachNodeIsPolledAtMostOncePerSecond() {
        for (int look = 0; look < 15; look++) {
            assertThat(new ClusterStatistics(poller.poll(SIXTY)).totals())
                    .isEqualTo(new HaReport.CallTotals(420, 90, 60, 0, 240, 0, 120));
            now += Duration.ofMillis(100).toNanos();
        }

        assertThat(questions).isEqualTo(2 * 60);
    }

    /** Waiting for each node, or in each poll, would take a minute. */
    @Test
    void nodesThatHangAreWaitedForOnceAndShowNoOldFigures() {
        poller.poll(SIXTY);
        answer = new CompletableFuture<>();

        for (int look = 0; look < 60; look++) {
            now += Duration.ofSeconds(4).toNanos();
            assertThat(poller.poll(SIXTY)).isEmpty();
        }

        answer.complete(StatisticsPoller.write(COUNTED));
        assertThat(poller.poll(SIXTY)).containsEntry("n7", COUNTED);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "null",
                "{}",
                "[",
                "{\"tasks\": {\"a\": {\"perSecond\": \"NaN\"}}, \"blocked\": []}",
                "{\"tasks\": {\"a\": null}, \"blocked\": []}"
            })
    void aMalformedResponseGivesNoStatistics(String json) {
        answer = CompletableFuture.completedFuture(json.getBytes(StandardCharsets.UTF_8));

        assertThat(poller.poll(SIXTY)).isEmpty();
    }
}
