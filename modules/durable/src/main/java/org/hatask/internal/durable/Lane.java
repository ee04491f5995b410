package org.hatask.internal.durable;

import java.time.Instant;
import java.util.Objects;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskRecord;
import org.jspecify.annotations.Nullable;

/**
 * Represents the waiting tasks of one key in one {@link TaskQueue}. A claim reads lanes instead of tasks, so that the number of tasks
 * behind a key costs nothing. A lane is <em>due</em> once its turn has come, and <em>sleeps</em> until then. A lane is only a hint: a
 * lane that is due too early costs a read, and never lets a task start too early. ADR 0028 explains the design.
 *
 * @param turn the time from which a claim visits the lane, in microseconds since 1970. The last three digits only order the lanes that
 *     were served in the same millisecond
 * @param dueAt the due time of the next task when the lane was last written, in milliseconds since 1970
 * @param limits the {@linkplain LimitUsage#fingerprint fingerprint} of the limits because of which the lane sleeps, or 0
 */
public record Lane(Id id, long turn, long dueAt, long limits) {

    /** The key of all tasks that have no key. */
    public static final String NO_KEY = "";

    /** The turn of a lane that sleeps until another task of its key changes. */
    static final long NEVER = Long.MAX_VALUE;

    /**
     * Identifies a lane.
     *
     * @param key the {@linkplain #keyOf hash of the key}
     * @param queue the {@linkplain TaskQueue#id id of the queue}
     */
    public record Id(String key, String queue) {

        public static Id of(TaskRecord task) {
            return new Id(keyOf(task.flow()), TaskQueue.of(task).id());
        }
    }

    /** Returns the {@link KeyHash} of the key, or {@link #NO_KEY}. */
    public static String keyOf(TaskFlow flow) {
        return Objects.requireNonNullElse(KeyHash.of(flow), NO_KEY);
    }

    public static boolean hasKey(TaskFlow flow) {
        return flow.key() != null || flow.ordered();
    }

    /** Returns whether the task belongs to the lane of a key. */
    public static boolean contains(TaskRecord task) {
        return hasKey(task.flow()) && Transitions.isWaiting(task);
    }

    /**
     * Returns whether the lanes of the task's key must wake when this record is written. A success needs no wake-up, because the lanes
     * of a key do not sleep for a running task.
     */
    public static boolean isWokenBy(TaskRecord task) {
        return hasKey(task.flow()) && task.state() != TaskState.RUNNING && task.state() != TaskState.SUCCEEDED;
    }

    /** Converts milliseconds to a turn. Tolerates any stored value. */
    static long turnAt(long millis) {
        return Math.max(0, Math.min(millis, NEVER / 1000)) * 1000;
    }

    /** Returns the highest turn that is due at this time. */
    public static long lastDueTurn(Instant now) {
        return turnAt(now.toEpochMilli()) + 999;
    }

    /** Returns the lane after it has received a task with this due time. {@code stored} is null if the lane is new. */
    public static Lane withTask(Id id, @Nullable Lane stored, long dueAt, Instant now) {
        if (stored == null) {
            return new Lane(id, turnAt(dueAt), dueAt, 0);
        }
        Lane lane = stored.woken(now);
        // A due lane keeps its turn. Otherwise a key could get ahead of the other keys by submitting more tasks.
        long turn = lane.isDue(now) ? lane.turn : Math.min(lane.turn, turnAt(Math.max(dueAt, now.toEpochMilli())));
        return new Lane(id, turn, Math.min(lane.dueAt, dueAt), 0);
    }

    /** Returns the lane so that the next claim checks its limits again. */
    public Lane woken(Instant now) {
        return limits == 0 ? this : new Lane(id, Math.min(turn, turnAt(now.toEpochMilli())), dueAt, 0);
    }

    boolean isDue(Instant now) {
        return turn <= lastDueTurn(now);
    }
}
