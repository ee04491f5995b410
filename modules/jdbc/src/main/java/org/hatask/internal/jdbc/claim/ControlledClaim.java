package org.hatask.internal.jdbc.claim;

import static org.hatask.internal.durable.model.StoredTimes.earlier;
import static org.hatask.internal.durable.model.StoredTimes.later;

import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.stream.Stream;
import org.hatask.internal.durable.flow.Lane;
import org.hatask.internal.durable.flow.LimitUsage;
import org.hatask.internal.durable.flow.TaskQueue;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.jdbc.claim.ControlLocks.Scope;
import org.hatask.internal.jdbc.claim.ControlLocks.Transaction;
import org.hatask.internal.jdbc.claim.LaneTasks.Candidate;
import org.hatask.internal.jdbc.rows.TaskRows;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.jspecify.annotations.Nullable;

/**
 * Claims tasks from their lanes, under their {@link KeyLocks}. An instance runs once, on one thread.
 *
 * <p>The claim works in <em>passes</em>. A pass applies a few signals, reads a few lanes and their first tasks in batches, decides in
 * memory, and writes the result. Another pass follows only if the decision needed more than the pass had read.
 */
final class ControlledClaim {

    /** By which factor each pass reads more than the request needs at best. */
    private static final int[] GROWTH = {1, 4, 32, 128};

    private static final int MAX_LANES = 128;

    /** With fewer signals in a page, the usual arrivals between two claims would look like a backlog. */
    private static final int MIN_SIGNALS = 8;

    private static final int MAX_SIGNALS = 64;

    /** How many further lanes a pass reads, because other claims may hold the first ones. */
    private static final int SPARE_LANES = 128;

    /** How often a pass locks keys. It needs others if a claim has served the first ones since they were read. */
    private static final int LOCK_ROUNDS = 3;

    private final Transaction transaction;
    private final KeyLocks keys;
    private final LaneTable laneTable;
    private final LaneTasks laneTasks;
    private final ClaimRequest request;
    private final Instant now;
    private final LimitUsage usage;
    private final Map<TaskQueue, Instant> dueQueues;

    /** The due queues in a random order, which breaks ties. The lanes of one key under a rate always have the same turn. */
    private final List<TaskQueue> queues;

    private final boolean needsTurns;
    private final Set<String> takenIds = new HashSet<>();
    private final ClaimBudget budget = new ClaimBudget();

    /** The lanes that are due, but have no task for this claim. */
    private final Set<Lane.Id> exhausted = new HashSet<>();

    /** The highest turn of a due lane that this claim has read or written. */
    private Instant lastTurn;

    /**
     * @param dueQueues the queues to claim from, each with the due time of its first task
     * @param needsTurns false if each part is a single queue without keys, which needs no stored lane
     */
    ControlledClaim(
            TaskStoreConnections connections,
            Transaction transaction,
            LaneTable laneTable,
            ClaimRequest request,
            LimitUsage usage,
            Map<TaskQueue, Instant> dueQueues,
            boolean needsTurns) {
        this.transaction = transaction;
        this.laneTable = laneTable;
        this.request = request;
        this.usage = usage;
        this.dueQueues = dueQueues;
        this.needsTurns = needsTurns;
        queues = new ArrayList<>(dueQueues.keySet());
        Collections.shuffle(queues);
        keys = transaction.keys();
        now = laneTable.now();
        lastTurn = now;
        laneTasks = new LaneTasks(connections, laneTable.session(), request);
    }

