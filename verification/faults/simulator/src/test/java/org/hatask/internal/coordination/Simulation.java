package org.hatask.internal.coordination;

import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Random;

/** The clock and the event queue of a simulation. The seed determines the whole run. */
public final class Simulation {

    public final Random random;
    private final PriorityQueue<ScheduledEvent> events = new PriorityQueue<>(
            Comparator.comparingLong(ScheduledEvent::nanos).thenComparingLong(ScheduledEvent::number));
    private long now;
    private long number;

    private record ScheduledEvent(long nanos, long number, Runnable action) {}

    public Simulation(long seed) {
        this.random = new Random(seed);
    }

    /** Returns the true time in nanoseconds. The nodes only see their own clocks. */
    public long now() {
        return now;
    }

    public void at(long nanos, Runnable action) {
        events.add(new ScheduledEvent(Math.max(now, nanos), number++, action));
    }

    public void after(Duration delay, Runnable action) {
        at(now + delay.toNanos(), action);
    }

    /** Advances the clock to the next event and runs that event. */
    public void step() {
        ScheduledEvent next = events.remove();
        now = next.nanos();
        next.action().run();
    }

    /** Returns a random duration between the two bounds. */
    public Duration between(Duration least, Duration most) {
        return least.plusNanos((long) (random.nextDouble() * most.minus(least).toNanos()));
    }

    public boolean chance(double probability) {
        return random.nextDouble() < probability;
    }
}
