package org.hatask.internal.durable.claim;

import java.time.Instant;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What keeps this node from starting stored tasks, as far as the task store does not show it.
 *
 * @param namesWithFreeSlot the task names for which a slot is free
 * @param namesWithOverdueSlot the task names for which a method holds a slot after its timeout
 * @param claimFailure null unless the last claim has failed
 */
public record WorkerStatus(
        Set<String> namesWithFreeSlot,
        Set<String> namesWithOverdueSlot,
        @Nullable ClaimFailure claimFailure) {

    /**
     * A series of failed claims.
     *
     * @param since the time of the first failure, on this node's clock
     * @param error the message of the last failure
     */
    public record ClaimFailure(Instant since, String error) {}
}
