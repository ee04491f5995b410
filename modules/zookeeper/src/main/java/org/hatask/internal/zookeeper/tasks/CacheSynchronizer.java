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
import org.hatask.internal.supervision.HeapGuard;
import org.hatask.internal.text.OneLine;
import org.hatask.internal.zookeeper.MultiResult;
import org.hatask.internal.zookeeper.ZooKeeperAccess;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the mirror true: reads everything after each connection, and what changes as one recursive watch tells. The thread
 * {@code ha-task-store} owns everything here and alone writes to the mirror. Answers and events reach it in the order in which
 * the server sent them, so that the last word is always the newest; what this node writes is put into the mirror before its
 * caller is told.
 */
final class CacheSynchronizer implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(CacheSynchronizer.class);

    /** For a worker that does not say how long its lease is. */
    private static final Duration UNKNOWN_LEASE = Duration.ofMinutes(1);

    private static final Duration NOTIFICATION_DELAY = ClaimTurns.MAX_DELAY.dividedBy(3);

    private static final byte[] EMPTY = new byte[0];

    /** Which wrote what may not be looked at. */
    private static final long UNKNOWN_TRANSACTION = -1;

    private final ZooKeeperAccess access;
    private final ZnodeLayout layout;
    private final SealedRecords records;
    private final TaskCache cache;
    private final ZooKeeperClock clock;
    private final LongSupplier nanoTime;
    private final ConnectionStateListener connections = (client, state) -> connectionChanged(state);
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final AtomicBoolean notificationScheduled = new AtomicBoolean();
    private final ScheduledExecutorService thread = new GuardedScheduler(1, task -> {
        Thread created = new Thread(task, "ha-task-store");
        created.setDaemon(true);
        return created;
    });

    private final Object stateLock = new Object();
    /** Written by the thread, under {@link #stateLock}. */
    private SyncState phase = SyncState.UNSYNCED;
    /** Why it is not true; under {@link #stateLock}. */
    private String problem = "there is no connection yet";

    /** The present handle; null before the first. Written by the thread. */
    private volatile @Nullable AsyncZooKeeper requests;

    // All below belongs to the thread.
    private @Nullable Watcher watcher;
    /** Counts the readings of everything, so that an older one ends when a newer one has begun. */
    private int loadNumber;
    /** Tasks that are being read, with those who asked for it once more meanwhile. */
    private final Map<String, List<Consumer<Code>>> pendingRefreshes = new HashMap<>();

    private enum SyncState {
        /** No connection, or it is of no use. */
        UNSYNCED,
        LOADING,
        /** The mirror follows. */
        SYNCED,
        CLOSED
    }

    CacheSynchronizer(
            ZooKeeperAccess access,
            ZnodeLayout layout,
            SealedRecords records,
            TaskCache mirror,
            ZooKeeperClock clock,
            LongSupplier nanoTime) {
        this.access = access;
        this.layout = layout;
        this.records = records;
        this.cache = mirror;
        this.clock = clock;
        this.nanoTime = nanoTime;
    }

    void start() {
        access.client().getConnectionStateListenable().addListener(connections);
        if (access.client().getZookeeperClient().isConnected()) {
            execute(this::onConnected);
        }
    }

    void addListener(Runnable listener) {
        listeners.add(listener);
    }

    // For callers, on any thread

    /**
     * Waits until the mirror is true.
     *
     * @return null when it is, else why it is not
     */
    @Nullable
    String awaitSynced(long deadlineNanos) throws InterruptedException {
        boolean tried = false;
        synchronized (stateLock) {
            while (phase != SyncState.SYNCED) {
                long left = deadlineNanos - System.nanoTime();
                if (phase == SyncState.CLOSED || left <= 0) {
                    return problem;
                }
                if (phase == SyncState.UNSYNCED && !tried) {
                    tried = true; // It may have been refused for a reason that is gone.
                    execute(this::onConnected);
                }
                stateLock.wait(Math.max(1, left / 1_000_000));
            }
            return null;
        }
    }

    /**
     * Writes, once.
     *
     * @param applied puts what was written into the mirror; on the thread
     * @return completes with what became of it
     */
    CompletableFuture<MultiResult> write(List<Op> operations, Runnable applied) {
        AsyncZooKeeper via = requests;
        long now = System.nanoTime();
        if (via == null) {
            return CompletableFuture.completedFuture(new MultiResult(Code.CONNECTIONLOSS, List.of(), now, now));
        }
        CompletableFuture<MultiResult> answer = new CompletableFuture<>();
        via.write(operations, written -> {
            if (written.isOk()) {
                sampleClock(written);
                if (via == requests) {
                    applied.run();
                    notifyListeners();
                }
            }
            answer.complete(written);
        });
        return answer;
    }

    /** Reads the task anew, if it has changed; completes when the mirror has it. */
    CompletableFuture<Code> fetch(String id) {
        CompletableFuture<Code> answer = new CompletableFuture<>();
        execute(() -> refresh(id, answer::complete));
        return answer;
    }

    /**
     * Reads the lease of a worker anew.
     *
     * @return completes with its version, or null when there is none or it cannot be read
     */
    CompletableFuture<@Nullable Integer> fetchLease(String worker) {
        CompletableFuture<@Nullable Integer> answer = new CompletableFuture<>();
        execute(() -> readLease(worker, stat -> answer.complete(stat == null ? null : stat.getVersion())));
        return answer;
    }

    /** Reads anew which tasks are paused; completes when the mirror has it. */
    CompletableFuture<Code> fetchPaused() {
        CompletableFuture<Code> answer = new CompletableFuture<>();
        execute(() -> readPaused(answer::complete));
        return answer;
    }

    /** Tells in a moment, when it may be this node's turn to take a task. Of several who ask meanwhile one counts. */
    void notifyListenersSoon() {
        if (notificationScheduled.compareAndSet(false, true)) {
            schedule(NOTIFICATION_DELAY, () -> {
                notificationScheduled.set(false);
                notifyListeners();
            });
        }
    }

    /** Reads the content of a node; completes with null when there is none. */
    CompletableFuture<@Nullable String> fetchText(String path) {
        CompletableFuture<@Nullable String> answer = new CompletableFuture<>();
        AsyncZooKeeper via = requests;
        if (via == null) {
            answer.complete(null);
        } else {
            via.read(
                    path,
                    (code, data, stat) ->
                            answer.complete(data == null ? null : new String(data, StandardCharsets.UTF_8)));
        }
        return answer;
    }

    /** Something of the layout is missing: makes it anew and reads everything. */
    void repair() {
        execute(() -> markUnsynced("its layout was incomplete", true));
    }

    // Connections, on the thread from here on

    private void connectionChanged(ConnectionState state) {
        if (state == ConnectionState.CONNECTED || state == ConnectionState.RECONNECTED) {
            execute(this::onConnected);
        }
    }

    private void onConnected() {
        if (!access.client().getZookeeperClient().isConnected()) {
            return; // It tells again.
        }
        AsyncZooKeeper current = requests;
        try {
            var handle = access.client().getZookeeperClient().getZooKeeper();
            if (current == null || current.handle() != handle) {
                current = new AsyncZooKeeper(handle, this::execute);
                requests = current;
                watcher = newWatcher(current);
            } else if (phase() != SyncState.UNSYNCED) {
                return;
            }
        } catch (Exception e) {
            log.debug("the connection was lost as soon as it was made", e);
            return;
        }
        readAll(current);
    }

    private Watcher newWatcher(AsyncZooKeeper via) {
        return event -> execute(() -> {
            if (via == requests) {
                onWatchEvent(event);
            }
        });
    }

    private void onWatchEvent(WatchedEvent event) {
        if (event.getType() == EventType.None) {
            // In order with everything else on this connection, unlike what Curator tells.
            if (event.getState() == KeeperState.SyncConnected) {
                onConnected();
            } else {
                markUnsynced("the connection was lost", false);
            }
            return;
        }
        onZnodeChanged(layout.classify(event.getPath()), event.getType());
    }

    private void markUnsynced(String why, boolean readAgain) {
        loadNumber++;
        transitionTo(SyncState.UNSYNCED, why);
        if (readAgain) {
            onConnected();
        }
    }

    private SyncState phase() {
        synchronized (stateLock) {
            return phase;
        }
    }

    private void transitionTo(SyncState next, String why) {
        synchronized (stateLock) {
            if (phase != SyncState.CLOSED) {
                phase = next;
                problem = why;
                stateLock.notifyAll();
            }
        }
    }

    // Reading everything

    private void readAll(AsyncZooKeeper via) {
        transitionTo(SyncState.LOADING, "the tasks are still being read");
        FullLoad round = new FullLoad(via, ++loadNumber);
        restartReads();
        round.ensureLayout(() -> round.watch(
                () -> round.loadTime(() -> round.loadWorkers(() -> round.loadPaused(() -> round.loadBucket(0))))));
    }

    /** Restarts the open reads. A read that lost its answer would block all later reads of its task. */
    private void restartReads() {
        Map<String, List<Consumer<Code>>> waiting = new HashMap<>(pendingRefreshes);
        pendingRefreshes.clear();
        waiting.forEach((id, callers) -> callers.forEach(caller -> refresh(id, caller)));
    }

    private Watcher watcher() {
        Watcher current = watcher;
        if (current == null) {
            throw new IllegalStateException("there is a watcher with every handle");
        }
        return current;
    }

    /** One reading of everything. Ends without a trace when the next has begun; a failure ends it, too. */
    private final class FullLoad {

        private final AsyncZooKeeper via;
        private final int number;

        FullLoad(AsyncZooKeeper via, int number) {
            this.via = via;
            this.number = number;
        }

        private boolean isSuperseded() {
            return number != loadNumber || via != requests;
        }

        /** Goes on when the answer is good. */
        private void check(String what, Code code, Runnable next) {
            if (isSuperseded()) {
                return;
            }
            if (code == Code.OK) {
                next.run();
            } else {
                fail(what, code);
            }
        }

        private void fail(String what, Code code) {
            String why = "could not " + what + ": " + code
                    + (code == Code.NOAUTH || code == Code.INVALIDACL || code == Code.AUTHFAILED
                            ? "; check ha.zookeeper.auth against the ACLs of the existing nodes"
                            : "");
            if (code == Code.CONNECTIONLOSS || code == Code.SESSIONEXPIRED) {
                log.debug("reading the tasks in ZooKeeper was interrupted: {}", why);
            } else {
                log.warn("the tasks in ZooKeeper cannot be read: {}", why);
            }
            markUnsynced(why, false);
        }

        /** Runs it when it was called so often. */
        private Runnable countdown(int from, Runnable then) {
            int[] left = {from};
            return () -> {
                if (--left[0] == 0 && !isSuperseded()) {
                    then.run();
                }
            };
        }

        void ensureLayout(Runnable then) {
            via.children(
                    layout.tasks(),
                    (tasksCode, tasks, stat) -> via.children(layout.keys(), (keysCode, keys, keysStat) -> {
                        if (isSuperseded()) {
                            return;
                        }
                        List<String> missing = new ArrayList<>(layout.all());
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
                boolean mayBeAnothers = i < parents;
                via.write(List.of(Op.create(path, EMPTY, access.acl(path), CreateMode.PERSISTENT)), written -> {
                    boolean there = written.isOk()
                            || written.code() == Code.NODEEXISTS
                            // Without the right to create, ZooKeeper does not say that it is there already.
                            || mayBeAnothers && written.code() == Code.NOAUTH;
                    check("create " + path, there ? Code.OK : written.code(), created);
                });
            }
        }

        void watch(Runnable then) {
            via.watchAll(layout.tasks(), watcher(), code -> check("watch " + layout.tasks(), code, then));
        }

        void loadTime(Runnable then) {
            via.write(List.of(Op.setData(layout.clock(), EMPTY, -1)), written -> {
                sampleClock(written);
                check("write to " + layout.clock(), written.code(), then);
            });
        }

        void loadWorkers(Runnable then) {
            via.children(
                    layout.workers(),
                    (code, names, stat) -> check("read " + layout.workers(), code, () -> {
                        cache.setWorkers(names, nanoTime.getAsLong());
                        Runnable read = countdown(names.size() + 1, then);
                        names.forEach(name -> readLease(name, lease -> read.run()));
                        read.run();
                    }));
        }

        void loadPaused(Runnable then) {
            readPaused(code -> check("read " + layout.paused(), code, then));
        }

        /** One after the other, so that never too much is under way. */
        void loadBucket(int index) {
            if (index == ZnodeLayout.buckets().size()) {
                transitionTo(SyncState.SYNCED, "");
                notifyListeners();
                return;
            }
            String bucket = ZnodeLayout.buckets().get(index);
            String path = layout.bucketPath(bucket);
            via.children(
                    path,
                    (code, names, stat) -> check("read " + path, code, () -> {
                        cache.retain(bucket, names);
                        List<String> ids = names.stream()
                                .filter(name -> ZnodeLayout.bucketOf(name).equals(bucket))
                                .toList();
                        Runnable read = countdown(ids.size() + 1, () -> loadBucket(index + 1));
                        ids.forEach(id -> refresh(id, answered -> check("read " + layout.task(id), answered, read)));
                        read.run();
                    }));
        }
    }

    // Following what changes

    private void onZnodeChanged(ZnodeLayout.ZnodeKind place, EventType how) {
        boolean deleted = how == EventType.NodeDeleted;
        if (place instanceof ZnodeLayout.ZnodeKind.TaskZnode task) {
            if (deleted) {
                cache.remove(task.id());
                notifyListeners();
            } else {
                refresh(task.id(), code -> {});
            }
        } else if (place instanceof ZnodeLayout.ZnodeKind.WorkerZnode worker) {
            workerChanged(worker.worker(), how);
        } else if (place instanceof ZnodeLayout.ZnodeKind.PauseZnode) {
            readPaused(code -> notifyListeners());
        } else if (place instanceof ZnodeLayout.ZnodeKind.Structural && deleted) {
            // Made anew when next somebody needs it: made at once, it would come in the way of whoever is still
            // deleting.
            markUnsynced("parts of " + layout.tasks() + " were deleted", false);
        }
    }

    /** A renewal alone costs no further request. */
    private void workerChanged(String worker, EventType how) {
        if (how == EventType.NodeDeleted) {
            cache.removeWorker(worker);
            notifyListeners();
            return;
        }
        cache.recordRenewal(worker, nanoTime.getAsLong());
        if (how == EventType.NodeCreated) {
            readLease(worker, stat -> notifyListeners());
        }
    }

    private void readPaused(Consumer<Code> then) {
        AsyncZooKeeper via = requests;
        if (via == null) {
            then.accept(Code.CONNECTIONLOSS);
            return;
        }
        via.children(layout.paused(), (code, names, stat) -> {
            if (via == requests && stat != null) {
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
        AsyncZooKeeper via = requests;
        if (via == null) {
            then.accept(null);
            return;
        }
        via.read(layout.worker(worker), (code, data, stat) -> {
            if (via == requests && code == Code.OK && data != null) {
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

    /** Reads the task if it has changed. Who asks while it is being read has it read once more, with all others who do. */
    private void refresh(String id, Consumer<Code> then) {
        List<Consumer<Code>> again = pendingRefreshes.get(id);
        if (again != null) {
            again.add(then);
            return;
        }
        pendingRefreshes.put(id, new ArrayList<>());
        AsyncZooKeeper via = requests;
        if (via == null) {
            finishRefresh(id, Code.CONNECTIONLOSS, then);
            return;
        }
        // Not read before its size is known: an answer that the client holds for too large ends the connection.
        via.exists(layout.task(id), (code, stat) -> {
            if (via != requests) {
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
                read(via, id, then);
            }
        });
    }

    /** Some servers say so when they are asked whether it is there, others only when its content is asked for. */
    private void quarantineUnreadable(String id, Consumer<Code> then) {
        quarantine(id, UNKNOWN_TRANSACTION, "its ACL does not let this node read it");
        finishRefresh(id, Code.OK, then);
    }

    private void read(AsyncZooKeeper via, String id, Consumer<Code> then) {
        via.read(layout.task(id), (code, data, stat) -> {
            if (via != requests) {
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
        records.read(id, data, stat.getVersion() + 1L)
                .ifPresentOrElse(
                        cache::put,
                        () -> quarantine(
                                id,
                                stat.getMzxid(),
                                "neither ha.security.key nor one of ha.security.accepted-keys opens it"));
    }

    private void quarantine(String id, long writtenBy, String why) {
        if (cache.quarantine(id, writtenBy)) {
            log.warn("leaving {} in ZooKeeper aside: {}. Mend that, or delete it", OneLine.of(layout.task(id)), why);
        }
    }

    private void finishRefresh(String id, Code code, Consumer<Code> then) {
        List<Consumer<Code>> again = pendingRefreshes.remove(id);
        then.accept(code);
        notifyListeners();
        if (again != null && !again.isEmpty()) {
            refresh(id, all -> again.forEach(each -> each.accept(all)));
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
        if (phase() == SyncState.SYNCED) {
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
                            HeapGuard.awaitAvailable();
                            markUnsynced("an unexpected error: " + e, false);
                            log.error("unexpected error in the task store; reading everything anew", e);
                        }
                    },
                    delay.toNanos(),
                    TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException closed) {
            log.trace("dropped after close");
        }
    }

    @Override
    public void close() {
        access.client().getConnectionStateListenable().removeListener(connections);
        execute(() -> {
            AsyncZooKeeper last = requests;
            requests = null;
            if (last != null) {
                last.unwatch(layout.tasks(), watcher());
            }
        });
        transitionTo(SyncState.CLOSED, "the store was closed");
        thread.shutdown();
    }
}
