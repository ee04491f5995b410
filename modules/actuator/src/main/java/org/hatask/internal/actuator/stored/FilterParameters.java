package org.hatask.internal.actuator.stored;

import static org.hatask.internal.actuator.stored.StoreRequests.invalid;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.internal.durable.admin.BulkChange;
import org.hatask.internal.durable.admin.TaskFilter;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.model.TaskQuery;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of a request that selects durable tasks, as the client sent them. {@link TaskFilter} describes the components.
 *
 * @param failedBefore the exclusive end of the period that starts at {@code failedFrom}. No command has such a period
 */
public record FilterParameters(
        @Nullable String task,
        @Nullable String state,
        @Nullable String key,
        @Nullable String error,
        @Nullable String unresolved,
        @Nullable String asOf,
        @Nullable String failedFrom,
        @Nullable String failedBefore,
        @Nullable String after) {

    static final Set<TaskState> FAILED = EnumSet.of(TaskState.FAILED, TaskState.PARKED);
    static final Set<TaskState> WITH_ERROR = EnumSet.of(TaskState.FAILED, TaskState.PARKED, TaskState.RETRY_WAIT);

    private static final Set<TaskState> WAITING = EnumSet.of(TaskState.PENDING, TaskState.RETRY_WAIT);
    private static final Set<TaskState> UNRESOLVED =
            EnumSet.complementOf(EnumSet.of(TaskState.SUCCEEDED, TaskState.CANCELLED));
    private static final EnumSet<TaskState> FINISHED =
            EnumSet.of(TaskState.SUCCEEDED, TaskState.CANCELLED, TaskState.FAILED);
    private static final Set<TaskState> UNFINISHED = EnumSet.complementOf(FINISHED);

    /** Each node only estimates the clock of the store, and a time such as {@code asOf} may come from another node. */
    static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(5);

    boolean isEmpty() {
        return task == null && !hasMoreThanTask();
    }

    boolean hasMoreThanTask() {
        return Stream.of(state, key, error, unresolved, asOf, failedFrom, failedBefore, after)
                .anyMatch(Objects::nonNull);
    }

    /** Returns where the page starts. A list is descending, so its first page starts at the end of the period. */
    TaskQuery.@Nullable Position position() {
        TaskQuery.Position position = StoreRequests.position(after);
        return position == null && failedBefore != null
                ? new TaskQuery.Position(parseTime("failedBefore", failedBefore), "")
                : position;
    }

    /** Returns the filter. The arguments apply where the request has no value. */
    TaskFilter toFilter(Set<TaskState> defaultStates, @Nullable Instant defaultAsOf, boolean defaultUnresolved) {
        // An empty value is a mistake of the client, and must not select all tasks.
        if ((task != null && task.isBlank()) || (error != null && error.isBlank())) {
            throw invalid("'task' and 'error' must not be empty. Leave a parameter out to select all tasks.");
        }
        if (key != null && (key.isEmpty() || key.length() > TaskQuery.MAX_KEY)) {
            throw invalid("'key' must have 1 to " + TaskQuery.MAX_KEY + " characters.");
        }
        if (unresolved != null && !unresolved.equals("true") && !unresolved.equals("false")) {
            throw invalid("'unresolved' must be true or false.");
        }
        Set<TaskState> states = StoreRequests.states(TaskState.class, state);
        return new TaskFilter(
                task == null ? null : task.strip(),
                states.isEmpty() ? defaultStates : states,
                key == null ? null : TaskQuery.Key.anyKey(key),
                error,
                unresolved == null ? defaultUnresolved : unresolved.equals("true"),
                asOf == null ? defaultAsOf : parseTime("asOf", asOf),
                startOfPeriod());
    }

    /** Returns null if the request has no period. */
    private @Nullable Instant startOfPeriod() {
        if (failedFrom == null) {
            return failedBefore == null ? null : Instant.EPOCH;
        }
        Instant start = parseTime("failedFrom", failedFrom);
        if (failedBefore != null && parseTime("failedBefore", failedBefore).isBefore(start)) {
            throw invalid("'failedBefore' must not be earlier than 'failedFrom'.");
        }
        return start;
    }

    private static Instant parseTime(String name, String text) {
        try {
            return StoredTimes.normalize(Instant.parse(text));
        } catch (DateTimeException | IllegalArgumentException e) {
            throw invalid("'" + name + "' must be a time between 1970 and 9999, such as 2026-03-01T02:00:00Z.");
        }
    }

    /** Returns the filter of a command for many tasks. The count and the command use this method, so they select the same tasks. */
    TaskFilter toFilter(BulkChange.Action action, Instant now) {
        String verb = StoreRequests.verb(action.name());
        if (startOfPeriod() != null) {
            throw invalid("'failedFrom' and 'failedBefore' only list tasks, and select none for a command.");
        }
        if (state != null && state.isBlank()) {
            throw invalid("'state' must not be empty. Name at least one state, or leave the parameter out.");
        }
        if (task == null && key == null && error == null && state == null) {
            throw invalid("Specify either 'id', to " + verb
                    + " one task, or at least one of 'task', 'state', 'key' and 'error', to " + verb
                    + " all matching tasks.");
        }
        if (position() != null && asOf == null) {
            throw invalid("'after' needs 'asOf'. Send both values of the previous response.");
        }
        // Cancelling a FAILED task resolves its failure and releases its key, so the operator must name that state.
        Set<TaskState> defaults = switch (action) {
            // The application has chosen the delay of a PENDING task, so the operator must name that state too.
            case RUN -> EnumSet.of(TaskState.RETRY_WAIT);
            case CANCEL -> UNFINISHED;
            case RETRY, DISMISS -> FAILED;
            // A deletion also selects the unfinished tasks, so that its response counts them as left out.
            case DELETE -> EnumSet.allOf(TaskState.class);
        };
        // The work of a resolved failure may have been done in another way.
        TaskFilter filter = toFilter(defaults, now, action == BulkChange.Action.RETRY);
        Set<TaskState> allowed = switch (action) {
            case RUN -> WAITING;
            case RETRY, DELETE -> defaults;
            case CANCEL, DISMISS -> UNRESOLVED;
        };
        if (!allowed.containsAll(filter.states())) {
            throw invalid("'state' must be one or more of " + allowed + " to " + verb + ".");
        }
        if (Objects.requireNonNull(filter.asOf()).isAfter(now.plus(CLOCK_TOLERANCE))) {
            throw invalid("'asOf' must not be in the future. The time of the task store is " + now + ".");
        }
        return filter;
    }
}
