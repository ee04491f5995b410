package org.hatask.internal.jdbc.claim;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.hatask.TaskStoreException;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.durable.flow.Lane;
import org.hatask.internal.durable.flow.LimitUsage;
import org.hatask.internal.durable.flow.TaskQueue;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.SqlTimes;
import org.hatask.internal.jdbc.claim.ControlLocks.Scope;
import org.hatask.internal.jdbc.claim.ControlLocks.Transaction;
import org.hatask.internal.jdbc.rows.TaskRows;
import org.hatask.internal.jdbc.statements.CleanupWatch;
import org.hatask.internal.jdbc.statements.CorruptRowQuarantine;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Divides a request into parts, and makes the suitable kind of claim in each transaction. Thread-safe. */
public final class ClaimDispatcher {

    private static final Logger log = LoggerFactory.getLogger(ClaimDispatcher.class);

    /** A read of lanes without locks looks this far ahead, because the transaction will read a later time. */
    private static final Duration LANE_LOOK_AHEAD = Duration.ofMillis(250);

    /** The same for rates. With a longer time, a rate of several starts per second would always seem to allow a start. */
    private static final Duration RATE_LOOK_AHEAD = Duration.ofMillis(10);

    /**
     * @param locks the names whose locks, or whose keys, a claim needs; empty for the plain names
     * @param rank the highest priority of the queues. An overdue queue has the highest priority of the whole request
     * @param lowestRank the lowest such priority
     * @param lastTurn when this node last claimed under these locks
     * @param queues the queues, each with the due time of its first task
     */
    private record Part(Set<String> locks, int rank, int lowestRank, long lastTurn, Map<TaskQueue, Instant> queues) {}

    /**
     * The due queues that are worth a transaction.
     *
     * @param places about how many starts the limits allow in each queue; empty if the limits were not read
     */
    private record OpenQueues(Map<TaskQueue, Instant> dueTimes, Map<TaskQueue, Integer> places) {

        int placesOf(Part part) {
            return part.queues().keySet().stream()
                    .mapToInt(queue -> places.getOrDefault(queue, Integer.MAX_VALUE))
                    .max()
                    .orElseThrow();
        }
    }

    /** The rows that a transaction has claimed, and the parts that no busy lock has stopped. */
    private record Outcome(TaskRows rows, List<Part> served) {}

    private final TaskStoreConnections connections;
    private final CorruptRowQuarantine quarantine;
    private final CleanupWatch cleanup;
    private final Supplier<Instant> clock;
    private final ClaimPositions positions = new ClaimPositions(System::nanoTime);
    private final ControlLocks locks;
    private final LaneSignals signals = new LaneSignals();
    private final AtomicLong turns = new AtomicLong();
    private final Map<Set<String>, Long> lastTurns = new ConcurrentHashMap<>();

    /** The names for which the last transaction of this node has claimed nothing. Reads without locks may save the next one. */
    private final Set<String> blockedNames = ConcurrentHashMap.newKeySet();

    public ClaimDispatcher(
            TaskStoreConnections connections,
            CorruptRowQuarantine quarantine,
            CleanupWatch cleanup,
            Supplier<Instant> clock) {
        this.connections = connections;
        this.quarantine = quarantine;
        this.cleanup = cleanup;
        this.clock = clock;
        locks = new ControlLocks(connections);
    }

    public List<TaskRecord> claim(ClaimRequest request, Runnable retrySoon) {
        if (request.tasks().keySet().stream().noneMatch(request::isControlled)) {
            return claimPlain(request);
        }
        List<TaskRecord> claimed = new ArrayList<>();
        int lowestRank = Integer.MIN_VALUE;
        Instant now = clock.get();
        OpenQueues open = connections.runAutoCommit(session -> openQueues(session, request, now));
        List<Part> waiting = new ArrayList<>(divide(request, open.dueTimes()));
        while (!request.isFilledBy(claimed)
                && !waiting.isEmpty()
                && waiting.get(0).rank() >= lowestRank) {
            List<Part> parts = nextParts(waiting, open, request.atMost() - claimed.size());
            waiting.removeAll(parts);
            claimMore(request, parts, open, claimed, retrySoon);
            for (Part part : parts) {
                if (locks.isBrieflyBusy(part.locks())) {
                    retrySoon.run();
                    if (scope(request, parts) == Scope.NAMES_AND_KEYS) {
                        // A lower priority must not take the slots only because another node holds the name's lock.
                        lowestRank = part.rank();
                    }
                } else {
                    lastTurns.put(part.locks(), turns.incrementAndGet());
                }
            }
        }
        return claimed;
    }

