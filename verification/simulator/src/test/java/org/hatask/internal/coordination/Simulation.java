package org.hatask.internal.coordination;

import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Random;

/** The time of a simulated world, and all that is still to happen in it. From its seed follows everything. */
public final class Simulation {

    public final Random random;
    private final PriorityQueue<Happening> happenings =
            new PriorityQueue<>(Comparator.comparingLong(Happening::nanos).thenComparingLong(Happening::number));
    private long now;
    private long number;

    private record Happening(long nanos, long number, Runnable what) {}

    Simulation(long seed) {
        this.random = new Random(seed);
    }

    /** True time, which no node knows. */
    public long now() {
        return now;
    }

    public void at(long nanos, Runnable what) {
        happenings.add(new Happening(Math.max(now, nanos), number++, what));
    }

    public void after(Duration delay, Runnable what) {
        at(now + delay.toNanos(), what);
    }

    /** The next thing happens. */
    void step() {
        Happening next = happenings.remove();
        now = next.nanos();
        next.what().run();
    }

    /** Anything between the two. */
    public Duration between(Duration least, Duration most) {
        return least.plusNanos((long) (random.nextDouble() * most.minus(least).toNanos()));
    }

    public boolean chance(double probability) {
        return random.nextDouble() < probability;
    }
}
