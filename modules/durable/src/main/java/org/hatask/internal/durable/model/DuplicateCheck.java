package org.hatask.internal.durable.model;

import java.util.Optional;

/**
 * Decides whether a submission may receive or replace the <em>owner</em> of its idempotency key, which is the earlier task with that key. The methods
 * may run again after a rollback, and may not call the store.
 */
public interface DuplicateCheck {

    /** Allows every duplicate. */
    DuplicateCheck NONE = new DuplicateCheck() {
        @Override
        public boolean mayRefuse(TaskRecord duplicate, String ownerContext) {
            return false;
        }

        @Override
        public Optional<String> findRefusal(TaskRecord duplicate, TaskRecord owner) {
            return Optional.empty();
        }
    };

    /** Returns false if the contexts alone allow the duplicate. The owner's values, which can be large, are then not read. */
    boolean mayRefuse(TaskRecord duplicate, String ownerContext);

    /**
     * Returns the message with which the submission is refused, if it is.
     *
     * @param owner the whole record, unless {@link #mayRefuse} is false for its context
     */
    Optional<String> findRefusal(TaskRecord duplicate, TaskRecord owner);
}
