package org.hatask.internal.coordination.election;

import java.util.concurrent.CompletableFuture;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.MastershipListener;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.LeaseRenewer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies the {@link MastershipListener}: of a gain once the lease is valid, and of a loss no later than when the lease expires. The lease
 * is the time for which this node's session is guaranteed to be alive; see {@link LeaseRenewer}. The coordination thread (the {@code Loop})
 * owns the state.
 *
 * <p>Late acknowledgements can let the lease expire although the session survives. No other node can have been master in that time, so the
 * next successful renewal announces the same epoch again.
 */
final class MastershipNotifier {

    private static final Logger log = LoggerFactory.getLogger(MastershipNotifier.class);

    private final CoordinationStore store;
    private final ClusterState state;
    private final LeaseRenewer lease;
    private final MastershipListener listener;
    private @Nullable MasterTerm announcedTerm;

    MastershipNotifier(CoordinationStore store, ClusterState state, LeaseRenewer lease, MastershipListener listener) {
        this.store = store;
        this.state = state;
        this.lease = lease;
        this.listener = listener;
    }

    /** Notifies the listener of the gain, unless that has already happened or the lease is not valid yet. */
    @SuppressWarnings("ReferenceEquality") // Each term is one object.
    void notifyGained(MasterTerm term) {
        if (announcedTerm == null && term.session().hasValidLease()) {
            announcedTerm = term;
            notifyListener(() -> listener.onGained(term.epoch()));
            lease.watchExpiry(term.session(), () -> announcedTerm == term, () -> {
                notifyLost(LeaseRenewer.EXPIRED); // First, because an appender may block.
                log.warn(
                        "[{}] Node {} is no longer master of epoch {}: {}. Its MASTER tasks are stopped."
                                + " If this process pauses, lacks CPU time or has a slow store, raise ha.coordination.session-timeout{}",
                        store.cluster(),
                        state.view().self().id(),
                        term.epoch(),
                        LeaseRenewer.EXPIRED,
                        store.isDevelopmentServer() ? ". To stop at breakpoints, set ha.standalone=true instead" : "");
            });
        }
    }

    /** Notifies the listener of the loss, if the listener was notified of a gain. */
    void notifyLost(String cause) {
        MasterTerm ended = announcedTerm;
        if (ended != null) {
            announcedTerm = null;
            notifyListener(() -> listener.onLost(ended.epoch(), cause));
        }
    }

    /** Notifies the listener of a hand-over. The future completes when no MASTER task runs any more. */
    CompletableFuture<?> notifyHandOver(String cause) {
        if (announcedTerm != null) {
            try {
                return listener.onHandOver(announcedTerm.epoch(), cause);
            } catch (RuntimeException | LinkageError e) {
                logFailure(e);
            }
        }
        return CompletableFuture.completedFuture(null);
    }

    private void notifyListener(Runnable call) {
        try {
            call.run();
        } catch (RuntimeException | LinkageError e) {
            logFailure(e);
        }
    }

    private void logFailure(Throwable error) {
        log.error(
                "[{}] HA Task failed to process a change of this node's mastership, so its work as master may not have"
                        + " started or stopped. The election continues. Check /actuator/ha and report this stack trace",
                store.cluster(),
                error);
    }
}
