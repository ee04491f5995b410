package org.hatask.internal.durable.batch;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.util.function.SingletonSupplier;

/**
 * Finds the tasks that must not start, because the cancellation of their batch has not reached them yet. A batch is read about
 * once a second while its tasks start on this node. Thread-safe.
 */
final class CancellingBatches {

    private static final Duration MAX_AGE = Duration.ofSeconds(1);

    /** Limits the reads for one task, also if corrupt records form a cycle. */
    static final int MAX_DEPTH = 100;

    private record Seen(boolean isCancelling, @Nullable String outer) {}

    /** The batch states that were read since the given time. All entries expire together, so that finished batches need no removal. */
    private record Cache(long since, Map<String, SingletonSupplier<Seen>> batches) {}

    private final BatchStore store;
    private final LongSupplier nanoTime;
    private volatile Cache cache;

    CancellingBatches(BatchStore store, LongSupplier nanoTime) {
        this.store = store;
        this.nanoTime = nanoTime;
        cache = new Cache(nanoTime.getAsLong(), new ConcurrentHashMap<>());
    }

    /** Returns whether this batch, or a batch that encloses it, is being cancelled. */
    boolean contains(String batchId) {
        String id = batchId;
        for (int depth = 0; id != null && depth < MAX_DEPTH; depth++) {
            Seen seen = lookUp(id);
            if (seen.isCancelling()) {
                return true;
            }
            id = seen.outer();
        }
        return false;
    }

    private Seen lookUp(String id) {
        long now = nanoTime.getAsLong();
        Cache current = cache;
        if (now - current.since() >= MAX_AGE.toNanos()) {
            current = new Cache(now, new ConcurrentHashMap<>());
            cache = current;
        }
        // A computation blocks other keys of the map, so the store is read afterwards.
        return current.batches()
                .computeIfAbsent(id, any -> SingletonSupplier.of(() -> read(id)))
                .obtain();
    }

    private Seen read(String id) {
        Optional<Batch> batch = store.find(id);
        return new Seen(
                batch.filter(found -> found.state == Batch.State.CANCELLING).isPresent(),
                batch.flatMap(Batch::outerId).orElse(null));
    }
}
