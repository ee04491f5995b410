package org.hatask.internal.definition;

import org.jspecify.annotations.Nullable;

/**
 * The configuration of one limit under {@code ha.limits}. A null component is not configured, so the value of the tasks applies.
 *
 * @param concurrency number of tasks that may run at the same time. The annotation's default, 0, sets no limit
 * @param rate number of starts in a period, such as 100/1m. By default, or if empty, there is no rate limit
 * @param perKey whether the concurrency and the rate apply to each key. The annotation's default is false
 * @param ordered whether the tasks of a key run one at a time, in order. The annotation's default is false
 */
public record LimitSettings(
        @Nullable Integer concurrency,
        @Nullable String rate,
        @Nullable Boolean perKey,
        @Nullable Boolean ordered) {

    /** Overrides nothing. */
    static final LimitSettings NONE = new LimitSettings(null, null, null, null);
}
