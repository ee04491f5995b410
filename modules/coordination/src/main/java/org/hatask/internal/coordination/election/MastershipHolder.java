package org.hatask.internal.coordination.election;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.MasterChange;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.MastershipListener;
import org.hatask.internal.coordination.election.MastershipAcquirer.AcquireResult;
import org.hatask.internal.coordination.election.MastershipAcquirer.Acquired;
import org.hatask.internal.coordination.election.MastershipAcquirer.NotAcquired;
import org.hatask.internal.coordination.election.MastershipAcquirer.WriteDenied;
import org.hatask.internal.coordination.election.MastershipState.ElectionPhase;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.LeaseRenewer;
import org.hatask.internal.coordination.store.Loop;
import org.hatask.internal.coordination.store.StoreRecord;
import org.hatask.internal.coordination.store.StoreResponse;
import org.hatask.internal.coordination.store.StoreResponse.ResultCode;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.coordination.store.StoreWrite;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state machine that acquires, holds and releases the mastership of the cluster. The {@link Candidacy} decides whether this node may be
 * master (may lead), and the {@link LeaseRenewer} provides the session and the periodic ticks. {@link ElectionPhase} shows the order of the
 * phases.
 *
 * <p>A node acquires the mastership in one transaction, which raises the epoch (the number of the mastership) and fails if a master exists.
 * The node counts as master only while its lease is valid, that is, while its session with the store is guaranteed to be alive. The node
 * therefore stops before the store lets another node start.
 *
 * <p>A result that arrives after its {@link MastershipState} was left is ignored, and the next action reads the store again. The
 * coordination thread (the {@link Loop}) owns the state. The methods of {@link Mastership} are thread-safe.
 */
final class MastershipHolder implements Mastership, LeaseRenewer.LeaseUser {

    private static final Logger log = LoggerFactory.getLogger(MastershipHolder.class);
    private static final String PROBLEM_KEY = "mastership";

    /**
     * The heartbeat interval, in ticks, of a candidate that will not be master soon. Its heartbeat only has to detect a deleted candidate
     * record.
     */
    private static final int TICKS_PER_DISTANT_HEARTBEAT = 60;

    private static final Duration RELEASE_WAIT = Duration.ofSeconds(3);
    private static final Duration RELEASE_WAIT_UNCONNECTED = Duration.ofSeconds(1);

    private final StoreElection.ElectionStrategy strategy;
    private final CoordinationStore store;
    private final Loop loop;
    private final ClusterState cluster;
    private final MasterTransactions transactions;
    private final MastershipAcquirer acquirer;
    private final LeaseRenewer lease;
    private final MasterWatch watch;
    private final MastershipNotifier notifier;
    private final Candidacy candidacy;
    private final CompletableFuture<Void> resignation = new CompletableFuture<>();
    private volatile MastershipState state = new MastershipState(ElectionPhase.UNPREPARED, null);
    /** The conditions under which this node may become master, or null while the candidacy does not allow that. */
    private @Nullable MastershipConditions conditions;

    /** The last epoch that has ended on this node. That epoch is never resumed. */
    private long endedEpoch;

    /** Null until {@link #resign} is called. */
    private @Nullable String resignCause;

    private String releaseCause = "";

    MastershipHolder(
            StoreElection.ElectionStrategy strategy,
            CoordinationStore store,
            ClusterState cluster,
            MastershipListener listener) {
        this.strategy = strategy;
        this.store = store;
        this.loop = store.loop();
        this.cluster = cluster;
        this.transactions = new MasterTransactions(store.paths());
        this.acquirer = new MastershipAcquirer(store, cluster, transactions);
        this.lease = new LeaseRenewer(store, this);
        this.watch = new MasterWatch(store, cluster, this, lease, acquirer);
        this.notifier = new MastershipNotifier(store, cluster, lease, listener);
        this.candidacy = Candidacy.create(strategy, store, cluster, lease, this::evaluate);
    }

    @Override
    public long heldEpoch() {
        MasterTerm term = term();
        return term != null && mayWork(term.session()) ? term.epoch() : 0;
    }

    @Override
    public Duration leaseRemaining() {
        MasterTerm term = term();
        return term != null && mayWork(term.session()) ? term.session().leaseRemaining() : Duration.ZERO;
    }

    /** A master that can be deposed also needs contact with the store, because only the store can tell it so. */
    private boolean mayWork(StoreSession session) {
        return strategy.isLeaseIrrevocable() ? !session.leaseRemaining().isZero() : session.hasValidLease();
    }

