package org.hatask.internal.tracing;

import io.micrometer.context.ThreadLocalAccessor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.hatask.HaException;
import org.hatask.internal.context.CallbackContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the registered thread-locals of a thread while one callback runs. The attaching thread adds the values, and the future then hands
 * this object to the thread of the callback.
 */
final class CallbackValues implements CallbackContext {

    private static final Logger log = LoggerFactory.getLogger(CallbackValues.class);

    /** @param value null if the callback must have no value */
    private record Entry(
            ThreadLocalAccessor<Object> accessor,
            boolean required,
            @Nullable Object value) {}

    private final List<Entry> entries = new ArrayList<>();

    /** Only the attaching thread writes this field. */
    private @Nullable RuntimeException readFailure;

    /** @param required whether a failure of the accessor is reported to the callback */
    void add(ThreadLocalAccessor<Object> accessor, boolean required, Supplier<@Nullable Object> reader) {
        Object value = null;
        try {
            value = reader.get();
        } catch (RuntimeException | Error e) {
            if (required && readFailure == null) {
                readFailure = failureOf(accessor, e);
            }
        }
        entries.add(new Entry(accessor, required, value));
    }

    @Override
    public void run(Consumer<@Nullable RuntimeException> callback) {
        Deque<Entry> previousValues = new ArrayDeque<>();
        RuntimeException failure = readFailure;
        for (Entry entry : entries) {
            Object previous = valueOrNull(entry.accessor());
            previousValues.push(new Entry(entry.accessor(), entry.required(), previous));
            if (previous != null || entry.value() != null) {
                RuntimeException notSet = set(entry);
                failure = failure == null ? notSet : failure;
            }
        }
        try {
            callback.accept(failure);
        } finally {
            for (Entry previous : previousValues) {
                if (previous.value() != null || valueOrNull(previous.accessor()) != null) {
                    restore(previous);
                }
            }
        }
    }

    /** Some accessors throw if the thread has no value. */
    private static @Nullable Object valueOrNull(ThreadLocalAccessor<Object> accessor) {
        try {
            return accessor.getValue();
        } catch (RuntimeException | Error e) {
            return null;
        }
    }

    /** Returns the failure to report to the callback, if there is one. */
    private static @Nullable RuntimeException set(Entry entry) {
        try {
            if (entry.value() == null) {
                entry.accessor().setValue();
            } else {
                entry.accessor().setValue(entry.value());
            }
            return null;
        } catch (RuntimeException | Error e) {
            // Even a callback that handles the failure must not see the value of another caller.
            restore(new Entry(entry.accessor(), entry.required(), null));
            return entry.required() ? failureOf(entry.accessor(), e) : null;
        }
    }

    private static RuntimeException failureOf(ThreadLocalAccessor<?> accessor, Throwable cause) {
        return new HaException(
                "A callback or a subscriber does not get the result of a task, because the context value '"
                        + accessor.key() + "' cannot be passed on. The task itself may have succeeded. Check why the"
                        + " ThreadLocalAccessor threw.",
                cause);
    }

    private static void restore(Entry previous) {
        try {
            if (previous.value() == null) {
                previous.accessor().restore();
            } else {
                previous.accessor().restore(previous.value());
            }
        } catch (RuntimeException | Error e) {
            log.warn(
                    "The context value '{}' could not be restored after a callback; later work of this thread may see the"
                            + " wrong value. Implement both setValue methods in its ThreadLocalAccessor",
                    previous.accessor().key(),
                    e);
        }
    }
}
