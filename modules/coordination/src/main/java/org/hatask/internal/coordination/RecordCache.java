package org.hatask.internal.coordination;

import java.util.List;
import java.util.Optional;

/** A {@link Store.Copy} with a lifecycle: it may be started and closed repeatedly, and reports whether it is loaded. The loop owns the state. */
public final class RecordCache {

    private enum State {
        NEW,
        LOADING,
        LOADED,
        CLOSED
    }

    private final Store.Copy copy;
    private State state = State.NEW;

    /**
     * @param children whether to cache the records directly below the path instead of the record at the path
     * @param changed called on the loop when the cache has been loaded, and after every change, also before it is loaded
     */
    public RecordCache(Store store, String path, boolean children, Runnable changed) {
        this.copy = store.copy(path, children, () -> onLoaded(changed), changed);
    }

    private void onLoaded(Runnable changed) {
        if (state == State.LOADING) {
            state = State.LOADED;
            changed.run();
        }
    }

    public void start() {
        if (state == State.NEW) {
            state = State.LOADING;
            copy.start();
        }
    }

    public boolean isStarted() {
        return state != State.NEW;
    }

    public boolean isLoaded() {
        return state == State.LOADED;
    }

    public Optional<Entry> get(String path) {
        return copy.get(path);
    }

    public List<Entry> all() {
        return copy.all();
    }

    public void close() {
        if (state == State.LOADING || state == State.LOADED) {
            copy.close();
        }
        state = State.CLOSED;
    }
}
