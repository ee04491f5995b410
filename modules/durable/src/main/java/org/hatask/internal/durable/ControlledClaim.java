package org.hatask.internal.durable;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Set;
import org.hatask.internal.durable.LaneStorage.Candidate;
import org.hatask.internal.durable.LaneStorage.Selection;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.TaskRecord;

/**
 * Claims tasks that have a key or a limit, for any {@link LaneStorage}. Serves the due {@linkplain Lane lanes} by priority and turn, one
 * task at a time, and moves each served lane behind the other due lanes. A lane with an overdue task takes turns with the lanes of the
 * highest priority. An instance runs once, on one thread.
 *
 * <p>The claim works in <em>passes</em>. A pass reads a few lanes and their first tasks in batches, decides in memory, and writes the
 * result. Another pass follows only if the decision needed more than the pass had read.
 *
 * @param <E> the exception of the store
 */
public final class ControlledClaim<E extends Exception> {

    /** By which factor each pass reads more than the request needs at best. */
    private static final int[] GROWTH = {1, 4, 32, 128};

    private static final int MAX_LANES = 128;

    /** The maximum number of tasks in a lane that a claim skips because they are locked, expired or reserved for other nodes. */
    private static final int MAX_SKIPPED = 300;

    private final LaneStorage<E> storage;
    private final ClaimRequest request;
    private final Instant now;
    private final LimitUsage usage;

    private final Map<TaskQueue, Instant> dueQueues;
    private final Map<String, TaskQueue> queuesById = new HashMap<>();
    private final Set<String> heldIds = new HashSet<>();

    /** The lanes that are due, but have no task for this claim. */
    private final Set<Lane.Id> exhausted = new HashSet<>();

    private final List<TaskRecord> claimed = new ArrayList<>();

    /** The highest turn of a due lane that this claim has read or written. */
    private long lastTurn;

    /** @param dueQueues the queues to claim from, each with the due time of its first task */
    public ControlledClaim(
            LaneStorage<E> storage, ClaimRequest request, Map<TaskQueue, Instant> dueQueues, Instant now) {
        this.storage = storage;
        this.request = request;
        this.dueQueues = dueQueues;
        this.now = now;
        lastTurn = Lane.turnAt(now.toEpochMilli());
        usage = new LimitUsage(request.limits(), now);
        dueQueues.keySet().forEach(queue -> queuesById.put(queue.id(), queue));
    }

    /** Returns the claimed tasks. */
    public List<TaskRecord> run() throws E {
        for (LaneStorage.Held task : storage.held()) {
            heldIds.add(task.id());
            usage.addHeld(task.task(), task.key());
        }
        loadRates(dueQueues.keySet().stream()
                .flatMap(queue -> usage.rateIds(queue.task(), Lane.NO_KEY).stream())
                .toList());
        Map<String, Long> fingerprints = new HashMap<>();
        queuesById.forEach((id, queue) -> {
            if (queue.keyed() && usage.available(queue) > 0) {
                fingerprints.put(id, usage.fingerprint(queue.task()));
            }
        });
        if (!fingerprints.isEmpty()) {
            storage.wakeLanes(fingerprints);
        }
        for (int growth : GROWTH) {
            if (claimed.size() == request.atMost() || !new Pass(growth).run()) {
                break;
            }
        }
        storage.saveStarts(usage.newStarts());
        return claimed;
    }

    private void loadRates(List<String> ids) throws E {
        List<String> missing =
                ids.stream().distinct().filter(id -> !usage.hasLastStart(id)).toList();
        Map<String, Long> stored = storage.lastStarts(missing);
        missing.forEach(id -> usage.addLastStart(id, stored.getOrDefault(id, 0L)));
    }

    /** Holds what a pass has read about one lane. */
    private final class Visit {

        final TaskQueue queue;
        final Lane stored;
        Lane lane;
        boolean isLoaded;

        /** The first tasks of the lane that this pass has not taken. */
        List<Candidate> tasks = List.of();

        boolean hasMoreTasks;
        final Deque<Candidate> locked = new ArrayDeque<>();

        /** The turn until which the order of the key blocks the lane. */
        long blockedUntil;

        Visit(TaskQueue queue, Lane lane) {
            this.queue = queue;
            this.stored = lane;
            this.lane = lane;
        }

        String key() {
            return lane.id().key();
        }

        Selection select(String task) {
            return new Selection(queue, lane.id(), task);
        }

        boolean isOrdered() {
            return queue.keyed() && !usage.orderedWith(queue.task()).isEmpty();
        }

        boolean isEmpty() {
            return isLoaded && tasks.isEmpty() && !hasMoreTasks;
        }

        boolean mayHaveMoreDueTasks() {
            return hasMoreTasks
                    && (tasks.isEmpty() || tasks.get(tasks.size() - 1).dueAt() <= now.toEpochMilli());
        }

