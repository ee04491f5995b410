package org.hatask.internal.execute;

import java.util.HashMap;
import java.util.Map;

/**
 * How many of some places each task, or whoever else wants some, may have. There are twice as many as one alone gets, and each gets at most half of what the
 * others leave free, rounded up. So whoever fills all that it may have, for however long, leaves as much to the next, half of
 * that to one after it, and so on; and where several want all, they end up with equal shares. Thread-safe.
 */
public final class Shares {

    private final long all;
    private final Map<String, Integer> taken = new HashMap<>();
    private long sum;

    /** @param most that a task gets while no other has any, at least 1 */
    public Shares(int most) {
        this.all = 2L * most;
    }

    /** Whether the task gets another place; it has to {@link #giveBack} that. */
    public boolean take(String task) {
        return take(task, 1);
    }

    /** Whether the task gets so many more places, all or none. */
    public synchronized boolean take(String task, int places) {
        if (room(task) < places) {
            return false;
        }
        add(task, places);
        return true;
    }

    /** The task has another place, whether that is its share or not. */
    public void add(String task) {
        add(task, 1);
    }

    /** The task has so many more places, whether they are its share or not. */
    public synchronized void add(String task, int places) {
        taken.merge(task, places, Integer::sum);
        sum += places;
    }

    /** Whether the task would get another place now. */
    synchronized boolean hasRoom(String task) {
        return room(task) > 0;
    }

    /** How many more places the task would get now; less than zero when others have taken what it had more than its share. */
    public synchronized int room(String task) {
        int own = of(task);
        long others = sum - own;
        return (int) Math.min((all - others + 1) / 2 - own, Integer.MAX_VALUE);
    }

    public void giveBack(String task) {
        giveBack(task, 1);
    }

    public synchronized void giveBack(String task, int places) {
        taken.computeIfPresent(task, (same, before) -> before == places ? null : before - places);
        sum -= places;
    }

    public synchronized int of(String task) {
        return taken.getOrDefault(task, 0);
    }
}
