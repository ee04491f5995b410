package org.hatask.internal.durable;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import org.hatask.HaException;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.transaction.DeferredWrite;
import org.hatask.internal.durable.transaction.Transaction;
import org.hatask.internal.durable.transaction.Transaction.Completion;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the tasks of a transaction that the task store cannot join. Before the commit, each task gets a
 * {@linkplain Transitions#placeholder placeholder}. The task replaces its placeholder after the commit, and a rollback deletes the
 * placeholder. If this node does neither in time, any node parks the placeholder. The transaction owns the instance.
 */
final class DeferredSubmission implements DeferredWrite {

    private static final Logger log = LoggerFactory.getLogger(DeferredSubmission.class);

    /** A slower commit only raises a false alarm, which ends when the task replaces its parked placeholder. */
    private static final Duration TIME_TO_COMMIT = Duration.ofSeconds(30);

    /** The submissions of a transaction are written one after another. */
    private static final Duration TIME_PER_SUBMISSION = Duration.ofMillis(50);

    private static final Duration TIME_PER_TASK = Duration.ofMillis(2);

    /** Writes the tasks. */
    interface Write {
        void run(boolean hasPlaceholders);
    }

    private enum State {
        OPEN,
        PREPARED,
        COMPLETED
    }

    private final TaskStore store;
    private final String description;
    private final List<TaskRecord> newTasks;
    private final Write write;
    private final Consumer<RuntimeException> notStored;
    private State state = State.OPEN;

    /** @param newTasks the tasks without the known duplicates, which an operator's retry would run a second time */
    DeferredSubmission(
            TaskStore store,
            String description,
            List<TaskRecord> newTasks,
            Write write,
            Consumer<RuntimeException> notStored) {
        this.store = store;
        this.description = description;
        this.newTasks = newTasks;
        this.write = write;
        this.notStored = notStored;
    }

    @Override
    public void prepare(int writesInTransaction) {
        if (state != State.OPEN || newTasks.isEmpty()) {
            return;
        }
        Instant deadline = store.now()
                .plus(TIME_TO_COMMIT)
                .plus(TIME_PER_SUBMISSION.multipliedBy(writesInTransaction))
                .plus(TIME_PER_TASK.multipliedBy(newTasks.size()));
        store.submit(newTasks.stream()
                .map(task -> Transitions.placeholder(task, deadline))
                .toList());
        state = State.PREPARED;
    }

    @Override
    public void complete(Completion completion) {
        State before = state;
        state = State.COMPLETED;
        if (before == State.OPEN) {
            Transaction.writeIfCommitted(completion, description, () -> write.run(false), notStored);
        } else if (before == State.PREPARED) {
            switch (completion) {
                case COMMITTED -> replacePlaceholders();
                case ROLLED_BACK -> deletePlaceholders();
                case UNKNOWN -> {
                    String message = "Did not complete " + description + ", because the outcome of its transaction is"
                            + " unknown. The task will be parked. Retry it if the transaction has committed, and"
                            + " otherwise cancel it.";
                    log.error(message);
                    notStored.accept(new HaException(message));
                }
            }
        }
    }

    private void replacePlaceholders() {
        try {
            write.run(true);
        } catch (RuntimeException e) {
            log.error(
                    "Could not complete {} after its transaction committed. The application's own changes are committed,"
                            + " so do not repeat the transaction. Unless the task was stored after all, or refused as a"
                            + " duplicate, it will be parked. Retry it then.",
                    description,
                    e);
            notStored.accept(e);
            throw e;
        }
    }

    private void deletePlaceholders() {
        try {
            store.deletePlaceholders(newTasks.stream().map(TaskRecord::id).toList());
        } catch (RuntimeException e) {
            log.error(
                    "Could not undo {} after its transaction was rolled back. The task does not run, but may be parked."
                            + " Cancel it then.",
                    description,
                    e);
        }
        notStored.accept(Transaction.rollbackException(description));
    }
}
