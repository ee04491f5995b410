package org.hatask.internal.definition;

import java.time.Duration;
import java.util.List;
import org.hatask.Balance;
import org.hatask.Misfire;
import org.hatask.NodeLoss;
import org.hatask.OffRole;
import org.hatask.Role;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of one task under {@code ha.tasks}. A null component is not configured, so the annotation applies.
 * IDEs show the following descriptions, because configuration metadata cannot describe the values of a map.
 *
 * @param role nodes that may execute the task. The annotation's default is any
 * @param group group whose master executes the task. By default, the master of the cluster does
 * @param timeout time limit of one attempt. Defaults to ha.dispatch.timeout for a direct call, and otherwise to none
 * @param slowAfter duration after which an attempt counts as slow. Defaults to ha.failure-detection.slow-after for a
 *     direct call, or to half of the task's own timeout if that is at least 1m
 * @param onNodeLoss whether a durable task or a scheduled run starts again after its node is lost. The annotation's
 *     default is rerun
 * @param offRole how a call is handled on a node without the role. The annotation's default is forward
 * @param retry further attempts after an exception or a timeout. By default, there are none, except for
 *     those of ha.durable.retry
 * @param balance strategy that chooses the node for a direct call. Defaults to ha.dispatch.balance
 * @param misfire how a schedule handles missed times. The annotation's default is run-once
 * @param requires labels that a node needs to execute the task. By default, there are none
 * @param priority priority of a durable task or a scheduled run, from -1000 to 1000. The annotation's default is 0
 * @param limit the limit that applies to the task. Its values are under ha.limits. By default, there is no limit
 * @param then name of the task that runs after this task and its children. By default, the task forms no batch
 * @param onFailure name of the task that runs after a final failure. Defaults to ha.durable.on-failure
 * @param slots how many direct calls, and how many stored tasks, of this name a node runs at a time. The annotation's
 *     default, 0, leaves that to ha.executor.threads and ha.durable.slots
 * @param retention how long finished tasks of this name are kept. Defaults to ha.durable.retention
 * @param bulk how many durable tasks one run may join, up to 100. The annotation's default, 0, runs each task alone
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
        @Nullable Misfire misfire,
        @Nullable List<String> requires,
        @Nullable Integer priority,
        @Nullable LimitProperties limit,
        @Nullable String then,
        @Nullable String onFailure,
        @Nullable Integer slots,
        @Nullable Duration retention,
        @Nullable Integer bulk) {

    /** Overrides nothing. */
    static final TaskOverride NONE = new TaskOverride(
            null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null);

    /**
     * The configured name of a {@link org.hatask.Limit}.
     *
     * @param name name under which tasks share the limit. Defaults to the name of the task
     */
    public record LimitProperties(@Nullable String name) {

        /** Overrides nothing. */
        static final LimitProperties NONE = new LimitProperties(null);
    }

    /**
     * The configured attributes of {@link org.hatask.Retry}. A null component is not configured.
     *
     * @param maxAttempts maximum number of attempts, including the first one. The default is 3 if the task has a retry annotation or
     *     another retry property, and otherwise 1
     * @param delay pause before the second attempt. The default is 100ms for direct calls, otherwise 1s
     * @param multiplier factor by which the pause grows after each attempt. The annotation's default is 2
     * @param maxDelay longest pause between two attempts. The default is 5s for direct calls, otherwise 10m
     * @param jitter fraction by which each pause varies at random. The annotation's default is 0.2
     * @param retryFor exceptions that cause a retry. By default, all exceptions do
     * @param noRetryFor exceptions that prevent a retry, also as causes. By default, there are none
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
        public static final RetryOverride NONE = new RetryOverride(null, null, null, null, null, null, null);

        /** Returns these values, completed by the given ones. */
        RetryOverride orElse(RetryOverride other) {
            return new RetryOverride(
                    maxAttempts != null ? maxAttempts : other.maxAttempts,
                    delay != null ? delay : other.delay,
                    multiplier != null ? multiplier : other.multiplier,
                    maxDelay != null ? maxDelay : other.maxDelay,
                    jitter != null ? jitter : other.jitter,
                    retryFor != null ? retryFor : other.retryFor,
                    noRetryFor != null ? noRetryFor : other.noRetryFor);
        }
    }
}
