package org.hatask.internal.coordination;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.MasterChange;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.MastershipListener;
import org.hatask.internal.coordination.Answer.Result;
import org.hatask.internal.coordination.MastershipState.Phase;
import org.hatask.internal.coordination.Takeover.Attempt;
import org.hatask.internal.coordination.Takeover.NotAllowed;
import org.hatask.internal.coordination.Takeover.NotTaken;
import org.hatask.internal.coordination.Takeover.Taken;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state machine that acquires, holds and releases the mastership of the cluster. The {@link Candidacy} decides whether this node
 * is entitled, and the {@link LeaseKeeper} provides the session and the ticks.
 *
 * <p>An entitled node acquires the mastership in one transaction, which raises the epoch and fails if a master exists. The node counts
 * as master only while its lease is valid, so it stops before the store lets another node start.
 *
 * <p>A result that arrives after its {@link MastershipState} was left is ignored; the next step reads the store again. The loop owns
 * the state. The methods of {@link Mastership} are thread-safe.
 */
final class MastershipHolder implements Mastership, LeaseKeeper.Client {

    private static final Logger log = LoggerFactory.getLogger(MastershipHolder.class);
    private static final String PROBLEM = "mastership";

    /** A candidate that will not lead soon only has to detect that its record was deleted. */
    private static final int TICKS_PER_DISTANT_HEARTBEAT = 60;

    private static final Duration RELEASE_WAIT = Duration.ofSeconds(3);
    private static final Duration RELEASE_WAIT_UNCONNECTED = Duration.ofSeconds(1);

    private final Store store;
    private final Loop loop;
    private final ClusterState cluster;
    private final MasterRecords records;
    private final Takeover takeover;
    private final LeaseKeeper lease;
    private final MasterWatch watch;
    private final MastershipNotifier notifier;
    private final Candidacy candidacy;
    private final CompletableFuture<Void> resigned = new CompletableFuture<>();
    private volatile MastershipState state = new MastershipState(Phase.UNPREPARED, null);
    private @Nullable Entitlement entitlement;

    /** The last epoch that has ended on this node. It is never resumed. */
    private long endedEpoch;

    /** Null until {@link #resign} is called. */
    private @Nullable String resignCause;

    private String releaseCause = "";

    MastershipHolder(StoreElection.Strategy strategy, Store store, ClusterState cluster, MastershipListener listener) {
        this.store = store;
        this.loop = store.loop();
        this.cluster = cluster;
        this.records = new MasterRecords(store.paths());
        this.takeover = new Takeover(store, cluster, records);
        this.lease = new LeaseKeeper(store, this);
        this.watch = new MasterWatch(store, cluster, this, lease, takeover);
        this.notifier = new MastershipNotifier(store, cluster, lease, listener);
        this.candidacy = Candidacy.create(strategy, store, cluster, lease, this::evaluate);
    }

    @Override
    public long heldEpoch() {
        Term term = term();
        return term != null && term.session().holds() ? term.epoch() : 0;
    }

    @Override
    public Duration left() {
        Term term = term();
        return term != null && term.session().holds() ? term.session().certain() : Duration.ZERO;
    }

    @Nullable
    Term term() {
        return state.heldTerm();
    }

    List<MasterChange> history() {
        return watch.history();
    }

    boolean isWarm() {
        return lease.isWarm();
    }

    // ---- commands

    void start() {
        cluster.addObserver(() -> loop.execute(this::evaluate));
        lease.start();
    }

    /** Hands the mastership over and never acquires it again. The future completes when another node can be elected. */
    CompletableFuture<Void> resign(String cause) {
        if (resignCause == null) {
            resignCause = cause;
            switch (state.phase) {
                case UNPREPARED, PREPARING, WAITING, REFUSED -> finishResigning();
                case LEADING -> handOver(cause);
                case ACQUIRING, HANDING_OVER, RELEASING, RESIGNED -> {} // Resigns at the end of the phase.
            }
        }
        return resigned;
    }

    /** Releases the mastership at once, because this node cannot start its duties. */
    void giveBack(long epoch, String cause) {
        Term term = term();
        if (term != null && term.epoch() == epoch) {
            candidacy.onPromotionFailed();
            release(term, cause);
        }
    }

