package org.hatask.internal.durable.model;

import org.hatask.internal.cluster.Rate;
import org.hatask.internal.cluster.TaskLimit;
import org.jspecify.annotations.Nullable;

/**
 * Holds the values that an operator has set for a {@link TaskLimit}. They replace the values that the nodes declare.
 *
 * @param concurrency at least 1; null to keep the declared concurrency
 * @param rate null to keep the declared rate
 */
public record LimitOverride(
        @Nullable Integer concurrency, @Nullable Rate rate) {

    /**
     * Validates the components.
     *
     * @throws IllegalArgumentException if the concurrency is less than 1
     */
    public LimitOverride {
        if (concurrency != null && concurrency < 1) {
            throw new IllegalArgumentException("the concurrency must be at least 1");
        }
    }
}
