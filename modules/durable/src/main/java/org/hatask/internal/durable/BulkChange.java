package org.hatask.internal.durable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.hatask.TaskState;
import org.hatask.spi.TaskQuery;
import org.hatask.spi.TaskRecord;
import org.hatask.spi.TaskStore;

/**
 * Applies one operator command to many tasks of the same name, the most recently submitted task first. The command is not atomic. If the
 * command fails, some tasks may already be changed, and the operator can repeat the command. Not thread-safe.
 */
final class BulkChange {

    /** The page size is small, because a task must be loaded with its arguments, result and checkpoint before a change. */
    private static final int PAGE_SIZE = 16;

    /** How many times the changes of one page are tried when other nodes change the same tasks concurrently. */
    private static final int MAX_TRIES = 5;

    private final TaskStore store;
    private final Function<TaskRecord, Optional<TaskRecord>> step;
    private final Function<List<TaskRecord>, List<Boolean>> write;
    private final Consumer<TaskRecord> onChanged;
    private boolean hasConflictsLeft;

    /**
     * @param step returns the changed task, or empty to skip the task
     * @param write works like {@link TaskStore#replace(List)}
     * @param onChanged receives each task whose change was stored
     */
    BulkChange(
            TaskStore store,
            Function<TaskRecord, Optional<TaskRecord>> step,
            Function<List<TaskRecord>, List<Boolean>> write,
            Consumer<TaskRecord> onChanged) {
        this.store = store;
        this.step = step;
        this.write = write;
        this.onChanged = onChanged;
    }

    /** Changes up to {@code atMost} tasks that have this name and one of these states. */
    TaskManager.BulkResult run(String task, Set<TaskState> states, int atMost) {
        int changedCount = 0;
        TaskQuery.Position pageEnd = null;
        while (changedCount < atMost) {
            int size = Math.min(PAGE_SIZE, atMost - changedCount);
            List<TaskRecord> page = store.list(new TaskQuery(task, states, pageEnd, size));
            changedCount += change(store.find(page.stream().map(TaskRecord::id).toList()), states);
            if (page.size() < size) {
                return new TaskManager.BulkResult(changedCount, hasConflictsLeft);
            }
            pageEnd = TaskQuery.Position.of(page.get(page.size() - 1));
        }
        return new TaskManager.BulkResult(
                changedCount,
                hasConflictsLeft
                        || !store.list(new TaskQuery(task, states, pageEnd, 1)).isEmpty());
    }

    private int change(List<TaskRecord> page, Set<TaskState> states) {
        int changedCount = 0;
        List<TaskRecord> remaining = page;
        for (int i = 0; i < MAX_TRIES && !remaining.isEmpty(); i++) {
            List<TaskRecord> changed = remaining.stream()
                    .filter(task -> states.contains(task.state()))
                    .map(step)
                    .flatMap(Optional::stream)
                    .toList();
            List<String> conflicts = changed.isEmpty() ? List.of() : replace(changed);
            changedCount += changed.size() - conflicts.size();
            remaining = conflicts.isEmpty() ? List.of() : store.find(conflicts);
        }
        hasConflictsLeft |= !remaining.isEmpty();
        return changedCount;
    }

    /** Stores the changes, and returns the ids of the tasks that were not stored because of a version conflict. */
    private List<String> replace(List<TaskRecord> changed) {
        List<Boolean> replaced = write.apply(changed);
        List<String> conflicts = new ArrayList<>();
        for (int i = 0; i < changed.size(); i++) {
            if (replaced.get(i)) {
                onChanged.accept(changed.get(i));
            } else {
                conflicts.add(changed.get(i).id());
            }
        }
        return conflicts;
    }
}
