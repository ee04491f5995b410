package org.hatask.campaign.programs.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.campaign.programs.scenario.Declaration.SCHEDULED;

import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import org.hatask.Delivery;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.TaskState;
import org.hatask.campaign.programs.check.Checker;
import org.hatask.campaign.programs.check.Violation;
import org.hatask.campaign.programs.history.History;
import org.hatask.campaign.programs.history.Recording;
import org.hatask.campaign.programs.history.Rows;
import org.hatask.campaign.programs.history.StoredTask;
import org.hatask.campaign.programs.scenario.Operation;
import org.hatask.campaign.programs.scenario.Scenario;
import org.hatask.support.Extended;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** Plays only the changes of schedules of a seed, on one node without faults, so that a mutation can show that their checks work. */
@Extended
class SubscriptionsTest {

    @EnableAutoConfiguration
    static class Application {

        @HaTask(name = SCHEDULED, delivery = Delivery.DURABLE)
        public void runSchedule() {}
    }

    @Test
    void theChangesOfSchedulesKeepThePromises() {
        Scenario scenario = Scenario.of(366, Duration.ofSeconds(15));
        try (ConfigurableApplicationContext node = new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.NONE)
                // The default name would select the settings of the fault campaign.
                .properties("spring.config.name=none", "ha.standalone=true", "ha.task-store.type=jdbc")
                .run()) {
            JdbcTemplate jdbc = node.getBean(JdbcTemplate.class);
            Rows.createTables(jdbc);
            Subscriptions subscriptions = new Subscriptions(node.getBean(HaSchedules.class), jdbc);

            for (Operation operation : scenario.allOperations()) {
                if (operation instanceof Operation.ChangeSchedule change) {
                    node.getBean(TransactionTemplate.class).executeWithoutResult(transaction -> {
                        subscriptions.apply(change);
                        if (change.transaction().end() == Operation.Transaction.End.ROLLBACK) {
                            transaction.setRollbackOnly();
                        }
                    });
                }
            }

            Rows rows = Rows.read(jdbc);
            assertThat(rows.scheduleChanges()).anyMatch(Rows.ScheduleChange::storedRun);
            assertThat(Checker.checkSafety(new History(scenario, recording(rows, node.getBean(HaTasks.class)))))
                    .extracting(Violation::promise)
                    .isEmpty();
        }
    }

    private static Recording recording(Rows rows, HaTasks tasks) {
        List<StoredTask> runs = tasks.list(SCHEDULED, EnumSet.allOf(TaskState.class), 1000).stream()
                .map(task -> StoredTask.of(task, Instant.now()))
                .toList();
        return new Recording(
                0, List.of(), List.of(), List.of(), List.of(), List.of(), List.of(), List.of(), List.of(), rows,
                List.of(), runs);
    }
}
