package org.hatask.internal.coordination.memory;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.hatask.internal.coordination.store.StoreContents;
import org.hatask.internal.coordination.store.StoreContents.ApplyResult;
import org.hatask.internal.coordination.store.StoreResponse;
import org.hatask.internal.coordination.store.StoreResponse.ResultCode;
import org.hatask.internal.coordination.store.StoreWrite;

/**
 * An in-memory coordination store for nodes that run in one process. A session never times out and only ends on request, so tests do not
 * have to wait for a timeout. This object's lock guards all state.
 */
public final class MemoryServer {

    private final Map<Long, MemorySession> sessions = new HashMap<>();
    private StoreContents contents = StoreContents.EMPTY;
    private long lastSessionId;

    synchronized MemorySession open(MemoryStore requester) {
        MemorySession session = new MemorySession(requester, ++lastSessionId);
        sessions.put(session.id(), session);
        return session;
    }

    /**
     * Closes a session and deletes its ephemeral records. The session is marked as closed first, so its lease ends before another node
     * takes over.
     */
    synchronized void closeSession(MemorySession session) {
        session.markClosed();
        if (sessions.remove(session.id()) != null) {
            contents = contents.retainSessions(sessions.keySet());
            session.store().scheduleRefresh();
            notifySessions();
        }
    }

    private void notifySessions() {
        sessions.values().forEach(session -> session.store().scheduleRefresh());
    }

    synchronized StoreContents contents() {
        return contents;
    }

    synchronized StoreResponse write(MemorySession requester, List<StoreWrite> writes) {
        if (!requester.isOpen()) {
            return requester.closedResponse();
        }
        Instant now = Instant.now();
        ApplyResult outcome = contents.apply(writes, requester.id(), contents.revision() + 1, now);
        if (outcome.result() != ResultCode.DONE) {
            return StoreResponse.failure(
                    outcome.result(), outcome.failedIndex(), outcome.result().name());
        }
        contents = outcome.contents();
        if (outcome.modified()) {
            notifySessions();
        }
        return StoreResponse.done(now);
    }
}
