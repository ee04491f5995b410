package org.hatask.internal.actuator;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Duration;
import java.time.Instant;
import org.hatask.BatchState;
import org.hatask.BatchStatus;
import org.jspecify.annotations.Nullable;

/**
 * One batch in the section {@code batches} of {@link HaEndpoint}. {@link BatchStatus} describes the components.
 *
 * @param remaining the estimated time until the last child finishes; null unless some children have finished and others run
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record BatchReport(
        String id,
        BatchState state,
        @Nullable String parent,
        @Nullable String parentId,
        @Nullable String outerBatch,
        String then,
        @Nullable String thenId,
        int round,
        long total,
        long succeeded,
        long failed,
        long cancelled,
        long open,
        @Nullable Duration remaining,
        @Nullable Instant scheduledTime,
        Instant createdAt,
        @Nullable Instant startedAt,
        @Nullable Instant endedAt,
        @Nullable String problem) {

    static BatchReport of(BatchStatus batch, Instant now) {
        return new BatchReport(
                batch.id(),
                batch.state(),
                batch.parent(),
                batch.parentId(),
                batch.outerBatch(),
                batch.then(),
                batch.thenId(),
                batch.round(),
                batch.total(),
                batch.succeeded(),
                batch.failed(),
                batch.cancelled(),
                batch.open(),
                remaining(batch, now),
                batch.scheduledTime(),
                batch.createdAt(),
                batch.startedAt(),
                batch.endedAt(),
                batch.problem());
    }

    /** Assumes that the open children finish at the average speed since the release. */
    private static @Nullable Duration remaining(BatchStatus batch, Instant now) {
        Instant start = batch.startedAt();
        long finished = batch.total() - batch.open();
        boolean runs = batch.state() == BatchState.RELEASING || batch.state() == BatchState.RUNNING;
        if (!runs || start == null || !start.isBefore(now) || finished <= 0 || batch.open() <= 0) {
            return null;
        }
        double elapsedSeconds = Duration.between(start, now).toMillis() / 1e3;
        return Duration.ofSeconds((long) Math.ceil(elapsedSeconds * batch.open() / finished));
    }
}
