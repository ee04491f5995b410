package org.hatask.internal.coordination.election;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.coordination.store.CandidateQueue;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.EphemeralRecord;
import org.hatask.internal.coordination.store.LeaseRenewer;
import org.hatask.internal.coordination.store.StoreResponse;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.coordination.store.StoreWrite;
import org.jspecify.annotations.Nullable;

/**
 * Elects the candidate with the lowest node id, unless an operator has promoted (appointed) a node. A candidate announces itself with an
 * ephemeral record, its candidate record, and each node reads the names of these records. A node creates its record only when the node
 * could act as master immediately, so the previous master never hands over to a returning node that is not ready.
 */
final class LowestNodeIdCandidacy extends ElectedCandidacy implements EphemeralRecord.RecordListener {

    private static final String PROBLEM_KEY = "election";
    private static final int BACKOFF_IN_SESSIONS = 2;
    private static final byte[] EMPTY = {};

    /** Separates the id from the incarnation. Node ids never contain this character. */
    private static final char SEPARATOR = '~';

    /**
     * Backs off after other nodes have deposed this node by deleting its records. Otherwise an unreachable node with the lowest id is
     * re-elected again and again.
     */
    private final ReelectionBackoff backoff;

    private final LeaseRenewer lease;
    private final Runnable changed;
    private final String id;
    private final EphemeralRecord record;

    /** Shared by all reads, so that the store sends one notification per change. */
    private final Runnable namesChanged;

    private boolean candidate;
    private @Nullable Set<String> candidateNames;

    /** Whether the names may be stale with no notification pending, because a read failed or was postponed. */
    private boolean namesStale;

    LowestNodeIdCandidacy(CoordinationStore store, ClusterState state, LeaseRenewer lease, Runnable changed) {
        super(store, state);
        this.lease = lease;
        this.changed = changed;
        this.backoff = new ReelectionBackoff(store.sessionTimeout().multipliedBy(BACKOFF_IN_SESSIONS));
        this.id = state.view().self().id();
        this.record = new EphemeralRecord(
                store, store.paths().election() + "/" + name(state.view().self()), this);
        this.namesChanged = () -> store.loop().execute(this::namesChanged);
    }

    @Override
    void enter() {
        candidate = true;
        candidateNames = null;
        check();
        readNames();
    }

    /** Postpones the read on most nodes. If every node read every change, the load would grow with the square of the cluster size. */
    private void namesChanged() {
        if (needsCurrentNames()) {
            readNames();
        } else {
            namesStale = true;
        }
    }

    private boolean needsCurrentNames() {
        return !record.exists() || isInFront() || state.view().master() == null;
    }

    private void readNames() {
        StoreSession current = store.session();
        if (current == null || !candidate) {
            namesStale = true;
            return;
        }
        namesStale = false;
        store.loop().onCompletion(current.listChildren(store.paths().election(), namesChanged), (found, failure) -> {
            if (found == null) {
                namesStale = true;
            } else if (candidate) {
                candidateNames = Set.copyOf(found);
                changed.run();
            }
        });
    }

    @Override
    ElectionDecision decide(boolean appointed) {
        String lowestId = lowestCandidateId();
        if (!record.exists() || lowestId == null) {
            return ElectionDecision.WAIT;
        }
        return appointed || lowestId.equals(id)
                ? new Lead(MastershipConditions.ofCandidate(record.path()))
                : new StepDown(lowestId + " has a smaller id");
    }

    private @Nullable String lowestCandidateId() {
        return candidates().map(Node::id).min(NodeIdOrder.INSTANCE).orElse(null);
    }

    /** Returns the candidates that are members. A record without a member must not block the election. */
    private Stream<Node> candidates() {
        Set<String> known = candidateNames;
        return known == null
                ? Stream.empty()
                : state.view().membersAndSelf().filter(node -> known.contains(name(node)));
    }

    @Override
    boolean isInFront() {
        long lowerIdCount = candidates()
                .filter(Node::mayBecomeMaster)
                .map(Node::id)
                .filter(other -> NodeIdOrder.INSTANCE.compare(other, id) < 0)
                .count();
        return lowerIdCount < CandidateQueue.FRONT_SIZE;
    }

    private static String name(Node node) {
        return node.id() + SEPARATOR + node.incarnation();
    }

    @Override
    public boolean isCandidate() {
        return candidate;
    }

    @Override
    public List<StoreWrite> guards() {
        return record.exists() ? List.of(StoreWrite.exists(record.path())) : List.of();
    }

    /** Deletes the record, because all nodes with a higher id would wait for this node. */
    @Override
    public void withdraw() {
        candidate = false;
        candidateNames = null;
        record.setDesired(null);
    }

    @Override
    public void onDeposed() {
        backoff.onDeposed(store.loop().nanoTime());
    }

    /**
     * Returns whether this node must delay the creation of its candidate record. An appointed node never waits. Any other node waits
     * during its backoff, unless there is no other candidate. A node that has just started also waits while there is a master, because its
     * startup may still fail. So does a node on which a {@code @MasterOnly} bean keeps failing or that is marked as unfit,
     * because that node is no better master.
     */
    private boolean shouldWait() {
        OperatorCommands.Appointment appointment = state.view().commands().appointment();
        boolean appointed =
                appointment != null && appointment.appoints(state.view().self());
        boolean backingOff =
                !backoff.isOver(store.loop().nanoTime()) && (candidateNames == null || lowestCandidateId() != null);
        boolean leavesMasterAlone = lease.isNewNode()
                || state.view().self().marks().avoidsMastership()
                || state.view().self().components().hasFailed(Partition.CLUSTER.group());
        // This node has no record yet, so any candidate that was found above is another node.
        return !appointed && (backingOff || (leavesMasterAlone && state.view().master() != null));
    }

    /** Creates the record as soon as this node could lead at once. */
    @Override
    public void check() {
        // A store that has gone back to an earlier state may not notify, and may have a record that this node deleted.
        boolean masterless = state.view().master() == null;
        if ((namesStale || masterless) && candidate && needsCurrentNames()) {
            readNames();
        }
        if (candidate && !record.exists() && lease.isValid() && !shouldWait()) {
            record.setDesired(EMPTY);
        } else if (masterless) {
            record.verify();
        } else if (!candidate) {
            record.reconcile();
        }
    }

    @Override
    public void onReconciled() {
        store.problems().clear(PROBLEM_KEY);
        changed.run();
    }

    @Override
    public void onRefused(StoreResponse response) {
        String text =
                "This node cannot enter the election: " + record.path() + " could not be created (" + response.detail()
                        + "); check the permissions of the parent record. This node cannot become master until then";
        store.problems().warn(PROBLEM_KEY, text);
    }
}
