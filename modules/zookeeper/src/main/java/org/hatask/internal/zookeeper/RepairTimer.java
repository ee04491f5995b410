package org.hatask.internal.zookeeper;

import org.hatask.internal.supervision.HeapGuard;

/**
 * Decides when to repair ZooKeeper's threads after the heap was exhausted. A repair interrupts the connection, so the timer waits
 * until the leases were renewed. Otherwise the pause and the repair together would outlast the leases. Owned by the supervisor's
 * thread.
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
