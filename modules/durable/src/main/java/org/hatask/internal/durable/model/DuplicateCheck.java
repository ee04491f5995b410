package org.hatask.internal.durable.model;

import java.util.Optional;
import java.util.function.Supplier;

/** Decides whether a submission may receive the <em>owner</em> of its idempotency key, which is the earlier task with that key. */
@FunctionalInterface
public interface DuplicateCheck {

    /** Allows every duplicate. */
    DuplicateCheck NONE = (duplicate, ownerContext, ownerArguments) -> Optional.empty();

    /**
     * Returns the message with which the submission is refused, if it is. May run again after a rollback, and may not call the store.
     *
     * @param ownerArguments called only if the contexts do not decide, because arguments can be large
     */
    Optional<String> findRefusal(TaskRecord duplicate, String ownerContext, Supplier<String> ownerArguments);
}
