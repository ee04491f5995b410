package org.hatask.internal.coordination;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A record of this node's session, which is to be there or not: brings that about one request at a time, whatever gets lost on the
 * way. Belongs to the loop.
 */
final class EphemeralRecord {

    private final Store store;
    private final String path;
    private final RecordListener watcher;
    private byte @Nullable [] wanted;
    private Existence known = Existence.ABSENT;

    /** The session for which that is known. */
    private @Nullable StoreSession session;

    private boolean asking;

    /** Whether something may have changed since the store was asked. */
    private boolean outdated;

    private enum Existence {
        ABSENT,
        PRESENT,
        /** An answer is still to come, or got lost. */
        UNKNOWN
    }

    /** What its owner decides and wants to know; called on the loop. */
    interface RecordListener {

        /** Returns whether a record of another session may be replaced. The default suits a path that names this process. */
        default boolean mayReplace(StoreRecord found) {
            return true;
        }

        /** It is there, or is not, as wanted. */
        default void onReconciled() {}

        /** The store does not allow it. It is tried again at the next {@link #reconcile()}. */
        default void onRefused(StoreResponse answer) {}
    }

    EphemeralRecord(Store store, String path) {
        this(store, path, new RecordListener() {});
    }

    EphemeralRecord(Store store, String path, RecordListener watcher) {
        this.store = store;
        this.path = path;
        this.watcher = watcher;
    }

    String path() {
        return path;
    }

    /**
     * @param content what shall stand there, or null when nothing of this node shall
     */
    void setDesired(byte @Nullable [] content) {
        if (known == Existence.PRESENT && (wanted == null) != (content == null)) {
            known = Existence.UNKNOWN; // Whoever changes his mind looks again.
        }
        wanted = content;
        reconcile();
    }

    /** Whether it is there, made with the present session, for all that is known. */
    boolean exists() {
        return known == Existence.PRESENT && session != null && session == store.session();
    }

    /** Whether nothing of this node is there, or what is goes with a former session. */
    boolean isAbsent() {
        return known == Existence.ABSENT || session != store.session();
    }

    /** Looks whether all is as wanted, and sees to it. */
    void reconcile() {
        StoreSession current = store.session();
        if (asking) {
            outdated = true;
        } else if (current != null) {
            outdated = false;
            if (current != session) {
                session = current;
                known = Existence.ABSENT; // What was made with another session goes with it.
            }
            if (known != Existence.ABSENT) {
                look(current);
            } else if (wanted != null) {
                create(current, wanted);
            }
        }
    }

    private void look(StoreSession current) {
        asking = true;
        store.loop().onResult(current.read(List.of(path)), read -> looked(current, read));
    }

    private void looked(StoreSession current, StoreResponse read) {
        StoreRecord found = read.entry(0);
        byte[] content = wanted;
        if (found == null && !read.isMissing(0)) {
            unanswered(read);
        } else if (found == null) {
            absent(current);
        } else if (found.owner() != current.id()) {
            anothers(current, found);
        } else if (content == null) {
            write(current, StoreWrite.delete(path, found.version()));
        } else if (Arrays.equals(content, found.value())) {
            settled(Existence.PRESENT);
        } else {
            write(current, StoreWrite.set(path, content, found.version()));
        }
    }

    private void absent(StoreSession current) {
        if (wanted == null) {
            settled(Existence.ABSENT);
        } else {
            create(current, wanted);
        }
    }

    private void anothers(StoreSession current, StoreRecord found) {
        if (wanted != null && watcher.mayReplace(found)) {
            write(current, StoreWrite.delete(path, found.version()), StoreWrite.createEphemeral(path, wanted));
        } else {
            // Nothing of this node is there, and nothing can be now.
            asking = false;
            known = wanted == null ? Existence.ABSENT : Existence.UNKNOWN;
        }
    }

    private void create(StoreSession current, byte[] content) {
        write(current, StoreWrite.createEphemeral(path, content));
    }

    private void write(StoreSession current, StoreWrite... writes) {
        asking = true;
        known = Existence.UNKNOWN;
        StoreWrite last = writes[writes.length - 1];
        store.loop().onResult(current.write(List.of(writes)), answer -> written(current, last, answer));
    }

    private void written(StoreSession current, StoreWrite last, StoreResponse answer) {
        switch (answer.result()) {
            case DONE -> settled(last.kind() == StoreWrite.WriteKind.DELETE ? Existence.ABSENT : Existence.PRESENT);
            case EXISTS, CHANGED -> look(current);
            case MISSING -> {
                if (last.kind() == StoreWrite.WriteKind.CREATE_EPHEMERAL) {
                    restore(current);
                } else {
                    look(current);
                }
            }
            case REFUSED, UNKNOWN, SESSION_ENDED -> unanswered(answer);
        }
    }

    /** The parents are gone, as somebody has emptied the store; or the record that was to be replaced. */
    private void restore(StoreSession current) {
        store.loop().onResult(current.createMissing(store.paths().persistent()), answer -> {
            if (answer.isDone()) {
                look(current);
            } else {
                unanswered(answer);
            }
        });
    }

    private void settled(Existence now) {
        asking = false;
        known = now;
        // What is gone as wanted needs no second look: nobody but this session makes it anew.
        if (outdated && (now == Existence.PRESENT || wanted != null)) {
            reconcile();
        } else {
            watcher.onReconciled();
        }
    }

    /** The next check goes on. */
    private void unanswered(StoreResponse answer) {
        asking = false;
        if (answer.result() == StoreResponse.ResultCode.REFUSED) {
            watcher.onRefused(answer);
        } else if (outdated) {
            reconcile();
        }
    }
}
