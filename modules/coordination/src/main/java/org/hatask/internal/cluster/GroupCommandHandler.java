package org.hatask.internal.cluster;

import java.util.concurrent.CompletableFuture;

/** Carries out what operators order for one group alone, from any node. Thread-safe. */
public interface GroupCommandHandler {

    /**
     * Gives a command. The future completes, never exceptionally, when it has been brought about, was refused or has failed; or with
     * {@link OperatorAction.CommandResult#UNDER_WAY} when that takes longer than a call waits for an election.
     *
     * @param target a group such as {@code imports}, or one partition of one with keys such as {@code accounts/17}
     */
    CompletableFuture<OperatorAction> submit(CommandHandler.Command command, String target);
}