    void standAside(@Nullable String reason) {
        candidacy.standAside(reason);
        evaluate();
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
            case LEADING, HANDING_OVER -> renew();
            case RELEASING -> deleteRecords();
            case PREPARING, ACQUIRING, REFUSED, RESIGNED -> {}
        }
    }

    @Override
    public void onSessionLost() {
        if (state.phase != Phase.RESIGNED) {
            reset("lost its session");
        }
    }

    @Override
    public void onTick(StoreSession session, long tick) {
        if (tick == LeaseKeeper.TICKS_PER_STANDBY_RENEWAL) {
            takeover.rehearse();
        }
        switch (state.phase) {
            case UNPREPARED -> prepare(session);
            case WAITING -> {
                int interval =
                        candidacy.mayLeadSoon() ? LeaseKeeper.TICKS_PER_STANDBY_RENEWAL : TICKS_PER_DISTANT_HEARTBEAT;
                if (tick % interval == 0 && candidacy.isStanding()) {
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
        if (tick % LeaseKeeper.TICKS_PER_SESSION == 0) {
            watch.refresh();
            evaluate();
        }
    }

    // ---- as a candidate

    private void prepare(StoreSession session) {
        transition(Phase.PREPARING, takeover.prepare(session), prepared -> {
            enter(prepared ? Phase.WAITING : Phase.UNPREPARED); // The next tick retries.
            if (prepared) {
                watch.start();
                heartbeat(session);
                stand();
            }
        });
    }

    /** Keeps a candidate's lease valid, so that it can act at once when it wins, and detects that its record was deleted. */
    private void heartbeat(StoreSession session) {
        List<Write> guards = candidacy.guards();
        onResult(
                session.write(
                        guards.isEmpty() ? List.of(Write.exists(store.paths().root())) : guards),
                answer -> {
                    if (answer.result() == Result.MISSING && guards.isEmpty()) {
                        enter(Phase.UNPREPARED); // The store is empty.
                    } else if (answer.result() == Result.MISSING
                            && candidacy.guards().equals(guards)) {
                        log.info(
                                "[{}] The candidate record of node {} was deleted; re-entering the election",
                                store.cluster(),
                                nodeId());
                        stand();
                    }
                });
    }

    private void stand() {
        if (resignCause == null) {
            entitlement = null;
            candidacy.stand();
            evaluate();
            watch.refresh();
        }
    }

    private void withdraw(Phase next) {
        enter(next);
        entitlement = null;
        candidacy.withdraw();
    }

    /** Acts on the candidacy's current decision. */
    private void evaluate() {
        boolean participates =
                state.phase == Phase.WAITING || state.phase == Phase.ACQUIRING || state.phase == Phase.LEADING;
        if (!participates || resignCause != null || lease.connected() == null) {
            return;
        }
        Candidacy.Decision decision = candidacy.evaluate(term() != null);
        entitlement = decision instanceof Candidacy.Lead lead ? lead.entitlement() : null;
        if (decision instanceof Candidacy.HandOver handOver) {
            handOver(handOver.cause());
        }
        tryAcquire();
    }

    void tryAcquire() {
        StoreSession session = lease.connected();
        if (state.phase == Phase.WAITING && resignCause == null && session != null && entitlement != null) {
            transition(
                    Phase.ACQUIRING,
                    takeover.attempt(session, entitlement, endedEpoch, lease.isNewNode()),
                    this::onAttempt);
        }
    }

    private void onAttempt(Attempt attempt) {
        if (attempt instanceof Taken taken) {
            lead(taken.term(), taken.master());
            return;
        }
        enter(attempt == NotTaken.EMPTY_STORE ? Phase.UNPREPARED : Phase.WAITING);
        if (resignCause != null) {
            finishResigning();
        } else if (attempt instanceof NotAllowed refusal) {
            reportRefusal("cannot become master", refusal.detail());
            withdraw(Phase.REFUSED);
            loop.schedule(store.sessionTimeout(), inThisState(this::standAgain));
        } else if (attempt == NotTaken.TRY_AGAIN) {
            tryAcquire();
        } else if (attempt == NotTaken.NOT_ENTITLED) {
            stand();
        }
    }

    /** Returns whether a master record that names this node must be deleted, because this node will not lead with it. */
    boolean isLeftover(Entry master, StoreSession session) {
        return switch (state.phase) {
            case WAITING ->
                entitlement == null || master.owner() != session.id() || MasterRecords.epochOf(master) <= endedEpoch;
            case REFUSED, RESIGNED -> true;
            case UNPREPARED, PREPARING, ACQUIRING, LEADING, HANDING_OVER, RELEASING -> false;
        };
    }

    // ---- as master

    private void lead(Term term, Master master) {
        state = new MastershipState(Phase.LEADING, term);
        store.problems().clear(PROBLEM);
        cluster.setMaster(master);
        if (resignCause != null) {
            handOver(resignCause);
            return;
        }
        notifier.gained(term); // First, because calls are waiting for a master.
        String candidate = term.entitlement().candidate();
        if (candidate != null) {
            // The result of a renewal shows whether this node was deposed.
            term.session().watchEnd(candidate, () -> loop.execute(this::renew));
        }
        lease.establish(term.session(), this::renew);
    }

    /** Renews the lease, on condition that this node is still master and still entitled. */
    void renew() {
        Term term = term();
        if (term != null) {
            lease.renew(records.renewal(cluster.view().self(), term), answer -> {
                if (term == term()) {
                    onRenewal(term, answer);
                }
            });
        }
    }

    private void onRenewal(Term term, Answer answer) {
        switch (answer.result()) {
            case DONE -> {
                if (state.phase == Phase.LEADING) {
                    notifier.gained(term);
                }
            }
            case SESSION_ENDED -> lease.endSession();
            case MISSING, CHANGED -> {
                boolean entitled = answer.failed() >= term.entitlement().keeps().size();
                onDeposed(entitled ? "the record of the master is gone" : "its entitlement was deleted");
            }
            case REFUSED ->
                onResult(takeover.replaceLease(term.session()), replaced -> {
                    if (!replaced) {
                        reportRefusal("cannot stay master", answer.detail());
                        release(term, store.name() + " refuses its signs of life");
                    }
                });
            case UNKNOWN, EXISTS -> {}
        }
    }

    void onDeposed(String detail) {
        reset("was deposed: " + detail);
        candidacy.onDeposed();
        StoreSession session = lease.connected();
        if (state.phase == Phase.UNPREPARED && session != null) {
            prepare(session);
        }
    }

    // ---- giving up the mastership

    /** Waits for the running MASTER tasks and then releases the mastership. Does nothing unless this node leads. */
    private void handOver(String cause) {
        Term term = term();
        if (term != null && state.phase == Phase.LEADING) {
            log.info(
                    "[{}] Node {} hands over the mastership of epoch {}: {}",
                    store.cluster(),
                    nodeId(),
                    term.epoch(),
                    cause);
            state = new MastershipState(Phase.HANDING_OVER, term);
            Runnable release = inThisState(() -> release(term, cause));
            loop.onCompletion(notifier.handingOver(cause), (result, failure) -> release.run());
        }
    }

    private void release(Term term, String cause) {
        endedEpoch = Math.max(endedEpoch, term.epoch());
        releaseCause = cause;
        state = new MastershipState(Phase.RELEASING, term);
        notifier.lost(cause);
        // Without a connection the session expires soon anyway, so a shutdown need not wait long.
        loop.schedule(
                lease.connected() == null ? RELEASE_WAIT_UNCONNECTED : RELEASE_WAIT, inThisState(this::standAgain));
        deleteRecords();
    }

    private void deleteRecords() {
        StoreSession session = lease.connected();
        Term term = state.term;
        if (session != null && term != null) { // Otherwise the next connection retries, or the session expires.
            onResult(records.release(session, cluster.view().self(), term, releaseCause), answer -> {
                if (answer.result() != Result.UNKNOWN) {
                    standAgain();
                }
            });
        }
    }

    private void standAgain() {
        if (resignCause != null) {
            finishResigning();
        } else {
            enter(Phase.WAITING);
            stand();
        }
    }

    /** Drops the mastership and the candidacy without a hand-over. */
    private void reset(String cause) {
        Term term = term();
        if (term != null) {
            endedEpoch = Math.max(endedEpoch, term.epoch());
        }
        enter(Phase.UNPREPARED);
        notifier.lost(cause);
        if (resignCause != null) {
            finishResigning();
        } else {
            withdraw(Phase.UNPREPARED);
        }
    }

    private void finishResigning() {
        withdraw(Phase.RESIGNED);
        watch.refresh(); // Deletes the master record of an attempt whose answer was lost.
        resigned.complete(null);
    }

    // ---- helpers

    private void enter(Phase next) {
        state = new MastershipState(next, null);
    }

    /** Enters a phase that lasts until the request completes. */
    private <T> void transition(Phase next, CompletableFuture<T> request, Consumer<T> callback) {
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

    /** Runs the action unless the state has changed. An exception restarts the election instead of leaving it half done. */
    private void runIn(MastershipState expected, Runnable action) {
        try {
            if (state == expected) {
                action.run();
            }
        } catch (RuntimeException e) {
            log.error("[{}] Unexpected error in the election; node {} re-enters it", store.cluster(), nodeId(), e);
            reset("had an error");
        }
    }

    private void reportRefusal(String consequence, String detail) {
        String text = "this node " + consequence + ", because " + store.name() + " refuses to write below "
                + store.paths().root() + " (" + detail + "): check the rights on its records, and quotas";
        if (store.problems().show(PROBLEM, text)) {
            log.warn("[{}] {}", store.cluster(), text);
        }
    }

    private String nodeId() {
        return cluster.view().self().id();
    }

    @Override
    public String toString() {
        Term term = term();
        return state.phase
                + (term == null ? "" : " in epoch " + term.epoch())
                + (entitlement == null ? ", not entitled" : ", entitled");
    }
}
