package org.hatask.sample.cluster;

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
import org.hatask.support.Polling;
import tools.jackson.databind.JsonNode;

/** Polls the status of every node, and records each master that any node reports for each epoch. Thread-safe. */
final class MasterMonitor implements AutoCloseable {

    /**
     * A node's report of the master of an epoch.
     *
     * @param since when the mastership started, according to the master
     * @param at when the report was received
     */
    record Observation(long epoch, String master, Optional<Instant> since, Instant at, String seenBy) {}

    private record View(Instant asked, Optional<Observation> master) {}

    private static final Duration RECHECK_DELAY = Duration.ofMillis(100);

    private final List<Thread> pollers = new ArrayList<>();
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
            Thread poller = new Thread(() -> poll(target, period), "monitor-" + target.id());
            poller.setDaemon(true);
            pollers.add(poller);
            poller.start();
        }
    }

    /** Waits until these nodes, polled after this call, agree on the master of a later epoch than the given one. */
    Optional<Observation> awaitAgreement(Set<String> nodes, long epoch, Duration timeout) {
        Instant now = Instant.now();
        return Polling.untilPresent(timeout, () -> agreed(nodes, now).filter(seen -> seen.epoch > epoch));
    }

    /** Returns the master that all these nodes report, if each was polled since the given time. */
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

    /** Returns the first observation of each epoch. */
    synchronized SortedMap<Long, Observation> first() {
        return new TreeMap<>(first);
    }

    /** Returns all masters that were reported for each epoch. More than one for an epoch violates a guarantee. */
    synchronized SortedMap<Long, Set<String>> masters() {
        return new TreeMap<>(masters);
    }

    /** Returns the first observation of a later epoch than the given one. */
    synchronized Optional<Observation> after(long epoch) {
        SortedMap<Long, Observation> newer = first.tailMap(epoch + 1);
        return newer.isEmpty() ? Optional.empty() : Optional.of(newer.get(newer.firstKey()));
    }

    @Override
    public void close() {
        pollers.forEach(Thread::interrupt);
    }

    private void poll(Target target, Duration period) {
        while (!Thread.currentThread().isInterrupted()) {
            Instant asked = Instant.now();
            client.ha(target.uri()).ifPresent(body -> recordStatus(target.id(), asked, body));
            Polling.pause(contradicting.contains(target.id()) ? RECHECK_DELAY : period);
        }
    }

    private void recordStatus(String by, Instant asked, JsonNode body) {
        Instant now = Instant.now();
        Optional<Observation> master = observation(body.path("master"), "id", now, by);
        master.ifPresent(this::record);
        for (JsonNode entry : body.path("history")) {
            // The history includes masters that came and went between two polls.
            observation(entry, "node", now, by).ifPresent(this::record);
        }
        // The role and the master can be read a moment apart,
        // so only a repeated contradiction counts as a second master.
        String self = body.path("node").path("id").asString();
        boolean claims = "MASTER".equals(body.path("node").path("role").asString());
        boolean contradicts =
                claims && master.isPresent() && !master.get().master.equals(self);
        if (contradicts && !contradicting.add(by)) {
            record(new Observation(master.get().epoch, self, master.get().since, now, by));
        } else if (!contradicts) {
            contradicting.remove(by);
        }
        views.put(by, new View(asked, master));
    }

    private static Optional<Observation> observation(JsonNode named, String idField, Instant at, String by) {
        JsonNode id = named.path(idField);
        JsonNode epoch = named.path("epoch");
        return id.isString() && epoch.isNumber()
                ? Optional.of(new Observation(epoch.asLong(), id.asString(), instant(named.path("since")), at, by))
                : Optional.empty();
    }

    private static Optional<Instant> instant(JsonNode text) {
        try {
            return text.isString() ? Optional.of(Instant.parse(text.asString())) : Optional.empty();
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }

    private void record(Observation observation) {
        boolean isNew;
        synchronized (this) {
            isNew = first.putIfAbsent(observation.epoch, observation) == null;
            masters.computeIfAbsent(observation.epoch, epoch -> new TreeSet<>()).add(observation.master);
        }
        if (isNew) {
            onNewEpoch.accept(observation);
        }
    }
}
