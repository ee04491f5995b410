package org.hatask.internal.durable.worker;

import java.time.Duration;
import java.util.function.LongSupplier;
import org.hatask.StoreUnavailableException;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.durable.model.EndedWorker;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.RenewalResult;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.supervision.GuardedScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers this node in the task store as a worker and renews its lease. Other nodes take over the claimed tasks of a worker whose
 * lease has expired. One lease covers all claimed tasks. A dedicated thread renews the lease five times per lease length, so neither
 * the number of tasks nor a slow task delays a renewal.
 *
 * <p>Here a <em>worker</em> is one such registration, whether or not the node is the master.
 * After losing its lease, the node registers under a new id.
 *
 * <p>The store counts the lease from the arrival of a renewal. This node counts from the time of sending, and uses only two thirds of
 * the length. The lease therefore ends on this node first, without a comparison of clocks, even if the process was paused.
 *
 * <p>This object's lock allows one renewal at a time; any thread may read the state.
 */
public final class WorkerLease {

    private static final Logger log = LoggerFactory.getLogger(WorkerLease.class);
    private static final int RENEWALS_PER_LEASE = 5;

    /** A failed renewal is retried at the next tick, so that a short store outage interrupts no task. */
    private static final int TICKS_PER_RENEWAL = 6;

    private final TaskStore store;
    private final TaskStoreMonitor storeMonitor;
    private final Node node;
    private final Duration length;
    private final LongSupplier nanoTime;
    private final Runnable onChanged;
    private volatile boolean isStopped;
    private int registrations;
    private long renewals;
    private int ticksUntilRenewal;
    private volatile long unsettledUntilNanos;
    private volatile @Nullable Renewal lastRenewal;

    /**
     * @param worker the registration
     * @param sentNanos when the last successful renewal was sent
     * @param heldSinceNanos since when the lease has been held without a gap
     */
    private record Renewal(String worker, long sentNanos, long heldSinceNanos) {}

    /**
     * @param storeMonitor receives the result of each renewal
     * @param onChanged runs when the lease has ended, is held again or has a new worker id, and when the store may have lost claims
     */
    public WorkerLease(
            TaskStore store,
            TaskStoreMonitor storeMonitor,
            Node node,
            Duration length,
            LongSupplier nanoTime,
            Runnable onChanged) {
        this.store = store;
        this.storeMonitor = storeMonitor;
        this.node = node;
        this.length = length;
        this.nanoTime = nanoTime;
        this.onChanged = onChanged;
        unsettledUntilNanos = nanoTime.getAsLong();
    }

    static Duration tickInterval(Duration length) {
        return length.dividedBy(RENEWALS_PER_LEASE).dividedBy(TICKS_PER_RENEWAL);
    }

    public void start(BackgroundJobs jobs) {
        jobs.start(Job.RENEW_THE_LEASE, this::tick);
    }

    synchronized void tick() {
        // After a pause of the process, only a renewal shows whether other nodes have taken over the running tasks.
        if (--ticksUntilRenewal <= 0 || !isHeld()) {
            renew();
        }
    }

    /** Renews the lease or registers this node, and returns whether the store has responded. */
    public synchronized boolean renew() {
        if (isStopped) {
            return false;
        }
        try {
            storeMonitor.onRequestSent();
            Renewal before = lastRenewal;
            boolean wasHeld = before != null && renewAfter(before);
            if (lastRenewal == null) {
                register(Lease.workerId(node.incarnation(), ++registrations));
            }
            ticksUntilRenewal = TICKS_PER_RENEWAL;
            storeMonitor.onResponse();
            if (!wasHeld) {
                onChanged.run();
            }
            return true;
        } catch (RuntimeException | Error e) {
            if (e instanceof Error) {
                GuardedScheduler.logFailure(e);
            }
            // Keep the thread running. The next renewal may succeed, and no task starts without a lease.
            storeMonitor.onFailure((e instanceof StoreUnavailableException ? "does not respond: " : "cannot be used: ")
                    + e.getMessage());
            unsettle();
            return false;
        }
    }

