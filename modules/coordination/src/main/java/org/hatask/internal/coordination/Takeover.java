package org.hatask.internal.coordination;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.MasterChange;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.coordination.Answer.Result;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tries to become master: looks at what stands in the store, and if nobody is master takes the mastership in one transaction with
 * the next epoch. Belongs to the loop.
 */
final class Takeover {

    private static final Logger log = LoggerFactory.getLogger(Takeover.class);

    /** Writes of one transaction that raises the epoch of a store that came back empty. */
    private static final int MAX_RAISE = 500;

    /** A record that is nobody's is taken away after so many sessions: until then its author may be a master all the same. */
    private static final int STRAY_SESSIONS = 2;

    private final Store store;
    private final Paths paths;
    private final ClusterState state;
    private final MasterRecords records;
    private @Nullable Stray stray;

    /** The newest epoch that this node has seen in the store. */
    private long seenEpoch;

    /** Since when this node knows that the store has forgotten who was master; null while it has not. */
    private @Nullable Long forgottenSince;

    /** Whether the log says that this process has to last before it leads. */
    private boolean toldToLast;

    /** What came of an attempt. */
    sealed interface Attempt {}

    /** This node is master. */
    record Taken(Term term, Master master) implements Attempt {}

    /** The store does not allow it. */
    record NotAllowed(String detail) implements Attempt {}

    /** It is not master, or does not know it yet. */
    enum NotTaken implements Attempt {
        /** Somebody else is, or the store did not answer. */
        NOT_NOW,
        /** What stood in the way is gone. */
        TRY_AGAIN,
        /** The conditions of its entitlement do not hold. */
        NOT_ENTITLED,
        /** What must exist in the store does not. */
        EMPTY_STORE
    }

    /**
     * A record of a master that is none's, standing in the way.
     *
     * @param epoch version of the epoch when it was first seen
     * @param sinceNanos when that was
     */
    private record Stray(long revision, int epoch, long sinceNanos) {}

    Takeover(Store store, ClusterState state, MasterRecords records) {
        this.store = store;
        this.paths = store.paths();
        this.state = state;
        this.records = records;
    }

    /**
     * @param ended the last epoch that has ended on this node, which never comes back
     * @param isNew whether this process has not lasted for a session timeout yet
     */
    CompletableFuture<Attempt> attempt(StoreSession session, Entitlement why, long ended, boolean isNew) {
        CompletableFuture<@Nullable List<String>> witnesses = session.names(paths.gone(), null);
        return session.read(List.of(paths.epoch(), paths.history(), paths.lease(), paths.master()))
                .thenCombine(witnesses, (read, names) -> new Scene(session, why, read, names))
                .thenComposeAsync(scene -> decide(scene, ended, isNew), store.loop())
                .exceptionally(this::retryLater);
    }

    /** Creates missing records and restores lost epochs. Completes with whether the store is ready, and never exceptionally. */
    CompletableFuture<Boolean> prepare(StoreSession session) {
        return session.createMissing(paths.persistent())
                .thenCompose(created -> created.isDone() ? compareEpochs(session) : done(NotTaken.NOT_NOW))
                .exceptionally(this::retryLater)
                .thenApply(result -> result == NotTaken.TRY_AGAIN);
    }

    private Attempt retryLater(Throwable failure) {
        store.loop().reportFailure(null, failure);
        return NotTaken.NOT_NOW;
    }

    /** Makes and reads the records of a takeover without sending them: the first time is slow, and calls would wait for it. */
    void rehearse() {
        Node self = state.view().self();
        Master master =
                new Master(self.id(), self.incarnation(), 1, store.loop().now(), "rehearsal");
        List<MasterChange> history = List.of(MasterRecords.change(master, Duration.ZERO));
        records.taking(Entitlement.ofCandidate(paths.election()), master, history, 0, 0);
        Records.readLease(Records.write(
                        new Records.Lease(self.id(), self.incarnation(), 1, Records.LeaseState.HELD, null, null)))
                .ifPresent(last -> MasterRecords.causeAfter(last, self, Deposition.witnesses(List.of(), 1)));
    }

    /** What an attempt has found. */
    private record Scene(
            StoreSession session,
            Entitlement why,
            Answer read,
            @Nullable List<String> witnesses) {}

    private CompletableFuture<Attempt> decide(Scene scene, long ended, boolean isNew) {
        Entry epoch = scene.read().entry(0);
        Entry history = scene.read().entry(1);
        Entry lease = scene.read().entry(2);
        Entry master = scene.read().entry(3);
        if (epoch == null || history == null || lease == null) {
            return done(scene.read().isLost() ? NotTaken.NOT_NOW : NotTaken.EMPTY_STORE);
        }
        if (master != null) {
            return masterStands(scene, epoch, master, ended);
        }
        if (isForgotten(epoch)) {
            return raise(scene.session(), epoch.version());
        }
        if (mayHaveForgottenMaster(epoch, lease, ended)
                || isNew && state.view().mayAnotherLead() && diedAsNewMaster(epoch, lease)) {
            return done(NotTaken.NOT_NOW);
        }
        return take(scene, epoch, history, lease);
    }

