package org.hatask.internal.cluster;

import java.time.Instant;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A command of an operator and what became of it.
 *
 * @param id unique
 * @param kind what was to be done
 * @param node the node it speaks of
 * @param by who gave it
 * @param why his reason, or null
 * @param via the node that received it
 * @param at when it was received, by that node's clock; for display only
 * @param result what became of it
 * @param message why it was refused or failed, or what was done; null while it is under way
 * @param endedAt when the result was known, or null
 */
public record OperatorAction(
        String id,
        CommandKind kind,
        String node,
        String by,
        @Nullable String why,
        String via,
        Instant at,
        CommandResult result,
        @Nullable String message,
        @Nullable Instant endedAt) {

    /** What operators can do. */
    public enum CommandKind {
        /** Make the node master. */
        PROMOTE,
        /** Let somebody else be master. */
        DEMOTE,
        /** Take the node out of dispatch and mastership, also across its restart. */
        DRAIN,
        /** Take it in again. */
        RESUME
    }

    /** What became of a command. */
    public enum CommandResult {
        /** Ordered, and not brought about yet. */
        UNDER_WAY,
        DONE,
        /** Nothing was changed. */
        REFUSED,
        /** It was tried, and taken back. */
        FAILED
    }

    /**
     * One that has just been received.
     *
     * @param via the node that received it
     */
    public static OperatorAction received(CommandHandler.Command command, String via, Instant now) {
        return new OperatorAction(
                UUID.randomUUID().toString(),
                command.kind(),
                command.node(),
                command.by(),
                command.why(),
                via,
                now,
                CommandResult.UNDER_WAY,
                null,
                null);
    }

    /** Returns this command as still under way, with a message for the operator. */
    public OperatorAction withProgress(String newMessage) {
        return new OperatorAction(id, kind, node, by, why, via, at, CommandResult.UNDER_WAY, newMessage, null);
    }

    public OperatorAction withResult(CommandResult newResult, String newMessage, Instant now) {
        return new OperatorAction(id, kind, node, by, why, via, at, newResult, newMessage, now);
    }
}
