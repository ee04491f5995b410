package org.hatask.internal.actuator;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.hatask.internal.actuator.HaReport.Concern;

/**
 * Dates the concerns whose beginning nobody recorded, by when this node first saw them: within seconds, as {@link OutageLog} keeps
 * looking. Its monitor guards all.
 */
final class ConcernTimestamps {

    private Map<String, Instant> seen = Map.of();

    /** @param concerns all that there are now */
    synchronized List<Concern> addStartTimes(List<Concern> concerns, Instant now) {
        Map<String, Instant> before = seen;
        seen = new HashMap<>();
        return concerns.stream()
                .map(concern -> {
                    if (concern.since() != null) {
                        return concern;
                    }
                    // How many tasks wait changes, and it is still the same concern.
                    String key = concern.node() + " " + concern.text().replaceAll("\\d+", "");
                    Instant since = seen.computeIfAbsent(key, any -> before.getOrDefault(key, now));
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
