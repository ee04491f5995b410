package org.hatask.internal.masteronly;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The state of one {@code @MasterOnly} bean on this node.
 *
 * @param name the bean name
 * @param group the group whose master runs the bean, or an empty string for the master of the cluster
 * @param epoch the epoch under which the bean was started; 0 on standby
 * @param since when the state was entered, by this node's clock
 * @param problem the last failure, or null. A problem remains until the bean runs again. After repeated failures, the
 *     problem remains until the bean has run for a minute on this node, or for five minutes on another node. A running
 *     bean also has a problem while the last call of one of its scheduled methods has thrown
 */
public record ComponentStatus(
        String name,
        String group,
        ComponentState state,
        long epoch,
        Instant since,
        @Nullable String problem) {

    ComponentStatus with(ComponentState newState, @Nullable String newProblem) {
        return new ComponentStatus(name, group, newState, epoch, since, newProblem);
    }

    /** The state of a component. */
    public enum ComponentState {
        /** This node does not hold the mastership. */
        STANDBY,
        STARTING,
        RUNNING,
        STOPPING,
        /** The component has failed on this node. The node holds the mastership and will start the component again. */
        FAILED,
        /** The component has not stopped in time and may still be working. */
        STUCK
    }
}
