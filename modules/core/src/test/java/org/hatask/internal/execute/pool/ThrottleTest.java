package org.hatask.internal.execute.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.execute.pool.SimulatedNode.successes;

import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.internal.execute.pool.SimulatedNode.Call;
import org.hatask.internal.execute.pool.SimulatedNode.Work;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An overloaded node finishes nearly as many calls as it can, and a healthy load loses no success. */
class ThrottleTest {

    private static final Work HANGS = new Work(Double.POSITIVE_INFINITY, 0);

    static Stream<Arguments> computingLoads() {
        return IntStream.of(1, 2, 4, 16, 64)
                .boxed()
                .flatMap(processors -> Stream.of(
                        Arguments.of(processors, 20, 1000, 1.3),
                        Arguments.of(processors, 20, 1000, 2),
                        Arguments.of(processors, 20, 1000, 5),
                        Arguments.of(processors, 500, 3000, 1.3),
                        Arguments.of(processors, 500, 3000, 2)));
    }

    @ParameterizedTest
    @MethodSource("computingLoads")
    void computingCallsKeepTheProcessorsUseful(int processors, int millis, int timeout, double overload) {
        SimulatedNode node = new SimulatedNode(processors, timeout);
        node.threads = 10_000;
        Work work = new Work(0, millis);
        double capacity = processors * 1000.0 / millis;
        node.load(timeout, 0.65 * capacity, _ -> work);

        List<Call> during = node.load(6 * timeout, overload * capacity, _ -> work);
        node.load(timeout, 0.3 * capacity, _ -> work);
        List<Call> after = node.load(2 * timeout, 0.3 * capacity, _ -> work);
        node.finish();

        assertThat(successes(during) / Math.min(during.size(), capacity * 6 * timeout / 1000))
                .isGreaterThan(0.85);
        assertThat(successes(after)).isEqualTo(after.size());
    }

    @Test
    void withoutTheThrottleTheNodeCollapses() {
        SimulatedNode node = new SimulatedNode(1, 1000);
        node.isThrottled = false;

        List<Call> calls = node.load(6000, 100, _ -> new Work(0, 20));
        node.finish();

        assertThat(successes(calls) / 300.0).isLessThan(0.3);
    }

