package org.hatask.internal.execute;

import java.util.Arrays;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the arguments of an {@link Attempt}. The executor reads them only on the attempt's own thread, because
 * deserializing the application's types may take long, block and fail.
 */
@FunctionalInterface
public interface ArgumentSource extends Supplier<@Nullable Object[]> {

    /**
     * Returns a hash that distinguishes the calls of one task. {@link CallEstimates} uses the hash during a shutdown or
     * a hand-over, to recognize arguments with which the task was quick or slow.
     */
    default int hash() {
        return 0;
    }

    /** The arguments of a call from another node. */
    record Serialized(ArgumentCodec codec, TaskDefinition task, byte[] json) implements ArgumentSource {

        @Override
        public @Nullable Object[] get() {
            return codec.readArguments(task, json);
        }

        @Override
        public int hash() {
            return Arrays.hashCode(json);
        }
    }
}
