package org.hatask.internal.coordination;

import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Membership;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The members as records of their sessions. The loop owns the state and writes the own record and the {@link ClusterState}.
 *
 * <p>While the store is away the last known members stand. After it is back, a member that is missing is believed to be gone
 * only one session timeout later, since the others have to find their way back too; over a connection that was never
 * interrupted it is believed at once. When this process is killed or paused, its record goes with its session; continued, it
 * joins again by itself.
 */
public final class StoreMembership implements Membership, EphemeralRecord.RecordListener {

    private static final Logger log = LoggerFactory.getLogger(StoreMembership.class);
    private static final Duration LEAVE_WAIT = Duration.ofSeconds(3);
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(1);
    private static final String PROBLEM = "membership";
    private static final String ACCESS = "access";

    private final Store store;
    private final Loop loop;
    private final StorePaths paths;
    private final ClusterState state;
    private final RecordCache cache;
    private final OperatorCommandsWatch orders;
    private final EphemeralRecord record;

    /** Set on the store's thread before anything that happens on the new connection can be seen. */
    private volatile boolean interrupted = true;

    // All below belongs to the loop.
    private boolean started;
    private boolean closed;
    private boolean recomputeQueued;

    /** Until when a member that is missing may still be on its way back; null when it may not. */
    private @Nullable Long graceEnd;

    /** Whether this process was ever a member. */
    private boolean everJoined;

    /** Completed when this node is no member any more; null as long as it does not want to leave. */
    private @Nullable CompletableFuture<Void> leaving;

    private long refusedRevision;

    public StoreMembership(Store store, ClusterState state) {
        this.store = store;
        this.loop = store.loop();
        this.paths = store.paths();
        this.state = state;
        String id = state.view().self().id();
        if (id.isBlank() || id.contains("/") || id.equals(".") || id.equals("..")) {
            throw new IllegalArgumentException(
                    "ha.node.id is '" + id + "': it must be a name that is not empty and has no slash");
        }
        this.cache = new RecordCache(store, paths.members(), true, this::recomputeSoon);
        this.orders = new OperatorCommandsWatch(store, this::recomputeSoon);
        this.record = new EphemeralRecord(store, paths.member(id), this);
        store.addListener(new Store.SessionListener() {
            @Override
            public void onConnected(StoreSession session) {
                loop.execute(() -> join(session));
            }

            @Override
            public void onInterrupted() {
                interrupted = true;
            }
        });
    }

    @Override
    public void start() {
        loop.execute(() -> {
            if (started) {
                return;
            }
            started = true;
            StoreSession current = store.session();
            if (current != null) {
                join(current);
            }
            loop.schedule(store.sessionTimeout(), this::tick);
        });
    }

    /** A read that got lost between two interruptions, or a refused write, must not stay so. */
    private void tick() {
        if (!closed) {
            loop.schedule(store.sessionTimeout(), this::tick);
            orders.read();
            recompute();
            record.reconcile();
        }
    }

    private void join(StoreSession current) {
        if (!started || closed) {
            return;
        }
        if (cache.isStarted()) {
            graceEnd = loop.nanoTime() + current.timeout().toNanos();
            loop.schedule(current.timeout(), this::recompute);
        }
        interrupted = false;
        if (store.session() != current) {
            interrupted = true; // Again, before this connection was looked at; the session goes first.
        }
        loop.onResult(current.createMissing(paths.persistent()), answer -> {
            reportAccess(store, answer);
            if (answer.isDone()) {
                cache.start();
                orders.start();
            }
            describe();
        });
    }

    /** Shows or clears the problem that the store denies access to the cluster's records. */
    public static void reportAccess(Store store, StoreResponse answer) {
        if (answer.result() == StoreResponse.ResultCode.REFUSED) {
            String text =
                    store.name() + " refuses access below " + store.paths().root() + " (" + answer.detail()
                            + "): check ha.zookeeper.auth against the ACLs of the existing nodes";
            if (store.problems().show(ACCESS, text)) {
                log.warn("[{}] {}", store.cluster(), text);
            }
        } else if (answer.isDone()) {
            store.problems().clear(ACCESS);
        }
    }

    // ---- the own record

    @Override
    public void publishSelf() {
        loop.execute(this::describe);
    }

    /** Has the own record say what this node says of itself. */
    private void describe() {
        if (started && !closed && leaving == null) {
            record.setDesired(RecordCodec.write(state.view().self().undrained()));
        }
    }