    private static CompletableFuture<Attempt> done(Attempt attempt) {
        return CompletableFuture.completedFuture(attempt);
    }

    /**
     * Whether there may be a master whose session the store has forgotten: it came back empty, and was told the epoch by who remembers
     * it.
     *
     * @param ended who had the newest epoch himself need not wait for anybody
     */
    private boolean mayHaveForgottenMaster(Entry epoch, Entry lease, long ended) {
        boolean forgotten =
                epoch.version() > ended && Records.readLease(lease.value()).isEmpty();
        long now = store.loop().nanoTime();
        Long since = forgottenSince;
        if (!forgotten || since == null) {
            forgottenSince = forgotten ? now : null;
            return forgotten;
        }
        return now - since < store.sessionTimeout().toNanos();
    }

    /**
     * Whether the last master was a former process of this node that ended right after it had become so. An application that dies at
     * each of its starts would take the mastership each time, and lose the tasks that it began.
     */
    private boolean diedAsNewMaster(Entry epoch, Entry lease) {
        Node self = state.view().self();
        Optional<Records.Lease> former = Records.readLease(lease.value())
                .filter(last ->
                        last.nodeId().equals(self.id()) && !last.incarnation().equals(self.incarnation()));
        // The one was written when it took the mastership, the other as long as it had it.
        Duration lasted = Duration.between(epoch.changedAt(), lease.changedAt());
        boolean died = former.isPresent() && lasted.compareTo(store.sessionTimeout()) < 0;
        if (died && !toldToLast) {
            toldToLast = true;
            log.info(
                    "[{}] {} ended {} ms after it had become master: it leads again when it has been up for {}",
                    store.cluster(),
                    self.id(),
                    lasted.toMillis(),
                    store.sessionTimeout());
        }
        return died;
    }

    /**
     * Somebody is master: this node itself if an answer got lost or an older session of its own still lives, else another whose end
     * is waited for. A record that no master can have written is taken away.
     */
    private CompletableFuture<Attempt> masterStands(Scene scene, Entry epoch, Entry master, long ended) {
        Optional<Master> record = Records.readMaster(master.value());
        boolean ours = record.isPresent() && record.get().is(state.view().self());
        boolean ownSession = master.owner() == scene.session().id();
        if (ours && ownSession) {
            long number = record.get().epoch();
            if (number == epoch.version() && number > ended) {
                return done(new Taken(new Term(number, scene.session(), scene.why()), record.get()));
            }
        } else if (!ours && !ownSession && !isStrayForLong(epoch, master)) {
            return done(NotTaken.NOT_NOW);
        }
        if (!ours) {
            store.problems().report(master, "was written by no master of this cluster and is taken away");
        }
        return scene.session()
                .write(removal(epoch, master))
                .thenApply(answer -> answer.isLost() ? NotTaken.NOT_NOW : NotTaken.TRY_AGAIN);
    }

    /** With the epoch, as the version of a record that was made anew meanwhile could be the same. */
    List<Write> removal(Entry epoch, Entry master) {
        return List.of(Write.check(paths.epoch(), epoch.version()), Write.delete(paths.master(), master.version()));
    }

    /**
     * Whether this node has seen that record, which no master can have written, for longer than the lease of any master lasts
     * without an epoch and a record of its own.
     */
    private boolean isStrayForLong(Entry epoch, Entry master) {
        if (MasterRecords.isGenuine(epoch, master)) {
            stray = null;
            return false;
        }
        Stray known = stray;
        long now = store.loop().nanoTime();
        if (known == null || known.revision() != master.revision() || known.epoch() != epoch.version()) {
            stray = new Stray(master.revision(), epoch.version(), now);
            return false;
        }
        Duration patience = store.sessionTimeout().multipliedBy(STRAY_SESSIONS);
        return now - known.sinceNanos() > patience.toNanos();
    }

    /** Whether the store knows less than this node: it came back empty. */
    private boolean isForgotten(Entry epoch) {
        seenEpoch = Math.max(seenEpoch, epoch.version());
        return epoch.version() < rememberedEpoch();
    }

    private long rememberedEpoch() {
        return Math.max(seenEpoch, state.view().lastEpoch());
    }

