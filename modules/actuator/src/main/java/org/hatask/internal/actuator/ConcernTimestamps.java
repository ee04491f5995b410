package org.hatask.internal.actuator;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.hatask.internal.actuator.HaReport.Concern;

/**
 * Adds a start time to each concern (a condition that an operator should know about) that has none. Every evaluation of
 * the status creates the concerns anew, so this class stores when this node first saw each one. That time is accurate
 * to a few seconds, because {@link OutageLog} evaluates the status periodically. The monitor of this object guards the
 * state.
 */
final class ConcernTimestamps {

    private Map<String, Instant> firstSeenTimes = Map.of();

    /**
     * Returns the concerns with their start times.
     *
     * @param concerns all current concerns
     */
    synchronized List<Concern> addStartTimes(List<Concern> concerns, Instant now) {
        Map<String, Instant> previousTimes = firstSeenTimes;
        firstSeenTimes = new HashMap<>();
        return concerns.stream()
                .map(concern -> {
                    if (concern.since() != null) {
                        return concern;
                    }
                    Instant since =
                            firstSeenTimes.computeIfAbsent(concern.id(), id -> previousTimes.getOrDefault(id, now));
                    return new Concern(
                            concern.severity(),
                            concern.node(),
                            concern.text(),
                            since,
                            concern.remedy(),
                            concern.runbook(),
                            concern.subject());
                })
                .toList();
    }
}
