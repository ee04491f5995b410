package org.hatask.internal.link;

import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Protects a node from clients that open connections but never authenticate: limits the number of concurrent handshakes
 * and rejects replayed greetings.
 *
 * <p>The greeting, the first message of the {@code Handshake}, is part of the upgrade request and is verified first, so
 * a client without the cluster key gets here only by replaying a recorded greeting. The monitor of this object guards
 * all state.
 */
final class HandshakeAdmission {

    /** The number of greetings kept for replay detection. Nodes dial rarely, so this covers a long time. */
    static final int MAX_SEEN_GREETINGS = 4096;

    private final int maxHandshakes;
    private final Set<ByteBuffer> seenGreetings = Collections.newSetFromMap(new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<ByteBuffer, Boolean> eldest) {
            return size() > MAX_SEEN_GREETINGS;
        }
    });
    private int pendingHandshakes;

    /** Creates an admission that allows {@code maxHandshakes} unfinished handshakes at the same time. */
    HandshakeAdmission(int maxHandshakes) {
        this.maxHandshakes = maxHandshakes;
    }

    enum AdmissionResult {
        ADMITTED,
        /** Too many handshakes are in progress. The peer may try again with a new greeting. */
        FULL,
        REPLAYED
    }

    /**
     * Reserves a handshake slot, unless the greeting is a replay or all slots are in use.
     *
     * @param greeting the unique id of the greeting
     */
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

    /** Frees the slot of a finished handshake. Must be called once for each admitted handshake. */
    synchronized void release() {
        pendingHandshakes--;
    }
}