        /** Moves the lane behind the due lanes, or lets the lane sleep until its next task may start. */
        void moveBack() {
            long back = Math.min(++lastTurn, Lane.lastDueTurn(now));
            long dueAt = tasks.isEmpty() ? lane.dueAt() : tasks.get(0).dueAt();
            if (!queue.keyed()) {
                // A task without a key wakes no lane, so this lane must not sleep.
                lane = new Lane(lane.id(), back, dueAt, 0);
                return;
            }
            long unlimited = Math.max(back, Lane.turnAt(dueAt));
            long nextStart = Lane.turnAt((usage.nextStartOfKey(queue.task(), key()) + 999) / 1000);
            long turn = Math.max(unlimited, Math.max(blockedUntil, nextStart));
            lane = new Lane(lane.id(), turn, dueAt, turn > unlimited ? usage.fingerprint(queue.task()) : 0);
        }
    }

    private final class Pass {

        private final int growth;
        private final int wanted = request.atMost() - claimed.size();
        private final List<Visit> visits = new ArrayList<>();
        private final List<String> taken = new ArrayList<>();
        private final Set<String> advancedKeys = new HashSet<>();
        private boolean hasMoreLanes;
        private int highestPriority;

        private final Comparator<Visit> order = Comparator.<Visit>comparingInt(visit -> -priority(visit))
                .thenComparingLong(visit -> visit.lane.turn())
                .thenComparing(visit -> -visit.queue.priority())
                // Many lanes may have the same turn, and the first lane that is not loaded ends the pass.
                .thenComparing(visit -> !visit.isLoaded);

        Pass(int growth) {
            this.growth = growth;
        }

        /** Returns whether another pass may find more tasks. */
        boolean run() throws E {
            readLanes();
            if (visits.isEmpty()) {
                return false;
            }
            loadFirstLanes();
            boolean needsMore = serve();
            claimed.addAll(storage.claim(taken));
            List<Lane> changed = new ArrayList<>();
            List<Lane.Id> empty = new ArrayList<>();
            for (Visit visit : visits) {
                if (visit.isEmpty() && visit.queue.keyed()) {
                    empty.add(visit.lane.id());
                } else if (!visit.lane.equals(visit.stored)) {
                    changed.add(visit.lane);
                }
            }
            storage.saveLanes(changed, empty);
            // The next task of an ordered key may be in a lane that sleeps.
            storage.wakeKeys(advancedKeys);
            return needsMore || hasMoreLanes;
        }

        private int priority(Visit visit) {
            Instant overdueBefore = request.overdueBefore();
            return overdueBefore != null && visit.lane.dueAt() < overdueBefore.toEpochMilli()
                    ? highestPriority
                    : visit.queue.priority();
        }

        private int lanesToLoad(int starts) {
            return (int) Math.min((long) Math.min(starts, wanted) * growth, Math.max(wanted, MAX_LANES));
        }

        private void readLanes() throws E {
            List<String> open = new ArrayList<>();
            int atMost = 0;
            for (Map.Entry<String, TaskQueue> each : queuesById.entrySet()) {
                TaskQueue queue = each.getValue();
                if (usage.available(queue) > 0) {
                    open.add(each.getKey());
                    // The additional lane keeps the loaded lanes from getting a second turn before an unread lane.
                    int skipped = usage.fullKeys(queue.task()) + exhausted.size();
                    atMost = Math.max(atMost, lanesToLoad(usage.available(queue)) + skipped + 1);
                }
            }
            Map<String, List<Lane>> due = new HashMap<>();
            open.forEach(id -> due.put(id, new ArrayList<>()));
            storage.dueLanes(open, atMost)
                    .forEach(lane ->
                            Objects.requireNonNull(due.get(lane.id().queue())).add(lane));
            for (Map.Entry<String, List<Lane>> each : due.entrySet()) {
                TaskQueue queue = Objects.requireNonNull(queuesById.get(each.getKey()));
                List<Lane> lanes = each.getValue();
                hasMoreLanes |= lanes.size() == atMost;
                for (Lane lane : queue.keyed() ? lanes : List.of(laneWithoutKey(queue, each.getKey(), lanes))) {
                    lastTurn = Math.max(lastTurn, lane.turn());
                    if (!exhausted.contains(lane.id())
                            && !usage.isFull(queue.task(), lane.id().key())) {
                        visits.add(new Visit(queue, lane));
                    }
                }
            }
            highestPriority = visits.stream()
                    .mapToInt(visit -> visit.queue.priority())
                    .max()
                    .orElse(0);
            visits.sort(order);
        }

        /** Returns the only lane of a queue without keys. The stored lane, if there is one, holds the time of the last turn. */
        private Lane laneWithoutKey(TaskQueue queue, String id, List<Lane> stored) {
            long dueAt = Objects.requireNonNull(dueQueues.get(queue)).toEpochMilli();
            long turn = Math.max(
                    Lane.turnAt(dueAt), stored.isEmpty() ? 0 : stored.get(0).turn());
            return new Lane(new Lane.Id(Lane.NO_KEY, id), turn, dueAt, 0);
        }

