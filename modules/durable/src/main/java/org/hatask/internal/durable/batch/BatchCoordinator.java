package org.hatask.internal.durable.batch;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.worker.BackgroundJobs;
import org.hatask.internal.durable.worker.IndependentActions;
import org.hatask.internal.durable.worker.Job;
import org.hatask.internal.durable.worker.JobThread;

/**
 * Decides when this node {@linkplain BatchStateMachine advances} batches. Every node polls the batches that are due, which alone
 * completes every batch. In addition, a node checks a batch right after it has changed a parent or a member of that batch.
 *
 * <p>Any thread may request a check. One thread makes all advances.
 */
final class BatchCoordinator {

    private static final int BATCHES_PER_ROUND = 100;

    /** The pause after a round of requested checks, as a multiple of its duration. Busy batches would otherwise be counted without pause. */
    private static final int PAUSE_FACTOR = 20;

    private static final Duration MAX_PAUSE = Duration.ofMillis(500);

    private final TaskStore tasks;
    private final BatchStore store;
    private final Predicate<Batch> mayAdvance;
    private final Predicate<Batch> advance;
    private final BackgroundJobs jobs;
    private final Set<String> requested = ConcurrentHashMap.newKeySet();

    /** The batches whose next advance can follow at once. */
    private final Set<String> continuing = new LinkedHashSet<>();

    /** Whether a round of requested checks is queued, running or followed by its pause. */
    private final AtomicBoolean isChecking = new AtomicBoolean();

    /** @param advance see {@link BatchStateMachine#advance} */
    BatchCoordinator(
            TaskStore tasks,
            BatchStore store,
            Predicate<Batch> mayAdvance,
            Predicate<Batch> advance,
            BackgroundJobs jobs) {
        this.tasks = tasks;
        this.store = store;
        this.mayAdvance = mayAdvance;
        this.advance = advance;
        this.jobs = jobs;
    }

    void start() {
        jobs.start(Job.CHECK_BATCHES, this::checkRequested);
        jobs.start(Job.CONTINUE_BATCHES, this::continueBatches);
        jobs.start(Job.POLL_BATCHES, this::poll);
    }

    /** Requests a check of the batch with this id. Does not block. */
    void wake(String id) {
        requested.add(id);
        if (isChecking.compareAndSet(false, true)) {
            jobs.runSoon(Job.CHECK_BATCHES);
        }
        jobs.wake(Job.POLL_BATCHES);
    }

    private void poll() {
        Instant now = tasks.now();
        // Every unfinished batch is due within this time, and so keeps the poll awake.
        List<Batch> dueSoon = store.due(now.plus(Batch.MAX_CHECK_INTERVAL), BATCHES_PER_ROUND).stream()
                .filter(mayAdvance)
                .toList();
        if (!dueSoon.isEmpty()) {
            jobs.wake(Job.POLL_BATCHES);
        }
        List<Batch> due =
                dueSoon.stream().filter(batch -> !batch.checkAt.isAfter(now)).toList();
        advance(due);
        // Batches that only wait must not keep this thread busy, but a backlog of old batches must shrink.
        if (due.size() == BATCHES_PER_ROUND
                && due.stream().filter(batch -> batch.state.isFinished()).count() > BATCHES_PER_ROUND / 2) {
            jobs.runSoon(Job.POLL_BATCHES);
        }
    }

    private void checkRequested() {
        long start = System.nanoTime();
        try {
            advanceSome(requested);
        } finally {
            // Many different batches need many checks, so a full round is followed by no pause.
            long pause = requested.size() >= BATCHES_PER_ROUND
                    ? 0
                    : Math.min(MAX_PAUSE.toNanos(), (System.nanoTime() - start) * PAUSE_FACTOR);
            jobs.schedule(JobThread.BATCHES, this::endPause, pause);
        }
    }

    private void endPause() {
        isChecking.set(false);
        requested.stream().findAny().ifPresent(this::wake);
    }

    private void continueBatches() {
        advanceSome(continuing);
    }

    private void advanceSome(Set<String> ids) {
        List<String> some = ids.stream().limit(BATCHES_PER_ROUND).toList();
        some.forEach(ids::remove);
        advance(store.find(some));
    }

    private void advance(List<Batch> batches) {
        IndependentActions actions = new IndependentActions();
        for (Batch batch : batches) {
            actions.run(() -> {
                if (advance.test(batch)) {
                    continuing.add(batch.id);
                }
            });
        }
        if (!continuing.isEmpty()) {
            jobs.runSoon(Job.CONTINUE_BATCHES);
        }
        actions.throwIfFailed();
    }
}
