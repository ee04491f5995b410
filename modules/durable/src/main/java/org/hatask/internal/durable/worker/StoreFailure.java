package org.hatask.internal.durable.worker;

import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A series of failed statements with the same purpose. The times are those of this node's clock.
 *
 * @param error the message of the last failure
 */
public record StoreFailure(Instant since, Instant lastAt, String error) {

    /** Continues the series, or starts one. */
    public static StoreFailure after(@Nullable StoreFailure earlier, Throwable error, Instant now) {
        return new StoreFailure(
                earlier == null ? now : earlier.since,
                now,
                Objects.requireNonNullElse(error.getMessage(), error.toString()));
    }

    public boolean hasLasted(Duration time) {
        return !since.plus(time).isAfter(lastAt);
    }
}
