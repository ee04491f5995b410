package org.hatask.internal.coordination;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.hatask.internal.cluster.ClusterState;
import org.jspecify.annotations.Nullable;

/**
 * What coordination needs of the database that it rests on: records with a version at paths, which are written all or none under
 * conditions; sessions, with which the records they own end; and being told of changes. Everything else is the core's, so that it
 * is the same over every store.
 *
 * <p>Thread-safe. What it tells is told on any thread, unless it says otherwise; answers are futures, to be continued on the
 * {@link #loop()}.
 */
public interface Store {

    /** What operators call it, such as {@code ZooKeeper}. */
    String name();

    /** Name of the cluster, for the log. */
    String cluster();

    /** Where the cluster keeps what. */
    StorePaths paths();

    /** The node's thread for all that concerns this store. */
    Loop loop();

    /** How long a session lives after the last sign of life, as asked for. */
    Duration sessionTimeout();

    /** How long after an acknowledged write another one proves that the session lives; zero where one is enough. */
    Duration confirmationDelay();

    /** Returns the longest time between two polls for changes; zero if the store notifies its clients. Called on the loop. */
    default Duration pollInterval() {
        return Duration.ZERO;
    }

    /** The session while the store can be reached, else null. After an interruption it is the same object if it still lives. */
    @Nullable
    StoreSession session();

    void addListener(SessionListener listener);

    /**
     * Tells on the {@link #loop()} what becomes of the session.
     *
     * @param connected also after an interruption, with the session that may be the former one
     * @param lost the session is gone, or must be taken as gone
     */
    default void followSession(Consumer<StoreSession> connected, Runnable lost) {
        addListener(new SessionListener() {
            @Override
            public void onConnected(StoreSession session) {
                loop().execute(() -> connected.accept(session));
            }

            @Override
            public void onSessionLost() {
                loop().execute(lost);
            }
        });
    }

    /**
     * A copy of the record at {@code path}, or of all directly below it, kept up to date from {@link LocalCopy#start()} on.
     *
     * @param filled told on the loop when it is complete for the first time
     * @param changed told on the loop of every change, also before
     */
    LocalCopy localCopy(String path, boolean below, Runnable filled, Runnable changed);

    /**
     * The queue of candidates.
     *
     * @param changed told on the loop when this node may have come to its front
     */
    CandidateQueue queue(ClusterState state, Runnable changed);

    /** What operators should know. */
    CoordinationProblems problems();

    /** Told on the store's thread: set a flag, hand over, return. */
    interface SessionListener {

        /** Connected, with a session that may be the former one or a new one. */
        default void onConnected(StoreSession session) {}

        /** No connection; the session may still live. */
        default void onInterrupted() {}

        /** The session is gone, or must be taken as gone. */
        default void onSessionLost() {}
    }

    /** A local copy of records. Belongs to the loop. */
    interface LocalCopy extends AutoCloseable {

        void start();

        /** The record as far as it is known here. */
        Optional<StoreRecord> get(String path);

        /** All of them. */
        List<StoreRecord> all();

        @Override
        void close();
    }
}
