package org.hatask.internal.coordination.groups;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.FenceFloors;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.LeaseRenewer;
import org.hatask.internal.coordination.store.Loop;
import org.hatask.internal.coordination.store.StoreSession;

/**
 * Manages the masters of groups over a {@link CoordinationStore}. A group is a set of MASTER tasks with one or more {@link Partition}s, each of which
 * has a master apart from the master of the cluster. One record, the {@link Assignment}, names the master of every partition. A node
 * therefore needs one session and one lease for any number of partitions, and the record is only written when something changes.
 *
 * <p>This class connects the two roles: every node is a {@link PartitionOwner}, which follows the assignment, and the master of the cluster
 * is also the {@link PartitionAssigner}, which plans the assignment. While the cluster has no master, all owners keep their partitions. The
 * public methods are thread-safe.
 */
public final class StoreGroups implements Mastership, AutoCloseable {

    private static final Duration CLOSE_WAIT = Duration.ofSeconds(1);

    final CoordinationStore store;
    final ClusterState state;
    final AssignmentWatch assignments;
    private final Loop loop;
    private final Mastership cluster;
    private final Supplier<Map<String, Integer>> groups;
    private final LeaseRenewer lease;
    private final PartitionOwner owner;
    private final PartitionAssigner assigner;
    private final AbsentNodeCleaner cleaner;

    /**
     * @param cluster the mastership of the cluster
     * @param groups supplies this node's groups with their partition counts; called by {@link #start()}. A master of the cluster without
     *     groups still assigns the groups of other nodes
     */
    public StoreGroups(
            CoordinationStore store,
            ClusterState state,
            Mastership cluster,
            Supplier<Map<String, Integer>> groups,
            GroupListener listener) {
        this.store = store;
        this.loop = store.loop();
        this.state = state;
        this.cluster = cluster;
        this.groups = groups;
        this.lease = new LeaseRenewer(store, new SessionEvents());
        this.assignments = new AssignmentWatch(store, state, this::reconcile, this::assign);
        this.owner = new PartitionOwner(store, state, lease, assignments, listener, this::reconcile);
        this.assigner = new PartitionAssigner(store, lease, assignments, cluster, owner::isLeavingGroups);
        this.cleaner = new AbsentNodeCleaner(store, state, assignments);
    }

    @Override
    public long heldEpoch() {
        return cluster.heldEpoch();
    }

    @Override
    public Duration leaseRemaining() {
        return cluster.leaseRemaining();
    }

    @Override
    public long heldEpoch(Partition partition) {
        return partition.isCluster() ? cluster.heldEpoch() : owner.partitions.heldEpoch(partition);
    }

    @Override
    public boolean admitsTasks(Partition partition) {
        return partition.isCluster() || owner.partitions.admitsTasks(partition);
    }

    @Override
    public boolean isRejected() {
        return state.isRejected();
    }

    @Override
    public FenceFloors fenceFloors() {
        return state.fenceFloors();
    }

    /** Starts both roles and returns at once. */
    public void start() {
        Map<String, Integer> declared = groups.get();
        loop.execute(() -> {
            owner.declare(declared);
            state.addObserver(() -> loop.execute(this::assign));
            lease.start();
        });
    }

    /**
     * Reassigns the partitions of a node whose process has died, without waiting for its session to expire. Has an effect only on the
     * master of the cluster, and returns at once.
     */
    public void onProcessDied(String incarnation) {
        loop.execute(() -> state.view().members().stream()
                .filter(node -> node.incarnation().equals(incarnation))
                .filter(node -> state.view().assignment().leaders().stream().anyMatch(leader -> leader.is(node)))
                .forEach(assigner::evict));
    }

    /** Hands over all partitions of this node and accepts no new ones. The future completes when this node owns none. */
    public CompletableFuture<Void> resign() {
        loop.execute(() -> {
            owner.leave();
            reconcile();
        });
        return owner.leaveCompletion.copy();
    }

    @Override
    public void close() {
        Runnable close = () -> {
            lease.close();
            assignments.close();
            owner.partitions.loseAll("this node has stopped");
        };
        loop.executeAndWait(close, CLOSE_WAIT);
    }

    /** Replaces {@code current} for an operator command, unless a newer assignment exists. Completes with whether the write succeeded. */
    CompletableFuture<Boolean> write(Assignment current, Assignment next) {
        StoreSession session = lease.connectedSession();
        return session == null ? CompletableFuture.completedFuture(false) : assignments.write(session, current, next);
    }

    private void reconcile() {
        owner.reconcile();
        assign();
    }

    private void assign() {
        assigner.assign();
    }

    private final class SessionEvents implements LeaseRenewer.LeaseUser {

        @Override
        public void onConnected(StoreSession session) {
            assignments.start(session);
            owner.renew();
        }

        @Override
        public void onSessionLost() {
            owner.onSessionLost();
        }

        @Override
        public void onTick(StoreSession session, long tick) {
            assignments.start(session); // The first attempt may have failed.
            owner.onTick(session, tick);
            assigner.onTick(tick);
            if (tick % LeaseRenewer.TICKS_PER_SESSION == 0 && cluster.heldEpoch() != 0) {
                cleaner.clean(session);
            }
        }
    }
}
