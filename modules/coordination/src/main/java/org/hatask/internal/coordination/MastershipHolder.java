package org.hatask.internal.coordination;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.MasterChange;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.MastershipListener;
import org.hatask.internal.coordination.Answer.Result;
import org.hatask.internal.coordination.Takeover.Attempt;
import org.hatask.internal.coordination.Takeover.NotAllowed;
import org.hatask.internal.coordination.Takeover.NotTaken;
import org.hatask.internal.coordination.Takeover.Taken;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes, holds, renews and loses the mastership, whoever the {@link Candidacy} says is entitled to it.
 *
 * <p>A node that is entitled takes the mastership in one transaction, which raises the epoch and fails if anybody is master. From
 * then on it writes a sign of life twelve times in a session timeout, under the conditions that it is still master and still
 * entitled. It counts as master only while its session certainly lives, so that it has stopped before the store lets anybody else
 * begin. To hand over it lets end what runs, and then takes all its records away at once.
 *
 * <p>In which {@link Phase} it is, is all that there is to know of it. An answer of the store that comes when the phase in which it was
 * asked for is over is not heard: whatever it was, what stands in the store is looked at before the next step. The loop changes it;
 * anybody may ask for {@link #heldEpoch()}.
 */
final class MastershipHolder implements Mastership {

    private static final Logger log = LoggerFactory.getLogger(MastershipHolder.class);
    private static final String PROBLEM = "mastership";
    private static final int TICKS_PER_SESSION = 12;
    private static final int TICKS_PER_WARM_WRITE = 3;

    /** Of a candidate that will not lead soon, which only has to notice that its record is gone. */
    private static final int TICKS_PER_FAR_WRITE = 60;

    private static final int MAX_PENDING_RENEWALS = 3;
    private static final Duration RELEASE_WAIT = Duration.ofSeconds(3);
    private static final Duration RELEASE_WAIT_UNCONNECTED = Duration.ofSeconds(1);

    private final Store store;
    private final Loop loop;
    private final Paths paths;
    private final ClusterState state;
    private final MasterRecords records;
    private final Takeover takeover;
    private final MasterWatch watch;
    private final Announcement announcement;
    private volatile Position position = Position.at(Phase.AWAY);

    // All below belongs to the loop.
    private @Nullable Candidacy candidacy;
    private @Nullable StoreSession session;
    private @Nullable Entitlement entitlement;
    private long startNanos;
    private long ticks;
    private int pendingRenewals;

    /** The last epoch that has ended here. It never comes back. */
    private long endedEpoch;

    /** Why this node does not want to be master any more, or null. */
    private @Nullable String resigning;

    private String releaseCause = "";
    private boolean closed;
    private final CompletableFuture<Void> resigned = new CompletableFuture<>();

    MastershipHolder(Store store, ClusterState state, MastershipListener listener) {
        this.store = store;
        this.loop = store.loop();
        this.paths = store.paths();
        this.state = state;
        this.records = new MasterRecords(paths);
        this.takeover = new Takeover(store, state, records);
        this.watch = new MasterWatch(store, state, this, takeover);
        this.announcement = new Announcement(store, state, listener);
        store.followSession(this::onConnected, this::onSessionLost);
    }

    // ---- what others ask

    @Override
    public long heldEpoch() {
        return position.heldEpoch();
    }

    @Override
    public Duration left() {
        Position now = position;
        Term term = now.term;
        return term != null && now.heldEpoch() != 0 ? term.session().certain() : Duration.ZERO;
    }

    List<MasterChange> history() {
        return watch.history();
    }

    /** Whether a mastership that was taken now would be held at once. */
    boolean isWarm() {
        StoreSession current = store.session();
        return current != null && current.holds();
    }

    /** Whether this node takes part for less than a session timeout: its application may yet fail to start. On the loop. */
    boolean isNew() {
        return loop.nanoTime() - startNanos < store.sessionTimeout().toNanos();
    }

    // ---- what others want; on the loop

    /**
     * @param whoIsEntitled how the master is chosen
     */
    void start(Candidacy whoIsEntitled) {
        if (candidacy != null) {
            return;
        }
        candidacy = whoIsEntitled;
        startNanos = loop.nanoTime();
        state.addObserver(() -> loop.execute(this::reconsider));
        StoreSession current = store.session();
        if (current != null) {
            onConnected(current);
        }
        tick();
    }

    /** Hands the mastership over if it is held, and never takes it again. Completes when others can be elected. */
    CompletableFuture<Void> resign(String cause) {
        if (resigning == null) {
            resigning = cause;
            switch (position.phase) {
                case AWAY, PREPARING, WAITING, REFUSED -> resigned();
                case LEADING -> handOver(cause);
                // Their ends lead there.
                case TAKING, HANDING_OVER, RELEASING, RESIGNED -> {}
            }
        }
        return resigned;
    }

    /** Gives a mastership up at once that this node cannot fill. */
    void giveBack(long epoch, String cause) {
        Term term = term();
        if (term != null && term.epoch() == epoch && candidacy != null) {
            candidacy.gaveBack();
            release(term, cause);
        }
    }

    /** This node may be master: it becomes so as soon as nobody else is. */
    void entitled(Entitlement why) {
        entitlement = why;
        takeIfFree();
    }

    /** It may not become master any more. A mastership that is held already stands until its conditions fail. */
    void notEntitled() {
        entitlement = null;
    }

    void close() {
        closed = true;
        watch.close();
    }

    // ---- what the watch asks

    /** The session while the store can be reached, else null. */
    @Nullable
    StoreSession connected() {
        StoreSession current = session;
        return current != null && current == store.session() && !closed ? current : null;
    }

    /** The mastership that this node has by what it knows, else null. */
    @Nullable
    Term term() {
        Position now = position;
        return now.phase.isHolding() ? now.term : null;
    }

    /** Whether a record which says that this node is master is one that it does not stand by. */
    boolean isLeftover(Entry master) {
        StoreSession current = session;
        return switch (position.phase) {
            case WAITING ->
                entitlement == null
                        || current == null
                        || master.owner() != current.id()
                        || MasterRecords.epochOf(master) <= endedEpoch;
            case REFUSED, RESIGNED -> true;
            case AWAY, PREPARING, TAKING, LEADING, HANDING_OVER, RELEASING -> false;
        };
    }

    // ---- the session

    private void onConnected(StoreSession current) {
        if (candidacy == null || closed) {
            return;
        }
        if (current != session) {
            onSessionLost();
            session = current;
        }
        switch (position.phase) {
            case AWAY -> prepare(current);
            case WAITING -> takeIfFree();
            case LEADING, HANDING_OVER -> renew();
            case RELEASING -> remove(position);
            case PREPARING, TAKING, REFUSED, RESIGNED -> {}
        }
    }

    private void onSessionLost() {
        session = null;
        if (position.phase == Phase.RESIGNED) {
            return;
        }
        over(term(), "lost its session");
        if (resigning != null) {
            resigned();
        }
    }

    /** It is master no more if it was, and begins anew. */
    private void over(@Nullable Term term, String cause) {
        if (term != null) {
            endedEpoch = Math.max(endedEpoch, term.epoch());
        }
        enter(Phase.AWAY);
        announcement.over(cause);
        if (candidacy != null) {
            candidacy.withdraw();
        }
    }

    private void prepare(StoreSession current) {
        Position preparing = enter(Phase.PREPARING);
        current.createMissing(paths.persistent())
                .thenCompose(made -> made.isDone()
                        ? takeover.compareEpochs(current)
                        : CompletableFuture.completedFuture(NotTaken.NOT_NOW))
                .thenAcceptAsync(
                        during(preparing, prepared -> {
                            if (prepared == NotTaken.TRY_AGAIN) {
                                enter(Phase.WAITING);
                                watch.start();
                                proveLife();
                                stand();
                            } else {
                                enter(Phase.AWAY); // The next tick tries again.
                            }
                        }),
                        loop)
                .whenComplete(loop::reportFailure);
    }

    /** Everything that could be missed or get lost is looked at again regularly. */
    private void tick() {
        if (closed) {
            return;
        }
        StoreSession current = connected();
        // Scheduled first, so that an exception below does not end the ticks.
        Duration timeout = current == null ? store.sessionTimeout() : current.timeout();
        loop.schedule(timeout.dividedBy(TICKS_PER_SESSION), this::tick);
        if (current != null && candidacy != null) {
            if (++ticks == TICKS_PER_WARM_WRITE) {
                takeover.rehearse();
            }
            switch (position.phase) {
                case AWAY -> prepare(current);
                case WAITING -> waited(candidacy);
                case LEADING -> {
                    renew();
                    candidacy.check();
                }
                case HANDING_OVER -> renew();
                case PREPARING, TAKING, REFUSED, RELEASING, RESIGNED -> {}
            }
            if (ticks % TICKS_PER_SESSION == 0) {
                watch.look();
                reconsider();
            }
        }
    }

    private void waited(Candidacy current) {
        int ticksPerWrite = current.mayLeadSoon() ? TICKS_PER_WARM_WRITE : TICKS_PER_FAR_WRITE;
        if (ticks % ticksPerWrite == 0 && current.isStanding()) {
            proveLife();
        }
        current.check();
        reconsider();
        takeIfFree();
    }

    /** A candidate's proof that its session lives, so that as winner it need not wait for one. */
    private void proveLife() {
        StoreSession current = connected();
        Candidacy standing = candidacy;
        if (current == null || standing == null) {
            return;
        }
        List<Write> guards = standing.guards();
        current.write(guards.isEmpty() ? List.of(Write.exists(paths.root())) : guards)
                .thenAcceptAsync(
                        during(position, answer -> {
                            if (answer.result() == Result.MISSING && guards.isEmpty()) {
                                enter(Phase.AWAY); // The store is empty.
                            } else if (answer.result() == Result.MISSING
                                    && standing.guards().equals(guards)) {
                                // Else it was replaced meanwhile.
                                log.info(
                                        "[{}] {} stands for election anew: its record is gone",
                                        store.cluster(),
                                        self());
                                stand();
                            }
                        }),
                        loop)
                .whenComplete(loop::reportFailure);
    }

    // ---- who is entitled

    /** Stands for election, behind all others. */
    private void stand() {
        if (candidacy != null && resigning == null && !closed) {
            candidacy.stand();
            reconsider();
            watch.look();
        }
    }

    /** Who is entitled may have changed. */
    void reconsider() {
        boolean matters =
                switch (position.phase) {
                    case WAITING, TAKING, LEADING -> true;
                    case AWAY, PREPARING, REFUSED, HANDING_OVER, RELEASING, RESIGNED -> false;
                };
        if (candidacy != null && matters && resigning == null && connected() != null) {
            candidacy.reconsider();
        }
    }

    // ---- becoming master

    void takeIfFree() {
        StoreSession current = connected();
        Entitlement why = entitlement;
        if (position.phase != Phase.WAITING || resigning != null || current == null || why == null) {
            return;
        }
        Position taking = enter(Phase.TAKING);
        takeover.attempt(current, why, endedEpoch, isNew())
                .exceptionally(e -> {
                    loop.reportFailure(null, e);
                    return NotTaken.NOT_NOW;
                })
                .thenAcceptAsync(during(taking, this::tried), loop)
                .whenComplete(loop::reportFailure);
    }

    private void tried(Attempt attempt) {
        if (attempt instanceof Taken taken) {
            lead(taken);
            return;
        }
        enter(attempt == NotTaken.EMPTY_STORE ? Phase.AWAY : Phase.WAITING);
        if (resigning != null) {
            resigned();
        } else if (attempt instanceof NotAllowed not) {
            leaveItToOthers(not);
        } else if (attempt == NotTaken.TRY_AGAIN) {
            takeIfFree();
        } else if (attempt == NotTaken.NOT_ENTITLED) {
            stand();
        }
    }

    private void lead(Taken taken) {
        Term term = taken.term();
        enter(Position.of(Phase.LEADING, term));
        store.problems().clear(PROBLEM);
        state.setMaster(taken.master());
        if (resigning != null) {
            handOver(resigning);
            return;
        }
        announcement.leads(term); // First: calls wait for it.
        String candidate = term.entitlement().candidate();
        if (candidate != null) {
            // The answer to a renewal says what happened.
            term.session().watchEnd(candidate, () -> loop.execute(this::renew));
        }
        renew();
        if (heldEpoch() == 0) {
            loop.schedule(store.proofDelay(), this::renew);
        }
    }

    private void leaveItToOthers(NotAllowed refusal) {
        show("cannot become master", refusal.detail());
        Position refused = enter(Phase.REFUSED);
        if (candidacy != null) {
            candidacy.withdraw();
        }
        loop.schedule(store.sessionTimeout(), () -> {
            if (position == refused) {
                enter(Phase.WAITING);
                stand();
            }
        });
    }

    private void show(String what, String detail) {
        String text = "this node " + what + ", for " + store.name() + " refuses to write below " + paths.root() + " ("
                + detail + "): check the rights on its records, and quotas";
        if (store.problems().show(PROBLEM, text)) {
            log.warn("[{}] {}", store.cluster(), text);
        }
    }

    // ---- holding it

    /** A sign of life, whose answer also tells whether this node is still master. */
    void renew() {
        Term term = term();
        StoreSession current = connected();
        if (term == null || current == null || pendingRenewals >= MAX_PENDING_RENEWALS) {
            return;
        }
        pendingRenewals++;
        current.write(records.renewal(state.view().self(), term))
                .thenAcceptAsync(
                        answer -> {
                            pendingRenewals--;
                            if (term == term()) {
                                renewed(term, answer);
                            }
                        },
                        loop)
                .whenComplete(loop::reportFailure);
    }

    private void renewed(Term term, Answer answer) {
        switch (answer.result()) {
            case DONE -> {
                if (position.phase == Phase.LEADING) {
                    announcement.leads(term);
                }
            }
            case SESSION_ENDED -> onSessionLost();
            case MISSING, CHANGED -> {
                boolean entitled = answer.failed() >= term.entitlement().keeps().size();
                deposed(entitled ? "the record of the master is gone" : "its entitlement was deleted");
            }
            case REFUSED ->
                takeover.replaceLease(term.session())
                        .thenAcceptAsync(
                                during(position, replaced -> {
                                    if (!replaced) {
                                        show("cannot stay master", answer.detail());
                                        release(term, store.name() + " refuses its signs of life");
                                    }
                                }),
                                loop)
                        .whenComplete(loop::reportFailure);
            case UNKNOWN, EXISTS -> {}
        }
    }

    /** Somebody else has ended the mastership. */
    void deposed(String how) {
        over(term(), "was deposed: " + how);
        if (candidacy != null) {
            candidacy.deposed();
        }
        StoreSession current = connected();
        if (resigning != null) {
            resigned();
        } else if (current != null) {
            prepare(current);
        }
    }

    // ---- giving it up

    /** Hands the mastership over in order, if there is one: what runs for the master ends first. */
    void handOver(String cause) {
        Term term = position.term;
        if (term == null || position.phase != Phase.LEADING) {
            return;
        }
        log.info("[{}] {} hands its mastership of epoch {} over: {}", store.cluster(), self(), term.epoch(), cause);
        Position handingOver = enter(Position.of(Phase.HANDING_OVER, term));
        announcement
                .handingOver(cause)
                .whenCompleteAsync(
                        (done, error) -> {
                            if (position == handingOver) {
                                release(term, cause);
                            }
                        },
                        loop)
                .whenComplete(loop::reportFailure);
    }

    private void release(Term term, String cause) {
        endedEpoch = Math.max(endedEpoch, term.epoch());
        releaseCause = cause;
        Position releasing = enter(Position.of(Phase.RELEASING, term));
        announcement.over(cause);
        // Without a connection the session ends soon enough by itself: do not hold up the stop for it.
        loop.schedule(connected() == null ? RELEASE_WAIT_UNCONNECTED : RELEASE_WAIT, () -> released(releasing));
        remove(releasing);
    }

    private void remove(Position releasing) {
        StoreSession current = connected();
        Term term = releasing.term;
        if (current != null && term != null) { // Else the next connection tries again, or the session ends.
            records.release(current, state.view().self(), term, releaseCause)
                    .thenAcceptAsync(
                            during(releasing, answer -> {
                                if (answer.result() != Result.UNKNOWN) {
                                    released(releasing);
                                }
                            }),
                            loop)
                    .whenComplete(loop::reportFailure);
        }
    }

    private void released(Position releasing) {
        if (position == releasing) {
            enter(Phase.WAITING);
            if (resigning != null) {
                resigned();
            } else {
                stand();
            }
        }
    }

    private void resigned() {
        enter(Phase.RESIGNED);
        if (candidacy != null) {
            candidacy.withdraw();
        }
        watch.look(); // A mastership that was won and whose answer got lost is taken away.
        resigned.complete(null);
    }

    // ---- the phases

    private Position enter(Phase next) {
        return enter(Position.at(next));
    }

    private Position enter(Position next) {
        position = next;
        return next;
    }

    /** Hears an answer only while the phase lasts in which it was asked for. An error in here must not end the election. */
    private <T> Consumer<T> during(Position asked, Consumer<T> callback) {
        return value -> {
            if (position != asked) {
                return;
            }
            try {
                callback.accept(value);
            } catch (RuntimeException e) {
                log.error("[{}] unexpected error in the election; beginning anew", store.cluster(), e);
                over(term(), "had an error");
            }
        };
    }

    @Override
    public String toString() {
        Term term = term();
        return position.phase
                + (term == null ? "" : " in epoch " + term.epoch())
                + (entitlement == null ? ", not entitled" : ", entitled");
    }

    private String self() {
        return state.view().self().id();
    }
}
