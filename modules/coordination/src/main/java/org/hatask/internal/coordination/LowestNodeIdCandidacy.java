package org.hatask.internal.coordination;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.Orders;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Entitled is the candidate with the smallest node id, or whom an operator has appointed. A candidate is a record of the node's
 * session, made when the node could act as master at once: so a returning node with a small id is waited for only when it is worth
 * it, and the master before it hands over in order.
 */
final class LowestNodeIdCandidacy extends ElectedCandidacy implements OwnRecord.Watcher {

    private static final Logger log = LoggerFactory.getLogger(LowestNodeIdCandidacy.class);
    private static final String PROBLEM = "election";
    private static final int YIELDS_FOR_SESSIONS = 2;
    private static final byte[] NOTHING = {};

    /** Between id and incarnation; a node id has none. */
    private static final char SEPARATOR = '~';

    /**
     * Whom the others cannot reach is deposed as often as its id makes it master, several times a second: who has been leaves it
     * to another candidate for a while.
     */
    private final DepositionBackoff backoff;

    private final String id;
    private final OwnRecord record;

    /** One for all reads: the store tells each only once. */
    private final Runnable namesChanged;

    private boolean standing;
    private @Nullable Set<String> names;

    /** Whether what is known may be old and nobody will tell: a read got lost, or could wait. */
    private boolean unread;

    LowestNodeIdCandidacy(Store store, MastershipHolder holder, ClusterState state) {
        super(store, holder, state);
        this.backoff = new DepositionBackoff(store.sessionTimeout().multipliedBy(YIELDS_FOR_SESSIONS));
        this.id = state.view().self().id();
        this.record = new OwnRecord(
                store, store.paths().election() + "/" + name(state.view().self()), this);
        this.namesChanged = () -> store.loop().execute(this::namesChanged);
    }

    @Override
    void enter() {
        standing = true;
        names = null;
        check();
        readNames();
    }

    /** Were all of many to read all names at each change, what the store sends would grow with the square of the nodes. */
    private void namesChanged() {
        if (isOfInterest()) {
            readNames();
        } else {
            unread = true;
        }
    }

    private boolean isOfInterest() {
        return !record.isThere() || isInFront() || state.view().master() == null;
    }

    private void readNames() {
        StoreSession current = store.session();
        if (current == null || !standing) {
            unread = true;
            return;
        }
        unread = false;
        current.names(store.paths().election(), namesChanged)
                .thenAcceptAsync(
                        found -> {
                            if (found == null) {
                                unread = true;
                            } else if (standing) {
                                names = Set.copyOf(found);
                                holder.reconsider();
                            }
                        },
                        store.loop())
                .whenComplete(store.loop()::reportFailure);
    }

    @Override
    void decide(boolean appointed) {
        String smallest = smallest();
        if (!record.isThere() || smallest == null) {
            holder.notEntitled();
        } else if (appointed || smallest.equals(id)) {
            holder.entitled(Entitlement.ofCandidate(record.path()));
        } else {
            holder.notEntitled();
            holder.handOver(smallest + " has a smaller id");
        }
    }

    private @Nullable String smallest() {
        return candidates().map(Node::id).min(NodeIdOrder.INSTANCE).orElse(null);
    }

    /** Those that are members: a name alone is nobody, and to wait for it would be for ever. */
    private Stream<Node> candidates() {
        Set<String> known = names;
        return known == null
                ? Stream.empty()
                : state.view().membersAndSelf().filter(node -> known.contains(name(node)));
    }

    @Override
    boolean isInFront() {
        long before = candidates()
                .filter(Node::mayLead)
                .map(Node::id)
                .filter(other -> NodeIdOrder.INSTANCE.compare(other, id) < 0)
                .count();
        return before < CandidateQueue.FRONT;
    }

    private static String name(Node node) {
        return node.id() + SEPARATOR + node.incarnation();
    }

    @Override
    public boolean isStanding() {
        return standing;
    }

    @Override
    public List<Write> guards() {
        return record.isThere() ? List.of(Write.exists(record.path())) : List.of();
    }

    /** A record that stayed would be waited for by all with a larger id. */
    @Override
    public void withdraw() {
        standing = false;
        names = null;
        holder.notEntitled();
        record.want(null);
    }

    @Override
    public void deposed() {
        backoff.deposed(store.loop().nanoTime());
    }

    private boolean leavesItToOthers() {
        Orders.Appointment appointment = state.view().orders().appointment();
        boolean wanted =
                appointment != null && appointment.appoints(state.view().self());
        boolean yields = !backoff.isOver(store.loop().nanoTime()) && (names == null || smallest() != null);
        // Asked before it stands, so the smallest is another. An operator who wants this one knows why. Who has just
        // started may die at once.
        return !wanted && (yields || holder.isNew() && state.view().master() != null);
    }

    /** Stands as soon as it could lead at once. */
    @Override
    public void check() {
        if (unread && standing && isOfInterest()) {
            readNames();
        }
        if (!standing) {
            record.check();
        } else if (!record.isThere() && holder.isWarm() && !leavesItToOthers()) {
            record.want(NOTHING);
        }
    }

    @Override
    public boolean mayReplace(Entry found) {
        return true; // It bears the name of this process.
    }

    @Override
    public void asWanted() {
        store.problems().clear(PROBLEM);
        holder.reconsider();
    }

    @Override
    public void refused(Answer answer) {
        String text = "this node takes no part in the election: " + record.path() + " could not be created ("
                + answer.detail() + "); check the rights on its parent";
        if (store.problems().show(PROBLEM, text)) {
            log.warn("[{}] {}", store.cluster(), text);
        }
    }
}
