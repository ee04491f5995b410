package org.hatask.internal.cluster;

import java.util.concurrent.CompletableFuture;

/**
 * Executes operator commands that affect a single group of MASTER tasks, which has masters of its own; see {@link Partition}. Works on any
 * node. Thread-safe.
 */
public interface GroupCommandHandler {

    /**
     * Submits a command. The future completes when the command has taken effect, was refused or has failed, and never completes
     * exceptionally. If the command takes longer than {@code ha.election.wait}, the result is
     * {@link OperatorAction.CommandResult#UNDER_WAY}.
     *
     * @param target a group such as {@code imports}, or one partition of a partitioned group such as {@code accounts/17}
     */
    CompletableFuture<OperatorAction> submit(CommandHandler.Command command, String target);
}
