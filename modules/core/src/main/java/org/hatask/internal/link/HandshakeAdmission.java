package org.hatask.internal.link;

import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Who may have a connection before it is a link. The greeting comes with the request to upgrade, so strangers never get one: left are
 * those who repeat what they have heard, which is good for nothing a second time. Its lock guards everything.
 */
final class HandshakeAdmission {

    /** Most greetings that are remembered: as many as nodes dial this one in a long time. */
    static final int MAX_SEEN_GREETINGS = 4096;

    private final int maxHandshakes;
    private final Set<ByteBuffer> seenGreetings = Collections.newSetFromMap(new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<ByteBuffer, Boolean> eldest) {
            return size() > MAX_SEEN_GREETINGS;
        }
    });
    private int pendingHandshakes;

    /** @param places connections at the same time whose handshake is not over */
    HandshakeAdmission(int places) {
        this.maxHandshakes = places;
    }

    enum AdmissionResult {
        ADMITTED,
        /** There are too many; it may come later, with another greeting. */
        FULL,
        REPLAYED
    }

    /** @param greeting tells it from all others */
    synchronized AdmissionResult admit(ByteBuffer greeting) {
        if (!seenGreetings.add(greeting)) {
            return AdmissionResult.REPLAYED;
        }
        if (pendingHandshakes >= maxHandshakes) {
            return AdmissionResult.FULL;
        }
        pendingHandshakes++;
        return AdmissionResult.ADMITTED;
    }

    /** A handshake is over. Called once for each that was welcome. */
    synchronized void release() {
        pendingHandshakes--;
    }
}
