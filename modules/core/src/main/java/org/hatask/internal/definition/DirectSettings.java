package org.hatask.internal.definition;

import static java.util.Objects.requireNonNullElse;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;

/**
 * The settings that apply only to the direct calls of a task.
 *
 * @param timeout the maximum duration of one attempt
 * @param slowAfter the duration up to which an attempt never counts as slow
 * @param slowAfterIsSet whether the application has set that duration. Otherwise a longer attempt is compared with other nodes
 * @param fansOut whether nothing limits the simultaneous calls of one caller: the method returns a {@code CompletableFuture}, and is
 *     neither {@code @Async} nor ordered
 */
public record DirectSettings(Duration timeout, Duration slowAfter, boolean slowAfterIsSet, boolean fansOut) {

    static DirectSettings read(TaskMethod task, TaskDefaults defaults, boolean isOrdered) {
        Duration timeout = task.timeout();
        Duration slowAfter = task.slowAfter();
        return new DirectSettings(
                requireNonNullElse(timeout, defaults.timeout()),
                // The wait for a busy key must not mark the master as slow.
                requireNonNullElse(
                        slowAfter, isOrdered ? TaskDefinition.NO_LIMIT : defaultSlowAfter(defaults, timeout)),
                slowAfter != null || defaults.slowAfter() != null,
                CompletableFuture.class == task.method().getReturnType() && !task.hasAsync() && !isOrdered);
    }

    /** A long timeout implies a long-running task, whose calls must not mark their node as slow. */
    private static Duration defaultSlowAfter(TaskDefaults defaults, @Nullable Duration ownTimeout) {
        Duration slowAfter = requireNonNullElse(defaults.slowAfter(), Duration.ofSeconds(1));
        return ownTimeout != null && ownTimeout.compareTo(TaskDefinition.LONG_TIMEOUT) >= 0
                ? Durations.max(slowAfter, ownTimeout.dividedBy(2))
                : slowAfter;
    }
}
