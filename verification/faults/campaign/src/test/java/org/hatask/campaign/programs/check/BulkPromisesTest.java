package org.hatask.campaign.programs.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.hatask.TaskState;
import org.hatask.campaign.programs.history.Answer;
import org.hatask.campaign.programs.history.BulkRun;
import org.hatask.campaign.programs.history.History;
import org.hatask.campaign.programs.history.Interval;
import org.hatask.campaign.programs.history.Recording;
import org.hatask.campaign.programs.history.Rows;
import org.hatask.campaign.programs.history.StoredTask;
import org.hatask.campaign.programs.scenario.Operation;
import org.hatask.campaign.programs.scenario.Scenario;
import org.hatask.campaign.programs.scenario.Situation;
import org.junit.jupiter.api.Test;

/** Checks histories of two bulk tasks of one tenant. */
class BulkPromisesTest {

    private static final Scenario SCENARIO = Scenario.of(1, Duration.ZERO);
    private static final List<Operation.Submit> TASKS = SCENARIO.aimedRounds().stream()
            .filter(round -> round.situation() == Situation.FAILED_BULK)
            .flatMap(round -> round.submissions().stream())
            .limit(2)
            .toList();
    private static final List<String> IDS =
            TASKS.stream().map(task -> task.program().id()).toList();

    private final List<BulkRun> runs = new ArrayList<>(List.of(new BulkRun(1, "n1", "tenant1", IDS)));
    private final List<Rows.Written> rows = new ArrayList<>(
            IDS.stream().map(id -> new Rows.Written(id, 0, "", 2)).toList());

    @Test
    void aRunThatCommitsOnceBreaksNoPromise() {
        assertThat(brokenPromises(TaskState.SUCCEEDED)).isEmpty();
    }

    @Test
    void aMissingOrRepeatedEffectIsFound() {
        rows.set(1, rows.getFirst());

        assertThat(brokenPromises(TaskState.SUCCEEDED)).hasSize(2).allMatch(promise -> promise.contains("one effect"));
    }

    @Test
    void theEffectOfACancelledTaskIsFound() {
        assertThat(brokenPromises(TaskState.CANCELLED)).hasSize(2).allMatch(promise -> promise.contains("one effect"));
    }

    @Test
    void aRunOfAnotherTenantIsFound() {
        runs.set(0, new BulkRun(1, "n1", "tenant2", IDS));

        assertThat(brokenPromises(TaskState.SUCCEEDED))
                .singleElement()
                .asString()
                .contains("Tenants never");
    }

    @Test
    void tasksThatJoinAgainAfterAFailedRunAreFound() {
        runs.add(new BulkRun(2, "n1", "tenant1", IDS));

        assertThat(brokenPromises(TaskState.SUCCEEDED)).hasSize(2).allMatch(promise -> promise.contains("alone"));
    }

    private List<String> brokenPromises(TaskState state) {
        Interval time = new Interval(0, 0);
        List<Answer> answers = TASKS.stream()
                .map(task -> new Answer(
                        task, "n1", time, new Answer.Reply(task.program().id(), true, time)))
                .toList();
        List<StoredTask> tasks = IDS.stream()
                .map(id -> new StoredTask(id, "BULK", state, 1, 0, null, null, null, null))
                .toList();
        Recording recording = new Recording(
                0,
                List.of(),
                runs,
                List.of(),
                answers,
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                new Rows(rows, List.of(), List.of(), List.of()),
                List.of(),
                tasks);
        List<Violation> violations = new ArrayList<>();
        new BulkPromises(new History(SCENARIO, recording), violations).check();
        return violations.stream().map(Violation::promise).toList();
    }
}
