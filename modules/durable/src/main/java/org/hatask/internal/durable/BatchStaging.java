package org.hatask.internal.durable;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.hatask.BatchState;
import org.hatask.HaException;
import org.hatask.HaTasks;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.model.BatchIds;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.execute.Children;
import org.hatask.spi.StoreUnavailableException;
import org.jspecify.annotations.Nullable;

/**
 * Collects the children that one attempt or one call of {@link HaTasks#batch} submits, and stores them in chunks. No chunk becomes
 * tasks before the parent has succeeded. The chunks are written outside the application's transaction, and a rollback empties them.
 *
 * <p>Each write also changes the {@link Batch}, which names the attempt that may write. An attempt that was superseded therefore cannot
 * overwrite the chunks of its successor. The object's monitor guards all state.
 */
final class BatchStaging implements Children {

    private static final int CHUNK_CHILDREN = 500;
    private static final int CHUNK_CHARACTERS = 250_000;
    private static final Duration OUTAGE_PAUSE = Duration.ofMillis(200);

    /**
     * The children that were staged before a checkpoint. The position is the first line of the stored checkpoint, so both are written
     * atomically. The next attempt keeps these children, and replaces all later ones.
     */
    record Position(String batch, Batch.Size size) {

        static Optional<Position> of(@Nullable String checkpoint) {
            String line =
                    checkpoint == null ? "" : RecordedCall.parse(checkpoint).context();
            return line.isEmpty()
                    ? Optional.empty()
                    : Optional.of(TaskJson.read(line, Position.class)
                            .orElseThrow(
                                    () -> new HaException("The stored checkpoint is corrupt. Submit the task again.")));
        }
    }

    /** The submissions of a transaction between two savepoints, which are kept or dropped together. */
    private static final class Segment {

        /** The number of children in each chunk that a rollback must empty. */
        final Map<Integer, Integer> chunks = new HashMap<>();
    }

    /** @param segment null if no transaction can drop the child */
    private record Pending(String json, @Nullable Segment segment) {}

    private final TaskStore store;
    private final String id;
    private final Batch.Parent parent;
    private final @Nullable StagedTask then;
    private final BooleanSupplier isStopped;
    private final Consumer<BatchStaging> onClosed;
    private final List<Pending> pending = new ArrayList<>();
    private final Map<Integer, String> unwrittenChunks = new HashMap<>();
    private int pendingCharacters;
    private int indexes;
    private int chunks;
    private int childrenInChunks;
    private int longestCall;

    /** The number of chunks that a checkpoint covers, which no rollback empties. */
    private int permanentChunks;

    private boolean isStored;
    private boolean hasUnknownTransaction;
    private volatile boolean isClosed;

    /**
     * @param then null to keep the {@code then} task of an earlier attempt
     * @param isStopped returns whether a write should fail during a store outage, instead of waiting
     */
    BatchStaging(
            TaskStore store,
            Position start,
            Batch.Parent parent,
            @Nullable StagedTask then,
            BooleanSupplier isStopped,
            Consumer<BatchStaging> onClosed) {
        this.store = store;
        this.id = start.batch();
        this.parent = parent;
        this.then = then;
        this.isStopped = isStopped;
        this.onClosed = onClosed;
        indexes = start.size().indexes();
        chunks = start.size().chunks();
        childrenInChunks = start.size().children();
        isStored = chunks > 0 || then == null;
    }

    String id() {
        return id;
    }

    Batch.Parent parent() {
        return parent;
    }

    /**
     * Adds children. Either all are added or none.
     *
     * @param children creates the record of each child from its id
     */
    synchronized List<TaskRecord> add(List<Function<String, TaskRecord>> children) {
        if (isClosed) {
            throw new IllegalStateException("No task is submitted, because the parent of batch " + id
                    + " has already finished. Let the parent wait for all threads that submit its children.");
        }
        List<TaskRecord> records = IntStream.range(0, children.size())
                .mapToObj(i -> children.get(i).apply(BatchIds.child(id, indexes + i)))
                .toList();
        if (pending.size() >= CHUNK_CHILDREN || pendingCharacters >= CHUNK_CHARACTERS || !unwrittenChunks.isEmpty()) {
            flush(false);
        }
        Segment segment =
                Transaction.isOpen() ? Transaction.sinceLastSavepoint(this, Segment.class, this::newSegment) : null;
        for (TaskRecord child : records) {
            String json = TaskJson.toJson(StagedTask.child(indexes++, child));
            pending.add(new Pending(json, segment));
            pendingCharacters += json.length();
            longestCall = Math.max(longestCall, child.arguments().length());
        }
        return records;
    }

    private Segment newSegment() {
        Segment segment = new Segment();
        Transaction.onCompletion(completion -> complete(segment, completion));
        return segment;
    }

