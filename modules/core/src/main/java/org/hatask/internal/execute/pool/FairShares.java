package org.hatask.internal.execute.pool;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Divides a limited resource, such as threads, so that one task cannot use all of it. A <em>slot</em> is one unit of
 * the resource. A <em>task</em> is only a name here, and may also stand for another kind of consumer.
 *
 * <p>The capacity is twice the limit of a single task. Each task may use at most half of the slots that the other
 * tasks leave free, rounded up.
 *
 * <p>A task that uses its whole limit therefore leaves half as many slots for a second task, a quarter for a third, and
 * so on. Tasks that keep competing converge to equal shares. Thread-safe.
 */
public final class FairShares {

    private final long capacity;
    private final Map<String, Integer> usedByTask = new HashMap<>();
    private long totalUsed;

    /** @param maxPerTask the limit of a task while no other task uses a slot, at least 1 */
    public FairShares(int maxPerTask) {
        this.capacity = 2L * maxPerTask;
    }

    /** Takes one slot if the task's share allows. After true, the caller must {@link #release} the slot. */
    public boolean tryAcquire(String task) {
        return tryAcquire(task, 1);
    }

    /** Takes all of these slots if the task's share allows, and otherwise none. */
    public synchronized boolean tryAcquire(String task, int slots) {
        if (available(task) < slots) {
            return false;
        }
        forceAcquire(task, slots);
        return true;
    }

    /** Takes one slot, even beyond the task's share. */
    public void forceAcquire(String task) {
        forceAcquire(task, 1);
    }

    /** Takes these slots, even beyond the task's share. */
    public synchronized void forceAcquire(String task, int slots) {
        usedByTask.merge(task, slots, Integer::sum);
        totalUsed += slots;
    }

    /**
     * Returns how many more slots the task could take now. The result is negative if the task is above its current
     * share.
     */
    public synchronized int available(String task) {
        int usedByThisTask = used(task);
        long usedByOthers = totalUsed - usedByThisTask;
        return (int) Math.min((capacity - usedByOthers + 1) / 2 - usedByThisTask, Integer.MAX_VALUE);
    }

    /** Returns the tasks that use their whole share. */
    synchronized List<String> exhaustedTasks() {
        return usedByTask.keySet().stream().filter(task -> available(task) <= 0).toList();
    }

    /** Returns how many slots no task uses. */
    public synchronized long free() {
        return capacity - totalUsed;
    }

    /** Returns the part of the capacity that all tasks together use. */
    public synchronized double load() {
        return (double) totalUsed / capacity;
    }

    public void release(String task) {
        release(task, 1);
    }

    public synchronized void release(String task, int slots) {
        usedByTask.computeIfPresent(task, (name, usedSlots) -> usedSlots == slots ? null : usedSlots - slots);
        totalUsed -= slots;
    }

    public synchronized int used(String task) {
        return usedByTask.getOrDefault(task, 0);
    }
}
