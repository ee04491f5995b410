package org.hatask.internal.zookeeper.tasks;

import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.AsyncCallback.Children2Callback;
import org.apache.zookeeper.AsyncCallback.DataCallback;
import org.apache.zookeeper.AsyncCallback.MultiCallback;
import org.apache.zookeeper.AsyncCallback.StatCallback;
import org.apache.zookeeper.AsyncCallback.VoidCallback;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.WatcherType;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.hatask.internal.zookeeper.MultiResult;
import org.jspecify.annotations.Nullable;

/**
 * Sends the asynchronous requests of the task store over one <em>handle</em>, which is a {@link ZooKeeper} object with
 * one session. Requests bypass Curator, because Curator would repeat a write whose response was lost. Callbacks run on
 * {@code thread}, in the order in which the server sent the responses. Each callback runs once, with a connection error
 * if no response arrives.
 */
record AsyncZooKeeper(ZooKeeper handle, Executor thread) {

    @FunctionalInterface
    interface DataHandler {
        void done(Code code, byte @Nullable [] data, @Nullable Stat stat);
    }

    @FunctionalInterface
    interface ChildrenHandler {
        void done(Code code, List<String> names, @Nullable Stat stat);
    }

    void write(List<Op> operations, Consumer<MultiResult> then) {
        long sent = System.nanoTime();
        MultiCallback callback = (rc, path, context, results) -> {
            MultiResult written =
                    new MultiResult(Code.get(rc), results == null ? List.of() : results, sent, System.nanoTime());
            thread.execute(() -> then.accept(written));
        };
        handle.multi(operations, callback, null);
    }

    void exists(String path, BiConsumer<Code, @Nullable Stat> then) {
        StatCallback callback = (rc, requested, context, stat) -> thread.execute(() -> then.accept(Code.get(rc), stat));
        handle.exists(path, false, callback, null);
    }

    void read(String path, DataHandler then) {
        DataCallback callback =
                (rc, requested, context, data, stat) -> thread.execute(() -> then.done(Code.get(rc), data, stat));
        handle.getData(path, false, callback, null);
    }

    void children(String path, ChildrenHandler then) {
        Children2Callback callback = (rc, requested, context, names, stat) ->
                thread.execute(() -> then.done(Code.get(rc), names == null ? List.of() : names, stat));
        handle.getChildren(path, false, callback, null);
    }

    /** Adds a persistent watch for the path and all its descendants. */
    void watchAll(String path, Watcher watcher, Consumer<Code> then) {
        VoidCallback callback = (rc, requested, context) -> thread.execute(() -> then.accept(Code.get(rc)));
        handle.addWatch(path, watcher, AddWatchMode.PERSISTENT_RECURSIVE, callback, null);
    }

    void unwatch(String path, Watcher watcher) {
        VoidCallback ignoreResult = (rc, requested, context) -> {};
        handle.removeWatches(path, watcher, WatcherType.Any, true, ignoreResult, null);
    }
}