    @ParameterizedTest
    @CsvSource({"1.3, 20, 0.85, false", "2, 6, 0.75, false", "2, 60, 0.95, true", "5, 60, 0.95, true"})
    void callsThatShareAPoolKeepItUseful(double overload, int seconds, double share, boolean ignoresInterrupts) {
        SimulatedNode node = new SimulatedNode(2, 1000);
        node.ignoresInterrupts = ignoresInterrupts;
        node.connections = 10;
        Work work = new Work(100, 0);
        node.load(2000, 65, _ -> work);

        List<Call> during = node.load(1000 * seconds, overload * 100, _ -> work);
        node.load(1000, 65, _ -> work);
        List<Call> after = node.load(2000, 65, _ -> work);
        node.finish();

        assertThat(successes(during) / (100.0 * seconds)).isGreaterThan(share);
        assertThat(successes(after)).isEqualTo(after.size());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 64})
    void callsThatMostlyWaitGetNoLimit(int processors) {
        SimulatedNode node = new SimulatedNode(processors, 1000);

        List<Call> calls = node.load(10_000, 200, _ -> new Work(800, 3));
        node.finish();

        assertThat(successes(calls)).isEqualTo(calls.size());
        assertThat(node.mostRunning).isGreaterThan(170);
        assertThat(node.hasHadLimit).isFalse();
    }

    @ParameterizedTest
    @ValueSource(doubles = {1.15, 1.3, 2, 5})
    void futuresRecoverAlthoughTheirWorkGoesOnAfterTheTimeout(double overload) {
        SimulatedNode node = new SimulatedNode(2, 1000, true);
        node.threads = 10_000;
        node.connections = 10;
        Work work = new Work(100, 0);
        node.load(2000, 65, _ -> work);
        node.load(15_000, overload * 100, _ -> work);

        List<Call> later = node.load(20_000, overload * 100, _ -> work);

        assertThat(successes(later) / 2000.0).isGreaterThan(0.9);
    }

    @Test
    void aSuddenBurstOnASmallPoolGetsALimit() {
        SimulatedNode node = new SimulatedNode(2, 1000);
        node.connections = 4;
        node.load(2000, 8, _ -> new Work(300, 0));

        List<Call> calls = node.load(20_000, 66, random -> new Work(150 + random.nextInt(300), 0));

        assertThat(successes(calls) / (20 * 4 / 0.3)).isGreaterThan(0.75);
    }

    @Test
    void callsThatAreAlwaysSlowGetNoLimitFromATimeout() {
        SimulatedNode node = new SimulatedNode(2, 1000);

        node.load(10_000, 100, random -> random.nextDouble() < 0.05 ? HANGS : new Work(850, 0));

        assertThat(node.timeouts).isPositive();
        assertThat(node.hasHadLimit).isFalse();
    }

    @Test
    void hangingCallsCauseNoLimit() {
        SimulatedNode node = new SimulatedNode(2, 1000);

        node.load(10_000, 100, random -> random.nextDouble() < 0.6 ? HANGS : new Work(20, 0));

        assertThat(node.timeouts).isGreaterThan(400);
        assertThat(node.hasHadLimit).isFalse();
    }

    @Test
    void hangingCallsThatReturnLateCauseNoLimit() {
        SimulatedNode node = new SimulatedNode(2, 1000);
        node.ignoresInterrupts = true;

        node.load(30_000, 80, random -> new Work(random.nextDouble() < 0.6 ? 3000 : 20, 0));

        assertThat(node.timeouts).isGreaterThan(1000);
        assertThat(node.hasHadLimit).isFalse();
    }

    @Test
    void anOutageOfThePartnerCostsNoFurtherSuccess() {
        assertThat(successesComparedToNoThrottle(node -> {
                    node.load(3000, 100, _ -> new Work(50, 0));
                    node.responds = _ -> false;
                    node.load(3000, 100, _ -> new Work(50, 0));
                    node.responds = _ -> true;
                    node.load(5000, 100, _ -> new Work(50, 0));
                }))
                .isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"600, 200, 1", "750, 312, 0.8", "500, 625, 0.8", "200, 1000, 0.8"})
    void aSlowPartnerKeepsItsSuccesses(int least, int spread, double share) {
        assertThat(successesComparedToNoThrottle(node -> {
                    node.load(2000, 100, _ -> new Work(50, 0));
                    node.load(10_000, 100, random -> new Work(least + random.nextInt(spread), 0));
                }))
                .isGreaterThanOrEqualTo(share);
    }

    @Test
    void callsThatNeedEachOtherGetRidOfTheirLimit() {
        SimulatedNode node = new SimulatedNode(2, 1000);
        node.connections = 1;
        node.load(10_000, 20, _ -> new Work(100, 0));
        assertThat(node.hasHadLimit).isTrue();
        node.connections = Integer.MAX_VALUE;
        node.responds = running -> running >= 12;

        node.load(8000, 20, _ -> new Work(1, 0));
        List<Call> later = node.load(5000, 20, _ -> new Work(1, 0));

        assertThat(successes(later)).isGreaterThan(later.size() / 2);
    }

    @Test
    void waitingCallsGetRoomWhenTheTaskStopsComputing() {
        SimulatedNode node = new SimulatedNode(1, 1000);
        node.load(3000, 100, _ -> new Work(0, 20));
        node.load(2000, 200, _ -> new Work(800, 0));

        List<Call> later = node.load(2000, 200, _ -> new Work(800, 0));
        node.finish();

        assertThat(successes(later)).isEqualTo(later.size());
    }

    @ParameterizedTest
    @ValueSource(ints = {8, 14})
    void shortCallsPassLongOnes(int longCalls) {
        SimulatedNode node = new SimulatedNode(1, 60_000);
        IntStream.range(0, longCalls).forEach(_ -> node.call(new Work(0, 500)));
        node.pass(300);

        List<Call> shortCalls = node.load(3000, 5, _ -> new Work(0, 5));
        node.finish();

        assertThat(shortCalls).isNotEmpty().allMatch(call -> call.succeeded - call.arrived < 300);
    }

    @Test
    void withoutATimeoutFewComputingCallsHoldMemory() {
        SimulatedNode node = new SimulatedNode(1, 3_600_000);

        node.load(6000, 150, _ -> new Work(0, 20));

        assertThat(node.mostRunning).isLessThan(30);
    }

    @Test
    void localCallsLeaveRoomForRemoteOnes() {
        Throttle throttle = computingThrottle(8);

        assertThat(throttle.room(false)).isZero();
        assertThat(throttle.room(true)).isEqualTo(4);
    }

    @Test
    void callsThatNeverEndKeepNoRoom() {
        Throttle throttle = computingThrottle(8);

        IntStream.range(0, 8).forEach(_ -> throttle.observeRunning(2, 60_000_000_000L, 1_000_000_000));
        throttle.endRound(0);

        assertThat(throttle.room(false)).isGreaterThanOrEqualTo(8);
    }

    private static Throttle computingThrottle(int localCalls) {
        Throttle throttle = new Throttle(1, false, 0);
        for (int i = 0; i < localCalls; i++) {
            throttle.onStart(false);
            throttle.observeRunning(2, 1, 1_000_000_000);
        }
        throttle.endRound(0);
        return throttle;
    }

    private static double successesComparedToNoThrottle(Consumer<SimulatedNode> load) {
        SimulatedNode throttled = new SimulatedNode(2, 1000);
        SimulatedNode free = new SimulatedNode(2, 1000);
        free.isThrottled = false;
        for (SimulatedNode node : List.of(throttled, free)) {
            load.accept(node);
            node.finish();
        }
        return (double) successes(throttled.calls) / successes(free.calls);
    }
}
