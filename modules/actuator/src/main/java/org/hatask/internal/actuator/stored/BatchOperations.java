package org.hatask.internal.actuator.stored;

import static org.hatask.internal.actuator.stored.StoreRequests.invalid;
import static org.hatask.internal.actuator.stored.StoreRequests.orConflict;
import static org.hatask.internal.actuator.stored.StoreRequests.pageSize;
import static org.hatask.internal.actuator.stored.StoreRequests.position;
import static org.hatask.internal.actuator.stored.StoreRequests.read;
import static org.hatask.internal.actuator.stored.StoreRequests.requireRunning;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.hatask.BatchState;
import org.hatask.BatchStatus;
import org.hatask.internal.actuator.stored.StoreRequests.RequestException;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.TaskReads;
import org.hatask.internal.durable.admin.TaskFilter;
import org.hatask.internal.durable.admin.TaskPage;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.jspecify.annotations.Nullable;

/** Implements the section {@code batches} of {@code HaEndpoint}. Thread-safe. */
public record BatchOperations(TaskManager manager, boolean showsValues) {

    private static final int MAX_INNER_BATCHES = 200;

    private static final Comparator<BatchStatus> FAILURES_FIRST = Comparator.comparing(
                    (BatchStatus batch) -> batch.state() != BatchState.FAILED && batch.failed() == 0)
            .thenComparing(BatchStatus::createdAt)
            .thenComparing(BatchStatus::id);

    /**
     * One page of batches, newest first.
     *
     * @param next the value of {@code after} for the next page; null on the last page. With the filter for failed children, a page may be
     *     short or empty and still have a next one, because one request examines at most {@value TaskQuery#MAX} batches
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record BatchPage(
            List<BatchReport> batches, @Nullable String next) {}

    /**
     * One batch.
     *
     * @param allowsDelete whether the command {@code delete} applies to the batch
     * @param failures one page of the batch's children and {@code then} tasks, among {@value TaskPage#MAX_EXAMINED} of the cluster's
     *     failed and parked tasks. A child whose own batch has failed counts as failed, but is not among these tasks
     * @param innerBatches the batches of the children and of the {@code then} task, and deeper batches that are unfinished or have
     *     unresolved failures. Those with failures come first
     * @param hasMoreInnerBatches whether the list has reached its maximum size, and so may be incomplete
     * @param next the value of {@code after} for the next page; null on the last page
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record BatchDetail(
            BatchReport batch,
            boolean allowsDelete,
            List<DurableTaskInfo> failures,
            List<BatchReport> innerBatches,
            boolean hasMoreInnerBatches,
            @Nullable String next) {}

    /**
     * The response to an operator command.
     *
     * @param batch the batch after the command
     */
    public record BatchResponse(String message, BatchReport batch) {}

    /** Returns a {@link BatchPage}. */
    public @Nullable Object overview(
            @Nullable String state, @Nullable String children, @Nullable String after, @Nullable String limit) {
        if (children != null && !children.equalsIgnoreCase("failed")) {
            throw invalid("'children' must be failed. Leave the parameter out to select all batches.");
        }
        boolean onlyWithFailures = children != null;
        int atMost = pageSize(limit);
        Set<BatchState> states = StoreRequests.states(BatchState.class, state);
        TaskQuery.Position position = position(after);
        return read(
                manager,
                List.of("batches", states, onlyWithFailures, String.valueOf(position), atMost),
                () -> page(states, onlyWithFailures, position, atMost));
    }

    private BatchPage page(
            Set<BatchState> states, boolean onlyWithFailures, TaskQuery.@Nullable Position after, int atMost) {
        // No index has the number of failed children, so the node filters a bounded list.
        int maxExamined = onlyWithFailures ? TaskQuery.MAX : atMost;
        List<BatchStatus> listed = manager.batches().list(states, after, maxExamined);
        List<BatchStatus> found = listed.stream()
                .filter(batch -> !onlyWithFailures || batch.failed() > 0)
                .limit(atMost)
                .toList();
        String next = found.size() == atMost
                ? positionOfLast(found)
                : listed.size() == maxExamined ? positionOfLast(listed) : null;
        return new BatchPage(found.stream().map(BatchOperations::report).toList(), next);
    }

