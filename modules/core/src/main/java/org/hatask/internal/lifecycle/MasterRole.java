package org.hatask.internal.lifecycle;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.hatask.internal.cluster.CommandHandler;
import org.hatask.internal.cluster.MasterDuties;
import org.hatask.internal.cluster.MasterElection;
import org.hatask.internal.cluster.MastershipListener;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.execute.Drains;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.supervision.FirstError;
import org.hatask.internal.supervision.Supervised;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the promotion and demotion of this node. A promotion starts the {@link MasterDuties}, then admits master tasks, and then
 * notifies the application. A demotion stops master tasks, then stops the duties, and then notifies the application.
 *
 * <p>The election calls this class on the election's thread, where only flags are set. The duties may be slow, so they run one after
 * the other on the {@code duties} thread. The node can lose the mastership between any two steps. Admission therefore checks the lease
 * itself, so that no master task starts by mistake.
 */
public final class MasterRole implements MastershipListener, Supervised {

    private static final Logger log = LoggerFactory.getLogger(MasterRole.class);

    private final Supplier<RoleCollaborators> collaborators;
    private final MastershipListener listener;
    private final Executor duties;
    private final Drains.DrainLimits limits;
    private final FirstError errors = new FirstError("a promotion or demotion of this node");

    /** The period whose duties are running, or null. Owned by the duties thread. */
    private @Nullable MastershipPeriod promotedPeriod;

    /** The latest period. Written by the election's thread. */
    private volatile @Nullable MastershipPeriod current;

    private volatile boolean active;

    /** One uninterrupted period as master. The same epoch can have several periods. The monitor guards the state of the period. */
    private static final class MastershipPeriod {

        private final long epoch;
        private boolean ended;
        private @Nullable Thread promotingThread;

        /** Whether the listener was notified of the promotion. Owned by the duties thread. */
        private boolean listenerNotified;

        MastershipPeriod(long epoch) {
            this.epoch = epoch;
        }

        /** Registers the current thread as the promoting thread. Returns false if the period has already ended. */
        synchronized boolean startPromotion() {
            if (!ended) {
                promotingThread = Thread.currentThread();
            }
            return !ended;
        }

        /** Unregisters the promoting thread and returns whether the period has ended. Clears an interrupt from {@link #markEnded}. */
        synchronized boolean finishPromotion() {
            promotingThread = null;
            if (ended) {
                Thread.interrupted();
            }
            return ended;
        }

        synchronized boolean hasEnded() {
            return ended;
        }

        /** Ends the period and interrupts a promotion that is in progress. */
        synchronized void markEnded() {
            ended = true;
            if (promotingThread != null) {
                promotingThread.interrupt();
            }
        }
    }

    /**
     * The components that this role uses. They are resolved lazily, because the executor itself depends on the mastership.
     *
     * @param executor executes tasks
     * @param election releases the mastership if the promotion fails
     * @param operations records the results of operator commands
     * @param duties the additional work of a master
     */
    public record RoleCollaborators(
            TaskExecutor executor, MasterElection election, CommandHandler operations, MasterDuties duties) {}

    /**
     * Creates the role.
     *
     * @param listener notified on the duties thread after a promotion or demotion has completed. The start of a hand-over is reported
     *     on the election's thread, and the hand-over does not wait for the listener's result
     * @param duties an executor with a single thread
     */
    public MasterRole(
            Supplier<RoleCollaborators> collaborators,
            MastershipListener listener,
            Executor duties,
            Drains.DrainLimits limits) {
        this.collaborators = collaborators;
        this.listener = listener;
        this.duties = step -> duties.execute(() -> {
            try {
                step.run();
            } catch (RuntimeException | Error e) {
                errors.report(e);
            }
        });
        this.limits = limits;
    }

    /** Fails if an {@link Error} left the node half promoted or half demoted. */
    @Override
    public @Nullable String check() {
        return errors.check();
    }

    /** Resolves the collaborators in advance, so that calls that wait for a new master are not delayed. */
    public void prepare() {
        collaborators.get();
    }

    /** Returns whether the promotion has completed and this node is still master. */
    public boolean isActive() {
        return active;
    }