    @Nullable
    MasterTerm term() {
        return state.heldTerm();
    }

    List<MasterChange> history() {
        return watch.history();
    }

    // ---- commands

    void start() {
        cluster.addObserver(() -> loop.execute(this::evaluate));
        lease.start();
    }

    /** Hands the mastership over and leaves the election permanently. The future completes when another node can be elected. */
    CompletableFuture<Void> resign(String cause) {
        if (resignCause == null) {
            resignCause = cause;
            switch (state.phase) {
                case UNPREPARED, PREPARING, WAITING, REFUSED -> finishResigning();
                case LEADING -> handOver(cause);
                case ACQUIRING, HANDING_OVER, RELEASING, RESIGNED -> {} // Resigns at the end of the phase.
            }
        }
        return resignation;
    }

    /** Releases the mastership at once, because this node cannot start its duties. */
    void releaseAfterFailure(long epoch, String cause) {
        MasterTerm term = term();
        if (term != null && term.epoch() == epoch) {
            candidacy.onPromotionFailed(epoch);
            release(term, cause);
        }
    }

    void close() {
        lease.close();
        watch.close();
    }

    // ---- session and ticks

    @Override
    public void onConnected(StoreSession session) {
        switch (state.phase) {
            case UNPREPARED -> prepare(session);
            case WAITING -> tryAcquire();
            case LEADING, HANDING_OVER -> lease.establish(session, this::renew);
            case RELEASING -> deleteRecords();
            case PREPARING, ACQUIRING, REFUSED, RESIGNED -> {}
        }
    }

    @Override
    public void onSessionLost() {
        if (state.phase != ElectionPhase.RESIGNED) {
            reset("lost its session");
        }
    }

    @Override
    public void onTick(StoreSession session, long tick) {
        switch (state.phase) {
            case UNPREPARED -> prepare(session);
            case WAITING -> {
                int interval =
                        candidacy.mayLeadSoon() ? LeaseRenewer.TICKS_PER_STANDBY_RENEWAL : TICKS_PER_DISTANT_HEARTBEAT;
                if (tick % interval == 0 && candidacy.isCandidate()) {
                    heartbeat(session);
                }
                candidacy.check();
                evaluate();
            }
            case LEADING -> {
                renew();
                candidacy.check();
            }
            case HANDING_OVER -> renew();
            case PREPARING, ACQUIRING, REFUSED, RELEASING, RESIGNED -> {}
        }
        if (tick % LeaseRenewer.TICKS_PER_SESSION == 0) {
            watch.refresh();
            evaluate();
        }
    }

    // ---- as a candidate

    /** Serializes the records with which this master was elected, and drops them. */
    void warmUp(Master master) {
        List<MasterChange> history = List.of(MasterTransactions.change(master, Duration.ZERO));
        transactions.acquisition(MastershipConditions.ofCandidate(store.paths().election()), master, history, 0, 0);
    }

    private void prepare(StoreSession session) {
        transition(ElectionPhase.PREPARING, acquirer.prepare(session), prepared -> {
            enter(prepared ? ElectionPhase.WAITING : ElectionPhase.UNPREPARED); // The next tick retries.
            if (prepared) {
                watch.start();
                heartbeat(session);
                enterElection();
            }
        });
    }

    /**
     * Keeps a candidate's lease valid, so that the candidate can act immediately after winning. Also detects a deleted candidate record.
     */
    private void heartbeat(StoreSession session) {
        List<StoreWrite> guards = candidacy.guards();
        onResult(
                session.write(
                        guards.isEmpty()
                                ? List.of(StoreWrite.exists(store.paths().root()))
                                : guards),
                response -> {
                    if (response.result() == ResultCode.MISSING && guards.isEmpty()) {
                        enter(ElectionPhase.UNPREPARED); // The store is empty.
                    } else if (response.result() == ResultCode.MISSING
                            && candidacy.guards().equals(guards)) {
                        log.info(
                                "[{}] The candidate record of node {} was deleted; re-entering the election",
                                store.cluster(),
                                nodeId());
                        enterElection();
                    }
                });
    }

    private void enterElection() {
        if (resignCause == null) {
            conditions = null;
            candidacy.enterElection();
            evaluate();
            watch.refresh();
        }
    }

    private void withdraw(ElectionPhase next) {
        enter(next);
        conditions = null;
        candidacy.withdraw();
    }

