package org.hatask.internal.durable.claim;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Determines when the {@link TaskPoller} claims tasks that have a key or a limit. Such a claim costs a transaction of several statements.
 * A task name therefore <em>pauses</em> briefly after claims that found nothing, so that a full limit does not slow down the other tasks.
 * The pacer also wakes the poller when a pause ends, when a lock was busy, and when a rate allows the next start. The object's monitor
 * guards all state.
 */
final class ClaimPacer {

    private static final long MIN_PAUSE = Duration.ofMillis(2).toNanos();
    private static final long MAX_PAUSE = Duration.ofMillis(50).toNanos();
    private static final long LOCK_RETRY = Duration.ofMillis(5).toNanos();

    /** The minimum time between two wake-ups for rates. One claim takes several starts of a faster rate. */
    private static final long MIN_RATE_GAP = Duration.ofMillis(20).toNanos();

    /** How many claims may find nothing at the time of a rate, because they were early. */
    private static final int RATE_TRIES = 4;

    /** Runs actions after a delay. */
    interface Timer {
        void schedule(Runnable action, long delayNanos);
    }

    private record Pause(long length, long end) {}

    private final Timer timer;
    private final Runnable wakePoller;
    private final LongSupplier nanoTime;
    private final long startNanos;

    // All times are nanoseconds since startNanos.
    private final Map<String, Pause> pauses = new HashMap<>();

    /** Whether each wake-up is for a rate. */
    private final NavigableMap<Long, Boolean> wakeUps = new TreeMap<>();

    /** Whether a wake-up has come since the last round. That round ignores the pauses, so that one wake-up does not cause another. */
    private boolean woken;

    private int rateTriesLeft;

    ClaimPacer(Timer timer, Runnable wakePoller, LongSupplier nanoTime) {
        this.timer = timer;
        this.wakePoller = wakePoller;
        this.nanoTime = nanoTime;
        this.startNanos = nanoTime.getAsLong();
    }

    /** Returns the names that this round of claims must omit, and makes sure that another round follows the pause of a pending name. */
    synchronized Set<String> startRound(Predicate<String> isPending) {
        Set<String> paused = new HashSet<>();
        long now = now();
        long firstEnd = Long.MAX_VALUE;
        for (Map.Entry<String, Pause> each : pauses.entrySet()) {
            if (!woken && each.getValue().end() > now) {
                paused.add(each.getKey());
                if (isPending.test(each.getKey())) {
                    firstEnd = Math.min(firstEnd, each.getValue().end());
                }
            }
        }
        woken = false;
        if (firstEnd != Long.MAX_VALUE && wakeUps.floorKey(firstEnd) == null) {
            wakeAt(firstEnd, false);
        }
        return paused;
    }

    /** Repeats the round shortly if the round should have found the next start of a rate, and did not. */
    synchronized void finishRound() {
        if (rateTriesLeft > 0 && --rateTriesLeft > 0) {
            wakeAt(now() + MIN_RATE_GAP, false);
        }
    }

    /** Repeats the round shortly, because another claim held the lock of a limit or a key. */
    synchronized void retrySoon() {
        long time = now() + LOCK_RETRY;
        if (wakeUps.floorKey(time) == null) {
            wakeAt(time, false);
        }
    }

    /** Starts a pause after a claim that found nothing. The length doubles with each such claim. */
    synchronized void pause(String task) {
        Pause last = pauses.get(task);
        long length = last == null ? MIN_PAUSE : Math.min(MAX_PAUSE, 2 * last.length());
        pauses.put(task, new Pause(length, now() + length));
    }

    /** Ends the pauses of these names, because their tasks can probably start. */
    synchronized void resume(Collection<String> tasks) {
        tasks.forEach(pauses::remove);
    }

    /** Records that a claim has used a start of a rate, which allows the next start after the delay. */
    synchronized void expectStart(Duration delay) {
        rateTriesLeft = 0;
        long now = now();
        long wanted = now + delay.toNanos();
        Long near = wakeUps.floorKey(wanted + MIN_RATE_GAP);
        if (near == null || near < wanted) {
            wakeAt(Math.max(wanted, (near == null ? now : near) + MIN_RATE_GAP), true);
        } else {
            wakeAt(near, true);
        }
    }

    private void wakeAt(long time, boolean forRate) {
        boolean isNew = !wakeUps.containsKey(time);
        wakeUps.merge(time, forRate, Boolean::logicalOr);
        if (isNew) {
            timer.schedule(() -> wake(time), time - now());
        }
    }

    private void wake(long time) {
        synchronized (this) {
            boolean forRate = Boolean.TRUE.equals(wakeUps.remove(time));
            woken = true;
            rateTriesLeft = forRate ? RATE_TRIES : rateTriesLeft;
        }
        wakePoller.run();
    }

    private long now() {
        return nanoTime.getAsLong() - startNanos;
    }
}
