package org.hatask.campaign.soak;

import java.util.ArrayList;
import java.util.List;

/** The values of one metric of one process, in chronological order. */
record Series(String process, String metric, Kind kind, List<Long> values) {

    /** Defines how much a series may grow and still count as flat. */
    enum Kind {
        /** The heap in use after a full garbage collection, in bytes. */
        HEAP(5, 1 << 20),
        /** Instances, threads or file descriptors. These vary, because some calls and starts are always in progress. */
        COUNT(10, 8);

        private final int percent;
        private final long minAllowance;

        Kind(int percent, long min) {
            this.percent = percent;
            this.minAllowance = min;
        }

        long allowedGrowth(long before) {
            return Math.max(minAllowance, before * percent / 100);
        }
    }

    Series(String process, String metric, Kind kind) {
        this(process, metric, kind, new ArrayList<>());
    }

    void add(long value) {
        values.add(value);
    }

    long last() {
        return values.get(values.size() - 1);
    }
}
