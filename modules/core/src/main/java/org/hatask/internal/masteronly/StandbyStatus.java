package org.hatask.internal.masteronly;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The state of the {@code @MasterOnly} beans on this node, for operators. A promotion to master (the <em>primary</em>)
 * creates and starts these beans, and a demotion destroys them.
 *
 * @param state the current state
 * @param since when this state was entered, by this node's clock
 * @param started the number of beans that are created and, if they have a lifecycle, started
 * @param total the number of beans that a promotion starts
 * @param bean the bean that is being created, started or stopped, or null
 * @param problem why the last promotion failed, or null if no promotion has failed since the last successful one
 */
public record StandbyStatus(
        StandbyState state,
        Instant since,
        int started,
        int total,
        @Nullable String bean,
        @Nullable String problem) {

    /** The state of the {@code @MasterOnly} beans as a whole. */
    public enum StandbyState {
        /** The beans do not exist. */
        STANDBY,
        /** A promotion is creating and starting the beans. */
        STARTING,
        /** The beans are running, and this node is the primary. */
        ACTIVE,
        /** The beans are being stopped and destroyed. */
        STOPPING,
        /** The beans do not exist, because the last promotion failed and was rolled back. */
        FAILED
    }
}
