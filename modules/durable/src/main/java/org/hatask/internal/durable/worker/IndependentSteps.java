package org.hatask.internal.durable.worker;

import org.jspecify.annotations.Nullable;

/** Runs steps so that a failed step does not prevent the later steps. The first exception is thrown at the end. Not thread-safe. */
public final class IndependentSteps {

    private @Nullable RuntimeException firstFailure;

    public void run(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException e) {
            if (firstFailure == null) {
                firstFailure = e;
            } else {
                firstFailure.addSuppressed(e);
            }
        }
    }

    public void throwIfFailed() {
        if (firstFailure != null) {
            throw firstFailure;
        }
    }
}
