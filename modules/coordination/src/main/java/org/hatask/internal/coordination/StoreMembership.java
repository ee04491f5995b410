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
 * The {@link Membership} on a {@link Store}, in which each member owns an ephemeral record: a record that the store deletes when the
 * member's session ends. This class writes the record of this node, and publishes all members and the operator commands to the
 * {@link ClusterState}. The coordination thread (the {@link Loop}) owns the state.
 *
 * <p>During a store outage the last known members stay in the view. After a reconnection, a missing member is removed only after one
 * session timeout, because the other nodes have to reconnect too. Without an interruption, a missing member is removed immediately. If this
 * process is killed or paused, its record expires with the session. A paused process joins again after resuming.
 */
public final class StoreMembership implements Membership, EphemeralRecord.RecordListener {

    private static final Logger log = LoggerFactory.getLogger(StoreMembership.class);
    private static final Duration LEAVE_WAIT = Duration.ofSeconds(3);
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(1);
    private static final String ID_CONFLICT_PROBLEM = "membership";
    private static final String ACCESS_PROBLEM = "access";

    private final Store store;
    private final Loop loop;
    private final StorePaths paths;
    private final ClusterState state;
    private final RecordCache memberCache;
    private final OperatorCommandsWatch commandsWatch;
    private final EphemeralRecord ownRecord;

    /** Set on the store's thread, before any event of the next connection becomes visible. */
    private volatile boolean connectionInterrupted = true;

    // The loop owns the following fields.
    private boolean started;
    private boolean closed;
    private boolean recomputeQueued;

    /** The end of the period in which missing members may still be reconnecting, in nanoseconds; null outside such a period. */
    private @Nullable Long graceEnd;

    /** Whether this process has ever been a member. */
    private boolean everJoined;

    /** Completes when this node's record is deleted; null until {@link #leave()} is called. */
    private @Nullable CompletableFuture<Void> leaveCompletion;

    private long loggedConflictRevision;

