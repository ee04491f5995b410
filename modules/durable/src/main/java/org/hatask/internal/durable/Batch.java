package org.hatask.internal.durable;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.BatchState;
import org.hatask.BatchStatus;
import org.hatask.HaTasks;
import org.hatask.internal.durable.model.BatchChange;
import org.hatask.internal.durable.model.BatchIds;
import org.hatask.internal.durable.model.BatchRecord;
import org.hatask.internal.durable.model.ScheduledRun;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;

/**
 * A mutable copy of a {@link BatchRecord}, which one thread reads, changes and {@linkplain #write writes}. The fields that are not
 * transient form the JSON in {@link BatchRecord#details}.
 *
 * <p>Each child has an <em>index</em>. A rolled-back submission leaves its index unused. The children are counted in <em>windows</em> of
 * {@value #WINDOW} indexes, so that no statement reads all children.
 */
@JsonAutoDetect(
        fieldVisibility = JsonAutoDetect.Visibility.ANY,
        getterVisibility = JsonAutoDetect.Visibility.NONE,
        isGetterVisibility = JsonAutoDetect.Visibility.NONE)
final class Batch {

    static final int WINDOW = 5000;

    /** Ends the id of a <em>commit marker</em>: a record that exists only if the transaction of {@link HaTasks#batch} has committed. */
    static final String MARKER = "-committed";

    /**
     * Describes the origin of a batch.
     *
     * @param name the name of the parent; null for {@link HaTasks#batch}
     * @param taskId the id of the parent's record; null if the parent is not stored
     * @param attempt the attempt that may stage children. A later attempt takes the batch over
     * @param incarnation the incarnation that executes this attempt
     * @param schedule identifies the schedule whose next run waits for this batch, or null
     */
    record Parent(
            @Nullable String name,
            @Nullable String taskId,
            int attempt,
            String incarnation,
            @Nullable String schedule,
            @Nullable Instant scheduledTime) {

        Parent withTimeOf(Parent outer) {
            return new Parent(name, taskId, attempt, incarnation, schedule, outer.scheduledTime);
        }
    }

    /** The numbers of used indexes, of chunks and of children. */
    record Size(int indexes, int chunks, int children) {}

    /**
     * @param settled whether all children had finished at the last count, and none was released or retried since
     * @param hasUnresolvedInner whether an inner batch was {@linkplain Batch#unresolved unresolved} at the last count
     */
    record Window(int total, int succeeded, int failed, int cancelled, boolean settled, boolean hasUnresolvedInner) {

        Window unsettled(int added) {
            return new Window(total + added, succeeded, failed, cancelled, false, hasUnresolvedInner);
        }

        boolean hasFinishedChildren() {
            return succeeded + failed + cancelled > 0;
        }

        boolean hasFailures() {
            return failed > 0 || hasUnresolvedInner;
        }
    }

    /** The work that visits all children of a batch page by page. */
    enum Sweep {
        CANCEL,
        RETRY,
        DELETE
    }

    @SuppressWarnings("NullAway.Init")
    transient BatchRecord stored;

    transient BatchState state = BatchState.STAGING;

    /** The other writes that belong to the next {@link #write}. The record in this change is ignored. */
    @SuppressWarnings("NullAway.Init")
    transient BatchChange writes;

    @SuppressWarnings("NullAway.Init")
    Parent parent;

    @SuppressWarnings("NullAway.Init")
    StagedTask then;

    Size size = new Size(0, 0, 0);

    /** The number of chunks that any attempt has written, which may exceed the chunks of the successful attempt. */
    int chunksWritten;

    /** The number of chunks that were released or deleted. */
    int chunksDone;

    /** The length of the longest call of a child, which determines how many children are loaded at once. */
    int longestCall;

    List<Window> windows = new ArrayList<>();
    int round;

    @Nullable
    Sweep sweep;

    /** The next index of the sweep. */
    int cursor;

    /** Whether this batch was reopened, and the outer batch may not be reopened yet. */
    boolean reopensOuter;

    /** Whether this batch has finished with an unresolved failure at any depth, whose retry would reopen the outer batch. */
    boolean unresolved;

    Instant changedAt = Instant.EPOCH;

    @Nullable
    Instant startedAt;

    @Nullable
    Instant endedAt;

    @Nullable
    String problem;

    /** Returns the id of the batch of a parent. All attempts get the same id. */
    static String idFor(String parentId) {
        String hash = KeyHash.of(parentId);
        return BatchIds.PREFIX + hash.substring(0, 24);
    }

    /** Identifies a schedule by the name of its task and by one of its runs. */
    static String scheduleOf(String task, ScheduledRun run) {
        return KeyHash.of(task + "\n" + run.scheduleId());
    }

    /** Creates a batch that is not stored yet. The caller sets the parent and the {@code then} task. */
    static Batch create(String id, Instant now) {
        return new Batch().from(new BatchRecord(id, 0, BatchState.STAGING, null, now, now, ""));
    }

    /** Returns an empty value for a commit marker, and if the details are corrupt. */
    @SuppressWarnings("ConstantValue") // Stored data is not trusted.
    static Optional<Batch> read(BatchRecord record) {
        return TaskJson.read(record.details(), Batch.class)
                .filter(batch -> Stream.of(batch.parent, batch.then, batch.size, batch.windows, batch.changedAt)
                                .allMatch(Objects::nonNull)
                        && !batch.windows.contains(null))
                .map(batch -> batch.from(record));
    }

    static Optional<Batch> find(TaskStore store, String id) {
        return findAll(store, List.of(id)).stream().findFirst();
    }

    static List<Batch> findAll(TaskStore store, List<String> ids) {
        return ids.isEmpty()
                ? List.of()
                : store.findBatches(ids).stream()
                        .flatMap(record -> read(record).stream())
                        .toList();
    }

