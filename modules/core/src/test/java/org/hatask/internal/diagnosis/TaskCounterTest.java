package org.hatask.internal.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.SnoozeException;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Trace;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.cluster.WorkReport.Counts;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.RunningAttempts.StartedAttempt;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.server.ResponseStatusException;

/** Runs in simulated time. */
class TaskCounterTest {

    private static final long SECOND = 1_000_000_000;

    @ResponseStatus(HttpStatus.CONFLICT)
    static class SoldOut extends RuntimeException {}

    static class Desk {
        @HaTask(retry = @Retry(maxAttempts = 3, noRetryFor = IllegalArgumentException.class))
        public void price() {}

        @HaTask(slots = 1)
        public void render() {}

        @HaTask(slowAfter = "5m")
        public void export() {}

        @HaTask(delivery = Delivery.DURABLE, bulk = 10, retry = @Retry, timeout = "1s")
        public void index(List<Long> ids) {}
    }

    private TaskDefinition task = Tasks.of(Desk.class, "price");
    private long now = -7;
    private final TaskCounter counter = new TaskCounter(now);

    private Attempt attempt(int number, long start) {
        return new Attempt(
                task, "id", number, 0, start + task.direct().timeout().toNanos(), "n1");
    }

    private void fail(int number, Exception error) {
        counter.recordRun(attempt(number, now), Outcome.Failed.of(error), 0, now);
    }

    private void succeed(int calls, int seconds) {
        for (int i = 0; i < calls; i++) {
            counter.recordRun(attempt(1, now), new Outcome.Succeeded(null), seconds * SECOND, now);
        }
    }

    private List<StartedAttempt> running(int calls, int seconds) {
        Duration time = Duration.ofSeconds(seconds);
        return Collections.nCopies(calls, new StartedAttempt(attempt(1, now - time.toNanos()), time, time));
    }

    private Counts endRound(List<StartedAttempt> running) {
        return counter.endRound(running, any -> true, any -> false, now).getOrDefault(task, Counts.NONE);
    }

    @Test
    void aRoundHasTheTypeOfTheLatestExceptionAndNeverItsMessage() {
        succeed(2, 1);
        fail(1, new ResponseStatusException(HttpStatus.BAD_GATEWAY));
        fail(1, new HttpClientErrorException(HttpStatus.PAYMENT_REQUIRED));
        fail(2, new IllegalStateException("card 4711"));

        assertThat(endRound(List.of()))
                .isEqualTo(new Counts(2, 2, 1, 0, false, "keeps failing with java.lang.IllegalStateException"));
        assertThat(endRound(List.of())).isEqualTo(Counts.NONE);
    }

    @Test
    void aJoinedRunCountsTheSuccessOfEachTaskButNoTimeout() {
        task = Tasks.of(Desk.class, "index");
        Attempt joined = Attempt.ofRun(task, "id", 1, Partition.CLUSTER, 0, now, "n1", "", Trace.NONE, 7);
        counter.recordRun(joined, new Outcome.Succeeded(null), 0, now);
        Duration time = Duration.ofSeconds(2);
        now += time.toNanos();

        assertThat(endRound(List.of(new StartedAttempt(joined, time, time))))
                .isEqualTo(new Counts(7, 0, 0, 0, false, null));
    }

    static Stream<Exception> answers() {
        return Stream.of(
                new SnoozeException(Duration.ofSeconds(1)),
                new NumberFormatException(),
                new SoldOut(),
                new ResponseStatusException(HttpStatus.BAD_REQUEST));
    }

    @ParameterizedTest
    @MethodSource("answers")
    void snoozesAndDeclaredErrorsAreNotCounted(Exception answer) {
        fail(1, answer);

        assertThat(endRound(List.of())).isEqualTo(Counts.NONE);
    }

    @Test
    void aTimeoutCountsOnceAlsoIfTheAttemptIgnoresItsInterrupt() {
        List<StartedAttempt> running = running(1, 0);
        now += 601 * SECOND;
        assertThat(endRound(running).failures()).isOne();
        now += 10 * SECOND;
        assertThat(endRound(running).failures()).isZero();

        counter.recordRun(running.get(0).attempt(), new Outcome.Unknown("timed out", true), 611 * SECOND, now);

        assertThat(endRound(List.of())).isEqualTo(Counts.NONE);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # task, successes, their seconds, running calls, their seconds, stuck calls
            price,  10,  1,  3,  61, 3
            price,  10,  1,  3,  60, 0
            price,  10,  1,  2, 500, 0
            price,  10, 40, 20, 400, 0
            price,   9,  1, 20, 500, 0
            render, 10,  1,  1,  61, 1
            export, 10,  1, 20, 300, 0
            export, 10,  1, 20, 301, 20
            """)
    void aTaskIsStuckIfSeveralCallsOrAllItsSlotsTakeFarLongerThanKnownOrDeclared(
            String name, int successes, int usualSeconds, int calls, int seconds, int stuck) {
        task = Tasks.of(Desk.class, name);
        succeed(successes, usualSeconds);
        now += seconds * SECOND;

        assertThat(endRound(running(calls, seconds)).stuckCalls()).isEqualTo(stuck);
    }

    @Test
    void theLongPartsOfAFanOutAndCallsThatReportProgressAreNotStuck() {
        succeed(50, 1);
        now += 200 * SECOND;
        assertThat(endRound(running(4, 201)).stuckCalls()).isZero();

        StartedAttempt advancing = new StartedAttempt(attempt(1, now), Duration.ofSeconds(200), Duration.ofSeconds(5));
        assertThat(endRound(Collections.nCopies(4, advancing)).stuckCalls()).isZero();
    }

    @Test
    void oneEarlierLongCallDoesNotPreventLaterCallsFromCountingAsStuck() {
        succeed(1, 500);
        succeed(2000, 1);
        now += 61 * SECOND;

        assertThat(endRound(running(3, 61)).stuckCalls()).isEqualTo(3);
    }
}
