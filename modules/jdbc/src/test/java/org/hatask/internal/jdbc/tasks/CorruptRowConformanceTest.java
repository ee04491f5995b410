package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.dao.DataAccessException;

/** Tests that a corrupt row stops no other task. */
abstract class CorruptRowConformanceTest extends TaskConnectionConformanceTest {

    @Test
    void flowOverridesThatAreCorruptAreSkipped(CapturedOutput output) {
        jdbc.update("INSERT INTO ha_control (cluster, name, concurrency, rate_count, rate_period_ms)"
                + " VALUES ('shop', 'a', 0, NULL, NULL), ('shop', 'b', NULL, 5, NULL),"
                + " ('shop', 'c', 2, NULL, NULL), ('other', 'd', 2, NULL, NULL)");
        assertThat(newest.limitOverrides()).containsOnlyKeys("c");
        assertThat(output).containsOnlyOnce("ha_control is invalid");
    }

    @Test
    void noTextColumnForgesALogLine(CapturedOutput output) {
        String forged = "x\r\nFORGED\u2028FORGED\u0085FORGED\u001b[2J";
        List<String> ids = new ArrayList<>();
        for (String column :
                List.of("id", "task", "unreadable_on", "attempts", "submitted_by", "progress", "cluster")) {
            TaskRecord task = submit(task("mail").build(newest));
            jdbc.update(
                    "UPDATE ha_task SET " + column + " = ? WHERE id = ?",
                    column.equals("cluster") ? "x\nFORGED" : forged,
                    task.id());
            ids.add(column.equals("id") ? forged : task.id());
        }
        jdbc.update("INSERT INTO ha_control (cluster, name, paused) VALUES ('shop', ?, TRUE)", forged);
        newest.workers().register(forged, "n1", "i1", LEASE);

        open(pool, settings()).afterPropertiesSet();
        List<Object> read = new ArrayList<>(List.of(
                newest.waiting(),
                newest.counts(),
                newest.paused(),
                newest.workers().ids()));
        newest.find(ids).forEach(task -> read.add(task.view()));

        assertThat(output).contains("contains a control character", "x  FORGED FORGED FORGED [2J");
        assertThat(output.getAll() + read).doesNotContain("\nFORGED", "\u2028", "\u0085", "\u001b[2J");
        assertThat(newest.counts().unreadable()).isEqualTo(4);
    }

    @Test
    void corruptRowsAreQuarantinedAndOtherTasksAreStillClaimed(CapturedOutput output) {
        register("w.1");
        List<TaskRecord> tasks = newest.submit(IntStream.range(0, 8)
                .mapToObj(i -> task("mail")
                        .idempotencyKey("k" + i)
                        .at(newest.now().minusSeconds(60 - i))
                        .build(newest))
                .toList());
        TaskRecord ended = change(Transitions.cancel(tasks.get(7), newest.now()));
        corrupt("ha_task", "attempts = '[{'", tasks.get(0));
        corrupt("ha_task", "failure = '{\"kind\":\"NONSENSE\"}'", tasks.get(1));
        corrupt("ha_task", "priority = 5000", tasks.get(2));
        corrupt("ha_task", "state = 'RUNNING', worker_id = 'w.1'", tasks.get(3));
        corrupt(
                "ha_task",
                "state = 'RUNNING', worker_id = 'gone', running_attempt = '[[1,\"n9\",0,0,null,null,null,\"RERUN\",false]]', attempts = 'null'",
                tasks.get(4));
        corrupt("ha_task_history", "attempts = ''", ended);

        assertThat(newest.abandoned(10, Set.of())).isEmpty();
        assertThat(newest.heldBy("w.1")).isEmpty();
        assertThat(pending(newest)).extracting(TaskRecord::id).containsExactlyInAnyOrder(id(tasks, 5), id(tasks, 6));
        assertThat(newest.claim(request("w.1", ALL, 10)))
                .extracting(TaskRecord::id)
                .containsExactly(id(tasks, 5), id(tasks, 6));
        assertThat(newest.find(tasks.stream().map(TaskRecord::id).toList())).hasSize(2);
        assertThat(newest.list(new TaskQuery(null, Set.of(), null, 2))).hasSize(2);
        TaskCounts counts = newest.counts();
        assertThat(counts.unreadable()).isEqualTo(6);
        assertThat(counts.byState()).containsEntry(TaskState.RUNNING, 2L).containsEntry(TaskState.PENDING, 0L);
        for (int i : new int[] {0, 1, 2, 3, 4, 7}) {
            assertThat(output.getAll().split("The record of task mail " + id(tasks, i), -1))
                    .hasSize(2);
        }
        assertThatExceptionOfType(TaskStoreException.class)
                .isThrownBy(() -> submit(task("mail").idempotencyKey("k0").build(newest)))
                .withMessageContaining(id(tasks, 0));

        jdbc.update("UPDATE ha_task SET attempts = '[]', state = quarantined_from WHERE id = ?", id(tasks, 0));
        assertThat(pending(newest)).extracting(TaskRecord::id).containsExactly(id(tasks, 0));
        assertThat(newest.counts().unreadable()).isEqualTo(5);
    }

