package org.hatask.internal.durable.batch;

import java.time.Instant;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.hatask.HaException;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.model.BatchMember;
import org.hatask.internal.durable.model.Checkpoint;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.TaskStoreOutage;
import org.hatask.internal.durable.transaction.Transaction;
import org.hatask.internal.durable.transaction.TransactionScope;
import org.hatask.internal.execute.Children;
import org.hatask.internal.execute.LostChildrenException;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Stores the children that one attempt or one call of {@link org.hatask.HaTasks#batch} submits. The lock guards all state.
 *
 * <p>A transaction on the store's data source inserts its children itself, and never touches the row of the batch. All other children are
 * buffered, and written together with that row. The row names the attempt that may write, which rejects a superseded attempt.
 */
public final class BatchStaging implements Children {

    private static final int BUFFER_CHILDREN = 500;
    private static final int BUFFER_CHARACTERS = 250_000;

    private enum Phase {
        OPEN,
        /** The success of the parent waits for the commit of its transaction. */
        SEALED,
        /** That transaction has committed, so its callbacks submit ordinary tasks. */
        COMMITTED,
        /** Another attempt of this direct call has already released its children. */
        REPEATED,
        CLOSED
    }

    /** The children of a transaction between two savepoints. Each bit stands for one index, counted from {@code first}. */
    private record Segment(int first, BitSet indexes) {}

    private final TaskStore tasks;
    private final BatchStore store;
    private final String id;
    private final Batch.Parent parent;
    private final @Nullable TaskRecord then;
    private final Runnable guardTransaction;
    private final BooleanSupplier isStopped;
    private final Consumer<BatchStaging> onClosed;
    private final ReentrantLock lock = new ReentrantLock();
    private final Map<String, TaskRecord> buffer = new ConcurrentHashMap<>();
    private int bufferedCharacters;
    private int nextIndex;
    private int total;
    private boolean isStored;
    private boolean mayHaveWrittenBuffer;

    /** The index after the last child that a checkpoint covers. */
    private int covered;

    /** Whether the stored children may differ from what their transactions have decided. */
    private boolean isInDoubt;

    private volatile Phase phase = Phase.OPEN;

    /** Whether other threads may have submitted tasks that were meant as children. */
    private volatile boolean hasLostChildren;

    /** Whether a thread that the parent has started has submitted a task outside the batch. That thread may outlive this object. */
    final AtomicBoolean hasStrayTask = new AtomicBoolean();

    /**
     * @param then the staged {@code then} task; null to keep that of an earlier attempt
     * @param guardTransaction lets the current transaction commit only while the attempt holds its claim
     * @param isStopped returns whether a write should fail during a store outage, instead of waiting
     */
    BatchStaging(
            TaskStore tasks,
            BatchStore store,
            String id,
            Batch.Parent parent,
            @Nullable TaskRecord then,
            Runnable guardTransaction,
            BooleanSupplier isStopped,
            Consumer<BatchStaging> onClosed) {
        this.tasks = tasks;
        this.store = store;
        this.id = id;
        this.parent = parent;
        this.then = then;
        this.guardTransaction = guardTransaction;
        this.isStopped = isStopped;
        this.onClosed = onClosed;
    }

    String id() {
        return id;
    }

    boolean isBuffered(String taskId) {
        return buffer.containsKey(taskId);
    }

    /** Returns whether a submission of the current thread belongs to the batch. */
    boolean collects() {
        return phase != Phase.COMMITTED && !(phase == Phase.REPEATED && Transaction.isWriting());
    }

    /** Creates the batch, or takes it over and deletes the provisional children that the checkpoint does not cover. */
    void open(Checkpoint checkpoint) {
        lock.lock();
        try {
            covered = checkpoint.children();
            nextIndex = covered;
            Batch opened = write(batch -> {
                if (then != null) {
                    if (batch.version > 0) {
                        batch.deletedStagedTasks.add(batch.thenId);
                    }
                    batch.thenId = then.id();
                    batch.thenTask = then.task();
                    batch.newTasks.addAll(parent.isStored() ? List.of(then) : List.of());
                }
            });
            if (opened.version > 0 && phase == Phase.OPEN) {
                forEachPage(0, page -> {
                    List<String> dropped =
                            Member.ids(page, child -> child.provisional() && !checkpoint.covers(child.index()));
                    total += page.size() - dropped.size();
                    nextIndex = Math.max(nextIndex, page.get(page.size() - 1).index() + 1);
                    write(batch -> batch.deletedStagedTasks.addAll(dropped));
                });
            }
        } finally {
            lock.unlock();
        }
    }

    /** Adds new tasks as children. Either all are added or none. */
    public List<TaskRecord> add(List<TaskRecord> submitted) {
        if (ParallelStreams.isInside()) {
            hasLostChildren = true;
        }
        requireAllChildren();
        lock.lock();
        try {
            boolean joins = tasks.joinsTransaction();
            if (phase == Phase.CLOSED || phase == Phase.COMMITTED || (phase == Phase.SEALED && !joins)) {
                throw new IllegalStateException("No task is submitted, because the parent of batch " + id
                        + " has already finished. Let the parent wait for all threads that submit its children.");
            }
            int first = nextIndex;
            List<TaskRecord> children = submitted.stream()
                    .map(task -> staged(task, nextIndex++, !joins))
                    .toList();
            if (joins) {
                guardTransaction.run();
                tasks.submit(children);
            } else {
                if (buffer.size() >= BUFFER_CHILDREN || bufferedCharacters >= BUFFER_CHARACTERS) {
                    write(batch -> {});
                }
                for (TaskRecord child : children) {
                    buffer.put(child.id(), child);
                    bufferedCharacters +=
                            child.arguments().length() + child.context().length();
                }
            }
            total += children.size();
            if (Transaction.isOpen()) {
                Segment segment =
                        TransactionScope.sinceLastSavepoint(this, Segment.class, () -> newSegment(first, joins));
                segment.indexes().set(first - segment.first(), nextIndex - segment.first());
            }
            return children;
        } finally {
            lock.unlock();
        }
    }

    private void requireAllChildren() {
        if (hasLostChildren) {
            throw new LostChildrenException(
                    "Batch " + id
                            + " has failed, because its tasks are submitted in a parallel stream. The tasks of the stream's other"
                            + " threads are no children of the batch, and some of them may have started.",
                    "Submit the tasks in a sequential stream, or with HaTasks.submitAll.");
        }
    }

    private TaskRecord staged(TaskRecord task, @Nullable Integer index, boolean provisional) {
        return task.edit(draft -> {
            draft.state = TaskState.STAGED;
            draft.batch = new BatchMember(id, index, provisional);
        });
    }

    private Segment newSegment(int first, boolean joins) {
        Segment segment = new Segment(first, new BitSet());
        boolean isWriting = Transaction.isWriting();
        Transaction.onCompletion(completion -> {
            lock.lock();
            try {
                boolean committed = completion == Transaction.Completion.COMMITTED;
                if (joins) {
                    // After an unknown outcome the total may be too low, which the count of the rows corrects.
                    total -= committed ? 0 : segment.indexes().cardinality();
                } else if (completion == Transaction.Completion.UNKNOWN) {
                    isInDoubt = true;
                } else if (!committed || isWriting) {
                    followTransaction(segment, committed);
                }
            } finally {
                lock.unlock();
            }
        });
        return segment;
    }

    /** Keeps or deletes the children of a transaction that the store could not join. A checkpoint has already decided for its children. */
    private void followTransaction(Segment segment, boolean committed) {
        try {
            write(batch -> {});
            forEachPage(committed ? segment.first() : Math.max(segment.first(), covered), page -> {
                List<String> ids = Member.ids(page, child -> segment.indexes().get(child.index() - segment.first()));
                for (TaskRecord child : committed ? BatchSweeps.load(tasks, ids) : List.<TaskRecord>of()) {
                    buffer.put(
                            child.id(),
                            staged(child, Objects.requireNonNull(child.batch()).index(), false));
                }
                total -= committed ? 0 : ids.size();
                write(batch -> batch.deletedStagedTasks.addAll(ids));
            });
        } catch (RuntimeException e) {
            isInDoubt = true;
            LoggerFactory.getLogger(BatchStaging.class)
                    .error(
                            "The outcome of a transaction could not be stored in batch {}. Its children may not run. Check their work",
                            id,
                            e);
            throw e;
        }
    }

    private void forEachPage(int fromIndex, Consumer<List<Member>> action) {
        for (int next = fromIndex; ; ) {
            int from = next;
            List<Member> page = TaskStoreOutage.outlast(
                    () -> store.loadable(store.children(id, from, BatchSweeps.PAGE)), isStopped);
            if (page.isEmpty()) {
                return;
            }
            action.accept(page);
            next = page.get(page.size() - 1).index() + 1;
        }
    }

    @Override
    public int flush() {
        lock.lock();
        try {
            // An interrupted task may save one last checkpoint.
            boolean interrupted = Thread.interrupted();
            try {
                write(batch -> {});
            } finally {
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
            }
            // The checkpoint of a writing transaction is rolled back together with the children.
            covered = Transaction.isWriting() ? covered : nextIndex;
            return nextIndex;
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void seal() {
        // The parent may have caught the exception.
        requireAllChildren();
        lock.lock();
        try {
            if (total == 0 && hasStrayTask.get()) {
                throw new LostChildrenException(
                        "Batch " + id + " has failed, because it has no child, but a thread that its parent has started"
                                + " submitted durable tasks. Those tasks are no children, and have started outside the batch.",
                        "Let the threads only call HaTasks.prepare, and pass the results to HaTasks.submitAll on the"
                                + " parent's thread.");
            }
            List<TaskRecord> success =
                    parent.isStored() || phase == Phase.REPEATED ? List.of() : List.of(Objects.requireNonNull(then));
            if (!Transaction.isOpen() && !tasks.joinsTransaction()) {
                success.forEach(task -> buffer.put(task.id(), task));
                write(batch -> batch.moveTo(parent.isStored() ? batch.state : Batch.State.RELEASING, batch.changedAt));
                phase = Phase.CLOSED;
                return;
            }
            write(batch -> {});
            if (tasks.joinsTransaction()) {
                tasks.submit(success);
            } else {
                Transaction.writeAfterCommit(
                        "the submission of batch " + id, () -> storeUnlessInDoubt(success), reason -> {});
            }
            phase = Phase.SEALED;
            Transaction.onCompletion(completion -> {
                if (phase == Phase.SEALED) {
                    phase = completion == Transaction.Completion.ROLLED_BACK ? Phase.OPEN : Phase.COMMITTED;
                }
            });
        } finally {
            lock.unlock();
        }
    }

    private void storeUnlessInDoubt(List<TaskRecord> success) {
        lock.lock();
        try {
            success.forEach(task -> buffer.put(task.id(), task));
            write(batch -> {});
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void close() {
        phase = Phase.CLOSED;
        Transaction.onCompletion(completion -> onClosed.accept(this));
    }

    /** Stores the buffer together with a change of the batch, and returns the batch with its former version. */
    private Batch write(Consumer<Batch> change) {
        if (isInDoubt) {
            throw new HaException(
                    "Batch " + id + " is not stored, because a transaction with unknown outcome has submitted children."
                            + " Check whether the transaction committed, and run the parent again.");
        }
        Optional<Batch> written = Optional.empty();
        while (written.isEmpty()) {
            written = TaskStoreOutage.outlast(() -> tryWrite(change), isStopped);
        }
        buffer.clear();
        bufferedCharacters = 0;
        return written.get();
    }

    private Optional<Batch> tryWrite(Consumer<Batch> change) {
        Instant now = tasks.now();
        Batch batch = store.find(id).orElse(nextIndex == 0 && !isStored ? new Batch(id, now) : null);
        if (batch == null || batch.quarantined || batch.sweep == Batch.Sweep.DELETE) {
            throw new TaskStoreException(
                    "Batch " + id
                            + " was deleted or cannot be read, so its children are lost. Submit the parent again.",
                    null);
        }
        if (!batch.isUnreleased() && !parent.isStored()) {
            phase = Phase.REPEATED;
            return Optional.of(batch);
        }
        if (!batch.isUnreleased() || batch.parent.attempt() > parent.attempt()) {
            throw new TaskStoreException(
                    "The children of batch " + id
                            + " are not stored, because this attempt was superseded or the batch was cancelled. Stop the attempt.",
                    null);
        }
        batch.moveTo(Batch.State.STAGING, now);
        batch.parent = parent;
        batch.total = total;
        batch.changedAt = now;
        batch.checkAt = now.plus(Batch.MIN_CHECK_INTERVAL);
        batch.deletedStagedTasks.addAll(mayHaveWrittenBuffer ? buffer.keySet() : Set.of());
        batch.newTasks.addAll(buffer.values());
        change.accept(batch);
        mayHaveWrittenBuffer = true;
        boolean written = store.write(batch);
        mayHaveWrittenBuffer = !written;
        isStored = true; // Also after a conflict, which shows that the batch exists.
        return written ? Optional.of(batch) : Optional.empty();
    }
}
