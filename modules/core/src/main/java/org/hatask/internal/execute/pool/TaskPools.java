package org.hatask.internal.execute.pool;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.function.BooleanSupplier;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.supervision.EngineThreads;
import org.jspecify.annotations.Nullable;

/**
 * Owns the threads that run attempts, and the pools that limit how many of them run. All pools share the same threads.
 * Each source of attempts (this node, another node or the task store) and each depth has its own
 * pool, so that none can starve another. A task with {@linkplain ExecutorSettings#ownThreads own threads} has its own pools, in which
 * local and remote calls meet. Thread-safe.
 */
public final class TaskPools {

    /** Up to this depth, local calls have high limits. Deeper calls are probably a recursion and get few threads. */
    public static final int MAX_SHALLOW_DEPTH = 4;

    private static final int DEEP_THREADS = 16;
    private static final String THREAD_NAME_PREFIX = "ha-task-";
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(60);

    /** Where an attempt comes from. */
    public enum PoolKind {
        LOCAL,
        /** A local call for which a thread waits. The callers limit the number of these calls. */
        AWAITED,
        REMOTE,
        DURABLE
    }

    /** @param owner the only task of the pool; null for a shared pool */
    private record PoolKey(
            PoolKind source, int depth, @Nullable TaskDefinition owner) {

        boolean mayRun(String task) {
            return owner == null || owner.name().equals(task);
        }
    }

    private record ThrottleKey(String task, int depth) {}

    private final ExecutorSettings settings;
    private final CachedThreads threads;
    private final Map<PoolKey, FairPool> pools = new ConcurrentHashMap<>();
    private final Map<ThrottleKey, Throttle> throttles = new ConcurrentHashMap<>();
    private final Map<String, ThreadChoice> threadChoices = new ConcurrentHashMap<>();
    private final ThreadFactory platformThreads = EngineThreads.numbered(THREAD_NAME_PREFIX);
    private boolean closed;

    public TaskPools(ExecutorSettings settings) {
        this.settings = settings;
        // Virtual threads are cheap to create, so they are not reused.
        this.threads = settings.virtualThreads()
                ? new CachedThreads(virtualThreads(), Duration.ZERO)
                : new CachedThreads(platformThreads, IDLE_TIMEOUT);
    }

    private static ThreadFactory virtualThreads() {
        return Thread.ofVirtual()
                .name(THREAD_NAME_PREFIX + "virtual-", 1)
                .inheritInheritableThreadLocals(false)
                .factory();
    }

    /** Returns the pool for an attempt of this task, source and depth. After {@link #close()} the returned pool is closed too. */
    public FairPool pool(TaskDefinition task, PoolKind source, int depth) {
        PoolKey key = key(task, source, depth);
        FairPool known = pools.get(key);
        return known != null ? known : create(key);
    }

    /** Where several sources share a pool, {@code REMOTE} stands for all of them. */
    private PoolKey key(TaskDefinition task, PoolKind source, int depth) {
        if (source == PoolKind.DURABLE || settings.ownThreads(task) == 0) {
            return new PoolKey(depth > MAX_SHALLOW_DEPTH ? PoolKind.REMOTE : source, depth, null);
        }
        // Declared slots are a promise, which holds even if nested calls then wait for each other.
        return new PoolKey(PoolKind.REMOTE, task.flow().slots() > 0 ? 0 : depth, task);
    }

    private synchronized FairPool create(PoolKey key) {
        FairPool pool =
                pools.computeIfAbsent(key, k -> new FairPool(size(k), threads::start, !settings.virtualThreads()));
        if (closed) {
            pool.close();
        }
        return pool;
    }

    private int size(PoolKey key) {
        if (key.owner() != null) {
            return settings.ownThreads(key.owner());
        }
        if (key.source() == PoolKind.DURABLE || key.source() == PoolKind.AWAITED) {
            return Integer.MAX_VALUE; // The slots of the worker, or the callers, limit these attempts.
        }
        if (key.depth() > MAX_SHALLOW_DEPTH) {
            return Math.min(settings.remoteThreads(), DEEP_THREADS);
        }
        return key.source() == PoolKind.LOCAL ? settings.localThreads() : settings.remoteThreads();
    }

