package org.hatask.internal.coordination.store;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The response to a read or write request to the coordination {@link CoordinationStore}.
 *
 * @param result the result of the whole request
 * @param failedIndex the index of the write whose condition failed, or -1
 * @param records the records that were read, in the order of the requested paths, with null for a record that is missing or to which
 *     access was denied; empty for writes and failed requests
 * @param deniedIndexes the indexes of the records to which the store denied access
 * @param writtenAt the time of the write on the store's clock; null for reads and failures, and if the store reports no time
 * @param detail the store's own error code or text, such as {@code NOAUTH}, for messages; empty after a success
 */
public record StoreResponse(
        ResultCode result,
        int failedIndex,
        List<@Nullable StoreRecord> records,
        Set<Integer> deniedIndexes,
        @Nullable Instant writtenAt,
        String detail) {

    /** Creates the response to a successful write. */
    public static StoreResponse done(@Nullable Instant writtenAt) {
        return new StoreResponse(ResultCode.DONE, -1, List.of(), Set.of(), writtenAt, "");
    }

    /** Creates the response to a successful read. */
    public static StoreResponse read(List<@Nullable StoreRecord> records, Set<Integer> deniedIndexes) {
        return new StoreResponse(ResultCode.DONE, -1, records, deniedIndexes, null, "");
    }

    /** Creates the response to a request that failed or whose outcome is unknown. */
    public static StoreResponse failure(ResultCode result, int failedIndex, String detail) {
        return new StoreResponse(result, failedIndex, List.of(), Set.of(), null, detail);
    }

    /** The result of a request. */
    public enum ResultCode {
        /** The request has succeeded. */
        DONE,
        /** Nothing was written, because a record does not exist. */
        MISSING,
        /** Nothing was written, because a record already exists. */
        EXISTS,
        /** Nothing was written, because a record has a different version. */
        VERSION_CONFLICT,
        /** The store denied the request. */
        REFUSED,
        /** No response arrived. The request may have been executed. */
        UNKNOWN,
        /** No response arrived, and the session has ended. */
        SESSION_ENDED
    }

    public boolean isDone() {
        return result == ResultCode.DONE;
    }

    /** Returns whether the store may or may not have executed the request. */
    public boolean isOutcomeUnknown() {
        return result == ResultCode.UNKNOWN || result == ResultCode.SESSION_ENDED;
    }

    /** Returns whether the store has confirmed that the record at this index does not exist. */
    public boolean isMissing(int index) {
        return index < records.size() && records.get(index) == null && !deniedIndexes.contains(index);
    }

    /** Returns the record that was read at this index, or null. */
    public @Nullable StoreRecord recordAt(int index) {
        return index < records.size() ? records.get(index) : null;
    }
}
