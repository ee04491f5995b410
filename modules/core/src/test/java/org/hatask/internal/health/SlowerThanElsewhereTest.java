package org.hatask.internal.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.ToDoubleFunction;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.Role;
import org.hatask.TaskKey;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.hatask.support.Extended;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which nodes are slow with the default settings, in simulated time. {@code -Ddetection.hours=24} extends the healthy loads. */
class SlowerThanElsewhereTest {

    private static final int HANG_MILLIS = 600_000;

    @SuppressWarnings("unused")
    static class Desk {

        @HaTask
        public void any() {}

        @HaTask(role = Role.MASTER)
        public void master() {}

        @HaTask(role = Role.WORKER)
        public void worker() {}

        @HaTask(role = Role.MASTER, limit = @Limit(ordered = true))
        public void ordered(@TaskKey String key) {}

        @HaTask(timeout = "5m")
        public void patient() {}

        @HaTask(timeout = "1m")
        public void rare() {}

        @HaTask(role = Role.ALL, timeout = "5s")
        public void all() {}

        @HaTask(slots = 1)
        public void oneSlot() {}

        @HaTask(slots = 4)
        public void fourSlots() {}
    }

    private final Random random = new Random(1);
    private HealthFixture fixture = new HealthFixture(2);
    private Traffic traffic = new Traffic(fixture);
    private TaskDefinition task = Tasks.of(Desk.class, "any");

    private void withNodes(int nodes) {
        fixture = new HealthFixture(nodes);
        traffic = new Traffic(fixture);
    }

    private void start(int calls, String node, int millis) {
        traffic.start(calls, task, fixture.node(node), millis);
    }

    /** Makes one call a second for each node. */
    private void load(int seconds, ToDoubleFunction<String> millisOnNode) {
        traffic.load(seconds, task, 1, millisOnNode);
    }

    private void assertNoFinding() {
        assertThat(fixture.everSlow).isEmpty();
        assertNoAlarm();
    }

    private void assertNoAlarm() {
        assertThat(fixture.changes).isEmpty();
        assertThat(fixture.everReported).isEmpty();
    }

    // --- slow nodes