    /** Returns the claimed tasks, and the corrupt rows that were found instead of tasks. */
    TaskRows run(LaneSignals signals) throws SQLException {
        RateTable.load(
                laneTable.session(),
                usage,
                dueQueues.keySet().stream().map(Lane.Id::withoutKey).toList());
        laneTable.wakeForLimits(openQueuesWithKeys(), usage);
        boolean mayFindMore = true;
        for (int pass = 0; pass < GROWTH.length && mayFindMore && stillWanted() > 0; pass++) {
            List<TaskQueue> keyed = openQueuesWithKeys();
            int pageSize = Math.min(MAX_SIGNALS, Math.max(MIN_SIGNALS, stillWanted()) * GROWTH[pass]);
            boolean hasMoreSignals =
                    !keyed.isEmpty() && signals.applyReady(laneTable, transaction.names(), keyed, pageSize);
            mayFindMore = new Pass(GROWTH[pass]).run() || hasMoreSignals;
        }
        RateTable.save(laneTable.session(), usage);
        // Another claim soon could start nothing for these keys.
        keys.ignoreBusy(lane -> usage.isFull(lane.task(), lane.key()));
        return laneTasks.claimed();
    }

    private Stream<TaskQueue> openQueues() {
        return dueQueues.keySet().stream().filter(queue -> usage.available(queue) > 0);
    }

    private List<TaskQueue> openQueuesWithKeys() {
        return openQueues().filter(TaskQueue::keyed).toList();
    }

    private int stillWanted() {
        return budget.hasRoom() ? request.atMost() - laneTasks.claimed().tasks().size() : 0;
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

        /** The task that is first in the order of the key; null if the pass has read no order. */
        @Nullable
        Candidate head;

        /** Whether the task after the head is in the same lane, so that the other lanes of the key stay blocked when the head starts. */
        boolean staysFirst;

        Visit(TaskQueue queue, Lane lane) {
            this.queue = queue;
            this.stored = lane;
            this.lane = lane;
        }

        String key() {
            return lane.id().key();
        }

        boolean isOrdered() {
            return queue.keyed() && !usage.orderedWith(queue.task()).isEmpty();
        }

        boolean isEmpty() {
            return isLoaded && tasks.isEmpty() && !hasMoreTasks;
        }

        boolean mayHaveMoreDueTasks() {
            return hasMoreTasks
                    && (tasks.isEmpty() || !tasks.get(tasks.size() - 1).dueAt().isAfter(now));
        }

        /** Moves the lane behind the due lanes, or lets the lane sleep until its next task may start. */
        void moveBack() {
            lastTurn = lastTurn.plus(1, ChronoUnit.MICROS);
            Instant back = earlier(lastTurn, Lane.lastDueTurn(now));
            Instant dueAt = tasks.isEmpty() ? lane.dueAt() : tasks.get(0).dueAt();
            if (!queue.keyed()) {
                // A task without a key wakes no lane, so this lane must not sleep.
                lane = new Lane(lane.id(), back, dueAt);
            } else if (head != null && head.blocks(lane.id())) {
                lane = new Lane(
                        lane.id(),
                        StoredTimes.NEVER,
                        dueAt,
                        usage.fingerprint(queue.task()),
                        head.lane().task());
            } else {
                Instant turn = later(back, dueAt);
                Instant allowed = later(usage.nextStartOfKey(queue.task(), key()), head == null ? dueAt : head.dueAt());
                lane = allowed.isAfter(turn)
                        ? new Lane(lane.id(), allowed, dueAt, usage.fingerprint(queue.task()), null)
                        : new Lane(lane.id(), turn, dueAt);
            }
        }
    }

    private final class Pass {

        private final int growth;
        private final int wanted = stillWanted();
        private final List<Visit> visits = new ArrayList<>();
        private final List<String> taken = new ArrayList<>();
        private final Set<Lane.Id> advanced = new HashSet<>();
        private boolean hasMoreLanes;
        private int highestPriority;

        private final Comparator<Visit> order = Comparator.<Visit>comparingInt(visit -> -priority(visit))
                .thenComparing(visit -> visit.lane.turn())
                // Many lanes may have the same turn, and the first lane that is not loaded ends the pass.
                .thenComparing(visit -> !visit.isLoaded)
                .thenComparing(visit -> queues.indexOf(visit.queue));

        Pass(int growth) {
            this.growth = growth;
        }

