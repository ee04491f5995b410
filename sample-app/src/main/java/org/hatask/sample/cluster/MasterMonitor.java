package org.hatask.sample.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.hatask.sample.cluster.Rotation.Target;

/** Asks every node again and again who is master, and remembers who was ever named for which epoch. Thread-safe. */
final class MasterMonitor implements AutoCloseable {

    /**
     * Who was named master of an epoch, and when and by whom first.
     *
     * @param since when the master says that it began
     */
    record Observation(long epoch, String master, Optional<Instant> since, Instant at, String seenBy) {

        /** Without the time until somebody looked, where the master says it. */
        Instant began() {
            return since.orElse(at);
        }
    }

    private record View(Instant asked, Instant at, Optional<Observation> master, JsonNode body) {}

    private static final Duration RECHECK_DELAY = Duration.ofMillis(100);

    private final List<Thread> watchers = new ArrayList<>();
    private final List<Target> targets;
    private final DeskClient client = new DeskClient(Duration.ofSeconds(2));
    private final Map<String, View> views = new ConcurrentHashMap<>();
    private final Set<String> contradicting = ConcurrentHashMap.newKeySet();
    private final SortedMap<Long, Observation> first = new TreeMap<>();
    private final SortedMap<Long, Set<String>> masters = new TreeMap<>();
    private final Consumer<Observation> onNewEpoch;

    MasterMonitor(List<Target> targets, Duration period, Consumer<Observation> onNewEpoch) {
        this.targets = List.copyOf(targets);
        this.onNewEpoch = onNewEpoch;
        for (Target target : targets) {
            Thread watcher = new Thread(() -> poll(target, period), "watch-" + target.id());
            watcher.setDaemon(true);
            watchers.add(watcher);
            watcher.start();
        }
    }

    /** Waits until all these nodes, asked from now on, agree on the master of a newer epoch than that. */
    Optional<Observation> awaitAgreement(Set<String> nodes, long epoch, Duration patience) {
        Instant now = Instant.now();
        return Waiting.untilPresent(patience, () -> agreed(nodes, now).filter(seen -> seen.epoch > epoch));
    }

    /** The master on which all these nodes agree, if each was asked since then. */
    Optional<Observation> agreed(Set<String> nodes, Instant since) {
        Observation agreed = null;
        for (String node : nodes) {
            View view = views.get(node);
            if (view == null || view.asked.isBefore(since) || view.master.isEmpty()) {
                return Optional.empty();
            }
            Observation master = view.master.get();
            if (agreed != null && (agreed.epoch != master.epoch || !agreed.master.equals(master.master))) {
                return Optional.empty();
            }
            agreed = master;
        }
        return Optional.ofNullable(agreed);
    }

    /** The first sighting of every epoch, by epoch. */
    synchronized SortedMap<Long, Observation> first() {
        return new TreeMap<>(first);
    }

    /** Who was ever named, by epoch; more than one name for an epoch is what must never be. */
    synchronized SortedMap<Long, Set<String>> masters() {
        return new TreeMap<>(masters);
    }

    /** The first sighting of a newer epoch than that. */
    synchronized Optional<Observation> after(long epoch) {
        SortedMap<Long, Observation> newer = first.tailMap(epoch + 1);
        return newer.isEmpty() ? Optional.empty() : Optional.of(newer.get(newer.firstKey()));
    }

    /** The history of the node that answered last, as it printed it. */
    List<String> history() {
        return views.values().stream()
                .max((a, b) -> a.at.compareTo(b.at))
                .map(view -> {
                    List<String> lines = new ArrayList<>();
                    view.body.path("history").forEach(entry -> lines.add(entry.toString()));
                    return lines;
                })
                .orElse(new ArrayList<>());
    }

    @Override
    public void close() {
        watchers.forEach(Thread::interrupt);
    }

    private void poll(Target target, Duration period) {
        while (!Thread.currentThread().isInterrupted()) {
            Instant asked = Instant.now();
            client.ha(target.uri()).ifPresent(body -> recordStatus(target.id(), asked, body));
            Waiting.pause(contradicting.contains(target.id()) ? RECHECK_DELAY : period);
        }
    }

    private void recordStatus(String by, Instant asked, JsonNode body) {
        Instant now = Instant.now();
        Optional<Observation> master = observation(body.path("master"), "id", now, by);
        master.ifPresent(this::record);
        for (JsonNode entry : body.path("history")) {
            // The history adds who was master, not when it was first seen.
            observation(entry, "node", now, by).ifPresent(this::record);
        }
        // Role and master may be read a moment apart; a claim that stays is a second master.
        String self = body.path("node").path("id").asText();
        boolean claims = "MASTER".equals(body.path("node").path("role").asText());
        boolean contradicts =
                claims && master.isPresent() && !master.get().master.equals(self);
        if (contradicts && !contradicting.add(by)) {
            record(new Observation(master.get().epoch, self, master.get().since, now, by));
        } else if (!contradicts) {
            contradicting.remove(by);
        }
        views.put(by, new View(asked, now, master, body));
    }

    private static Optional<Observation> observation(JsonNode named, String idField, Instant at, String by) {
        JsonNode id = named.path(idField);
        JsonNode epoch = named.path("epoch");
        return id.isTextual() && epoch.isNumber()
                ? Optional.of(new Observation(epoch.asLong(), id.asText(), instant(named.path("since")), at, by))
                : Optional.empty();
    }

    private static Optional<Instant> instant(JsonNode text) {
        try {
            return text.isTextual() ? Optional.of(Instant.parse(text.asText())) : Optional.empty();
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }

    private void record(Observation sighting) {
        boolean isNew;
        synchronized (this) {
            isNew = first.putIfAbsent(sighting.epoch, sighting) == null;
            masters.computeIfAbsent(sighting.epoch, epoch -> new TreeSet<>()).add(sighting.master);
        }
        if (isNew) {
            onNewEpoch.accept(sighting);
        }
    }
}
