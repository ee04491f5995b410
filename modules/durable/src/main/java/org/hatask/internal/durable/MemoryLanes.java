package org.hatask.internal.durable;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.TaskRecord;

/** Keeps the {@linkplain Lane lanes} and the rates of {@link MemoryTaskStore}, whose monitor guards this object. */
final class MemoryLanes {

    private record Entry(TaskRecord task, long position) {}

    private record Place(String key, long position) {}

    private record KeyOfTask(String key, String task) {}

    /** Keeps sorted sets by a key, without empty sets. */
    private record Groups<K, V>(Comparator<V> order, Map<K, NavigableSet<V>> sets) {

        Groups(Comparator<V> order) {
            this(order, new HashMap<>());
        }

        void update(K key, V value, boolean add) {
            NavigableSet<V> set = sets.computeIfAbsent(key, any -> new TreeSet<>(order));
            if (add) {
                set.add(value);
            } else if (set.remove(value) && set.isEmpty()) {
                sets.remove(key);
            }
        }

        Stream<V> stream(K key) {
            NavigableSet<V> set = sets.get(key);
            return set == null ? Stream.of() : set.stream();
        }
    }

    private static final Comparator<Entry> BY_POSITION = Comparator.comparingLong(Entry::position);
    private static final Comparator<Entry> BY_DUE_TIME =
            Comparator.<Entry, Instant>comparing(entry -> entry.task.dueAt()).thenComparing(BY_POSITION);
    private static final Comparator<Lane> BY_TURN =
            Comparator.comparingLong(Lane::turn).thenComparing(lane -> lane.id().key());

    private final Map<String, Place> places = new HashMap<>();
    private long lastPosition;

    private final Groups<TaskQueue, Entry> tasksByQueue = new Groups<>(BY_DUE_TIME);
    private final Groups<Lane.Id, Entry> tasksByLane = new Groups<>(BY_DUE_TIME);
    private final Groups<KeyOfTask, Entry> unfinishedByKey = new Groups<>(BY_POSITION);

    private final Map<Lane.Id, Lane> lanes = new HashMap<>();
    private final Groups<String, Lane> lanesByQueue = new Groups<>(BY_TURN);
    private final Groups<String, Lane> limitedLanesByKey =
            new Groups<>(Comparator.comparing(lane -> lane.id().queue()));
    private final Map<String, Long> fingerprintsByQueue = new HashMap<>();
    private final Map<String, LaneStorage.LastStart> lastStarts = new HashMap<>();

    void add(TaskRecord task, Instant now) {
        String key = Lane.keyOf(task.flow());
        places.compute(
                task.id(),
                (id, place) -> place != null && place.key.equals(key) ? place : new Place(key, ++lastPosition));
        update(task, true);
        if (Lane.isWokenBy(task)) {
            wake(key, now);
        }
        if (Lane.contains(task)) {
            Lane.Id id = Lane.Id.of(task);
            save(Lane.withTask(id, lanes.get(id), task.dueAt().toEpochMilli(), now));
        }
    }

    /** Removes a record that is about to be replaced. The task keeps its position, unless its key changes. */
    void remove(TaskRecord task, Instant now) {
        update(task, false);
        if (Lane.contains(task)) {
            Lane.Id id = Lane.Id.of(task);
            // The next record may have another key.
            wake(id.key(), now);
            if (!tasksByLane.sets().containsKey(id)) {
                delete(id);
            }
        }
    }

    /** Deletes the positions of pruned tasks, and the starts that no longer matter. */
    void prune(List<TaskRecord> pruned, Instant now) {
        pruned.forEach(task -> places.remove(task.id()));
        lastStarts.values().removeIf(start -> start.keepUntil() < Lane.turnAt(now.toEpochMilli()));
    }

    private void update(TaskRecord task, boolean add) {
        Entry entry =
                new Entry(task, Objects.requireNonNull(places.get(task.id())).position());
        if (Transitions.isWaiting(task)) {
            tasksByQueue.update(TaskQueue.of(task), entry, add);
        }
        if (Lane.contains(task)) {
            tasksByLane.update(Lane.Id.of(task), entry, add);
        }
        boolean halts = task.state() == TaskState.FAILED && task.failedAt() != null;
        if (Lane.hasKey(task.flow())
                && task.recurrence() == null
                && (halts || !task.state().isFinal())) {
            unfinishedByKey.update(new KeyOfTask(Lane.keyOf(task.flow()), task.task()), entry, add);
        }
    }

    private void wake(String key, Instant now) {
        limitedLanesByKey.stream(key).toList().forEach(lane -> save(lane.woken(now)));
    }

