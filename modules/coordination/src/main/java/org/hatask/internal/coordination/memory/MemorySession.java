package org.hatask.internal.coordination.memory;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.coordination.store.StoreContents;
import org.hatask.internal.coordination.store.StoreRecord;
import org.hatask.internal.coordination.store.StoreResponse;
import org.hatask.internal.coordination.store.StoreResponse.ResultCode;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.coordination.store.StoreWrite;
import org.jspecify.annotations.Nullable;

/** A session with a {@link MemoryServer}. The lease stays valid until the server closes the session. */
final class MemorySession implements StoreSession {

    private final MemoryStore store;
    private final long id;
    private volatile boolean open = true;

    MemorySession(MemoryStore store, long id) {
        this.store = store;
        this.id = id;
    }

    MemoryStore store() {
        return store;
    }

    boolean isOpen() {
        return open;
    }

    void markClosed() {
        open = false;
    }

    StoreResponse closedResponse() {
        return StoreResponse.failure(ResultCode.SESSION_ENDED, -1, "the session has ended");
    }

    @Override
    public long id() {
        return id;
    }

    @Override
    public Duration timeout() {
        return store.sessionTimeout();
    }

    @Override
    public Duration leaseRemaining() {
        // The lease does not run down. This constant imitates a lease that was just renewed.
        return open ? timeout().dividedBy(10).multipliedBy(9) : Duration.ZERO;
    }

    @Override
    public boolean isConfirmed() {
        return store.session() == this;
    }

    @Override
    public CompletableFuture<StoreResponse> write(List<StoreWrite> writes) {
        return store.execute(this, () -> store.server().write(this, writes), this::closedResponse);
    }

    @Override
    public CompletableFuture<StoreResponse> read(List<String> paths) {
        return store.execute(
                this,
                () -> {
                    StoreContents snapshot = store.watches().contents();
                    List<@Nullable StoreRecord> found = new ArrayList<>();
                    paths.forEach(path -> found.add(snapshot.get(path)));
                    return StoreResponse.read(found, Set.of());
                },
                this::closedResponse);
    }

    @Override
    public CompletableFuture<@Nullable List<String>> listChildren(String path, @Nullable Runnable changed) {
        return store.execute(this, () -> store.watches().listChildren(path, changed), () -> null);
    }

    @Override
    public void watchDeletion(String path, Runnable onDeleted) {
        var _ = store.execute(
                this,
                () -> {
                    store.watches().watchDeletion(path, onDeleted);
                    return true;
                },
                () -> false);
    }

    @Override
    public CompletableFuture<StoreResponse> createMissing(List<String> paths) {
        return store.execute(
                this,
                () -> {
                    for (String path : paths) {
                        StoreResponse response =
                                store.server().write(this, List.of(StoreWrite.create(path, new byte[0])));
                        if (!response.isDone() && response.result() != ResultCode.EXISTS) {
                            return response;
                        }
                    }
                    return StoreResponse.done(null);
                },
                this::closedResponse);
    }
}
