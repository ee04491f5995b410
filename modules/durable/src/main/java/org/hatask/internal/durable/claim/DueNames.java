package org.hatask.internal.durable.claim;

import java.util.Comparator;
import java.util.HashSet;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;

/**
 * Chooses the names for the next claim of the {@link ManualClaimLoop}, because a claim reads the queues of each name that it requests. The
 * instance remembers the first due task of each name, and reads that task again only after a change. This suffices in a test, where the
 * clock stands still and no other node claims. The thread of the test owns the instance.
 */
final class DueNames {

    /** A task that snoozes without a delay is due as early as a new task. Its number of claims lets the other names go first. */
    private static final Comparator<TaskRecord> ORDER = Comparator.comparingInt(
                    (TaskRecord task) -> task.flow().priority())
            .reversed()
            .thenComparing(TaskRecord::dueAt)
            .thenComparingLong(TaskRecord::claimNo)
            .thenComparing(TaskRecord::id);

    private final TaskStore store;
    private final TaskPoller poller;

    /** The first due task of each name without a key or a limit. */
    private final Queue<TaskRecord> firstTasks = new PriorityQueue<>(ORDER);

    /** The due names with a key or a limit. Each claim requests all of them, because only the store can decide which task may start. */
    private final Set<String> controlled = new HashSet<>();

    private final Set<String> changed = new HashSet<>();

    DueNames(TaskStore store, TaskPoller poller) {
        this.store = store;
        this.poller = poller;
    }

    /** Returns all names that have a due task, and replaces the remembered names with them. */
    Set<String> readAll() {
        Set<String> names = store.dueNames();
        firstTasks.clear();
        controlled.clear();
        changed.clear();
        changed.addAll(names);
        return names;
    }

    /** Records that the name may have another first task. */
    void onChanged(String name) {
        changed.add(name);
    }

    /** Returns the names of which one has the next task. */
    Set<String> next() {
        firstTasks.removeIf(task -> changed.contains(task.task()));
        controlled.removeAll(changed);
        if (changed.size() == 1 && firstTasks.isEmpty() && controlled.isEmpty()) {
            return Set.copyOf(changed); // A single name needs no order.
        }
        ClaimRequest request = poller.requestForOne(changed);
        changed.clear();
        for (String name : request.tasks().keySet()) {
            store.firstDue(name).ifPresent(task -> remember(task, request));
        }
        Set<String> names = new HashSet<>(controlled);
        TaskRecord first = firstTasks.peek();
        if (first != null) {
            names.add(first.task());
        }
        return names;
    }

    private void remember(TaskRecord task, ClaimRequest request) {
        if (request.isControlled(task.task())) {
            controlled.add(task.task());
        } else {
            firstTasks.add(task);
        }
    }
}