        /** Returns whether another pass may find more tasks. */
        boolean run() throws SQLException {
            readLanes();
            if (visits.isEmpty()) {
                return false;
            }
            lockFirstLanes();
            loadFirstLanes();
            boolean needsMore = serve();
            // A start under a rate keeps the time for which the rate has allowed it.
            laneTasks.claim(taken, usage.newStarts().isEmpty() ? laneTasks.lockedAt() : now);
            List<Lane> changed = new ArrayList<>();
            List<Lane.Id> empty = new ArrayList<>();
            for (Visit visit : visits) {
                if (visit.isEmpty() && visit.queue.keyed()) {
                    empty.add(visit.lane.id());
                } else if (needsTurns && !visit.lane.equals(visit.stored)) {
                    changed.add(visit.lane);
                }
            }
            laneTable.save(changed, empty);
            // The next task of an ordered key may be in a lane that sleeps.
            laneTable.wake(advanced, Map.of());
            return needsMore || hasMoreLanes;
        }

        private int priority(Visit visit) {
            return request.isOverdue(visit.lane.dueAt()) ? highestPriority : visit.queue.priority();
        }

        private int lanesToLoad(int starts) {
            return (int) Math.min((long) Math.min(starts, wanted) * growth, Math.max(wanted, MAX_LANES));
        }