    private void save(Lane lane) {
        delete(lane.id());
        lanes.put(lane.id(), lane);
        update(lane, true);
    }

    private void delete(Lane.Id id) {
        Lane former = lanes.remove(id);
        if (former != null) {
            update(former, false);
        }
    }

    private void update(Lane lane, boolean add) {
        lanesByQueue.update(lane.id().queue(), lane, add);
        if (lane.limits() != 0) {
            limitedLanesByKey.update(lane.id().key(), lane, add);
        }
    }

    /** Returns the requested queues that have a due task, each with the earliest due time. */
    Map<TaskQueue, Instant> dueQueues(ClaimRequest request, Set<String> paused, Instant now) {
        Map<TaskQueue, Instant> due = new HashMap<>();
        tasksByQueue.sets().forEach((queue, tasks) -> {
            ClaimRequest.Claimable wanted = request.tasks().get(queue.task());
            Instant dueAt = tasks.first().task().dueAt();
            if (wanted != null
                    && wanted.signature().equals(queue.signature())
                    && !paused.contains(queue.task())
                    && !dueAt.isAfter(now)) {
                due.put(queue, dueAt);
            }
        });
        return due;
    }

    /**
     * Returns the storage for one claim.
     *
     * @param claim claims the task with the given id
     */
    LaneStorage<RuntimeException> storage(
            ClaimRequest request, Instant now, Stream<TaskRecord> held, Function<String, TaskRecord> claim) {
        return new LaneStorage<>() {

            @Override
            public List<Held> held() {
                return held.map(task -> new Held(task.id(), task.task(), Lane.keyOf(task.flow())))
                        .toList();
            }

            @Override
            public void wakeLanes(Map<String, Long> fingerprints) {
                fingerprints.forEach((queue, fingerprint) -> {
                    if (!fingerprint.equals(fingerprintsByQueue.put(queue, fingerprint))) {
                        lanesByQueue.stream(queue).toList().forEach(lane -> save(lane.woken(now)));
                    }
                });
            }

            @Override
            public List<Lane> dueLanes(Collection<String> queues, int atMostEach) {
                List<Lane> due = new ArrayList<>();
                queues.forEach(queue -> lanesByQueue.stream(queue)
                        .limit(atMostEach)
                        .takeWhile(lane -> lane.isDue(now))
                        .forEach(due::add));
                return due;
            }

            @Override
            public List<List<Candidate>> firstTasks(List<Selection> selections, int atMostEach) {
                return candidates(
                        selections,
                        atMostEach,
                        each -> each.queue().keyed()
                                ? tasksByLane.stream(each.lane())
                                : tasksByQueue.stream(each.queue()));
            }

            @Override
            public List<List<Candidate>> heads(List<Selection> selections) {
                return candidates(
                        selections,
                        1,
                        each -> unfinishedByKey.stream(new KeyOfTask(each.lane().key(), each.task())));
            }

            private List<List<Candidate>> candidates(
                    List<Selection> selections, int atMostEach, Function<Selection, Stream<Entry>> tasks) {
                return selections.stream()
                        .map(each -> tasks.apply(each)
                                .limit(atMostEach)
                                .map(entry -> candidate(entry, each.queue()))
                                .toList())
                        .toList();
            }

            private Candidate candidate(Entry entry, TaskQueue queue) {
                TaskRecord task = entry.task();
                return new Candidate(
                        task.id(),
                        task.version(),
                        Lane.contains(task) && TaskQueue.of(task).equals(queue),
                        task.dueAt().toEpochMilli(),
                        entry.position(),
                        task.recurrence() != null,
                        task.flow().predecessor(),
                        task.isDue(now) && request.matches(task, now));
            }

            @Override
            public Set<String> lock(List<Candidate> tasks) {
                return tasks.stream().map(Candidate::id).collect(Collectors.toSet());
            }

            @Override
            public List<TaskRecord> claim(List<String> ids) {
                return ids.stream().map(claim).toList();
            }

            @Override
            public Map<String, Long> lastStarts(List<String> rates) {
                Map<String, Long> found = new HashMap<>();
                for (String rate : rates) {
                    LastStart start = lastStarts.get(rate);
                    if (start != null) {
                        found.put(rate, start.at());
                    }
                }
                return found;
            }

            @Override
            public void saveStarts(Map<String, LastStart> starts) {
                lastStarts.putAll(starts);
            }

            @Override
            public void saveLanes(Collection<Lane> changed, Collection<Lane.Id> empty) {
                changed.forEach(MemoryLanes.this::save);
                empty.forEach(MemoryLanes.this::delete);
            }

            @Override
            public void wakeKeys(Set<String> keys) {
                keys.forEach(key -> wake(key, now));
            }
        };
    }
}