    public StoreMembership(Store store, ClusterState state) {
        this.store = store;
        this.loop = store.loop();
        this.paths = store.paths();
        this.state = state;
        String id = state.view().self().id();
        if (id.isBlank() || id.contains("/") || id.equals(".") || id.equals("..")) {
            throw new IllegalArgumentException(
                    "ha.node.id is '" + id + "': the id must not be empty, '.' or '..', and must not contain a slash");
        }
        this.memberCache = new RecordCache(store, paths.members(), true, this::recomputeSoon);
        this.commandsWatch = new OperatorCommandsWatch(store, this::recomputeSoon);
        this.ownRecord = new EphemeralRecord(store, paths.member(id), this);
        store.addListener(new Store.SessionListener() {
            @Override
            public void onConnected(StoreSession session) {
                loop.execute(() -> join(session));
            }

            @Override
            public void onInterrupted() {
                connectionInterrupted = true;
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

    /** Recovers from reads that were lost during an interruption, and from denied writes. */
    private void tick() {
        if (!closed) {
            loop.schedule(store.sessionTimeout(), this::tick);
            commandsWatch.read();
            recompute();
            ownRecord.reconcile();
        }
    }

    private void join(StoreSession current) {
        if (!started || closed) {
            return;
        }
        if (memberCache.isStarted()) {
            graceEnd = loop.nanoTime() + current.timeout().toNanos();
            loop.schedule(current.timeout(), this::recompute);
        }
        connectionInterrupted = false;
        if (store.session() != current) {
            // The connection was interrupted again. A store clears the session before notifying listeners.
            connectionInterrupted = true;
        }
        loop.onResult(current.createMissing(paths.persistent()), response -> {
            reportAccess(store, response);
            if (response.isDone()) {
                memberCache.start();
                commandsWatch.start();
            }
            writeOwnRecord();
        });
    }

    /** Shows or clears the problem that the store denies access to the cluster's records. */
    public static void reportAccess(Store store, StoreResponse response) {
        if (response.result() == StoreResponse.ResultCode.REFUSED) {
            String text =
                    store.name() + " refuses access below " + store.paths().root() + " (" + response.detail()
                            + "): check ha.zookeeper.auth against the ACLs of the existing znodes. This node keeps retrying";
            if (store.problems().show(ACCESS_PROBLEM, text)) {
                log.warn("[{}] {}", store.cluster(), text);
            }
        } else if (response.isDone()) {
            store.problems().clear(ACCESS_PROBLEM);
        }
    }

    // ---- this node's record

    @Override
    public void publishSelf() {
        loop.execute(this::writeOwnRecord);
    }

    /** Writes the current description of this node to the member record. */
    private void writeOwnRecord() {
        if (started && !closed && leaveCompletion == null) {
            ownRecord.setDesired(RecordCodec.write(state.view().self().undrained()));
        }
    }

    @Override
    public boolean mayReplace(StoreRecord found) {
        Node self = state.view().self();
        Optional<Node> other = RecordCodec.readNode(found.value());
        boolean ownFormerSession = other.isPresent() && other.get().isSameProcessAs(self);
        // An earlier process with this node's address must be dead, because this process now has the address.
        // This rule applies only before the first join. Otherwise two living processes that publish the same
        // address would replace each other's record forever.
        boolean formerSelf =
                !everJoined && other.isPresent() && other.get().uri().equals(self.uri());
        // Member records are ephemeral. A persistent record has no living node, but blocks this node's id.
        boolean ownerless = found.owner() == 0;
        if (ownerless) {
            store.problems().logInvalidRecord(found, "was not written by a node of this cluster and is replaced");
        }
        if (ownFormerSession || formerSelf || ownerless) {
            return true;
        }
        reportIdConflict(self, other, found);
        return false;
    }

    private void reportIdConflict(Node self, Optional<Node> other, StoreRecord found) {
        String holder = other.map(node -> "the node at " + node.uri() + " (incarnation " + node.incarnation() + ")")
                .orElse("a record that cannot be read");
        String text = "Node id '" + self.id() + "' is in use by " + holder + ", so this node at " + self.uri()
                + " does not join; set ha.node.id to a unique name, or stop the other node";
        store.problems().show(ID_CONFLICT_PROBLEM, text);
        if (found.revision() != loggedConflictRevision) {
            loggedConflictRevision = found.revision();
            log.error("[{}] {}", store.cluster(), text);
        }
    }

    @Override
    public void onReconciled() {
        CompletableFuture<Void> left = leaveCompletion;
        if (left == null) {
            store.problems().clear(ID_CONFLICT_PROBLEM);
            store.problems().clear(ACCESS_PROBLEM);
            everJoined = true;
            recomputeSoon();
        } else {
            left.complete(null);
        }
    }

    @Override
    public void onRefused(StoreResponse response) {
        reportAccess(store, response);
    }

    // ---- all members

    private void recomputeSoon() {
        if (!recomputeQueued) {
            recomputeQueued = true;
            loop.execute(this::recompute);
        }
    }

    /** Publishes the members from the cache, and keeps missing members that may still be reconnecting. */
    private void recompute() {
        recomputeQueued = false;
        if (!memberCache.isLoaded() || !commandsWatch.isLoaded() || closed) {
            return;
        }
        Map<String, Node> members = new TreeMap<>();
        Set<String> seen = new HashSet<>();
        for (StoreRecord entry : memberCache.all()) {
            seen.add(entry.path());
            read(entry).ifPresent(node -> members.put(node.id(), node));
        }
        store.problems().invalidRecords().retain(paths.members(), seen);
        Long end = graceEnd;
        if (end != null && !connectionInterrupted && loop.nanoTime() - end >= 0) {
            graceEnd = null;
        }
        if (connectionInterrupted || graceEnd != null) {
            Node self = state.view().self();
            for (Node known : state.view().members()) {
                boolean left = leaveCompletion != null && known.isSameProcessAs(self);
                if (!left) {
                    members.putIfAbsent(known.id(), known);
                }
            }
        }
        state.setMembers(members.values(), commandsWatch.commands());
        repairOwnRecord();
    }

    /** Repairs this node's record if the record was deleted or overwritten, or if a conflicting record has disappeared. */
    private void repairOwnRecord() {
        Node self = state.view().self().undrained();
        Optional<Node> storedSelf =
                memberCache.get(ownRecord.path()).flatMap(entry -> RecordCodec.readNode(entry.value()));
        if (storedSelf.isEmpty() || !storedSelf.get().equals(self)) {
            ownRecord.reconcile();
        }
    }

    private Optional<Node> read(StoreRecord entry) {
        Optional<Node> node =
                RecordCodec.readNode(entry.value()).filter(read -> entry.path().equals(paths.member(read.id())));
        if (node.isEmpty()) {
            store.problems().logInvalidRecord(entry, "is not a valid member record and is ignored");
        }
        return node;
    }

    // ---- leaving

    @Override
    public void leave() {
        CompletableFuture<Void> left = new CompletableFuture<>();
        loop.execute(() -> {
            if (leaveCompletion == null) {
                leaveCompletion = left;
                ownRecord.setDesired(null);
                if (ownRecord.isAbsent()) {
                    left.complete(null);
                }
            } else {
                leaveCompletion.thenRun(() -> left.complete(null));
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
                    memberCache.close();
                    commandsWatch.close();
                },
                CLOSE_WAIT);
    }
}