    private Batch from(BatchRecord record) {
        stored = record;
        state = record.state();
        writes = BatchChange.of(record);
        return this;
    }

    String id() {
        return stored.id();
    }

    String thenId() {
        return BatchIds.then(id(), round);
    }

    Optional<String> outer() {
        return Optional.ofNullable(parent.taskId()).flatMap(BatchIds::batchOf);
    }

    /** Returns the ids of the children with indexes in this range. */
    List<String> childIds(int from, int to) {
        return IntStream.range(from, Math.min(to, size.indexes()))
                .mapToObj(i -> BatchIds.child(id(), i))
                .toList();
    }

    /**
     * Returns the {@linkplain BatchRecord#owner owner} of the batches whose parents are in a window of another batch. The {@link
     * #unresolved} batches have their own owner, so that a count finds them.
     */
    static String ownerOf(String outer, int window, boolean unresolved) {
        return outer + "/" + window + (unresolved ? "/unresolved" : "");
    }

    private @Nullable String owner() {
        OptionalInt index = parent.taskId() == null ? OptionalInt.empty() : BatchIds.indexOf(parent.taskId());
        if (index.isPresent()) {
            return ownerOf(outer().orElseThrow(), index.getAsInt() / WINDOW, unresolved);
        }
        // A finished batch leaves its schedule, so that the count for a schedule stays small.
        return state.isFinished() ? null : parent.schedule();
    }

    /** Returns whether no child was released, so that an attempt may still replace the children. */
    boolean isUnreleased() {
        return state == BatchState.STAGING || state == BatchState.ABANDONED;
    }

    /** Returns whether the batch is released and not cancelled. */
    boolean allowsRetry() {
        return !isUnreleased() && state != BatchState.CANCELLING && state != BatchState.CANCELLED;
    }

    void moveTo(BatchState next, Instant now) {
        if (next != state) {
            reopensOuter |=
                    state.isFinished() && !next.isFinished() && next != BatchState.STAGING && outer().isPresent();
            state = next;
            unresolved = false;
            startedAt = next == BatchState.RELEASING ? now : startedAt;
            endedAt = next.isFinished() ? now : null;
        }
    }

    void startSweep(@Nullable Sweep next) {
        sweep = next;
        cursor = 0;
    }

    /** Marks the window of this index for another count, and adds to its children. */
    void unsettle(int index, int added) {
        while (windows.size() <= index / WINDOW) {
            windows.add(new Window(0, 0, 0, 0, true, false));
        }
        windows.set(index / WINDOW, windows.get(index / WINDOW).unsettled(added));
    }

    /** Records that a member runs again. A cancelled batch stays cancelled. */
    void reopen(String memberId, Instant now) {
        OptionalInt index = BatchIds.indexOf(memberId);
        boolean hasCompleted =
                state == BatchState.COMPLETING || state == BatchState.SUCCEEDED || state == BatchState.FAILED;
        if (index.isPresent() && index.getAsInt() < size.indexes() && state != BatchState.CANCELLED) {
            unsettle(index.getAsInt(), 0);
            moveTo(hasCompleted ? BatchState.RUNNING : state, now);
        } else if (hasCompleted && memberId.equals(thenId())) {
            moveTo(BatchState.COMPLETING, now);
        }
    }

    boolean isSettled() {
        return windows.stream().allMatch(Window::settled);
    }

    long sum(ToIntFunction<Window> count) {
        return windows.stream().mapToInt(count).asLongStream().sum();
    }

    boolean isChanged() {
        return state != stored.state()
                || !writes.equals(BatchChange.of(stored))
                || !TaskJson.toJson(this).equals(stored.details());
    }

    /** Stores this batch together with its other writes. Returns false if another thread has changed the batch since it was read. */
    boolean write(TaskStore store, Instant checkAt) {
        return store.changeBatch(new BatchChange(
                new BatchRecord(
                        id(), stored.version(), state, owner(), stored.createdAt(), checkAt, TaskJson.toJson(this)),
                writes.chunks(),
                writes.deletedChunks(),
                writes.submitted(),
                writes.replaced(),
                writes.deletedTasks()));
    }

    /** Returns the status of a stored batch, even if its details are corrupt. Returns an empty value for a commit marker. */
    static Optional<BatchStatus> statusOf(BatchRecord record) {
        if (record.id().endsWith(MARKER)) {
            return Optional.empty();
        }
        return Optional.of(read(record)
                .map(Batch::status)
                .orElseGet(() -> new BatchStatus(
                        record.id(),
                        BatchState.FAILED,
                        null,
                        null,
                        null,
                        "(unknown)",
                        null,
                        0,
                        0,
                        0,
                        0,
                        0,
                        null,
                        record.createdAt(),
                        null,
                        null,
                        "Its record is corrupt. Submit its work again, and delete the record from the task store.")));
    }

    BatchStatus status() {
        boolean dropsUnreleased =
                state == BatchState.ABANDONED || state == BatchState.CANCELLING || state == BatchState.CANCELLED;
        return new BatchStatus(
                id(),
                state,
                parent.name(),
                parent.taskId(),
                outer().orElse(null),
                then.task(),
                round == 0 ? null : thenId(),
                round,
                size.children(),
                sum(Window::succeeded),
                sum(Window::failed),
                sum(Window::cancelled) + (dropsUnreleased ? size.children() - sum(Window::total) : 0),
                parent.scheduledTime(),
                stored.createdAt(),
                startedAt,
                endedAt,
                problem);
    }

    @Override
    public String toString() {
        return id() + " (then " + OneLine.of(then.task()) + ")";
    }
}
