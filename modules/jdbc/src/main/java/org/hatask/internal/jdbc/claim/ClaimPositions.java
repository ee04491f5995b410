package org.hatask.internal.jdbc.claim;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.hatask.internal.durable.flow.Lane;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.CleanupBlocker;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.worker.ScanBudget;

/**
 * Remembers up to which due time each {@linkplain DueQueues queue} has been claimed. While there is a {@link CleanupBlocker}, most claims
 * resume at these positions, and so do not pass the dead index entries of all earlier tasks.
 *
 * <p>A position is only a hint. A task can appear before it, for example after a late commit, or in a queue that has no position yet.
 * Some claims therefore look further back, and some read all queues from their start, each as often as a {@link ScanBudget} allows.
 *
 * <p>An interrupted task returns with its old due time, which may be hours before the position. So the positions return to the start
 * when a worker has ended, and when the epoch of a name has changed. This object's lock guards the positions.
 */
public final class ClaimPositions {

    /** Covers the usual time between a submission and its commit. */
    private static final Duration SHORT_LOOK_BACK = Duration.ofMillis(50);

    private static final Duration LONG_LOOK_BACK = Duration.ofSeconds(10);

    /** Much shorter than the look-back, so that the task of a transaction of several seconds is found before it is too old. */
    private static final Duration MAX_LOOK_BACK_PAUSE = Duration.ofSeconds(1);

    /** The due time from which a claim reads a queue. */
    public record Start(String task, boolean keyed, int priority, Instant dueAt) {}

    /** One of the queues of a task name. */
    private record Queue(boolean keyed, int priority) {}

    /** The state of one task name. Each name has its own budgets, because a node does not claim all names together. */
    private record NameState(Map<Queue, Long> dueTimes, ScanBudget fullScans, ScanBudget longLookBacks) {}

    private final Map<String, NameState> names = new HashMap<>();

    /** The epoch of the last claim of each name. A name is missing until its first claim after a {@link #rewind}. */
    private final Map<String, Long> epochs = new HashMap<>();

    private final LongSupplier nanoTime;

    ClaimPositions(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /**
     * Runs the claim, and moves the positions.
     *
     * @param claim reads the queues from the given starts, or all queues from their heads if the list is empty
     */
    List<TaskRecord> claim(
            ClaimRequest request, Instant now, boolean resume, Function<List<Start>, List<TaskRecord>> claim) {
        resetOutdatedPositions(request);
        List<ScanBudget> fullScans = budgets(request, NameState::fullScans);
        List<ScanBudget> longLookBacks = budgets(request, NameState::longLookBacks);
        List<TaskRecord> claimed;
        if (!resume) {
            claimed = claim.apply(List.of());
        } else if (fullScans.stream().anyMatch(ScanBudget::isDue)) {
            claimed = spend(fullScans, () -> claim.apply(List.of()));
        } else if (longLookBacks.stream().anyMatch(ScanBudget::isDue)) {
            claimed = spend(longLookBacks, () -> claim.apply(starts(request, LONG_LOOK_BACK)));
        } else {
            claimed = claim.apply(starts(request, SHORT_LOOK_BACK));
        }
        move(request, now, claimed);
        return claimed;
    }

    /** Makes the next claim of each name read its queues from their start. A claim that is in progress does not count. */
    synchronized void rewind() {
        epochs.clear();
    }

    private synchronized void resetOutdatedPositions(ClaimRequest request) {
        request.tasks().forEach((task, claimable) -> {
            if (!Objects.equals(epochs.put(task, claimable.epoch()), claimable.epoch())) {
                dueTimes(task).replaceAll((queue, dueAt) -> 0L);
            }
        });
    }

    private synchronized List<ScanBudget> budgets(ClaimRequest request, Function<NameState, ScanBudget> kind) {
        return request.tasks().keySet().stream().map(this::state).map(kind).toList();
    }

    private List<TaskRecord> spend(List<ScanBudget> budgets, Supplier<List<TaskRecord>> claim) {
        long start = nanoTime.getAsLong();
        try {
            return claim.get();
        } finally {
            budgets.forEach(budget -> budget.pauseAfterScanSince(start));
        }
    }

    private synchronized List<Start> starts(ClaimRequest request, Duration lookBack) {
        List<Start> starts = new ArrayList<>();
        for (String task : request.tasks().keySet()) {
            dueTimes(task)
                    .forEach((queue, dueAt) -> starts.add(new Start(
                            task,
                            queue.keyed(),
                            queue.priority(),
                            Instant.ofEpochMilli(dueAt).minus(lookBack))));
        }
        return starts;
    }

    private synchronized void move(ClaimRequest request, Instant now, List<TaskRecord> claimed) {
        // A claim takes the oldest tasks of the highest priorities,
        // so no older task is left in the queues that the claim has reached.
        boolean full = request.isFilledBy(claimed);
        long reached =
                full ? claimed.stream().mapToLong(ClaimPositions::dueAt).min().orElseThrow() : now.toEpochMilli();
        int lowest = full
                ? claimed.stream()
                        .mapToInt(task -> task.flow().priority())
                        .min()
                        .orElseThrow()
                : Integer.MIN_VALUE;
        for (String task : request.tasks().keySet()) {
            dueTimes(task).replaceAll((queue, dueAt) -> queue.priority() >= lowest ? Math.max(dueAt, reached) : dueAt);
        }
        // An older task moves its position back, because more such tasks may follow.
        claimed.forEach(task -> dueTimes(task.task()).merge(queue(task), dueAt(task), Math::min));
    }

    private Map<Queue, Long> dueTimes(String task) {
        return state(task).dueTimes();
    }

    private NameState state(String task) {
        return names.computeIfAbsent(
                task,
                any -> new NameState(
                        new HashMap<>(Map.of(new Queue(false, 0), 0L)),
                        new ScanBudget(nanoTime),
                        new ScanBudget(nanoTime, MAX_LOOK_BACK_PAUSE)));
    }

    private static Queue queue(TaskRecord task) {
        return new Queue(Lane.hasKey(task.flow()), task.flow().priority());
    }

    private static long dueAt(TaskRecord task) {
        return task.dueAt().toEpochMilli();
    }
}
