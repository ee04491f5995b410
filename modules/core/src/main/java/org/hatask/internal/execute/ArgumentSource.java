package org.hatask.internal.execute;

import java.util.Arrays;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the arguments of an attempt, on the attempt's thread: deserializing the application's types may take long,
 * block and fail.
 */
@FunctionalInterface
public interface ArgumentSource extends Supplier<@Nullable Object[]> {

    /**
     * Returns a hash that distinguishes the calls of one task. Called only during a drain; see {@link CallEstimates}.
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
