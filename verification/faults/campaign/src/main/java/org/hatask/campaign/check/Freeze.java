package org.hatask.campaign.check;

/** A period in which a process recorded no events, because the process was paused or had no CPU. */
record Freeze(long from, long to) {

    long nanos() {
        return to - from;
    }
}
