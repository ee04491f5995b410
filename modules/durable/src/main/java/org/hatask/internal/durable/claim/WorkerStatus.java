package org.hatask.internal.durable.claim;

import java.util.Set;
import org.hatask.internal.durable.worker.StoreFailure;
import org.jspecify.annotations.Nullable;

/**
 * What keeps this node from starting or finishing stored tasks, as far as the task store does not show it.
 *
 * @param namesWithFreeSlot the task names for which a slot is free
 * @param namesWithOverdueSlot the task names for which a method holds a slot after its timeout
 * @param claimFailure null unless the last claim has failed
 * @param writeFailure null unless the last write of outcomes has failed
 */
public record WorkerStatus(
        Set<String> namesWithFreeSlot,
        Set<String> namesWithOverdueSlot,
        @Nullable StoreFailure claimFailure,
        @Nullable StoreFailure writeFailure) {}