        private void readLanes() throws SQLException {
            List<TaskQueue> open = openQueues().toList();
            int busy = keys.busyLanes().size() + (transaction.scope() == Scope.KEYS ? SPARE_LANES : 0);
            int atMost = 0;
            for (TaskQueue queue : open) {
                // The additional lane keeps the loaded lanes from getting a second turn before an unread lane.
                int skipped = usage.fullKeys(queue.task()) + exhausted.size() + busy;
                atMost = Math.max(atMost, lanesToLoad(usage.available(queue)) + skipped + 1);
            }
            Map<TaskQueue, List<Lane>> due = needsTurns ? laneTable.due(open, atMost) : Map.of();
            for (TaskQueue queue : open) {
                List<Lane> lanes = due.getOrDefault(queue, List.of());
                hasMoreLanes |= lanes.size() == atMost;
                for (Lane lane : queue.keyed() ? lanes : List.of(laneWithoutKey(queue, lanes))) {
                    lastTurn = lane.isDue(now) ? later(lastTurn, lane.turn()) : lastTurn;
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
        private Lane laneWithoutKey(TaskQueue queue, List<Lane> stored) {
            Instant dueAt = Objects.requireNonNull(dueQueues.get(queue));
            Instant turn = stored.isEmpty() ? dueAt : later(dueAt, stored.get(0).turn());
            return new Lane(Lane.Id.withoutKey(queue), turn, dueAt);
        }

        /** Returns as many lanes as the request and the limits can use. */
        private List<Visit> firstLanes() {
            List<Visit> first = new ArrayList<>();
            Map<TaskQueue, Integer> perQueue = new HashMap<>();
            for (Visit visit : visits) {
                if (first.size() < lanesToLoad(wanted)
                        && perQueue.merge(visit.queue, 1, Integer::sum) <= lanesToLoad(usage.available(visit.queue))) {
                    first.add(visit);
                }
            }
            return first;
        }

        /** Locks the keys of the first lanes, and replaces what the pass has read about these lanes without a lock. */
        private void lockFirstLanes() throws SQLException {
            Set<Lane.Id> locked = Set.of();
            for (int round = 0; round < LOCK_ROUNDS && !locked.containsAll(ids(firstLanes())); round++) {
                List<Visit> first = firstLanes();
                List<Visit> candidates = Stream.concat(first.stream(), visits.stream())
                        .distinct()
                        .toList();
                locked = laneTable.lock(ids(candidates), first.size());
                visits.clear();
                candidates.forEach(visit -> afterLocking(visit).ifPresent(visits::add));
                visits.sort(order);
            }
        }

        private Optional<Visit> afterLocking(Visit visit) {
            Lane.Id id = visit.lane.id();
            if (visit.queue.keyed() && keys.holds(id)) {
                // The last holder may have read a later time, so a turn after now does not show that the lane sleeps.
                return laneTable.current(id).map(lane -> new Visit(visit.queue, lane));
            }
            return keys.busyLanes().contains(id) ? Optional.empty() : Optional.of(visit);
        }

        /** Reads the usage of the first lanes under the locks of their keys. Then reads and locks their first tasks. */
        private void loadFirstLanes() throws SQLException {
            List<Visit> first = firstLanes().stream()
                    .filter(visit -> keys.holds(visit.lane.id()))
                    .toList();
            if (first.isEmpty()) {
                return;
            }
            first.forEach(visit -> visit.isLoaded = true);
            usage.raiseTo(LaneTasks.running(laneTable.session(), keys.limitsPerKey()));
            RateTable.load(laneTable.session(), usage, ids(first));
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
                    depth + JdbcClaim.MAX_SKIPPED);
        }

        private int available(Visit visit) {
            return usage.available(visit.queue.task(), visit.key());
        }

        private void load(List<Visit> lanes, int depth) throws SQLException {
            // The additional task shows when the lane is due again, or that the lane is empty.
            Map<Lane.Id, List<Candidate>> tasks = laneTasks.firstTasks(ids(lanes), depth + 1);
            for (Visit visit : lanes) {
                visit.tasks = new ArrayList<>(tasks.getOrDefault(visit.lane.id(), List.of()));
                visit.hasMoreTasks = visit.tasks.size() > depth;
                if (available(visit) > 0) {
                    visit.tasks.stream().limit(depth).forEach(visit.locked::add);
                }
            }
            keepOnlyHeads(lanes.stream()
                    .filter(visit -> visit.isOrdered() && !visit.locked.isEmpty())
                    .toList());
            Set<Candidate> locked = laneTasks.lock(lanes.stream()
                    .flatMap(visit -> visit.locked.stream())
                    .filter(Candidate::claimable)
                    .toList());
            lanes.forEach(visit -> visit.locked.retainAll(locked));
        }

        private static List<Lane.Id> ids(List<Visit> lanes) {
            return lanes.stream().map(visit -> visit.lane.id()).toList();
        }

        private void keepOnlyHeads(List<Visit> lanes) throws SQLException {
            Map<Lane.Id, List<Candidate>> firstInOrder = laneTasks.firstInOrder(ids(lanes), usage);
            for (Visit visit : lanes) {
                List<Candidate> first = firstInOrder.getOrDefault(visit.lane.id(), List.of());
                Candidate head = first.isEmpty() ? visit.tasks.get(0) : first.get(0);
                visit.head = head;
                visit.staysFirst = first.size() > 1 && first.get(1).lane().equals(head.lane());
                visit.locked.clear();
                if (!head.blocks(visit.lane.id())) {
                    visit.locked.add(head);
                }
            }
        }

        /** Takes tasks in the order of the lanes. Returns true if the next task in that order was not loaded. */
        private boolean serve() {
            PriorityQueue<Visit> waiting = new PriorityQueue<>(order);
            waiting.addAll(visits);
            while (taken.size() < wanted && budget.hasRoom() && !waiting.isEmpty()) {
                Visit visit = waiting.remove();
                String task = visit.queue.task();
                if (usage.available(visit.queue) == 0 || usage.isFull(task, visit.key())) {
                    // The lane keeps its turn.
                    continue;
                } else if (!visit.isLoaded) {
                    return true;
                }
                // The predecessor may have been taken in this pass.
                visit.locked.removeIf(each -> takenIds.contains(each.predecessor()));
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
            takenIds.add(id);
            budget.add(laneTasks.bytes(id));
            usage.addStart(visit.queue.task(), visit.key(), request.inAdvance());
            if (visit.isOrdered() && !visit.staysFirst) {
                advanced.add(visit.lane.id());
            }
        }
    }
}
