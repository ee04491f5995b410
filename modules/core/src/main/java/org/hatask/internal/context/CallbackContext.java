package org.hatask.internal.context;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The context of the code that has attached one callback to a future, or has created a {@code Mono}. Is used on any thread. */
@FunctionalInterface
public interface CallbackContext {

    /**
     * Runs the callback on the current thread in this context. Then restores the previous context of the thread, which may belong to the
     * application: a thread that cancels or completes a future also runs its callbacks.
     *
     * @param callback always runs, and gets the reason if a value of the application could not be read or set
     */
    void run(Consumer<@Nullable RuntimeException> callback);
}
