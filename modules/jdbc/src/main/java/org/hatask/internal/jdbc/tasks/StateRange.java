package org.hatask.internal.jdbc.tasks;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.jspecify.annotations.Nullable;

/**
 * Describes one range of the index that lists and counts tasks: the rows of one task name that have the same value in
 * the generated column {@code state_group}. That value, the <em>group</em>, is usually the task's state.
 * RUNNING tasks have the group HELD. Rows with an invalid state have the group UNKNOWN.
 *
 * @param inHistory whether the range is in the history table
 * @param group the value of {@code state_group}
 * @param state the state of all rows in the range; null if the states differ
 * @param filter a further SQL condition, or null. Only for the group HELD, which is small, because each node claims
 *     only a limited number of tasks
 */
record StateRange(
        boolean inHistory,
        String group,
        @Nullable TaskState state,
        @Nullable String filter) {

    private static final String HELD = "HELD";

    /** The ranges that contain the quarantined rows. */
    static final List<StateRange> UNKNOWN_RANGES =
            List.of(new StateRange(false, "UNKNOWN", null, null), new StateRange(true, "UNKNOWN", null, null));

    /** The ranges that are counted: all tasks, including corrupt ones. */
    static final List<StateRange> COUNTED_RANGES = Stream.of(
                    of(Set.of()).stream().filter(range -> !range.group.equals(HELD)),
                    Stream.of(new StateRange(false, HELD, null, null)),
                    UNKNOWN_RANGES.stream())
            .flatMap(ranges -> ranges)
            .toList();

    /** Returns the SQL for the state of a row. A constant lets the database count in the index alone. */
    String countedState() {
        return state != null ? "'" + state + "'" : "state";
    }

    /** Returns a query for the newest rows of this range, with the parameters {@code task} and {@code atMost}. */
    String newest(String columns, String condition) {
        return newest(columns, "state", "task = :task AND state_group", "task, state_group", condition);
    }

    /** Works like {@link #newest(String, String)}, for the rows with the hash of a task key in the parameter {@code key}. */
    String newestOfKey(String columns, String condition) {
        String prefix = "key_hash = :key AND task = :task"
                + " AND {postgresql submitted_at >= 0 AND COALESCE(state_group, '')}{mysql state_group}{h2 state_group}";
        return newest(columns, "by_key", prefix, "key_hash, task, state_group", condition);
    }

    private String newest(String columns, String index, String prefix, String prefixColumns, String condition) {
        return """
                {first :atMost SELECT %s FROM %s
                 WHERE cluster = {cluster} AND %s = '%s' %s %s
                 ORDER BY {h2 cluster, %s,} submitted_at DESC, id DESC}
                """.formatted(
                        columns,
                        (inHistory ? "{history} {index history_" : "{tasks} {index ") + index + "}",
                        prefix,
                        group,
                        filter == null ? "" : "AND {filter " + filter + "}",
                        condition,
                        prefixColumns);
    }

    /** Combines one query for each range. */
    static String unionAll(List<StateRange> ranges, Function<StateRange, String> query) {
        return ranges.stream().map(query).collect(Collectors.joining(") UNION ALL (", "(", ")"));
    }

    /** Returns the ranges of the tasks in these states, or in any valid state if the set is empty. */
    static List<StateRange> of(Set<TaskState> states) {
        List<StateRange> ranges = new ArrayList<>();
        for (TaskState state : TaskState.values()) {
            if (!states.isEmpty() && !states.contains(state)) {
                continue;
            }
            ranges.add(
                    state == TaskState.RUNNING
                            ? new StateRange(false, HELD, state, "state = '" + state + "'")
                            : new StateRange(false, state.name(), state, null));
            if (state.isFinal()) {
                ranges.add(new StateRange(true, state.name(), state, null));
            }
        }
        return ranges;
    }
}
