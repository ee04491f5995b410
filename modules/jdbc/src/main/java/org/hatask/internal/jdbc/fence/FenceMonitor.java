package org.hatask.internal.jdbc.fence;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.hatask.FenceBlockedException;
import org.hatask.internal.jdbc.ConnectionQuota;
import org.hatask.internal.jdbc.ConnectionSource;
import org.hatask.internal.jdbc.DedicatedConnection;
import org.hatask.internal.jdbc.SqlStates;
import org.hatask.internal.jdbc.SqlStates.ErrorKind;
import org.hatask.internal.jdbc.fence.LockState.FenceWriter;
import org.hatask.internal.jdbc.fence.LockState.Held;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.GuardedScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a paused former master from blocking this node's writes with the row lock of a fence. {@link FenceLock} defines
 * the terms <em>fence</em>, <em>epoch</em> and <em>writer</em>. This class tracks this node's writers of each fence: a
 * <em>waiter</em> waits for the row lock, and a <em>holder</em> has the lock.
 *
 * <p>Writers queue in the database and not in this class, so the database's deadlock detection and the transaction's
 * timeout apply. A fence is <em>stalled</em> while there are waiters but no local holder of their epoch. A stalled
 * fence is inspected on one of HA Task's own connections, and the inspection terminates the transaction of a former
 * master. If the lock stays held, the fence is <em>blocked</em>. The waiters of a blocked fence are cancelled and new
 * callers are rejected, because each of them occupies a connection of the application's pool.
 *
 * <p>Time is counted in ticks of a timer, so that a pause of this process does not count as waiting. The lock of this
 * object guards all state, and is never held during a database call. The threads exist only while writers wait or a
 * fence is blocked.
 */
final class FenceMonitor {

    /** The length of a tick in production. */
    static final Duration TICK = Duration.ofMillis(100);

    private static final Duration NETWORK_TIMEOUT = Duration.ofSeconds(10);

    private static final int INSPECT_AFTER_TICKS = 5;
    private static final int BLOCKED_AFTER_TICKS = 10;
    private static final int UNANSWERED_AFTER_TICKS = 20;
    private static final int LONGEST_WAIT_TICKS = 50;
    private static final int FORGET_AFTER_TICKS = 600;

    /** How many callers may wait for blocked fences on this node. A waiter proceeds as soon as the lock is released. */
    private static final int MAX_BLOCKED_WAITERS = 2;

    private static final Logger log = LoggerFactory.getLogger(TableFence.class);

    private final ConnectionSource source;
    private final String table;
    private final Duration tick;
    private final Map<String, FenceState> fences = new HashMap<>();

    /** One thread ticks while the other inspects. */
    private final ScheduledThreadPoolExecutor threads =
            new GuardedScheduler(2, work -> EngineThreads.create("ha-fence-watch", work));

    private boolean ticking;
    private boolean inspecting;

    /** Holds the connection for inspections, which stays open only while a fence needs them. */
    private @Nullable ConnectionQuota pool;

    FenceMonitor(ConnectionSource source, String table, Duration tick) {
        this.source = source;
        this.table = table;
        this.tick = tick;
        threads.setKeepAliveTime(1, TimeUnit.SECONDS);
        threads.allowCoreThreadTimeOut(true);
    }

    /**
     * Opens and closes one connection in the background. If the data source wraps a pool, {@link ConnectionSource}
     * needs a free pooled connection once, to compare it with its own. There may be none later, when a fence is
     * stalled.
     */
    void prepare() {
        threads.execute(() -> {
            try (ConnectionQuota first = new ConnectionQuota(source, 1, ConnectionQuota.BorrowPolicy.ON_DEMAND)) {
                first.execute(NETWORK_TIMEOUT, DedicatedConnection::dialect);
            } catch (SQLException e) {
                log.debug("Opening a connection to the fence table {} failed", table, e);
            }
        });
    }

    /**
     * Registers a writer that is about to take the lock. The caller must call {@link Waiter#leave} when its statements
     * have returned.
     *
     * @param durable whether the writer is a durable task. Such a writer is never rejected, because the task would
     *     fail permanently, and {@code ha.durable.slots} already limits the connections of durable tasks
     * @throws FenceBlockedException if the fence is blocked and the maximum number of callers already wait
     */
    synchronized Waiter enter(String name, long epoch, boolean durable) {
        FenceState fence = fences.computeIfAbsent(name, FenceState::new);
        fence.idleTicks = 0;
        Held blocked = fence.blocked;
        if (blocked != null && !durable && (fence.hasNonDurableWaiter() || blockedWaiters() >= MAX_BLOCKED_WAITERS)) {
            throw blockedException(name, epoch, blocked, null);
        }
        Waiter waiter = new Waiter(fence, epoch, durable);
        fence.waiters.add(waiter);
        fence.updateEpoch();
        if (!ticking) {
            scheduleTick();
        }
        return waiter;
    }

