package org.hatask.internal.execute;

import java.util.HashMap;
import java.util.Map;

/**
 * How many of some places each task, or whoever else wants some, may have. There are twice as many as one alone gets, and each gets at most half of what the
 * others leave free, rounded up. So whoever fills all that it may have, for however long, leaves as much to the next, half of
 * that to one after it, and so on; and where several want all, they end up with equal shares. Thread-safe.
 */
public final class FairShares {

    private final long capacity;
    private final Map<String, Integer> usedByTask = new HashMap<>();
    private long totalUsed;

    /** @param most that a task gets while no other has any, at least 1 */
    public FairShares(int most) {
        this.capacity = 2L * most;
    }

    /** Whether the task gets another place; it has to {@link #release} that. */
    public boolean tryAcquire(String task) {
        return tryAcquire(task, 1);
    }

    /** Whether the task gets so many more places, all or none. */
    public synchronized boolean tryAcquire(String task, int places) {
        if (available(task) < places) {
            return false;
        }
        forceAcquire(task, places);
        return true;
    }

    /** The task has another place, whether that is its share or not. */
    public void forceAcquire(String task) {
        forceAcquire(task, 1);
    }

    /** The task has so many more places, whether they are its share or not. */
    public synchronized void forceAcquire(String task, int places) {
        usedByTask.merge(task, places, Integer::sum);
        totalUsed += places;
    }

    /** Whether the task would get another place now. */
    synchronized boolean hasAvailable(String task) {
        return available(task) > 0;
    }

    /** How many more places the task would get now; less than zero when others have taken what it had more than its share. */
    public synchronized int available(String task) {
        int own = used(task);
        long others = totalUsed - own;
        return (int) Math.min((capacity - others + 1) / 2 - own, Integer.MAX_VALUE);
    }

    public void release(String task) {
        release(task, 1);
    }

    public synchronized void release(String task, int places) {
        usedByTask.computeIfPresent(task, (same, before) -> before == places ? null : before - places);
        totalUsed -= places;
    }

    public synchronized int used(String task) {
        return usedByTask.getOrDefault(task, 0);
    }
}
