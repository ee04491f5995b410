package org.hatask.internal.execute.pool;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Applies the limit to a queue in simulated time. */
class WaitLimitTest {

    private static final long MILLISECOND = 1_000_000;
    private static final long SECOND = 1000 * MILLISECOND;
    private static final long TIMEOUT = 3 * SECOND;
    private static final int THREADS = 16;

    private record Run(long start, long end, boolean succeeds) {}

    private final WaitLimit limit = new WaitLimit();
    private final Random random = new Random(1);
    private final Deque<Long> arrivals = new ArrayDeque<>();
    private final Queue<Run> runs = new PriorityQueue<>(Comparator.comparingLong(Run::end));
    private long now;
    private int succeeded;
    private int timedOut;
    private int refused;

    @ParameterizedTest
    @CsvSource({"500, 500", "50, 2000", "5000, 500", "2400, 2400", "2000, 20"})
    void anOverloadedQueueKeepsItsThroughputAndRecoversEvenIfTheDurationHasChanged(int formerMillis, int millis) {
        simulate(20, formerMillis, 2);
        simulate(10, millis, 2);

        simulate(60, millis, 2);
        assertThat(succeeded).isGreaterThan((int) (0.9 * 60 * THREADS * 1000 / millis));
        assertThat(timedOut).isLessThan(refused / 50);

        simulate(10, millis, 0.5);
        simulate(10, millis, 0.5);
        assertThat(timedOut + refused).isZero();
    }

    /** Counts the outcomes of evenly spaced calls whose durations vary by 10 %. A load of 1 is the capacity. */
    private void simulate(int seconds, int millis, double load) {
        succeeded = 0;
        timedOut = 0;
        refused = 0;
        double due = 0;
        for (long end = now + seconds * SECOND; now < end; now += MILLISECOND) {
            while (!runs.isEmpty() && runs.peek().end() <= now) {
                Run run = runs.remove();
                limit.recordRun("task", now - run.start(), now);
                succeeded += run.succeeds() ? 1 : 0;
                timedOut += run.succeeds() ? 0 : 1;
            }
            while (!arrivals.isEmpty() && limit.isReached("task", arrivals.peek(), arrivals.peek() + TIMEOUT, now)) {
                arrivals.remove();
                refused++;
            }
            for (due += load * THREADS / millis; due >= 1; due--) {
                arrivals.add(now);
            }
            while (!arrivals.isEmpty() && runs.size() < THREADS) {
                long deadline = arrivals.remove() + TIMEOUT;
                long finish = now + (long) (millis * MILLISECOND * random.nextDouble(0.9, 1.1));
                runs.add(new Run(now, Math.min(finish, deadline), finish < deadline));
            }
        }
    }
}