    /** Records that tasks may have returned to their old places, so that the next claims do not start behind them. */
    public void onTasksReturned() {
        positions.rewind();
    }

    /** Returns the parts of the next transaction: the first part, and those of the same rank whose places still fit into the request. */
    private static List<Part> nextParts(List<Part> waiting, OpenQueues open, int wanted) {
        Part first = waiting.get(0);
        List<Part> parts = new ArrayList<>(List.of(first));
        int room = wanted - open.placesOf(first);
        for (Part part : waiting.subList(1, waiting.size())) {
            if (part.rank() == first.rank() && part.lowestRank() == first.lowestRank() && open.placesOf(part) <= room) {
                parts.add(part);
                room -= open.placesOf(part);
            }
        }
        return parts;
    }

    private List<TaskRecord> claimPlain(ClaimRequest request) {
        Instant now = clock.get();
        return positions
                .claim(
                        request,
                        now,
                        cleanup.isBlocked(),
                        starts -> quarantine.filter(new JdbcClaim(connections, request, now, starts).run()))
                .stream()
                .sorted(request.order())
                .toList();
    }

    /** Finds the open queues. A few reads without locks save a transaction for each name that must wait. */
    private OpenQueues openQueues(SqlSession session, ClaimRequest request, Instant now) throws SQLException {
        Map<TaskQueue, Instant> open = dueQueues(session, request);
        List<TaskLimit> limits = request.limitsOf(names(open));
        List<TaskQueue> blocked = open.keySet().stream()
                .filter(queue -> blockedNames.contains(queue.task()))
                .toList();
        Map<TaskQueue, Integer> places = new HashMap<>();
        if (limits.size() > 1 || !blocked.isEmpty()) {
            LimitUsage usage = new LimitUsage(limits, LaneTasks.running(session, limits), now.plus(RATE_LOOK_AHEAD));
            RateTable.load(
                    session,
                    usage,
                    open.keySet().stream().map(Lane.Id::withoutKey).toList());
            open.keySet().removeIf(queue -> usage.available(queue) == 0);
            open.keySet().forEach(queue -> places.put(queue, usage.available(queue)));
            List<TaskQueue> keyed = blocked.stream()
                    .filter(queue -> queue.keyed() && open.containsKey(queue))
                    .toList();
            LaneTable.withoutWork(session, keyed, usage, LANE_LOOK_AHEAD).forEach(open::remove);
        }
        return new OpenQueues(open, places);
    }

    private static Map<TaskQueue, Instant> dueQueues(SqlSession session, ClaimRequest request) throws SQLException {
        Map<TaskQueue, Instant> due = DueQueues.find(session, request);
        due.keySet().removeIf(queue -> queue.keyed() && waitsForTasksWithoutKey(request, queue, due));
        return due;
    }

    /** Tasks that were stored before their method had a key and an order are older than the tasks with a key. */
    private static boolean waitsForTasksWithoutKey(ClaimRequest request, TaskQueue queue, Map<TaskQueue, Instant> due) {
        return request.limits().stream()
                .filter(limit -> limit.ordered() && limit.tasks().contains(queue.task()))
                .anyMatch(limit -> due.keySet().stream()
                        .anyMatch(other -> !other.keyed() && limit.tasks().contains(other.task())));
    }

