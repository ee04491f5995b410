package org.hatask.internal.durable;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.BatchState;
import org.hatask.BatchStatus;
import org.hatask.internal.durable.model.TaskQuery;
import org.jspecify.annotations.Nullable;

/**
 * Finds some batches whose steps fail, for the status. Each refresh reads the next page of the unfinished and the failed batches, so that its cost
 * does not depend on their number. One thread refreshes at a time; any thread may read the result.
 */
final class StuckBatchMonitor {

    private static final int PAGE = 100;
    private static final int MAX_REPORTED = 3;

    /** A batch with a corrupt record is FAILED. */
    private static final Set<BatchState> STATES = Stream.concat(
                    Batches.UNFINISHED.stream(), Stream.of(BatchState.FAILED))
            .collect(Collectors.toUnmodifiableSet());

    private final Batches batches;
    private TaskQuery.@Nullable Position position;
    private volatile List<BatchStatus> stuck = List.of();

    StuckBatchMonitor(Batches batches) {
        this.batches = batches;
    }

    List<BatchStatus> stuck() {
        return stuck;
    }

    void refresh() {
        List<BatchStatus> page = batches.list(STATES, position, PAGE);
        BatchStatus last = page.size() < PAGE ? null : page.get(PAGE - 1);
        position = last == null ? null : new TaskQuery.Position(last.createdAt(), last.id());
        stuck = Stream.concat(stuck.stream(), page.stream())
                .filter(batch -> batch.problem() != null)
                .map(BatchStatus::id)
                .distinct()
                .limit(MAX_REPORTED)
                .flatMap(id -> batches.find(id).stream())
                .filter(batch -> batch.problem() != null)
                .toList();
    }
}
