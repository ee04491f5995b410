package org.hatask.internal.coordination;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A record of this node's session, which is to be there or not: brings that about one request at a time, whatever gets lost on the
 * way. Belongs to the loop.
 */
final class OwnRecord {

    private final Store store;
    private final String path;
    private final Watcher watcher;
    private byte @Nullable [] wanted;
    private Known known = Known.ABSENT;

    /** The session for which that is known. */
    private @Nullable StoreSession session;

    private boolean asking;

    /** Whether something may have changed since the store was asked. */
    private boolean outdated;

    private enum Known {
        ABSENT,
        PRESENT,
        /** An answer is still to come, or got lost. */
        UNKNOWN
    }

    /** What its owner decides and wants to know; called on the loop. */
    interface Watcher {

        /** Returns whether a record of another session may be replaced. The default suits a path that names this process. */
        default boolean mayReplace(Entry found) {
            return true;
        }

        /** It is there, or is not, as wanted. */
        default void asWanted() {}

        /** The store does not allow it. It is tried again at the next {@link #check()}. */
        default void refused(Answer answer) {}
    }

    OwnRecord(Store store, String path) {
        this(store, path, new Watcher() {});
    }

    OwnRecord(Store store, String path, Watcher watcher) {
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
    void want(byte @Nullable [] content) {
        if (known == Known.PRESENT && (wanted == null) != (content == null)) {
            known = Known.UNKNOWN; // Whoever changes his mind looks again.
        }
        wanted = content;
        check();
    }

    /** Whether it is there, made with the present session, for all that is known. */
    boolean isThere() {
        return known == Known.PRESENT && session != null && session == store.session();
    }

    /** Whether nothing of this node is there, or what is goes with a former session. */
    boolean isGone() {
        return known == Known.ABSENT || session != store.session();
    }

    /** Looks whether all is as wanted, and sees to it. */
    void check() {
        StoreSession current = store.session();
        if (asking) {
            outdated = true;
        } else if (current != null) {
            outdated = false;
            if (current != session) {
                session = current;
                known = Known.ABSENT; // What was made with another session goes with it.
            }
            if (known != Known.ABSENT) {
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

    private void looked(StoreSession current, Answer read) {
        Entry found = read.entry(0);
        byte[] content = wanted;
        if (found == null && !read.isMissing(0)) {
            unanswered(read);
        } else if (found == null) {
            absent(current);
        } else if (found.owner() != current.id()) {
            anothers(current, found);
        } else if (content == null) {
            write(current, Write.delete(path, found.version()));
        } else if (Arrays.equals(content, found.value())) {
            settled(Known.PRESENT);
        } else {
            write(current, Write.set(path, content, found.version()));
        }
    }

    private void absent(StoreSession current) {
        if (wanted == null) {
            settled(Known.ABSENT);
        } else {
            create(current, wanted);
        }
    }

    private void anothers(StoreSession current, Entry found) {
        if (wanted != null && watcher.mayReplace(found)) {
            write(current, Write.delete(path, found.version()), Write.createOwned(path, wanted));
        } else {
            // Nothing of this node is there, and nothing can be now.
            asking = false;
            known = wanted == null ? Known.ABSENT : Known.UNKNOWN;
        }
    }

    private void create(StoreSession current, byte[] content) {
        write(current, Write.createOwned(path, content));
    }

    private void write(StoreSession current, Write... writes) {
        asking = true;
        known = Known.UNKNOWN;
        Write last = writes[writes.length - 1];
        store.loop().onResult(current.write(List.of(writes)), answer -> written(current, last, answer));
    }

    private void written(StoreSession current, Write last, Answer answer) {
        switch (answer.result()) {
            case DONE -> settled(last.kind() == Write.Kind.DELETE ? Known.ABSENT : Known.PRESENT);
            case EXISTS, CHANGED -> look(current);
            case MISSING -> {
                if (last.kind() == Write.Kind.CREATE_OWNED) {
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

    private void settled(Known now) {
        asking = false;
        known = now;
        // What is gone as wanted needs no second look: nobody but this session makes it anew.
        if (outdated && (now == Known.PRESENT || wanted != null)) {
            check();
        } else {
            watcher.asWanted();
        }
    }

    /** The next check goes on. */
    private void unanswered(Answer answer) {
        asking = false;
        if (answer.result() == Answer.Result.REFUSED) {
            watcher.refused(answer);
        } else if (outdated) {
            check();
        }
    }
}
