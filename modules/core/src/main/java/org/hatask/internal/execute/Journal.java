package org.hatask.internal.execute;

import java.time.Instant;
import java.util.Optional;

/** Stores the progress and the checkpoints of an attempt of a durable task. Thread-safe. */
public interface Journal {

    /** Implements {@link org.hatask.TaskContext#scheduledTime}. */
    default Optional<Instant> scheduledTime() {
        return Optional.empty();
    }

    /** Implements {@link org.hatask.TaskContext#progress}. */
    void progress(String text);

    /** Implements {@link org.hatask.TaskContext#checkpoint}. */
    <T> Optional<T> checkpoint(Class<T> type);

    /** Implements {@link org.hatask.TaskContext#saveCheckpoint}. */
    void saveCheckpoint(Object value);
}
