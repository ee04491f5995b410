package org.hatask.internal.coordination.memory;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.hatask.internal.coordination.StoreContents;
import org.hatask.internal.coordination.StoreContents.ApplyResult;
import org.hatask.internal.coordination.StoreResponse;
import org.hatask.internal.coordination.StoreResponse.ResultCode;
import org.hatask.internal.coordination.StoreWrite;

/**
 * By what nodes coordinate that live in one process. A session lives until it is ended, however long nothing is heard of its node: so
 * whoever tests what follows does not wait. Its lock guards everything.
 */
public final class MemoryServer {

    private final Map<Long, MemorySession> sessions = new HashMap<>();
    private StoreContents contents = StoreContents.EMPTY;
    private long lastSession;

    synchronized MemorySession open(MemoryStore by) {
        MemorySession session = new MemorySession(by, ++lastSession);
        sessions.put(session.id(), session);
        return session;
    }

    /** What the session owned goes with it. Its node knows that before another can take its place. */
    synchronized void closeSession(MemorySession session) {
        session.markClosed();
        if (sessions.remove(session.id()) != null) {
            contents = contents.retainSessions(sessions.keySet());
            session.store().scheduleRefresh();
            tellAll();
        }
    }

    private void tellAll() {
        sessions.values().forEach(session -> session.store().scheduleRefresh());
    }

    synchronized StoreContents contents() {
        return contents;
    }

    synchronized StoreResponse write(MemorySession by, List<StoreWrite> writes) {
        if (!by.isOpen()) {
            return by.closedResponse();
        }
        Instant now = Instant.now();
        ApplyResult outcome = contents.apply(writes, by.id(), contents.revision() + 1, now);
        if (outcome.result() != ResultCode.DONE) {
            return StoreResponse.failure(
                    outcome.result(), outcome.failedIndex(), outcome.result().name());
        }
        contents = outcome.contents();
        if (outcome.modified()) {
            tellAll();
        }
        return StoreResponse.done(now);
    }
}
