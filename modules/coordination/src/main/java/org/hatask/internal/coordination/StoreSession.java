package org.hatask.internal.coordination;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A session with the {@link Store}. It ends by itself when nothing was heard of this process for its timeout, and what it owns goes
 * with it. Requests are carried out in the order in which they were made; none of them is ever repeated, so that what came of one
 * is known, or known to be unknown. Thread-safe; futures complete on the store's thread.
 */
public interface StoreSession {

    /** Owner of the records that were made with it; never 0. */
    long id();

    /** How long it lives after the last sign of life, as granted. */
    Duration timeout();

    /**
     * How long it certainly lives yet, whatever happens; zero when that is over or was never proved. By this process's monotonic
     * clock, so that whoever wakes from a pause asks and knows.
     */
    Duration leaseRemaining();

    /** Whether a write was acknowledged that was sent after the last interruption. */
    boolean isConfirmed();

    /** Whether it certainly lives, and this node is in touch with the store. */
    default boolean hasValidLease() {
        return isConfirmed() && !leaseRemaining().isZero();
    }

    /** All or none. Every one that is acknowledged is a sign of life. */
    CompletableFuture<StoreResponse> write(List<StoreWrite> writes);

    /** The records at these paths, all of the same moment. */
    CompletableFuture<StoreResponse> read(List<String> paths);

    /**
     * Names of the records directly below; completes with null when they cannot be read.
     *
     * @param changed told once, on any thread, when they change; the same object is told once for all of its questions
     */
    CompletableFuture<@Nullable List<String>> listChildren(String path, @Nullable Runnable changed);

    /** Tells once when the record has been deleted. */
    void watchDeletion(String path, Runnable ended);

    /** Makes what is missing, in order, each empty and owned by nobody. Completes with the first answer that is a problem, or with DONE. */
    CompletableFuture<StoreResponse> createMissing(List<String> paths);
}
