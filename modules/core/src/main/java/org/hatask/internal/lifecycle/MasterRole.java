package org.hatask.internal.lifecycle;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.hatask.internal.cluster.CommandHandler;
import org.hatask.internal.cluster.MasterDuties;
import org.hatask.internal.cluster.MasterElection;
import org.hatask.internal.cluster.MastershipListener;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.component.MasterComponents;
import org.hatask.internal.execute.Drains;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.supervision.FirstError;
import org.hatask.internal.supervision.Supervised;
import org.hatask.internal.supervision.Timeouts;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the promotion and demotion of this node as master of the cluster. The <em>duties</em>
 * ({@link MasterDuties}) are the work that must succeed before a node acts as master, namely creating and starting the
 * {@code @MasterOnly} beans of a cold standby. Without duties, {@link MasterComponents} starts these beans in the
 * background. <em>Admission</em> is the check that lets {@code MASTER} tasks start on this node.
 *
 * <ul>
 *   <li>A promotion starts the duties, opens admission, and then notifies the application.
 *   <li>A demotion closes admission, interrupts the {@code MASTER} tasks, stops the duties, and then notifies the
 *       application.
 *   <li>A hand-over, which is a planned change of the master, first lets the {@code MASTER} tasks finish (drains them),
 *       and then stops the duties.
 * </ul>
 *
 * <p>The election calls this class on the election's thread, which must not block. Starting and stopping the duties may
 * be slow, so these steps run in order on a separate <em>transition thread</em>. The node can lose the mastership
 * between any two steps. So open admission is not enough for a task to start: the executor also checks for each task
 * that the master's lease, its time-limited right to act as master, has not expired.
 */
public final class MasterRole implements MastershipListener, Supervised {

    private static final Logger log = LoggerFactory.getLogger(MasterRole.class);

    private final Supplier<RoleCollaborators> collaborators;
    private final MastershipListener listener;
    private final Executor transitionThread;
    private final Drains.DrainLimits limits;
    private final FirstError firstError = new FirstError("a promotion or demotion of this node");

    /** The period whose duties are running, or null. Owned by the transition thread. */
    private @Nullable MastershipPeriod promotedPeriod;

    /** The latest period. Written by the election's thread. */
    private volatile @Nullable MastershipPeriod latestPeriod;

    private volatile boolean active;

    /**
     * One uninterrupted period as master, from {@link #onGained} to the loss or hand-over. An epoch is the number that
     * increases with every new master. One epoch can have several periods: if the lease expires and is then renewed,
     * the node is master again in the same epoch. The synchronized methods guard {@code ended} and
     * {@code promotingThread}.
     */
    private static final class MastershipPeriod {

        private final long epoch;
        private boolean ended;
        private @Nullable Thread promotingThread;

        /** Whether the listener was notified of the promotion. Owned by the transition thread. */
        private boolean listenerNotified;

        MastershipPeriod(long epoch) {
            this.epoch = epoch;
        }

        /** Registers the current thread as the promoting thread. Returns false if the period has already ended. */
        synchronized boolean tryStartPromotion() {
            if (!ended) {
                promotingThread = Thread.currentThread();
            }
            return !ended;
        }

