package org.hatask.internal.durable;

import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.dispatch.RoleRouter;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskRegistry;

/**
 * Takes tasks that are due: as many as this node has places for, and in advance as many as ended here while it took the last ones, so
 * that it does not stand still where tasks take less time than to take them. One thread takes; what it found out, others may read and
 * correct.
 */
final class TaskPoller {

    /** How many times the poll interval a task is left to others after an attempt here. */
    private static final int LEFT_TO_OTHERS = 4;

    private static final int MAX_AT_ONCE = 100;

    /** For each that runs, how many may be taken in advance. */
    private static final int MAX_IN_ADVANCE = 3;

    private final TaskStore store;
    private final WorkerLease lease;
    private final ClaimedTasks hand;
    private final AttemptRunner runner;
    private final TaskManager.Parts parts;
    private final TaskRegistry registry;
    private final WorkerSettings settings;
    private final LongSupplier nanoTime;

    /** By task. */
    private volatile Map<String, Integer> inAdvance = Map.of();

    private volatile boolean leavesSome = true;

    TaskPoller(
            TaskStore store,
            WorkerLease lease,
            ClaimedTasks hand,
            AttemptRunner runner,
            TaskManager.Parts parts,
            TaskRegistry registry,
            WorkerSettings settings,
            LongSupplier nanoTime) {
        this.store = store;
        this.lease = lease;
        this.hand = hand;
        this.runner = runner;
        this.parts = parts;
        this.registry = registry;
        this.settings = settings;
        this.nanoTime = nanoTime;
    }

    /** Takes what is due; whether there may be more. */
    boolean claimDue() {
        String worker = lease.worker();
        if (worker == null) {
            return false;
        }
        leavesSome = true; // Until it is known, so that whoever makes room in this moment says so.
        hand.freed();
        Map<String, ClaimRequest.Claimable> executable =
                executable(parts.cluster().view());
        // What comes is a mixture: no more than each task has room for, and before that more of those that have the
        // most.
        boolean more = take(worker, executable, true) | take(worker, executable, false);
        Map<String, Integer> pace = hand.freed();
        pace.replaceAll((task, ended) -> Math.min(ended, MAX_IN_ADVANCE * settings.concurrency()));
        inAdvance = more ? pace : Map.of();
        return more;
    }

    private boolean take(String worker, Map<String, ClaimRequest.Claimable> executable, boolean onlyWithMostRoom) {
        Map<String, Integer> places = hand.places(executable.keySet());
        Map<String, Integer> room = new HashMap<>(places);
        inAdvance.forEach((task, more) -> room.computeIfPresent(task, (same, free) -> free + more));
        room.values().removeIf(free -> free <= 0);
        if (room.isEmpty()) {
            return false;
        }
        int least = Collections.min(room.values());
        int most = Collections.max(room.values());
        if (onlyWithMostRoom && least == most) {
            return false;
        }
        room.values().removeIf(free -> onlyWithMostRoom && free < most);
        int atMost = Math.min(onlyWithMostRoom ? most : least, Math.min(MAX_AT_ONCE, hand.roomForEnds()));
        if (atMost <= 0) {
            return false;
        }
        Map<String, ClaimRequest.Claimable> wanted = new HashMap<>(executable);
        wanted.keySet().retainAll(room.keySet());
        boolean someWait = wanted.keySet().stream().anyMatch(task -> places.getOrDefault(task, 0) < atMost);
        Duration leaveToOthers = settings.pollInterval().multipliedBy(LEFT_TO_OTHERS);
        Lease holder = new Lease(worker, parts.cluster().view().self().id());
        List<TaskRecord> taken =
                store.claim(new ClaimRequest(holder, underAllNames(wanted), leaveToOthers, atMost, someWait));
        taken.forEach(record -> take(worker, record));
        leavesSome = taken.size() == atMost || wanted.size() < executable.size();
        return taken.size() == atMost;
    }

    /** Adds the former names of the tasks. A renamed task is paused if any of its names is. */
    private Map<String, ClaimRequest.Claimable> underAllNames(Map<String, ClaimRequest.Claimable> wanted) {
        if (wanted.keySet().stream().allMatch(task -> registry.names(task).size() == 1)) {
            return wanted;
        }
        Set<String> paused = store.paused();
        Map<String, ClaimRequest.Claimable> all = new HashMap<>();
        wanted.forEach((task, claimable) -> {
            List<String> names = registry.names(task);
            if (Collections.disjoint(names, paused)) {
                names.forEach(name -> all.put(name, claimable));
            }
        });
        return all;
    }

    /** Takes a task in hand that the store has given to this worker. */
    void take(String worker, TaskRecord record) {
        TaskDefinition task = registry.find(record.task()).orElseThrow();
        ClaimedTask held = new ClaimedTask(worker, task, record, nanoTime.getAsLong());
        if (hand.take(held)) {
            runner.startMore();
        } else {
            runner.giveBack(held);
        }
    }

    /** Whether more may be due than it had room for. */
    boolean leavesSome() {
        return leavesSome;
    }

    /** Some that were taken in advance did not begin soon. */
    void tookTooMany() {
        inAdvance = Map.of();
        leavesSome = true;
    }

    /** The tasks that this node may execute now. */
    private Map<String, ClaimRequest.Claimable> executable(ClusterView view) {
        Map<String, ClaimRequest.Claimable> executable = new HashMap<>();
        for (TaskDefinition task : registry.all()) {
            if (task.isRecorded() && hasRole(view, task) && runner.admits(task)) {
                executable.put(
                        task.name(),
                        new ClaimRequest.Claimable(
                                task.signature(), runner.epoch(task), others(view, task), task.onNodeLoss()));
            }
        }
        return executable;
    }

    private boolean hasRole(ClusterView view, TaskDefinition task) {
        boolean master = parts.mastership().isHeld();
        return switch (task.role()) {
            case MASTER -> runner.epoch(task) != 0;
            case WORKER -> !master && !view.isMaster(view.self());
            case ANY -> true;
        };
    }

    private static Set<String> others(ClusterView view, TaskDefinition task) {
        Node self = view.self();
        return view.members().stream()
                .filter(node -> !node.isSameProcessAs(self)
                        && node.takesTasks()
                        && RoleRouter.hasRole(view, node, task.role(), AttemptRunner.partition(task))
                        && node.lacks(task.nameOn(node), task.signature()).isEmpty())
                .map(Node::id)
                .collect(Collectors.toSet());
    }
}