    /** Renews the lease, and returns whether it was held without a gap in the same store. */
    private boolean renewAfter(Renewal before) {
        long sendNanos = nanoTime.getAsLong();
        RenewalResult result = store.workers().renew(before.worker(), length, renewals);
        // Measured after the response, because the renewals of other nodes may have been as slow.
        long gapNanos = nanoTime.getAsLong() - before.sentNanos();
        boolean wasHeld = result == RenewalResult.RENEWED && isHeld();
        if (!wasHeld || gapNanos > length.toNanos() / RENEWALS_PER_LEASE * 4 / 3) {
            unsettle();
        }
        if (result == RenewalResult.ENDED
                || (result == RenewalResult.MISSING && gapNanos > EndedWorker.RETENTION.toNanos())) {
            log.info(
                    "The lease of worker {} has ended, and other nodes may have claimed its durable tasks; registering again",
                    before.worker());
            lastRenewal = null;
            onChanged.run(); // Another node may already be executing the tasks that run here.
        } else if (result == RenewalResult.MISSING) {
            storeMonitor.onCommitLost("the registration of worker " + before.worker());
            register(before.worker());
        } else {
            if (result == RenewalResult.BEHIND) {
                storeMonitor.onCommitLost("a lease renewal of worker " + before.worker());
            }
            renewals++;
            lastRenewal = new Renewal(before.worker(), sendNanos, wasHeld ? before.heldSinceNanos() : sendNanos);
        }
        return wasHeld;
    }

    private void register(String worker) {
        long sendNanos = nanoTime.getAsLong();
        renewals = 0;
        store.workers().register(worker, node.id(), node.incarnation(), length);
        lastRenewal = new Renewal(worker, sendNanos, sendNanos);
    }

    private void unsettle() {
        unsettledUntilNanos = nanoTime.getAsLong() + length.toNanos();
    }

    /**
     * Returns whether no renewal has failed or was late during the last lease length. Unlike {@link #isStable}, this also shows an outage
     * that has ended sessions, but no lease.
     */
    boolean isSettled() {
        return nanoTime.getAsLong() - unsettledUntilNanos >= 0;
    }

    /** Returns whether the store has reported the end of this worker. An outage alone ends no worker. */
    public boolean hasEnded(String worker) {
        Renewal current = lastRenewal;
        return current == null || !current.worker().equals(worker);
    }

    /** Returns the worker id under which this node may hold tasks now, or null if the lease may have ended. */
    public @Nullable String worker() {
        Renewal current = lastRenewal;
        return current != null && nanoTime.getAsLong() - current.sentNanos() < length.toNanos() * 2 / 3
                ? current.worker()
                : null;
    }

    public Duration length() {
        return length;
    }

    public boolean isHeld() {
        return worker() != null;
    }

    /** Returns whether the lease is held now under this worker id. */
    public boolean isHeldBy(String worker) {
        return worker.equals(worker());
    }

    /** Returns whether the store has responded without a gap for a whole lease length, so that other nodes could renew too. */
    boolean isStable() {
        Renewal current = lastRenewal;
        return current != null && isHeld() && nanoTime.getAsLong() - current.heldSinceNanos() >= length.toNanos();
    }

    /** Stops renewing, so that the registration expires. */
    public void stopRenewing() {
        isStopped = true;
    }

    /** Stops renewing, and then removes the registration. */
    public void release() {
        stopRenewing();
        Renewal last = lastRenewal;
        lastRenewal = null;
        if (last != null) {
            try {
                store.workers().release(last.worker());
            } catch (RuntimeException e) {
                log.warn(
                        "This node's lease in the task store could not be released. Other nodes take over its "
                                + "unfinished durable tasks, at the latest when the lease expires. Cause: {}",
                        e.getMessage());
            }
        }
    }
}
