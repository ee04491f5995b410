package org.hatask.internal.coordination.groups;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.hatask.internal.cluster.Assignment.Leader;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.Loop;
import org.hatask.internal.coordination.store.StoreRecord;
import org.hatask.internal.coordination.store.StoreResponse;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.coordination.store.StoreWrite;
import org.jspecify.annotations.Nullable;

/**
 * The ephemeral store record that makes this node a candidate, which is a possible master of partitions. Partitions are assigned to the
 * record's name, a {@link Leader}, and that name is never reused. If the record is missing from a store that has lost no data, the node has
 * therefore lost all partitions permanently. The coordination thread (the {@link Loop}) owns the state.
 */
final class Registration {

    private enum RegistrationState {
        UNREGISTERED,
        /** The record may or may not exist. */
        PENDING,
        REGISTERED
    }

    private final CoordinationStore store;
    private final Node self;
    private final Runnable onRegistered;
    private Map<String, Integer> groups = Map.of();
    private RegistrationState state = RegistrationState.UNREGISTERED;

    /** The name and the session of the latest attempt. */
    private Leader leader;

    private @Nullable StoreSession session;
    private int attempts;

    /**
     * @param registered called on the loop when the record has been created
     */
    Registration(CoordinationStore store, Node self, Runnable registered) {
        this.store = store;
        this.self = self;
        this.onRegistered = registered;
        this.leader = new Leader(self.id(), self.incarnation(), attempts);
    }

    /** Sets the content of the record: this node's groups with their partition counts. */
    void declare(Map<String, Integer> declared) {
        groups = declared;
    }

    boolean hasGroups() {
        return !groups.isEmpty();
    }

    /** Returns the name under which this node leads partitions, or null if this node is not registered. */
    @Nullable
    Leader leader() {
        return state == RegistrationState.REGISTERED ? leader : null;
    }

    /** Returns to the unregistered state, after the record was deleted or the session was lost. */
    void reset() {
        state = RegistrationState.UNREGISTERED;
    }

    /** Creates a record unless one exists or is pending. After a failure, the next call retries. */
    void register(StoreSession current) {
        if (state != RegistrationState.UNREGISTERED) {
            return;
        }
        session = current;
        leader = new Leader(self.id(), self.incarnation(), ++attempts);
        onResponse(
                current.write(List.of(StoreWrite.createEphemeral(path(), GroupRecordCodec.write(groups)))),
                response -> {
                    switch (response.result()) {
                        case DONE -> confirm();
                        // A record that exists unnoticed would receive partitions that no node leads.
                        case UNKNOWN -> verify(current);
                        case MISSING -> {
                            reset();
                            var _ = current.createMissing(store.paths().persistent()); // The store was emptied.
                        }
                        case REFUSED, EXISTS, VERSION_CONFLICT, SESSION_ENDED -> reset();
                    }
                });
        state = RegistrationState.PENDING;
    }

    private void verify(StoreSession current) {
        onResponse(current.read(List.of(path())), read -> {
            if (read.recordAt(0) != null) {
                confirm();
            } else if (read.isMissing(0) || read.result() == StoreResponse.ResultCode.SESSION_ENDED) {
                reset();
            } else {
                int attempt = attempts;
                store.loop().schedule(store.sessionTimeout().dividedBy(4), () -> {
                    if (isPending(attempt)) {
                        verify(current);
                    }
                });
            }
        });
    }

    /** Runs the callback if the same attempt is still pending. An exception counts as an unknown result. */
    private void onResponse(CompletableFuture<StoreResponse> request, Consumer<StoreResponse> callback) {
        int attempt = attempts;
        store.loop().onResponse(request, response -> {
            if (isPending(attempt)) {
                callback.accept(response);
            }
        });
    }

    private boolean isPending(int attempt) {
        return state == RegistrationState.PENDING && attempt == attempts;
    }

    private void confirm() {
        state = RegistrationState.REGISTERED;
        onRegistered.run();
    }

    /**
     * Deletes the records of earlier attempts, which would receive partitions that no node leads. They exist if the store has gone back
     * to an earlier state.
     *
     * @param stored the registrations of this process in the store
     */
    void deleteFormerRecords(StoreSession current, List<StoreRecord> stored) {
        for (StoreRecord entry : stored) {
            if (entry.owner() == current.id()
                    && (state == RegistrationState.UNREGISTERED || !entry.path().equals(path()))) {
                var _ = current.write(List.of(StoreWrite.delete(entry.path(), entry.version())));
            }
        }
    }

    void deregister() {
        if (state == RegistrationState.REGISTERED && session != null) {
            var _ = session.write(List.of(StoreWrite.delete(path(), StoreWrite.ANY_VERSION)));
        }
        reset();
    }

    private String path() {
        return store.paths().leader(leader);
    }
}
