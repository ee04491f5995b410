package org.hatask.internal.zookeeper;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.apache.zookeeper.AsyncCallback.ACLCallback;
import org.apache.zookeeper.AsyncCallback.ChildrenCallback;
import org.apache.zookeeper.AsyncCallback.MultiCallback;
import org.apache.zookeeper.AsyncCallback.StatCallback;
import org.apache.zookeeper.AsyncCallback.StringCallback;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.OpResult.GetDataResult;
import org.apache.zookeeper.OpResult.SetDataResult;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.hatask.internal.coordination.StoreRecord;
import org.hatask.internal.coordination.StoreResponse;
import org.hatask.internal.coordination.StoreResponse.ResultCode;
import org.hatask.internal.coordination.StoreSession;
import org.hatask.internal.coordination.StoreWrite;
import org.hatask.internal.zookeeper.PendingRequests.PendingRequest;
import org.jspecify.annotations.Nullable;

/**
 * A ZooKeeper session and the raw handle it belongs to, which never gets another one. Writes go past Curator on purpose: it would
 * repeat them after a lost connection, and here every write must be known to have been sent once, at a known time.
 */
final class ZooKeeperSession implements StoreSession {

    private final ZooKeeper zooKeeper;
    private final long id;
    private final Duration timeout;
    private final Function<String, List<ACL>> acl;
    private final SessionLease lease;
    private final PendingRequests requests;

    /** How often the connection was interrupted; written by Curator's connection thread. */
    private final AtomicInteger interruptions;

    /** That number when the newest write was sent that has moved the lease on; written by ZooKeeper's event thread. */
    private volatile int confirmedInterruptions;

    /**
     * @param tickTime of the servers
     * @param acl for what is created, by its path
     */
    ZooKeeperSession(
            ZooKeeper zooKeeper,
            Duration tickTime,
            Function<String, List<ACL>> acl,
            AtomicInteger interruptions,
            PendingRequests requests) {
        this.zooKeeper = zooKeeper;
        this.id = zooKeeper.getSessionId();
        this.timeout = Duration.ofMillis(zooKeeper.getSessionTimeout());
        this.acl = acl;
        this.interruptions = interruptions;
        this.requests = requests;
        this.lease = new SessionLease(System::nanoTime, tickTime, timeout);
    }

    @Override
    public long id() {
        return id;
    }

    @Override
    public Duration timeout() {
        return timeout;
    }

    @Override
    public Duration leaseRemaining() {
        return lease.remaining();
    }

    @Override
    public boolean isConfirmed() {
        return confirmedInterruptions == interruptions.get();
    }

    @Override
    public CompletableFuture<StoreResponse> write(List<StoreWrite> writes) {
        int interruption = interruptions.get();
        List<Op> operations = writes.stream().map(this::operation).toList();
        return multi(operations).thenApply(reply -> {
            if (reply.isOk() && lease.recordAcknowledgement(reply.sentNanos(), reply.ackedNanos())) {
                confirmedInterruptions = Math.max(confirmedInterruptions, interruption);
            }
            return reply.isOk()
                    ? StoreResponse.done(timeOf(reply.results()))
                    : StoreResponse.failure(
                            resultOf(reply.code()),
                            reply.failedIndex(),
                            reply.code().name());
        });
    }

    private Op operation(StoreWrite write) {
        String path = write.path();
        return switch (write.kind()) {
            case CHECK -> Op.check(path, write.version());
            case CREATE -> Op.create(path, write.value(), acl.apply(path), CreateMode.PERSISTENT);
            case CREATE_EPHEMERAL -> Op.create(path, write.value(), acl.apply(path), CreateMode.EPHEMERAL);
            case SET -> Op.setData(path, write.value(), write.version());
            case DELETE -> Op.delete(path, write.version());
        };
    }

    private static @Nullable Instant timeOf(List<OpResult> results) {
        for (OpResult result : results) {
            if (result instanceof SetDataResult written) {
                return Instant.ofEpochMilli(written.getStat().getMtime());
            }
        }
        return null;
    }

    private static ResultCode resultOf(Code code) {
        if (MultiResult.isSessionLoss(code)) {
            return ResultCode.SESSION_ENDED;
        } else if (MultiResult.isConnectionLoss(code)) {
            return ResultCode.UNKNOWN;
        }
        return switch (code) {
            case OK -> ResultCode.DONE;
            case NONODE -> ResultCode.MISSING;
            case NODEEXISTS -> ResultCode.EXISTS;
            case BADVERSION -> ResultCode.CHANGED;
            default -> ResultCode.REFUSED;
        };
    }

