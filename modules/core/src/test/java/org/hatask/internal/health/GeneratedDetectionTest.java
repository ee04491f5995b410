package org.hatask.internal.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToDoubleBiFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.Role;
import org.hatask.TaskKey;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Sends generated mixes of roles and durations through the failure detection, in simulated time and with the default settings. Node n1 is
 * the master. {@link #canJudge} states for which mixes a bad node must be found. {@code -Ddetection.seeds=1000} tries more mixes.
 */
class GeneratedDetectionTest {

    private static final int HANG_FACTOR = 100_000;

    @SuppressWarnings("unused")
    static class Desk {

        @HaTask
        public void any() {}

        @HaTask
        public void other() {}

        @HaTask(role = Role.WORKER)
        public void worker() {}

        @HaTask(role = Role.MASTER)
        public void master() {}

        @HaTask(role = Role.MASTER, limit = @Limit(ordered = true))
        public void ordered(@TaskKey String key) {}

        /** Is called on one node only, as with {@code requires} or a single key of {@code consistent-hash}. */
        @HaTask
        public void pinned() {}

        @HaTask
        public CompletableFuture<Void> future() {
            return null;
        }

        @HaTask(slots = 1)
        public void oneSlot() {}

        @HaTask(slots = 4)
        public void fourSlots() {}

        @HaTask(slots = 1, timeout = "20s")
        public void shortTimeout() {}

        @HaTask(slots = 2, timeout = "50s")
        public void longerTimeout() {}

        @HaTask(slots = 1, timeout = "1m")
        public void longTimeout() {}
    }

    /** The calls of one task. Each call takes between {@code millis} and three times as long. */
    private record Load(TaskDefinition task, List<String> nodes, int millis, double callsPerSecondAndNode) {

        @Override
        public String toString() {
            return "%s on %s: %d ms, %s/s".formatted(task.name(), nodes, millis, callsPerSecondAndNode);
        }
    }

    private static final List<String> WITH_SLOTS = List.of("future", "oneSlot", "fourSlots");

    private final List<Load> mix = new ArrayList<>();
    private HealthFixture fixture;
    private Traffic traffic;
    private Random random;

    /** Only every fourth seed also runs on 30 nodes, because that takes seconds. */
    static Stream<Arguments> seeds() {
        return LongStream.range(0, Long.getLong("detection.seeds", 3))
                .boxed()
                .flatMap(seed -> (seed % 4 == 2 ? Stream.of(2, 3, 30) : Stream.of(2, 3))
                        .map(nodes -> Arguments.of(seed, nodes)));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aNodeThatBecomesTenTimesSlowerIsFoundAndNoOther(long seed, int nodes) {
        checkBadNode(seed, nodes, 10);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aNodeThatHangsIsFoundAndNoOther(long seed, int nodes) {
        checkBadNode(seed, nodes, HANG_FACTOR);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aTaskThatHangsOnAllNodesMakesNoNodeSick(long seed, int nodes) {
        startHealthyMix(seed, nodes);
        Load hanging = mix.get(0);

        run(120, (load, node) -> load.equals(hanging) ? HANG_FACTOR : 1);

        assertNoAlarm();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aWeakNodeKeepsItsWorkInRepeatedFanOuts(long seed, int nodes) {
        SlotSimulation simulation = withSlots(seed, nodes, WITH_SLOTS);
        String weak = oneOf(fixture.ids());
        int millis = oneOf(List.of(300, 1000, 3000));
        int factor = oneOf(List.of(3, 4, 10));
        int rounds = oneOf(List.of(4, 5, 12));
        simulation.millis = node -> around(millis) * (node.equals(weak) ? factor : 1);

        for (int i = 0; i < 10; i++) {
            simulation.fanOut(rounds * fixture.ids().size() * simulation.slots);
        }

        assertNoAlarm();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void fanOutsOfCallsOfFortySecondsMakeNoNodeSick(long seed, int nodes) {
        SlotSimulation simulation = withSlots(seed, nodes, WITH_SLOTS);
        // A single node has no comparison.
        fixture.members =
                fixture.members.subList(0, oneOf(List.of(1, fixture.ids().size())));
        simulation.millis = node -> around(40_000);

        for (int i = 0; i < 4; i++) {
            simulation.fanOut(oneOf(List.of(1, 1, 5)) * fixture.ids().size() * simulation.slots + 1);
        }

        assertNoAlarm();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aNodeWithSlotsThatBecomesTenTimesSlowerUnderANormalLoadIsFoundAndNoOther(long seed, int nodes) {
        SlotSimulation simulation = withSlots(seed, nodes, List.of("future", "oneSlot", "fourSlots", "shortTimeout"));
        // Even one slow slot must finish ten calls a minute.
        int millis = oneOf(List.of(150, 300)) * (simulation.slots < 4 ? 1 : 3);
        double rate = rateFor(0.2, simulation, millis);
        String bad = oneOf(fixture.ids());
        simulation.millis = node -> around(millis);
        simulation.load(70, rate, random);

        simulation.millis = node -> around(millis) * (node.equals(bad) ? 10 : 1);
        simulation.load(120, rate, random);

        assertThat(fixture.everSlow).containsExactly(bad);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void oneLongCallInTheOnlySlotMakesNoNodeSick(long seed, int nodes) {
        SlotSimulation simulation = withSlots(seed, nodes, List.of("oneSlot"));
        double rate = rateFor(oneOf(List.of(0.2, 0.9)), simulation, 2000);
        simulation.millis = node -> around(2000);
        simulation.load(70, rate, random);

        Queue<Double> longCalls = new ArrayDeque<>(List.of(100_000.0));
        simulation.millis = node -> longCalls.isEmpty() ? around(2000) : longCalls.remove();
        simulation.load(180, rate, random);

        assertNoAlarm();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aNodeWhoseCallsTimeOutInAllSlotsGetsFewCallsAndNoOtherNodeIsBlamed(long seed, int nodes) {
        SlotSimulation simulation = withSlots(seed, nodes, List.of("shortTimeout", "longerTimeout", "longTimeout"));
        int millis = oneOf(List.of(300, 2000));
        double rate = rateFor(oneOf(List.of(0.2, 0.9, 1.1)), simulation, millis);
        String bad = oneOf(fixture.ids());
        simulation.millis = node -> around(millis);
        simulation.load(70, rate, random);
        assertNoAlarm();

        simulation.millis = node -> around(millis) * (node.equals(bad) ? HANG_FACTOR : 1);
        simulation.started.clear();
        simulation.load(120, rate, random);

        assertThat(simulation.started.get(bad)).isLessThan(simulation.started.get(bad.equals("n1") ? "n2" : "n1"));
        assertThat(fixture.changes).allMatch(change -> change.startsWith(bad + " "));
        assertThat(fixture.everSlow).allMatch(bad::equals);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aTaskThatHangsInAllSlotsOfAllNodesMakesNoNodeSick(long seed, int nodes) {
        SlotSimulation simulation = withSlots(seed, nodes, WITH_SLOTS);
        double rate = rateFor(oneOf(List.of(0.3, 1.1)), simulation, 1000);
        simulation.millis = node -> around(1000);
        simulation.load(70, rate, random);

        simulation.millis = node -> 1000.0 * HANG_FACTOR;
        simulation.load(120, rate, random);

        assertNoAlarm();
    }

    private SlotSimulation withSlots(long seed, int nodes, List<String> methods) {
        random = new Random(new Random(seed).nextLong());
        fixture = new HealthFixture(nodes);
        return new SlotSimulation(fixture, Tasks.of(Desk.class, methods.get((int) (seed % methods.size()))));
    }

    /** Returns the calls per second that keep this share of all slots busy. */
    private double rateFor(double share, SlotSimulation simulation, int millis) {
        return share * fixture.ids().size() * simulation.slots * 1000 / millis;
    }

    private double around(int millis) {
        return millis * (0.8 + 0.4 * random.nextDouble());
    }

    private void checkBadNode(long seed, int nodes, int factor) {
        startHealthyMix(seed, nodes);
        String bad = oneOf(fixture.ids());

        run(120, (load, node) -> node.equals(bad) ? factor : 1);
        if (canJudge(bad, factor)) {
            assertThat(fixture.everSlow).as("%s in %s", bad, mix).contains(bad);
        }

        run(120, (load, node) -> node.equals(bad) ? factor : 1);
        assertThat(fixture.everSlow).as("%s in %s", bad, mix).allMatch(bad::equals);
        if (canJudge(bad, factor)) {
            assertThat(fixture.everReported).as("%s in %s", bad, mix).containsExactly(bad);
        }
    }

    /**
     * Returns whether the bad node gets enough calls that take more than a second and also run on other nodes. The calls that stay below a
     * second count for the node, and a fifth of them hides the others. The limit here is a tenth, because calls arrive at random.
     */
    private boolean canJudge(String bad, int factor) {
        double slow = 0;
        double quick = 0;
        for (Load load : mix) {
            if (!load.nodes().contains(bad)) {
                continue;
            }
            if ((long) load.millis() * factor <= 1000) {
                quick += load.callsPerSecondAndNode();
            } else if (load.nodes().size() > 1) {
                slow += load.callsPerSecondAndNode();
            }
        }
        return slow > 9 * quick;
    }

    private void startHealthyMix(long seed, int nodes) {
        random = new Random(new Random(seed).nextLong());
        fixture = new HealthFixture(nodes);
        traffic = new Traffic(fixture, random);
        List<String> all = fixture.ids();
        addLoad("any", all, 1);
        addLoad("other", all, 0.3);
        addLoad("worker", all.subList(1, all.size()), 0.5);
        addLoad("master", List.of("n1"), 0.7);
        addLoad("ordered", List.of("n1"), 0.3);
        addLoad("pinned", List.of(oneOf(all)), 0.3);

        run(70, (load, node) -> 1);

        assertNoAlarm();
    }

    private void addLoad(String method, List<String> nodes, double chance) {
        if (random.nextDouble() < chance) {
            int millis = oneOf(List.of(20, 120, 120, 300, 800, 2000));
            mix.add(new Load(Tasks.of(Desk.class, method), nodes, millis, oneOf(List.of(0.5, 1.0, 3.0))));
        }
    }

    /** @param factor returns how many times longer than usual the calls of a load take on a node */
    private void run(int seconds, ToDoubleBiFunction<Load, String> factor) {
        for (long left = Traffic.ticksIn(seconds); left > 0; left--) {
            for (Load load : mix) {
                List<Node> nodes = load.nodes().stream().map(fixture::node).toList();
                for (int i = 0; i < nodes.size(); i++) {
                    if (random.nextDouble() < load.callsPerSecondAndNode() / Traffic.ticksIn(1)) {
                        double millis = load.millis() * (1 + 2 * random.nextDouble());
                        traffic.dispatch(load.task(), nodes, node -> millis * factor.applyAsDouble(load, node));
                    }
                }
            }
            traffic.tick();
        }
    }

    /** Allows that chance moves calls for a moment. */
    private void assertNoAlarm() {
        assertThat(fixture.changes).as("%s", mix).isEmpty();
        assertThat(fixture.everReported).as("%s", mix).isEmpty();
    }

    private <T> T oneOf(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }
}
