package org.hatask.internal.coordination.groups;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.Assignment.Leader;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.LeaseRenewer;
import org.hatask.internal.coordination.store.Loop;
import org.hatask.internal.coordination.store.RecordCodec;
import org.hatask.internal.coordination.store.StorePaths;
import org.hatask.internal.coordination.store.StoreRecord;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.coordination.store.StoreWrite;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link Assignment}, which names the master of every partition, up to date. On the master of the cluster, this class gives a
 * master to each partition that has none, and names the successor when a living master must hand a partition over. Does nothing on other
 * nodes. {@link PartitionAllocator} chooses among the candidates, which are the nodes with a {@link Registration}; a {@link Leader} names
 * one registration. The coordination thread (the {@link Loop}) owns the state.
 */
final class PartitionAssigner {

    private static final Logger log = LoggerFactory.getLogger(PartitionAssigner.class);

    /** A partition's epoch includes the cluster's epoch, so that no epoch is reused, even if the store loses the assignment. */
    private static final long EPOCHS_PER_CLUSTER_EPOCH = 1_000_000;

    private enum AssignerState {
        IDLE,
        WRITING,
        /** The last write was not confirmed. The next tick retries. */
        FAILED
    }

    private final CoordinationStore store;
    private final Loop loop;
    private final StorePaths paths;
    private final LeaseRenewer lease;
    private final AssignmentWatch assignments;
    private final Mastership clusterMastership;
    private final BooleanSupplier leavingGroups;
    private AssignerState state = AssignerState.IDLE;

    /**
     * @param leavingGroups returns whether this node has groups and is giving up their partitions
     */
    PartitionAssigner(
            CoordinationStore store,
            LeaseRenewer lease,
            AssignmentWatch assignments,
            Mastership clusterMastership,
            BooleanSupplier leavingGroups) {
        this.store = store;
        this.loop = store.loop();
        this.paths = store.paths();
        this.lease = lease;
        this.assignments = assignments;
        this.clusterMastership = clusterMastership;
        this.leavingGroups = leavingGroups;
    }

    void onTick(long tick) {
        if (state == AssignerState.FAILED) {
            state = AssignerState.IDLE;
        } else if (tick % LeaseRenewer.TICKS_PER_SESSION != 0) {
            return;
        }
        assignments.refresh();
        assign();
    }

    /** Writes a new assignment if the current one no longer fits the candidates. */
    @SuppressWarnings("ReferenceEquality") // An unchanged assignment is the same object.
    void assign() {
        StoreSession session = lease.connectedSession();
        long epoch = clusterMastership.heldEpoch();
        if (session == null || epoch == 0 || state == AssignerState.WRITING || !assignments.areCandidatesLoaded()) {
            return;
        }
        Assignment current = assignments.currentAssignment();
        List<GroupCandidate> candidates = assignments.candidates(current);
        if (candidates.isEmpty() && leavingGroups.getAsBoolean()) {
            return; // Removing the groups would hide from the status that they have no master.
        }
        Assignment next =
                new PartitionAllocator(current, candidates, epoch * EPOCHS_PER_CLUSTER_EPOCH + 1).next(loop.now());
        if (next == current) {
            return;
        }
        Set<Leader> missing = new HashSet<>(current.leaders());
        candidates.forEach(candidate -> missing.remove(candidate.leader()));
        CompletableFuture<Boolean> write = confirmGone(session, missing, epoch)
                .thenComposeAsync(
                        gone -> gone
                                ? assignments.write(session, current, next, stillMaster(epoch))
                                : CompletableFuture.completedFuture(false),
                        loop);
        state = AssignerState.WRITING;
        loop.onCompletion(write, (written, failure) -> {
            state = Boolean.TRUE.equals(written) ? AssignerState.IDLE : AssignerState.FAILED;
            if (state == AssignerState.IDLE) {
                assign();
            }
        });
    }

    /**
     * Confirms with the store that the missing leaders are gone, because the local cache may be stale.
     *
     * <p>A missing registration is not enough: a store that was emptied has also lost the registrations of living leaders, whose leases
     * may still be valid. The parent of the registrations, which is recreated after such a loss, must therefore be at least one session
     * timeout older than the master's last heartbeat. By then those leases have expired. In the first epoch there are no earlier leaders.
     */
    private CompletableFuture<Boolean> confirmGone(StoreSession session, Set<Leader> missing, long epoch) {
        List<String> records = new ArrayList<>();
        missing.forEach(leader -> records.add(paths.leader(leader)));
        int count = records.size();
        // The parent is read after the registrations, so that it shows a loss that has removed them.
        records.addAll(List.of(paths.leaders(), paths.lease()));
        return session.readEach(records).thenApply(read -> {
            StoreRecord created = read.recordAt(count);
            StoreRecord renewed = read.recordAt(count + 1);
            boolean oldEnough = created != null
                    && renewed != null
                    && !created.changedAt().plus(store.sessionTimeout()).isAfter(renewed.changedAt());
            return (epoch == 1 || oldEnough) && IntStream.range(0, count).allMatch(read::isMissing);
        });
    }

    /** Deletes the registrations and the member record of a dead node. If the node is alive after all, its next renewal fails. */
    void evict(Node node) {
        StoreSession session = lease.connectedSession();
        List<StoreRecord> registrations = assignments.registrationsOf(node);
        if (session == null || clusterMastership.heldEpoch() == 0 || registrations.isEmpty()) {
            return;
        }
        log.info("[{}] The process of node {} has died; reassigning its partitions", store.cluster(), node.id());
        registrations.forEach(entry -> delete(session, entry));
        // Other nodes would keep waiting for the dead node as long as the member record exists.
        loop.onResult(session.read(List.of(paths.member(node.id()))), read -> {
            StoreRecord member = read.recordAt(0);
            if (member != null && RecordCodec.isMemberRecordOf(member, node.incarnation())) {
                delete(session, member);
            }
        });
    }

    private void delete(StoreSession session, StoreRecord entry) {
        var _ = session.write(
                List.of(stillMaster(clusterMastership.heldEpoch()), StoreWrite.delete(entry.path(), entry.version())));
    }

    private StoreWrite stillMaster(long epoch) {
        return StoreWrite.check(paths.epoch(), (int) epoch);
    }
}
