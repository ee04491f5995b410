package org.hatask.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.dispatch.SimulatedFleet.BAD_INPUT;
import static org.hatask.internal.dispatch.SimulatedFleet.ELECTION_WAIT;
import static org.hatask.internal.dispatch.SimulatedFleet.FOREVER;
import static org.hatask.internal.dispatch.SimulatedFleet.MILLI;
import static org.hatask.internal.dispatch.SimulatedFleet.SECOND;

import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.HaTask;
import org.hatask.HaTaskRejectedException;
import org.hatask.NoNodeAvailableException;
import org.hatask.Retry;
import org.hatask.TaskOutcome;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.dispatch.SimulatedFleet.Caller;
import org.hatask.internal.dispatch.SimulatedFleet.SimulatedCall;
import org.hatask.internal.dispatch.SimulatedFleet.Worker;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the rules for calls that wait at their caller, as far as {@link GeneratedFleetTest} does not. The clock is simulated. */
class CallQueueTest {

    @SuppressWarnings("unused")
    static class Computation {

        @HaTask(timeout = "1h")
        public CompletableFuture<Void> patient() {
            return null;
        }

        @HaTask(timeout = "10s")
        public CompletableFuture<Void> urgent() {
            return null;
        }

        @HaTask(timeout = "10s", retry = @Retry(maxAttempts = 2, delay = "0s"))
        public CompletableFuture<Void> retried() {
            return null;
        }

        @HaTask(timeout = "10s", retry = @Retry(maxAttempts = 3))
        public CompletableFuture<Void> urgentRetriedTwice() {
            return null;
        }

        @HaTask(timeout = "1h", retry = @Retry(maxAttempts = 3))
        public CompletableFuture<Void> retriedTwice() {
            return null;
        }
    }

    private SimulatedFleet fleet;
    private Caller caller;

    private void start(String task) {
        fleet = new SimulatedFleet(Tasks.of(Computation.class, task), MILLI, 1);
        caller = fleet.newCaller();
    }

    private Worker join(int slots) {
        return fleet.newWorker(slots, 1).join();
    }

    private static List<SimulatedCall> sent(List<SimulatedCall> calls) {
        return calls.stream().filter(call -> !call.sentTo.isEmpty()).toList();
    }

    @Test
    void theCallingThreadsTakeTurnsAndEachKeepsItsOrder() {
        start("patient");
        join(1);
        List<SimulatedCall> fanOut = caller.fanOut(50, SECOND);

        SimulatedCall single = caller.call(SECOND, 2, 0);
        fleet.runUntilCallsEnd();

        assertThat(single.endedAt).isBetween(fanOut.get(1).endedAt, fanOut.get(2).endedAt);
        assertThat(fanOut.stream().map(call -> call.endedAt).toList()).isSorted();
    }

    @Test
    void aRetryThatWaitsForAnotherNodeBlocksNoCallAndThrowsItsLastError() {
        start("retried");
        Worker full = join(1);
        caller.takeFreePlaces(full);
        Worker failing = join(1);
        IOException error = new IOException();
        failing.result = Outcome.Failed.of(error);
        SimulatedCall retry = caller.call(100 * MILLI);
        fleet.runFor(SECOND);
        failing.result = new Outcome.Succeeded(null);

        List<SimulatedCall> others = caller.fanOut(5, 100 * MILLI);
        fleet.runFor(SECOND);

        assertThat(others).allMatch(call -> call.endedAt > 0 && call.error == null);
        assertThat(retry.endedAt).isZero();

        fleet.runUntilCallsEnd();
        assertThat(retry.startedOn).containsExactly(failing);
        assertThat(retry.error).isSameAs(error);
    }

    @ParameterizedTest
    @CsvSource({"1, 10", "4, 200", "8, 3000"})
    void atMostAThirdOfTheCallsFailIfOneOfThreeNodesThrowsInFourOfFiveCalls(int slots, int millis) {
        assertThat(failuresBesideThrowingNode("patient", slots, millis, 300)).isLessThanOrEqualTo(100);
    }

    @ParameterizedTest
    @CsvSource({"1, 10", "4, 200", "8, 3000"})
    void aNodeThatThrowsInFourOfFiveCallsDoesNotUseUpTheRetryBudget(int slots, int millis) {
        assertThat(failuresBesideThrowingNode("retriedTwice", slots, millis, 800))
                .isZero();
    }

