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
import org.hatask.internal.coordination.StoreResponse.ResultCode;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tries to become master: looks at what stands in the store, and if nobody is master takes the mastership in one transaction with
 * the next epoch. Belongs to the loop.
 */
final class MastershipAcquirer {

    private static final Logger log = LoggerFactory.getLogger(MastershipAcquirer.class);

    /** Writes of one transaction that raises the epoch of a store that came back empty. */
    private static final int MAX_RAISE = 500;

    /** A record that is nobody's is taken away after so many sessions: until then its author may be a master all the same. */
    private static final int STRAY_SESSIONS = 2;

    private final Store store;
    private final StorePaths paths;
    private final ClusterState state;
    private final MasterTransactions records;
    private @Nullable InvalidMasterRecord stray;

    /** The newest epoch that this node has seen in the store. */
    private long seenEpoch;

    /** Since when this node knows that the store has forgotten who was master; null while it has not. */
    private @Nullable Long forgottenSince;

    /** Whether the log says that this process has to last before it leads. */
    private boolean toldToLast;

    /** What came of an attempt. */
    sealed interface AcquireResult {}

    /** This node is master. */
    record Acquired(MasterTerm term, Master master) implements AcquireResult {}

    /** The store does not allow it. */
    record WriteDenied(String detail) implements AcquireResult {}

    /** It is not master, or does not know it yet. */
    enum NotAcquired implements AcquireResult {
        /** Somebody else is, or the store did not answer. */
        NOT_NOW,
        /** What stood in the way is gone. */
        TRY_AGAIN,
        /** The conditions of its entitlement do not hold. */
        CONDITION_FAILED,
        /** What must exist in the store does not. */
        EMPTY_STORE
    }

    /**
     * A record of a master that is none's, standing in the way.
     *
     * @param epoch version of the epoch when it was first seen
     * @param sinceNanos when that was
     */
    private record InvalidMasterRecord(long revision, int epoch, long sinceNanos) {}

    MastershipAcquirer(Store store, ClusterState state, MasterTransactions records) {
        this.store = store;
        this.paths = store.paths();
        this.state = state;
        this.records = records;
    }

    /**
     * @param ended the last epoch that has ended on this node, which never comes back
     * @param isNew whether this process has not lasted for a session timeout yet
     */
    CompletableFuture<AcquireResult> attempt(
            StoreSession session, MastershipConditions why, long ended, boolean isNew) {
        CompletableFuture<@Nullable List<String>> witnesses = session.listChildren(paths.gone(), null);
        return session.read(List.of(paths.epoch(), paths.history(), paths.lease(), paths.master()))
                .thenCombine(witnesses, (read, names) -> new AcquireContext(session, why, read, names))
                .thenComposeAsync(scene -> decide(scene, ended, isNew), store.loop())
                .exceptionally(this::retryLater);
    }

    /** Creates missing records and restores lost epochs. Completes with whether the store is ready, and never exceptionally. */
    CompletableFuture<Boolean> prepare(StoreSession session) {
        return session.createMissing(paths.persistent())
                .thenCompose(created -> created.isDone() ? compareEpochs(session) : done(NotAcquired.NOT_NOW))
                .exceptionally(this::retryLater)
                .thenApply(result -> result == NotAcquired.TRY_AGAIN);
    }

    private AcquireResult retryLater(Throwable failure) {
        store.loop().reportFailure(null, failure);
        return NotAcquired.NOT_NOW;
    }

    /** Makes and reads the records of a takeover without sending them: the first time is slow, and calls would wait for it. */
    void warmUp() {
        Node self = state.view().self();
        Master master =
                new Master(self.id(), self.incarnation(), 1, store.loop().now(), "rehearsal");
        List<MasterChange> history = List.of(MasterTransactions.change(master, Duration.ZERO));
        records.acquisition(MastershipConditions.ofCandidate(paths.election()), master, history, 0, 0);
        RecordCodec.readLease(RecordCodec.write(new RecordCodec.LeaseRecord(
                        self.id(), self.incarnation(), 1, RecordCodec.LeaseState.HELD, null, null)))
                .ifPresent(
                        last -> MasterTransactions.causeAfter(last, self, DeadMasterRemover.witnesses(List.of(), 1)));
    }

    /** What an attempt has found. */
    private record AcquireContext(
            StoreSession session,
            MastershipConditions conditions,
            StoreResponse read,
            @Nullable List<String> witnesses) {}

