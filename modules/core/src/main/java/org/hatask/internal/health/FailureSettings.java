package org.hatask.internal.health;

import java.time.Duration;

/**
 * The thresholds at which a node becomes sick or slow, and the timing of its recovery.
 *
 * @param badRate the percentage of unanswered calls in the window at which a node becomes sick, and of slow calls at which it becomes slow; 1 to 100
 * @param window the length of the sliding window, in whole seconds and at least one second
 * @param minimumCalls the number of calls that the window must contain before the rate is evaluated, at least 1
 * @param quarantine how long a sick node gets no calls at first; doubles after each failed round of probes
 * @param maxQuarantine the upper limit of the doubling, at least {@code quarantine}
 * @param maxExcluded the percentage of the living nodes that may be excluded or avoided as slow at the same time, 0 to 100
 */
public record FailureSettings(
        int badRate, Duration window, int minimumCalls, Duration quarantine, Duration maxQuarantine, int maxExcluded) {

    /** The number of probe calls that decide whether a node has recovered. The probes may run concurrently. */
    static final int PROBES = 5;
}
