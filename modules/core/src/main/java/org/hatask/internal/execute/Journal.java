package org.hatask.internal.execute;

import java.time.Instant;
import java.util.Optional;

/** Where an attempt of a durable task writes what it says of itself. Thread-safe. */
public interface Journal {

    /** As {@link org.hatask.TaskContext#scheduledTime}. */
    default Optional<Instant> scheduledTime() {
        return Optional.empty();
    }

    /** As {@link org.hatask.TaskContext#progress}. */
    void progress(String text);

    /** As {@link org.hatask.TaskContext#checkpoint}. */
    <T> Optional<T> checkpoint(Class<T> type);

    /** As {@link org.hatask.TaskContext#saveCheckpoint}. */
    void saveCheckpoint(Object value);
}
