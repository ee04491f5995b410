package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.Transitions;
import org.hatask.internal.durable.model.ScheduledRun;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** Changes each column of an encrypted task, as an attacker who can write to the tables but has no key. */
abstract class TamperingConformanceTest {

    abstract JdbcTemplate jdbc();

    abstract TaskStore store();

    static List<String> forgeries() {
        return List.of(
                "task = 'other'",
                "signature = 'other'",
                "submitted_by = 'other'",
                "submitted_at = expires_at",
                "idempotency_key = 'other'",
                "idempotency_key = NULL",
                "task_key = NULL",
                "task_key = arguments",
                "ordered = FALSE",
                "max_attempts = 1",
                "on_failure = 'other'",
                "on_failure = NULL",
                "expires_at = submitted_at",
                "expires_at = NULL",
                "schedule_id = 'other'",
                "schedule_id = NULL",
                "scheduled_for = expires_at",
                "arguments = '[]'",
                "arguments = 'enc:none:W10= enc:none:W10='",
                "arguments = 'enc:'",
                "arguments = task_key",
                "attempts = '[[1,\"n1\",0,1,2,\"SUCCEEDED\",null,\"RERUN\",false]]'",
                "progress = 'done'",
                "failure = '{\"kind\":\"THREW\",\"message\":\"no\"}'",
                "result = 'null'",
                "state = 'SUCCEEDED', ended_at = submitted_at");
    }

    @ParameterizedTest
    @MethodSource("forgeries")
    void aChangedTaskIsNotRead(String change) {
        assertNotRead("ha_task", this::waiting, change);
    }

    @ParameterizedTest
    @ValueSource(strings = {"NULL", "'null'", "''", "arguments", "attempts"})
    void aForgedSuccessInTheHistoryIsNotRead(String result) {
        assertNotRead("ha_task_history", this::cancelled, "state = 'SUCCEEDED', result = " + result);
    }

    private void assertNotRead(String table, Supplier<String> newTask, String change) {
        // The first read quarantines a row, so each kind of read gets its own task.
        List<String> ids = List.of(newTask.get(), newTask.get());
        assertThat(store().find(ids)).hasSize(2);
        assertThat(store().summaries(ids)).hasSize(2);

        assertThat(jdbc().update("UPDATE " + table + " SET " + change + " WHERE id IN (?, ?)", ids.toArray()))
                .isEqualTo(2);

        assertThat(store().find(ids.subList(0, 1))).isEmpty();
        assertThat(store().summaries(ids.subList(1, 2))).isEmpty();
    }

    private String waiting() {
        String id = UUID.randomUUID().toString();
        TaskRecord task = TaskRecord.submitted(
                        id, "mail", "()void", "[]", store().now(), "n1", id, Duration.ZERO, Duration.ofDays(1), 3)
                .withFlow(new TaskFlow(id, 0, true, null))
                .withSchedule(new ScheduledRun(id, store().now()))
                .withOnFailure("refund");
        store().submit(List.of(task));
        return id;
    }

    private String cancelled() {
        String id = waiting();
        TestWrites.write(store(), Transitions.cancel(store().find(List.of(id)).get(0), store().now()));
        store().runMaintenance();
        return id;
    }
}
