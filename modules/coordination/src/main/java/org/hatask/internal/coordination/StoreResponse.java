package org.hatask.internal.coordination;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What came of a request to the {@link Store}.
 *
 * @param result of all of it
 * @param failedIndex index of the write whose condition did not hold, or -1
 * @param entries what was read, null where there is no such record or it may not be read; empty for writes and without an answer
 * @param unreadable indexes of what may not be read
 * @param at the store's time of what was written, or null
 * @param detail the store's own word for the result, for operators
 */
public record StoreResponse(
        ResultCode result,
        int failedIndex,
        List<@Nullable StoreRecord> entries,
        Set<Integer> unreadable,
        @Nullable Instant at,
        String detail) {

    /** To writes that were carried out. */
    public static StoreResponse done(@Nullable Instant at) {
        return new StoreResponse(ResultCode.DONE, -1, List.of(), Set.of(), at, "");
    }

    /** To what was read. */
    public static StoreResponse read(List<@Nullable StoreRecord> entries, Set<Integer> unreadable) {
        return new StoreResponse(ResultCode.DONE, -1, entries, unreadable, null, "");
    }

    /** To what was not done, or not for certain. */
    public static StoreResponse failure(ResultCode result, int failed, String detail) {
        return new StoreResponse(result, failed, List.of(), Set.of(), null, detail);
    }

    /** How a request ended. */
    public enum ResultCode {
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
        return result == ResultCode.DONE;
    }

    /** Whether nobody knows what became of it. */
    public boolean isOutcomeUnknown() {
        return result == ResultCode.UNKNOWN || result == ResultCode.SESSION_ENDED;
    }

    /** Whether there certainly is no such record. */
    public boolean isMissing(int index) {
        return index < entries.size() && entries.get(index) == null && !unreadable.contains(index);
    }

    /** What was read there, or null. */
    public @Nullable StoreRecord entry(int index) {
        return index < entries.size() ? entries.get(index) : null;
    }
}
