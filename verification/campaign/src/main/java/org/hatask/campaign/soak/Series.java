package org.hatask.campaign.soak;

import java.util.ArrayList;
import java.util.List;

/** The values of one metric of one process, in chronological order. */
record Series(String process, String what, Kind kind, List<Long> values) {

    /** Defines how much a series may grow and still count as flat. */
    enum Kind {
        /** The heap in use after a full garbage collection, in bytes. */
        HEAP(5, 1 << 20),
        /** Instances, threads or file descriptors. These vary, because some calls and starts are always in progress. */
        COUNT(10, 8);

        private final int percent;
        private final long least;

        Kind(int percent, long least) {
            this.percent = percent;
            this.least = least;
        }

        long allowed(long before) {
            return Math.max(least, before * percent / 100);
        }
    }

    Series(String process, String what, Kind kind) {
        this(process, what, kind, new ArrayList<>());
    }

    void add(long value) {
        values.add(value);
    }

    long last() {
        return values.get(values.size() - 1);
    }
}
