package org.hatask.campaign.check;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The events of one process in chronological order.
 *
 * @param name the node id and process id, such as {@code n1-4711}
 */
public record ProcessLog(String name, List<Event> events) {

    /** A longer gap between events counts as a freeze. A running process records an {@code alive} event every 50 ms. */
    private static final long FREEZE_THRESHOLD_NANOS = Duration.ofMillis(300).toNanos();

    public ProcessLog {
        events = events.stream().sorted(Comparator.comparingLong(Event::nanos)).toList();
    }

    public String node() {
        return name.substring(0, name.lastIndexOf('-'));
    }

    long lastNanos() {
        return events.isEmpty() ? 0 : events.get(events.size() - 1).nanos();
    }

    /** Returns the freezes after the first {@code alive} event. */
    List<Freeze> freezes() {
        List<Freeze> freezes = new ArrayList<>();
        Event before = null;
        for (Event event : events) {
            if (before == null && !event.is("alive")) {
                continue;
            }
            if (before != null && event.nanos() - before.nanos() > FREEZE_THRESHOLD_NANOS) {
                freezes.add(new Freeze(before.nanos(), event.nanos()));
            }
            before = event;
        }
        return freezes;
    }
}
