package org.hatask.campaign.programs.check;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.hatask.FailedTask.Reason;
import org.hatask.NodeLoss;
import org.hatask.Role;
import org.hatask.TaskState;
import org.hatask.campaign.programs.history.Answer;
import org.hatask.campaign.programs.history.Claims;
import org.hatask.campaign.programs.history.Event;
import org.hatask.campaign.programs.history.Heartbeat;
import org.hatask.campaign.programs.history.History;
import org.hatask.campaign.programs.history.Interval;
import org.hatask.campaign.programs.history.Recording;
import org.hatask.campaign.programs.history.Rows;
import org.hatask.campaign.programs.history.Sample;
import org.hatask.campaign.programs.history.StoredTask;
import org.hatask.campaign.programs.scenario.Declaration;
import org.hatask.campaign.programs.scenario.Instruction;
import org.hatask.campaign.programs.scenario.Operation;
import org.hatask.campaign.programs.scenario.Program;
import org.hatask.campaign.programs.scenario.Scenario;
import org.junit.jupiter.api.Test;

/** Checks histories of one transactional task on one node. Times are seconds. */
class CheckerTest {

    private static final int END = 100;
    private static final String TASK = Declaration.Method.TRANSACTIONAL_A.name();
    private static final Operation.Transaction NO_TRANSACTION =
            new Operation.Transaction(Operation.Transaction.End.NONE, Duration.ZERO);
    private static final Program PROGRAM =
            new Program("p1", TASK, "k1", List.of(new Instruction.Snooze(1, 10_000), new Instruction.Write()));

    private final List<Event> events = new ArrayList<>();
    private final List<Heartbeat> heartbeats = new ArrayList<>();
    private final List<Sample> samples = new ArrayList<>();
    private final List<Rows.Written> rows = new ArrayList<>();
    private final List<Answer> answers = new ArrayList<>();
    private final List<Rows.HandledFailure> failures = new ArrayList<>();
    private List<Long> claimMillis = List.of();
    private Optional<Declaration.Limit> limit = Optional.empty();
    private int attempts;

    CheckerTest() {
        for (int second = 0; second <= END; second++) {
            heartbeats.add(heartbeat(second, false));
        }
    }

    @Test
    void aTaskThatCommitsOnceBreaksNoPromise() {
        commitsIn(runs(10, 11));

        assertThat(brokenPromises()).isEmpty();
    }

    @Test
    void aSecondCommitIsFound() {
        commitsIn(runs(10, 11));
        commitsIn(runs(12, 13));

        assertThat(brokenPromises()).singleElement().asString().contains("exactly once");
    }

    @Test
    void attemptsMayOverlapOnlyAroundAFreeze() {
        runs(10, 30);
        commitsIn(runs(20, 31));
        assertThat(brokenPromises()).singleElement().asString().contains("one claim at a time");

        standsStill(11, 19);
        assertThat(brokenPromises()).isEmpty();
    }

    @Test
    void anExceededLimitIsToleratedAfterAFreezeButNotAfterACutConnection() {
        limit = Optional.of(new Declaration.Limit("one", 1, 0, false, false));
        runs(10, 30);
        commitsIn(runs(25, 31));
        isCutOff(11, 19);
        assertThat(brokenPromises()).singleElement().asString().contains("limit for concurrency");

        standsStill(11, 19);
        assertThat(brokenPromises()).isEmpty();
    }

    @Test
    void smallExcessesOfARateAddUp() {
        limit = Optional.of(new Declaration.Limit("slow", 0, 2, false, false));
        commitsIn(runs(10, 11));
        claimMillis = List.of(1000L, 1470L, 2000L, 2470L);
        assertThat(brokenPromises()).isEmpty();

        claimMillis = List.of(1000L, 1470L, 1940L);
        assertThat(brokenPromises()).singleElement().asString().contains("limit for the rate");
    }

    @Test
    void aWaitCountsOnlyWhileTheNodeRuns() {
        isListedAsDue(1, 30, List.of());
        commitsIn(runs(31, 32));
        assertThat(brokenPromises()).singleElement().asString().contains("waits long beside a free slot");

        standsStill(5, 25);
        assertThat(brokenPromises()).isEmpty();
    }