    /** Acts on the candidacy's current decision. */
    private void evaluate() {
        boolean participates = state.phase == ElectionPhase.WAITING
                || state.phase == ElectionPhase.ACQUIRING
                || state.phase == ElectionPhase.LEADING;
        if (!participates || resignCause != null || lease.connectedSession() == null) {
            return;
        }
        switch (candidacy.evaluate(term() != null)) {
            case Candidacy.Lead lead -> conditions = lead.conditions();
            case Candidacy.NoChange _ -> conditions = null;
            case Candidacy.StepDown(var cause) -> {
                conditions = null;
                handOver(cause);
            }
        }
        tryAcquire();
    }

    void tryAcquire() {
        StoreSession session = lease.connectedSession();
        if (state.phase == ElectionPhase.WAITING && resignCause == null && session != null && conditions != null) {
            transition(
                    ElectionPhase.ACQUIRING,
                    acquirer.attempt(session, conditions, endedEpoch, lease.isNewNode()),
                    this::onAttempt);
        }
    }

    /** Uses no pattern switch, whose first run would be linked during the takeover and delay it by about 50 ms. */
    private void onAttempt(AcquireResult attempt) {
        if (attempt instanceof Acquired acquired) {
            lead(acquired.term(), acquired.master());
            return;
        }
        enter(attempt == NotAcquired.EMPTY_STORE ? ElectionPhase.UNPREPARED : ElectionPhase.WAITING);
        if (resignCause != null) {
            finishResigning();
        } else if (attempt instanceof WriteDenied refusal) {
            reportRefusal("cannot become master", refusal.detail());
            withdraw(ElectionPhase.REFUSED);
            loop.schedule(store.sessionTimeout(), inThisState(this::reenterElection));
        } else if (attempt == NotAcquired.TRY_AGAIN) {
            tryAcquire();
        } else if (attempt == NotAcquired.CONDITION_FAILED) {
            enterElection();
        }
    }

    /** Returns whether a master record that names this node must be deleted, because this node will not lead with that record. */
    boolean isLeftover(StoreRecord master, StoreSession session) {
        return switch (state.phase) {
            case WAITING ->
                conditions == null
                        || master.owner() != session.id()
                        || MasterTransactions.epochOf(master) <= endedEpoch;
            case REFUSED, RESIGNED -> true;
            case UNPREPARED, PREPARING, ACQUIRING, LEADING, HANDING_OVER, RELEASING -> false;
        };
    }

    // ---- as master

    private void lead(MasterTerm term, Master master) {
        state = new MastershipState(ElectionPhase.LEADING, term);
        store.problems().clear(PROBLEM_KEY);
        cluster.setMaster(master);
        if (resignCause != null) {
            handOver(resignCause);
            return;
        }
        notifier.notifyGained(term); // First, because calls are waiting for a master.
        String candidate = term.conditions().candidatePath();
        if (candidate != null) {
            // The result of a renewal shows whether this node was deposed.
            term.session().watchDeletion(candidate, () -> loop.execute(this::renew));
        }
        lease.establish(term.session(), this::renew);
    }

    /** Renews the lease, on condition that this node is still master and the {@link MastershipConditions} still hold. */
    @SuppressWarnings("ReferenceEquality") // Each term is one object.
    void renew() {
        MasterTerm term = term();
        if (term != null) {
            lease.renew(transactions.renewal(cluster.view().self(), term), response -> {
                if (term == term()) {
                    onRenewal(term, response);
                }
            });
        }
    }

    private void onRenewal(MasterTerm term, StoreResponse response) {
        switch (response.result()) {
            case DONE -> {
                if (state.phase == ElectionPhase.LEADING) {
                    notifier.notifyGained(term);
                }
            }
            case SESSION_ENDED -> lease.endSession();
            case MISSING, VERSION_CONFLICT -> {
                // A renewal checks the conditions first, so a later index means that they hold.
                boolean conditionsHold =
                        response.failedIndex() >= term.conditions().toKeep().size();
                onDeposed(conditionsHold ? "the master record was deleted" : "the candidate record was deleted");
            }
            case REFUSED ->
                onResult(acquirer.replaceLease(term.session()), replaced -> {
                    if (!replaced) {
                        reportRefusal("cannot stay master", response.detail());
                        release(term, store.name() + " denies the lease renewal");
                    }
                });
            case UNKNOWN, EXISTS -> {}
        }
    }