    @Test
    void quarantinedTasksAreListedIfTheyHaltAKey() {
        TaskFlow keyed = new TaskFlow("a", 0, true, null);
        TaskRecord waiting = submit(task("mail").build(newest).withFlow(keyed));
        corrupt("ha_task", "state = 'QUARANTINED'", waiting);
        corrupt(
                "ha_task_history",
                "state = 'QUARANTINED'",
                change(Transitions.cancel(submit(task("mail").build(newest).withFlow(keyed)), newest.now())));
        corrupt(
                "ha_task",
                "state = 'QUARANTINED'",
                submit(task("fax").build(newest).withFlow(keyed)));
        corrupt("ha_task", "state = 'QUARANTINED'", submit(task("mail").build(newest)));
        submit(task("mail").build(newest).withFlow(keyed));

        assertThat(newest.quarantined("mail", 10)).containsExactly(waiting.id());
    }

    @Test
    void corruptRowsDoNotShortenAPage() {
        List<TaskRecord> tasks = newest.submit(IntStream.range(0, 6)
                .mapToObj(
                        i -> task("mail").at(newest.now().minusSeconds(60 - i)).build(newest))
                .toList());
        corrupt("ha_task", "attempts = '{}'", tasks.get(2));
        corrupt("ha_task", "attempts = '{}'", tasks.get(4));
        assertThat(newest.list(new TaskQuery(null, Set.of(), null, 4)))
                .extracting(TaskRecord::id)
                .containsExactly(id(tasks, 5), id(tasks, 3), id(tasks, 1), id(tasks, 0));
    }

    @ParameterizedTest
    @ValueSource(strings = {"FROZEN", "SUCCEEDED"})
    void theTaskTableRefusesAStateThatNoQueryWouldFind(String state) {
        TaskRecord task = submit(task("mail").build(newest));
        assertThatExceptionOfType(DataAccessException.class)
                .isThrownBy(() -> corrupt("ha_task", "state = '" + state + "'", task))
                .withMessageMatching("(?is).*constraint.*");
    }

    /** Returns SQL for times that the columns accept, but that no task can have. */
    private List<String> impossibleTimes() {
        return switch (database()) {
            case POSTGRESQL -> List.of("'infinity'", "'200000-01-01'", "'1969-01-01'", "'-infinity'");
            case MYSQL -> List.of("'1969-01-01'", "'1000-01-01'", "'0001-01-01'");
            default -> List.of("'200000-01-01'", "'1969-01-01'", "'-200000-01-01'");
        };
    }

    @Test
    void aListSkipsRowsWithImpossibleSubmissionTimes() {
        TaskRecord honest = submit(task("mail").build(newest));
        for (String time : impossibleTimes()) {
            corrupt("ha_task", "submitted_at = " + time, submit(task("mail").build(newest)));
        }

        assertThat(newest.list(new TaskQuery(null, Set.of(), null, 2)))
                .extracting(TaskRecord::id)
                .containsExactly(honest.id());
    }