    @Test
    void aStandstillOfAMinuteMustBeReported() {
        commitsIn(runs(71, 72));
        isListedAsDue(1, 70, List.of());
        assertThat(brokenPromises()).anyMatch(promise -> promise.contains("appears in the status"));

        samples.clear();
        isListedAsDue(1, 70, List.of(new Sample.Concern("tasks-stalled", null, "A task waits.")));
        assertThat(brokenPromises()).noneMatch(promise -> promise.contains("appears in the status"));
    }

    @Test
    void aStartBeforeTheEndOfASnoozeIsFoundUnlessTheNodeWasFrozen() {
        runs(10, 11, Event.Kind.SNOOZED);
        commitsIn(runs(17, 18));
        assertThat(brokenPromises()).singleElement().asString().contains("snoozed task");

        standsStill(12, 15);
        assertThat(brokenPromises()).isEmpty();
    }

    @Test
    void aStartBeforeTheEndOfASnoozeIsToleratedOnlyIfRunNowCameDuringTheSnooze() {
        Operation runNow = new Operation.RunNow(Duration.ZERO, PROGRAM.id(), NO_TRANSACTION);
        isAnswered(submission(PROGRAM, Optional.empty()), 1);
        isAnswered(runNow, 5);
        runs(10, 11, Event.Kind.SNOOZED);
        commitsIn(runs(17, 18));
        assertThat(brokenPromises()).singleElement().asString().contains("snoozed task");

        isAnswered(runNow, 15);
        assertThat(brokenPromises()).isEmpty();
    }

    @Test
    void aSubmissionWithoutAResponseExcusesOnlyTheExpiryOfItsOwnTask() {
        failures.add(new Rows.HandledFailure("t1", 0, Reason.EXPIRED, ""));
        commitsIn(runs(10, 11));
        isNotAnswered(submission(new Program("p2", TASK, "k1", List.of()), Optional.of(Duration.ofSeconds(1))));
        assertThat(brokenPromises()).singleElement().asString().contains("Only a time to live");

        isNotAnswered(submission(PROGRAM, Optional.of(Duration.ofSeconds(1))));
        assertThat(brokenPromises()).isEmpty();
    }

    @Test
    void aStartAfterTheTimeToLiveIsFoundUnlessTheTaskHadExpiredBefore() {
        isAnswered(submission(PROGRAM, Optional.of(Duration.ofSeconds(5))), 9);
        runs(10, 20, Event.Kind.SNOOZED);
        commitsIn(runs(31, 32));
        assertThat(brokenPromises()).singleElement().asString().contains("after the time to live");

        failures.add(new Rows.HandledFailure("t1", 1, Reason.EXPIRED, ""));
        assertThat(brokenPromises()).isEmpty();
    }

    @Test
    void aTaskThatIsStillDueAfterItsCancellationIsFound() {
        isAnswered(new Operation.Cancel(Duration.ZERO, PROGRAM.id(), NO_TRANSACTION), 5);
        isListedAsDue(1, 4, List.of());
        assertThat(brokenPromises()).noneMatch(promise -> promise.contains("cancelled task waits"));

        isListedAsDue(6, 6, List.of());
        assertThat(brokenPromises()).anyMatch(promise -> promise.contains("cancelled task waits"));
    }

    @Test
    void aStepThatReturnsWithoutEverHavingRunIsFound() {
        commitsIn(runs(10, 12));
        events.add(1, event(11, Event.Kind.STEP_STORED));

        assertThat(brokenPromises()).singleElement().asString().contains("its own checkpoint and steps");
    }

    @Test
    void anExceptionFailsATaskOnlyBeforeAShutdown() {
        runs(10, 20, Event.Kind.BROKE);
        failures.add(new Rows.HandledFailure("t1", 1, Reason.THREW, "ProgramException"));
        commitsIn(runs(30, 31));
        assertThat(brokenPromises()).isEmpty();

        heartbeats.replaceAll(old -> old.time() < SECONDS.toNanos(15)
                ? old
                : new Heartbeat(old.time(), "n1", 1, 0, false, Heartbeat.Phase.STOPPING, true, false));
        assertThat(brokenPromises()).singleElement().asString().contains("during a shutdown");
    }

