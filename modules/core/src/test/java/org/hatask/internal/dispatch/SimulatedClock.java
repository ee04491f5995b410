package org.hatask.internal.dispatch;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;

/** Runs actions in the order of their simulated times, on the thread of the test. Times are nanoseconds. */
public class SimulatedClock {

    public static final long MILLI = 1_000_000;
    public static final long SECOND = 1000 * MILLI;

    private record Event(long time, long number, Runnable action) {}

    private final Queue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::time).thenComparingLong(Event::number));
    private long lastNumber;
    long now;

    public long now() {
        return now;
    }

    public void after(long delay, Runnable action) {
        events.add(new Event(now + Math.max(0, delay), ++lastNumber, action));
    }

    public void every(long interval, Runnable action) {
        after(interval, () -> {
            action.run();
            every(interval, action);
        });
    }

    public void runFor(long time) {
        long end = now + time;
        while (!events.isEmpty() && events.element().time() <= end) {
            runNextEvent();
        }
        now = end;
    }

    void runNextEvent() {
        Event event = events.remove();
        now = event.time();
        event.action().run();
    }
}
