package org.hatask.internal.actuator;

import static org.hatask.internal.actuator.DurableTaskOperations.errorResponse;
import static org.hatask.internal.actuator.DurableTaskOperations.mapStoreErrors;
import static org.hatask.internal.actuator.DurableTaskOperations.position;
import static org.hatask.internal.actuator.DurableTaskOperations.response;
import static org.hatask.internal.actuator.DurableTaskOperations.sanitize;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.hatask.BatchState;
import org.hatask.BatchStatus;
import org.hatask.TaskState;
import org.hatask.internal.actuator.DurableTaskOperations.DurableTaskInfo;
import org.hatask.internal.durable.TaskManager;
import org.hatask.spi.BatchIds;
import org.hatask.spi.TaskQuery;
import org.hatask.spi.TaskRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;

/** Implements the section {@code batches} of {@link HaEndpoint}. Thread-safe. */
public final class BatchOperations {

    private static final Logger log = LoggerFactory.getLogger(BatchOperations.class);

    /**
     * One page of batches, newest first.
     *
     * @param next the value of {@code after} for the next page; null on the last page
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record BatchPage(
            List<BatchReport> batches, @Nullable String next) {}

    /**
     * One batch.
     *
     * @param failures the batch's children and {@code then} tasks among one page of the cluster's failed and parked tasks
     * @param next the value of {@code after} for the next page; null on the last page
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record BatchDetail(
            BatchReport batch,
            List<DurableTaskInfo> failures,
            @Nullable String next) {}

    /**
     * The response to an operator command.
     *
     * @param batch the batch after the command
     */
    public record BatchResponse(String message, BatchReport batch) {}

    private final TaskManager manager;
    private final DurableTaskOperations tasks;

    BatchOperations(TaskManager manager, DurableTaskOperations tasks) {
        this.manager = manager;
        this.tasks = tasks;
    }

    /** Returns a {@link BatchPage} or an error response. The parameters are those of {@link DurableTaskOperations#overview}. */
    @Nullable
    Object overview(@Nullable String state, @Nullable String after, @Nullable Integer limit) {
        if (!manager.isRunning()) {
            return errorResponse(404, manager.notRunningReason());
        }
        int atMost = limit == null ? DurableTaskOperations.DEFAULT_PAGE_SIZE : limit;
        if (atMost < 1 || atMost > TaskQuery.MAX) {
            return errorResponse(400, "'limit' must be from 1 to " + TaskQuery.MAX + ".");
        }
        Set<BatchState> states;
        TaskQuery.Position position;
        try {
            states = DurableTaskOperations.states(BatchState.class, state);
            position = position(after);
        } catch (IllegalArgumentException e) {
            return errorResponse(400, String.valueOf(e.getMessage()));
        }
        return tasks.read(List.of("batches", states, String.valueOf(position), atMost), () -> {
            List<BatchStatus> page = manager.batches().list(states, position, atMost);
            BatchStatus last = page.size() < atMost ? null : page.get(page.size() - 1);
            return new BatchPage(
                    page.stream().map(BatchOperations::report).toList(),
                    last == null ? null : new TaskQuery.Position(last.createdAt(), last.id()).toString());
        });
    }

    /** Returns a {@link BatchDetail}, an error response, or null if the batch does not exist. */
    @Nullable
    Object detail(String id, @Nullable String after) {
        if (!manager.isRunning()) {
            return errorResponse(404, manager.notRunningReason());
        }
        // Searching the failed tasks instead of the children bounds the cost for a batch of any size.
        TaskQuery failed;
        try {
            failed = new TaskQuery(null, Set.of(TaskState.FAILED, TaskState.PARKED), position(after), TaskQuery.MAX);
        } catch (IllegalArgumentException e) {
            return errorResponse(400, String.valueOf(e.getMessage()));
        }
        return tasks.read(List.of("batch", id, failed), () -> manager.batches()
                .find(id)
                .map(batch -> detail(batch, failed))
                .orElse(null));
    }

    private BatchDetail detail(BatchStatus batch, TaskQuery failed) {
        List<TaskRecord> page = manager.list(failed);
        return new BatchDetail(
                report(batch),
                page.stream()
                        .filter(task -> BatchIds.batchOf(task.id()).equals(Optional.of(batch.id())))
                        .map(tasks::toInfo)
                        .toList(),
                DurableTaskOperations.next(failed, page));
    }

    /** Executes an operator command. The status codes are those of {@link DurableTaskOperations#command}. */
    WebEndpointResponse<Object> command(String by, @Nullable String action, @Nullable String id) {
        if (!manager.isRunning()) {
            return errorResponse(404, manager.notRunningReason());
        }
        String verb = action == null ? "" : action.toLowerCase(Locale.ROOT);
        if (!verb.equals("cancel") && !verb.equals("retry")) {
            return errorResponse(400, "'action' must be one of cancel, retry.");
        }
        return id == null || id.isBlank()
                ? errorResponse(400, "'id' must be the id of the batch to " + verb + ".")
                : response(mapStoreErrors(() -> cancelOrRetry(by, verb, id.strip())));
    }

    private Object cancelOrRetry(String by, String verb, String id) {
        boolean cancels = verb.equals("cancel");
        Optional<BatchStatus> changed;
        try {
            changed = cancels ? manager.batches().cancel(id) : manager.batches().retryFailed(id);
        } catch (IllegalStateException e) {
            return errorResponse(409, String.valueOf(e.getMessage()));
        }
        if (changed.isEmpty()) {
            return errorResponse(404, "There is no batch with this id.");
        }
        log.info("Batch {}: {} requested by {}", sanitize(id), verb, sanitize(by));
        return new BatchResponse(
                cancels
                        ? "The unfinished tasks of the batch are being cancelled."
                        : "The failed tasks of the batch are being queued for retry.",
                report(changed.get()));
    }

    private static BatchReport report(BatchStatus batch) {
        return BatchReport.of(batch, Instant.now());
    }
}