    /** Returns the parts in the order in which they are claimed. */
    private List<Part> divide(ClaimRequest request, Map<TaskQueue, Instant> due) {
        int highest = due.keySet().stream().mapToInt(TaskQueue::priority).max().orElse(0);
        List<Part> single = new ArrayList<>();
        due.forEach((queue, dueAt) -> {
            Set<String> names = request.isControlled(queue.task())
                    ? ControlLocks.connectedNames(queue.task(), request.limits())
                    : Set.of();
            int rank = request.isOverdue(dueAt) ? highest : queue.priority();
            long lastTurn = lastTurns.computeIfAbsent(names, first -> turns.incrementAndGet());
            single.add(new Part(names, rank, rank, lastTurn, new HashMap<>(Map.of(queue, dueAt))));
        });
        single.sort(Comparator.comparingInt(Part::rank).reversed().thenComparingLong(Part::lastTurn));
        Deque<Part> parts = new ArrayDeque<>();
        for (Part next : single) {
            if (!parts.isEmpty() && parts.getLast().locks().equals(next.locks())) {
                Part last = parts.removeLast();
                last.queues().putAll(next.queues());
                parts.add(new Part(last.locks(), last.rank(), next.rank(), last.lastTurn(), last.queues()));
            } else {
                parts.add(next);
            }
        }
        return List.copyOf(parts);
    }

    private static Set<String> names(Map<TaskQueue, Instant> queues) {
        return queues.keySet().stream().map(TaskQueue::task).collect(Collectors.toCollection(TreeSet::new));
    }

    private static Map<TaskQueue, Instant> queuesOf(List<Part> parts) {
        Map<TaskQueue, Instant> queues = new HashMap<>();
        parts.forEach(part -> queues.putAll(part.queues()));
        return queues;
    }

    /** Returns the request for the names of the parts, and for the names that share their limits. */
    private static ClaimRequest narrow(ClaimRequest request, List<Part> parts, int atMost) {
        Set<String> names = names(queuesOf(parts));
        request.limitsOf(names).forEach(limit -> names.addAll(limit.tasks()));
        return request.narrowedTo(names, atMost);
    }

    private void claimMore(
            ClaimRequest whole, List<Part> parts, OpenQueues open, List<TaskRecord> claimed, Runnable retrySoon) {
        ClaimRequest request = narrow(whole, parts, whole.atMost() - claimed.size());
        try {
            claimed.addAll(
                    parts.get(0).locks().isEmpty()
                            ? claimPlain(request)
                            : claimControlled(request, parts, open, retrySoon));
        } catch (TaskStoreException e) {
            if (claimed.isEmpty()) {
                throw e;
            }
            // The tasks of the earlier parts must start.
            // ClaimReconciler finds any task that the failed transaction has claimed.
            log.warn(
                    "A claim of the tasks {} failed, and is repeated with the next poll: {}",
                    request.tasks().keySet(),
                    e.getMessage());
        }
    }

    private List<TaskRecord> claimControlled(
            ClaimRequest request, List<Part> parts, OpenQueues open, Runnable retrySoon) {
        List<Set<String>> sets = parts.stream().map(Part::locks).toList();
        Optional<Outcome> outcome = locks.run(sets, scope(request, parts), request.limits(), transaction -> {
            List<Part> held = parts.stream()
                    .filter(part -> transaction.names().containsAll(part.locks()))
                    .toList();
            ClaimRequest narrowed = narrow(request, held, request.atMost());
            List<TaskQueue> queues = under(transaction.names(), open.dueTimes());
            TaskRows rows = needsLanes(narrowed, queues)
                    ? claimFromLanes(transaction, narrowed, held)
                    : claimFreePlaces(transaction.session(), narrowed, queues.get(0));
            boolean hasBusyKeys = !transaction.keys().busyLanes().isEmpty();
            if (hasBusyKeys && rows.tasks().isEmpty()) {
                return new Outcome(rows, List.of());
            } else if (hasBusyKeys && rows.tasks().size() < request.atMost()) {
                // The holder of a key may leave its tasks to others.
                retrySoon.run();
            }
            return new Outcome(rows, held);
        });
        List<Part> served = outcome.map(Outcome::served).orElse(List.of());
        parts.forEach(part -> locks.recordAttempt(part.locks(), served.contains(part)));
        parts.stream()
                .filter(part -> !locks.isBrieflyBusy(part.locks()))
                .forEach(part -> blockedNames.addAll(names(part.queues())));
        List<TaskRecord> claimed =
                outcome.map(Outcome::rows).map(quarantine::filter).orElse(List.of());
        claimed.forEach(task -> blockedNames.remove(task.task()));
        return claimed;
    }

