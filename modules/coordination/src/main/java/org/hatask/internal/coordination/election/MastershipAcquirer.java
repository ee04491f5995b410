package org.hatask.internal.coordination.election;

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
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.RecordCodec;
import org.hatask.internal.coordination.store.StorePaths;
import org.hatask.internal.coordination.store.StoreRecord;
import org.hatask.internal.coordination.store.StoreResponse;
import org.hatask.internal.coordination.store.StoreResponse.ResultCode;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.coordination.store.StoreWrite;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tries to make this node master, on behalf of the {@link MastershipHolder}. {@link MasterTransactions} describes the records. An attempt
 * reads the store and, if there is no master, acquires the mastership with the next epoch in one transaction. The epoch must increase with
 * every new master, so this class also restores the epoch after the store has lost its data. The coordination thread (the {@code Loop})
 * owns the state.
 */
final class MastershipAcquirer {

    private static final Logger log = LoggerFactory.getLogger(MastershipAcquirer.class);

    /** The maximum number of writes in one transaction that restores the epoch. Each write raises the epoch by one. */
    private static final int MAX_EPOCH_WRITES = 500;

    /** The number of session timeouts after which an invalid master record is deleted. Until then its writer may still act as master. */
    private static final int INVALID_RECORD_SESSIONS = 2;

    private final CoordinationStore store;
    private final StorePaths paths;
    private final ClusterState state;
    private final MasterTransactions transactions;
    private @Nullable InvalidMasterRecord invalidRecord;

    /** The newest epoch that this node has seen in the store. */
    private long seenEpoch;

    /** When this node detected that the store has lost the last master's records, in nanoseconds; otherwise null. */
    private @Nullable Long dataLossSince;

    /** Whether the delay after an early crash has been logged. */
    private boolean crashDelayLogged;

    /** The result of an attempt. */
    sealed interface AcquireResult {}

    /** This node is master. */
    record Acquired(MasterTerm term, Master master) implements AcquireResult {}

    /** The store has denied the write. */
    record WriteDenied(String detail) implements AcquireResult {}

    /** This node is not master, or the outcome is unknown. */
    enum NotAcquired implements AcquireResult {
        /** Another node is or may be master, or the store did not respond. */
        NOT_NOW,
        /** An obstacle was removed, so the next attempt can start immediately. */
        TRY_AGAIN,
        /** The {@link MastershipConditions} do not hold. */
        CONDITION_FAILED,
        /** The persistent records are missing. */
        EMPTY_STORE
    }

    /**
     * A master record that no master has written, and that blocks the election.
     *
     * @param epoch the version of the epoch record when the invalid record was first seen
     * @param sinceNanos when the invalid record was first seen
     */
    private record InvalidMasterRecord(long revision, int epoch, long sinceNanos) {}

    MastershipAcquirer(CoordinationStore store, ClusterState state, MasterTransactions transactions) {
        this.store = store;
        this.paths = store.paths();
        this.state = state;
        this.transactions = transactions;
    }

