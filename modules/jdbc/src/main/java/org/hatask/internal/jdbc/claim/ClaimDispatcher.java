package org.hatask.internal.jdbc.claim;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
import org.hatask.internal.jdbc.rows.TaskRows;
import org.hatask.internal.jdbc.statements.CleanupWatch;
import org.hatask.internal.jdbc.statements.CorruptRowQuarantine;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Divides a request into parts, and makes the suitable kind of claim for each part. Thread-safe. */
public final class ClaimDispatcher {

    private static final Logger log = LoggerFactory.getLogger(ClaimDispatcher.class);

    /** A read without locks looks this far ahead, because it only estimates the time that the transaction will read. */
    private static final Duration LOOK_AHEAD = Duration.ofMillis(250);

    /**
     * @param locks empty for the plain names
     * @param rank the highest priority of the queues. An overdue queue has the highest priority of the whole request
     * @param lowestRank the lowest such priority
     * @param lastTurn when this node last claimed under these locks
     * @param queues the queues, each with the due time of its first task
     */
    private record Part(Set<String> locks, int rank, int lowestRank, long lastTurn, Map<TaskQueue, Instant> queues) {}

    private final TaskStoreConnections connections;
    private final CorruptRowQuarantine quarantine;
    private final CleanupWatch cleanup;
    private final Supplier<Instant> clock;
    private final ClaimPositions positions = new ClaimPositions(System::nanoTime);
    private final ControlLocks locks;
    private final LaneSignals signals = new LaneSignals();
    private final AtomicLong turns = new AtomicLong();
    private final Map<Set<String>, Long> lastTurns = new ConcurrentHashMap<>();

    /** The names for which the last transaction of this node has claimed nothing. Only these pay for the reads that may save the next one. */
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
        Instant soon = clock.get().plus(LOOK_AHEAD);
        List<Part> parts = divide(request, connections.runAutoCommit(session -> openQueues(session, request, soon)));
        for (Part part : parts) {
            if (claimed.size() == request.atMost() || part.rank() < lowestRank) {
                break;
            }
            List<TaskQueue> competing = parts.stream()
                    .filter(other -> other.locks().equals(part.locks()))
                    .flatMap(other -> other.queues().keySet().stream())
                    .toList();
            claimMore(request, part, competing, claimed);
            if (locks.isBrieflyBusy(part.locks())) {
                // A lower priority must not take the slots only because another node claims at the same moment.
                lowestRank = part.rank();
                retrySoon.run();
            } else {
                lastTurns.put(part.locks(), turns.incrementAndGet());
            }
        }
        return claimed;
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

    /** Returns the due queues that are worth a transaction. A few reads without locks save a transaction for each name that must wait. */
    private Map<TaskQueue, Instant> openQueues(SqlSession session, ClaimRequest request, Instant soon)
            throws SQLException {
        Map<TaskQueue, Instant> open = dueQueues(session, request);
        List<TaskLimit> limits = request.limitsOf(names(open));
        List<TaskQueue> blocked = open.keySet().stream()
                .filter(queue -> blockedNames.contains(queue.task()))
                .toList();
        if (limits.size() > 1 || !blocked.isEmpty()) {
            LimitUsage usage = new LimitUsage(limits, LaneTasks.running(session, limits), soon);
            RateTable.load(
                    session, usage, blocked.stream().map(Lane.Id::withoutKey).toList());
            open.keySet().removeIf(queue -> usage.isFull(queue.task()));
            blocked.stream().filter(queue -> usage.available(queue) == 0).forEach(open::remove);
            List<TaskQueue> keyed = blocked.stream()
                    .filter(queue -> queue.keyed() && open.containsKey(queue))
                    .toList();
            LaneTable.withoutWork(session, keyed, usage, soon).forEach(open::remove);
        }
        return open;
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
            Set<String> names = request.isControlled(queue.task()) ? locksOf(queue.task(), request.limits()) : Set.of();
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

    /**
     * Returns the task's name, and the names of all limits and tasks that are connected with the task. The locks of the limits alone would
     * not exclude a node of another version, which may claim the same tasks under other limits.
     */
    private static Set<String> locksOf(String task, List<TaskLimit> limits) {
        Set<String> names = new TreeSet<>(Set.of(task));
        int before = 0;
        while (names.size() > before) {
            before = names.size();
            for (TaskLimit limit : limits) {
                if (!Collections.disjoint(names, limit.tasks())) {
                    names.add(limit.name());
                    names.addAll(limit.tasks());
                }
            }
        }
        return names;
    }

    private static Set<String> names(Map<TaskQueue, Instant> queues) {
        return queues.keySet().stream().map(TaskQueue::task).collect(Collectors.toCollection(TreeSet::new));
    }

    private void claimMore(ClaimRequest whole, Part part, List<TaskQueue> competing, List<TaskRecord> claimed) {
        Set<String> names = names(part.queues());
        whole.limitsOf(names).forEach(limit -> names.addAll(limit.tasks()));
        ClaimRequest request = whole.narrowedTo(names, whole.atMost() - claimed.size());
        try {
            claimed.addAll(part.locks().isEmpty() ? claimPlain(request) : claimControlled(request, part, competing));
        } catch (TaskStoreException e) {
            if (claimed.isEmpty()) {
                throw e;
            }
            // The tasks of the earlier parts must start.
            // ClaimReconciler finds any task that the failed part has claimed.
            log.warn(
                    "A claim of the tasks {} failed, and is repeated with the next poll: {}",
                    request.tasks().keySet(),
                    e.getMessage());
        }
    }

    private List<TaskRecord> claimControlled(ClaimRequest request, Part part, List<TaskQueue> competing) {
        boolean needsLanes = competing.size() > 1
                || competing.get(0).keyed()
                || request.limits().isEmpty()
                || !request.limits().stream().allMatch(limit -> countsAllAlike(limit, request));
        List<TaskRecord> claimed = locks.run(
                        part.locks(),
                        session -> needsLanes
                                ? claimFromLanes(session, request, part)
                                : claimFreePlaces(session, request, competing.get(0)))
                .map(quarantine::filter)
                .orElse(List.of());
        if (!locks.isBrieflyBusy(part.locks())) {
            blockedNames.addAll(names(part.queues()));
        }
        claimed.forEach(task -> blockedNames.remove(task.task()));
        return claimed;
    }

    /**
     * Counts the running tasks first, and only then reads the time and the queues. A task ends without the locks, so an earlier read could
     * miss a task that was already waiting when the slot became free.
     */
    private TaskRows claimFromLanes(SqlSession session, ClaimRequest request, Part part) throws SQLException {
        List<Lane.Id> running = LaneTasks.running(session, request.limits());
        LaneTable lanes = LaneTable.atCurrentTime(session, part.locks());
        LimitUsage usage = new LimitUsage(request.limits(), running, lanes.now());
        Map<TaskQueue, Instant> queues = part.queues();
        if (!request.limits().isEmpty() && !names(queues).stream().allMatch(usage::isFull)) {
            queues = dueQueues(session, request);
            // The lower priorities come after other parts.
            queues.entrySet()
                    .removeIf(each ->
                            each.getKey().priority() < part.lowestRank() && !request.isOverdue(each.getValue()));
        }
        return new ControlledClaim(connections, lanes, request, usage, queues).run(signals);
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
        claimed.tasks().forEach(task -> usage.addStart(task.task(), Lane.NO_KEY));
        RateTable.save(session, usage);
        return claimed;
    }
}
