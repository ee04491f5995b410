package org.hatask.internal.durable.worker;

import java.util.Set;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The slots and the store failures of this node. They explain a standstill whose cause the task store does not show.
 *
 * @param slots how many tasks of a name may run at a time
 * @param namesWithFreeSlot the task names for which a slot is free
 * @param namesWithOverdueSlot the task names for which a method holds a slot after its timeout
 * @param claimFailure null unless the last claim has failed
 * @param writeFailure null unless the last write of outcomes has failed
 */
public record WorkerStatus(
        ToIntFunction<String> slots,
        Set<String> namesWithFreeSlot,
        Set<String> namesWithOverdueSlot,
        @Nullable StoreFailure claimFailure,
        @Nullable StoreFailure writeFailure) {}