    private synchronized void complete(Segment segment, Transaction.Completion completion) {
        if (completion == Transaction.Completion.ROLLED_BACK) {
            pending.removeIf(child -> child.segment() == segment);
            segment.chunks.forEach((number, children) -> {
                if (number >= permanentChunks) {
                    unwrittenChunks.put(number, "[]");
                    childrenInChunks -= children;
                }
            });
        } else {
            pending.replaceAll(child -> child.segment() == segment ? new Pending(child.json(), null) : child);
            hasUnknownTransaction |= completion == Transaction.Completion.UNKNOWN;
        }
    }

    /** Stores all children so far, even those of an open transaction, and returns the text to store as the checkpoint. */
    synchronized String withPosition(String checkpoint) {
        // An interrupted task may save one last checkpoint.
        boolean interrupted = Thread.interrupted();
        try {
            flush(false);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
        permanentChunks = chunks;
        return new RecordedCall(TaskJson.toJson(new Position(id, size())), checkpoint).text();
    }

    /** The success of a direct call is stored nowhere else, so this write also starts the release. */
    @Override
    public synchronized void seal() {
        isClosed = true;
        flush(parent.taskId() == null && parent.name() != null);
    }

    @Override
    public void close() {
        isClosed = true;
        onClosed.accept(this);
    }

    private Batch.Size size() {
        return new Batch.Size(indexes, chunks, childrenInChunks);
    }

    private void flush(boolean releases) {
        if (hasUnknownTransaction) {
            throw new HaException(
                    "Batch " + id + " is not stored, because a transaction with unknown outcome has submitted children."
                            + " Check whether the transaction committed, and run the parent again.");
        }
        Map<@Nullable Segment, List<String>> bySegment = new LinkedHashMap<>();
        bySegment.put(null, new ArrayList<>());
        pending.forEach(child -> bySegment
                .computeIfAbsent(child.segment(), any -> new ArrayList<>())
                .add(child.json()));
        bySegment.forEach(this::cutIntoChunks);
        pending.clear();
        pendingCharacters = 0;
        boolean written;
        do {
            written = tryWrite(releases);
        } while (!written);
        unwrittenChunks.clear();
    }

    private void cutIntoChunks(@Nullable Segment segment, List<String> children) {
        int from = 0;
        int characters = 0;
        for (int to = 1; to <= children.size(); to++) {
            characters += children.get(to - 1).length();
            if (to == children.size() || to - from == CHUNK_CHILDREN || characters >= CHUNK_CHARACTERS) {
                if (segment != null) {
                    segment.chunks.put(chunks, to - from);
                }
                unwrittenChunks.put(chunks++, "[" + String.join(",", children.subList(from, to)) + "]");
                childrenInChunks += to - from;
                from = to;
                characters = 0;
            }
        }
    }

    /** Returns false if the write must be repeated. A repetition is harmless, even if the earlier write has taken effect. */
    private boolean tryWrite(boolean releases) {
        try {
            return write(releases);
        } catch (StoreUnavailableException e) {
            if (isStopped.getAsBoolean() || Thread.currentThread().isInterrupted()) {
                throw e;
            }
            LockSupport.parkNanos(OUTAGE_PAUSE.toNanos());
            return false;
        }
    }

    private boolean write(boolean releases) {
        Instant now = store.now();
        Batch batch = Batch.find(store, id).orElse(isStored ? null : Batch.create(id, now));
        if (batch == null || batch.sweep == Batch.Sweep.DELETE) {
            throw new TaskStoreException(
                    "Batch " + id
                            + " was deleted or cannot be read, so its children are lost. Submit the parent again.",
                    null);
        }
        if (!batch.isUnreleased() && parent.taskId() == null) {
            return true; // Another attempt of this direct call has already released its children.
        }
        if (batch.stored.version() > 0 && (!batch.isUnreleased() || batch.parent.attempt() > parent.attempt())) {
            throw new TaskStoreException(
                    "The children of batch " + id
                            + " are not stored, because this attempt was superseded. Stop the attempt.",
                    null);
        }
        batch.parent = parent;
        batch.then = then == null ? batch.then : then;
        batch.size = size();
        batch.chunksWritten = Math.max(batch.chunksWritten, chunks);
        batch.longestCall = Math.max(batch.longestCall, longestCall);
        batch.changedAt = now;
        batch.moveTo(releases ? BatchState.RELEASING : BatchState.STAGING, now);
        batch.writes = batch.writes.withChunks(unwrittenChunks);
        boolean written = batch.write(store, now.plus(BatchSteps.MIN_CHECK_INTERVAL));
        isStored = true; // Also after a conflict, which shows that the batch exists.
        return written;
    }
}