    private long blockedWaiters() {
        return fences.values().stream()
                .filter(fence -> fence.blocked != null && fence.hasNonDurableWaiter())
                .count();
    }

    private void scheduleTick() {
        threads.schedule(this::tick, tick.toNanos(), TimeUnit.NANOSECONDS);
        ticking = true;
    }

    private void tick() {
        try {
            advance().forEach(Waiter::cancel);
        } catch (RuntimeException | Error e) {
            log.error("Checking the writers of the fence table {} failed; the check is repeated", table, e);
        } finally {
            ConnectionQuota unused = finishTick();
            if (unused != null) {
                unused.close();
            }
        }
    }

    /**
     * Schedules the next tick if one is needed. Returns the pool to close if no fence needs an inspection, otherwise
     * null.
     */
    private synchronized @Nullable ConnectionQuota finishTick() {
        ticking = false;
        if (fences.values().stream().anyMatch(fence -> !fence.waiters.isEmpty() || fence.blocked != null)) {
            scheduleTick();
        }
        if (fences.values().stream().anyMatch(this::needsInspection)) {
            return null;
        }
        ConnectionQuota unused = pool;
        pool = null;
        return unused;
    }

    /** Counts one tick, starts the inspections that are due, and returns the waiters whose statements must be cancelled. */
    private synchronized List<Waiter> advance() {
        Map<FenceState, Long> due = new HashMap<>();
        List<Waiter> rejected = new ArrayList<>();
        for (FenceState fence : List.copyOf(fences.values())) {
            if (!fence.isStalled()) {
                resetStall(fence);
                continue;
            }
            fence.stalledTicks++;
            if (fence.waiters.isEmpty() && ++fence.idleTicks >= FORGET_AFTER_TICKS) {
                fence.blocked = null;
                removeIfUnused(fence);
                continue;
            }
            // If the inspection must borrow its connection, the waiters themselves may have taken the last one.
            if (fence.blocked == null
                    && ++fence.unansweredTicks >= UNANSWERED_AFTER_TICKS
                    && source.borrowsFromApplication()) {
                block(fence, Held.uninspected("no connection was available to inspect the lock"));
            }
            if (fence.blocked == null
                    ? fence.stalledTicks >= INSPECT_AFTER_TICKS
                    : fence.stalledTicks % INSPECT_AFTER_TICKS == 0) {
                due.put(fence, fence.epoch);
            }
            for (Waiter waiter : fence.waiters) {
                if (fence.blocked != null && ++waiter.blockedTicks >= LONGEST_WAIT_TICKS) {
                    waiter.reject(fence.blocked);
                }
                if (waiter.rejection != null) {
                    rejected.add(waiter);
                }
            }
        }
        if (!due.isEmpty() && !inspecting) {
            ConnectionQuota open =
                    pool != null ? pool : new ConnectionQuota(source, 1, ConnectionQuota.BorrowPolicy.ON_DEMAND);
            pool = open;
            threads.execute(() -> inspect(open, due));
            inspecting = true;
        }
        return rejected;
    }

    /** Inspects the locks of the due fences. The map has the waiting epoch of each fence. */
    private void inspect(ConnectionQuota connections, Map<FenceState, Long> due) {
        try {
            for (FenceState fence : List.copyOf(due.keySet())) {
                long epoch = Objects.requireNonNull(due.get(fence));
                LockState state = connections.execute(
                        NETWORK_TIMEOUT,
                        connection -> needsInspection(fence)
                                ? new FenceLock(
                                                connection.jdbc(),
                                                FenceLock.templates(connection.jdbc(), table),
                                                fence.name)
                                        .inspectAndTerminateStale(epoch)
                                : new LockState.Free());
                recordInspection(fence, state);
                due.remove(fence);
            }
        } catch (SQLException | RuntimeException | Error e) {
            log.debug("Inspecting the locks of the fence table {} failed", table, e);
            Held unknown = Held.uninspected("inspecting the lock failed (" + e + ")");
            due.keySet().forEach(fence -> recordInspection(fence, unknown));
        } finally {
            synchronized (this) {
                inspecting = false;
            }
        }
    }

    private synchronized boolean needsInspection(FenceState fence) {
        return fence.isStalled() && fence.stalledTicks >= INSPECT_AFTER_TICKS;
    }

