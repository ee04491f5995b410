package org.hatask.internal.coordination.store;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Collects the current problems of the coordination for the health endpoint. Thread-safe. */
public final class CoordinationProblems {

    private static final Logger log = LoggerFactory.getLogger(CoordinationProblems.class);

    private final String cluster;
    private final Map<String, String> textByComponent = new ConcurrentHashMap<>();
    private final InvalidRecordLog invalidRecords;

    /** @param nanoTime a monotonic clock */
    public CoordinationProblems(String cluster, LongSupplier nanoTime) {
        this.cluster = cluster;
        this.invalidRecords = new InvalidRecordLog(cluster, nanoTime);
    }

    /**
     * Sets the current problem of a component.
     *
     * @return whether the component had no problem before, in which case the caller should log the text
     */
    public boolean show(String component, String text) {
        return textByComponent.put(component, text) == null;
    }

    /** Sets the current problem of a component, and logs a warning if the component had no problem before. */
    public void warn(String component, String text) {
        if (show(component, text)) {
            log.warn("[{}] {}", cluster, text);
        }
    }

    /** Clears the problem of a component. */
    public void clear(String component) {
        textByComponent.remove(component);
    }

    /** Returns all problems in one line, or null if there are none. */
    public @Nullable String summary() {
        return textByComponent.isEmpty()
                ? null
                : textByComponent.entrySet().stream()
                        .sorted(Map.Entry.comparingByKey())
                        .map(Map.Entry::getValue)
                        .collect(Collectors.joining("; "));
    }

    /** Logs a record that no node of this cluster has written; see {@link InvalidRecordLog#report}. */
    public void logInvalidRecord(StoreRecord record, String problem) {
        invalidRecords.report(record.path(), record.revision(), problem);
    }
}
