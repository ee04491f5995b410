package org.hatask.internal.execute;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Lets advice repeat a failed call that has steps. The next try skips the finished steps, as a new attempt does. After a successful call
 * the names stay in use, because advice that calls a method once for each tenant must not skip work silently. One instance serves one call
 * of one method. Thread-safe.
 */
final class Tries {

    private final @Nullable Journal journal;

    private volatile Runnable beforeNextTry = () -> {};

    Tries(@Nullable Journal journal) {
        this.journal = journal;
    }

    @Nullable
    Object run(AdviceChain.Dispatch call) throws Throwable {
        if (journal == null) {
            return call.run();
        }
        beforeNextTry.run();
        Runnable freeNames = journal.markSteps();
        beforeNextTry = freeNames;
        Object result = call.run();
        beforeNextTry = () -> {
            if (result instanceof CompletableFuture<?> future && future.isCompletedExceptionally()) {
                freeNames.run();
            }
        };
        return result;
    }
}
