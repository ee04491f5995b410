package org.hatask.internal.actuator.stored;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.time.Duration;
import java.time.Instant;
import org.hatask.BatchState;
import org.hatask.BatchStatus;
import org.jspecify.annotations.Nullable;

/**
 * One batch in the section {@code batches} of {@code HaEndpoint}.
 *
 * @param status the values of the batch, which the JSON contains directly
 * @param remaining the estimated time until the last child finishes; null unless some children have finished and others run
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record BatchReport(
        @JsonUnwrapped BatchStatus status, @Nullable Duration remaining) {

    static BatchReport of(BatchStatus batch, Instant now) {
        return new BatchReport(batch, remaining(batch, now));
    }

    /** Assumes that the open children finish at the average speed since the release. */
    private static @Nullable Duration remaining(BatchStatus batch, Instant now) {
        Instant start = batch.startedAt();
        long finished = batch.total() - batch.open();
        boolean runs = batch.state() == BatchState.RUNNING;
        if (!runs || start == null || !start.isBefore(now) || finished <= 0 || batch.open() <= 0) {
            return null;
        }
        double elapsedSeconds = Duration.between(start, now).toMillis() / 1e3;
        return Duration.ofSeconds((long) Math.ceil(elapsedSeconds * batch.open() / finished));
    }
}