    private CompletableFuture<AcquireResult> decide(AcquireContext scene, long ended, boolean isNew) {
        StoreRecord epoch = scene.read().entry(0);
        StoreRecord history = scene.read().entry(1);
        StoreRecord lease = scene.read().entry(2);
        StoreRecord master = scene.read().entry(3);
        if (epoch == null || history == null || lease == null) {
            return done(scene.read().isOutcomeUnknown() ? NotAcquired.NOT_NOW : NotAcquired.EMPTY_STORE);
        }
        if (master != null) {
            return masterStands(scene, epoch, master, ended);
        }
        if (isForgotten(epoch)) {
            return restoreEpoch(scene.session(), epoch.version());
        }
        if (mayHaveForgottenMaster(epoch, lease, ended)
                || isNew && state.view().canAnotherNodeLead() && diedAsNewMaster(epoch, lease)) {
            return done(NotAcquired.NOT_NOW);
        }
        return take(scene, epoch, history, lease);
    }

    private static CompletableFuture<AcquireResult> done(AcquireResult attempt) {
        return CompletableFuture.completedFuture(attempt);
    }

    /**
     * Whether there may be a master whose session the store has forgotten: it came back empty, and was told the epoch by who remembers
     * it.
     *
     * @param ended who had the newest epoch himself need not wait for anybody
     */
    private boolean mayHaveForgottenMaster(StoreRecord epoch, StoreRecord lease, long ended) {
        boolean forgotten =
                epoch.version() > ended && RecordCodec.readLease(lease.value()).isEmpty();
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
    private boolean diedAsNewMaster(StoreRecord epoch, StoreRecord lease) {
        Node self = state.view().self();
        Optional<RecordCodec.LeaseRecord> former = RecordCodec.readLease(lease.value())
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
    private CompletableFuture<AcquireResult> masterStands(
            AcquireContext scene, StoreRecord epoch, StoreRecord master, long ended) {
        Optional<Master> record = RecordCodec.readMaster(master.value());
        boolean ours = record.isPresent() && record.get().is(state.view().self());
        boolean ownSession = master.owner() == scene.session().id();
        if (ours && ownSession) {
            long number = record.get().epoch();
            if (number == epoch.version() && number > ended) {
                return done(new Acquired(new MasterTerm(number, scene.session(), scene.conditions()), record.get()));
            }
        } else if (!ours && !ownSession && !isStrayForLong(epoch, master)) {
            return done(NotAcquired.NOT_NOW);
        }
        if (!ours) {
            store.problems().logInvalidRecord(master, "was written by no master of this cluster and is taken away");
        }
        return scene.session()
                .write(removal(epoch, master))
                .thenApply(answer -> answer.isOutcomeUnknown() ? NotAcquired.NOT_NOW : NotAcquired.TRY_AGAIN);
    }

    /** With the epoch, as the version of a record that was made anew meanwhile could be the same. */
    List<StoreWrite> removal(StoreRecord epoch, StoreRecord master) {
        return List.of(
                StoreWrite.check(paths.epoch(), epoch.version()), StoreWrite.delete(paths.master(), master.version()));
    }

    /**
     * Whether this node has seen that record, which no master can have written, for longer than the lease of any master lasts
     * without an epoch and a record of its own.
     */
    private boolean isStrayForLong(StoreRecord epoch, StoreRecord master) {
        if (MasterTransactions.isValid(epoch, master)) {
            stray = null;
            return false;
        }
        InvalidMasterRecord known = stray;
        long now = store.loop().nanoTime();
        if (known == null || known.revision() != master.revision() || known.epoch() != epoch.version()) {
            stray = new InvalidMasterRecord(master.revision(), epoch.version(), now);
            return false;
        }
        Duration patience = store.sessionTimeout().multipliedBy(STRAY_SESSIONS);
        return now - known.sinceNanos() > patience.toNanos();
    }

    /** Whether the store knows less than this node: it came back empty. */
    private boolean isForgotten(StoreRecord epoch) {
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
    private CompletableFuture<AcquireResult> compareEpochs(StoreSession session) {
        return session.read(List.of(paths.epoch()))
                .thenComposeAsync(
                        read -> {
                            StoreRecord epoch = read.entry(0);
                            if (epoch == null) {
                                return done(NotAcquired.NOT_NOW);
                            }
                            return isForgotten(epoch)
                                    ? restoreEpoch(session, epoch.version())
                                            .thenCompose(raised -> raised == NotAcquired.TRY_AGAIN
                                                    ? compareEpochs(session)
                                                    : done(raised))
                                    : done(NotAcquired.TRY_AGAIN);
                        },
                        store.loop());
    }

    /** Epochs must go on from where they were, for every sink remembers them. */
    CompletableFuture<AcquireResult> restoreEpoch(StoreSession session, int version) {
        long remembered = rememberedEpoch();
        log.warn(
                "[{}] {} has lost the epochs: raising its {} to {} as remembered here",
                store.cluster(),
                store.name(),
                version,
                remembered);
        List<StoreWrite> steps = new ArrayList<>();
        byte[] content = RecordCodec.write(
                new RecordCodec.EpochRecord(remembered, state.view().self().id()));
        for (int i = 0; i < Math.min(remembered - version, MAX_RAISE); i++) {
            steps.add(StoreWrite.set(paths.epoch(), content, version + i));
        }
        return session.write(steps)
                .thenApply(answer -> answer.isDone() || answer.result() == ResultCode.CHANGED
                        ? NotAcquired.TRY_AGAIN
                        : NotAcquired.NOT_NOW);
    }

    private CompletableFuture<AcquireResult> take(
            AcquireContext scene, StoreRecord epoch, StoreRecord past, StoreRecord lastLease) {
        Node self = state.view().self();
        Optional<RecordCodec.LeaseRecord> former = RecordCodec.readLease(lastLease.value());
        List<String> names = scene.witnesses() == null ? List.of() : scene.witnesses();
        String cause = former.map(last ->
                        MasterTransactions.causeAfter(last, self, DeadMasterRemover.witnesses(names, last.epoch())))
                .orElse("first master");
        Instant now = store.loop().now();
        Master master = new Master(self.id(), self.incarnation(), epoch.version() + 1L, now, cause);
        List<MasterChange> older = RecordCodec.readHistory(past.value());
        List<MasterChange> history = MasterTransactions.append(older, MasterTransactions.change(master, null));
        MasterTerm term = new MasterTerm(master.epoch(), scene.session(), scene.conditions());
        List<StoreWrite> writes =
                records.acquisition(scene.conditions(), master, history, epoch.version(), past.version());
        return scene.session()
                .write(writes)
                .thenComposeAsync(
                        answer -> {
                            if (answer.isDone() && former.isPresent() && answer.at() != null) {
                                Duration gap = MasterTransactions.gap(lastLease.changedAt(), answer.at());
                                completeHistory(term, master, older, gap, past.version() + 1);
                            }
                            if (answer.result() == ResultCode.REFUSED && answer.failedIndex() == writes.size() - 1) {
                                return replaceLease(term.session())
                                        .thenApply(replaced ->
                                                replaced ? NotAcquired.TRY_AGAIN : new WriteDenied(answer.detail()));
                            }
                            return done(judge(answer, term, master));
                        },
                        store.loop());
    }

    private static AcquireResult judge(StoreResponse answer, MasterTerm term, Master master) {
        boolean guardFailed = answer.failedIndex() >= 0
                && answer.failedIndex() < term.conditions().toAcquire().size();
        return switch (answer.result()) {
            case DONE -> new Acquired(term, master);
            // Perhaps it was done: what stands in the store tells, at the next attempt.
            case UNKNOWN, SESSION_ENDED -> NotAcquired.NOT_NOW;
            case EXISTS -> NotAcquired.NOT_NOW;
            case CHANGED -> guardFailed ? NotAcquired.CONDITION_FAILED : NotAcquired.TRY_AGAIN;
            case MISSING -> guardFailed ? NotAcquired.CONDITION_FAILED : NotAcquired.EMPTY_STORE;
            case REFUSED -> new WriteDenied(answer.detail());
        };
    }

    /**
     * The record of the lease may not be written any more, which is the last of a master's writes: it is made anew, with the rights
     * that it should have.
     */
    CompletableFuture<Boolean> replaceLease(StoreSession session) {
        return session.read(List.of(paths.lease()))
                .thenCompose(read -> {
                    StoreRecord found = read.entry(0);
                    byte[] content = found == null ? new byte[0] : found.value();
                    return session.write(List.of(
                            StoreWrite.delete(paths.lease(), StoreWrite.ANY_VERSION),
                            StoreWrite.create(paths.lease(), content)));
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
    private void completeHistory(MasterTerm term, Master master, List<MasterChange> older, Duration gap, int version) {
        List<MasterChange> complete = MasterTransactions.append(older, MasterTransactions.change(master, gap));
        var unused =
                term.session().write(List.of(StoreWrite.set(paths.history(), RecordCodec.write(complete), version)));
    }
}
