package org.hatask.internal.coordination;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What came of a request to the {@link Store}.
 *
 * @param result of all of it
 * @param failed index of the write whose condition did not hold, or -1
 * @param entries what was read, null where there is no such record or it may not be read; empty for writes and without an answer
 * @param unreadable indexes of what may not be read
 * @param at the store's time of what was written, or null
 * @param detail the store's own word for the result, for operators
 */
public record Answer(
        Result result,
        int failed,
        List<@Nullable Entry> entries,
        Set<Integer> unreadable,
        @Nullable Instant at,
        String detail) {

    /** To writes that were carried out. */
    public static Answer done(@Nullable Instant at) {
        return new Answer(Result.DONE, -1, List.of(), Set.of(), at, "");
    }

    /** To what was read. */
    public static Answer read(List<@Nullable Entry> entries, Set<Integer> unreadable) {
        return new Answer(Result.DONE, -1, entries, unreadable, null, "");
    }

    /** To what was not done, or not for certain. */
    public static Answer not(Result result, int failed, String detail) {
        return new Answer(result, failed, List.of(), Set.of(), null, detail);
    }

    /** How a request ended. */
    public enum Result {
        DONE,
        /** Nothing was done: a record does not exist. */
        MISSING,
        /** Nothing was done: a record exists already. */
        EXISTS,
        /** Nothing was done: a record has another version. */
        CHANGED,
        /** Nothing was done: the store does not allow it. */
        REFUSED,
        /** No answer came. Perhaps it was done. */
        UNKNOWN,
        /** No answer came, and the session is over. */
        SESSION_ENDED
    }

    public boolean isDone() {
        return result == Result.DONE;
    }

    /** Whether nobody knows what became of it. */
    public boolean isLost() {
        return result == Result.UNKNOWN || result == Result.SESSION_ENDED;
    }

    /** Whether there certainly is no such record. */
    public boolean isMissing(int index) {
        return index < entries.size() && entries.get(index) == null && !unreadable.contains(index);
    }

    /** What was read there, or null. */
    public @Nullable Entry entry(int index) {
        return index < entries.size() ? entries.get(index) : null;
    }
}
