package org.hatask.internal.zookeeper;

import org.hatask.internal.supervision.HeapGuard;

/**
 * Decides when to reconnect a ZooKeeper client or restart an embedded server after the heap was exhausted, which may
 * have damaged their threads. The node has paused during the exhaustion (see {@link HeapGuard}), so its leases may be
 * about to expire, and a repair interrupts the connection again. The timer therefore waits for a few checks, during
 * which the node can renew its leases. The engine's supervisor checks once a second, and its thread owns the state.
 */
final class RepairTimer {

    private static final int QUIET_CHECKS = 3;

    private int seenExhaustions = HeapGuard.exhaustions();
    private int checksUntilRepair;

    /** Counts one check, and returns true once after each series of exhaustions. */
    boolean isDue() {
        if (!HeapGuard.isAvailable() || seenExhaustions != HeapGuard.exhaustions()) {
            seenExhaustions = HeapGuard.exhaustions();
            checksUntilRepair = QUIET_CHECKS;
        }
        return checksUntilRepair > 0 && --checksUntilRepair == 0;
    }
}