    private static String positionOfLast(List<BatchStatus> batches) {
        BatchStatus last = batches.get(batches.size() - 1);
        return new TaskQuery.Position(last.createdAt(), last.id()).toString();
    }

    /** Returns a {@link BatchDetail}, or null if the batch does not exist. */
    public @Nullable Object detail(String id, @Nullable String after) {
        TaskQuery.Position position = position(after);
        return read(
                manager,
                List.of("batch", id, String.valueOf(position)),
                () -> manager.batches()
                        .find(id)
                        .map(batch -> detail(batch, position))
                        .orElse(null));
    }

    private BatchDetail detail(BatchStatus batch, TaskQuery.@Nullable Position after) {
        // Searching the failed tasks instead of the children bounds the cost for a batch of any size.
        TaskReads reads = manager.reads();
        // A child is submitted when its batch releases it, so the search ends at the older tasks.
        Instant start = batch.createdAt().minus(FilterParameters.CLOCK_TOLERANCE);
        TaskPage page = TaskPage.find(
                query -> reads.list(query).stream()
                        .takeWhile(task -> task.submittedAt().isAfter(start))
                        .toList(),
                new TaskFilter(null, FilterParameters.FAILED, null, null, false, null, null),
                task -> task.batch() != null && task.batch().batchId().equals(batch.id()),
                after == null ? endOf(batch) : after,
                StoreRequests.DEFAULT_PAGE_SIZE);
        List<TaskRecord> failures = page.tasks();
        List<BatchStatus> inner = manager.batches().findInner(batch.id(), MAX_INNER_BATCHES);
        return new BatchDetail(
                report(batch),
                manager.batches().explainNotDeletable(batch.id()).isEmpty(),
                DurableTaskInfo.listOf(
                        showsValues ? reads.newLoader().loadOrKeepSummaries(failures) : failures, reads, showsValues),
                inner.stream()
                        .sorted(FAILURES_FIRST)
                        .map(BatchOperations::report)
                        .toList(),
                inner.size() == MAX_INNER_BATCHES,
                Objects.toString(page.next(), null));
    }

    /** Returns the position that skips the tasks that were submitted after the batch had finished; null for an unfinished batch. */
    private static TaskQuery.@Nullable Position endOf(BatchStatus batch) {
        Instant end = batch.endedAt();
        return end == null ? null : new TaskQuery.Position(end.plus(FilterParameters.CLOCK_TOLERANCE), batch.id());
    }

    public BatchResponse command(@Nullable String action, @Nullable String id) {
        requireRunning(manager);
        String verb = StoreRequests.verb(action);
        String message = switch (verb) {
            case "cancel" -> "The unfinished tasks of the batch are being cancelled.";
            case "retry" -> "The failed tasks of the batch are being queued for retry.";
            case "delete" -> "The batch and its tasks are being deleted.";
            default -> throw invalid("'action' must be one of cancel, retry, delete.");
        };
        if (id == null || id.isBlank()) {
            throw invalid("'id' must be the id of the batch to " + verb + ".");
        }
        BatchStatus changed = orConflict(() -> switch (verb) {
                    case "cancel" -> manager.batches().cancel(id.strip());
                    case "retry" -> manager.batches().retryFailed(id.strip());
                    default -> manager.batches().delete(id.strip());
                })
                .orElseThrow(() -> new RequestException(404, "There is no batch with this id."));
        return new BatchResponse(message, report(changed));
    }

    private static BatchReport report(BatchStatus batch) {
        return BatchReport.of(batch, Instant.now());
    }
}
