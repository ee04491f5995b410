package org.hatask.internal.execute.pool;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shares threads among tasks so that a slow task cannot starve the others. A <em>job</em> is the work of one attempt,
 * and occupies one <em>slot</em> while it runs. Each task has its own queue of jobs. A thread that has finished a job
 * serves the queues in round-robin order, within the limits of {@link FairShares} and of each {@link ThrottledJob}.
 *
 * <p>Waking a thread is the largest cost of a short call, so at most one thread is being woken at a time. That thread
 * takes the next job, and wakes another thread first if more jobs can start. Under load, the threads that are already
 * awake take most jobs.
 *
 * <p>Synchronization on {@link #queuesByTask} guards the queues, the slots and the flags.
 */
public final class FairPool {

    private static final Logger log = LoggerFactory.getLogger(FairPool.class);

    private final FairShares slots;
    private final Map<String, Deque<Runnable>> queuesByTask = new LinkedHashMap<>();

    /** The job that the current thread is running. Is no {@link ScopedValue}, because a thread that the job forks takes no next job. */
    private final ThreadLocal<@Nullable PoolJob> currentJob = new ThreadLocal<>();

    private volatile int waitingCount;
    private boolean isWakingThread;
    private boolean closed;

    private final Executor threads;
    private final boolean reuseThreads;
    private final Runnable onNoThread;

    /** A job that occupies a slot. */
    private static final class PoolJob {

        private final String task;
        private final Runnable body;
        private boolean slotReleased;

        PoolJob(String task, Runnable body) {
            this.task = task;
            this.body = body;
        }
    }

    /** Creates a pool whose owner calls {@link #resume()} periodically. */
    FairPool(int maxThreadsPerTask, Executor threads, boolean reuseThreads) {
        this(maxThreadsPerTask, threads, reuseThreads, () -> {});
    }

    /**
     * @param maxThreadsPerTask the maximum number of threads for one task, at least 1; see {@link FairShares}
     * @param threads must run each command immediately, and pass it no context; see {@link CachedThreads}
     * @param reuseThreads whether a thread continues with the next job instead of ending
     * @param onNoThread runs after a thread could not be started, when {@link #resume()} can already try again
     */
    FairPool(int maxThreadsPerTask, Executor threads, boolean reuseThreads, Runnable onNoThread) {
        this.slots = new FairShares(maxThreadsPerTask);
        this.threads = threads;
        this.reuseThreads = reuseThreads;
        this.onNoThread = onNoThread;
    }

    /**
     * Runs the job as soon as its task has a free slot.
     *
     * @return whether the job must wait for another job to finish
     * @throws RejectedExecutionException if the pool is closed
     */
    public boolean execute(String task, Runnable body) {
        boolean mustWait;
        synchronized (queuesByTask) {
            if (closed) {
                throw new RejectedExecutionException("The pool is closed");
            }

            Deque<Runnable> queue = queuesByTask.computeIfAbsent(task, name -> new ArrayDeque<>());
            queue.add(body);
            // First, so that a call that makes room in its throttle now sees this job.
            waitingCount++;
            int available = available(task, queue);
            mustWait = queue.size() > available;
            PoolJob ownJob = currentJob.get();
            // If the current thread has released its slot early, its job is about to return,
            // so that thread can take the new job.
            if (isWakingThread || (ownJob != null && ownJob.slotReleased) || available <= 0) {
                return mustWait; // A waking thread, or the next thread to finish, will take the job.
            }
            isWakingThread = true;
        }
        wake();
        return mustWait;
    }

    /** Returns how many jobs of the task's queue could start now. */
    private int available(String task, @Nullable Deque<Runnable> queue) {
        int share = slots.available(task);
        return queue != null && queue.peek() instanceof ThrottledJob next ? Math.min(share, next.room()) : share;
    }

    /** Returns whether a further job of the task could start, or would wait behind fewer than this number of jobs. */
    public boolean hasRoom(String task, int queueCapacity) {
        synchronized (queuesByTask) {
            Deque<Runnable> queue = queuesByTask.get(task);
            return (queue == null ? 0 : queue.size()) - available(task, queue) < queueCapacity;
        }
    }

    /** Returns the tasks without a free slot. */
    List<String> fullTasks() {
        synchronized (queuesByTask) {
            return slots.exhaustedTasks();
        }
    }

    /** Returns the running and waiting jobs of the task, divided by the slots that the task can get. */
    double load(String task) {
        synchronized (queuesByTask) {
            Deque<Runnable> queue = queuesByTask.get(task);
            double jobs = slots.used(task) + (queue == null ? 0 : queue.size());
            return jobs / Math.max(1, slots.used(task) + available(task, queue));
        }
    }

    /** Removes the job from the queue. Returns false if the job is no longer there. */
    public boolean remove(String task, Runnable body) {
        synchronized (queuesByTask) {
            Deque<Runnable> queue = queuesByTask.get(task);
            if (queue == null || !queue.remove(body)) {
                return false;
            }
            waitingCount--;
            if (queue.isEmpty()) {
                queuesByTask.remove(task);
            }
            return true;
        }
    }

    /**
     * Frees the slot of the current job before the job returns, so that work triggered by its outcome can use the slot.
     * Does nothing if the current thread is not running this job.
     */
    public void releaseSlotEarly(Runnable body) {
        PoolJob ownJob = currentJob.get();
        if (ownJob != null && ownJob.body == body) {
            release(ownJob);
        }
    }

    private void release(PoolJob job) {
        synchronized (queuesByTask) {
            if (!job.slotReleased) {
                slots.release(job.task);
                job.slotReleased = true;
            }
        }
    }

    @SuppressWarnings("ThreadPriorityCheck") // A virtual thread has no other way to give up its carrier.
    private void wake() {
        try {
            threads.execute(() -> {
                if (!reuseThreads) {
                    // Otherwise virtual threads that wake each other would keep their carrier from all others.
                    Thread.yield();
                }
                runJobs(next(null));
            });
        } catch (RuntimeException | Error e) {
            synchronized (queuesByTask) {
                isWakingThread = false;
                if (closed) {
                    return;
                }
            }
            onNoThread.run();
            log.error(
                    "No thread could be started for waiting tasks; trying again shortly."
                            + " If this repeats, check the memory and the thread limit of the process",
                    e);
        }
    }

    /**
     * Wakes a thread if waiting work could start. The {@code Watchdog} also calls this method
     * periodically, in case a thread failed or could not be started.
     */
    public void resume() {
        synchronized (queuesByTask) {
            if (isWakingThread || waitingCount == 0 || !canStartAny()) {
                return;
            }
            isWakingThread = true;
        }
        wake();
    }

    private void runJobs(@Nullable PoolJob first) {
        PoolJob job = first;
        while (job != null) {
            try {
                currentJob.set(job);
                job.body.run();
            } catch (Throwable e) { // Code in Kotlin can throw a checked exception.
                release(job);
                log.error(
                        "Unexpected error on a thread of task {}; the thread continues."
                                + " Unless the error is an OutOfMemoryError, report it as a bug of HA Task",
                        job.task,
                        e);
            } finally {
                currentJob.remove();
                // Clears the interrupt flag, which must not affect the next task.
                Thread.interrupted();
            }
            // This thread would reach a scarce resource before the waiter that it has just woken, which would then
            // starve.
            if (!reuseThreads || (job.body instanceof ThrottledJob throttled && throttled.waitsForScarceResource())) {
                release(job);
                resume();
                return;
            }
            job = next(job);
        }
    }

    /** Frees the slot of the finished job, if any, and returns the next job for the current thread. */
    private @Nullable PoolJob next(@Nullable PoolJob finishedJob) {
        PoolJob next;
        boolean wake;
        synchronized (queuesByTask) {
            if (finishedJob == null) {
                isWakingThread = false;
            } else {
                release(finishedJob);
            }
            next = poll();
            wake = next != null && !isWakingThread && canStartAny();
            isWakingThread |= wake;
        }
        if (wake) {
            wake();
        }
        return next;
    }

    /**
     * Takes the first waiting job whose task has a free slot, and moves that task to the end of the round-robin order.
     */
    // The caller holds the lock. The loop ends after the change.
    @SuppressWarnings({"NonAtomicVolatileUpdate", "ModifyCollectionInEnhancedForLoop"})
    private @Nullable PoolJob poll() {
        for (Map.Entry<String, Deque<Runnable>> entry : queuesByTask.entrySet()) {
            String task = entry.getKey();
            Deque<Runnable> queue = entry.getValue();
            if (available(task, queue) > 0) {
                PoolJob job = new PoolJob(task, queue.getFirst());
                slots.forceAcquire(task);
                if (queue.removeFirst() instanceof ThrottledJob throttled) {
                    throttled.acquire();
                }
                waitingCount--;
                queuesByTask.remove(task);
                if (!queue.isEmpty()) {
                    queuesByTask.put(task, queue);
                }
                return job;
            }
        }
        return null;
    }

    private boolean canStartAny() {
        for (Map.Entry<String, Deque<Runnable>> entry : queuesByTask.entrySet()) {
            if (available(entry.getKey(), entry.getValue()) > 0) {
                return true;
            }
        }
        return false;
    }

    /** Returns the number of jobs that are waiting for a thread. */
    public int waiting() {
        return waitingCount;
    }

    /** Starts no more work, and returns the work that was still waiting. */
    List<Runnable> close() {
        List<Runnable> unstarted = new ArrayList<>();
        synchronized (queuesByTask) {
            closed = true;
            queuesByTask.values().forEach(unstarted::addAll);
            queuesByTask.clear();
            waitingCount = 0;
        }
        return unstarted;
    }
}