    /** Ends the mastership, because another node has deleted or replaced the records of this node. */
    void onDeposed(String detail) {
        reset("was deposed: " + detail);
        candidacy.onDeposed();
        StoreSession session = lease.connectedSession();
        if (state.phase == ElectionPhase.UNPREPARED && session != null) {
            prepare(session);
        }
    }

    // ---- giving up the mastership

    /** Waits for the running MASTER tasks and then releases the mastership. Does nothing unless this node leads. */
    private void handOver(String cause) {
        MasterTerm term = term();
        if (term != null && state.phase == ElectionPhase.LEADING) {
            log.info(
                    "[{}] Node {} hands over the mastership of epoch {}: {}",
                    store.cluster(),
                    nodeId(),
                    term.epoch(),
                    cause);
            state = new MastershipState(ElectionPhase.HANDING_OVER, term);
            Runnable release = inThisState(() -> release(term, cause));
            loop.onCompletion(notifier.notifyHandOver(cause), (result, failure) -> release.run());
        }
    }

    private void release(MasterTerm term, String cause) {
        endedEpoch = Math.max(endedEpoch, term.epoch());
        releaseCause = cause;
        state = new MastershipState(ElectionPhase.RELEASING, term);
        notifier.notifyLost(cause);
        // Without a connection the session expires soon anyway, so a shutdown need not wait long.
        loop.schedule(
                lease.connectedSession() == null ? RELEASE_WAIT_UNCONNECTED : RELEASE_WAIT,
                inThisState(this::reenterElection));
        deleteRecords();
    }

    private void deleteRecords() {
        StoreSession session = lease.connectedSession();
        MasterTerm term = state.term;
        if (session != null && term != null) { // Otherwise the next connection retries, or the session expires.
            onResult(transactions.release(session, cluster.view().self(), term, releaseCause), response -> {
                if (response.result() != ResultCode.UNKNOWN) {
                    reenterElection();
                }
            });
        }
    }

    private void reenterElection() {
        if (resignCause != null) {
            finishResigning();
        } else {
            enter(ElectionPhase.WAITING);
            enterElection();
        }
    }

    /** Drops the mastership and the candidacy without a hand-over. */
    private void reset(String cause) {
        MasterTerm term = term();
        if (term != null) {
            endedEpoch = Math.max(endedEpoch, term.epoch());
        }
        enter(ElectionPhase.UNPREPARED);
        notifier.notifyLost(cause);
        if (resignCause != null) {
            finishResigning();
        } else {
            withdraw(ElectionPhase.UNPREPARED);
        }
    }

    private void finishResigning() {
        withdraw(ElectionPhase.RESIGNED);
        watch.refresh(); // Deletes the master record of an attempt whose response was lost.
        resignation.complete(null);
    }

    // ---- helpers

    private void enter(ElectionPhase next) {
        state = new MastershipState(next, null);
    }

    /** Enters a phase that lasts until the request completes. */
    private <T> void transition(ElectionPhase next, CompletableFuture<T> request, Consumer<T> callback) {
        enter(next);
        onResult(request, callback);
    }

    private <T> void onResult(CompletableFuture<T> request, Consumer<T> callback) {
        MastershipState expected = state;
        loop.onResult(request, result -> runIn(expected, () -> callback.accept(result)));
    }

    private Runnable inThisState(Runnable action) {
        MastershipState expected = state;
        return () -> runIn(expected, action);
    }

    /** Runs the action unless the state has changed. After an exception the election restarts, because it may be half done. */
    private void runIn(MastershipState expected, Runnable action) {
        try {
            if (state == expected) {
                action.run();
            }
        } catch (RuntimeException e) {
            log.error(
                    "[{}] Unexpected error in the election; node {} gives up the mastership, if it is master, and re-enters the"
                            + " election. Report this stack trace if the error repeats",
                    store.cluster(),
                    nodeId(),
                    e);
            reset("had an error");
        }
    }

    private void reportRefusal(String consequence, String detail) {
        String text = "This node " + consequence + ", because " + store.name() + " refuses to write below "
                + store.paths().root() + " (" + detail + "): check the permissions and quotas of these records";
        store.problems().warn(PROBLEM_KEY, text);
    }

    private String nodeId() {
        return cluster.view().self().id();
    }

    @Override
    public String toString() {
        MasterTerm term = term();
        return state.phase
                + (term == null ? "" : " in epoch " + term.epoch())
                + (conditions == null ? ", may not lead" : ", may lead");
    }
}