    @Override
    public CompletableFuture<StoreResponse> read(List<String> paths) {
        return multi(paths.stream().map(Op::getData).toList()).thenApply(reply -> {
            if (reply.results().isEmpty()) {
                return StoreResponse.failure(
                        resultOf(reply.code()), -1, reply.code().name());
            }
            List<@Nullable StoreRecord> entries = new ArrayList<>();
            Set<Integer> unreadable = new HashSet<>();
            for (int i = 0; i < paths.size(); i++) {
                GetDataResult found = reply.data(i);
                entries.add(
                        found == null
                                ? null
                                : CuratorLocalCopy.toRecord(paths.get(i), found.getData(), found.getStat()));
                if (found == null && reply.errorOf(i) != Code.NONODE) {
                    unreadable.add(i);
                }
            }
            return StoreResponse.read(entries, unreadable);
        });
    }

    /** What ZooKeeper's client keeps once for each object that is equal, over all interruptions of a session. */
    private record ChangeWatcher(Runnable changed) implements Watcher {

        /** Watches outlive an interruption, and fire after it when they have to. */
        @Override
        public void process(WatchedEvent event) {
            if (event.getType() != Event.EventType.None) {
                changed.run();
            }
        }
    }

    @Override
    @SuppressWarnings("NullAway") // It does not see the nullable type argument inside the lambda.
    public CompletableFuture<@Nullable List<String>> listChildren(String path, @Nullable Runnable changed) {
        PendingRequest<@Nullable List<String>> request = requests.<@Nullable List<String>>add(() -> null);
        ChildrenCallback callback =
                (rc, requested, context, names) -> request.complete(Code.get(rc) == Code.OK ? names : null);
        zooKeeper.getChildren(path, changed == null ? null : new ChangeWatcher(changed), callback, null);
        return request.response;
    }

    @Override
    public void watchDeletion(String path, Runnable ended) {
        StatCallback ignore = (rc, requested, context, stat) -> {};
        Watcher watcher = event -> {
            if (event.getType() == Watcher.Event.EventType.NodeDeleted) {
                ended.run();
            }
        };
        zooKeeper.exists(path, watcher, ignore, null);
    }

    @Override
    public CompletableFuture<StoreResponse> createMissing(List<String> paths) {
        CompletableFuture<Code> all = CompletableFuture.completedFuture(Code.OK);
        for (String path : paths) {
            // Sent at once, answered in order: one round trip for all.
            CompletableFuture<Code> one = createPersistent(path);
            all = all.thenCombine(
                    one, (before, code) -> before != Code.OK ? before : code == Code.NODEEXISTS ? Code.OK : code);
        }
        // Without the right to create below a parent ZooKeeper does not say that the node exists already.
        return all.thenCompose(code -> code != Code.NOAUTH
                        ? CompletableFuture.completedFuture(code)
                        : multi(paths.stream().map(path -> Op.check(path, -1)).toList())
                                .thenApply(reply -> reply.isOk() ? Code.OK : Code.NOAUTH))
                .thenApply(code -> code == Code.OK
                        ? StoreResponse.done(null)
                        : StoreResponse.failure(resultOf(code), -1, code.name()));
    }

    private CompletableFuture<Code> createPersistent(String path) {
        PendingRequest<Code> request = requests.add(() -> Code.CONNECTIONLOSS);
        StringCallback callback = (rc, requested, context, name) -> request.complete(Code.get(rc));
        zooKeeper.create(path, new byte[0], acl.apply(path), CreateMode.PERSISTENT, callback, null);
        return request.response;
    }

    /** All of them, all at once or none: writes only, or reads only. Completes on ZooKeeper's event thread. */
    CompletableFuture<MultiResult> multi(List<Op> operations) {
        long sent = System.nanoTime();
        PendingRequest<MultiResult> request =
                requests.add(() -> new MultiResult(Code.CONNECTIONLOSS, List.of(), sent, System.nanoTime()));
        MultiCallback callback = (rc, path, context, results) -> request.complete(
                new MultiResult(Code.get(rc), results == null ? List.of() : results, sent, System.nanoTime()));
        zooKeeper.multi(operations, callback, null);
        return request.response;
    }

    /** Gives an existing node the ACL of new nodes. A failure is ignored: the next connection tries again. */
    void restrict(String path) {
        zooKeeper.setACL(path, acl.apply(path), -1, (rc, requested, context, stat) -> {}, null);
    }

    /** Who may do what with the node; completes with null when that cannot be read. */
    @SuppressWarnings("NullAway") // It does not see the nullable type argument inside the lambda.
    CompletableFuture<@Nullable List<ACL>> acl(String path) {
        PendingRequest<@Nullable List<ACL>> request = requests.<@Nullable List<ACL>>add(() -> null);
        ACLCallback callback =
                (rc, requested, context, found, stat) -> request.complete(Code.get(rc) == Code.OK ? found : null);
        zooKeeper.getACL(path, null, callback, null);
        return request.response;
    }
}
