package org.hatask.internal.execute;

import org.jspecify.annotations.Nullable;

/**
 * The configuration of one limit under {@code ha.limits}. A null component is not configured, so the value of the tasks applies. {@link
 * org.hatask.Limit} describes the components.
 */
public record LimitSettings(
        @Nullable Integer concurrency,
        @Nullable String rate,
        @Nullable Boolean perKey,
        @Nullable Boolean ordered) {

    /** Overrides nothing. */
    static final LimitSettings NONE = new LimitSettings(null, null, null, null);
}