    /**
     * Sees to it that the store knows the epochs that this node remembers, and this node those that the store does: were that left to
     * the next master, all who remember could have gone by then.
     */
    private CompletableFuture<Attempt> compareEpochs(StoreSession session) {
        return session.read(List.of(paths.epoch()))
                .thenComposeAsync(
                        read -> {
                            Entry epoch = read.entry(0);
                            if (epoch == null) {
                                return done(NotTaken.NOT_NOW);
                            }
                            return isForgotten(epoch)
                                    ? raise(session, epoch.version())
                                            .thenCompose(raised -> raised == NotTaken.TRY_AGAIN
                                                    ? compareEpochs(session)
                                                    : done(raised))
                                    : done(NotTaken.TRY_AGAIN);
                        },
                        store.loop());
    }

    /** Epochs must go on from where they were, for every sink remembers them. */
    CompletableFuture<Attempt> raise(StoreSession session, int version) {
        long remembered = rememberedEpoch();
        log.warn(
                "[{}] {} has lost the epochs: raising its {} to {} as remembered here",
                store.cluster(),
                store.name(),
                version,
                remembered);
        List<Write> steps = new ArrayList<>();
        byte[] content =
                Records.write(new Records.Epoch(remembered, state.view().self().id()));
        for (int i = 0; i < Math.min(remembered - version, MAX_RAISE); i++) {
            steps.add(Write.set(paths.epoch(), content, version + i));
        }
        return session.write(steps)
                .thenApply(answer ->
                        answer.isDone() || answer.result() == Result.CHANGED ? NotTaken.TRY_AGAIN : NotTaken.NOT_NOW);
    }

    private CompletableFuture<Attempt> take(Scene scene, Entry epoch, Entry past, Entry lastLease) {
        Node self = state.view().self();
        Optional<Records.Lease> former = Records.readLease(lastLease.value());
        List<String> names = scene.witnesses() == null ? List.of() : scene.witnesses();
        String cause = former.map(
                        last -> MasterRecords.causeAfter(last, self, Deposition.witnesses(names, last.epoch())))
                .orElse("first master");
        Instant now = store.loop().now();
        Master master = new Master(self.id(), self.incarnation(), epoch.version() + 1L, now, cause);
        List<MasterChange> older = Records.readHistory(past.value());
        List<MasterChange> history = MasterRecords.with(older, MasterRecords.change(master, null));
        Term term = new Term(master.epoch(), scene.session(), scene.why());
        List<Write> writes = records.taking(scene.why(), master, history, epoch.version(), past.version());
        return scene.session()
                .write(writes)
                .thenComposeAsync(
                        answer -> {
                            if (answer.isDone() && former.isPresent() && answer.at() != null) {
                                Duration gap = MasterRecords.gap(lastLease.changedAt(), answer.at());
                                completeHistory(term, master, older, gap, past.version() + 1);
                            }
                            if (answer.result() == Result.REFUSED && answer.failed() == writes.size() - 1) {
                                return replaceLease(term.session())
                                        .thenApply(replaced ->
                                                replaced ? NotTaken.TRY_AGAIN : new NotAllowed(answer.detail()));
                            }
                            return done(judge(answer, term, master));
                        },
                        store.loop());
    }

    private static Attempt judge(Answer answer, Term term, Master master) {
        boolean guardFailed = answer.failed() >= 0
                && answer.failed() < term.entitlement().guards().size();
        return switch (answer.result()) {
            case DONE -> new Taken(term, master);
            // Perhaps it was done: what stands in the store tells, at the next attempt.
            case UNKNOWN, SESSION_ENDED -> NotTaken.NOT_NOW;
            case EXISTS -> NotTaken.NOT_NOW;
            case CHANGED -> guardFailed ? NotTaken.NOT_ENTITLED : NotTaken.TRY_AGAIN;
            case MISSING -> guardFailed ? NotTaken.NOT_ENTITLED : NotTaken.EMPTY_STORE;
            case REFUSED -> new NotAllowed(answer.detail());
        };
    }

    /**
     * The record of the lease may not be written any more, which is the last of a master's writes: it is made anew, with the rights
     * that it should have.
     */
    CompletableFuture<Boolean> replaceLease(StoreSession session) {
        return session.read(List.of(paths.lease()))
                .thenCompose(read -> {
                    Entry found = read.entry(0);
                    byte[] content = found == null ? new byte[0] : found.value();
                    return session.write(
                            List.of(Write.delete(paths.lease(), Write.ANY), Write.create(paths.lease(), content)));
                })
                .thenApply(answer -> {
                    if (answer.isDone()) {
                        log.warn(
                                "[{}] {} could not be written and was made anew: somebody has changed the rights on it",
                                store.cluster(),
                                paths.lease());
                    }
                    return answer.isDone();
                });
    }

    /** The store's time of the transaction is known only now. If this fails the history lacks a gap, nothing else. */
    private void completeHistory(Term term, Master master, List<MasterChange> older, Duration gap, int version) {
        List<MasterChange> complete = MasterRecords.with(older, MasterRecords.change(master, gap));
        var unused = term.session().write(List.of(Write.set(paths.history(), Records.write(complete), version)));
    }
}
