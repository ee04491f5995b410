package org.hatask.internal.cluster;

import java.util.concurrent.CompletableFuture;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;

/** Carries out what operators order, from any node. Thread-safe. */
public interface CommandHandler {

    /**
     * Gives a command. The future completes, never exceptionally, when the command has been brought about, refused or has
     * failed; or with {@link OperatorAction.CommandResult#UNDER_WAY} when that takes longer than a call waits for an election.
     */
    CompletableFuture<OperatorAction> submit(Command command);

    /** This node has become master and takes tasks: what was under way to that end is done. Returns at once. */
    void onPromoted(long epoch);

    /** This node handed its mastership over: what was under way to that end is done. Returns at once. */
    void onDemoted();

    /**
     * This node could not take up the mastership it was appointed to: takes the appointment back, so that who was appointed
     * before is so again. Returns at once.
     */
    void onPromotionFailed(String reason);

    /**
     * What an operator says, made fit for a line of the log and a record that others read.
     *
     * @param kind what to do
     * @param node the node it speaks of
     * @param epoch the epoch that the operator has seen, so that a command on a stale view is refused; null for any
     * @param by who gives it
     * @param why his reason, or null
     */
    record Command(
            OperatorAction.CommandKind kind,
            String node,
            @Nullable Long epoch,
            String by,
            @Nullable String why) {

        private static final int MAX_NAME = 200;
        private static final int MAX_TEXT = 1000;

        public Command {
            node = OneLine.of(node, MAX_NAME);
            by = OneLine.of(by, MAX_NAME);
            why = why == null ? null : OneLine.of(why, MAX_TEXT);
        }
    }
}