    @Override
    public void onGained(long epoch) {
        MastershipPeriod period = new MastershipPeriod(epoch);
        current = period;
        if (collaborators.get().duties() == MasterDuties.NONE) {
            openAdmission(period);
        }
        duties.execute(() -> promote(period));
    }

    private void openAdmission(MastershipPeriod period) {
        collaborators.get().executor().masterAdmission().open(period.epoch);
        active = true;
        if (period.hasEnded()) {
            // The period ended concurrently. Admission must end up closed, whichever thread ran first.
            closeAdmission();
        }
    }

    private void closeAdmission() {
        active = false;
        collaborators.get().executor().masterAdmission().close();
    }

    private void promote(MastershipPeriod period) {
        if (!period.startPromotion()) {
            return;
        }
        RoleCollaborators engine = collaborators.get();
        promotedPeriod = period;
        Throwable problem = null;
        try {
            engine.duties().onPromoted(period.epoch);
        } catch (Exception | Error e) {
            promotedPeriod = null;
            problem = e;
        }
        if (period.finishPromotion()) {
            return; // The demotion is already queued.
        }
        if (problem != null) {
            String reason = String.valueOf(problem.getMessage());
            log.error(
                    "Promotion of this node to master in epoch {} failed; releasing the mastership: {}",
                    period.epoch,
                    reason,
                    problem);
            engine.operations().onPromotionFailed(reason);
            engine.election().release(period.epoch, "its promotion failed: " + reason);
            return;
        }
        if (engine.duties() != MasterDuties.NONE) {
            openAdmission(period);
        }
        engine.operations().onPromoted(period.epoch);
        period.listenerNotified = true;
        listener.onGained(period.epoch);
    }

    @Override
    public void onLost(long epoch, String cause) {
        MastershipPeriod period = endCurrentPeriod();
        collaborators.get().executor().stopMasterTasks(Partition.CLUSTER, epoch);
        duties.execute(() -> {
            demote(period);
            collaborators.get().operations().onDemoted();
            if (period != null && period.listenerNotified) {
                period.listenerNotified = false;
                listener.onLost(epoch, cause);
            }
        });
    }

    private @Nullable MastershipPeriod endCurrentPeriod() {
        MastershipPeriod period = current;
        if (period != null) {
            period.markEnded();
        }
        closeAdmission();
        return period;
    }

    private void demote(@Nullable MastershipPeriod period) {
        if (period == null || promotedPeriod != period) {
            return;
        }
        promotedPeriod = null;
        try {
            collaborators.get().duties().onDemoted(period.epoch);
        } catch (RuntimeException e) {
            log.error(
                    "Failed to stop the master's duties of epoch {}; the demotion continues."
                            + " Some @PrimaryOnly beans may still be running. If so, restart this node",
                    period.epoch,
                    e);
        }
    }

    @Override
    public CompletableFuture<?> onHandOver(long epoch, String cause) {
        // Admission stays open: the drain decides which calls are still served.
        MastershipPeriod period = current;
        if (period != null) {
            period.markEnded();
        }
        active = false;
        listener.onHandOver(epoch, cause);
        CompletableFuture<Void> demoted = collaborators
                .get()
                .executor()
                .drains()
                .handOver(Partition.CLUSTER, epoch, limits)
                .thenRunAsync(() -> demote(period), duties);
        demoted.whenComplete((done, error) -> errors.report(error));
        logIfDemotionHangs(demoted, epoch);
        return demoted;
    }

    /**
     * Logs an error if the demotion takes too long. The hand-over keeps waiting, because two nodes that both run the master's beans
     * would be worse than none.
     */
    private void logIfDemotionHangs(CompletableFuture<Void> demoted, long epoch) {
        Duration limit = limits.total().multipliedBy(2);
        demoted.copy().orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS).whenComplete((done, error) -> {
            if (error instanceof TimeoutException) {
                log.error(
                        "The demotion of the master of epoch {} has not finished after {}, because a bean does not stop. The "
                                + "hand-over waits for the demotion. To force the hand-over, terminate this process",
                        epoch,
                        Durations.format(limit));
            }
        });
    }
}