    @ParameterizedTest
    @CsvSource({"3, 1000, 5", "3, 100, 5", "2, 1000, 7", "5, 1000, 4"})
    void aNodeThatStartsToThrowAfterManySuccessesGetsAboutItsShareOfTwelveCalls(
            int nodes, int millis, int mostFailures) {
        start("patient");
        List<Worker> workers = Stream.generate(() -> join(1)).limit(nodes).toList();
        caller.fanOut(70 * nodes, millis * MILLI);
        fleet.runUntilCallsEnd();
        workers.get(0).throwingShare = 1;

        List<SimulatedCall> calls = caller.fanOut(12, millis * MILLI);
        fleet.runUntilCallsEnd();

        assertThat(calls).filteredOn(call -> call.error != null).hasSizeLessThanOrEqualTo(mostFailures);
    }

    @Test
    void aNodeGainsNothingByThrowingBesideAWeakNode() {
        start("patient");
        fleet.newWorker(1, 8).join();
        Worker fast = join(1);
        caller.fanOut(200, SECOND);
        fleet.runUntilCallsEnd();
        fast.throwingShare = 0.5;

        List<SimulatedCall> calls = caller.fanOut(180, SECOND);
        fleet.runUntilCallsEnd();

        // By its speed, the fast node gets 160 calls.
        assertThat(calls).filteredOn(call -> call.startedOn.contains(fast)).hasSizeLessThanOrEqualTo(163);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 5})
    void badInputBesideALongCallHardlyDelaysTheGoodCalls(int nodes) {
        start("retriedTwice");
        IntStream.range(0, nodes).forEach(i -> join(1));
        caller.fanOut(70 * nodes, SECOND);
        fleet.runUntilCallsEnd();
        caller.call(50 * SECOND);

        // The good calls keep 70 % of the other slots busy.
        Random random = new Random(1);
        Map<SimulatedCall, Long> madeAt = new HashMap<>();
        long pause = (long) (0.6 * SECOND / (0.7 * (nodes - 1)));
        for (long at = 0; at < 45 * SECOND; at += pause) {
            madeAt.put(caller.call(random.nextDouble() < 0.4 ? BAD_INPUT : SECOND, at, 0), fleet.now());
            fleet.runFor(pause);
        }
        fleet.runUntilCallsEnd();

        long[] times = madeAt.keySet().stream()
                .filter(call -> call.error == null)
                .mapToLong(call -> call.endedAt - madeAt.get(call))
                .sorted()
                .toArray();
        assertThat(times[times.length / 2]).isLessThan(1500 * MILLI);
    }

    private long failuresBesideThrowingNode(String task, int slots, int millis, int count) {
        start(task);
        join(slots);
        join(slots);
        join(slots).throwingShare = 0.8;
        List<SimulatedCall> calls = caller.fanOut(count, millis * MILLI);
        fleet.runUntilCallsEnd();
        return calls.stream().filter(call -> call.error != null).count();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 6})
    void callsThatThrowOnAllNodesEndAtOnceAfterLongSuccesses(int stillRunning) {
        startAfterLongSuccesses(4);
        caller.fanOut(stillRunning, 60 * SECOND);

        List<SimulatedCall> calls = caller.fanOut(300, BAD_INPUT);
        fleet.runFor(3 * SECOND);

        assertThat(calls).allMatch(call -> call.error != null);
    }

    @Test
    void earlierLongCallsDoNotDelayShortOnesWithBadInput() {
        startAfterLongSuccesses(1);

        for (int i = 0; i < 300; i++) {
            caller.call(i % 3 == 0 ? BAD_INPUT : 100 * MILLI);
        }
        long start = fleet.now();
        fleet.runUntilCallsEnd();

        // With good input, the calls would take 10 s. The first eight successes replace the usual duration.
        assertThat(fleet.now() - start).isLessThan(12 * SECOND);
    }

    private void startAfterLongSuccesses(int slots) {
        start("patient");
        join(slots);
        join(slots);
        join(slots);
        caller.fanOut(24, 60 * SECOND);
        fleet.runUntilCallsEnd();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRetryWaitsOnlyFiveSecondsForABusyNodeThatItHasNotTried(boolean heldByOtherCaller) {
        start("retriedTwice");
        Worker busy = join(1);
        if (heldByOtherCaller) {
            busy.holdSlots(FOREVER);
        } else {
            caller.call(FOREVER);
        }
        Worker idle = join(1);
        idle.throwingShare = 1;
        SimulatedCall retry = caller.call(100 * MILLI);
        fleet.runFor(4 * SECOND);
        assertThat(retry.startedOn).containsExactly(idle);
        idle.throwingShare = 0;

        fleet.runFor(3 * SECOND);

        assertThat(retry.startedOn).containsExactly(idle, idle);
    }

    @Test
    void aLastAttemptKeepsWaitingForAnUntriedNodeAndHoldsUpNoEarlierAttempt() {
        start("retriedTwice");
        Worker busy = join(1);
        caller.call(60 * SECOND);
        Worker bad = join(1);
        bad.throwingShare = 1;
        SimulatedCall first = caller.call(SECOND);
        fleet.runFor(10 * SECOND);
        SimulatedCall second = caller.call(SECOND);

        fleet.runUntilCallsEnd();

        assertThat(List.of(first, second))
                .allSatisfy(call -> assertThat(call.startedOn).containsExactly(bad, bad, busy));
    }

    @Test
    void aNestedCallWithTimeForOneMoreTimeoutDoesNotReturnToAHangingNode() {
        start("urgentRetriedTwice");
        Worker busy = join(1);
        caller.takeFreePlaces(busy);
        Worker hanging = fleet.newWorker(1, 1e6).join();
        caller.remainingTime = Duration.ofSeconds(19);

        SimulatedCall call = caller.call(SECOND);
        fleet.runUntilCallsEnd();

        assertThat(call.startedOn).containsExactly(hanging);
    }

    @Test
    void aRetryDoesNotReturnToAMarkedNode() {
        start("retriedTwice");
        Worker busy = join(1);
        caller.call(20 * SECOND);
        Worker bad = join(1);
        bad.throwingShare = 1;
        List<SimulatedCall> calls = caller.fanOut(10, SECOND);
        fleet.after(SECOND, bad::publishFailingMark);

        fleet.runUntilCallsEnd();

        assertThat(calls).allSatisfy(call -> assertThat(call.startedOn).containsExactly(bad, busy));
    }

    @Test
    void aRetryThatNoLongerAvoidsANodeStaysAheadOfLaterCalls() {
        start("retriedTwice");
        join(1);
        caller.call(FOREVER);
        Worker other = join(1);
        other.throwingShare = 1;
        SimulatedCall retry = caller.call(SECOND);
        fleet.runFor(10 * MILLI);
        other.throwingShare = 0;
        caller.fanOut(100, SECOND);

        fleet.runFor(10 * SECOND);

        assertThat(retry.endedAt).isPositive();
    }

    @Test
    void aCallWaitsForAFullHealthyNodeRatherThanUseAnExcludedOne() {
        start("patient");
        Worker healthy = join(1);
        Worker excluded = join(8);
        fleet.runFor(SECOND);
        caller.breakers.getAllCircuitBreakers().stream()
                .filter(breaker -> breaker.getName().endsWith(excluded.node().id()))
                .forEach(CircuitBreaker::transitionToForcedOpenState);
        fleet.runFor(SECOND);

        List<SimulatedCall> calls = caller.fanOut(10, SECOND);
        fleet.runUntilCallsEnd();

        assertThat(calls).allSatisfy(call -> assertThat(call.sentTo).containsExactly(healthy));
    }

    @Test
    void aQueuedCallThatJustFitsIntoItsTimeoutSucceedsInEachOfSeveralBursts() {
        start("urgent");
        join(1);

        for (int burst = 0; burst < 3; burst++) {
            List<SimulatedCall> calls = caller.fanOut(2, 4 * SECOND);
            fleet.runUntilCallsEnd();
            assertThat(calls).allMatch(call -> call.error == null);
        }
    }

    @Test
    void aCallThatCanNoLongerFinishIsNotRun() {
        start("urgent");
        join(1);

        List<SimulatedCall> calls = caller.fanOut(20, 1500 * MILLI);
        fleet.runUntilCallsEnd();

        assertThat(sent(calls)).hasSizeBetween(5, 6).allMatch(call -> call.error == null);
        assertThat(calls.subList(6, 20))
                .allSatisfy(call -> assertThat(call.error)
                        .isInstanceOfSatisfying(
                                HaTaskRejectedException.class,
                                error -> assertThat(error.outcome()).isEqualTo(TaskOutcome.NOT_RUN))
                        .hasMessageContaining("free slot"));
    }

    @Test
    void theWaitingCallsShareOneElectionWaitFromTheLossOfTheLastNode() {
        start("patient");
        Worker only = join(1);
        List<SimulatedCall> waiting = caller.fanOut(20, FOREVER).subList(1, 20);
        fleet.runFor(2 * ELECTION_WAIT);
        long end = fleet.now() + ELECTION_WAIT;

        only.leave();
        fleet.every(SECOND, () -> caller.call(SECOND, fleet.now(), 0));
        fleet.runFor(2 * ELECTION_WAIT);

        assertThat(waiting).allSatisfy(call -> {
            assertThat(call.endedAt).isBetween(end - SECOND, end + SECOND);
            assertThat(call.error).isInstanceOf(NoNodeAvailableException.class);
        });
    }

    @Test
    void quickCallsGetAHundredExtraPlacesUntilTheirBurstEnds() {
        start("patient");
        Worker first = join(2);
        Worker second = join(2);

        caller.fanOut(2000, MILLI / 100);
        fleet.runUntilCallsEnd();

        assertThat(first.mostOpenAttempts).isEqualTo(102);
        assertThat(second.mostOpenAttempts).isEqualTo(102);
        assertThat(sent(caller.fanOut(200, SECOND))).hasSize(4);
    }

    @Test
    void aNodeThatGetsNoneOfTheLastCallsOfABurstLosesItsExtraPlaces() {
        start("patient");
        Worker draining = join(2);
        join(2);

        caller.fanOut(2000, MILLI / 100);
        fleet.after(10 * MILLI, draining::drain);
        fleet.runUntilCallsEnd();

        fleet.runFor(SECOND);
        assertThat(caller.takeFreePlaces(draining)).isEqualTo(2);
    }

    @Test
    void extraPlacesDoNotOverflowTheLargestNumberOfSlots() {
        NodeWindow window = new NodeWindow();

        window.onSuccess(0, MILLI, true);

        assertThat(window.hasRoom(Integer.MAX_VALUE, MILLI)).isTrue();
    }

    @Test
    void aLoopOfCancellationsStartsFewCalls() {
        start("patient");
        join(4);
        List<SimulatedCall> calls = caller.fanOut(2000, SECOND);

        for (SimulatedCall call : calls) {
            call.cancel();
            fleet.runFor(MILLI / 10);
        }

        assertThat(sent(calls)).hasSizeLessThanOrEqualTo(12);
        fleet.runFor(SECOND);
        assertThat(sent(caller.fanOut(10, SECOND))).hasSize(4);
    }

    @Test
    void oneCandidateWithoutSlotsLeavesTheChoiceToTheStrategy() {
        start("patient");
        Worker withSlots = join(1);
        List<SimulatedCall> calls = caller.fanOut(100, SECOND);

        fleet.newWorker(100, 1).withoutPublishedSlots().join();
        fleet.runFor(SECOND / 2);

        assertThat(sent(calls)).hasSize(100);
        assertThat(withSlots.mostOpenAttempts).isBetween(30, 70);
    }

    @Test
    void eachDepthOfNestingHasItsOwnPlaces() {
        start("patient");
        join(1);
        caller.fanOut(5, SECOND);

        List<SimulatedCall> nested = List.of(caller.call(SECOND, 1, 1), caller.call(SECOND, 1, 1));

        assertThat(sent(nested)).containsExactly(nested.get(0));
    }

    @Test
    void aPendingFutureFreesItsPlaceOnce() {
        start("patient");
        Worker worker = join(1);
        List<SimulatedCall> calls = caller.fanOut(3, SECOND);
        fleet.runFor(100 * MILLI);

        calls.get(0).lastAttempt.slotListener().onReturned();
        fleet.runFor(100 * MILLI);

        assertThat(sent(calls)).hasSize(2);
        fleet.runUntilCallsEnd();
        assertThat(caller.takeFreePlaces(worker)).isEqualTo(1);
    }

    @Test
    void aHangingNodeKeepsOnlyAsManyCallsAsItHasSlots() {
        start("patient");
        fleet.newWorker(4, 1e6).join();
        join(4);

        caller.fanOut(100, 100 * MILLI);
        fleet.runFor(10 * SECOND);

        assertThat(fleet.openCalls()).hasSize(4);
    }

    @Test
    void aCallIsHandedBackAsSoonAsALaterCallTakesAFreeSlot() {
        start("patient");
        Worker held = join(1);
        held.holdSlots(FOREVER);
        Worker free = join(1);
        List<SimulatedCall> calls = new ArrayList<>();
        while (calls.size() < 10) {
            calls.add(caller.call(40 * SECOND));
            fleet.runFor(100 * MILLI);
        }
        SimulatedCall behindOthers = calls.stream()
                .filter(call -> call.sentTo.contains(held))
                .findFirst()
                .orElseThrow();

        fleet.runFor(80 * SECOND);

        assertThat(behindOthers.startedOn).containsExactly(free);
    }

    @Test
    void aCallStaysOnItsNodeWhileNoOtherNodeWouldServeItSooner() {
        start("patient");
        join(1).holdSlots(FOREVER);
        join(1).holdSlots(FOREVER);
        fleet.runFor(3 * SECOND);

        SimulatedCall call = caller.call(SECOND);
        fleet.runFor(600 * SECOND);
        assertThat(call.sentTo).hasSizeLessThanOrEqualTo(2);

        Worker free = join(1);
        fleet.runFor(SECOND);
        assertThat(call.startedOn).containsExactly(free);
    }
}
