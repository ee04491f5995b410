package org.hatask.internal.cluster;

import java.time.Duration;

/**
 * Holds a number of starts per period. The starts are spaced evenly.
 *
 * @param count the number of starts in one period; at least 1
 * @param period at least one millisecond and at most 366 days
 */
public record Rate(int count, Duration period) {

    private static final Duration LONGEST_PERIOD = Duration.ofDays(366);

    /**
     * Validates the components.
     *
     * @throws IllegalArgumentException if a component is out of range
     */
    public Rate {
        if (count < 1 || period.compareTo(Duration.ofMillis(1)) < 0 || period.compareTo(LONGEST_PERIOD) > 0) {
            throw new IllegalArgumentException("a rate needs a count of at least 1, and a period between 1ms and 366d");
        }
    }

    /** Returns the time between two starts. */
    public Duration interval() {
        return period.dividedBy(count);
    }
}
