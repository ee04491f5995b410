package org.hatask.internal.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.hatask.support.Extended;
import org.hatask.support.metrics.Documented;
import org.hatask.support.process.Programs;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Evaluates the queries of the documentation's Grafana dashboard with Prometheus's own tool. */
class DashboardTest {

    /** The cluster is healthy in minute 0. Then a task fails, and in minute 2 the master is missing too. */
    private static final String INCIDENT = """
            tests:
              - interval: 1m
                input_series:
                  - {series: 'ha_concerns{job="desk", instance="a"}', values: 0 1 2}
                  - {series: 'ha_concerns{job="desk", instance="b"}', values: 0 1 1}
                  - {series: 'ha_tasks_runnable{job="desk", instance="a", tasks="master"}', values: 1 1 0}
                  - {series: 'ha_tasks_runnable{job="desk", instance="a", tasks="any"}', values: 1 1 1}
                  - {series: 'ha_tasks_failing{job="desk", instance="a", task="mail"}', values: 0 1 1}
                  - {series: 'ha_tasks_failing{job="desk", instance="b", task="mail"}', values: 0 1 1}
                  - {series: 'ha_tasks_failing{job="desk", instance="a", task="price"}', values: 0 0 0}
                promql_expr_test:
                  - {expr: '%1$s', eval_time: 0m, exp_samples: [{value: 0}]}
                  - {expr: '%1$s', eval_time: 1m, exp_samples: [{value: 1}]}
                  - {expr: '%1$s', eval_time: 2m, exp_samples: [{value: 2}]}
                  - {expr: '%1$s', eval_time: 10m, exp_samples: []}
                  - {expr: '%2$s', eval_time: 2m, exp_samples: [{value: 2}]}
                  - {expr: '%3$s', eval_time: 0m, exp_samples: [{labels: '{task="None"}', value: 0}]}
                  - {expr: '%3$s', eval_time: 1m, exp_samples: [{labels: '{task="mail"}', value: 1}]}
            """;

    /** Node a is disconnected from minute 1 on, and node b from minute 2 on. */
    private static final String STORE_OUTAGE = """
            tests:
              - interval: 1m
                input_series:
                  - {series: 'ha_coordination_state{job="desk", instance="a", state="connected"}', values: 1 0 0}
                  - {series: 'ha_coordination_state{job="desk", instance="b", state="connected"}', values: 1 1 0}
                  - {series: 'ha_cluster_members{job="desk", instance="a", state="up"}', values: 2 2 2}
                  - {series: 'ha_cluster_members{job="desk", instance="b", state="up"}', values: 2 1 1}
                  - {series: 'ha_cluster_master_absent_seconds{job="desk", instance="a"}', values: 0 NaN NaN}
                  - {series: 'ha_cluster_master_absent_seconds{job="desk", instance="b"}', values: 0 7 NaN}
                promql_expr_test:
                  - {expr: '%1$s', eval_time: 1m, exp_samples: [{value: 1}]}
                  - {expr: '%1$s', eval_time: 2m, exp_samples: []}
                  - {expr: '%2$s', eval_time: 1m, exp_samples: [{value: 7}]}
                  - {expr: '%2$s', eval_time: 2m, exp_samples: []}
            """;

    @Test
    @Extended
    void theFirstRowShowsTheStatusTheConcernsAndTheFailingTasks(@TempDir Path directory) throws Exception {
        Map<String, String> row = Documented.firstDashboardRow();
        assertThat(row.keySet()).containsExactly("Status", "Open concerns", "Failing tasks");

        assertPromtoolPasses(INCIDENT.formatted(row.values().toArray()), directory);
    }

    /** Grafana reduces a query over a range to its last value, however old that value is. */
    @Test
    void everyTileQueriesOnlyThePresent() throws Exception {
        assertThat(Documented.tiles())
                .isNotEmpty()
                .allSatisfy((title, query) ->
                        assertThat(query.path("instant").asBoolean()).as(title).isTrue());
    }

    @Test
    @Extended
    void tilesHaveNoDataThatOnlyADisconnectedNodeReports(@TempDir Path directory) throws Exception {
        Map<String, String> panels = Documented.panels();

        assertPromtoolPasses(
                STORE_OUTAGE.formatted(
                        panels.get("Members up").strip(),
                        panels.get("Current time without a master").strip()),
                directory);
    }

    private static void assertPromtoolPasses(String test, Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("test.yml"), test.replace("$job", "desk"));

        Programs.Result result =
                Programs.run(List.of(Programs.assumeInstalled("promtool"), "test", "rules", file.toString()));

        assertThat(result.status()).as(result.output()).isZero();
    }
}
