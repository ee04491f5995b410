package org.hatask.internal.zookeeper;

import org.hatask.internal.supervision.HeapGuard;

/**
 * Decides when to repair ZooKeeper's threads after the heap was exhausted. The node has paused during the exhaustion, so its leases may be
 * about to expire, and a repair interrupts the connection again. The timer therefore waits for a few checks of the supervisor, during
 * which the node can renew its leases. Owned by the supervisor's thread.
 */
final class RepairTimer {

    private static final int QUIET_CHECKS = 3;

    private int exhaustions = HeapGuard.exhaustions();
    private int checksUntilRepair;

    /** Counts one check, and returns true once after each series of exhaustions. */
    boolean isDue() {
        if (!HeapGuard.isAvailable() || exhaustions != HeapGuard.exhaustions()) {
            exhaustions = HeapGuard.exhaustions();
            checksUntilRepair = QUIET_CHECKS;
        }
        return checksUntilRepair > 0 && --checksUntilRepair == 0;
    }
}
