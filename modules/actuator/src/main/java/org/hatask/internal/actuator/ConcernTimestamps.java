package org.hatask.internal.actuator;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.hatask.internal.actuator.HaReport.Concern;

/**
 * Adds a start time to each concern (a condition that an operator should know about) that has none. The start time is
 * when this node first saw the concern. That time is accurate to a few
 * seconds, because {@link OutageLog} evaluates the status periodically. The monitor of this object guards the state.
 */
final class ConcernTimestamps {

    private Map<String, Instant> firstSeenTimes = Map.of();

    /**
     * Returns the concerns with their start times.
     *
     * @param concerns all current concerns
     */
    synchronized List<Concern> addStartTimes(List<Concern> concerns, Instant now) {
        Map<String, Instant> before = firstSeenTimes;
        firstSeenTimes = new HashMap<>();
        return concerns.stream()
                .map(concern -> {
                    if (concern.since() != null) {
                        return concern;
                    }
                    // Ignore numbers, because a concern stays the same when a count in its text changes.
                    String key = concern.node() + " " + concern.text().replaceAll("\\d+", "");
                    Instant since = firstSeenTimes.computeIfAbsent(key, any -> before.getOrDefault(key, now));
                    return new Concern(
                            concern.severity(),
                            concern.node(),
                            concern.text(),
                            since,
                            concern.advice(),
                            concern.runbook());
                })
                .toList();
    }
}