    private static Scope scope(ClaimRequest request, List<Part> parts) {
        boolean onlyKeys = queuesOf(parts).keySet().stream().allMatch(TaskQueue::keyed)
                && narrow(request, parts, 1).limits().stream().noneMatch(ClaimDispatcher::spansKeys);
        return onlyKeys ? Scope.KEYS : Scope.NAMES_AND_KEYS;
    }

    private static boolean spansKeys(TaskLimit limit) {
        return !limit.perKey() && (limit.concurrency() > 0 || limit.rate() != null);
    }

    private static List<TaskQueue> under(Set<String> locks, Map<TaskQueue, Instant> queues) {
        return queues.keySet().stream()
                .filter(queue -> locks.contains(queue.task()))
                .toList();
    }

    private static boolean needsLanes(ClaimRequest request, List<TaskQueue> queues) {
        return queues.size() > 1
                || queues.get(0).keyed()
                || request.limits().isEmpty()
                || !request.limits().stream().allMatch(limit -> countsAllAlike(limit, request));
    }

    /**
     * Counts the running tasks first, and only then reads the time and the queues. A task ends without the locks, so an earlier read could
     * miss a task that was already waiting when the slot became free.
     */
    private TaskRows claimFromLanes(Transaction transaction, ClaimRequest request, List<Part> parts)
            throws SQLException {
        SqlSession session = transaction.session();
        List<Lane.Id> running = LaneTasks.running(session, request.limits());
        LaneTable lanes = new LaneTable(transaction);
        LimitUsage usage = new LimitUsage(request.limits(), running, lanes.now());
        Map<TaskQueue, Instant> queues = queuesOf(parts);
        if (!request.limits().isEmpty() && !names(queues).stream().allMatch(usage::isFull)) {
            queues.clear();
            queues.putAll(dueQueues(session, request));
            queues.keySet().removeIf(queue -> !queue.keyed() && transaction.scope() == Scope.KEYS);
            // The lower priorities come after other parts.
            int lowestRank = parts.get(0).lowestRank();
            queues.entrySet()
                    .removeIf(each -> each.getKey().priority() < lowestRank && !request.isOverdue(each.getValue()));
        }
        boolean needsTurns = queues.keySet().stream().anyMatch(TaskQueue::keyed)
                || parts.stream().anyMatch(part -> under(part.locks(), queues).size() > 1);
        return new ControlledClaim(connections, transaction, lanes, request, usage, queues, needsTurns).run(signals);
    }

    /** Returns whether each requested task takes the same kind of place in the limit, whatever its name and key. */
    private static boolean countsAllAlike(TaskLimit limit, ClaimRequest request) {
        return !limit.perKey()
                && !limit.ordered()
                && limit.tasks().containsAll(request.tasks().keySet());
    }

    /** Makes a plain claim for as many tasks as the limits allow. Reads in the same order as {@link #claimFromLanes}. */
    private TaskRows claimFreePlaces(SqlSession session, ClaimRequest request, TaskQueue queue) throws SQLException {
        List<Lane.Id> running = LaneTasks.running(session, request.limits());
        Instant now = session.query("SELECT {now} AS read_at", Map.of(), row -> SqlTimes.require(row, "read_at"))
                .get(0);
        LimitUsage usage = new LimitUsage(request.limits(), running, now);
        RateTable.load(session, usage, List.of(Lane.Id.withoutKey(queue)));
        int free = Math.min(request.atMost(), usage.available(queue));
        if (free == 0) {
            return new TaskRows(session, connections.encryptedColumns());
        }
        ClaimRequest allowed = request.narrowedTo(request.tasks().keySet(), free);
        TaskRows claimed = new JdbcClaim(connections, allowed, now, List.of()).run(session);
        claimed.tasks().sort(request.order());
        claimed.tasks().forEach(task -> usage.addStart(task.task(), Lane.NO_KEY, request.inAdvance()));
        RateTable.save(session, usage);
        return claimed;
    }
}
