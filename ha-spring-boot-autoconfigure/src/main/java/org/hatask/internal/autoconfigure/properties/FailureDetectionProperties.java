package org.hatask.internal.autoconfigure.properties;

import static org.hatask.internal.autoconfigure.properties.ValueChecks.percent;
import static org.hatask.internal.autoconfigure.properties.ValueChecks.require;
import static org.hatask.internal.autoconfigure.properties.ValueChecks.requirePercent;
import static org.hatask.internal.autoconfigure.properties.ValueChecks.requirePositive;

import java.time.Duration;
import org.hatask.internal.health.FailureSettings;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of failure detection. The defaults suit an online system that responds within 500ms on average.
 *
 * @param slowAfter duration after which an attempt counts as slow, unless the task sets its own. By default, an attempt
 *     is slow if it takes more than 1s, and more than twice as long as on the other nodes
 * @param badRate percentage of slow calls within the window at which a node is slow, and of missing responses at which it is sick
 * @param window length of the sliding window of responses, in whole seconds
 * @param minimumCalls minimum number of responses within the window before a node can be slow or sick
 * @param quarantine how long a sick node gets no tasks before being probed. Doubles after every failed recovery,
 *     up to 5m
 * @param maxExcluded maximum percentage of the live nodes that may be avoided as slow or sick at the same time
 */
@SuppressWarnings("JavaDurationGetSecondsGetNano") // Only the fraction of a second is meant.
public record FailureDetectionProperties(
        @Nullable Duration slowAfter,
        @DefaultValue("80%") String badRate,
        @DefaultValue("60s") Duration window,
        @DefaultValue("10") int minimumCalls,
        @DefaultValue("30s") Duration quarantine,
        @DefaultValue("50%") String maxExcluded) {

    private static final Duration LONGEST_QUARANTINE = Duration.ofMinutes(5);

    public FailureDetectionProperties {
        if (slowAfter != null) {
            requirePositive("ha.failure-detection.slow-after", slowAfter);
        }
        requirePercent("ha.failure-detection.bad-rate", badRate, 1, 100);
        require(
                window.toSeconds() >= 1 && window.toSeconds() <= 3600 && window.getNano() == 0,
                "ha.failure-detection.window",
                window,
                "whole seconds between 1s and 1h");
        require(minimumCalls >= 1, "ha.failure-detection.minimum-calls", minimumCalls, "at least 1");
        require(quarantine.toMillis() >= 1, "ha.failure-detection.quarantine", quarantine, "at least 1ms");
        requirePercent("ha.failure-detection.max-excluded", maxExcluded, 0, 100);
    }

    FailureSettings settings() {
        return new FailureSettings(
                percent(badRate),
                window,
                minimumCalls,
                quarantine,
                quarantine.compareTo(LONGEST_QUARANTINE) > 0 ? quarantine : LONGEST_QUARANTINE,
                percent(maxExcluded));
    }
}
