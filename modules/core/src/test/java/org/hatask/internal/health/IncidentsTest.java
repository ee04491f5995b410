package org.hatask.internal.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.health.HealthFixture.SUCCEEDED;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.SnoozeException;
import org.hatask.internal.cluster.NodeMarks;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.health.NodeHealthGate.AttemptPermit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Plays incidents that are the same on all nodes, in simulated time and with the default settings. The tables give the time by which each
 * is reported, and the time by which the report ends. {@link StuckTaskWatchdogTest} has the attempt that ignores its stop.
 */
class IncidentsTest {

    private static final Outcome THREW = ThrowingSimulation.THREW;

    @SuppressWarnings("unused")
    static class Desk {
        @HaTask(retry = @Retry(maxAttempts = 3, noRetryFor = IllegalArgumentException.class))
        public void price() {}

        @HaTask(slots = 1)
        public void render() {}
    }

    private static final TaskDefinition PRICE = Tasks.of(Desk.class, "price");

    @ParameterizedTest
    @CsvSource(textBlock = """
            # nodes, seconds between calls, reported within, ended within
            1,    1,    65, 3
            3,    1,    65, 3
            3,   10,   115, 3
            3, 1800, 18000, 3
            """)
    void aTaskThatThrowsOnAllNodesIsReportedUntilASuccess(
            int nodes, int interval, int reportedWithin, int endedWithin) {
        ThrowingSimulation cluster = new ThrowingSimulation(nodes);
        calls(cluster, 60, 1, SUCCEEDED);

        calls(cluster, 59, interval, THREW);
        assertThat(cluster.everReported).isEmpty();
        calls(cluster, reportedWithin - 59, interval, THREW);
        assertThat(cluster.reported()).containsExactly(PRICE.name());

        cluster.run(0, PRICE, 1, SUCCEEDED);
        cluster.pass(endedWithin);
        assertThat(cluster.reported()).isEmpty();
    }

    @Test
    void oneBurstIsReportedForAnHourFromTheTenthCall() {
        ThrowingSimulation cluster = new ThrowingSimulation(3);
        calls(cluster, 3, 1, SUCCEEDED);
        calls(cluster, 9, 1, THREW);
        cluster.pass(120);
        assertThat(cluster.everReported).isEmpty();

        calls(cluster, 1, 1, THREW);
        cluster.pass(3590);
        assertThat(cluster.reported()).containsExactly(PRICE.name());
        cluster.pass(10);
        assertThat(cluster.reported()).isEmpty();
    }

    static Stream<Outcome> rejections() {
        return Stream.of(
                        new SnoozeException(Duration.ofSeconds(1)),
                        new IllegalArgumentException(),
                        new MasterTaskWatchTest.SoldOut())
                .map(Outcome.Failed::of);
    }

    @ParameterizedTest
    @MethodSource("rejections")
    void snoozesAndRejectedRequestsAreNotReported(Outcome outcome) {
        ThrowingSimulation cluster = new ThrowingSimulation(3);

        calls(cluster, 300, 1, outcome);

        assertThat(cluster.everReported).isEmpty();
    }

    @Test
    void poisonTasksThatRetryAfterASuccessAreNotReported() {
        ThrowingSimulation cluster = new ThrowingSimulation(3);
        calls(cluster, 10, 1, THREW);
        cluster.run(0, PRICE, 1, SUCCEEDED);

        for (int attempt = 2; attempt < 100; attempt++) {
            cluster.run(attempt % 3, PRICE, attempt, THREW);
            cluster.pass(10);
        }

        assertThat(cluster.everReported).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {-3600, 0, 3600})
    void oneBrokenNodeIsNotReportedAsABrokenTaskWhateverItsClockShows(int skewSeconds) {
        ThrowingSimulation cluster = new ThrowingSimulation(2);
        cluster.skewOfFirstNode = Duration.ofSeconds(skewSeconds);

        for (int i = 0; i < 30; i++) {
            IntStream.range(0, 10).forEach(call -> cluster.run(0, PRICE, 1, THREW));
            cluster.run(1, PRICE, 2, SUCCEEDED);
            cluster.pass(40);
        }
        cluster.run(1, PRICE, 1, SUCCEEDED);

        assertThat(cluster.everReported).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # nodes, seconds between calls, reported within
            2, 10, 120
            3, 10, 120
            """)
    void aTaskWithOneSlotThatHangsOnAllNodesIsReported(int nodes, int interval, int reportedWithin) {
        HealthFixture fixture = new HealthFixture(nodes);
        SlotSimulation simulation = new SlotSimulation(fixture, Tasks.of(Desk.class, "render"));
        simulation.millis = node -> 100;
        simulation.fanOut(10);

        simulation.millis = node -> 1e8;
        for (int second = 0; second < reportedWithin; second += interval) {
            simulation.call(1);
            simulation.load(interval, 0, new Random(0));
        }

        assertThat(fixture.health.sickTasks()).hasSize(1);
        assertThat(fixture.changes).isEmpty();
    }

    @Test
    void theReportOfAHangEndsWithTheFirstSuccess() {
        HealthFixture fixture = new HealthFixture(3);
        IntStream.range(0, 10).forEach(i -> fixture.call("n" + (1 + i % 3), PRICE, Duration.ofMillis(100), SUCCEEDED));
        List<AttemptPermit> calls = IntStream.range(0, 6)
                .mapToObj(i -> fixture.startAttempt("n" + (1 + i % 3), PRICE))
                .toList();
        IntStream.range(0, 80).forEach(second -> fixture.advanceSeconds(1));
        assertThat(fixture.health.sickTasks()).hasSize(1);

        calls.get(0).complete(SUCCEEDED, fixture.nanos);

        assertThat(fixture.advanceSeconds(1).health.sickTasks()).isEmpty();
        assertThat(fixture.changes).isEmpty();
    }

    @Test
    void aNodeThatKeepsFailingATaskIsNoComparisonForTheOthers() {
        HealthFixture fixture = new HealthFixture(3);
        IntStream.range(0, 60).forEach(i -> fixture.call("n" + (1 + i % 3), PRICE, Duration.ofMillis(50), SUCCEEDED));
        NodeMarks failing = new NodeMarks(false, null, Map.of(PRICE.name(), "fails"), null, false, Map.of(), List.of());
        fixture.members.set(2, fixture.node("n3").withMarks(failing));

        for (int round = 0; round < 15 && fixture.changes.isEmpty(); round++) {
            List<AttemptPermit> calls = IntStream.range(0, 20)
                    .mapToObj(i -> fixture.startAttempt("n" + (1 + i % 2), PRICE))
                    .toList();
            fixture.advance(Duration.ofMillis(1050));
            calls.forEach(call -> call.complete(SUCCEEDED, fixture.nanos));
        }

        assertThat(fixture.changes).isEmpty();
    }

    /** Makes calls for this time, on one node after the other. */
    private static void calls(ThrowingSimulation cluster, int seconds, int interval, Outcome outcome) {
        for (int i = 0; i < seconds; i++) {
            if (cluster.second % interval == 0) {
                cluster.run(cluster.second / interval % cluster.size(), PRICE, 1, outcome);
            }
            cluster.pass(1);
        }
    }
}