        /** Reads and locks the first tasks of as many lanes as the request and the limits can use. */
        private void loadFirstLanes() throws E {
            List<Visit> first = new ArrayList<>();
            Map<TaskQueue, Integer> perQueue = new HashMap<>();
            for (Visit visit : visits) {
                if (first.size() < lanesToLoad(wanted)
                        && perQueue.merge(visit.queue, 1, Integer::sum) <= lanesToLoad(usage.available(visit.queue))) {
                    visit.isLoaded = true;
                    first.add(visit);
                }
            }
            loadRates(first.stream()
                    .flatMap(visit -> usage.rateIds(visit.queue.task(), visit.key()).stream())
                    .toList());
            int leading = (int) first.stream()
                    .filter(visit -> priority(visit) == priority(first.get(0)))
                    .count();
            int share = (int) Math.min(wanted, (long) growth * ((wanted - 1) / leading + 1));
            int depth = Math.min(
                    share, first.stream().mapToInt(this::available).max().orElse(0));
            load(first, depth);
            load(
                    first.stream()
                            .filter(visit -> visit.locked.isEmpty() && visit.mayHaveMoreDueTasks())
                            .filter(visit -> !visit.isOrdered() && available(visit) > 0)
                            .toList(),
                    depth + MAX_SKIPPED);
        }

        private int available(Visit visit) {
            return usage.available(visit.queue.task(), visit.key());
        }

        private void load(List<Visit> lanes, int depth) throws E {
            // The additional task shows when the lane is due again, or that the lane is empty.
            List<List<Candidate>> tasks = storage.firstTasks(
                    lanes.stream()
                            .map(visit -> visit.select(visit.queue.task()))
                            .toList(),
                    depth + 1);
            for (int i = 0; i < lanes.size(); i++) {
                Visit visit = lanes.get(i);
                visit.tasks = new ArrayList<>(tasks.get(i));
                visit.hasMoreTasks = visit.tasks.size() > depth;
                if (available(visit) > 0) {
                    visit.tasks.stream().limit(depth).forEach(visit.locked::add);
                }
            }
            keepOnlyHeads(lanes.stream()
                    .filter(visit -> visit.isOrdered() && !visit.locked.isEmpty())
                    .toList());
            lanes.forEach(
                    visit -> visit.locked.removeIf(task -> !task.claimable() || heldIds.contains(task.predecessor())));
            Set<String> locked = storage.lock(
                    lanes.stream().flatMap(visit -> visit.locked.stream()).toList());
            lanes.forEach(visit -> visit.locked.removeIf(task -> !locked.contains(task.id())));
        }

        private void keepOnlyHeads(List<Visit> lanes) throws E {
            List<Selection> selections = lanes.stream()
                    .flatMap(visit ->
                            usage.orderedWith(visit.queue.task()).stream().map(visit::select))
                    .toList();
            List<List<Candidate>> found = storage.heads(selections);
            Map<Lane.Id, Candidate> heads = new HashMap<>();
            for (int i = 0; i < selections.size(); i++) {
                for (Candidate task : found.get(i)) {
                    heads.merge(selections.get(i).lane(), task, (a, b) -> a.position() <= b.position() ? a : b);
                }
            }
            for (Visit visit : lanes) {
                Candidate first = visit.tasks.get(0);
                Candidate head = heads.getOrDefault(visit.lane.id(), first);
                visit.locked.clear();
                visit.blockedUntil = head.inLane() ? Lane.turnAt(head.dueAt()) : Lane.NEVER;
                if (head.inLane()) {
                    visit.locked.add(head);
                }
            }
        }

        /** Takes tasks in the order of the lanes. Returns true if the next task in that order was not loaded. */
        private boolean serve() {
            PriorityQueue<Visit> waiting = new PriorityQueue<>(order);
            waiting.addAll(visits);
            while (taken.size() < wanted && !waiting.isEmpty()) {
                Visit visit = waiting.remove();
                String task = visit.queue.task();
                if (usage.available(visit.queue) == 0 || usage.isFull(task, visit.key())) {
                    // The lane keeps its turn.
                    continue;
                } else if (!visit.isLoaded) {
                    return true;
                }
                // The predecessor may have been taken in this pass.
                visit.locked.removeIf(each -> heldIds.contains(each.predecessor()));
                boolean wasServed = !visit.lane.equals(visit.stored);
                if (available(visit) > 0 && !visit.locked.isEmpty()) {
                    take(visit);
                    visit.moveBack();
                    if (!visit.isEmpty() && visit.lane.isDue(now)) {
                        waiting.add(visit);
                    }
                } else if (wasServed && available(visit) > 0 && visit.mayHaveMoreDueTasks()) {
                    return true;
                } else {
                    visit.moveBack();
                    if (visit.lane.isDue(now)) {
                        exhausted.add(visit.lane.id());
                    }
                }
            }
            return false;
        }

        private void take(Visit visit) {
            String id = visit.locked.remove().id();
            visit.tasks.removeIf(task -> task.id().equals(id));
            taken.add(id);
            heldIds.add(id);
            usage.addStart(visit.queue.task(), visit.key());
            if (visit.isOrdered()) {
                advancedKeys.add(visit.key());
            }
        }
    }
}
