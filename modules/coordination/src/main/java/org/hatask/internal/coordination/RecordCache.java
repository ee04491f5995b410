package org.hatask.internal.coordination;

import java.util.List;
import java.util.Optional;

/**
 * A {@link Store.LocalCopy} with a lifecycle. The cache tolerates repeated calls of start and close, and reports whether loading has
 * finished. The loop owns the state.
 */
public final class RecordCache {

    private enum CacheState {
        NEW,
        LOADING,
        LOADED,
        CLOSED
    }

    private final Store.LocalCopy copy;
    private CacheState state = CacheState.NEW;

    /**
     * @param children whether to cache the records directly below the path instead of the record at the path
     * @param changed called on the loop when loading has finished, and after every change, even during loading
     */
    public RecordCache(Store store, String path, boolean children, Runnable changed) {
        this.copy = store.localCopy(path, children, () -> onLoaded(changed), changed);
    }

    private void onLoaded(Runnable changed) {
        if (state == CacheState.LOADING) {
            state = CacheState.LOADED;
            changed.run();
        }
    }

    public void start() {
        if (state == CacheState.NEW) {
            state = CacheState.LOADING;
            copy.start();
        }
    }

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
