package org.hatask.internal.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskKey;
import org.hatask.internal.cluster.NodeMarks.MasterTaskProblem;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.execute.RunningAttempts.OpenAttempt;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.server.ResponseStatusException;

/** Runs in simulated time. */
class MasterTaskWatchTest {

    private static final Outcome FAILED = Outcome.Failed.of(new IOException("disk full"));
    private static final Outcome SUCCEEDED = new Outcome.Succeeded(null);
    private static final Outcome TIMED_OUT = new Outcome.Unknown("timeout", true);

    @ResponseStatus(HttpStatus.CONFLICT)
    @SuppressWarnings("serial")
    static class SoldOut extends RuntimeException {}

    static class Desk {
        @HaTask(role = Role.MASTER, retry = @Retry(maxAttempts = 3, noRetryFor = IllegalArgumentException.class))
        public void order() {}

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
    private final Map<String, Duration> usual = new HashMap<>();
    private final MasterTaskWatch watch = new MasterTaskWatch(usual::get);
    private long now = -7;

    private void runEverySecond(int times, TaskDefinition task, Outcome outcome) {
        for (int i = 0; i < times; i++) {
            now += Duration.ofSeconds(1).toNanos();
            watch.recordRun(
                    Tasks.call(task, "call" + now),
                    outcome,
                    task.direct().timeout().toNanos(),
                    now);
        }
    }

    private Collection<MasterTaskProblem> problemsWith(int calls, TaskDefinition task, int seconds) {
        Duration time = Duration.ofSeconds(seconds);
        return watch.problems(
                        Collections.nCopies(
                                calls, new OpenAttempt(task, task.direct().timeout(), time, time)),
                        now)
                .values();
    }

    private Collection<MasterTaskProblem> problems() {
        return watch.problems(List.of(), now).values();
    }

    @Test
    void fiveExceptionsInARowAreReportedUntilASuccessOrAQuietHour() {
        runEverySecond(4, settle, FAILED);
        assertThat(problems()).isEmpty();
        runEverySecond(60, settle, FAILED);
        assertThat(problems()).containsExactly(new MasterTaskProblem("keeps failing with java.io.IOException", false));

        runEverySecond(1, settle, SUCCEEDED);
        assertThat(problems()).isEmpty();

        runEverySecond(5, settle, FAILED);
        runEverySecond(3599, quick, SUCCEEDED);
        assertThat(problems()).hasSize(1);
        runEverySecond(1, quick, SUCCEEDED);
        assertThat(problems()).isEmpty();
    }

    @Test
    void theRetriesOfACallCountAgainstTheNodeButNotInTheReport() {
        for (int attempt = 0; attempt < 12; attempt++) {
            watch.recordRun(Tasks.call(settle, "call" + attempt % 4), FAILED, 0, now);
        }

        assertThat(problems()).isEmpty();
        assertThat(watch.keepsFailing(now)).isTrue();
    }

    @Test
    void rejectedRequestsCountAgainstTheNodeButNotInTheReport() {
        TaskDefinition order = Tasks.of(Desk.class, "order");
        for (Exception rejection : List.of(
                new ResponseStatusException(HttpStatus.BAD_REQUEST), new SoldOut(), new NumberFormatException())) {
            runEverySecond(5, order, Outcome.Failed.of(rejection));
            assertThat(problems()).isEmpty();
            assertThat(watch.keepsFailing(now)).isTrue();
        }

        runEverySecond(3, order, Outcome.Failed.of(new ResponseStatusException(HttpStatus.BAD_GATEWAY)));
        runEverySecond(2, order, Outcome.Failed.of(new HttpClientErrorException(HttpStatus.UNAUTHORIZED)));
        assertThat(problems()).hasSize(1);
    }

    @Test
    void longCallsBlockTheMasterOnlyIfTheirTaskWasMuchFasterOrDeclaresLessTime() {
        assertThat(problemsWith(5, settle, 70))
                .extracting(MasterTaskProblem::blocking)
                .containsExactly(false);

        usual.put(settle.name(), Duration.ofSeconds(20));
        assertThat(problemsWith(5, settle, 199))
                .extracting(MasterTaskProblem::blocking)
                .containsExactly(false);
        assertThat(problemsWith(5, settle, 200))
                .extracting(MasterTaskProblem::blocking)
                .containsExactly(true);
        assertThat(problemsWith(5, Tasks.of(Desk.class, "export"), 120))
                .extracting(MasterTaskProblem::blocking)
                .containsExactly(true);
    }

    @Test
    void aLongCallDoesNotHideTheTimeoutsOfItsTask() {
        runEverySecond(35, settle, TIMED_OUT);

        assertThat(problemsWith(5, settle, 70))
                .extracting(MasterTaskProblem::blocking)
                .containsExactly(true);
    }

    @Test
    void manyHangingCallsBlockTheMasterUnlessAnotherAttemptSucceeds() {
        usual.put(settle.name(), Duration.ofMillis(50));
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

        now += Duration.ofMinutes(1).toNanos();
        assertThat(problems()).extracting(MasterTaskProblem::blocking).containsExactly(false);
    }

    @Test
    void aTaskMayTakeAsLongAsItDeclaresAndAStoredTaskHasNoLimit() {
        for (String name : List.of("report", "export")) {
            assertThat(problemsWith(5, Tasks.of(Desk.class, name), 119)).isEmpty();
            assertThat(problemsWith(5, Tasks.of(Desk.class, name), 120)).hasSize(1);
        }
        assertThat(problemsWith(5, Tasks.of(Desk.class, "stored"), 3600)).isEmpty();
    }

    @Test
    void aHangingCallOfAnOrderedTaskIsReported() {
        assertThat(problemsWith(1, Tasks.of(Desk.class, "book"), 30)).hasSize(1);
    }

    @Test
    void theFailuresOfAStoredTaskCountAgainstTheNodeButNotInTheReport() {
        TaskDefinition stored = Tasks.of(Desk.class, "stored");
        runEverySecond(40, stored, TIMED_OUT);
        runEverySecond(40, stored, FAILED);

        assertThat(problems()).isEmpty();
        assertThat(watch.keepsFailing(now)).isTrue();
    }
}
