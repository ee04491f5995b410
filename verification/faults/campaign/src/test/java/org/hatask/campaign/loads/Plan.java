package org.hatask.campaign.loads;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.hatask.Role;
import org.hatask.campaign.loads.Load.Entry;
import org.hatask.campaign.loads.Load.Level;
import org.hatask.campaign.loads.Load.Returns;
import org.hatask.campaign.programs.scenario.Dice;

/**
 * The cluster and the loads of one seed.
 *
 * @param virtualThreads whether the nodes run requests and tasks on virtual threads
 * @param light loads with small values and bursts below the limit of threads, which must make no node sick
 * @param heavy loads with large values or many calls
 * @param fanOuts loads whose methods need CPU time and working memory
 */
record Plan(
        int nodes,
        int heapMegabytes,
        int directMegabytes,
        boolean virtualThreads,
        List<Load> light,
        List<Load> heavy,
        List<Load> fanOuts) {

    /** The default number of request threads, and of the threads for one task. */
    static final int THREADS = 200;

    /** The threads of {@code @Async}, and the default for a task that returns a future. */
    static final int FUTURE_THREADS = 8;

    private static final int LIGHT_LOADS = 4;
    private static final int HEAVY_LOADS = 6;

    /** Bounds the time for which a load waits, even if only {@link #THREADS} methods run at a time. */
    private static final int MAX_MILLIS = 5_000;

    static Plan of(long seed) {
        Dice dice = new Dice(seed);
        int heapMegabytes = dice.oneOf(300, 1024, 2048);
        long maxBytes = heapMegabytes * 1024L * 1024 / 10;
        return new Plan(
                dice.oneOf(2, 3, 3),
                heapMegabytes,
                // The images of spring-boot:build-image allow 10 MB. The default of the JVM is the size of the heap.
                dice.oneOf(10, heapMegabytes),
                dice.chance(0.5),
                Stream.generate(() -> light(dice))
                        .filter(load -> isShort(load) && methodsPerBurst(load) < THREADS)
                        .limit(LIGHT_LOADS)
                        .toList(),
                Stream.generate(() -> heavy(dice))
                        .filter(load -> isShort(load) && load.bytesPerBurst() < maxBytes)
                        .filter(load -> load.bytesPerBurst() > maxBytes / 4 || load.callsPerBurst() > 5 * THREADS)
                        .limit(HEAVY_LOADS)
                        .toList(),
                List.of(fanOut(dice, heapMegabytes), fanOutWithSlots(dice)));
    }

    private static Load light(Dice dice) {
        return load(dice, dice.oneOf(15, 40, 60, 150), 1, 10, 1_000);
    }

    private static Load heavy(Dice dice) {
        Integer[] sizes = {10, 10, 1_000, 40_000, 100_000, 300_000, 1_000_000, 5_000_000};
        return dice.chance(0.3)
                ? load(dice, dice.oneOf(1, 10), dice.oneOf(50, 300), sizes)
                : load(dice, dice.oneOf(5, 20, 60, 200, 200, 500), 1, sizes);
    }

    private static Load load(Dice dice, int requests, int callsPerRequest, Integer... sizes) {
        List<Level> levels = new ArrayList<>();
        for (int remaining = dice.oneOf(1, 1, 2, 2, 3); remaining > 0; remaining--) {
            Returns returns =
                    callsPerRequest > 1 ? dice.oneOf(Returns.FUTURE, Returns.MONO) : dice.oneOf(Returns.values());
            Role role = returns == Returns.VOID && remaining == 1
                    ? dice.oneOf(Role.values())
                    : dice.oneOf(Role.ANY, Role.MASTER, Role.MASTER, Role.WORKER);
            int resultBytes = returns == Returns.VOID ? 0 : dice.oneOf(sizes);
            levels.add(new Level(role, dice.chance(0.5), 0, returns, dice.oneOf(sizes), resultBytes, Effort.NONE));
        }
        int millis = dice.oneOf(0, 20, 300, 1_500, 1_500, 4_000);
        // From one worker to the master, the whole load uses a single link.
        Entry entry = dice.oneOf(Entry.MASTER, Entry.ONE_WORKER, Entry.ONE_WORKER, Entry.ALL_NODES);
        return new Load(entry, dice.between(1, 3), requests, callsPerRequest, millis, levels);
    }

    /** The working memory of {@link #FUTURE_THREADS} calls is at most 40 % of the heap. That of all calls exceeds the heap. */
    private static Load fanOut(Dice dice, int heapMegabytes) {
        int megabytes = Math.min(heapMegabytes, 1024) / 20;
        Effort effort = new Effort(dice.oneOf(80, 100), 0, megabytes);
        Level level = new Level(roleOfOneNode(dice), dice.chance(0.5), 0, Returns.FUTURE, 10, 10, effort);
        return new Load(dice.oneOf(Entry.MASTER, Entry.ONE_WORKER), 1, 1, 120, 0, List.of(level));
    }

    /** The methods also sleep, because otherwise few processors would limit the virtual threads as the slots do. */
    private static Load fanOutWithSlots(Dice dice) {
        Returns returns = dice.oneOf(Returns.values());
        int slots = dice.oneOf(Work.ONE_SLOT, Work.FEW_SLOTS);
        Level level = new Level(roleOfOneNode(dice), dice.chance(0.5), slots, returns, 10, 10, new Effort(20, 20, 1));
        boolean blocks = returns == Returns.VALUE || returns == Returns.VOID;
        // A node then runs its own calls and those of other nodes at the same time.
        return new Load(Entry.ALL_NODES, 1, blocks ? 60 : 6, blocks ? 1 : 10, 0, List.of(level));
    }

    private static Role roleOfOneNode(Dice dice) {
        return dice.oneOf(Role.ANY, Role.ANY, Role.MASTER, Role.WORKER);
    }

    private static boolean isShort(Load load) {
        return load.bursts() * Math.ceil((double) load.callsPerBurst() / THREADS) * load.millis() <= MAX_MILLIS;
    }

    private static int methodsPerBurst(Load load) {
        return load.callsPerBurst() * load.levels().size();
    }
}