    private synchronized void recordInspection(FenceState fence, LockState state) {
        fence.unansweredTicks = 0;
        if (state instanceof LockState.Terminated terminated) {
            for (FenceWriter writer : terminated.writers()) {
                if (fence.terminatedWriters.add(writer)) {
                    log.warn(
                            "Fence '{}' was locked by a former master with epoch {} while epoch {} waited. The former"
                                    + " master's database session {} was terminated, and its transaction is rolled back",
                            fence.name,
                            writer.epoch(),
                            fence.epoch,
                            writer.session());
                    // Other frozen writers may be queued behind this one, so the inspections continue without a pause.
                    fence.stalledTicks = Math.min(fence.stalledTicks, INSPECT_AFTER_TICKS);
                }
            }
        }
        if (!needsInspection(fence)) {
            return;
        }
        Held obstacle = switch (state) {
            case LockState.Free _ -> null;
            case Held held -> fence.hasNewCommit(held.passes()) ? null : held;
            case LockState.Terminated _ -> Held.temporarily("the database is still rolling that transaction back");
        };
        if (obstacle == null) {
            resetStall(fence);
            removeIfUnused(fence);
        } else if (++fence.heldInspections > 1 && fence.stalledTicks >= BLOCKED_AFTER_TICKS) {
            // One result is not enough: after a pause of the database, the lock may belong to a waiter of this node.
            block(fence, obstacle);
        }
    }

    /**
     * Marks the fence as blocked, and rejects its waiters. Durable tasks keep waiting, and so does one other waiter if
     * the limit allows.
     */
    private void block(FenceState fence, Held held) {
        if (fence.blocked == null) {
            boolean keepFirst = blockedWaiters() < MAX_BLOCKED_WAITERS;
            for (Waiter waiter : fence.waiters) {
                if (keepFirst && !waiter.durable) {
                    keepFirst = false;
                } else {
                    waiter.reject(held);
                }
            }
            log.warn(
                    "Fence '{}' in table {} is blocked: the master with epoch {} waits for a row lock of another "
                            + "transaction, which was not terminated: {}. Until the lock is released, calls fail with "
                            + "FenceBlockedException and durable tasks wait. {}",
                    fence.name,
                    table,
                    fence.epoch,
                    held.reason(),
                    held.remedy());
        }
        fence.blocked = held;
    }

    private void resetStall(FenceState fence) {
        if (fence.blocked != null) {
            log.info("Fence '{}' is no longer blocked", fence.name);
            notifyAll();
        }
        fence.blocked = null;
        fence.stalledTicks = 0;
        fence.unansweredTicks = 0;
        fence.heldInspections = 0;
        fence.terminatedWriters.clear();
    }

    private void removeIfUnused(FenceState fence) {
        if (fence.waiters.isEmpty() && fence.holders.isEmpty() && fence.blocked == null) {
            fences.remove(fence.name, fence);
        }
    }

    private FenceBlockedException blockedException(String name, long epoch, Held held, @Nullable Throwable cause) {
        return new FenceBlockedException(
                "Fence '" + name + "' in table " + table + " is blocked for epoch " + epoch
                        + " by another transaction, which was not terminated: " + held.reason()
                        + ". The calling transaction writes nothing.",
                held.remedy(),
                cause);
    }

    /** The local writers of one fence. */
    private static final class FenceState {

        final String name;
        final List<Waiter> waiters = new ArrayList<>();
        final List<Waiter> holders = new ArrayList<>();
        final Set<FenceWriter> terminatedWriters = new HashSet<>();

        /** The highest epoch of the waiters, or of the last waiter if none is left. */
        long epoch;

        /** The row's count of committed writers at the last inspection, or null before the first. */
        @Nullable
        Long passes;

        /** Why the fence is blocked, or null if it is not blocked. */
        @Nullable
        Held blocked;

        /** The waiter that is inserting the fence's row, or null. */
        @Nullable
        Waiter creator;

        int stalledTicks;

        /** The stalled ticks since the last result of an inspection. */
        int unansweredTicks;

        /** How many inspections during this stall did not find the lock free. */
        int heldInspections;

        /** The ticks for which the blocked fence has had no waiter. Such a fence is eventually forgotten. */
        int idleTicks;

        FenceState(String name) {
            this.name = name;
        }

        void updateEpoch() {
            epoch = waiters.stream().mapToLong(waiter -> waiter.epoch).max().orElse(epoch);
        }

        boolean isStalled() {
            return blocked != null || (!waiters.isEmpty() && holders.stream().allMatch(holder -> holder.epoch < epoch));
        }

