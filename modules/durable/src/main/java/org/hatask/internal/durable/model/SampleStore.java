package org.hatask.internal.durable.model;

import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.hatask.internal.text.OneLine;

/**
 * Reads a bounded part of the waiting tasks and of the schedules, in the database of the {@link TaskStore} and with its exceptions.
 * Changes no task. Thread-safe.
 */
public interface SampleStore {

    /** The kinds of stored work that have arguments. */
    enum Kind {
        TASK,
        SCHEDULE
    }

    /**
     * Refers to a stored task or schedule.
     *
     * @param task the name of the task
     */
    record Item(String task, Kind kind, String id) {

        /** Returns a phrase for operators. */
        @Override
        public String toString() {
            return OneLine.of(
                    kind == Kind.TASK ? "waiting task " + task + " " + id : "schedule " + task + " '" + id + "'");
        }
    }

    /**
     * Chooses some waiting tasks and some schedules of each name, even if they are paused or not due. The tasks are the oldest ones, the
     * newest ones and those that are due last. No index orders schedules by age, so the schedules are those with the lowest
     * and the highest ids. The more names there are, the fewer items each name gets.
     */
    List<Item> choose(Predicate<String> names);

    /**
     * Reads a few items, in their order. A schedule is returned as the task of its next run. Leaves out a task that neither waits nor
     * runs, a schedule that has ended, and a row that is corrupt or needs another encryption key.
     */
    Map<Item, TaskRecord> read(List<Item> items);
}
