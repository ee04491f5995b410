package org.hatask.internal.zookeeper.tasks;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.framework.state.ConnectionStateListener;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.data.Stat;
import org.hatask.internal.durable.ClaimTurns;
import org.hatask.internal.supervision.GuardedScheduler;
import org.hatask.internal.text.OneLine;
import org.hatask.internal.zookeeper.MultiResult;
import org.hatask.internal.zookeeper.ZooKeeperAccess;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link TaskCache}, this node's copy of all durable tasks, in sync with ZooKeeper, and sends the writes of
 * {@link ZooKeeperTaskStore}. Loads all data after each connect, and then applies the changes that one recursive watch
 * reports.
 *
 * <p>{@link ZnodeLayout} defines the paths, buckets and workers; its fixed znodes are called <em>structural</em>. A
 * <em>handle</em> is one {@code ZooKeeper} object, which Curator replaces for each new session. A task record that this
 * node cannot read is quarantined: the cache keeps only its id, and this node does not run the task.
 *
 * <p>The thread {@code ha-task-store}, called the store's thread below, owns the state and is the only writer of the
 * cache. Responses and events reach that thread in the order in which the server sent them, so older data never
 * overwrites newer data. A write of this node is applied to the cache before its future completes.
 */
final class CacheSynchronizer implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(CacheSynchronizer.class);

    /** The lease length to assume if a worker's znode has no valid length. */
    private static final Duration UNKNOWN_LEASE = Duration.ofMinutes(1);

    private static final Duration NOTIFICATION_DELAY = ClaimTurns.MAX_DELAY.dividedBy(3);

    private static final byte[] EMPTY = new byte[0];

    /** Stands in for the zxid, the id of the last ZooKeeper transaction, of a znode whose ACL forbids reading. */
    private static final long UNKNOWN_ZXID = -1;

    private final ZooKeeperAccess access;
    private final ZnodeLayout layout;
    private final SealedRecords records;
    private final TaskCache cache;
    private final ZooKeeperClock clock;
    private final LongSupplier nanoTime;
    private final ConnectionStateListener connectionListener = (client, state) -> connectionChanged(state);
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final AtomicBoolean notificationScheduled = new AtomicBoolean();
    private final ScheduledExecutorService thread = new GuardedScheduler(1, task -> {
        Thread created = new Thread(task, "ha-task-store");
        created.setDaemon(true);
        return created;
    });

    private final Object stateLock = new Object();
    /** Written by the store's thread, and by {@link #close}. Guarded by {@link #stateLock}. */
    private SyncState syncState = SyncState.UNSYNCED;
    /** The reason why the cache is not synced. Guarded by {@link #stateLock}. */
    private String unsyncedReason = "there is no connection to ZooKeeper yet";

    /** The current handle; null before the first connect. Written by the store's thread. */
    private volatile @Nullable AsyncZooKeeper currentClient;

    // The store's thread owns the following fields.
    private @Nullable Watcher watcher;
    /** Numbers the full loads, so that an older load stops when a newer one has started. */
    private int loadNumber;
    /** The ids of the tasks that are being read, each with the callbacks that requested another read in the meantime. */
    private final Map<String, List<Consumer<Code>>> pendingRefreshes = new HashMap<>();

    private enum SyncState {
        /** There is no usable connection, or the last load has failed. */
        UNSYNCED,
        LOADING,
        /** The cache is loaded, and the watch keeps the cache up to date. */
        SYNCED,
        CLOSED
    }

    CacheSynchronizer(
            ZooKeeperAccess access,
            ZnodeLayout layout,
            SealedRecords records,
            TaskCache cache,
            ZooKeeperClock clock,
            LongSupplier nanoTime) {
        this.access = access;
        this.layout = layout;
        this.records = records;
        this.cache = cache;
        this.clock = clock;
        this.nanoTime = nanoTime;
    }

    void start() {
        access.client().getConnectionStateListenable().addListener(connectionListener);
        if (access.client().getZookeeperClient().isConnected()) {
            execute(this::onConnected);
        }
    }

    void addListener(Runnable listener) {
        listeners.add(listener);
    }

    // Methods for any thread

    /**
     * Waits until the cache is synced, the deadline has passed or the store is closed.
     *
     * @return null if the cache is synced, and otherwise the reason
     */
    @Nullable
    String awaitSynced(long deadlineNanos) throws InterruptedException {
        boolean reloadRequested = false;
        synchronized (stateLock) {
            while (syncState != SyncState.SYNCED) {
                long left = deadlineNanos - System.nanoTime();
                if (syncState == SyncState.CLOSED || left <= 0) {
                    return unsyncedReason;
                }
                if (syncState == SyncState.UNSYNCED && !reloadRequested) {
                    reloadRequested = true; // The cause of the last failed load may have been fixed.
                    execute(this::onConnected);
                }
                stateLock.wait(Math.max(1, left / 1_000_000));
            }
            return null;
        }
    }

    /**
     * Sends a transaction once, without retries.
     *
     * @param applied updates the cache after a successful write; runs on the store's thread
     * @return a future for the result
     */
    CompletableFuture<MultiResult> write(List<Op> operations, Runnable applied) {
        AsyncZooKeeper client = currentClient;
        long now = System.nanoTime();
        if (client == null) {
            return CompletableFuture.completedFuture(new MultiResult(Code.CONNECTIONLOSS, List.of(), now, now));
        }
        CompletableFuture<MultiResult> future = new CompletableFuture<>();
        client.write(operations, written -> {
            if (written.isOk()) {
                sampleClock(written);
                if (client == currentClient) {
                    applied.run();
                    notifyListeners();
                }
            }
            future.complete(written);
        });
        return future;
    }

    /** Reloads a task if the task has changed. Completes when the cache is updated. */
    CompletableFuture<Code> fetch(String id) {
        CompletableFuture<Code> future = new CompletableFuture<>();
        execute(() -> refresh(id, future::complete));
        return future;
    }

    /**
     * Reloads the lease of a worker.
     *
     * @return a future for the version of the worker's znode, or for null if the znode is missing or cannot be read
     */
    CompletableFuture<@Nullable Integer> fetchLease(String worker) {
        CompletableFuture<@Nullable Integer> future = new CompletableFuture<>();
        execute(() -> readLease(worker, stat -> future.complete(stat == null ? null : stat.getVersion())));
        return future;
    }

    /** Reloads the paused task names. Completes when the cache is updated. */
    CompletableFuture<Code> fetchPaused() {
        CompletableFuture<Code> future = new CompletableFuture<>();
        execute(() -> readPaused(future::complete));
        return future;
    }

    /**
     * Notifies the listeners after a short delay. Used when a task is due but another worker may claim it first (see
     * {@link ClaimTurns}), because no event reports that this node's turn has come. Concurrent requests are merged.
     */
    void notifyListenersSoon() {
        if (notificationScheduled.compareAndSet(false, true)) {
            schedule(NOTIFICATION_DELAY, () -> {
                notificationScheduled.set(false);
                notifyListeners();
            });
        }
    }

    /** Reads the content of a znode as text. Completes with null if the znode is missing or the read fails. */
    CompletableFuture<@Nullable String> fetchText(String path) {
        CompletableFuture<@Nullable String> future = new CompletableFuture<>();
        AsyncZooKeeper client = currentClient;
        if (client == null) {
            future.complete(null);
        } else {
            client.read(
                    path,
                    (code, data, stat) ->
                            future.complete(data == null ? null : new String(data, StandardCharsets.UTF_8)));
        }
        return future;
    }

    /** Reads the names of a znode's children. Completes with an empty list if the znode is missing, and with null if the read fails. */
    CompletableFuture<@Nullable List<String>> fetchChildren(String path) {
        CompletableFuture<@Nullable List<String>> future = new CompletableFuture<>();
        AsyncZooKeeper client = currentClient;
        if (client == null) {
            future.complete(null);
        } else {
            client.children(
                    path,
                    (code, names, stat) -> future.complete(code == Code.OK || code == Code.NONODE ? names : null));
        }
        return future;
    }

    /** Recreates missing structural znodes and reloads all data. */
    void repair() {
        execute(() -> markUnsynced("structural znodes were missing", true));
    }

    // Connection handling. From here on, the work runs on the store's thread.

    private void connectionChanged(ConnectionState state) {
        if (state == ConnectionState.CONNECTED || state == ConnectionState.RECONNECTED) {
            execute(this::onConnected);
        }
    }

    private void onConnected() {
        if (!access.client().getZookeeperClient().isConnected()) {
            return; // Curator reports the next connect.
        }
        AsyncZooKeeper current = currentClient;
        try {
            var handle = access.client().getZookeeperClient().getZooKeeper();
            if (current == null || current.handle() != handle) {
                current = new AsyncZooKeeper(handle, this::execute);
                currentClient = current;
                watcher = newWatcher(current);
            } else if (syncState() != SyncState.UNSYNCED) {
                return;
            }
        } catch (Exception e) {
            log.debug("The task store's connection to ZooKeeper was lost immediately after connecting", e);
            return;
        }
        loadAll(current);
    }

    private Watcher newWatcher(AsyncZooKeeper client) {
        return event -> execute(() -> {
            if (client == currentClient) {
                onWatchEvent(event);
            }
        });
    }

    private void onWatchEvent(WatchedEvent event) {
        if (event.getType() == EventType.None) {
            // Unlike Curator's state changes, these events are ordered with the responses on this connection.
            if (event.getState() == KeeperState.SyncConnected) {
                onConnected();
            } else {
                markUnsynced("the connection was lost", false);
            }
            return;
        }
        onZnodeChanged(layout.classify(event.getPath()), event.getType());
    }

    private void markUnsynced(String reason, boolean reloadNow) {
        loadNumber++;
        transitionTo(SyncState.UNSYNCED, reason);
        if (reloadNow) {
            onConnected();
        }
    }

    private SyncState syncState() {
        synchronized (stateLock) {
            return syncState;
        }
    }

    private void transitionTo(SyncState next, String reason) {
        synchronized (stateLock) {
            if (syncState != SyncState.CLOSED) {
                syncState = next;
                unsyncedReason = reason;
                stateLock.notifyAll();
            }
        }
    }

    // Full load

    private void loadAll(AsyncZooKeeper client) {
        transitionTo(SyncState.LOADING, "the tasks are still being loaded");
        FullLoad load = new FullLoad(client, ++loadNumber);
        restartReads();
        load.ensureLayout(() -> load.watch(
                () -> load.loadTime(() -> load.loadWorkers(() -> load.loadPaused(() -> load.loadBucket(0))))));
    }

    /**
     * Restarts the reads that are in progress. A read whose response was lost would block all later reads of its task.
     */
    private void restartReads() {
        Map<String, List<Consumer<Code>>> waiting = new HashMap<>(pendingRefreshes);
        pendingRefreshes.clear();
        waiting.forEach((id, callers) -> callers.forEach(caller -> refresh(id, caller)));
    }

    private Watcher watcher() {
        Watcher current = watcher;
        if (current == null) {
            throw new IllegalStateException("The ZooKeeper handle has no watcher");
        }
        return current;
    }

    /** Loads all data once, step by step. Stops at the first failure, and stops silently when a newer load has started. */
    private final class FullLoad {

        private final AsyncZooKeeper client;
        private final int number;

        FullLoad(AsyncZooKeeper client, int number) {
            this.client = client;
            this.number = number;
        }

        private boolean isSuperseded() {
            return number != loadNumber || client != currentClient;
        }

        /** Runs the next step if the request has succeeded, and otherwise fails the load. */
        private void check(String action, Code code, Runnable next) {
            if (isSuperseded()) {
                return;
            }
            if (code == Code.OK) {
                next.run();
            } else {
                fail(action, code);
            }
        }

        private void fail(String action, Code code) {
            String reason = "could not " + action + ": " + code
                    + (code == Code.NOAUTH || code == Code.INVALIDACL || code == Code.AUTHFAILED
                            ? "; check ha.zookeeper.auth against the ACLs of the existing znodes"
                            : "");
            if (code == Code.CONNECTIONLOSS || code == Code.SESSIONEXPIRED) {
                log.debug("Loading the tasks from ZooKeeper was interrupted: {}", reason);
            } else {
                log.warn(
                        "Loading the tasks from ZooKeeper failed: {}. The task store is unavailable until a load succeeds;"
                                + " the next operation on the store tries again",
                        reason);
            }
            markUnsynced(reason, false);
        }

        /** Returns a callback that runs {@code then} after the given number of calls. */
        private Runnable countdown(int from, Runnable then) {
            int[] left = {from};
            return () -> {
                if (--left[0] == 0 && !isSuperseded()) {
                    then.run();
                }
            };
        }

        void ensureLayout(Runnable then) {
            client.children(
                    layout.tasks(),
                    (tasksCode, tasks, stat) -> client.children(layout.keys(), (keysCode, keys, keysStat) -> {
                        if (isSuperseded()) {
                            return;
                        }
                        List<String> missing = new ArrayList<>(layout.structuralPaths());
                        if (tasksCode == Code.OK) {
                            missing.remove(layout.tasks());
                            tasks.forEach(name -> missing.remove(layout.tasks() + "/" + name));
                        }
                        if (keysCode == Code.OK) {
                            missing.remove(layout.keys());
                            keys.forEach(name -> missing.remove(layout.keys() + "/" + name));
                        }
                        if (missing.isEmpty()) {
                            then.run();
                        } else {
                            create(missing, then);
                        }
                    }));
        }

        private void create(List<String> missing, Runnable then) {
            List<String> paths = new ArrayList<>(layout.parents());
            int parents = paths.size();
            paths.addAll(missing);
            Runnable created = countdown(paths.size(), then);
            for (int i = 0; i < paths.size(); i++) {
                String path = paths.get(i);
                boolean mayBelongToOthers = i < parents;
                client.write(List.of(Op.create(path, EMPTY, access.acl(path), CreateMode.PERSISTENT)), written -> {
                    boolean exists = written.isOk()
                            || written.code() == Code.NODEEXISTS
                            // Without the CREATE permission, ZooKeeper returns NOAUTH even if the znode exists.
                            || mayBelongToOthers && written.code() == Code.NOAUTH;
                    check("create " + path, exists ? Code.OK : written.code(), created);
                });
            }
        }

        void watch(Runnable then) {
            client.watchAll(layout.tasks(), watcher(), code -> check("watch " + layout.tasks(), code, then));
        }

        void loadTime(Runnable then) {
            client.write(List.of(Op.setData(layout.clock(), EMPTY, -1)), written -> {
                sampleClock(written);
                check("write to " + layout.clock(), written.code(), then);
            });
        }

        void loadWorkers(Runnable then) {
            client.children(
                    layout.workers(),
                    (code, names, stat) -> check("read " + layout.workers(), code, () -> {
                        cache.setWorkers(names, nanoTime.getAsLong());
                        // The extra count lets the load continue if the list is empty.
                        Runnable read = countdown(names.size() + 1, then);
                        names.forEach(name -> readLease(name, lease -> read.run()));
                        read.run();
                    }));
        }

        void loadPaused(Runnable then) {
            readPaused(code -> check("read " + layout.paused(), code, then));
        }

        /** Loads the buckets one at a time, which limits the number of pending requests. */
        void loadBucket(int index) {
            if (index == ZnodeLayout.buckets().size()) {
                transitionTo(SyncState.SYNCED, "");
                notifyListeners();
                return;
            }
            String bucket = ZnodeLayout.buckets().get(index);
            String path = layout.bucketPath(bucket);
            client.children(
                    path,
                    (code, names, stat) -> check("read " + path, code, () -> {
                        cache.retain(bucket, names);
                        List<String> ids = names.stream()
                                .filter(name -> ZnodeLayout.bucketOf(name).equals(bucket))
                                .toList();
                        Runnable read = countdown(ids.size() + 1, () -> loadBucket(index + 1));
                        ids.forEach(id -> refresh(id, result -> check("read " + layout.task(id), result, read)));
                        read.run();
                    }));
        }
    }

    // Incremental updates

    private void onZnodeChanged(ZnodeLayout.ZnodeKind kind, EventType eventType) {
        boolean deleted = eventType == EventType.NodeDeleted;
        if (kind instanceof ZnodeLayout.ZnodeKind.TaskZnode task) {
            if (deleted) {
                cache.remove(task.id());
                notifyListeners();
            } else {
                refresh(task.id(), code -> {});
            }
        } else if (kind instanceof ZnodeLayout.ZnodeKind.WorkerZnode worker) {
            workerChanged(worker.worker(), eventType);
        } else if (kind instanceof ZnodeLayout.ZnodeKind.PauseZnode) {
            readPaused(code -> notifyListeners());
        } else if (kind instanceof ZnodeLayout.ZnodeKind.Structural && deleted) {
            // The next operation recreates the layout. Recreating it now would break a recursive delete that is still
            // running.
            markUnsynced("parts of " + layout.tasks() + " were deleted", false);
        }
    }

    /** Applies a change of a worker's znode. A lease renewal needs no additional read. */
    private void workerChanged(String worker, EventType eventType) {
        if (eventType == EventType.NodeDeleted) {
            cache.removeWorker(worker);
            notifyListeners();
            return;
        }
        cache.recordRenewal(worker, nanoTime.getAsLong());
        if (eventType == EventType.NodeCreated) {
            readLease(worker, stat -> notifyListeners());
        }
    }

    private void readPaused(Consumer<Code> then) {
        AsyncZooKeeper client = currentClient;
        if (client == null) {
            then.accept(Code.CONNECTIONLOSS);
            return;
        }
        client.children(layout.paused(), (code, names, stat) -> {
            if (client == currentClient && stat != null) {
                cache.setPaused(
                        names.stream()
                                .map(ZnodeLayout::decode)
                                .flatMap(Optional::stream)
                                .toList(),
                        stat.getVersion());
            }
            then.accept(code);
        });
    }

    private void readLease(String worker, Consumer<@Nullable Stat> then) {
        AsyncZooKeeper client = currentClient;
        if (client == null) {
            then.accept(null);
            return;
        }
        client.read(layout.worker(worker), (code, data, stat) -> {
            if (client == currentClient && code == Code.OK && data != null) {
                cache.setLease(worker, parseLease(data));
            }
            then.accept(code == Code.OK ? stat : null);
        });
    }

    static byte[] leaseAsBytes(Duration lease) {
        return Long.toString(lease.toMillis()).getBytes(StandardCharsets.UTF_8);
    }

    private static Duration parseLease(byte[] data) {
        String text = new String(data, StandardCharsets.UTF_8);
        return text.matches("\\d{1,12}") ? Duration.ofMillis(Long.parseLong(text)) : UNKNOWN_LEASE;
    }

    /** Reads a task if the task has changed. All requests that arrive during the read share one further read afterwards. */
    private void refresh(String id, Consumer<Code> then) {
        List<Consumer<Code>> waitingCallbacks = pendingRefreshes.get(id);
        if (waitingCallbacks != null) {
            waitingCallbacks.add(then);
            return;
        }
        pendingRefreshes.put(id, new ArrayList<>());
        AsyncZooKeeper client = currentClient;
        if (client == null) {
            finishRefresh(id, Code.CONNECTIONLOSS, then);
            return;
        }
        // Check the size first, because the client closes the connection if a response exceeds its size limit.
        client.exists(layout.task(id), (code, stat) -> {
            if (client != currentClient) {
                finishRefresh(id, Code.CONNECTIONLOSS, then);
            } else if (code == Code.NONODE) {
                cache.remove(id);
                finishRefresh(id, Code.OK, then);
            } else if (code == Code.NOAUTH) {
                quarantineUnreadable(id, then);
            } else if (stat == null || cache.isCurrent(id, stat)) {
                finishRefresh(id, code, then);
            } else if (stat.getDataLength() > StoreLimits.MAX_ZNODE_BYTES) {
                quarantine(id, stat.getMzxid(), "it is too large (" + stat.getDataLength() + " bytes)");
                finishRefresh(id, Code.OK, then);
            } else {
                read(client, id, then);
            }
        });
    }

    /**
     * Quarantines a znode whose ACL forbids reading. Some server versions report this for {@code exists}, others only for
     * {@code getData}.
     */
    private void quarantineUnreadable(String id, Consumer<Code> then) {
        quarantine(id, UNKNOWN_ZXID, "its ACL does not let this node read it");
        finishRefresh(id, Code.OK, then);
    }

    private void read(AsyncZooKeeper client, String id, Consumer<Code> then) {
        client.read(layout.task(id), (code, data, stat) -> {
            if (client != currentClient) {
                finishRefresh(id, Code.CONNECTIONLOSS, then);
                return;
            }
            if (code == Code.NOAUTH) {
                quarantineUnreadable(id, then);
                return;
            }
            if (code == Code.NONODE) {
                cache.remove(id);
            } else if (stat != null) {
                cacheRecord(id, data == null ? EMPTY : data, stat);
            }
            finishRefresh(id, code == Code.NONODE ? Code.OK : code, then);
        });
    }

    private void cacheRecord(String id, byte[] data, Stat stat) {
        // A record's version is its znode's version plus one.
        records.read(id, data, stat.getVersion() + 1L)
                .ifPresentOrElse(
                        cache::put,
                        () -> quarantine(
                                id,
                                stat.getMzxid(),
                                "neither ha.security.key nor any of ha.security.accepted-keys decrypts it"));
    }

    private void quarantine(String id, long zxid, String reason) {
        if (cache.quarantine(id, zxid)) {
            log.warn(
                    "Quarantined the task record {} in ZooKeeper, because {}. The task does not run. Fix the cause or delete the znode",
                    OneLine.of(layout.task(id)),
                    reason);
        }
    }

    private void finishRefresh(String id, Code code, Consumer<Code> then) {
        List<Consumer<Code>> waitingCallbacks = pendingRefreshes.remove(id);
        then.accept(code);
        notifyListeners();
        if (waitingCallbacks != null && !waitingCallbacks.isEmpty()) {
            refresh(id, nextCode -> waitingCallbacks.forEach(each -> each.accept(nextCode)));
        }
    }

    private void sampleClock(MultiResult written) {
        for (OpResult result : written.results()) {
            if (result instanceof OpResult.SetDataResult set) {
                clock.sample(set.getStat().getMtime(), written.sentNanos(), written.ackedNanos());
            }
        }
    }

    private void notifyListeners() {
        if (syncState() == SyncState.SYNCED) {
            listeners.forEach(Runnable::run);
        }
    }

    private void execute(Runnable task) {
        schedule(Duration.ZERO, task);
    }

    private void schedule(Duration delay, Runnable task) {
        try {
            thread.schedule(
                    () -> {
                        try {
                            task.run();
                        } catch (RuntimeException | Error e) {
                            markUnsynced("an unexpected error: " + e, false);
                            log.error(
                                    "Unexpected error in the ZooKeeper task store. This node reloads its cache of the tasks from ZooKeeper; no task runs again because of this",
                                    e);
                        }
                    },
                    delay.toNanos(),
                    TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException closed) {
            log.trace("Dropped a callback, because the task store is closed");
        }
    }

    @Override
    public void close() {
        access.client().getConnectionStateListenable().removeListener(connectionListener);
        execute(() -> {
            AsyncZooKeeper last = currentClient;
            currentClient = null;
            if (last != null) {
                last.unwatch(layout.tasks(), watcher());
            }
        });
        transitionTo(SyncState.CLOSED, "the store was closed");
        thread.shutdown();
    }
}
