package org.hatask.internal.coordination.store;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.hatask.internal.cluster.ClusterState;
import org.jspecify.annotations.Nullable;

/**
 * The interface between the coordination logic and a coordination store, such as ZooKeeper or a database. A store provides versioned
 * records at paths, atomic conditional writes, sessions with ephemeral records, and change notifications. An ephemeral record is deleted
 * when the {@link StoreSession} that created it ends. Membership and election are built on these features and are shared, so the cluster
 * behaves the same with every store. Durable tasks are not kept here, but in the task store.
 *
 * <p>Thread-safe. Callbacks run on any thread unless a method specifies otherwise. Responses are futures, which callers continue on the
 * {@link #loop()}.
 */
public interface CoordinationStore {

    /** Returns the name of the store for messages, such as {@code ZooKeeper}. */
    String name();

    /** Returns whether the store is the embedded server that the nodes of one machine share. */
    default boolean isDevelopmentServer() {
        return false;
    }

    /** Returns the cluster name, for the log. */
    default String cluster() {
        return paths().cluster();
    }

    /** Returns the paths of the cluster's records. */
    StorePaths paths();

    /** Returns the thread that runs this node's coordination work. */
    Loop loop();

    /** Returns the requested time for which a session survives after its last heartbeat. */
    Duration sessionTimeout();

    /**
     * Returns the delay after an acknowledged write before a second write can confirm the lease ({@link StoreSession#hasValidLease()});
     * zero if one write is enough.
     */
    default Duration confirmationDelay() {
        return Duration.ZERO;
    }

    /** Returns the longest time between two polls for changes; zero if the store notifies its clients. Thread-safe. */
    default Duration pollInterval() {
        return Duration.ZERO;
    }

    /** Shortens the {@link #pollInterval} from now on, so that this node answers {@code CrashWitnesses} sooner. */
    default void pollOften() {}

    /** Returns the session while the store is reachable, otherwise null. A session that survives an interruption keeps its identity. */
    @Nullable
    StoreSession session();

    void addListener(SessionListener listener);

    /**
     * Registers callbacks for the session, which run on the {@link #loop()}.
     *
     * @param connected called on every connection and reconnection, with a new session or the previous one
     * @param lost called when the session has expired or must be treated as expired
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
     * Creates a local copy of the record at {@code path}, or of its children. The copy is updated after {@link LocalCopy#start()}.
     *
     * @param children whether to copy the children instead of the record itself
     * @param loaded called on the loop when the copy has been loaded for the first time
     * @param changed called on the loop after every change, even during loading
     */
    LocalCopy localCopy(String path, boolean children, Runnable loaded, Runnable changed);

    /**
     * Creates the queue of candidates, by default from ephemeral records.
     *
     * @param changed called on the loop when this node may have reached the front
     */
    default CandidateQueue queue(ClusterState state, Runnable changed) {
        return new RecordQueue(this, state, changed);
    }

    /** Returns the current problems, for display to operators. */
    CoordinationProblems problems();

    /** Receives the session's events on the store's thread. Implementations must not block. */
    interface SessionListener {

        /** Called on every connection and reconnection, with a new session or the previous one. */
        default void onConnected(StoreSession session) {}

        /** Called when the connection is interrupted. The session may still be alive. */
        default void onInterrupted() {}

        /** Called when the session has expired or must be treated as expired. */
        default void onSessionLost() {}
    }

    /** A local copy of records. The loop owns the state. */
    interface LocalCopy extends AutoCloseable {

        void start();

        /** Returns the last known state of a record. */
        Optional<StoreRecord> get(String path);

        /** Returns all records of the copy. */
        List<StoreRecord> all();

        @Override
        void close();
    }
}
