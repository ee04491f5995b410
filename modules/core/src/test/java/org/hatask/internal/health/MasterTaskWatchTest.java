package org.hatask.internal.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.Role;
import org.hatask.TaskKey;
import org.hatask.internal.cluster.NodeMarks.MasterTaskProblem;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.execute.TaskExecutor.OpenAttempt;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;

/** Runs in simulated time. */
class MasterTaskWatchTest {

    private static final Outcome FAILED = Outcome.Failed.of(new IOException("disk full"));
    private static final Outcome SUCCEEDED = new Outcome.Succeeded(null);
    private static final Outcome TIMED_OUT = new Outcome.Unknown("timeout", true);

    static class Desk {
        @HaTask(role = Role.MASTER)
        public void settle() {}

        @HaTask(role = Role.MASTER, timeout = "3s")
        public void quick() {}

        @HaTask(role = Role.MASTER, timeout = "2m")
        public void report() {}

        @HaTask(role = Role.MASTER, slowAfter = "2m")
        public void export() {}

        @HaTask(role = Role.MASTER, limit = @Limit(ordered = true))
        public void book(@TaskKey String account) {}

        @HaTask(role = Role.MASTER, delivery = Delivery.DURABLE, timeout = "3s")
        public void stored() {}
    }

    private final TaskDefinition settle = Tasks.of(Desk.class, "settle");
    private final TaskDefinition quick = Tasks.of(Desk.class, "quick");
    private final MasterTaskWatch watch = new MasterTaskWatch();
    private long now = -7;

    private void runEverySecond(int times, TaskDefinition task, Outcome outcome) {
        for (int i = 0; i < times; i++) {
            now += Duration.ofSeconds(1).toNanos();
            watch.recordRun(task, outcome, task.timeout().toNanos(), now);
        }
    }

    private Collection<MasterTaskProblem> problemsWith(int calls, TaskDefinition task, int seconds) {
        Duration time = Duration.ofSeconds(seconds);
        return watch.problems(Collections.nCopies(calls, new OpenAttempt(task, time, time)), now)
                .values();
    }

    private Collection<MasterTaskProblem> problems() {
        return watch.problems(List.of(), now).values();
    }

    @Test
    void fiveExceptionsInARowAreReportedUntilASuccessOrAQuietMinute() {
        runEverySecond(4, settle, FAILED);
        assertThat(problems()).isEmpty();
        runEverySecond(60, settle, FAILED);
        assertThat(problems()).containsExactly(new MasterTaskProblem("keeps failing with java.io.IOException", false));

        runEverySecond(1, settle, SUCCEEDED);
        assertThat(problems()).isEmpty();

        runEverySecond(5, settle, FAILED);
        runEverySecond(60, quick, SUCCEEDED);
        assertThat(problems()).isEmpty();
    }

    @Test
    void manyHangingCallsBlockTheMasterUnlessAnotherAttemptSucceeds() {
        assertThat(problemsWith(100, settle, 29)).isEmpty();
        assertThat(problemsWith(1, settle, 30))
                .containsExactly(new MasterTaskProblem("has not returned for more than 30s", false));
        assertThat(problemsWith(5, settle, 30))
                .extracting(MasterTaskProblem::blocking)
                .containsExactly(true);

        runEverySecond(1, quick, SUCCEEDED);

        assertThat(problemsWith(5, settle, 30))
                .extracting(MasterTaskProblem::blocking)
                .containsExactly(false);
    }

    @Test
    void timeoutsBlockTheMasterAfterHalfAMinute() {
        runEverySecond(10, quick, TIMED_OUT);
        assertThat(problems()).extracting(MasterTaskProblem::blocking).containsExactly(false);

        runEverySecond(25, quick, TIMED_OUT);

        assertThat(problems()).containsExactly(new MasterTaskProblem("keeps running into its timeout of 3s", true));
    }

    @Test
    void aTaskMayTakeAsLongAsItDeclaresAndAStoredTaskHasNoLimit() {
        for (String name : List.of("report", "export")) {
            assertThat(problemsWith(5, Tasks.of(Desk.class, name), 119)).isEmpty();
            assertThat(problemsWith(5, Tasks.of(Desk.class, name), 120)).hasSize(1);
        }
        assertThat(problemsWith(5, Tasks.of(Desk.class, "stored").asRun(), 3600))
                .isEmpty();
    }

    @Test
    void aHangingCallOfAnOrderedTaskIsReported() {
        assertThat(problemsWith(1, Tasks.of(Desk.class, "book"), 30)).hasSize(1);
    }

    @Test
    void theTimeoutsOfAStoredTaskDoNotBlockTheMaster() {
        runEverySecond(40, Tasks.of(Desk.class, "stored").asRun(), TIMED_OUT);

        assertThat(problems()).extracting(MasterTaskProblem::blocking).containsExactly(false);
    }
}
