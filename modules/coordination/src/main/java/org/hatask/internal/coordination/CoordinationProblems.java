package org.hatask.internal.coordination;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What an operator should know of the coordination, as health shows it. Thread-safe. */
public final class CoordinationProblems {

    private final Map<String, String> byPart = new ConcurrentHashMap<>();
    private final InvalidRecordLog invalidRecords;

    /**
     * @param nanoTime monotonic
     */
    public CoordinationProblems(String cluster, LongSupplier nanoTime) {
        this.invalidRecords = new InvalidRecordLog(cluster, nanoTime);
    }

    /**
     * Shows what is wrong with {@code part}.
     *
     * @return whether there was nothing to know before, so that it is news
     */
    public boolean show(String part, String text) {
        return byPart.put(part, text) == null;
    }

    /** That part is well. */
    public void clear(String part) {
        byPart.remove(part);
    }

    /** All of it in one line, or null when all is well. */
    public @Nullable String summary() {
        return byPart.isEmpty()
                ? null
                : byPart.entrySet().stream()
                        .sorted(Map.Entry.comparingByKey())
                        .map(Map.Entry::getValue)
                        .collect(Collectors.joining("; "));
    }

    /** Logs a record that no node of this cluster has written; see {@link InvalidRecordLog#report}. */
    public void logInvalidRecord(StoreRecord record, String problem) {
        invalidRecords.report(record.path(), record.revision(), problem);
    }

    /** Where to tell of records that nobody of ours has written. */
    public InvalidRecordLog invalidRecords() {
        return invalidRecords;
    }
}
