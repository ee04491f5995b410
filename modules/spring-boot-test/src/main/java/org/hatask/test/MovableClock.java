package org.hatask.test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Holds the offset that a test can increase with {@link HaTestCluster#moveClock}. The task stores and schedules of all nodes add the
 * offset to their time. Thread-safe.
 */
final class MovableClock {

    private final List<Consumer<Duration>> followers = new ArrayList<>();
    private Duration offset = Duration.ZERO;

    synchronized void move(Duration amount) {
        offset = offset.plus(amount);
        followers.forEach(follower -> follower.accept(offset));
    }

    /** Passes the offset to a component with its own clock, now and after each move. */
    synchronized void attach(Consumer<Duration> follower) {
        followers.add(follower);
        follower.accept(offset);
    }
}
