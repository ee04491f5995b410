package org.hatask.campaign.rig;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.hatask.campaign.rig.Fault.Kind;

/** Generates the faults in chronological order. The same seed, length, setup and profile produce the same schedule. */
public final class FaultSchedule {

    private static final int ZOOKEEPER_SERVERS = 3;

    /** How faults are chosen. */
    public enum Profile {
        /** All kinds, chosen by weight, every 1.5 to 5 s, a fault of the task store every 5 to 12 s, and a broken node every 20 s. */
        ALL,
        /** Only pauses longer than the session timeout; nine in ten affect the master. Used to detect the mutations. */
        PAUSES
    }

    private FaultSchedule() {}

    public static List<Fault> of(long seed, Duration length, Setup setup, Profile profile) {
        Random random = new Random(seed);
        Set<Kind> kinds = Kind.of(setup.election(), setup.ensemble());
        int nodes = setup.nodes();
        int servers = setup.ensemble() == Ensemble.DATABASE ? 1 : ZOOKEEPER_SERVERS;
        List<Fault> faults = new ArrayList<>();
        Duration at = Duration.ofSeconds(2);
        while (true) {
            at = at.plusMillis(profile == Profile.ALL ? random.nextInt(1_500, 5_000) : random.nextInt(7_500, 9_000));
            if (at.compareTo(length) >= 0) {
                break;
            }
            faults.add(
                    profile == Profile.ALL
                            ? randomFault(random, at, nodes, servers, kind(random, kinds))
                            : pause(random, at, nodes));
        }
        if (profile == Profile.ALL) {
            for (at = Duration.ofSeconds(5);
                    at.compareTo(length) < 0;
                    at = at.plusMillis(random.nextInt(5_000, 12_000))) {
                Kind kind = faults.size() % 3 == 0 ? Kind.TASK_STORE_CUT : Kind.TASK_STORE_RESET;
                faults.add(randomFault(random, at, nodes, servers, kind));
            }
            for (at = Duration.ofSeconds(10); at.compareTo(length) < 0; at = at.plusSeconds(20)) {
                faults.add(randomFault(random, at, nodes, servers, Kind.BREAK));
            }
        }
        return faults.stream().sorted(Comparator.comparing(Fault::at)).toList();
    }

    private static Fault randomFault(Random random, Duration at, int nodes, int servers, Kind kind) {
        boolean ofZooKeeper = kind == Kind.ZOOKEEPER_KILL || kind == Kind.ZOOKEEPER_RESTART;
        int target = 1 + random.nextInt(ofZooKeeper ? servers : nodes);
        int other = 1 + (target - 1 + random.nextInt(1, nodes)) % nodes;
        Duration length = Duration.ofMillis(random.nextInt(kind.minSeconds * 1000 + 300, kind.maxSeconds * 1000));
        int amount = kind == Kind.CLOCK ? random.nextInt(-120, 121) : random.nextInt(20, 400);
        return new Fault(at, kind, length, !ofZooKeeper && random.nextInt(100) < 55, target, other, amount);
    }

    private static Fault pause(Random random, Duration at, int nodes) {
        int target = 1 + random.nextInt(nodes);
        return new Fault(
                at,
                Kind.PAUSE,
                Duration.ofMillis(random.nextInt(4_800, 6_500)),
                random.nextInt(10) > 0,
                target,
                1 + target % nodes,
                0);
    }

    private static Kind kind(Random random, Set<Kind> kinds) {
        int sum = 0;
        for (Kind kind : kinds) {
            sum += kind.weight;
        }
        int roll = random.nextInt(sum);
        for (Kind kind : kinds) {
            roll -= kind.weight;
            if (roll < 0) {
                return kind;
            }
        }
        throw new IllegalStateException("the weights of the faults do not add up");
    }
}
