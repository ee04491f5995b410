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
final class Admission {

    /** Most greetings that are remembered: as many as nodes dial this one in a long time. */
    static final int MAX_REMEMBERED = 4096;

    private final int places;
    private final Set<ByteBuffer> heard = Collections.newSetFromMap(new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<ByteBuffer, Boolean> eldest) {
            return size() > MAX_REMEMBERED;
        }
    });
    private int taken;

    /** @param places connections at the same time whose handshake is not over */
    Admission(int places) {
        this.places = places;
    }

    enum Answer {
        WELCOME,
        /** There are too many; it may come later, with another greeting. */
        FULL,
        REPEATED
    }

    /** @param greeting tells it from all others */
    synchronized Answer enter(ByteBuffer greeting) {
        if (!heard.add(greeting)) {
            return Answer.REPEATED;
        }
        if (taken >= places) {
            return Answer.FULL;
        }
        taken++;
        return Answer.WELCOME;
    }

    /** A handshake is over. Called once for each that was welcome. */
    synchronized void leave() {
        taken--;
    }
}
