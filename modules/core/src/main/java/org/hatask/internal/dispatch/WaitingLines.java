package org.hatask.internal.dispatch;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Orders the calls that wait in one {@link CallQueue}. The calls that avoid the same nodes form one <em>line</em>, so the first call of a
 * line can use every place that a later one could, unless it has too little time left for a slow node. Within a line, the calling threads
 * take turns, and the oldest call of a thread comes first. The monitor of the queue guards all state.
 */
final class WaitingLines {

    /** One waiting call. */
    static final class Entry {

        private final Set<String> avoidedNodes;
        private final long thread;
        private final long calledAt;
        private final long number;
        private CompletableFuture<Void> wake = new CompletableFuture<>();

        private Entry(Set<String> avoidedNodes, long thread, long calledAt, long number) {
            this.avoidedNodes = avoidedNodes;
            this.thread = thread;
            this.calledAt = calledAt;
            this.number = number;
        }

        boolean avoids(Set<String> nodes) {
            return avoidedNodes.equals(nodes);
        }

        /** Returns a new future, which {@link WaitingLines#wakeSignals} includes while this call is the first of its line. */
        CompletableFuture<Void> newWakeSignal() {
            wake = new CompletableFuture<>();
            return wake;
        }
    }

    private static final Comparator<Entry> OLDEST_FIRST =
            (a, b) -> Long.signum(a.calledAt == b.calledAt ? a.number - b.number : a.calledAt - b.calledAt);

    /** By the incarnations of the avoided nodes, and by the calling thread. The first thread of a line has the turn. */
    private final Map<Set<String>, Map<Long, NavigableSet<Entry>>> lines = new HashMap<>();

    private long lastNumber;

    Entry add(Set<String> avoidedNodes, long thread, long calledAt) {
        Entry entry = new Entry(avoidedNodes, thread, calledAt, ++lastNumber);
        lines.computeIfAbsent(avoidedNodes, nodes -> new LinkedHashMap<>())
                .computeIfAbsent(thread, id -> new TreeSet<>(OLDEST_FIRST))
                .add(entry);
        return entry;
    }

    /** Removes the call. If it was the first of its line, the turn passes to the next thread. */
    void remove(Entry entry) {
        Map<Long, NavigableSet<Entry>> line = lineOf(entry);
        NavigableSet<Entry> ofThread = Objects.requireNonNull(line.get(entry.thread));
        if (isFirst(entry) || ofThread.size() == 1) {
            line.remove(entry.thread);
        }
        ofThread.remove(entry);
        if (!ofThread.isEmpty()) {
            line.putIfAbsent(entry.thread, ofThread);
        } else if (line.isEmpty()) {
            lines.remove(entry.avoidedNodes);
        }
    }

    boolean hasLine(Set<String> avoidedNodes) {
        return lines.containsKey(avoidedNodes);
    }

    boolean isFirst(Entry entry) {
        return first(lineOf(entry)) == entry;
    }

    /** Returns the signals that wake the first call of each line. A call that avoids nodes has waited before, so it is woken first. */
    List<CompletableFuture<Void>> wakeSignals() {
        return lines.values().stream()
                .map(WaitingLines::first)
                .sorted(Comparator.comparing(entry -> entry.avoidedNodes.isEmpty()))
                .map(entry -> entry.wake)
                .toList();
    }

    private Map<Long, NavigableSet<Entry>> lineOf(Entry entry) {
        return Objects.requireNonNull(lines.get(entry.avoidedNodes));
    }

    private static Entry first(Map<Long, NavigableSet<Entry>> line) {
        return line.values().iterator().next().first();
    }
}
