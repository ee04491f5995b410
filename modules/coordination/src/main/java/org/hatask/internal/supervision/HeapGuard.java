package org.hatask.internal.supervision;

import java.lang.ref.SoftReference;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Turns an exhausted heap into a pause. An {@link OutOfMemoryError} can occur at any allocation and leave state half updated, whereas HA
 * Task is designed to survive pauses, such as a long garbage collection. HA Task's own threads, the engine threads, therefore call
 * {@link #awaitAvailable()} before each step.
 *
 * <p>The JVM clears soft references before throwing an {@code OutOfMemoryError}. A softly referenced reserve therefore signals the
 * shortage, and the freed memory lets the running steps finish. The state is static because a JVM has one heap. Thread-safe.
 */
public final class HeapGuard {

    private static final int NEARLY_FULL_PERCENT = 85;
    private static final int CHUNK_BYTES = 64 << 10;
    /** At least two regions of the G1 collector, which allocates only in regions that are completely free. */
    private static final long RESERVE_BYTES =
            Math.min(64 << 20, Math.max(2 << 20, Runtime.getRuntime().maxMemory() / 1024));
    /** Every failed attempt to allocate the reserve costs a full garbage collection. */
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private static volatile SoftReference<byte[][]> reserve = new SoftReference<>(null);
    private static volatile int exhaustions;

    // Guarded by the class monitor.
    private static boolean exhausted;
    private static boolean lastAllocationFailed;
    private static long failedNanos;

    static {
        // Links the methods that awaitAvailable calls in advance, because linking allocates memory.
        LockSupport.parkNanos(0);
        Thread.currentThread().isInterrupted();
        failedNanos = System.nanoTime();
        restoreReserve();
    }

    private HeapGuard() {}

    /** Blocks while the heap is exhausted, or until the thread is interrupted. Never throws, and normally only reads a field. */
    public static void awaitAvailable() {
        while (!isAvailable() && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(RETRY_NANOS);
        }
    }

    /** Returns whether the reserve is allocated or can be allocated again. */
    public static boolean isAvailable() {
        return reserve.get() != null || restoreReserve();
    }

    /**
     * Returns how often the heap was exhausted and has recovered. The threads of other libraries, which do not pause, may have lost work
     * each time.
     */
    public static int exhaustions() {
        return exhaustions;
    }

    private static synchronized boolean restoreReserve() {
        if (reserve.get() != null) {
            return true;
        }
        if (lastAllocationFailed && System.nanoTime() - failedNanos < RETRY_NANOS) {
            return false;
        }
        // The shortage may be over before any engine thread gets here, so the allocation below may succeed.
        // The shortage is still visible, because its objects count as used until the next garbage collection.
        exhausted |= isNearlyFull();
        try {
            reserve = new SoftReference<>(new byte[(int) (RESERVE_BYTES / CHUNK_BYTES)][CHUNK_BYTES]);
        } catch (OutOfMemoryError e) {
            exhausted = true;
            lastAllocationFailed = true;
            failedNanos = System.nanoTime();
            return false;
        }
        lastAllocationFailed = false;
        if (exhausted) {
            exhausted = false;
            exhaustions++;
        }
        return true;
    }

    /** Distinguishes a full heap from one oversized allocation, which also clears soft references. */
    private static boolean isNearlyFull() {
        Runtime runtime = Runtime.getRuntime();
        return runtime.totalMemory() - runtime.freeMemory() > runtime.maxMemory() / 100 * NEARLY_FULL_PERCENT;
    }
}