    @Override
    public boolean mayReplace(StoreRecord found) {
        Node self = state.view().self();
        Optional<Node> other = RecordCodec.readNode(found.value());
        boolean ownFormerSession = other.isPresent() && other.get().isSameProcessAs(self);
        // Whoever had our address before we came cannot live any more, for we have it now. But who takes the place of a
        // member has an address that is not his alone, and both would go on replacing each other.
        boolean formerSelf =
                !everJoined && other.isPresent() && other.get().uri().equals(self.uri());
        // Members are owned by their sessions, so nobody lives behind one that is not; but our place is taken by it.
        boolean nobody = found.owner() == 0;
        if (nobody) {
            store.problems().logInvalidRecord(found, "was made by no node of this cluster and is replaced");
        }
        if (ownFormerSession || formerSelf || nobody) {
            return true;
        }
        refuse(self, other, found);
        return false;
    }

    private void refuse(Node self, Optional<Node> other, StoreRecord found) {
        String holder = other.map(node -> "the node at " + node.uri() + " (incarnation " + node.incarnation() + ")")
                .orElse("a record that cannot be read");
        String text = "node id '" + self.id() + "' is in use by " + holder + ", so this node at " + self.uri()
                + " does not join; set ha.node.id to a name of its own, or stop the other";
        store.problems().show(PROBLEM, text);
        if (found.revision() != refusedRevision) {
            refusedRevision = found.revision();
            log.error("[{}] {}", store.cluster(), text);
        }
    }

    @Override
    public void onReconciled() {
        CompletableFuture<Void> left = leaving;
        if (left == null) {
            store.problems().clear(PROBLEM);
            store.problems().clear(ACCESS);
            everJoined = true;
            recomputeSoon();
        } else {
            left.complete(null);
        }
    }

    @Override
    public void onRefused(StoreResponse answer) {
        reportAccess(store, answer);
    }

    // ---- all members

    private void recomputeSoon() {
        if (!recomputeQueued) {
            recomputeQueued = true;
            loop.execute(this::recompute);
        }
    }

    /** Makes the new picture from what the copy holds and what must not be forgotten yet. */
    private void recompute() {
        recomputeQueued = false;
        if (!cache.isLoaded() || !orders.isLoaded() || closed) {
            return;
        }
        Map<String, Node> picture = new TreeMap<>();
        Set<String> seen = new HashSet<>();
        for (StoreRecord entry : cache.all()) {
            seen.add(entry.path());
            read(entry).ifPresent(node -> picture.put(node.id(), node));
        }
        store.problems().invalidRecords().retain(paths.members(), seen);
        Long end = graceEnd;
        if (end != null && !interrupted && loop.nanoTime() - end >= 0) {
            graceEnd = null;
        }
        if (interrupted || graceEnd != null) {
            Node self = state.view().self();
            for (Node known : state.view().members()) {
                boolean left = leaving != null && known.isSameProcessAs(self);
                if (!left) {
                    picture.putIfAbsent(known.id(), known);
                }
            }
        }
        state.setMembers(picture.values(), orders.commands());
        ownRecordChanged();
    }

    /** Somebody deleted or overwrote our record, or the one that kept us out is gone. */
    private void ownRecordChanged() {
        Node self = state.view().self().undrained();
        Optional<Node> own = cache.get(record.path()).flatMap(entry -> RecordCodec.readNode(entry.value()));
        if (own.isEmpty() || !own.get().equals(self)) {
            record.reconcile();
        }
    }

    private Optional<Node> read(StoreRecord entry) {
        Optional<Node> node =
                RecordCodec.readNode(entry.value()).filter(read -> entry.path().equals(paths.member(read.id())));
        if (node.isEmpty()) {
            store.problems().logInvalidRecord(entry, "is no record of a member and is ignored");
        }
        return node;
    }

    // ---- the end

    @Override
    public void leave() {
        CompletableFuture<Void> left = new CompletableFuture<>();
        loop.execute(() -> {
            if (leaving == null) {
                leaving = left;
                record.setDesired(null);
                if (record.isAbsent()) {
                    left.complete(null);
                }
            } else {
                leaving.thenRun(() -> left.complete(null));
            }
        });
        if (!loop.isCurrent()) {
            left.completeOnTimeout(null, LEAVE_WAIT.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        }
    }

    @Override
    public void close() {
        leave();
        loop.executeAndWait(
                () -> {
                    closed = true;
                    cache.close();
                    orders.close();
                },
                CLOSE_WAIT);
    }
}
