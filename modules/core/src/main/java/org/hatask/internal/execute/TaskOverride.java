package org.hatask.internal.execute;

import java.time.Duration;
import java.util.List;
import org.hatask.Balance;
import org.hatask.Delivery;
import org.hatask.Misfire;
import org.hatask.NodeLoss;
import org.hatask.OffRole;
import org.hatask.Role;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of one task under {@code ha.tasks}. A null component is not configured, so the annotation applies.
 * {@link TaskDefinition} describes the components.
 */
public record TaskOverride(
        @Nullable Role role,
        @Nullable String group,
        @Nullable Duration timeout,
        @Nullable Duration slowAfter,
        @Nullable NodeLoss onNodeLoss,
        @Nullable OffRole offRole,
        @Nullable RetryOverride retry,
        @Nullable Balance balance,
        @Nullable Delivery delivery,
        @Nullable Misfire misfire,
        @Nullable List<String> formerNames,
        @Nullable List<String> requires,
        @Nullable Integer priority,
        @Nullable LimitProperties limit,
        @Nullable String then,
        @Nullable String onFailure) {

    /** Overrides nothing. */
    static final TaskOverride NONE = new TaskOverride(
            null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null);

    /** The configured attributes of {@link org.hatask.Limit}. A null component is not configured. */
    public record LimitProperties(
            @Nullable String name,
            @Nullable Integer concurrency,
            @Nullable String rate,
            @Nullable Boolean perKey,
            @Nullable Boolean ordered) {

        /** Overrides nothing. */
        static final LimitProperties NONE = new LimitProperties(null, null, null, null, null);
    }

    /**
     * The configured retry settings. A null component is not configured. {@link RetrySettings} describes the
     * components.
     */
    public record RetryOverride(
            @Nullable Integer maxAttempts,
            @Nullable Duration delay,
            @Nullable Double multiplier,
            @Nullable Duration maxDelay,
            @Nullable Double jitter,
            @Nullable List<Class<? extends Throwable>> retryFor,
            @Nullable List<Class<? extends Throwable>> noRetryFor) {

        /** Overrides nothing. */
        static final RetryOverride NONE = new RetryOverride(null, null, null, null, null, null, null);
    }
}