        /** Unregisters the promoting thread and returns whether the period has ended. Clears an interrupt from {@link #markEnded}. */
        synchronized boolean finishPromotionAndCheckEnded() {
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
     * @param commandHandler records the results of operator commands
     * @param duties creates and destroys the {@code @MasterOnly} beans of a cold standby
     * @param components runs the {@code @MasterOnly} beans
     */
    public record RoleCollaborators(
            TaskExecutor executor,
            MasterElection election,
            CommandHandler commandHandler,
            MasterDuties duties,
            MasterComponents components) {}

    /**
     * Creates the role.
     *
     * @param listener notified on the transition thread after a promotion or demotion has completed. The start of a hand-over is reported
     *     on the election's thread, and the hand-over does not wait for the listener's result
     * @param singleThread provides the transition thread
     */
    public MasterRole(
            Supplier<RoleCollaborators> collaborators,
            MastershipListener listener,
            Executor singleThread,
            Drains.DrainLimits limits) {
        this.collaborators = collaborators;
        this.listener = listener;
        this.transitionThread = step -> singleThread.execute(() -> {
            try {
                step.run();
            } catch (RuntimeException | Error e) {
                firstError.report(e);
            }
        });
        this.limits = limits;
    }

    /**
     * Returns a description of the {@link Error} that left this node half promoted or half demoted, or null if there
     * was none.
     */
    @Override
    public @Nullable String check() {
        return firstError.check();
    }

    /** Resolves the collaborators during startup, because a bean lookup could block the election's thread. */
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
        latestPeriod = period;
        if (collaborators.get().duties() == MasterDuties.NONE) {
            // No bean must start first, so waiting calls need not wait for the transition thread.
            openAdmission(period);
            collaborators.get().components().onGained(Partition.CLUSTER, epoch);
        }
        transitionThread.execute(() -> promote(period));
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
        if (!period.tryStartPromotion()) {
            return;
        }
        RoleCollaborators parts = collaborators.get();
        promotedPeriod = period;
        Throwable problem = null;
        try {
            parts.duties().onPromoted(period.epoch);
        } catch (Exception | Error e) {
            promotedPeriod = null;
            problem = e;
        }
        if (period.finishPromotionAndCheckEnded()) {
            return; // The demotion is already queued.
        }
        if (problem != null) {
            String reason = String.valueOf(problem.getMessage());
            log.error(
                    "Promotion of this node to master in epoch {} failed; releasing the mastership: {}",
                    period.epoch,
                    reason,
                    problem);
            parts.commandHandler().onPromotionFailed(reason);
            parts.election().release(period.epoch, "its promotion failed: " + reason);
            return;
        }
        if (parts.duties() != MasterDuties.NONE) {
            openAdmission(period);
        }
        parts.commandHandler().onPromoted(period.epoch);
        period.listenerNotified = true;
        listener.onGained(period.epoch);
    }

    @Override
    public void onLost(long epoch, String cause) {
        MastershipPeriod period = endCurrentPeriod();
        collaborators.get().executor().stopMasterTasks(Partition.CLUSTER, epoch);
        collaborators.get().components().onLost(Partition.CLUSTER);
        transitionThread.execute(() -> {
            demote(period);
            collaborators.get().commandHandler().onDemoted();
            if (period != null && period.listenerNotified) {
                period.listenerNotified = false;
                listener.onLost(epoch, cause);
            }
        });
    }

    private @Nullable MastershipPeriod endCurrentPeriod() {
        MastershipPeriod period = latestPeriod;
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
                    "Failed to stop the master's duties (the @MasterOnly beans) of epoch {}; the demotion continues."
                            + " Some @MasterOnly beans may still be running. If so, restart this node",
                    period.epoch,
                    e);
        }
    }

    @Override
    public CompletableFuture<?> onHandOver(long epoch, String cause) {
        // Admission stays open: the drain decides which calls are still served.
        MastershipPeriod period = latestPeriod;
        if (period != null) {
            period.markEnded();
        }
        active = false;
        listener.onHandOver(epoch, cause);
        RoleCollaborators parts = collaborators.get();
        CompletableFuture<Void> demotion = parts.components()
                .handOver(Partition.CLUSTER, () -> parts.executor().drains().handOver(Partition.CLUSTER, epoch, limits))
                .thenRunAsync(() -> demote(period), transitionThread);
        demotion.whenComplete((done, error) -> firstError.report(error));
        logIfDemotionHangs(demotion, epoch);
        return demotion;
    }

    /**
     * Logs an error if the demotion takes too long. The hand-over keeps waiting, because running the master's beans on two
     * nodes at once would be worse than running them nowhere.
     */
    private void logIfDemotionHangs(CompletableFuture<Void> demotion, long epoch) {
        Duration limit = limits.total().multipliedBy(2);
        Timeouts.completeAfter(demotion.copy(), null, limit.toNanos()).thenRun(() -> {
            if (!demotion.isDone()) {
                log.error(
                        "The demotion of the master of epoch {} has not finished after {}, because a bean does not stop. The "
                                + "hand-over waits for the demotion. To force the hand-over, terminate this process",
                        epoch,
                        Durations.format(limit));
            }
        });
    }
}
