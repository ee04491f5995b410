package org.hatask.benchmarks.overload;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;

/** A row of the benchmark. Each load has three phases: a normal rate, the measured <em>peak</em>, and the normal rate again. */
enum Load {
    KILL_20MS(Kind.KILL, 20, 1, 1000, 1.3),
    KILL_500MS(Kind.KILL, 500, 1, 3000, 1.3),
    KILL_POOL(Kind.KILL, 100, Tasks.CONNECTIONS, 1000, 1.3),
    BURST2(Kind.BURST, 20, 1, 1000, 2),
    BURST5(Kind.BURST, 20, 1, 1000, 5),
    BURST_MONO(Kind.BURST, 20, 1, 1000, 2),
    POOL2(Kind.BURST, 100, Tasks.CONNECTIONS, 1000, 2),
    FUTURE_POOL(Kind.BURST, 100, Tasks.CONNECTIONS, 1000, 2),
    WAITING(Kind.HEALTHY, 1000, 180, 3000, 1),
    SLOW_PARTNER(Kind.HEALTHY, 100, 10, 1000, 1),
    HANGING(Kind.HEALTHY, 100, 10, 1000, 1),
    MIXED(Kind.HEALTHY, 1, 1, Load.DEFAULT_TIMEOUT_MILLIS, 0.01),
    LARGE(Kind.BURST, 20, 1, 1000, 2),
    MEMORY(Kind.BURST, 20, 1, Load.DEFAULT_TIMEOUT_MILLIS, 3);

    static final long MILLISECOND = 1_000_000;
    static final long SECOND = 1000 * MILLISECOND;

    /** The start of the peak. Like all times of a load, it counts in nanoseconds from the start of the run. */
    static final long PEAK_START = 2 * SECOND;

    private static final int DEFAULT_TIMEOUT_MILLIS = 600_000;
    private static final double NORMAL_USE = 0.65;

    enum Kind {
        KILL,
        BURST,
        HEALTHY
    }

    /** A planned call, which computes or waits for {@code millis}. */
    record Arrival(long time, int millis) {}

    final Kind kind;

    /** How long a usual call computes or waits. */
    final int millis;

    /** How many calls an ideal node serves at once. For a healthy load, this number only sets the rate. */
    final int servers;

    /** The same as in the annotation of the load's task. */
    final int timeoutMillis;

    /** The rate during the peak, as a multiple of the node's capacity. */
    private final double peakUse;

    Load(Kind kind, int millis, int servers, int timeoutMillis, double peakUse) {
        this.kind = kind;
        this.millis = millis;
        this.servers = servers;
        this.timeoutMillis = timeoutMillis;
        this.peakUse = peakUse;
    }

    String title() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    int defaultPeakSeconds() {
        return switch (kind) {
            // Long calls need more time to give a useful count.
            case KILL -> this == KILL_500MS ? 20 : 10;
            case BURST, HEALTHY -> 6;
        };
    }

    long timeAfterPeak() {
        return switch (kind) {
            case KILL -> 4 * SECOND;
            case BURST -> 5 * SECOND;
            case HEALTHY -> 0;
        };
    }

    /** Plans calls at random times, in the order of these times. */
    List<Arrival> arrivals(long peakEnd, long seed) {
        Random random = new Random(seed);
        List<Arrival> arrivals = new ArrayList<>();
        long[] phases = {0, PEAK_START, peakEnd, peakEnd + timeAfterPeak()};
        for (int phase = 0; phase < 3; phase++) {
            boolean peak = phase == 1;
            if (peak && this == MIXED) {
                for (int i = 0; i < 8; i++) {
                    arrivals.add(new Arrival(PEAK_START, 600));
                }
            }
            double meanGap = millis * MILLISECOND / (servers * (peak ? peakUse : Math.min(peakUse, NORMAL_USE)));
            for (long time = phases[phase] + (long) (random.nextExponential() * meanGap);
                    time < phases[phase + 1];
                    time += (long) (random.nextExponential() * meanGap)) {
                arrivals.add(new Arrival(time, peak ? millisInPeak(random) : millis));
            }
        }
        return arrivals;
    }

    private int millisInPeak(Random random) {
        return switch (this) {
            case SLOW_PARTNER -> random.nextInt(200, 1200);
            case HANGING -> random.nextDouble() < 0.6 ? 60_000 : millis;
            default -> millis;
        };
    }
}
