package org.hatask.campaign.rig;

import java.time.Duration;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Simulates the network conditions in one direction between two processes. TCP does not lose bytes, so a cut delays them until
 * the cut is healed, and packet loss delays them by a retransmission. {@code lock} guards the state.
 */
final class Flow {

    private static final long FIRST_RETRANSMISSION_MILLIS = 200;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition healed = lock.newCondition();
    private final Random random;
    private int cuts;
    private int slowed;
    private Duration delay = Duration.ZERO;
    private double loss;

    Flow(long seed) {
        this.random = new Random(seed);
    }

    /** Blocks all traffic. Cuts may overlap, and each needs its own {@link #heal}. */
    void cut() {
        lock.lock();
        try {
            cuts++;
        } finally {
            lock.unlock();
        }
    }

    /** Removes one cut. */
    void heal() {
        lock.lock();
        try {
            cuts--;
            healed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Adds a delay and packet loss to all traffic. */
    void slowDown(Duration by, double lost) {
        lock.lock();
        try {
            slowed++;
            delay = by;
            loss = lost;
        } finally {
            lock.unlock();
        }
    }

    /** Ends one slowdown. The delay and packet loss stop when the last slowdown has ended. */
    void endSlowdown() {
        lock.lock();
        try {
            slowed--;
            if (slowed == 0) {
                delay = Duration.ZERO;
                loss = 0;
            }
        } finally {
            lock.unlock();
        }
    }

    /** Blocks until data that is sent now would have arrived. */
    void awaitDelivery() throws InterruptedException {
        lock.lock();
        try {
            long late = delay.toNanos();
            for (long again = FIRST_RETRANSMISSION_MILLIS; loss > 0 && random.nextDouble() < loss; again *= 2) {
                late += TimeUnit.MILLISECONDS.toNanos(again);
            }
            while (late > 0) {
                late = healed.awaitNanos(late);
            }
            while (cuts > 0) {
                healed.await();
            }
        } finally {
            lock.unlock();
        }
    }
}
