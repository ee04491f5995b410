package org.hatask.internal.durable.worker;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.execute.DaemonThreads;

/**
 * Writes progress, and checkpoints outside a transaction, on its own thread. The entries that arrive during a write form the next batch.
 * A write is repeated until a store outage ends, or the row of its task is unlocked. Thread-safe.
 */
final class JournalWriter implements AutoCloseable {

    private static final long LOCKED_RETRY_MILLIS = 100;

    private record Pending(JournalStore.Entry entry, CompletableFuture<Boolean> written) {}

    private final JournalStore store;
    private final BlockingQueue<Pending> queue = new LinkedBlockingQueue<>();
    private final ExecutorService thread = Executors.newSingleThreadExecutor(new DaemonThreads("ha-durable-journal-"));

    JournalWriter(JournalStore store) {
        this.store = store;
    }

    /** Queues the entry. The result is false if the claim has ended or this writer is closed. */
    CompletableFuture<Boolean> write(JournalStore.Entry entry) {
        Pending pending = new Pending(entry, new CompletableFuture<>());
        queue.add(pending);
        try {
            thread.execute(this::writeQueued);
        } catch (RejectedExecutionException e) {
            pending.written().complete(false);
        }
        return pending.written();
    }

    private void writeQueued() {
        List<Pending> batch = new ArrayList<>();
        queue.drainTo(batch);
        try {
            while (!batch.isEmpty()) {
                writeBatch(batch);
                batch.removeIf(each -> each.written().isDone());
                Pending next = batch.isEmpty() ? null : queue.poll(LOCKED_RETRY_MILLIS, TimeUnit.MILLISECONDS);
                if (next != null) {
                    batch.add(next);
                    queue.drainTo(batch);
                }
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
            batch.forEach(each -> each.written().complete(false));
        }
    }

    /** Completes all entries except those whose task is locked. */
    private void writeBatch(List<Pending> batch) {
        try {
            List<JournalStore.Entry> written = TaskStoreOutage.outlast(
                    () -> store.write(batch.stream().map(Pending::entry).toList()), () -> false);
            for (Pending each : batch) {
                if (written.contains(each.entry())) {
                    each.written().complete(true);
                } else if (!TaskStoreOutage.outlast(
                        () -> store.isClaimed(each.entry().task()), () -> false)) {
                    each.written().complete(false);
                }
            }
        } catch (RuntimeException | Error e) {
            List<Pending> open =
                    batch.stream().filter(each -> !each.written().isDone()).toList();
            if (batch.size() > 1 && !thread.isShutdown()) {
                // The store may have rejected only one of the entries.
                open.forEach(each -> writeBatch(List.of(each)));
            } else {
                open.forEach(each -> each.written().completeExceptionally(e));
            }
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
        queue.forEach(pending -> pending.written().complete(false));
    }
}