    /**
     * Makes one attempt. The future never completes exceptionally.
     *
     * @param endedEpoch the last epoch that has ended on this node, which is never resumed
     * @param isNewProcess whether this process started less than a session timeout ago
     */
    CompletableFuture<AcquireResult> attempt(
            StoreSession session, MastershipConditions conditions, long endedEpoch, boolean isNewProcess) {
        CompletableFuture<@Nullable List<String>> witnesses = session.listChildren(paths.gone(), null);
        return session.read(List.of(paths.epoch(), paths.history(), paths.lease(), paths.master()))
                .thenCombine(witnesses, (read, names) -> new AcquireContext(session, conditions, read, names))
                .thenComposeAsync(context -> decide(context, endedEpoch, isNewProcess), store.loop())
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

    /** The inputs of an attempt and the records that the attempt has read. */
    private record AcquireContext(
            StoreSession session,
            MastershipConditions conditions,
            StoreResponse read,
            @Nullable List<String> witnesses) {}

    private CompletableFuture<AcquireResult> decide(AcquireContext context, long endedEpoch, boolean isNewProcess) {
        StoreRecord epoch = context.read().recordAt(0);
        StoreRecord history = context.read().recordAt(1);
        StoreRecord lease = context.read().recordAt(2);
        StoreRecord master = context.read().recordAt(3);
        if (epoch == null || history == null || lease == null) {
            return done(context.read().isOutcomeUnknown() ? NotAcquired.NOT_NOW : NotAcquired.EMPTY_STORE);
        }
        if (master != null) {
            return handleExistingMaster(context, epoch, master, endedEpoch);
        }
        if (hasStoreLostEpochs(epoch)) {
            return restoreEpoch(context.session(), epoch.version());
        }
        if (mayHaveUnrecordedMaster(epoch, lease, endedEpoch)
                || (isNewProcess && state.view().canAnotherNodeBecomeMaster() && diedAsNewMaster(epoch, lease))) {
            return done(NotAcquired.NOT_NOW);
        }
        return acquire(context, epoch, history, lease);
    }

    private static CompletableFuture<AcquireResult> done(AcquireResult attempt) {
        return CompletableFuture.completedFuture(attempt);
    }

    /**
     * Returns whether a master may still hold a lease although the store has lost the master's session. This happens when the store was
     * emptied and a node has restored the epoch. The lease expires within one session timeout.
     *
     * @param endedEpoch the last epoch that has ended on this node; a node that held the newest epoch does not have to wait
     */
    private boolean mayHaveUnrecordedMaster(StoreRecord epoch, StoreRecord lease, long endedEpoch) {
        boolean unrecorded = epoch.version() > endedEpoch
                && RecordCodec.readLease(lease.value()).isEmpty();
        long now = store.loop().nanoTime();
        Long since = dataLossSince;
        if (!unrecorded || since == null) {
            dataLossSince = unrecorded ? now : null;
            return unrecorded;
        }
        return now - since < store.sessionTimeout().toNanos();
    }

    /**
     * Returns whether the last master was an earlier process of this node that died shortly after its promotion. Without this check, an
     * application in a crash loop would acquire the mastership on every start and lose the tasks that had started.
     */
    private boolean diedAsNewMaster(StoreRecord epoch, StoreRecord lease) {
        Node self = state.view().self();
        Optional<RecordCodec.LeaseRecord> formerLease = RecordCodec.readLease(lease.value())
                .filter(last ->
                        last.nodeId().equals(self.id()) && !last.incarnation().equals(self.incarnation()));
        // The epoch record was written at the promotion, and the lease record at the last heartbeat.
        Duration lasted = Duration.between(epoch.changedAt(), lease.changedAt());
        boolean died = formerLease.isPresent() && lasted.compareTo(store.sessionTimeout()) < 0;
        if (died && !crashDelayLogged) {
            crashDelayLogged = true;
            log.info(
                    "[{}] The previous process of node {} stopped {} after becoming master; the node can become master again"
                            + " after an uptime of {}",
                    store.cluster(),
                    self.id(),
                    Durations.format(lasted),
                    Durations.format(store.sessionTimeout()));
        }
        return died;
    }

    /**
     * Handles an existing master record. This node adopts its own record if the response to the creation was lost, and waits if another
     * node is master. Leftover records of this node and invalid records are deleted.
     */
    private CompletableFuture<AcquireResult> handleExistingMaster(
            AcquireContext context, StoreRecord epoch, StoreRecord master, long endedEpoch) {
        Optional<Master> record = RecordCodec.readMaster(master.value());
        boolean namesThisProcess =
                record.isPresent() && record.get().is(state.view().self());
        boolean ownSession = master.owner() == context.session().id();
        if (namesThisProcess && ownSession) {
            long recordedEpoch = record.get().epoch();
            if (recordedEpoch == epoch.version() && recordedEpoch > endedEpoch) {
                return done(new Acquired(
                        new MasterTerm(recordedEpoch, context.session(), context.conditions()), record.get()));
            }
        } else if (!namesThisProcess && !ownSession && !isInvalidForLong(epoch, master)) {
            return done(NotAcquired.NOT_NOW);
        }
        if (!namesThisProcess) {
            store.problems().logInvalidRecord(master, "was not written by a master of this cluster and is deleted");
        }
        return context.session()
                .write(removal(epoch, master))
                .thenApply(response -> response.isOutcomeUnknown() ? NotAcquired.NOT_NOW : NotAcquired.TRY_AGAIN);
    }

    /** Returns the writes that delete a master record. The epoch is checked too, because a newer record can have the same version. */
    List<StoreWrite> removal(StoreRecord epoch, StoreRecord master) {
        return List.of(
                StoreWrite.check(paths.epoch(), epoch.version()), StoreWrite.delete(paths.master(), master.version()));
    }

    /** Returns whether an invalid master record has existed unchanged for longer than any lease that its writer could hold. */
    private boolean isInvalidForLong(StoreRecord epoch, StoreRecord master) {
        if (MasterTransactions.isValid(epoch, master)) {
            invalidRecord = null;
            return false;
        }
        InvalidMasterRecord known = invalidRecord;
        long now = store.loop().nanoTime();
        if (known == null || known.revision() != master.revision() || known.epoch() != epoch.version()) {
            invalidRecord = new InvalidMasterRecord(master.revision(), epoch.version(), now);
            return false;
        }
        Duration gracePeriod = store.sessionTimeout().multipliedBy(INVALID_RECORD_SESSIONS);
        return now - known.sinceNanos() > gracePeriod.toNanos();
    }

    /** Returns whether the store has a lower epoch than this node has seen, which means that the store has lost data. */
    private boolean hasStoreLostEpochs(StoreRecord epoch) {
        seenEpoch = Math.max(seenEpoch, epoch.version());
        return epoch.version() < lastSeenEpoch();
    }

    private long lastSeenEpoch() {
        return Math.max(seenEpoch, state.view().lastEpoch());
    }

    /**
     * Raises the stored epoch and this node's last seen epoch to the higher of the two. This cannot wait for the next election, because all
     * nodes that have seen the newest epoch may have stopped by then. Completes with {@code TRY_AGAIN} when both are equal, which means
     * that the store is ready.
     */
    private CompletableFuture<AcquireResult> compareEpochs(StoreSession session) {
        return session.read(List.of(paths.epoch()))
                .thenComposeAsync(
                        read -> {
                            StoreRecord epoch = read.recordAt(0);
                            if (epoch == null) {
                                return done(NotAcquired.NOT_NOW);
                            }
                            return hasStoreLostEpochs(epoch)
                                    ? restoreEpoch(session, epoch.version())
                                            .thenCompose(raised -> raised == NotAcquired.TRY_AGAIN
                                                    ? compareEpochs(session)
                                                    : done(raised))
                                    : done(NotAcquired.TRY_AGAIN);
                        },
                        store.loop());
    }

    /**
     * Raises the stored epoch towards the last epoch that this node has seen. The epoch is the version of its record, so each write adds
     * one. Without this write, the fences in the database, which remember the highest epoch, would reject the writes of the next master.
     */
    CompletableFuture<AcquireResult> restoreEpoch(StoreSession session, int version) {
        long lastSeen = lastSeenEpoch();
        log.warn(
                "[{}] {} has lost the epochs; raising the stored epoch from {} to {}, the last epoch that this"
                        + " node has seen. The cluster recovers by itself; check why the store lost data",
                store.cluster(),
                store.name(),
                version,
                lastSeen);
        List<StoreWrite> writes = new ArrayList<>();
        byte[] content = RecordCodec.write(
                new RecordCodec.EpochRecord(lastSeen, state.view().self().id()));
        for (int i = 0; i < Math.min(lastSeen - version, MAX_EPOCH_WRITES); i++) {
            writes.add(StoreWrite.set(paths.epoch(), content, version + i));
        }
        return session.write(writes)
                .thenApply(response -> response.isDone() || response.result() == ResultCode.VERSION_CONFLICT
                        ? NotAcquired.TRY_AGAIN
                        : NotAcquired.NOT_NOW);
    }

    private CompletableFuture<AcquireResult> acquire(
            AcquireContext context, StoreRecord epoch, StoreRecord historyRecord, StoreRecord lastLease) {
        Node self = state.view().self();
        Optional<RecordCodec.LeaseRecord> formerLease = RecordCodec.readLease(lastLease.value());
        List<String> names = context.witnesses() == null ? List.of() : context.witnesses();
        String cause = formerLease
                .map(last ->
                        MasterTransactions.causeAfter(last, self, DeadMasterRemover.witnesses(names, last.epoch())))
                .orElse("no earlier master is known");
        Instant now = store.loop().now();
        Master master = new Master(self.id(), self.incarnation(), epoch.version() + 1L, now, cause);
        List<MasterChange> olderHistory = RecordCodec.readHistory(historyRecord.value());
        List<MasterChange> history = MasterTransactions.append(olderHistory, MasterTransactions.change(master, null));
        MasterTerm term = new MasterTerm(master.epoch(), context.session(), context.conditions());
        List<StoreWrite> writes = transactions.acquisition(
                context.conditions(), master, history, epoch.version(), historyRecord.version());
        return context.session()
                .write(writes)
                .thenComposeAsync(
                        response -> {
                            if (response.isDone() && formerLease.isPresent() && response.writtenAt() != null) {
                                Duration gap = MasterTransactions.gap(lastLease.changedAt(), response.writtenAt());
                                completeHistory(term, master, olderHistory, gap, historyRecord.version() + 1);
                            }
                            // The last write is the one to the lease record.
                            if (response.result() == ResultCode.REFUSED
                                    && response.failedIndex() == writes.size() - 1) {
                                return replaceLease(term.session())
                                        .thenApply(replaced ->
                                                replaced ? NotAcquired.TRY_AGAIN : new WriteDenied(response.detail()));
                            }
                            return done(toResult(response, term, master));
                        },
                        store.loop());
    }

    private static AcquireResult toResult(StoreResponse response, MasterTerm term, Master master) {
        boolean guardFailed = response.failedIndex() >= 0
                && response.failedIndex() < term.conditions().toAcquire().size();
        return switch (response.result()) {
            case DONE -> new Acquired(term, master);
            // The write may have succeeded. The next attempt reads the result from the store.
            case UNKNOWN, SESSION_ENDED -> NotAcquired.NOT_NOW;
            case EXISTS -> NotAcquired.NOT_NOW;
            case VERSION_CONFLICT -> guardFailed ? NotAcquired.CONDITION_FAILED : NotAcquired.TRY_AGAIN;
            case MISSING -> guardFailed ? NotAcquired.CONDITION_FAILED : NotAcquired.EMPTY_STORE;
            case REFUSED -> new WriteDenied(response.detail());
        };
    }

    /** Recreates the lease record with the correct permissions after the store has denied a write to that record. */
    CompletableFuture<Boolean> replaceLease(StoreSession session) {
        return session.read(List.of(paths.lease()))
                .thenCompose(read -> {
                    StoreRecord found = read.recordAt(0);
                    byte[] content = found == null ? new byte[0] : found.value();
                    return session.write(List.of(
                            StoreWrite.delete(paths.lease(), StoreWrite.ANY_VERSION),
                            StoreWrite.create(paths.lease(), content)));
                })
                .thenApply(response -> {
                    if (response.isDone()) {
                        log.warn(
                                "[{}] {} was not writable and has been recreated. Find out which client changed the"
                                        + " permissions of this record",
                                store.cluster(),
                                paths.lease());
                    }
                    return response.isDone();
                });
    }

    /** Adds the gap to the history, because the store's time of the takeover is only known afterwards. A failure only loses the gap. */
    private void completeHistory(
            MasterTerm term, Master master, List<MasterChange> olderHistory, Duration gap, int version) {
        List<MasterChange> complete = MasterTransactions.append(olderHistory, MasterTransactions.change(master, gap));
        var _ = term.session().write(List.of(StoreWrite.set(paths.history(), RecordCodec.write(complete), version)));
    }
}
