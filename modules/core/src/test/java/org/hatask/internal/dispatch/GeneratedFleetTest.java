package org.hatask.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.dispatch.SimulatedFleet.BAD_INPUT;
import static org.hatask.internal.dispatch.SimulatedFleet.FOREVER;
import static org.hatask.internal.dispatch.SimulatedFleet.MILLI;
import static org.hatask.internal.dispatch.SimulatedFleet.SECOND;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.TaskOutcomeUnknownException;
import org.hatask.internal.dispatch.SimulatedFleet.Caller;
import org.hatask.internal.dispatch.SimulatedFleet.SimulatedCall;
import org.hatask.internal.dispatch.SimulatedFleet.Worker;
import org.hatask.internal.execute.Tasks;
import org.hatask.support.Extended;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares the fan-outs on generated fleets with the <em>ideal queue</em>, which all slots share, and which needs no time for messages. For
 * more fleets, set the system property {@code fleet.seeds}.
 */
class GeneratedFleetTest {

    private static final int EXTRA_PLACES = 100;

    /** Places beyond the slots need calls of at most this duration. */
    private static final long QUICK_CALL = 50 * MILLI;

    /** The pauses have no jitter, because Resilience4j takes no seed for it, and a seed must always give the same run. */
    @SuppressWarnings("unused")
    static class Computation {

        @HaTask(timeout = "5h")
        public CompletableFuture<Void> once() {
            return null;
        }

        @HaTask(timeout = "5h", retry = @Retry(maxAttempts = 9, jitter = 0))
        public CompletableFuture<Void> retried() {
            return null;
        }

        @HaTask(timeout = "5h", retry = @Retry(maxAttempts = 3, jitter = 0))
        public CompletableFuture<Void> retriedTwice() {
            return null;
        }
    }

    private enum Fate {
        STAYS,
        JOINS,
        DRAINS,
        FREEZES,
        DIES,
        /** Another caller keeps all slots busy. */
        IS_HELD
    }

    /** @param at when the fate happens */
    private record Member(Worker worker, Fate fate, long at) {

        boolean isLost() {
            return fate == Fate.FREEZES || fate == Fate.DIES;
        }

        long firstStart() {
            return fate == Fate.JOINS ? at : 0;
        }

        long lastStart() {
            return fate == Fate.IS_HELD ? -1 : isLost() || fate == Fate.DRAINS ? at : FOREVER;
        }

        @Override
        public String toString() {
            return "%s: %d slots, slowness %.0f, %s at %d ms"
                    .formatted(worker.node().id(), worker.slots, worker.slowness, fate, at / MILLI);
        }
    }

    private record Work(long madeAt, long duration) {}

    private final List<Member> members = new ArrayList<>();
    private final List<Caller> callers = new ArrayList<>();
    private final List<Work> work = new ArrayList<>();
    private final List<SimulatedCall> calls = new ArrayList<>();
    private SplittableRandom random;
    private SimulatedFleet fleet;
    private boolean retry;
    private double badInput;
    private long longestWaitBesideSlot;

