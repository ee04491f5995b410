package org.hatask.internal.coordination.store;

import java.util.List;
import java.util.Optional;

/**
 * Keeps an up-to-date copy of records of the coordination store, so that reading them needs no request. Adds a lifecycle to
 * {@link CoordinationStore.LocalCopy}: the cache tolerates repeated calls of start and close, and reports whether loading has finished. The
 * coordination thread (the {@link Loop}) owns the state.
 */
public final class RecordCache {

    private enum CacheState {
        NEW,
        LOADING,
        LOADED,
        CLOSED
    }

    private final CoordinationStore.LocalCopy copy;
    private CacheState state = CacheState.NEW;

    /**
     * @param cacheChildren whether to cache the records directly below the path instead of the record at the path
     * @param onChanged called on the loop when loading has finished, and after every change, even during loading
     */
    public RecordCache(CoordinationStore store, String path, boolean cacheChildren, Runnable onChanged) {
        this.copy = store.localCopy(path, cacheChildren, () -> onLoaded(onChanged), onChanged);
    }

    private void onLoaded(Runnable onChanged) {
        if (state == CacheState.LOADING) {
            state = CacheState.LOADED;
            onChanged.run();
        }
    }

    public void start() {
        if (state == CacheState.NEW) {
            state = CacheState.LOADING;
            copy.start();
        }
    }

    /** Returns whether {@link #start()} would have no effect, because the cache was already started or closed. */
    public boolean isStarted() {
        return state != CacheState.NEW;
    }

    public boolean isLoaded() {
        return state == CacheState.LOADED;
    }

    public Optional<StoreRecord> get(String path) {
        return copy.get(path);
    }

    public List<StoreRecord> all() {
        return copy.all();
    }

    public void close() {
        if (state == CacheState.LOADING || state == CacheState.LOADED) {
            copy.close();
        }
        state = CacheState.CLOSED;
    }
}
