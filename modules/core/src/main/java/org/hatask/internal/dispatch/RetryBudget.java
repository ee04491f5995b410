package org.hatask.internal.dispatch;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the retries of all tasks on this node to a share of the calls, plus a minimum number per second. When all
 * calls fail, the load then grows by that share instead of being multiplied by {@code maxAttempts}.
 *
 * <p>Each retry costs one unit of <em>credit</em>, which calls and elapsed time earn. A call only increments a counter.
 * The credit is updated when a retry is requested, under this object's monitor. The update assumes that the calls since
 * the last update were evenly spread. Credit from calls decays with a time constant of ten seconds, so that an hour
 * without failures does not allow a retry storm. Credit from time is saved for 30 seconds and starts full, so that
 * a quiet or new node can retry a burst of failures.
 */
public final class RetryBudget {

    /** The retries per second that a node always allows, so that a node with few calls can retry too. */
    public static final int MIN_PER_SECOND = 3;

    private static final Logger log = LoggerFactory.getLogger(RetryBudget.class);
    private static final long WARNING_PAUSE_NANOS = Duration.ofSeconds(10).toNanos();
    private static final double DECAY_SECONDS = 10;

    /** The limit of the credit from time, in seconds of the minimum rate. */
    private static final double SAVED_SECONDS = 30;

    private final double share;
    private final double perSecond;
    private final LongSupplier nanoTime;
    private final LongAdder calls = new LongAdder();
    private final LongAdder deniedRetries = new LongAdder();
    private final AtomicLong nextWarningNanos;
    private long countedCalls;
    private long countedNanos;
    private double earnedByCalls;
    private double earnedByTime;

    /**
     * @param share the retries allowed per call, such as 0.2 for 20 %
     * @param perSecond the retries allowed per second, regardless of the number of calls
     */
    public RetryBudget(double share, int perSecond, LongSupplier nanoTime) {
        this.share = share;
        this.perSecond = perSecond;
        this.nanoTime = nanoTime;
        this.countedNanos = nanoTime.getAsLong();
        this.nextWarningNanos = new AtomicLong(countedNanos);
        this.earnedByTime = SAVED_SECONDS * perSecond;
    }

    void recordCall() {
        calls.increment();
    }

    /** Takes the credit for one retry. Returns false and counts a denial if there is not enough credit. */
    boolean tryAcquire() {
        boolean allowed = tryTakeCredit();
        if (!allowed) {
            deny();
        }
        return allowed;
    }

    /** Returns the credit of a retry that has succeeded on another node. */
    synchronized void refund() {
        earnedByCalls++;
    }

    private synchronized boolean tryTakeCredit() {
        refill();
        double fromCalls = Math.min(1, earnedByCalls);
        if (earnedByTime < 1 - fromCalls) {
            return false;
        }
        earnedByTime -= 1 - fromCalls;
        earnedByCalls -= fromCalls;
        return true;
    }

    private void deny() {
        deniedRetries.increment();
        long now = nanoTime.getAsLong();
        long warningDue = nextWarningNanos.get();
        if (now - warningDue >= 0 && nextWarningNanos.compareAndSet(warningDue, now + WARNING_PAUSE_NANOS)) {
            log.warn(
                    "The retry budget of this node ({}) is exhausted because many calls are failing; {} retries"
                            + " were denied since startup. A call whose retry is denied fails with its last error."
                            + " See /actuator/ha/tasks for the failing tasks",
                    this,
                    deniedRetries.sum());
        }
    }

    private void refill() {
        long now = nanoTime.getAsLong();
        double seconds = Math.max(0, now - countedNanos) / 1e9;
        long totalCalls = calls.sum();
        double decay = seconds / DECAY_SECONDS;
        double remainingFraction = Math.exp(-decay);
        // The average decay of credit that was earned evenly since the last update. The limit avoids dividing by 0.
        double newCreditFraction = decay < 1e-6 ? 1 : (1 - remainingFraction) / decay;
        earnedByCalls = earnedByCalls * remainingFraction + share * (totalCalls - countedCalls) * newCreditFraction;
        earnedByTime = Math.min(SAVED_SECONDS * perSecond, earnedByTime + perSecond * seconds);
        countedCalls = totalCalls;
        countedNanos = now;
    }

    /** Returns how many retries were denied since startup. */
    public long denied() {
        return deniedRetries.sum();
    }

    /** Returns how many retries the budget allows now. */
    public synchronized double available() {
        refill();
        return earnedByCalls + earnedByTime;
    }

    /** Describes the configured budget, for messages. */
    @Override
    public String toString() {
        return Math.round(share * 1000) / 10.0 + " % of the calls, at least " + (int) perSecond + " per second";
    }
}