    /**
     * Runs the work at once, outside all pools.
     *
     * @throws RejectedExecutionException when this object is closed or no thread can be started
     */
    public void start(Runnable work) {
        try {
            threads.start(work);
        } catch (OutOfMemoryError e) {
            throw new RejectedExecutionException("No thread can be started", e);
        }
    }

    /**
     * Creates the job of a call of a task without slots.
     *
     * @param accepted the time at which this node received the call
     */
    public ThrottledJob throttledJob(Attempt attempt, PoolKind source, long accepted, Runnable body) {
        return new ThrottledJob(
                throttle(attempt.task(), attempt.depth(), accepted),
                settings.virtualThreads() ? threadChoice(attempt.task().name()) : null,
                source == PoolKind.REMOTE,
                accepted,
                attempt.deadlineNanos(),
                body);
    }

    /** Returns the throttle that local and remote calls share. Each depth has its own, so that no call waits for its parent. */
    private Throttle throttle(TaskDefinition task, int depth, long now) {
        ThrottleKey key = new ThrottleKey(task.name(), depth);
        Throttle known = throttles.get(key);
        return known != null
                ? known
                : throttles.computeIfAbsent(
                        key,
                        _ -> new Throttle(
                                Runtime.getRuntime().availableProcessors(),
                                task.signature().async(),
                                now));
    }

    /**
     * Runs an attempt of the task, on a platform thread if the current one is virtual and {@link ThreadChoice} says so.
     *
     * @param attempt returns whether it has started, instead of being refused
     */
    public void runOnSuitableThread(String task, BooleanSupplier attempt) {
        if (Thread.currentThread().isVirtual()) {
            threadChoice(task).run(attempt);
        } else {
            boolean _ = attempt.getAsBoolean();
        }
    }

    private ThreadChoice threadChoice(String task) {
        return threadChoices.computeIfAbsent(task, _ -> new ThreadChoice(platformThreads, this::resume));
    }

    /** Receives the number of rounds of the watchdog for which an attempt on a virtual thread has computed without a pause. */
    public void observeVirtualThread(String task, int computingRounds) {
        if (computingRounds >= ProcessorLimit.LONG_ROUNDS) {
            threadChoice(task).onComputing();
        }
    }

    /** Ends a round of the watchdog, which has shown its calls to the throttles. */
    public void endRound(long now) {
        throttles.values().forEach(throttle -> throttle.endRound(now));
        resume();
    }

    /** Starts the waiting jobs for which there is room. */
    public void resume() {
        for (FairPool pool : pools.values()) {
            if (pool.waiting() > 0) {
                pool.resume();
            }
        }
    }

    public Collection<FairPool> pools() {
        return pools.values();
    }

    /** Returns the tasks that have no free slot in one of their pools. */
    public List<String> fullTasks() {
        return pools.values().stream()
                .flatMap(pool -> pool.fullTasks().stream())
                .distinct()
                .toList();
    }

    /** Returns the highest {@linkplain FairPool#load load} of the task in any pool. */
    public double load(String task) {
        return pools.entrySet().stream()
                .filter(pool -> pool.getKey().mayRun(task))
                .mapToDouble(pool -> pool.getValue().load(task))
                .reduce(0, Math::max);
    }

    /** Returns how many jobs wait in the pools that tasks share. */
    public int waitingInSharedPools() {
        return pools.entrySet().stream()
                .filter(pool -> pool.getKey().owner() == null)
                .mapToInt(pool -> pool.getValue().waiting())
                .sum();
    }

    /** Interrupts the running work, and returns the work that was still waiting. */
    public synchronized List<Runnable> close() {
        closed = true;
        List<Runnable> unstartedJobs =
                pools.values().stream().flatMap(pool -> pool.close().stream()).toList();
        threads.close();
        return unstartedJobs;
    }
}
