package org.hatask.internal.metrics;

import static org.assertj.core.api.Assertions.assertThat;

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
                  - {expr: '%3$s', eval_time: 0m, exp_samples: []}
                  - {expr: '%3$s', eval_time: 1m, exp_samples: [{labels: '{task="mail"}', value: 1}]}
            """;

    @Test
    @Extended
    void theFirstRowShowsTheStatusTheConcernsAndTheFailingTasks(@TempDir Path directory) throws Exception {
        Map<String, String> row = Documented.firstDashboardRow();
        assertThat(row.keySet()).containsExactly("Status", "Open concerns", "Failing tasks");
        String test = INCIDENT.formatted(row.values().toArray()).replace("$job", "desk");
        Path file = Files.writeString(directory.resolve("test.yml"), test);

        Programs.Result result =
                Programs.run(List.of(Programs.assumeInstalled("promtool"), "test", "rules", file.toString()));

        assertThat(result.status()).as(result.output()).isZero();
    }
}
