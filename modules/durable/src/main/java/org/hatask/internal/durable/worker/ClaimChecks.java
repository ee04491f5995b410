package org.hatask.internal.durable.worker;

import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import org.hatask.StoreUnavailableException;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;

/**
 * Asks the store whether running attempts still hold their claims. The checks that arrive during a query share the next query, which one
 * of their threads runs. So the checks use only one connection, and no answer is older than its check. Thread-safe.
 */
final class ClaimChecks {

    private record Check(CompletableFuture<Boolean> answer, TaskRecord claim) {}

    private final TaskStore store;
    private final Queue<Check> openChecks = new ConcurrentLinkedQueue<>();

    /** Fair, so that the threads that have their answers leave before the next query starts. */
    private final ReentrantLock querying = new ReentrantLock(true);

    ClaimChecks(TaskStore store) {
        this.store = store;
    }

    /** Returns whether the store has the claim. A failed query throws only on its own thread, whose interrupt may be the cause. */
    boolean isHeld(TaskRecord claim) {
        Check own = new Check(new CompletableFuture<>(), claim);
        openChecks.add(own);
        try {
            lock(claim);
            try {
                if (!own.answer().isDone()) {
                    answerAll(List.copyOf(openChecks));
                }
                return own.answer().join();
            } finally {
                querying.unlock();
            }
        } finally {
            openChecks.remove(own);
        }
    }

    /** Only a new interrupt ends the wait, so that a step that has restored its interrupt flag still gets an answer. */
    private void lock(TaskRecord claim) {
        boolean interrupted = Thread.interrupted();
        try {
            querying.lockInterruptibly();
        } catch (InterruptedException e) {
            interrupted = true;
            throw new StoreUnavailableException("Task " + claim + " was interrupted while its claim was checked.", e);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void answerAll(List<Check> checks) {
        List<String> ids = checks.stream().map(check -> check.claim().id()).toList();
        Map<String, TaskRecord> records =
                store.summaries(ids).stream().collect(Collectors.toMap(TaskRecord::id, task -> task));
        for (Check check : checks) {
            TaskRecord stored = records.get(check.claim().id());
            check.answer().complete(stored != null && stored.hasClaimOf(check.claim()));
        }
    }
}