    @Test
    void parkingAfterThreeCrashesIsFoundIfTheTaskHasStoredANewStep() {
        for (int second : List.of(10, 20, 30)) {
            attempts++;
            events.add(event(second, Event.Kind.STARTED));
        }
        failures.add(new Rows.HandledFailure("t1", 3, Reason.PARKED, ""));
        assertThat(brokenPromises()).noneMatch(promise -> promise.contains("third crash"));

        events.add(event(31, Event.Kind.STEP_FINISHED));
        events.add(event(31, Event.Kind.STEP_STORED));
        assertThat(brokenPromises()).anyMatch(promise -> promise.contains("third crash"));
    }

    private static Operation submission(Program program, Optional<Duration> timeToLive) {
        return new Operation.Submit(
                Duration.ZERO, program, NO_TRANSACTION, Duration.ZERO, 0, timeToLive, Optional.empty(), false);
    }

    private void isAnswered(Operation operation, int second) {
        Interval time = new Interval(SECONDS.toNanos(second), SECONDS.toNanos(second));
        answers.add(new Answer(operation, "n1", time, new Answer.Reply("t1", true, time)));
    }

    private void isNotAnswered(Operation operation) {
        answers.add(new Answer(operation, "n1", new Interval(0, 0), null));
    }

    /** Adds an attempt that returns, and returns its number. */
    private int runs(int from, int to) {
        return runs(from, to, Event.Kind.RETURNED);
    }

    private int runs(int from, int to, Event.Kind end) {
        attempts++;
        events.add(event(from, Event.Kind.STARTED));
        events.add(event(to, end));
        return attempts;
    }

    private Event event(int second, Event.Kind kind) {
        return new Event(
                SECONDS.toNanos(second), "n1", 1, "t1", attempts, PROGRAM.id(), kind, 0, false, Long.MAX_VALUE, "");
    }

    private void commitsIn(int attempt) {
        rows.add(new Rows.Written(PROGRAM.id(), 1, "t1", attempt));
    }

    private void standsStill(int from, int to) {
        isCutOff(from, to);
        heartbeats.replaceAll(
                heartbeat -> heartbeat.time() == SECONDS.toNanos(to + 1) ? heartbeat(to + 1, true) : heartbeat);
    }

    private static Heartbeat heartbeat(int second, boolean stoodStill) {
        return new Heartbeat(SECONDS.toNanos(second), "n1", 1, 0, stoodStill, Heartbeat.Phase.READY, true, false);
    }

    private void isCutOff(int from, int to) {
        heartbeats.removeIf(
                heartbeat -> heartbeat.time() >= SECONDS.toNanos(from) && heartbeat.time() <= SECONDS.toNanos(to));
    }

    private void isListedAsDue(int from, int to, List<Sample.Concern> concerns) {
        for (int second = from; second <= to; second++) {
            samples.add(sample(second, List.of(task(TaskState.PENDING, 0)), concerns));
        }
    }

    private static Sample sample(int second, List<StoredTask> unfinished, List<Sample.Concern> concerns) {
        Sample.Status status = new Sample.Status(concerns.isEmpty() ? "OK" : "DEGRADED", concerns);
        return new Sample(SECONDS.toNanos(second), SECONDS.toNanos(second), unfinished, Map.of("n1", status), Set.of());
    }

    private static StoredTask task(TaskState state, int attempts) {
        return new StoredTask("t1", TASK, state, attempts, 0, null, null, null, null);
    }

    private List<String> brokenPromises() {
        Scenario scenario = new Scenario(
                0,
                Duration.ZERO,
                List.of("n1"),
                Scenario.Coordination.DATABASE,
                List.of(new Declaration(
                        Declaration.Method.TRANSACTIONAL_A,
                        Role.ANY,
                        1,
                        NodeLoss.RERUN,
                        Optional.empty(),
                        0,
                        limit,
                        false)),
                List.of(),
                List.of(),
                List.of(submission(PROGRAM, Optional.empty())),
                List.of());
        List<Sample> withTheEnd = new ArrayList<>(samples);
        withTheEnd.add(sample(END, List.of(), List.of()));
        Recording recording = new Recording(
                0,
                events,
                List.of(),
                heartbeats,
                answers,
                List.of(),
                List.of(),
                withTheEnd,
                List.of(),
                new Rows(rows, failures, List.of(), List.of()),
                List.of(new Claims("t1", claimMillis.size(), claimMillis)),
                List.of(task(TaskState.SUCCEEDED, attempts)));
        return Checker.check(new History(scenario, recording)).stream()
                .map(Violation::promise)
                .toList();
    }
}
