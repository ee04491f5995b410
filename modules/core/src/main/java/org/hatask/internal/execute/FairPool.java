package org.hatask.internal.execute;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Threads that the tasks of a node share so that one that takes long keeps no other from being executed. All that comes waits in
 * a queue of its task; who has ended goes on with the next that may begin, each task in turn.
 *
 * <p>To wake a thread costs more than most of what else a short call needs. So one at most is on its way at a time: it takes what
 * may begin next, and before it executes that it wakes another one if there is more. Under load those that are awake
 * anyway find most of the work.
 *
 * <p>The lock guards the queues, the slots, the running work and the flag for the thread that is being woken.
 */
final class FairPool {

    private static final Logger log = LoggerFactory.getLogger(FairPool.class);

    private final FairShares slots;
    private final Map<String, Deque<Runnable>> waiting = new LinkedHashMap<>();
    private final Set<PoolJob> running = new HashSet<>();

    /** What this thread executes. */
    private final ThreadLocal<@Nullable PoolJob> executing = new ThreadLocal<>();

    private volatile int waitingCount;
    private boolean waking;
    private boolean closed;

    private final int maxThreadsPerTask;
    private final Executor threads;
    private final boolean reuseThreads;

    /** The work that was running at the previous call of {@link #startBeyondLimit}. */
    private Set<PoolJob> runningBefore = Set.of();

    /** What one thread executes; for that thread. */
    private static final class PoolJob {

        private final String task;
        private final Runnable body;
        private volatile @Nullable Thread thread;
        private boolean slotReleased;

        PoolJob(String task, Runnable body) {
            this.task = task;
            this.body = body;
        }
    }

    /**
     * @param most threads of one task, at least 1; see {@link FairShares}
     * @param threads runs each command at once
     * @param reuseThreads whether a thread continues with the next work, rather than end
     */
    FairPool(int most, Executor threads, boolean reuseThreads) {
        this.maxThreadsPerTask = most;
        this.slots = new FairShares(most);
        this.threads = threads;
        this.reuseThreads = reuseThreads;
    }

    /**
     * Executes it, as soon as its task may have a thread.
     *
     * @throws RejectedExecutionException when the pool is closed
     */
    void execute(String task, Runnable body) {
        execute(task, body, true);
    }

    /**
     * The same for what must not wait until others of its task have ended.
     *
     * @return false when it would have to
     */
    boolean executeNow(String task, Runnable body) {
        return execute(task, body, false);
    }

    private boolean execute(String task, Runnable body, boolean mayWait) {
        synchronized (waiting) {
            if (closed) {
                throw new RejectedExecutionException("closed");
            }
            if (!mayWait && freeSlots(task) <= 0) {
                return false;
            }
            waiting.computeIfAbsent(task, name -> new ArrayDeque<>()).add(body);
            waitingCount++;
            PoolJob own = executing.get();
            if (waking || own != null && own.slotReleased || !slots.hasAvailable(task)) {
                return true; // One is on its way, or comes soon, as this thread does that is about to end.
            }
            waking = true;
        }
        wake();
        return true;
    }

    /** It will not be executed, if that has not begun. */
    void remove(String task, Runnable body) {
        synchronized (waiting) {
            Deque<Runnable> queue = waiting.get(task);
            if (queue != null && queue.remove(body)) {
                waitingCount--;
                if (queue.isEmpty()) {
                    waiting.remove(task);
                }
            }
        }
    }

    /**
     * Gives the place back before the end: what the thread still does then is to hand on to others, which may want it. Nothing, where
     * this thread does not execute that body.
     */
    void releaseSlotEarly(Runnable body) {
        PoolJob own = executing.get();
        if (own != null && own.body == body) {
            release(own);
        }
    }

    private void release(PoolJob work) {
        synchronized (waiting) {
            if (!work.slotReleased) {
                slots.release(work.task);
                work.slotReleased = true;
                running.remove(work);
            }
        }
    }

    /** How many more of the task would begin at once. */
    int freeSlots(String task) {
        synchronized (waiting) {
            Deque<Runnable> queue = waiting.get(task);
            return slots.available(task) - (queue == null ? 0 : queue.size());
        }
    }

    private void wake() {
        try {
            threads.execute(() -> runJobs(next(null)));
        } catch (RuntimeException | Error e) {
            synchronized (waiting) {
                waking = false;
                if (closed) {
                    return;
                }
            }
            log.error("No thread could be started for waiting tasks; trying again shortly", e);
        }
    }

