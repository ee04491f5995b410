package org.hatask.internal.execute;

import java.util.concurrent.CompletableFuture;
import org.hatask.internal.attempt.ArgumentSource;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;

/** Submits an attempt as a link does. */
public final class RemoteCalls {

    private RemoteCalls() {}

    public static CompletableFuture<Outcome> submit(TaskExecutor executor, Attempt attempt, ArgumentSource arguments) {
        CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        executor.submitRemote(attempt, arguments, outcome::complete);
        return outcome;
    }
}