    @ParameterizedTest
    @CsvSource({"2, 1", "3, 0.5", "30, 3"})
    void aNodeThatBecomesSlowLosesItsShareWithinAMinuteAndIsNamedWithinFour(int nodes, double rate) {
        withNodes(nodes);
        traffic.load(60, task, rate, node -> 20);
        traffic.load(60, task, rate, node -> node.equals("n2") ? 3000 : 20);
        assertThat(fixture.health.slowness(fixture.node("n2")).reason()).endsWith("and usually 20ms");
        assertThat(fixture.everReported).isEmpty();
        traffic.calls.clear();

        traffic.load(180, task, rate, node -> node.equals("n2") ? 3000 : 20);

        assertThat(traffic.calls.get("n2") / 3.0).as("calls a minute").isLessThan(Math.max(15, 0.3 * 60 * rate));
        assertThat(fixture.health.faultyNodes()).containsExactly("n2");
        assertThat(fixture.everSlow).containsExactly("n2");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5, 40})
    void aNodeOnWhichMostCallsAreSlowLosesItsCalls(int rate) {
        ToDoubleFunction<String> millis = node -> node.equals("n2") && random.nextDouble() < 0.85 ? 1500 : 20;
        traffic.load(60, task, rate, node -> 20);
        traffic.load(90, task, rate, millis);
        traffic.calls.clear();

        traffic.load(300, task, rate, millis);

        assertThat(traffic.calls.get("n2")).isLessThan(traffic.calls.get("n1") / 3);
        assertThat(fixture.everReported).containsExactly("n2");
    }

    /** The slow calls alone need 48s to fill four fifths of the window. */
    @ParameterizedTest
    @CsvSource({"2, 500, 1500", "3, 500, 1500", "3, 10, 1100", "2, 500, 600000", "3, 1500, 600000", "30, 500, 600000"})
    void aNodeThatBecomesSlowOrHangsLosesItsCallsUntilItRecovers(int nodes, int usualMillis, int slowMillis) {
        withNodes(nodes);
        load(60, node -> usualMillis);

        load(55, node -> node.equals("n2") ? slowMillis : usualMillis);
        assertThat(fixture.avoidedIds()).containsExactly("n2");

        load(75, node -> usualMillis);
        assertThat(fixture.avoidedIds()).isEmpty();
        assertNoAlarm();
    }

    @Test
    void aFewQuickCallsDoNotHideASlowNode() {
        for (int round = 0; round < 3; round++) {
            load(1, node -> 20);
            load(9, node -> node.equals("n2") ? 1500 : 20);
        }

        assertThat(fixture.everSlow).containsExactly("n2");
    }

    @Test
    void aNodeThatHangsFromItsFirstCallIsSlowAfterASecondDespiteAQuickCall() {
        start(1, "n1", 100);
        start(1, "n2", 20);
        start(10, "n2", HANG_MILLIS);
        traffic.passSeconds(2);

        assertThat(fixture.avoidedIds()).containsExactly("n2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"master", "worker", "ordered", "patient"})
    void longCallsWithoutAComparisonDoNotHideASlowNode(String method) {
        for (int second = 0; second < 115; second++) {
            int millisOnN2 = second < 60 ? 100 : 3000;
            traffic.start(1, Tasks.of(Desk.class, method), fixture.node("n2"), millisOnN2);
            load(1, node -> node.equals("n2") ? millisOnN2 : 100);
        }

        assertThat(fixture.avoidedIds()).containsExactly("n2");
    }

    @Test
    void nodesAreComparedWithinTheirZone() {
        withNodes(1);
        fixture.members = List.of(
                inZone("n1", "a"),
                inZone("n2", "a"),
                inZone("n3", "a"),
                inZone("n4", "b"),
                inZone("n5", "b"),
                inZone("n6", "c"));

        load(30, node -> switch (node) {
            case "n3", "n4", "n5", "n6" -> 3000;
            default -> 20;
        });

        assertThat(fixture.everSlow).containsExactly("n3");
    }

    private static Node inZone(String id, String zone) {
        return aNode(id, id + "-a").zone(zone).build();
    }

    // --- nodes that are needed

    @ParameterizedTest
    @CsvSource({
        "fourSlots, 600, 40, 90",
        "fourSlots, 600, 200, 90",
        "fourSlots, 600, 290, 90",
        "fourSlots, 3000, 60, 90",
        "oneSlot, 1500, 75, 90"
    })
    void aWeakNodeKeepsWorkingInRepeatedFanOutsWithoutAWarning(
            String method, int millis, int calls, int periodSeconds) {
        SlotSimulation simulation = new SlotSimulation(fixture, Tasks.of(Desk.class, method));
        simulation.millis = node -> node.equals("n2") ? 4 * millis : millis;

        for (int i = 0; i < 10; i++) {
            simulation.call(calls);
            simulation.load(periodSeconds, 0, random);
        }

        assertThat(simulation.started.get("n2")).isGreaterThan(10 * calls / 6);
        assertNoAlarm();
    }

    @Test
    void aWeakNodeTakesWhatTheOtherCannotDoWithoutAWarning() {
        SlotSimulation simulation = new SlotSimulation(fixture, Tasks.of(Desk.class, "fourSlots"));
        simulation.millis = node -> node.equals("n2") ? 2400 : 600;

        simulation.load(600, 7.5, random);

        assertThat(simulation.started.get("n1") + simulation.started.get("n2")).isGreaterThan(4400);
        assertThat(fixture.everSlow).containsExactly("n2");
        assertNoAlarm();
    }

    @Test
    void aSlowNodeThatGetsItsCallsAnywayIsNotReported() {
        for (int second = 0; second < 300; second++) {
            start(1, "n1", 20);
            start(1, "n2", 3000);
            traffic.passSeconds(1);
        }

        assertNoAlarm();
    }

    @Test
    void aSlowNodeIsNotReportedIfAllCallsComeInRareBursts() {
        for (int burst = 0; burst < 10; burst++) {
            traffic.load(5, task, 10, node -> node.equals("n2") ? 3000 : 20);
            traffic.passSeconds(85);
        }

        assertThat(fixture.everSlow).containsExactly("n2");
        assertNoAlarm();
    }

    // --- healthy nodes

    @ParameterizedTest
    @CsvSource({"1, 1500", "1, 45000", "2, 1500", "3, 1500", "2, 45000", "3, 100000", "30, 45000"})
    void aTaskThatIsLongEverywhereMakesNoNodeSlow(int nodes, int millis) {
        withNodes(nodes);

        load(120, node -> millis);
        traffic.passSeconds(180);

        assertNoFinding();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 100, 5000})
    void longCallsAfterShortOnesMakeNoNodeSlow(int shortCalls) {
        List.of("n1", "n2").forEach(node -> start(shortCalls, node, 10));
        traffic.passSeconds(10);

        load(15, node -> 8000);
        traffic.passSeconds(90);

        assertNoFinding();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 30})
    void peaksWhoseDurationsVaryWidelyCauseNoAlarm(int nodes) {
        withNodes(nodes);

        for (int peak = 0; peak < 10; peak++) {
            load(10 + random.nextInt(60), node -> 20 * Math.pow(1000, random.nextDouble()));
            traffic.passSeconds(random.nextInt(90));
        }

        assertNoAlarm();
    }

    /** A spread of 0 stands for calls of which 40 % take the given time. Any other spread is that of a log-normal distribution. */
    @ParameterizedTest
    @Extended
    @CsvSource({
        "2, 10, 2000, 0", "30, 10, 2000, 0", "30, 10, 1000, 1", "30, 10, 5000, 1.5",
        "2, 10, 5000, 1", "3, 20, 5000, 1.5", "2, 60, 5000, 1.5", "30, 30, 5000, 1.5"
    })
    void chanceMovesCallsForAMomentButCausesNoAlarm(int nodes, int callsPerMinute, int millis, double spread) {
        fixture = new HealthFixture(nodes);
        traffic = new Traffic(fixture, random);

        traffic.load(
                3600 * Integer.getInteger("detection.hours", 1),
                task,
                callsPerMinute / 60.0,
                node -> spread == 0
                        ? random.nextDouble() < 0.4 ? millis : 20
                        : Math.min(HANG_MILLIS - 1, millis * Math.exp(spread * random.nextGaussian())));

        assertNoAlarm();
    }

    @Test
    void theLongCallsOfAPeakCauseNoAlarmWhenTheShortOnesLeaveTheWindow() {
        List.of("n1", "n2").forEach(node -> start(30, node, 20));
        start(3, "n1", 8000);
        start(12, "n2", 8000);
        traffic.passSeconds(90);

        assertNoAlarm();
    }

    @Test
    void callsThatHaveJustStartedOrFailedDoNotMakeTheirNodeTheBest() {
        start(16, "n1", 8000);
        traffic.passSeconds(5);
        fixture.call("n2", task, Duration.ofMillis(1), Outcome.Failed.of(new IllegalStateException()));
        start(1, "n2", 8000);
        traffic.passSeconds(10);

        assertNoFinding();
    }

    @ParameterizedTest
    @ValueSource(strings = {"old", "unreachable"})
    void withoutTheCallsOfAnotherNodeNoNodeIsSlow(String calls) {
        start(1, "n2", 10);
        traffic.passSeconds(calls.equals("old") ? 61 : 1);
        if (calls.equals("unreachable")) {
            fixture.unreachable.add("n2");
        }

        start(10, "n1", HANG_MILLIS);
        traffic.passSeconds(60);

        assertThat(fixture.everSlow).isEmpty();
    }

    @Test
    void aMasterTaskIsNeverSlow() {
        task = Tasks.of(Desk.class, "master");
        start(15, "n2", 10);

        start(15, "n1", 45_000);
        traffic.passSeconds(60);

        assertNoFinding();
    }

    @Test
    void longResponsesOutweighAFewTimeouts() {
        task = Tasks.of(Desk.class, "master");

        for (int second = 0; second < 90; second++) {
            start(3, "n1", 3000);
            fixture.call("n1", task, Duration.ZERO, HealthFixture.TIMED_OUT);
            traffic.passSeconds(second == 0 ? 4 : 1);
        }

        assertNoFinding();
    }

    @Test
    void theEarlierSuccessesOfOneNodeDoNotMakeTheOthersSlow() {
        withNodes(3);
        load(20, node -> 50);

        for (int round = 0; round < 15; round++) {
            start(10, "n1", 1050);
            start(10, "n2", 1050);
            traffic.passSeconds(2);
        }

        assertNoFinding();
    }

    // --- a task that hangs on all nodes

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 30})
    void aTaskThatHangsOnAllNodesAndRecoversMakesNoNodeSlow(int nodes) {
        withNodes(nodes);
        load(60, node -> 100);

        load(70, node -> HANG_MILLIS);

        load(65, node -> 100);
        assertNoFinding();
    }

    @Test
    void theNodeThatGetsMostCallsOfAHangingTaskCausesNoAlarm() {
        load(60, node -> 100);

        start(1, "n1", HANG_MILLIS);
        start(12, "n2", HANG_MILLIS);
        traffic.passSeconds(700);

        assertNoAlarm();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 10})
    void theTimeoutsOfATaskThatHangsOnAllNodesMakeNoNodeSickAlsoAfterItsRecovery(int secondsOfRecovery) {
        load(60, node -> 100);
        load(30, node -> HANG_MILLIS);
        traffic.passSeconds(570 - secondsOfRecovery);
        load(secondsOfRecovery, node -> 100);

        traffic.passSeconds(40);

        assertNoAlarm();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 30})
    void aRareTaskThatHangsOnAllNodesCostsNoNodeItsOtherCalls(int nodes) {
        withNodes(nodes);
        TaskDefinition rare = Tasks.of(Desk.class, "rare");
        traffic.load(120, rare, 9.0 / 60 / nodes, node -> 100);

        traffic.load(600, rare, 9.0 / 60 / nodes, node -> HANG_MILLIS);

        assertNoFinding();
    }

    @Test
    void aCallToAllNodesThatHangsEverywhereMakesNoNodeSick() {
        withNodes(3);

        for (int i = 0; i < 30; i++) {
            fixture.members.forEach(node -> traffic.start(1, Tasks.of(Desk.class, "all"), node, HANG_MILLIS));
            traffic.passSeconds(2);
        }

        assertNoFinding();
    }
}
