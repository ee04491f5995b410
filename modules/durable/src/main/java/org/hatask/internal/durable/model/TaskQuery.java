package org.hatask.internal.durable.model;

import java.time.Instant;
import java.util.Comparator;
import java.util.Set;
import org.hatask.DurableTask;
import org.hatask.TaskState;
import org.jspecify.annotations.Nullable;

/**
 * Selects one page of tasks. The order is by {@linkplain #timeOf time} and then by id, both descending.
 *
 * @param task the task name, or null for all names
 * @param states the states, or empty for all states
 * @param key null for all tasks
 * @param failedFrom selects the {@linkplain TaskRecord#failedAt unresolved failures} from this time on; null for all tasks. No index
 *     combines it with states or a key
 * @param after the position of the last task on the previous page, or null for the first page
 * @param atMost the page size, 1 to {@value #MAX}
 */
public record TaskQuery(
        @Nullable String task,
        Set<TaskState> states,
        @Nullable Key key,
        @Nullable Instant failedFrom,
        @Nullable Position after,
        int atMost) {

    /** The maximum page size. */
    public static final int MAX = 1000;

    /** The maximum length of a text that an operator searches for. A {@linkplain TaskRecord#summary summary} contains a key of this length. */
    public static final int MAX_KEY = TaskFlow.MAX_SUMMARY_KEY;

    public TaskQuery {
        states = Set.copyOf(states);
        checkPageSize(atMost);
    }

    /** Throws an {@link IllegalArgumentException} unless the size is 1 to {@value #MAX}. */
    public static void checkPageSize(int atMost) {
        if (atMost < 1 || atMost > MAX) {
            throw new IllegalArgumentException("The page size must be 1 to " + MAX + ", not " + atMost);
        }
    }

    /** Selects tasks regardless of their task keys, idempotency keys and failures. */
    public TaskQuery(@Nullable String task, Set<TaskState> states, @Nullable Position after, int atMost) {
        this(task, states, null, null, after, atMost);
    }

    /** Returns the time that orders a task: that of its failure in a list of failures, and otherwise that of its submission. */
    public Instant timeOf(TaskRecord listed) {
        return failedFrom != null && listed.failedAt() != null ? listed.failedAt() : listed.submittedAt();
    }

    /** Returns the order of the list. */
    public Comparator<TaskRecord> order() {
        return Comparator.comparing(this::timeOf).thenComparing(TaskRecord::id).reversed();
    }

    /** Returns whether the task belongs in the list. */
    public boolean matches(TaskRecord candidate) {
        Instant failedAt = candidate.failedAt();
        return (key == null || key.matches(candidate))
                && (failedFrom == null || (failedAt != null && !failedAt.isBefore(failedFrom)))
                && (task == null || task.equals(candidate.task()))
                && (states.isEmpty() || states.contains(candidate.state()))
                && (after == null || after.isBefore(timeOf(candidate), candidate.id()));
    }

    /**
     * Selects the tasks with one {@linkplain TaskFlow#key task key}.
     *
     * @param includesIdempotencyKeys whether to select also the tasks that own the text as their idempotency key
     */
    public record Key(String text, boolean includesIdempotencyKeys) {

        public static Key taskKey(String text) {
            return new Key(text, false);
        }

        public static Key anyKey(String text) {
            return new Key(text, true);
        }

        /** Checks a task that the store has found by the hash of the whole key. A summary has only the start of a long key. */
        public boolean matches(TaskRecord task) {
            String stored = task.flow().key();
            return text.equals(stored)
                    || TaskFlow.summaryOf(text).equals(stored)
                    || (includesIdempotencyKeys && text.equals(task.idempotencyKey()));
        }
    }

    /**
     * Marks a position in a list. The position remains valid if its task is deleted.
     *
     * @param time the {@linkplain TaskQuery#timeOf time} of the task, truncated to milliseconds
     * @param id the id of the task
     */
    public record Position(Instant time, String id) {

        private static final String SEPARATOR = "~";

        public Position {
            time = StoredTimes.normalize(time);
        }

        /** Returns the position of a record in the order of submissions. */
        public static Position of(TaskRecord task) {
            return new Position(task.submittedAt(), task.id());
        }

        /** Returns the position of a task in the order of submissions. */
        public static Position of(DurableTask task) {
            return new Position(task.submittedAt(), task.id());
        }

        /**
         * Parses the result of {@link #toString}.
         *
         * @throws IllegalArgumentException if the text has another form
         */
        public static Position parse(String text) {
            int end = text.indexOf(SEPARATOR);
            if (end > 0 && end < text.length() - 1) {
                try {
                    return new Position(
                            Instant.ofEpochMilli(Long.parseLong(text.substring(0, end))), text.substring(end + 1));
                } catch (IllegalArgumentException e) {
                    // The exception below describes the expected form.
                }
            }
            throw new IllegalArgumentException(
                    "'after' must be the value of 'next' from the previous page, for example 1700000000000" + SEPARATOR
                            + "d4k7q0x2m9c1a5t (milliseconds and a task id). Omit it for the first page.");
        }

        /**
         * Returns whether this position comes before the task in a list. Lists are descending, so such a task is older.
         */
        boolean isBefore(Instant otherTime, String otherId) {
            int order = time.compareTo(otherTime);
            return order > 0 || (order == 0 && id.compareTo(otherId) > 0);
        }

        /** Returns the position in the form {@code <millis>~<id>}, for a URL. */
        @Override
        public String toString() {
            return time.toEpochMilli() + SEPARATOR + id;
        }
    }
}
