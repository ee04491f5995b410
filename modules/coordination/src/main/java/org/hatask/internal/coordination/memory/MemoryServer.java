package org.hatask.internal.coordination.memory;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.hatask.internal.coordination.Answer;
import org.hatask.internal.coordination.Answer.Result;
import org.hatask.internal.coordination.Contents;
import org.hatask.internal.coordination.Contents.Outcome;
import org.hatask.internal.coordination.Write;

/**
 * By what nodes coordinate that live in one process. A session lives until it is ended, however long nothing is heard of its node: so
 * whoever tests what follows does not wait. Its lock guards everything.
 */
public final class MemoryServer {

    private final Map<Long, MemorySession> sessions = new HashMap<>();
    private Contents contents = Contents.NOTHING;
    private long lastSession;

    synchronized MemorySession open(MemoryStore by) {
        MemorySession session = new MemorySession(by, ++lastSession);
        sessions.put(session.id(), session);
        return session;
    }

    /** What the session owned goes with it. Its node knows that before another can take its place. */
    synchronized void end(MemorySession session) {
        session.over();
        if (sessions.remove(session.id()) != null) {
            contents = contents.ofLiving(sessions.keySet());
            session.store().changed();
            tellAll();
        }
    }

    private void tellAll() {
        sessions.values().forEach(session -> session.store().changed());
    }

    synchronized Contents contents() {
        return contents;
    }

    synchronized Answer write(MemorySession by, List<Write> writes) {
        if (!by.isOpen()) {
            return by.ended();
        }
        Instant now = Instant.now();
        Outcome outcome = contents.after(writes, by.id(), contents.revision() + 1, now);
        if (outcome.result() != Result.DONE) {
            return Answer.not(
                    outcome.result(), outcome.failed(), outcome.result().name());
        }
        contents = outcome.contents();
        if (outcome.changes()) {
            tellAll();
        }
        return Answer.done(now);
    }
}
