package org.hatask.internal.cluster;

import java.time.Clock;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;
import org.hatask.internal.supervision.GuardedScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Holds the newest {@link ClusterView}, from which the rest of the engine reads the members and the masters. The membership and the
 * {@link MasterElection} replace the view under this object's lock, and any thread can read the view without a lock.
 *
 * <p>There are two kinds of subscribers. Listeners may block, and run on the given executor, which must have one thread so that the order
 * is preserved. Observers, which are engine components, and the callbacks of {@link ClusterView#changed()} run directly on the thread that
 * makes the change, so they must not block.
 */
public final class ClusterState {

    private final Executor notifier;
    private final Clock clock;
    private final List<ClusterListener> listeners = new CopyOnWriteArrayList<>();
    private final List<Runnable> observers = new CopyOnWriteArrayList<>();
    private volatile ClusterView view;
    private volatile @Nullable Thread startupThread;
    private volatile boolean rejected;
    private volatile boolean evicted;
    private volatile boolean hasFoundNoMaster;
    private volatile FenceFloors fenceFloors = FenceFloors.NONE;

    public ClusterState(Node self, Executor notifier) {
        this(self, notifier, Clock.systemUTC());
    }

    public ClusterState(Node self, Executor notifier, Clock clock) {
        this.notifier = notifier;
        this.clock = clock;
        this.view = new ClusterView(
                self,
                List.of(),
                null,
                null,
                clock.instant(),
                0,
                OperatorCommands.NONE,
                Assignment.NONE,
                new CompletableFuture<>());
    }

    public ClusterView view() {
        return view;
    }

    public void addListener(ClusterListener listener) {
        listeners.add(listener);
    }

    /** Adds a callback for engine components. The callback must only pass work to another thread. */
    public void addObserver(Runnable observer) {
        observers.add(observer);
    }

    /**
     * Records the thread that starts the application. That thread lets this node join at the end of the startup, so the thread must not
     * wait for the cluster before then.
     */
    public void setStartupThread(Thread thread) {
        startupThread = thread;
    }

    /** Returns whether the current thread is still starting the application, and would therefore wait for the cluster in vain. */
    public boolean isStartupThread() {
        return startupThread == Thread.currentThread();
    }

    /** Returns whether this node is kept out of the cluster, because its {@link Placements} conflict with those of a living node. */
    public boolean isRejected() {
        return rejected;
    }

    public void setRejected(boolean rejected) {
        this.rejected = rejected;
    }

    /** Returns whether the cluster continues without this node, which cannot reach the store and still has the last known view. */
    public boolean isEvicted() {
        return evicted;
    }

    public void setEvicted(boolean evicted) {
        this.evicted = evicted;
    }

    /** Returns the {@link FenceFloors} that were stored when this node was admitted to the cluster. */
    public FenceFloors fenceFloors() {
        return fenceFloors;
    }

    public void setFenceFloors(FenceFloors fenceFloors) {
        this.fenceFloors = fenceFloors;
    }

    /** Replaces the description of this node. Also clears the startup thread, which may wait for the cluster from now on. */
    public void setSelf(Node self) {
        startupThread = null;
        updateSelf(old -> self);
    }

    /** Changes the description of this node atomically. */
    public void updateSelf(UnaryOperator<Node> change) {
        replace(old -> copy(old, change.apply(old.self()), old.members(), old.commands(), old.assignment()));
    }

    /** Replaces the members and the operator commands, and marks the drained members. */
    public void setMembers(Collection<Node> members, OperatorCommands commands) {
        List<Node> sorted = members.stream()
                .map(node -> applyDrain(node, commands))
                .sorted(Comparator.comparing(Node::id))
                .toList();
        replace(old -> copy(old, old.self(), sorted, commands, old.assignment()));
    }

    /** Marks the node as drained if an operator has drained the node. A node that is stopping keeps its own state. */
    private static Node applyDrain(Node node, OperatorCommands commands) {
        Node undrainedNode = node.undrained();
        return commands.isDrained(node.id()) && undrainedNode.state() == NodeState.UP
                ? undrainedNode.withState(NodeState.DRAINED)
                : undrainedNode;
    }

    /** Returns whether this node has ever read the master's record, or found none. Until then, the view may lack an existing master. */
    public boolean hasReadMaster() {
        return hasFoundNoMaster || view.lastEpoch() > 0;
    }

    /** Replaces the master. Ignores a master whose epoch is lower than the last known epoch. */
    public void setMaster(@Nullable Master master) {
        if (master == null) {
            hasFoundNoMaster = true;
        }
        replace(old -> {
            if (master != null && master.epoch() < old.lastEpoch()) {
                return old;
            }
            boolean lost = master == null && old.master() != null;
            return new ClusterView(
                    old.self(),
                    old.members(),
                    master,
                    master != null ? null : lost ? old.master() : old.formerMaster(),
                    master != null ? null : lost ? clock.instant() : old.masterlessSince(),
                    master == null ? old.lastEpoch() : master.epoch(),
                    old.commands(),
                    old.assignment(),
                    new CompletableFuture<>());
        });
    }

    /** Replaces the masters of the groups. */
    public void setAssignment(Assignment assignment) {
        replace(old -> copy(old, old.self(), old.members(), old.commands(), assignment));
    }

    /** Returns a view with the same master. */
    private static ClusterView copy(
            ClusterView old, Node self, List<Node> members, OperatorCommands commands, Assignment assignment) {
        return new ClusterView(
                applyDrain(self, commands),
                members,
                old.master(),
                old.formerMaster(),
                old.masterlessSince(),
                old.lastEpoch(),
                commands,
                assignment,
                new CompletableFuture<>());
    }

    private void replace(UnaryOperator<ClusterView> change) {
        ClusterView before;
        ClusterView after;
        synchronized (this) {
            before = view;
            after = change.apply(before);
            if (isSame(before, after)) {
                return;
            }
            view = after;
            notifier.execute(() -> listeners.forEach(listener -> notify(listener, before, after)));
        }
        observers.forEach(Runnable::run);
        // Not on the notifier's thread,
        // because a blocking application listener must not delay the calls that wait for a change.
        before.changed().complete(null);
    }

    /** Notifies one listener and logs its failure, so that the other listeners are still notified. */
    private static void notify(ClusterListener listener, ClusterView before, ClusterView after) {
        try {
            listener.viewChanged(before, after);
        } catch (RuntimeException | Error e) {
            GuardedScheduler.logFailure(e);
        }
    }

    private static boolean isSame(ClusterView a, ClusterView b) {
        return a.self().equals(b.self())
                && a.members().equals(b.members())
                && Objects.equals(a.master(), b.master())
                && a.commands().equals(b.commands())
                && a.assignment().equals(b.assignment());
    }
}
