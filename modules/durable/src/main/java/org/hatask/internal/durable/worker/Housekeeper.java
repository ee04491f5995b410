package org.hatask.internal.durable.worker;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Marks expired tasks as FAILED, deletes tasks whose retention has passed, and lets the store do its own maintenance. A round runs one
 * limited chunk of each job. If a job has work left, the next round starts immediately, so the job keeps up with a high throughput
 * without blocking the other jobs. Every node has a housekeeper, and one thread runs its rounds.
 *
 * <p>A task expires if it has not started within its time to live. The retention is the time for which finished tasks are kept.
 */
public final class Housekeeper {

    private static final Logger log = LoggerFactory.getLogger(Housekeeper.class);

    /** How many expired tasks of a round get a log line of their own. */
    private static final int LOGGED_PER_ROUND = 20;

    static final int EXPIRED_PER_ROUND = 500;
    static final int PRUNED_PER_ROUND = 2000;

    private final TaskStore store;
    private final TaskChanges writer;
    private final WorkerLease lease;
    private final Duration defaultRetention;
    private final LongSupplier nanoTime;
    private final Collection<TaskDefinition> tasks;
    private final List<MaintenanceJob> jobs;
    private boolean hasStoredRetentions;

    public Housekeeper(
            TaskStore store,
            TaskChanges writer,
            WorkerLease lease,
            Duration defaultRetention,
            Collection<TaskDefinition> tasks,
            LongSupplier nanoTime) {
        this.store = store;
        this.writer = writer;
        this.lease = lease;
        this.defaultRetention = defaultRetention;
        this.nanoTime = nanoTime;
        this.tasks = tasks;
        jobs = List.of(
                new MaintenanceJob(Duration.ZERO, this::failExpired),
                new MaintenanceJob(Duration.ofMinutes(1), this::prune),
                new MaintenanceJob(Duration.ofMinutes(1), store::runMaintenance),
                new MaintenanceJob(Duration.ZERO, store::checkEncryptionKeys));
    }

    public void start(BackgroundJobs background) {
        background.start(Job.EXPIRE_AND_DELETE_OLD_TASKS, () -> {
            if (runRound()) {
                background.runSoon(Job.EXPIRE_AND_DELETE_OLD_TASKS);
            }
        });
    }

    /** Runs one chunk of each job that is due. Returns whether a job has work left. */
    boolean runRound() {
        if (!lease.isHeld()) {
            return false;
        }
        IndependentActions actions = new IndependentActions();
        jobs.forEach(job -> actions.run(job::runIfDue));
        if (!hasStoredRetentions) {
            actions.run(this::storeRetentions); // Other nodes already delete tasks.
        }
        actions.throwIfFailed();
        return jobs.stream().anyMatch(job -> job.hasWorkLeft);
    }

    private boolean prune() {
        storeRetentions();
        return store.prune(store.now().minus(defaultRetention), PRUNED_PER_ROUND) == PRUNED_PER_ROUND;
    }

    /** Stores the retentions of this node's tasks. This is repeated, because a node of another version may overwrite them. */
    private void storeRetentions() {
        Map<String, Duration> stored = store.retentions();
        for (TaskDefinition task : tasks) {
            Duration declared = task.stored().retention();
            if (task.isStored() && replaces(declared, stored.get(task.name()))) {
                store.setRetention(task.name(), declared);
            }
        }
        hasStoredRetentions = true;
    }

    /** Only a declaration shortens a retention. A node without one may be an older version, and a deletion cannot be undone. */
    private boolean replaces(@Nullable Duration declared, @Nullable Duration stored) {
        return declared == null ? stored != null && stored.compareTo(defaultRetention) <= 0 : !declared.equals(stored);
    }

    /** Fails a chunk of expired tasks, parks the placeholders among them, and returns whether there were any. */
    public boolean failExpired() {
        List<TaskRecord> outdated = store.outdated(EXPIRED_PER_ROUND);
        if (outdated.isEmpty()) {
            return false;
        }
        // The query has compared the time. A task may since have been claimed, or replaced with a new time to live.
        Map<Boolean, List<String>> idsByIsPlaceholder = outdated.stream()
                .collect(Collectors.groupingBy(
                        TaskRecord::isPlaceholder, Collectors.mapping(TaskRecord::id, Collectors.toList())));
        List<TaskChange> expired = new ArrayList<>();
        idsByIsPlaceholder.forEach((isPlaceholder, ids) -> expired.addAll(
                isPlaceholder
                        // No failure handler runs, because it could compensate for a transaction that never committed.
                        ? store.change(
                                ids,
                                task -> outdated.contains(task) ? Transitions.parkPlaceholder(task, store.now()) : task)
                        : writer.change(
                                ids,
                                task -> outdated.contains(task) ? Transitions.markExpired(task, store.now()) : task)));
        expired.stream()
                .limit(LOGGED_PER_ROUND)
                .forEach(change -> FailureLog.logIfFailed(change.before(), change.after()));
        int failedCount = expired.size();
        if (failedCount > LOGGED_PER_ROUND) {
            log.error(
                    "{} more durable tasks are FAILED or PARKED because their time to live has expired. "
                            + "/actuator/ha/durable?state=failed lists them",
                    failedCount - LOGGED_PER_ROUND);
        }
        return failedCount > 0;
    }

    private final class MaintenanceJob {

        private final Duration interval;
        private final BooleanSupplier chunk;
        private long dueNanos;
        private boolean hasWorkLeft;

        /** @param chunk runs one chunk, and returns whether work is left */
        MaintenanceJob(Duration interval, BooleanSupplier chunk) {
            this.interval = interval;
            this.chunk = chunk;
            dueNanos = nanoTime.getAsLong() + interval.toNanos();
        }

        void runIfDue() {
            long now = nanoTime.getAsLong();
            if (hasWorkLeft || now - dueNanos >= 0) {
                // Set before the chunk runs, so that a failed chunk is retried only after the interval.
                dueNanos = now + interval.toNanos();
                hasWorkLeft = false;
                hasWorkLeft = chunk.getAsBoolean();
            }
        }
    }
}