    /** Wakes a thread if waiting work could start. The watchdog calls this too, in case a thread failed or could not be started. */
    void resume() {
        synchronized (waiting) {
            if (waking || waitingCount == 0 || !canStartAny()) {
                return;
            }
            waking = true;
        }
        wake();
    }

    private void runJobs(@Nullable PoolJob first) {
        for (PoolJob work = first; work != null; work = reuseThreads ? next(work) : null) {
            try {
                work.thread = Thread.currentThread();
                executing.set(work);
                work.body.run();
            } catch (RuntimeException | Error e) {
                release(work);
                log.error("Unexpected error on a thread of task {}; the thread continues", work.task, e);
            } finally {
                executing.remove();
                // Clears the interrupt flag, which must not affect the next task.
                Thread.interrupted();
            }
        }
        if (!reuseThreads && first != null) {
            release(first);
            resume();
        }
    }

    /** What this thread executes after that, whose place it gives back. */
    private @Nullable PoolJob next(@Nullable PoolJob done) {
        PoolJob next;
        boolean wake;
        synchronized (waiting) {
            if (done == null) {
                waking = false;
            } else {
                release(done);
            }
            next = poll();
            wake = next != null && !waking && canStartAny();
            waking |= wake;
        }
        if (wake) {
            wake();
        }
        return next;
    }

    /** Takes a place for the next that waits and may have one; its task then is the last in turn. */
    private @Nullable PoolJob poll() {
        for (Map.Entry<String, Deque<Runnable>> entry : waiting.entrySet()) {
            String task = entry.getKey();
            if (slots.hasAvailable(task)) {
                Deque<Runnable> queue = entry.getValue();
                PoolJob work = occupySlot(task, queue.getFirst());
                queue.removeFirst();
                waitingCount--;
                waiting.remove(task);
                if (!queue.isEmpty()) {
                    waiting.put(task, queue);
                }
                return work;
            }
        }
        return null;
    }

    private PoolJob occupySlot(String task, Runnable body) {
        PoolJob work = new PoolJob(task, body);
        running.add(work);
        slots.forceAcquire(task);
        return work;
    }

    /**
     * Starts waiting work beyond the limit for each task whose running work has not changed since the previous call and only waits for other
     * threads. That work may be waiting for calls in this queue, whose depth is unknown because another thread made them. The newest work
     * starts first, since a nested call arrives after its parent.
     *
     * @param isJoining whether a thread waits for the work of another thread
     */
    void startBeyondLimit(Predicate<Thread> isJoining) {
        List<String> tasks;
        Set<PoolJob> now;
        Set<PoolJob> before;
        synchronized (waiting) {
            tasks = List.copyOf(waiting.keySet());
            before = runningBefore;
            now = tasks.isEmpty() ? Set.of() : Set.copyOf(running);
            runningBefore = now;
        }
        for (String task : tasks) {
            List<PoolJob> own =
                    now.stream().filter(work -> work.task.equals(task)).toList();
            Collection<PoolJob> blockers = own.isEmpty() ? now : own;
            if (!blockers.isEmpty()
                    && before.containsAll(blockers)
                    && blockers.stream().map(work -> work.thread).allMatch(t -> t != null && isJoining.test(t))) {
                startNewest(task);
            }
        }
    }

    private void startNewest(String task) {
        synchronized (waiting) {
            Deque<Runnable> queue = waiting.get(task);
            for (int i = 0; i < maxThreadsPerTask && queue != null && !queue.isEmpty(); i++) {
                PoolJob work = occupySlot(task, queue.getLast());
                try {
                    threads.execute(() -> runJobs(work));
                } catch (RuntimeException | Error e) {
                    release(work);
                    throw e;
                }
                queue.removeLast();
                waitingCount--;
                if (queue.isEmpty()) {
                    waiting.remove(task);
                }
            }
        }
    }

    private boolean canStartAny() {
        for (String task : waiting.keySet()) {
            if (slots.hasAvailable(task)) {
                return true;
            }
        }
        return false;
    }

    /** How many wait for a thread. */
    int waiting() {
        return waitingCount;
    }

    /** Starts no more work, and returns the work that was still waiting. */
    List<Runnable> close() {
        List<Runnable> left = new ArrayList<>();
        synchronized (waiting) {
            closed = true;
            waiting.values().forEach(left::addAll);
            waiting.clear();
            waitingCount = 0;
        }
        return left;
    }
}
