package org.hatask.spi;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites arguments, a checkpoint or a result that this version of the application cannot read. HA Task passes such a value through
 * all beans of this type, in their order, and reads the outcome. Readable values are never passed.
 *
 * <p>The store keeps the original, so a migration runs on every read, on the reading thread. Implementations must be thread-safe.
 */
@FunctionalInterface
public interface TaskMigration {

    /** Tells which value of a task is read. */
    enum Kind {
        /** The tree has an entry for each parameter: under its name, or under {@code arg0} and so on if no names were compiled. */
        ARGUMENTS,
        /** The tree has the one entry {@code checkpoint}, or for the result of a step, one entry with the name of the step. */
        CHECKPOINT,
        /** The tree has the one entry {@code result}. */
        RESULT
    }

    /**
     * Returns the tree to read, which must not keep a value under a name that the class lacks. If the method throws, or if the tree
     * does not fit either, the value stays unreadable.
     *
     * @param task the name of the task
     * @param stored a mutable tree of {@code Map}, {@code List}, {@code String}, {@code Long}, {@code Double}, {@code Boolean} and null.
     *     An object is a map of its fields, with its class under {@code .type} unless that class was the declared type
     * @return {@code stored} or another tree, which may also contain other collections and numbers, enum constants, UUIDs and the
     *     values of {@code java.time}
     */
    Map<String, @Nullable Object> migrate(String task, Kind kind, Map<String, @Nullable Object> stored);
}