    static LongStream seeds() {
        return LongStream.range(0, Long.getLong("fleet.seeds", 12));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aFanOutIsAlmostAsFastAsTheIdealQueue(long seed) {
        random = new SplittableRandom(seed);
        retry = random.nextBoolean();
        fleet = new SimulatedFleet(
                Tasks.of(Computation.class, retry ? "retried" : "once"), random.nextLong(MILLI / 10, MILLI), seed);
        long usualCall = oneOf(20, 100, 500, 3000, 40_000) * MILLI;
        long length = Math.max(6 * SECOND, usualCall * random.nextInt(5, 25));
        addMembers(usualCall < 100 * MILLI ? 4 : usualCall < 500 * MILLI ? 16 : 32, usualCall, length);
        addCallers(usualCall, length);
        String setup = "%d callers, %d calls of %d ms, retry %s, %s"
                .formatted(callers.size(), work.size(), usualCall / MILLI, retry, members);

        fleet.every(100 * MILLI, this::measureWaitBesideSlot);
        fleet.runFor(length / 2);
        fleet.runUntilCallsEnd();

        checkEnd(setup);
        assertThat(Duration.ofNanos(longestWaitBesideSlot))
                .as("the longest wait beside a free slot; %s", setup)
                .isLessThan(Duration.ofMillis(1500));
        checkStartsAndFailures(setup);
        checkSends(setup);
        checkPlacesAndHealth(setup);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Extended
    void aNodeGetsHardlyMoreCallsByThrowing(long seed) {
        random = new SplittableRandom(seed);
        retry = random.nextBoolean();
        badInput = oneOf(0, 10, 35) / 100.0;
        addStayingMembers(seed, 1, 1, 2);
        List<Worker> throwing =
                workers().skip(Math.max(1, members.size() - oneOf(1, 1, 2))).toList();
        double share = oneOf(50, 80, 80, 95) / 100.0;
        throwing.forEach(worker -> worker.throwingShare = share);

        String setup = runLongFanOut() + ", the last %d throw in %.2f".formatted(throwing.size(), share);

        // A weak node that throws may get as many calls as a node of the usual speed.
        double throwingSlots =
                throwing.stream().mapToInt(worker -> worker.slots).sum();
        double healthySlots = workers()
                .filter(worker -> !throwing.contains(worker))
                .mapToDouble(worker -> worker.slots / worker.slowness)
                .sum();
        List<Worker> starts =
                calls.stream().flatMap(call -> call.startedOn.stream()).toList();
        // Each caller closes only its own places.
        double mostGain = callers.size() == 1 ? 1.4 : 2;
        double onThrowing = starts.stream().filter(throwing::contains).count();
        assertThat(onThrowing / throwingSlots)
                .as("the starts for each slot that throws; %s", setup)
                .isLessThan(mostGain * (starts.size() - onThrowing) / healthySlots);
        // Bad input uses up the retry budget, so that a good call may get no retry.
        if (retry && throwing.size() == 1 && badInput == 0) {
            assertThat(calls.stream().filter(call -> call.error != null).count())
                    .as("failures; %s", setup)
                    .isZero();
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Extended
    void aFanOutWithBadInputIsNoSlowerThanWithGoodInput(long seed) {
        random = new SplittableRandom(seed);
        retry = random.nextBoolean();
        badInput = oneOf(5, 35, 70, 100) / 100.0;
        addStayingMembers(seed, 1, 1, 2, 8);

        String setup = runLongFanOut();

        checkEnd(setup);
        assertThat(calls).as(setup).allMatch(call -> (call.error != null) == (call.duration == BAD_INPUT));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Extended
    void badInputHardlyDelaysGoodCallsThatArriveSteadily(long seed) {
        random = new SplittableRandom(seed);
        retry = random.nextBoolean();
        badInput = oneOf(10, 40, 60, 80) / 100.0;
        SteadyLoad load = new SteadyLoad(oneOf(2, 3, 5, 10), oneOf(1, 1, 4), oneOf(1, 1, 3), oneOf(50, 70, 85), seed);

        assertThat(medianOfGoodCalls(load, badInput))
                .as("%s, bad input %.2f, retry %s", load, badInput, retry)
                .isLessThan(1.5 * medianOfGoodCalls(load, 0));
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.4, 0.6})
    void retriesOfBadInputKeepNoGoodCallWaitingBesideAnIdleSlot(double share) {
        retry = true;

        assertThat(medianOfGoodCalls(new SteadyLoad(5, 1, 1, 70, 1), share)).isLessThan(1.5);
    }

    /** Calls of one second that arrive at random times on healthy nodes, and keep this percentage of the slots busy. */
    private record SteadyLoad(int nodes, int slots, int callers, int busyPercent, long seed) {}

    /** Returns the median in seconds. The calls with bad input are additional, so the good calls are the same for each share. */
    private double medianOfGoodCalls(SteadyLoad load, double badShare) {
        fleet = new SimulatedFleet(
                Tasks.of(Computation.class, retry ? "retriedTwice" : "once"), MILLI / 2, load.seed());
        for (int i = 0; i < load.nodes(); i++) {
            fleet.newWorker(load.slots(), 1).join();
        }
        List<Caller> from =
                Stream.generate(fleet::newCaller).limit(load.callers()).toList();
        SplittableRandom arrivals = new SplittableRandom(load.seed());
        int seconds = 120;
        int good = seconds * load.nodes() * load.slots() * load.busyPercent() / 100;
        Map<SimulatedCall, Long> madeAt = new HashMap<>();
        for (int i = 0; i < good / (1 - badShare); i++) {
            Caller caller = from.get(i % from.size());
            long duration = i < good ? SECOND : BAD_INPUT;
            long thread = i;
            long at = arrivals.nextLong(seconds * SECOND);
            fleet.after(at, () -> madeAt.put(caller.call(duration, thread, 0), at));
        }
        fleet.runFor(seconds * SECOND);
        fleet.runUntilCallsEnd();
        return madeAt.keySet().stream()
                .filter(call -> call.error == null)
                .mapToDouble(call -> (double) (call.endedAt - madeAt.get(call)) / SECOND)
                .sorted()
                .toArray()[good / 2];
    }

    private void addStayingMembers(long seed, int... slowness) {
        fleet = new SimulatedFleet(Tasks.of(Computation.class, retry ? "retriedTwice" : "once"), MILLI / 2, seed);
        for (int i = random.nextInt(2, 6); i > 0; i--) {
            members.add(new Member(
                    fleet.newWorker(oneOf(1, 2, 4, 8), oneOf(slowness)).join(), Fate.STAYS, 0));
        }
    }

    /** Runs so many calls that chance hardly changes the shares of the nodes, and returns a description. */
    private String runLongFanOut() {
        long usualCall = oneOf(20, 100, 500, 3000) * MILLI;
        long length = 60 * usualCall;
        addCallers(usualCall, length);
        fleet.runFor(length / 2);
        fleet.runUntilCallsEnd();
        return "%d callers, %d calls of %d ms, bad input %.2f, retry %s, %s"
                .formatted(callers.size(), work.size(), usualCall / MILLI, badInput, retry, members);
    }

    private void checkEnd(String setup) {
        long end = calls.stream().mapToLong(call -> call.endedAt).max().orElseThrow();
        assertThat(Duration.ofNanos(end)).as("the end; %s", setup).isLessThan(Duration.ofNanos(latestEnd()));
    }

    private int oneOf(int... values) {
        return values[random.nextInt(values.length)];
    }

    /** The first node stays, so that every call can finish. */
    private void addMembers(int mostSlots, long usualCall, long length) {
        for (int i = random.nextInt(2, 6); i > 0; i--) {
            Worker worker = fleet.newWorker(Math.min(mostSlots, oneOf(1, 1, 2, 4, 8, 32)), oneOf(1, 1, 1, 2, 4, 8));
            Fate fate = members.isEmpty() || random.nextInt(3) == 0
                    ? Fate.STAYS
                    : Fate.values()[random.nextInt(Fate.values().length)];
            long at = random.nextLong(length);
            members.add(new Member(worker, fate, at));
            if (fate != Fate.JOINS) {
                worker.join();
            }
            switch (fate) {
                case STAYS -> {}
                case JOINS -> fleet.after(at, worker::join);
                case DRAINS -> fleet.after(at, worker::drain);
                case FREEZES -> fleet.after(at, worker::freeze);
                case DIES -> fleet.after(at, worker::die);
                case IS_HELD -> worker.holdSlots(random.nextBoolean() ? FOREVER : usualCall * oneOf(1, 5, 50));
            }
        }
    }

    /** Makes enough calls to keep the nodes busy for {@code length}. Each thread makes its calls at once, and some threads start late. */
    private void addCallers(long usualCall, long length) {
        double capacity = members.stream()
                .filter(member -> member.fate() != Fate.IS_HELD)
                .mapToDouble(member -> member.worker().slots / member.worker().slowness)
                .sum();
        int callerCount = oneOf(1, 1, 2, 4);
        int threads = oneOf(1, 1, 3);
        int callsOfThread = (int) Math.ceil(capacity * length / usualCall / callerCount / threads);
        double spread = oneOf(0, 1, 3) / 2.0;
        for (int i = 0; i < callerCount; i++) {
            Caller caller = fleet.newCaller();
            callers.add(caller);
            for (long thread : LongStream.range(0, threads).toArray()) {
                long madeAt = work.isEmpty() || random.nextBoolean() ? 0 : random.nextLong(length / 2);
                for (int j = 0; j < callsOfThread; j++) {
                    long duration = (long) (usualCall * Math.exp(spread * random.nextDouble(-1, 1)));
                    work.add(new Work(madeAt, duration));
                    boolean isBad = badInput > 0 && random.nextDouble() < badInput;
                    fleet.after(madeAt, () -> calls.add(caller.call(isBad ? BAD_INPUT : duration, thread, 0)));
                }
            }
        }
    }

    private Stream<Worker> workers() {
        return members.stream().map(Member::worker);
    }

    private void measureWaitBesideSlot() {
        long freeFor = workers().mapToLong(Worker::freeFor).max().orElseThrow();
        if (freeFor > longestWaitBesideSlot) {
            long waitingFor =
                    fleet.openCalls().mapToLong(SimulatedCall::waitingFor).max().orElse(0);
            longestWaitBesideSlot = Math.max(longestWaitBesideSlot, Math.min(freeFor, waitingFor));
        }
    }

    /** Allows 15 % more than the ideal, the longest call on the slowest node, and the time to detect a frozen node. */
    private long latestEnd() {
        long longestCall = work.stream().mapToLong(Work::duration).max().orElseThrow();
        double slowest = workers().mapToDouble(worker -> worker.slowness).max().orElseThrow();
        boolean freezes = members.stream().anyMatch(member -> member.fate() == Fate.FREEZES);
        return (long) (1.15 * idealEnd() + longestCall * slowest) + (freezes ? SimulatedFleet.SESSION_TIMEOUT / 2 : 0);
    }

    /** Gives each call, oldest first, to the slot that is free first. */
    private long idealEnd() {
        record Slot(Member member, long freeAt) {}
        Queue<Slot> slots = new PriorityQueue<>(Comparator.comparingLong(Slot::freeAt));
        for (Member member : members) {
            for (int i = 0; i < member.worker().slots; i++) {
                slots.add(new Slot(member, member.firstStart()));
            }
        }
        Queue<Work> waiting = new PriorityQueue<>(Comparator.comparingLong(Work::madeAt));
        waiting.addAll(work);
        long lastEnd = 0;
        while (!waiting.isEmpty()) {
            Slot slot = slots.remove();
            Member member = slot.member();
            long start = Math.max(slot.freeAt(), waiting.element().madeAt());
            if (start <= member.lastStart()) {
                long duration = waiting.remove().duration();
                long end = start + (long) (duration * member.worker().slowness);
                if (!member.isLost() || end <= member.at()) {
                    slots.add(new Slot(member, end));
                    lastEnd = Math.max(lastEnd, end);
                } else if (retry) {
                    waiting.add(new Work(member.at(), duration));
                } else {
                    lastEnd = Math.max(lastEnd, member.at());
                }
            }
        }
        return lastEnd;
    }

    /** Only the calls that have had a place on a lost node fail or start again. */
    private void checkStartsAndFailures(String setup) {
        List<Worker> lost =
                members.stream().filter(Member::isLost).map(Member::worker).toList();
        for (SimulatedCall call : calls) {
            long lostStarts = call.startedOn.stream().filter(lost::contains).count();
            assertThat(call.startedOn).as(setup).hasSizeLessThanOrEqualTo(retry ? 1 + (int) lostStarts : 1);
            assertThat(call.error != null || !call.startedOn.isEmpty()).isTrue();
        }
        List<SimulatedCall> failed =
                calls.stream().filter(call -> call.error != null).toList();
        int lostPlaces = lost.stream().mapToInt(this::places).sum() * callers.size();
        assertThat(failed.size()).as("failures; %s", setup).isLessThanOrEqualTo(retry ? 0 : lostPlaces);
        failed.forEach(call -> assertThat(call.error).as(setup).isInstanceOf(TaskOutcomeUnknownException.class));
    }

    private int places(Worker worker) {
        return worker.slots + (work.stream().anyMatch(call -> call.duration() <= QUICK_CALL) ? EXTRA_PLACES : 0);
    }

    private void checkSends(String setup) {
        var sends = calls.stream().mapToInt(call -> call.sentTo.size()).summaryStatistics();
        assertThat(sends.getMax()).as("the most sends of a call; %s", setup).isLessThanOrEqualTo(10);
        assertThat(sends.getAverage()).as("the mean sends; %s", setup).isLessThanOrEqualTo(3);
        workers()
                .forEach(worker -> assertThat(worker.mostOpenAttempts)
                        .as("the open attempts on %s; %s", worker.node().id(), setup)
                        .isLessThanOrEqualTo(places(worker)));
    }

    private void checkPlacesAndHealth(String setup) {
        fleet.runFor(SECOND);
        for (Caller caller : callers) {
            for (Member member : members) {
                String id = member.worker().node().id();
                assertThat(caller.takeFreePlaces(member.worker()))
                        .as("the free places on %s after the end; %s", id, setup)
                        .isEqualTo(member.worker().slots);
                if (!member.isLost() && member.fate() != Fate.IS_HELD) {
                    assertThat(caller.alarms).as(setup).doesNotContainKey(id);
                    assertThat(caller.health.faultyNodes()).as(setup).doesNotContain(id);
                }
            }
        }
    }
}