        boolean hasNonDurableWaiter() {
            return waiters.stream().anyMatch(waiter -> !waiter.durable && waiter.rejection == null);
        }

        /**
         * Returns whether a writer has committed since the last inspection. If so, the fence is busy and not blocked.
         */
        boolean hasNewCommit(long passesNow) {
            if (passesNow == Held.UNKNOWN_PASSES) {
                return false;
            }
            Long before = passes;
            passes = passesNow;
            return before != null && before != passesNow;
        }
    }

    /**
     * One call of {@link TableFence#pass()}, first as a waiter and then as a holder. Used by the caller's thread,
     * unless a method documents otherwise.
     */
    final class Waiter {

        private final FenceState fence;
        private final long epoch;
        private final boolean durable;
        private final ReentrantLock statementLock = new ReentrantLock();
        private int blockedTicks;
        private volatile @Nullable Held rejection;

        /** The running statement, or null. Guarded by {@link #statementLock}. */
        private @Nullable Statement statement;

        private Waiter(FenceState fence, long epoch, boolean durable) {
            this.fence = fence;
            this.epoch = epoch;
            this.durable = durable;
        }

        /**
         * Waits while another local writer tries to insert the row. If several inserts wait for an uncommitted row and
         * that row is rolled back, InnoDB aborts all but one of them as a deadlock.
         */
        void awaitTurnToCreate() {
            synchronized (FenceMonitor.this) {
                awaitWhile(() -> fence.creator != null && fence.creator != this && fence.isStalled());
                fence.creator = this;
            }
        }

        /** Executes a statement that may wait for the row lock, and registers the statement for cancellation. */
        void execute(PreparedStatement locking) throws SQLException {
            while (true) {
                // A durable task waits here instead of in the database, where a lock timeout would fail the task.
                awaitWhile(() -> durable && fence.blocked != null);
                setStatement(locking);
                try {
                    locking.execute();
                    return;
                } catch (SQLException e) {
                    Held blocked = e instanceof SQLTimeoutException ? blocked() : null;
                    if (blocked != null && durable && SqlStates.is(ErrorKind.REPEATABLE_LOCK_TIMEOUT, e)) {
                        continue;
                    }
                    if (blocked != null) {
                        rejection = blocked;
                    }
                    throwIfRejected(e);
                    throw e;
                } finally {
                    // Waits for a running cancel, which must not hit a later statement of this connection.
                    setStatement(null);
                }
            }
        }

        private void awaitWhile(BooleanSupplier condition) {
            synchronized (FenceMonitor.this) {
                try {
                    while (rejection == null && condition.getAsBoolean()) {
                        FenceMonitor.this.wait();
                    }
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    rejection = Held.temporarily("the wait was interrupted");
                }
                throwIfRejected(null);
            }
        }

        /** Records that the transaction holds the lock, until {@link #release}. */
        void markAcquired() {
            synchronized (FenceMonitor.this) {
                throwIfRejected(null);
                fence.holders.add(this);
                resetStall(fence);
            }
        }

        /** Records that the call no longer waits, with or without the lock. */
        void leave() {
            synchronized (FenceMonitor.this) {
                fence.waiters.remove(this);
                fence.updateEpoch();
                if (fence.creator == this) {
                    fence.creator = null;
                    FenceMonitor.this.notifyAll();
                }
                removeIfUnused(fence);
            }
        }

        /** Records that the transaction has ended. May be called on any thread. */
        void release() {
            synchronized (FenceMonitor.this) {
                fence.holders.remove(this);
                removeIfUnused(fence);
            }
        }

        private void reject(Held held) {
            if (!durable && rejection == null) {
                rejection = held;
                FenceMonitor.this.notifyAll();
            }
        }

        private @Nullable Held blocked() {
            synchronized (FenceMonitor.this) {
                return fence.blocked;
            }
        }

        private void throwIfRejected(@Nullable Throwable cause) {
            Held held = rejection;
            if (held != null) {
                throw blockedException(fence.name, epoch, held, cause);
            }
        }

        private void setStatement(@Nullable Statement running) {
            statementLock.lock();
            try {
                statement = running;
            } finally {
                statementLock.unlock();
            }
        }

        /**
         * Cancels the running statement. Called on every tick until the waiter has left, because a driver ignores a
         * cancel that arrives before the statement.
         */
        private void cancel() {
            statementLock.lock();
            try {
                if (statement != null) {
                    statement.cancel();
                }
            } catch (SQLException e) {
                log.debug("Cancelling a writer of fence '{}' failed", fence.name, e);
            } finally {
                statementLock.unlock();
            }
        }
    }
}
