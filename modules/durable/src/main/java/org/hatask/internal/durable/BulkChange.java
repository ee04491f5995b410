package org.hatask.internal.durable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.jspecify.annotations.Nullable;

/**
 * Executes one step of an operator command for all tasks that a filter matches. The caller repeats the step from the returned position,
 * on any node, so no node keeps a state of the command. A step is not atomic, and may be repeated after a failure. ADR 0032 explains the
 * design. Not thread-safe.
 */
public final class BulkChange {

    /** The maximum number of tasks in one step. */
    static final int MAX_TASKS = 1000;

    /** A step ends after this time, because one change may need several transactions. */
    static final Duration MAX_TIME = Duration.ofSeconds(2);

    /** Few tasks are changed together, because a task must be loaded with its arguments, result and checkpoint before a change. */
    private static final int WRITE_SIZE = 16;

    /** How many times a change is tried when other nodes change the same task concurrently. */
    private static final int MAX_TRIES = 5;

    /** An operator command for many tasks. */
    public enum Action {
        RETRY,
        CANCEL,
        DISMISS
    }

    /**
     * The result of one step.
     *
     * @param conflicts the number of tasks that were left out, because other nodes changed them at every try
     * @param next where the next step continues; null if the command is complete
     */
    public record Result(int changed, int conflicts, TaskQuery.@Nullable Position next) {}

    private final TaskStore store;
    private final Predicate<TaskRecord> wanted;
    private final UnaryOperator<TaskRecord> step;
    private final Function<List<TaskRecord>, List<Boolean>> write;
    private final Consumer<TaskRecord> onChanged;
    private int changedCount;
    private int conflictCount;

    /**
     * @param wanted checks the current record of a task immediately before the change
     * @param write works like {@link TaskStore#replace(List)}
     * @param onChanged receives each task whose change was stored
     */
    BulkChange(
            TaskStore store,
            Predicate<TaskRecord> wanted,
            UnaryOperator<TaskRecord> step,
            Function<List<TaskRecord>, List<Boolean>> write,
            Consumer<TaskRecord> onChanged) {
        this.store = store;
        this.wanted = wanted;
        this.step = step;
        this.write = write;
        this.onChanged = onChanged;
    }

    Result run(TaskPage page, LongSupplier nanoTime) {
        long deadlineNanos = nanoTime.getAsLong() + MAX_TIME.toNanos();
        List<TaskRecord> tasks = page.tasks().stream().filter(wanted).toList();
        for (int from = 0; from < tasks.size(); from += WRITE_SIZE) {
            if (from > 0 && nanoTime.getAsLong() - deadlineNanos >= 0) {
                return new Result(changedCount, conflictCount, TaskQuery.Position.of(tasks.get(from - 1)));
            }
            List<String> ids = tasks.subList(from, Math.min(tasks.size(), from + WRITE_SIZE)).stream()
                    .map(TaskRecord::id)
                    .toList();
            for (int i = 0; i < MAX_TRIES && !ids.isEmpty(); i++) {
                ids = change(ids);
            }
            conflictCount += ids.size();
        }
        return new Result(changedCount, conflictCount, page.next());
    }

    /** Changes the tasks that still match, and returns the ids of those that were not stored because of a version conflict. */
    private List<String> change(List<String> ids) {
        List<TaskRecord> changed =
                store.find(ids).stream().filter(wanted).map(step).toList();
        List<Boolean> replaced = changed.isEmpty() ? List.of() : write.apply(changed);
        List<String> conflicts = new ArrayList<>();
        for (int i = 0; i < changed.size(); i++) {
            if (replaced.get(i)) {
                changedCount++;
                onChanged.accept(changed.get(i));
            } else {
                conflicts.add(changed.get(i).id());
            }
        }
        return conflicts;
    }
}
