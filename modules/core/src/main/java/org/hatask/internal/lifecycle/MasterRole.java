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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What follows from winning and losing the mastership on this node: first the duties are taken up, then tasks of the master are
 * admitted, then the application hears of it; and the other way round.
 *
 * <p>The election tells it on its own thread, where only flags are set; the duties, which may take long, have a thread of
 * their own ({@code duties}), on which one follows the other. Between two of its steps the node may lose the mastership again:
 * admission asks the lease itself, so that nothing can begin by mistake.
 */
public final class MasterRole implements MastershipListener, Supervised {

    private static final Logger log = LoggerFactory.getLogger(MasterRole.class);

    private final Supplier<RoleCollaborators> collaborators;
    private final MastershipListener listener;
    private final Executor duties;
    private final Drains.DrainLimits limits;
    private final FirstError errors = new FirstError("a promotion or demotion of this node");

    /** Belongs to the thread of the duties. */
    private @Nullable MastershipPeriod promotedPeriod;

    /** Set by the election. */
    private volatile @Nullable MastershipPeriod current;

    private volatile boolean active;

    /** One time of being master: the same epoch can be gained more than once. Its monitor guards what is in it. */
    private static final class MastershipPeriod {

        private final long epoch;
        private boolean over;
        private @Nullable Thread promotingThread;

        /** Whether the application was told; belongs to the thread of the duties. */
        private boolean listenerNotified;

        MastershipPeriod(long epoch) {
            this.epoch = epoch;
        }

        /** This thread takes the duties up; false when it is over already. */
        synchronized boolean startPromotion() {
            if (!over) {
                promotingThread = Thread.currentThread();
            }
            return !over;
        }

        /** This thread has taken them up, or failed; whether it is over. Takes back an interrupt that came from here. */
        synchronized boolean finishPromotion() {
            promotingThread = null;
            if (over) {
                Thread.interrupted();
            }
            return over;
        }

        synchronized boolean hasEnded() {
            return over;
        }

        /** It is over: what is being taken up need not be brought to its end. */
        synchronized void over() {
            over = true;
            if (promotingThread != null) {
                promotingThread.interrupt();
            }
        }
    }

    /**
     * What it needs of the engine, looked up late: the executor knows the mastership and is told of its end.
     *
     * @param executor executes tasks
     * @param election gives back what cannot be filled
     * @param operations notes what was brought about
     * @param duties what else a master does
     */
    public record RoleCollaborators(
            TaskExecutor executor, MasterElection election, CommandHandler operations, MasterDuties duties) {}

    /**
     * @param audience told when all is done, on the thread of the duties; of a hand-over when it begins, on the election's, and
     *     not waited for then
     * @param duties one thread
     */
    public MasterRole(
            Supplier<RoleCollaborators> parts,
            MastershipListener audience,
            Executor duties,
            Drains.DrainLimits limits) {
        this.collaborators = parts;
        this.listener = audience;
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

    /** Looks up what it needs now, and not while calls wait for a new master. */
    public void prepare() {
        collaborators.get();
    }

    /** Whether this node has taken its mastership up, and has not lost it since. */
    public boolean isActive() {
        return active;
    }

    @Override
    public void onGained(long epoch) {
        MastershipPeriod gain = new MastershipPeriod(epoch);
        current = gain;
        if (collaborators.get().duties() == MasterDuties.NONE) {
            openAdmission(gain);
        }
        duties.execute(() -> promote(gain));
    }

    private void openAdmission(MastershipPeriod gain) {
        collaborators.get().executor().masterAdmission().open(gain.epoch);
        active = true;
        if (gain.hasEnded()) {
            // In between: whoever came first, it ends closed.
            closeAdmission();
        }
    }

    private void closeAdmission() {
        active = false;
        collaborators.get().executor().masterAdmission().close();
    }

    private void promote(MastershipPeriod gain) {
        if (!gain.startPromotion()) {
            return;
        }
        RoleCollaborators engine = collaborators.get();
        promotedPeriod = gain;
        Throwable problem = null;
        try {
            engine.duties().onPromoted(gain.epoch);
        } catch (Exception | Error e) {
            promotedPeriod = null;
            problem = e;
        }
        if (gain.finishPromotion()) {
            return; // What follows its end stands in the queue already.
        }
        if (problem != null) {
            String reason = String.valueOf(problem.getMessage());
            log.error(
                    "This node cannot take up its mastership of epoch {} and gives it back: {}",
                    gain.epoch,
                    reason,
                    problem);
            engine.operations().onPromotionFailed(reason);
            engine.election().release(gain.epoch, "it could not take up its duties: " + reason);
            return;
        }
        if (engine.duties() != MasterDuties.NONE) {
            openAdmission(gain);
        }
        engine.operations().onPromoted(gain.epoch);
        gain.listenerNotified = true;
        listener.onGained(gain.epoch);
    }

    @Override
    public void onLost(long epoch, String cause) {
        MastershipPeriod gain = endCurrentPeriod();
        collaborators.get().executor().stopMasterTasks(Partition.CLUSTER, epoch);
        duties.execute(() -> {
            demote(gain);
            collaborators.get().operations().onDemoted();
            if (gain != null && gain.listenerNotified) {
                gain.listenerNotified = false;
                listener.onLost(epoch, cause);
            }
        });
    }

    private @Nullable MastershipPeriod endCurrentPeriod() {
        MastershipPeriod gain = current;
        if (gain != null) {
            gain.over();
        }
        closeAdmission();
        return gain;
    }

    private void demote(@Nullable MastershipPeriod gain) {
        if (gain == null || promotedPeriod != gain) {
            return;
        }
        promotedPeriod = null;
        try {
            collaborators.get().duties().onDemoted(gain.epoch);
        } catch (RuntimeException e) {
            log.error("Laying down the mastership of epoch {} failed; going on", gain.epoch, e);
        }
    }

    @Override
    public CompletableFuture<?> onHandOver(long epoch, String cause) {
        // Admission stays open: the drain decides which calls are still served.
        MastershipPeriod gain = current;
        if (gain != null) {
            gain.over();
        }
        active = false;
        listener.onHandOver(epoch, cause);
        CompletableFuture<Void> laidDown = collaborators
                .get()
                .executor()
                .drains()
                .handOver(Partition.CLUSTER, epoch, limits)
                .thenRunAsync(() -> demote(gain), duties);
        laidDown.whenComplete((done, error) -> errors.report(error));
        logIfDemotionHangs(laidDown, epoch);
        return laidDown;
    }

    /** Two nodes with the beans of a primary would be worse than none: the hand-over waits, and says so. */
    private void logIfDemotionHangs(CompletableFuture<Void> laidDown, long epoch) {
        Duration late = limits.total().multipliedBy(2);
        laidDown.copy().orTimeout(late.toMillis(), TimeUnit.MILLISECONDS).whenComplete((done, error) -> {
            if (error instanceof TimeoutException) {
                log.error(
                        "The duties of the master of epoch {} are still being laid down after {}s, and the mastership"
                                + " is not handed over before: a bean does not stop. To end it, end this process",
                        epoch,
                        late.toSeconds());
            }
        });
    }
}
