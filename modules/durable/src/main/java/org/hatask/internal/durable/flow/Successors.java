package org.hatask.internal.durable.flow;

import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.worker.ClaimedTask;
import org.hatask.internal.durable.worker.TaskFeature;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps older arguments from running after {@code replaceWaiting()}. A task that is submitted this way takes over the idempotency key of
 * its predecessor, and a task that has lost its idempotency key starts no further attempt. Stateless.
 */
public record Successors(TaskStore store) implements TaskFeature {

    private static final Logger log = LoggerFactory.getLogger(Successors.class);

    @Override
    public Optional<UnaryOperator<TaskRecord>> beforeAttempt(ClaimedTask claimed) {
        if (isReplaced(claimed.record())) {
            return Optional.of(record -> Transitions.skipRun(record, store.now()));
        }
        cancelPredecessor(claimed.record());
        return Optional.empty();
    }

    /** Returns whether a claimed task must be cancelled instead of started. */
    boolean isReplaced(TaskRecord task) {
        String idempotencyKey = task.idempotencyKey();
        // A task keeps its idempotency key while it waits, so the usual first claim needs no query.
        // A retry changes the due time.
        boolean hasOnlyWaited = task.claimNo() == 1 && task.dueAt().equals(task.submittedAt());
        if (idempotencyKey == null
                || hasOnlyWaited
                || store.find(task.task(), idempotencyKey)
                        .filter(owner -> owner.id().equals(task.id()))
                        .isPresent()) {
            return false;
        }
        log.info("Task {} is cancelled, because replaceWaiting() has submitted newer arguments", task);
        return true;
    }

    /** Cancels a predecessor that waits for a retry, so that its future need not wait until then. */
    private void cancelPredecessor(TaskRecord task) {
        String id = task.flow().predecessor();
        if (id != null) {
            store.change(
                    List.of(id),
                    earlier -> earlier.isWaiting() ? Transitions.supersede(earlier, store.now()) : earlier);
        }
    }
}
