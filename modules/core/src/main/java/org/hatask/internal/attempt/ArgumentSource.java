package org.hatask.internal.attempt;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the arguments of an {@link Attempt}. The executor reads them only on the attempt's own thread, because
 * deserializing the application's types may take long, block and fail.
 */
@FunctionalInterface
public interface ArgumentSource extends Supplier<@Nullable Object[]> {}
