package org.hatask.internal.durable.worker;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.execute.DaemonThreads;

/**
 * Writes progress, and checkpoints outside a transaction, on its own thread. The entries that arrive during a write form the next batch.
 * A write is repeated until a store outage ends. Thread-safe.
 */
final class JournalWriter implements AutoCloseable {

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
            thread.execute(this::writeBatch);
        } catch (RejectedExecutionException e) {
            pending.written().complete(false);
        }
        return pending.written();
    }

    private void writeBatch() {
        List<Pending> batch = new ArrayList<>();
        if (queue.drainTo(batch) == 0) {
            return;
        }
        try {
            List<JournalStore.Entry> written = TaskStoreOutage.outlast(
                    () -> store.write(batch.stream().map(Pending::entry).toList()), () -> false);
            batch.forEach(each -> each.written().complete(written.contains(each.entry())));
        } catch (RuntimeException | Error e) {
            batch.forEach(each -> each.written().completeExceptionally(e));
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
        queue.forEach(pending -> pending.written().complete(false));
    }
}
