package org.hatask.campaign.rig;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Records the campaign's actions, with the same monotonic clock as the nodes' events. Thread-safe. */
public final class Timeline {

    /** @param nanos monotonic time */
    public record Entry(long nanos, String text) {}

    private final List<Entry> entries = new CopyOnWriteArrayList<>();

    public void add(String text) {
        entries.add(new Entry(System.nanoTime(), text));
    }

    public List<Entry> entries() {
        return List.copyOf(entries);
    }
}
