package org.hatask.internal.coordination;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Creates, updates or deletes one ephemeral record of this node until the store matches the desired state. Sends one request at a time and
 * tolerates lost responses. The loop owns the state.
 */
final class EphemeralRecord {

    private final Store store;
    private final String path;
    private final RecordListener listener;
    private byte @Nullable [] desiredContent;
    private Existence existence = Existence.ABSENT;

    /** The session to which {@code existence} refers. */
    private @Nullable StoreSession session;

    private boolean requestPending;

    /** Whether a reconciliation was requested while a request was pending. */
    private boolean reconcileRequested;

    private enum Existence {
        ABSENT,
        PRESENT,
        /** A response is pending or was lost. */
        UNKNOWN
    }

    /** The callbacks of the record's user. Called on the loop. */
    interface RecordListener {

        /** Returns whether a record of another session may be replaced. The default suits a path that names this process. */
        default boolean mayReplace(StoreRecord found) {
            return true;
        }

        /** Called when the store matches the desired state. */
        default void onReconciled() {}

        /** Called when the store denies a request. The next {@link EphemeralRecord#reconcile()} retries. */
        default void onRefused(StoreResponse response) {}
    }

    EphemeralRecord(Store store, String path) {
        this(store, path, new RecordListener() {});
    }

    EphemeralRecord(Store store, String path, RecordListener listener) {
        this.store = store;
        this.path = path;
        this.listener = listener;
    }

    String path() {
        return path;
    }

    /**
     * Sets the desired state and starts to reconcile.
     *
     * @param content the desired content, or null if this node's record should not exist
     */
    void setDesired(byte @Nullable [] content) {
        if (existence == Existence.PRESENT && (desiredContent == null) != (content == null)) {
            existence = Existence.UNKNOWN; // The desired existence has changed, so read the record again.
        }
        desiredContent = content;
        reconcile();
    }

    /** Returns whether the record exists in the current session, according to the last response. */
    boolean exists() {
        return existence == Existence.PRESENT && session != null && session == store.session();
    }

    /** Returns whether this node has no record, or only a record that will expire with an earlier session. */
    boolean isAbsent() {
        return existence == Existence.ABSENT || session != store.session();
    }

    /** Sends the next request that brings the store closer to the desired state. */
    void reconcile() {
        StoreSession current = store.session();
        if (requestPending) {
            reconcileRequested = true;
        } else if (current != null) {
            reconcileRequested = false;
            if (current != session) {
                session = current;
                existence = Existence.ABSENT; // The record of an earlier session expires with that session.
            }
            if (existence != Existence.ABSENT) {
                read(current);
            } else if (desiredContent != null) {
                create(current, desiredContent);
            }
        }
    }

    /** Keeps the request pending until its response arrives. An exception of the future or the callback cannot block later requests. */
    private void send(CompletableFuture<StoreResponse> request, Consumer<StoreResponse> callback) {
        requestPending = true;
        store.loop().onResponse(request, response -> {
            requestPending = false;
            callback.accept(response);
        });
    }

    private void read(StoreSession current) {
        send(current.read(List.of(path)), read -> onRead(current, read));
    }

    private void onRead(StoreSession current, StoreResponse read) {
        StoreRecord found = read.recordAt(0);
        byte[] content = desiredContent;
        if (found == null && !read.isMissing(0)) {
            onFailure(read);
        } else if (found == null) {
            onAbsent(current);
        } else if (found.owner() != current.id()) {
            onForeignRecord(current, found);
        } else if (content == null) {
            write(current, StoreWrite.delete(path, found.version()));
        } else if (Arrays.equals(content, found.value())) {
            onSettled(Existence.PRESENT);
        } else {
            write(current, StoreWrite.set(path, content, found.version()));
        }
    }

    private void onAbsent(StoreSession current) {
        if (desiredContent == null) {
            onSettled(Existence.ABSENT);
        } else {
            create(current, desiredContent);
        }
    }

    private void onForeignRecord(StoreSession current, StoreRecord found) {
        if (desiredContent != null && listener.mayReplace(found)) {
            write(current, StoreWrite.delete(path, found.version()), StoreWrite.createEphemeral(path, desiredContent));
        } else {
            // The record belongs to another session and must stay, so this node has no record.
            existence = desiredContent == null ? Existence.ABSENT : Existence.UNKNOWN;
        }
    }

    private void create(StoreSession current, byte[] content) {
        write(current, StoreWrite.createEphemeral(path, content));
    }

    private void write(StoreSession current, StoreWrite... writes) {
        existence = Existence.UNKNOWN;
        StoreWrite last = writes[writes.length - 1];
        send(current.write(List.of(writes)), response -> onWritten(current, last, response));
    }

    private void onWritten(StoreSession current, StoreWrite last, StoreResponse response) {
        switch (response.result()) {
            case DONE -> onSettled(last.kind() == StoreWrite.WriteKind.DELETE ? Existence.ABSENT : Existence.PRESENT);
            case EXISTS, VERSION_CONFLICT -> read(current);
            case MISSING -> {
                if (last.kind() == StoreWrite.WriteKind.CREATE_EPHEMERAL) {
                    createParents(current);
                } else {
                    read(current);
                }
            }
            case REFUSED, UNKNOWN, SESSION_ENDED -> onFailure(response);
        }
    }

    /** Creates the parent records. Either the store was emptied, or the record that was to be replaced has disappeared. */
    private void createParents(StoreSession current) {
        send(current.createMissing(store.paths().persistent()), response -> {
            if (response.isDone()) {
                read(current);
            } else {
                onFailure(response);
            }
        });
    }

    private void onSettled(Existence now) {
        existence = now;
        // A deleted record needs no second read, because only this session would create the record again.
        if (reconcileRequested && (now == Existence.PRESENT || desiredContent != null)) {
            reconcile();
        } else {
            listener.onReconciled();
        }
    }

    /** Handles a request without a result. The next reconciliation continues. */
    private void onFailure(StoreResponse response) {
        if (response.result() == StoreResponse.ResultCode.REFUSED) {
            listener.onRefused(response);
        } else if (reconcileRequested) {
            reconcile();
        }
    }
}