    @Test
    void extremeNumbersInOneRowStopNoOtherTask() {
        register("w.1");
        List<String> changes = new ArrayList<>();
        for (long value : new long[] {Long.MAX_VALUE, Long.MAX_VALUE - 1, 1L << 40, -Long.MAX_VALUE, Long.MIN_VALUE}) {
            changes.add("claim_no = " + value);
        }
        for (String time : List.of("1000-01-01 00:00:00", "9999-12-31 00:00:00")) {
            jdbc.update(
                    "INSERT INTO ha_worker (cluster, id, node_id, incarnation, lease_until) VALUES ('shop', '%1$s', 'n', 'i', '%1$s')"
                            .formatted(time));
        }
        for (String column : List.of("submitted_at", "due_at", "expires_at", "ended_at", "failed_at")) {
            impossibleTimes().forEach(time -> changes.add(column + " = " + time));
            changes.add(column + " = '9999-12-30'");
        }
        for (String column : List.of("priority", "max_attempts", "attempts_before", "failures", "node_deaths")) {
            changes.addAll(List.of(column + " = " + Integer.MAX_VALUE, column + " = " + Integer.MIN_VALUE));
        }
        for (String change : changes) {
            for (String state : List.of(
                    "state = 'PENDING'",
                    "state = 'RUNNING', worker_id = 'gone', running_attempt = '[[1,\"n9\",0,0,null,null,null,\"RERUN\",false]]'",
                    change.startsWith("ended_at") ? "state = 'FAILED'" : "state = 'FAILED', ended_at = '2000-01-01'")) {
                corrupt("ha_task", state + ", " + change, submit(task("mail").build(newest)));
            }
        }
        TaskRecord honest = submit(task("mail").build(newest));

        // Lists come last, because they quarantine the rows that the other statements must survive.
        assertThat(newest.counts().oldestDue(name -> true)).isPositive();
        assertThat(newest.waiting()).isNotEmpty();
        assertThat(newest.failureChecksums(100)).isNotEmpty();
        assertThat(newest.failedRuns("mail", 100)).isNotEmpty();
        assertThat(newest.claim(request("w.1", ALL, 200)))
                .extracting(TaskRecord::id)
                .contains(honest.id());
        newest.workers().release("w.1");
        newest.workers().expire(newest.now().plusSeconds(60));
        Instant now = newest.now();
        assertThat(TestWrites.writeAll(
                        newest,
                        newest.abandoned(200, Set.of()).stream()
                                .map(task -> Transitions.markLost(task, now, "lost", 3))
                                .toList()))
                .containsOnly(true);
        TestWrites.writeAll(
                newest,
                newest.outdated(200).stream()
                        .map(task -> Transitions.markExpired(task, now))
                        .toList());
        newest.runMaintenance();
        assertThat(newest.prune(now.minusSeconds(60), 200)).isPositive();
        assertThat(newest.list(new TaskQuery(null, Set.of(), null, 200)))
                .extracting(TaskRecord::id)
                .contains(honest.id());
        assertThat(find(honest.id()).state() == TaskState.RUNNING).isFalse();
    }

    @Test
    void aRowWhoseIdIsInTheHistoryIsQuarantinedAndTheOthersFinish() {
        TaskRecord old = change(Transitions.cancel(submit(task("mail").build(newest)), newest.now()));
        TaskRecord planted = submit(task("mail").build(newest));
        TaskRecord honest = submit(task("mail").build(newest));
        corrupt("ha_task_history", "id = '" + planted.id() + "'", old);
        assertThat(newest.summaries(List.of(planted.id()))).hasSize(1);

        assertThat(TestWrites.writeAll(
                        newest,
                        List.of(Transitions.cancel(planted, newest.now()), Transitions.cancel(honest, newest.now()))))
                .endsWith(true);

        assertThat(jdbc.queryForObject("SELECT state FROM ha_task", String.class))
                .isEqualTo("QUARANTINED");
        assertThat(jdbc.queryForList("SELECT state FROM ha_task_history", String.class))
                .containsExactly("CANCELLED", "CANCELLED");
    }

    private void corrupt(String table, String how, TaskRecord task) {
        assertThat(jdbc.update("UPDATE " + table + " SET " + how + " WHERE id = ?", task.id()))
                .isEqualTo(1);
    }

    private static String id(List<TaskRecord> tasks, int index) {
        return tasks.get(index).id();
    }
}
