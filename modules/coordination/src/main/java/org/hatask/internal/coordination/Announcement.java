package org.hatask.internal.coordination;

import java.util.concurrent.CompletableFuture;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.MastershipListener;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the listener of the own mastership: once that it was gained, when it is held, and once that it is lost, at the end of the
 * lease at the latest. Belongs to the loop.
 *
 * <p>A lease can end without the loss of the session, when acknowledgements come late. Should later ones prove that the session has
 * lived all the time, then nobody else was master meanwhile, and the same epoch is gained once more.
 */
final class Announcement {

    private static final Logger log = LoggerFactory.getLogger(Announcement.class);

    private final Store store;
    private final ClusterState state;
    private final MastershipListener listener;

    /** What the listener believes in, or null. */
    private @Nullable Term told;

    Announcement(Store store, ClusterState state, MastershipListener listener) {
        this.store = store;
        this.state = state;
        this.listener = listener;
    }

    /** This node was made master, and may or may not hold the mastership at this moment. */
    void leads(Term term) {
        if (told == null && term.session().holds()) {
            told = term;
            tell(() -> listener.gained(term.epoch()));
            watchLease(term);
        }
    }

    private void watchLease(Term term) {
        store.loop().schedule(term.session().certain(), () -> {
            if (told != term) {
                return;
            }
            if (!term.session().certain().isZero()) {
                watchLease(term);
                return;
            }
            log.warn(
                    "[{}] {} holds the mastership of epoch {} no more: its lease ended before it could be renewed",
                    store.cluster(),
                    state.view().self().id(),
                    term.epoch());
            over("its lease ended before it could be renewed");
        });
    }

    /** This node is master no more, if it was. */
    void over(String cause) {
        Term ended = told;
        if (ended != null) {
            told = null;
            tell(() -> listener.lost(ended.epoch(), cause));
        }
    }

    /**
     * It is about to hand the mastership over.
     *
     * @return completes when nothing runs for the master any more
     */
    CompletableFuture<?> handingOver(String cause) {
        Term current = told;
        if (current != null) {
            try {
                return listener.handingOver(current.epoch(), cause);
            } catch (RuntimeException | LinkageError e) {
                failed(e);
            }
        }
        return CompletableFuture.completedFuture(null);
    }

    private void tell(Runnable call) {
        try {
            call.run();
        } catch (RuntimeException | LinkageError e) {
            failed(e);
        }
    }

    private void failed(Throwable error) {
        log.error("[{}] a listener of the mastership failed; going on", store.cluster(), error);
    }
}
