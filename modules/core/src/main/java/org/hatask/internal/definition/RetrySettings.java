package org.hatask.internal.definition;

import static java.util.Objects.requireNonNullElse;

import java.time.Duration;
import java.util.List;
import org.hatask.HaTask;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.internal.definition.TaskOverride.RetryOverride;
import org.jspecify.annotations.Nullable;

/**
 * The settings that determine whether a task runs again: the values of {@link Retry}, and {@code onNodeLoss}.
 *
 * @param maxAttempts how often the method may be started, at least 1
 * @param delay the pause before the second attempt; null for the default
 * @param multiplier the factor by which the pause grows, at least 1
 * @param maxDelay the longest pause; null for the default
 * @param jitter the random fraction of the pause, from 0 (inclusive) to 1 (exclusive)
 * @param retryFor the exceptions that are retried; empty means all
 * @param noRetryFor the exceptions that prevent a retry; takes precedence if {@code retryFor} matches the same exception
 * @param isDefault whether a stored task has no retry of its own, so that the values are those of {@code ha.durable.retry} or their
 *     defaults. They do not apply to a direct call of a scheduled task
 * @param onNodeLoss whether the task runs again after the loss of its node or an interruption by a shutdown or a
 *     demotion
 */
public record RetrySettings(
        int maxAttempts,
        @Nullable Duration delay,
        double multiplier,
        @Nullable Duration maxDelay,
        double jitter,
        List<Class<? extends Throwable>> retryFor,
        List<Class<? extends Throwable>> noRetryFor,
        boolean isDefault,
        NodeLoss onNodeLoss) {

    /** The {@code maxAttempts} in the default value of {@link HaTask#retry()}. */
    private static final int RETRY_NOT_DECLARED = Integer.MIN_VALUE;

    /** The default value of {@link Retry#maxAttempts()}. */
    private static final int DEFAULT_ATTEMPTS = 3;

    public RetrySettings {
        retryFor = List.copyOf(retryFor);
        noRetryFor = List.copyOf(noRetryFor);
    }

    /** Returns the settings for a direct call. */
    public RetrySettings forCalls() {
        return isDefault
                ? new RetrySettings(1, null, multiplier, null, jitter, List.of(), List.of(), false, onNodeLoss)
                : this;
    }

    static RetrySettings read(TaskMethod task, TaskDefaults defaults) {
        Retry declared = task.annotation().retry();
        NodeLoss onNodeLoss = requireNonNullElse(
                task.override().onNodeLoss(), task.annotation().onNodeLoss());
        // A task with NodeLoss.FAIL must run at most once, unless the task itself asks for retries.
        boolean takesDefault = declared.maxAttempts() == RETRY_NOT_DECLARED
                && task.isDurableOrScheduled()
                && onNodeLoss != NodeLoss.FAIL;
        RetryOverride own = requireNonNullElse(task.override().retry(), RetryOverride.NONE);
        RetryOverride configured = takesDefault ? own.orElse(defaults.retry()) : own;
        RetrySettings retry = new RetrySettings(
                requireNonNullElse(configured.maxAttempts(), maxAttempts(declared, configured)),
                pause(task, "retry.delay", configured.delay(), declared.delay()),
                requireNonNullElse(configured.multiplier(), declared.multiplier()),
                pause(task, "retry.max-delay", configured.maxDelay(), declared.maxDelay()),
                requireNonNullElse(configured.jitter(), declared.jitter()),
                requireNonNullElse(configured.retryFor(), List.of(declared.retryFor())),
                requireNonNullElse(configured.noRetryFor(), List.of(declared.noRetryFor())),
                takesDefault && own.equals(RetryOverride.NONE),
                onNodeLoss);
        task.check("retry.max-attempts", retry.maxAttempts(), retry.maxAttempts() >= 1, "at least 1");
        task.check("retry.multiplier", retry.multiplier(), retry.multiplier() >= 1, "at least 1");
        task.check(
                "retry.jitter",
                retry.jitter(),
                retry.jitter() >= 0 && retry.jitter() < 1,
                "at least 0 and less than 1");
        return retry;
    }

    /** A retry that only properties describe has the same number of attempts as an annotation without that number. */
    private static int maxAttempts(Retry declared, RetryOverride configured) {
        if (declared.maxAttempts() != RETRY_NOT_DECLARED) {
            return declared.maxAttempts();
        }
        return configured.equals(RetryOverride.NONE) ? 1 : DEFAULT_ATTEMPTS;
    }

    private static @Nullable Duration pause(
            TaskMethod task, String attribute, @Nullable Duration configured, String declared) {
        String text = task.resolve(declared);
        Duration pause = configured != null || text.isEmpty() ? configured : task.parseDuration(attribute, text);
        if (pause != null) {
            task.check(attribute, pause, !pause.isNegative(), "zero or more");
        }
        return pause;
    }
}
