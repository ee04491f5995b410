package org.hatask.internal.durable;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.hatask.BatchState;
import org.hatask.HaException;
import org.hatask.TaskState;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.durable.model.BatchChange;
import org.hatask.internal.durable.model.BatchIds;
import org.hatask.internal.durable.model.BatchRecord;
import org.hatask.internal.durable.model.ChildCounts;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.execute.TaskRegistry;
import org.hatask.internal.text.Durations;
import org.hatask.internal.text.OneLine;
import org.hatask.spi.StoreUnavailableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Defines the state machine of a batch. A <em>step</em> reads a batch and a bounded part of its tasks, and stores its decision in one
 * {@link TaskStore#changeBatch}. Any node may make any step at any time: of several steps from the same version, only one is stored.
 * Stateless.
 *
 * <p>The <em>inner batch</em> of a member is the batch of which that member is the parent. A member has finished only when its inner
 * batch has finished.
 */
final class BatchSteps {

    private static final Logger log = LoggerFactory.getLogger(BatchSteps.class);

    static final Duration MIN_CHECK_INTERVAL = Duration.ofSeconds(1);
    static final Duration MAX_CHECK_INTERVAL = Duration.ofSeconds(10);

    /** How long a batch waits for a parent whose record this node cannot read. */
    private static final Duration MISSING_PARENT_WAIT = Duration.ofMinutes(10);

    /** The minimum retention of an abandoned batch, whose transaction may still commit. */
    private static final Duration ABANDONED_RETENTION = Duration.ofDays(1);

    /** The pause after which the deletion of a batch that is still needed is tried again. */
    private static final Duration DELETION_PAUSE = Duration.ofHours(1);

    private static final int WINDOWS_PER_STEP = 8;
    private static final int MAX_PAGE = 250;
    private static final int PAGE_CHARACTERS = 4 << 20;
    private static final int DELETED_TASKS_PER_STEP = 1000;
    private static final int DELETED_CHUNKS_PER_STEP = 10;

    private final TaskStore store;
    private final TaskRegistry registry;
    private final ClusterState cluster;
    private final Duration retention;
    private final BiPredicate<Batch, Instant> parentMayBeRunning;
    private final Consumer<String> wake;
    private final Consumer<String> announce;

    /**
     * @param parentMayBeRunning see {@link BatchParents#mayBeRunning}
     * @param wake requests a step of the batch with this id
     * @param announce receives the name of each task that a step has stored
     */
    BatchSteps(
            TaskStore store,
            TaskRegistry registry,
            ClusterState cluster,
            Duration retention,
            BiPredicate<Batch, Instant> parentMayBeRunning,
            Consumer<String> wake,
            Consumer<String> announce) {
        this.store = store;
        this.registry = registry;
        this.cluster = cluster;
        this.retention = retention;
        this.parentMayBeRunning = parentMayBeRunning;
        this.wake = wake;
        this.announce = announce;
    }

    /** Makes one step. Returns whether another step of this batch should follow at once. */
    boolean advance(BatchRecord record) {
        Instant now = store.now();
        if (record.id().endsWith(Batch.MARKER)) {
            applyMarker(record, now);
            return false;
        }
        if (record.checkAt().equals(StoredTimes.NEVER)) {
            return false; // The record is corrupt and was reported.
        }
        Batch batch = Batch.read(record).orElse(null);
        if (batch == null) {
            log.error(
                    "The record of batch {} is corrupt. The batch counts as FAILED and does not continue. Submit its work again",
                    record);
            store.changeBatch(BatchChange.of(new BatchRecord(
                    record.id(),
                    record.version(),
                    BatchState.FAILED,
                    record.owner(),
                    record.createdAt(),
                    StoredTimes.NEVER,
                    record.details())));
            return false;
        }
        try {
            batch.problem = null;
            boolean hasMore = step(batch, now);
            return store(batch, now) && hasMore;
        } catch (StoreUnavailableException e) {
            throw e;
        } catch (RuntimeException e) {
            // The batch is postponed, so that it does not keep other batches from their steps. If another node has
            // caused the exception with a concurrent step, the version has changed and nothing is reported.
            batch = Batch.read(record).orElseThrow();
            boolean isNew = batch.problem == null;
            batch.problem = OneLine.of(String.valueOf(e.getMessage()));
            if (store(batch, now) && isNew) {
                log.warn(
                        "Batch {} cannot advance, and is tried again every few seconds. If the cause is permanent, cancel the batch",
                        batch,
                        e);
            }
            return false;
        }
    }

    private boolean store(Batch batch, Instant now) {
        if (batch.isChanged()) {
            batch.changedAt = now;
        } else if (batch.stored.checkAt().isAfter(now)) {
            return false;
        }
        if (!batch.write(store, nextCheck(batch, now))) {
            return false;
        }
        batch.writes.submitted().forEach(task -> announce.accept(task.task()));
        batch.writes.replaced().forEach(task -> announce.accept(task.task()));
        if (batch.state.isFinished() && !batch.stored.state().isFinished()) {
            batch.outer().ifPresent(wake);
        }
        return true;
    }

    /** A batch that has not changed for long is checked less often. The node on which a member finishes checks the batch at once. */
    private Instant nextCheck(Batch batch, Instant now) {
        if (batch.state.isFinished() && batch.sweep == null && batch.problem == null) {
            return expiry(batch).isAfter(now) ? expiry(batch) : now.plus(DELETION_PAUSE);
        }
        Duration interval = Durations.min(Duration.between(batch.changedAt, now).dividedBy(10), MAX_CHECK_INTERVAL);
        return now.plus(Collections.max(List.of(interval, MIN_CHECK_INTERVAL)));
    }

    private Instant expiry(Batch batch) {
        Duration kept = batch.state == BatchState.ABANDONED
                ? Collections.max(List.of(retention, ABANDONED_RETENTION))
                : retention;
        return Objects.requireNonNullElse(batch.endedAt, batch.changedAt).plus(kept);
    }

    private boolean step(Batch batch, Instant now) {
        if (batch.reopensOuter) {
            String parentId = Objects.requireNonNull(batch.parent.taskId());
            change(batch.outer().orElseThrow(), outer -> outer.reopen(parentId, now));
            batch.reopensOuter = false;
            return true;
        }
        if (batch.sweep != null) {
            if (batch.sweep != Batch.Sweep.DELETE && batch.cursor > 0) {
                countOncePerSecond(batch, now);
            }
            switch (batch.sweep) {
                case CANCEL -> cancelPage(batch, now);
                case RETRY -> retryPage(batch, now);
                case DELETE -> deletePage(batch);
            }
            return true;
        }
        BatchState before = batch.state;
        boolean hasMore = false;
        switch (before) {
            case STAGING, ABANDONED -> batch.moveTo(stateOfParent(batch, now), now);
            case RELEASING -> hasMore = release(batch, now);
            case RUNNING -> hasMore = complete(batch, now);
            case COMPLETING -> {
                batch.moveTo(stateOfThen(batch), now);
                batch.unresolved = batch.state.isFinished() && batch.allowsRetry() && hasUnresolvedFailure(batch);
            }
            case CANCELLING -> hasMore = finishCancelling(batch, now);
            default -> {}
        }
        if (before.isFinished() && batch.state == before && !expiry(batch).isAfter(now) && !isNeeded(batch)) {
            batch.startSweep(Batch.Sweep.DELETE);
            return true;
        }
        return hasMore || batch.state == BatchState.RELEASING;
    }

    /** Changes a batch, and repeats the change after a conflict. Returns the changed batch; empty if the batch does not exist. */
    Optional<Batch> change(String id, Consumer<Batch> change) {
        for (int i = 0; i < 100; i++) {
            Optional<Batch> batch = Batch.find(store, id).filter(found -> found.sweep != Batch.Sweep.DELETE);
            batch.ifPresent(change);
            if (batch.isEmpty() || !batch.get().isChanged()) {
                return batch;
            }
            if (batch.get().write(store, store.now())) {
                wake.accept(id);
                return batch;
            }
        }
        throw new HaException(
                "Batch " + id + " was not changed, because of repeated concurrent updates by other nodes. Try again.");
    }

    // Release

    private void applyMarker(BatchRecord marker, Instant now) {
        String id = marker.id().substring(0, marker.id().length() - Batch.MARKER.length());
        if (change(id, batch -> batch.moveTo(batch.isUnreleased() ? BatchState.RELEASING : batch.state, now))
                .isEmpty()) {
            log.error(
                    "Batch {} was committed, but its record was deleted or cannot be read. Check the batch, and submit it again",
                    id);
        }
        store.deleteBatch(marker);
    }

    /** Returns RELEASING if the attempt that has staged the children has succeeded, and STAGING if an attempt may still succeed. */
    private BatchState stateOfParent(Batch batch, Instant now) {
        String parentId = batch.parent.taskId();
        if (parentId == null) {
            boolean mayBeRunning = parentMayBeRunning.test(batch, now);
            if (!store.findBatches(List.of(batch.id() + Batch.MARKER)).isEmpty()) {
                return BatchState.RELEASING;
            }
            return mayBeRunning ? batch.state : BatchState.ABANDONED;
        }
        TaskRecord parent = summary(parentId).orElse(null);
        if (parent == null) {
            return now.isBefore(batch.changedAt.plus(MISSING_PARENT_WAIT)) ? batch.state : BatchState.ABANDONED;
        }
        int staging = batch.parent.attempt();
        if (parent.attempts().stream()
                .anyMatch(attempt -> attempt.number() == staging && attempt.end() == TaskAttempt.End.SUCCEEDED)) {
            return BatchState.RELEASING;
        }
        return parent.state().isOpen() ? batch.state : BatchState.ABANDONED;
    }

    private Optional<TaskRecord> summary(String taskId) {
        return store.summaries(List.of(taskId)).stream().findFirst();
    }

    /** Turns the next chunk into tasks. */
    private boolean release(Batch batch, Instant now) {
        if (batch.chunksDone == 0 && batch.parent.scheduledTime() == null) {
            batch.outer()
                    .flatMap(id -> Batch.find(store, id))
                    .ifPresent(outer -> batch.parent = batch.parent.withTimeOf(outer.parent));
        }
        if (batch.chunksDone > 0) {
            countOncePerSecond(batch, now);
        }
        if (batch.chunksDone < batch.size.chunks()) {
            int number = batch.chunksDone++;
            StagedTask[] children = store.chunk(batch.id(), number)
                    .flatMap(json -> TaskJson.read(json, StagedTask[].class))
                    .orElseThrow(() ->
                            new HaException("Chunk " + number + " of the children is missing or cannot be read."));
            List<TaskRecord> tasks = new ArrayList<>();
            for (StagedTask child : children) {
                batch.unsettle(Objects.checkIndex(child.index(), batch.size.indexes()), 1);
                tasks.add(child.toRecord(BatchIds.child(batch.id(), child.index()), "", now));
            }
            batch.writes = batch.writes.withSubmitted(tasks).withDeletedChunks(Set.of(number));
        }
        if (batch.chunksDone >= batch.size.chunks()) {
            batch.moveTo(BatchState.RUNNING, now);
        }
        return true;
    }

    // Completion

    /** Shows the progress during a long release or sweep. Must precede the changes of the step, which the count cannot see. */
    private void countOncePerSecond(Batch batch, Instant now) {
        if (now.getEpochSecond() != batch.changedAt.getEpochSecond()) {
            count(batch, now);
        }
    }

    /**
     * Counts some windows that are not settled. Children mostly run in the order of their indexes, so the count stops at a window without
     * finished children. One further window is counted in turn. Returns whether a window has become settled.
     */
    private boolean count(Batch batch, Instant now) {
        int[] unsettled = IntStream.range(0, batch.windows.size())
                .filter(i -> !batch.windows.get(i).settled())
                .toArray();
        int counted = 0;
        boolean hasFinishedChildren = true;
        while (hasFinishedChildren && counted < Math.min(unsettled.length, WINDOWS_PER_STEP)) {
            int number = unsettled[counted++];
            // After a retry, the next windows may also have lost their finished children.
            boolean hadFinishedChildren = batch.windows.get(number).hasFinishedChildren();
            hasFinishedChildren = countWindow(batch, number).hasFinishedChildren() || hadFinishedChildren;
        }
        if (counted < unsettled.length) {
            countWindow(batch, unsettled[counted + Math.floorMod(now.getEpochSecond(), unsettled.length - counted)]);
        }
        return IntStream.of(unsettled).anyMatch(i -> batch.windows.get(i).settled());
    }

    /** Counts the inner batches after the children, because an inner batch is stored before its parent succeeds. */
    private Batch.Window countWindow(Batch batch, int number) {
        ChildCounts children = countChildren(batch, number);
        int total = batch.windows.get(number).total();
        int succeeded = children.succeeded();
        int cancelled = children.cancelled();
        int failed = Math.max(0, total - children.open() - succeeded - cancelled);
        boolean settled = children.open() == 0;
        // A batch that finishes between these two counts is seen twice, which leaves the window unsettled.
        List<Map.Entry<BatchState, Integer>> counts =
                new ArrayList<>(countInner(batch, number, false).entrySet());
        boolean hasUnresolvedInner =
                counts.addAll(countInner(batch, number, true).entrySet());
        for (Map.Entry<BatchState, Integer> inner : counts) {
            BatchState state = inner.getKey();
            if (state != BatchState.SUCCEEDED && state != BatchState.ABANDONED) {
                // The parent of a STAGING batch usually still runs, and is then not counted as succeeded.
                int parents = Math.min(succeeded, state == BatchState.STAGING ? 0 : inner.getValue());
                succeeded -= parents;
                failed += state == BatchState.FAILED ? parents : 0;
                cancelled += state == BatchState.CANCELLED ? parents : 0;
                settled &= state.isFinished();
            }
        }
        Batch.Window window = new Batch.Window(total, succeeded, failed, cancelled, settled, hasUnresolvedInner);
        batch.windows.set(number, window);
        return window;
    }

    private Map<BatchState, Integer> countInner(Batch batch, int window, boolean unresolved) {
        return store.countBatches(Batch.ownerOf(batch.id(), window, unresolved));
    }

    /** Returns whether an inner batch of the window is unresolved or unfinished. A retry makes the former the latter. */
    private boolean hasPendingInner(Batch batch, int window) {
        return !countInner(batch, window, true).isEmpty()
                || countInner(batch, window, false).keySet().stream().anyMatch(state -> !state.isFinished());
    }

    /** Returns whether the {@code then} task is the parent of a batch that is unresolved or unfinished. */
    private boolean hasPendingChain(Batch batch) {
        return batch.round > 0
                && innerBatches(List.of(batch.thenId())).stream()
                        .anyMatch(chained -> chained.unresolved || !chained.state.isFinished());
    }

    private ChildCounts countChildren(Batch batch, int window) {
        return store.countChildren(batch.id(), window * Batch.WINDOW, (window + 1) * Batch.WINDOW);
    }

    /** Submits the {@code then} task if all children have finished, and so has the {@code then} task of an earlier round. */
    private boolean complete(Batch batch, Instant now) {
        boolean hasSettled = count(batch, now);
        if (!batch.isSettled() || batch.round > 0 && !stateOfThen(batch).isFinished()) {
            return hasSettled;
        }
        if (batch.round > 0) {
            // The new round supersedes a failure of the earlier one.
            changeTasks(
                    batch,
                    List.of(batch.thenId()),
                    task -> task.failedAt() != null,
                    task -> Transitions.cancel(task, now));
        }
        batch.round++;
        batch.moveTo(BatchState.COMPLETING, now);
        // The declaration of this node is preferred, because the version of the parent's node may no longer run.
        StagedTask then = registry.find(batch.then.task())
                .filter(StoredBatchResult::canReceive)
                .map(task -> StagedTask.then(
                        task,
                        RecordedCall.parse(batch.then.call()).context(),
                        registry,
                        cluster.view(),
                        OnFailure.skipsDefault(batch.then.onFailure())))
                .orElse(batch.then);
        batch.writes = batch.writes.withSubmitted(
                List.of(then.toRecord(batch.thenId(), StoredBatchResult.argumentOf(batch), now)));
        return false;
    }

    /** Returns the state that the latest {@code then} task gives its batch. */
    private BatchState stateOfThen(Batch batch) {
        return switch (summary(batch.thenId()).map(TaskRecord::state).orElse(TaskState.FAILED)) {
            case FAILED, PARKED -> BatchState.FAILED;
            case CANCELLED -> BatchState.CANCELLED;
            case SUCCEEDED ->
                store.findBatches(List.of(Batch.idFor(batch.thenId()))).stream()
                        .map(BatchRecord::state)
                        .filter(chained -> chained != BatchState.ABANDONED)
                        .map(chained -> chained.isFinished() ? chained : BatchState.COMPLETING)
                        .findFirst()
                        .orElse(BatchState.SUCCEEDED);
            default -> BatchState.COMPLETING;
        };
    }

    // Operator commands

    /** Starts to cancel a batch, unless the batch is finished or not released. */
    static void cancel(Batch batch, Instant now) {
        if (!batch.isUnreleased() && !batch.state.isFinished() && batch.state != BatchState.CANCELLING) {
            batch.moveTo(BatchState.CANCELLING, now);
            batch.startSweep(Batch.Sweep.CANCEL);
        }
    }

    private void cancelPage(Batch batch, Instant now) {
        List<String> ids = nextPage(batch, window -> !window.settled());
        changeTasks(
                batch,
                ids,
                task -> !task.state().isFinal() && !task.cancelRequested(),
                task -> Transitions.cancel(task, now));
        innerBatches(ids).stream()
                .filter(inner -> !inner.state.isFinished())
                .forEach(inner -> change(inner.id(), current -> cancel(current, now)));
    }

    /** Repeats the sweep until nothing runs, because a task may have changed during a sweep, or an inner batch may have started. */
    private boolean finishCancelling(Batch batch, Instant now) {
        boolean hasSettled = count(batch, now);
        if (batch.isSettled() && (batch.round == 0 || stateOfThen(batch).isFinished())) {
            batch.moveTo(BatchState.CANCELLED, now);
        } else if (!hasSettled && !batch.stored.checkAt().isAfter(now)) {
            batch.startSweep(Batch.Sweep.CANCEL);
            return true;
        }
        return hasSettled;
    }

    /** Returns whether a retry may find a failed task at any depth. The failures of an unfinished inner batch are not known here. */
    boolean mayHaveFailures(Batch batch) {
        return batch.state == BatchState.FAILED
                || batch.windows.stream().anyMatch(Batch.Window::hasFailures)
                || hasPendingChain(batch)
                || IntStream.range(0, batch.windows.size())
                        .anyMatch(window -> !batch.windows.get(window).settled() && hasPendingInner(batch, window));
    }

    private void retryPage(Batch batch, Instant now) {
        List<String> ids = nextPage(batch, window -> !window.settled() || window.hasFailures());
        if (batch.sweep == null && batch.state == BatchState.RUNNING) {
            return; // A retried child leads to a new round, so the then task of the earlier round is not retried.
        }
        changeTasks(
                batch,
                ids,
                task -> task.state() == TaskState.FAILED || task.state() == TaskState.PARKED,
                task -> Transitions.retry(task, now));
        batch.writes.replaced().forEach(task -> batch.reopen(task.id(), now));
        for (Batch inner : innerBatches(ids)) {
            // An inner batch with reopensOuter was restarted by a step of this batch that was not stored.
            if (inner.reopensOuter || needsRetry(inner)) {
                change(inner.id(), current -> retryInner(current, now));
                batch.reopen(Objects.requireNonNull(inner.parent.taskId()), now);
            }
        }
    }

    private boolean needsRetry(Batch inner) {
        return inner.state.isFinished()
                ? inner.state == BatchState.FAILED || inner.unresolved
                : inner.allowsRetry() && mayHaveFailures(inner);
    }

    /** The inner batch is reopened at once. Otherwise the outer batch would run its {@code then} task with the old failure. */
    private void retryInner(Batch inner, Instant now) {
        if (needsRetry(inner)) {
            inner.moveTo(inner.state.isFinished() ? BatchState.COMPLETING : inner.state, now);
            inner.startSweep(Batch.Sweep.RETRY);
        }
    }

    /** Returns the next children of the sweep that are in one of the wanted windows. At the end, returns the {@code then} task. */
    private static List<String> nextPage(Batch batch, Predicate<Batch.Window> wanted) {
        for (int window = batch.cursor / Batch.WINDOW;
                window < batch.windows.size() && batch.cursor < batch.size.indexes();
                window++) {
            if (wanted.test(batch.windows.get(window))) {
                int from = batch.cursor;
                batch.cursor += Math.max(1, Math.min(MAX_PAGE, PAGE_CHARACTERS / Math.max(1, batch.longestCall)));
                return batch.childIds(from, batch.cursor);
            }
            batch.cursor = (window + 1) * Batch.WINDOW;
        }
        batch.startSweep(null);
        return batch.round == 0 ? List.of() : List.of(batch.thenId());
    }

    private void changeTasks(
            Batch batch, List<String> ids, Predicate<TaskRecord> wanted, UnaryOperator<TaskRecord> change) {
        List<String> wantedIds =
                store.summaries(ids).stream().filter(wanted).map(TaskRecord::id).toList();
        batch.writes = batch.writes.withReplaced(
                store.find(wantedIds).stream().filter(wanted).map(change).toList());
    }

    private List<Batch> innerBatches(List<String> memberIds) {
        return Batch.findAll(store, memberIds.stream().map(Batch::idFor).toList());
    }

    // Retention

    /** Returns whether a finished batch may still be retried or read. Updates {@link Batch#unresolved} for the outer batch. */
    private boolean isNeeded(Batch batch) {
        if (batch.state == BatchState.ABANDONED) {
            // A retry of the parent continues after its checkpoint, and keeps the children before the checkpoint.
            return Optional.ofNullable(batch.parent.taskId())
                    .flatMap(this::summary)
                    .filter(parent -> parent.state() != TaskState.SUCCEEDED && parent.state() != TaskState.CANCELLED)
                    .isPresent();
        }
        Optional<Batch> outer =
                batch.outer().flatMap(id -> Batch.find(store, id)).filter(found -> found.sweep != Batch.Sweep.DELETE);
        if (outer.isEmpty()) {
            return hasUnresolvedFailure(batch);
        }
        // An unfinished outer batch still counts, and could miss a batch that changes its owner.
        if (batch.unresolved && outer.get().state.isFinished()) {
            batch.unresolved = hasUnresolvedFailure(batch);
        }
        return true;
    }

    /** Reads only this batch and the next level, because each inner batch stores the answer for the levels below. */
    private boolean hasUnresolvedFailure(Batch batch) {
        return hasPendingChain(batch)
                || IntStream.range(0, batch.windows.size())
                        .anyMatch(window ->
                                batch.windows.get(window).hasUnresolvedInner() && hasPendingInner(batch, window))
                || batch.round > 0
                        && summary(batch.thenId())
                                .filter(then ->
                                        then.failedAt() != null || !then.state().isFinal())
                                .isPresent()
                || IntStream.range(0, batch.windows.size())
                        .filter(window -> batch.windows.get(window).failed() > 0)
                        .mapToObj(window -> countChildren(batch, window))
                        .anyMatch(children -> children.open() + children.unresolved() > 0);
    }

    private void deletePage(Batch batch) {
        int released = Math.min(batch.size.indexes(), batch.windows.size() * Batch.WINDOW);
        int toRound = Math.max(0, batch.round - DELETED_TASKS_PER_STEP);
        if (batch.cursor < released) {
            batch.writes =
                    batch.writes.withDeletedTasks(batch.childIds(batch.cursor, batch.cursor + DELETED_TASKS_PER_STEP));
            batch.cursor += DELETED_TASKS_PER_STEP;
        } else if (batch.round > 0 || batch.chunksDone < batch.chunksWritten) {
            int toChunk = Math.min(batch.chunksWritten, batch.chunksDone + DELETED_CHUNKS_PER_STEP);
            batch.writes = batch.writes
                    .withDeletedTasks(IntStream.rangeClosed(toRound + 1, batch.round)
                            .mapToObj(i -> BatchIds.then(batch.id(), i))
                            .toList())
                    .withDeletedChunks(
                            IntStream.range(batch.chunksDone, toChunk).boxed().collect(Collectors.toSet()));
            batch.round = toRound;
            batch.chunksDone = toChunk;
        } else {
            store.deleteBatch(batch.stored);
        }
    }
}
