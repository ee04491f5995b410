package org.hatask.internal.execute;

import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.TaskOutcomeUnknownException;
import org.hatask.TaskResultException;
import org.jspecify.annotations.Nullable;

/** What became of one attempt: the base of every decision on what to do next. */
public sealed interface Outcome {

    /** The outcomes without what they carry. */
    enum OutcomeKind {
        SUCCEEDED,
        FAILED,
        NOT_SENT,
        REFUSED,
        UNKNOWN,
        CANCELLED
    }

    /** Which of them it is. */
    OutcomeKind kind();

    /**
     * The same as itself, unless it is {@link Undecoded}. Whoever waits for an outcome calls this before anything else, on a thread
     * that may take its time.
     */
    default Outcome decode() {
        return this;
    }

    /**
     * The method returned. That is so also when the caller does not get what it returned.
     *
     * @param value what it returned; for a method that returns a future, what that held
     * @param resultError why the caller does not get it; null when it does
     */
    record Succeeded(@Nullable Object value, @Nullable TaskResultException resultError) implements Outcome {

        /** With a result for the caller. */
        public Succeeded(@Nullable Object value) {
            this(value, null);
        }

        @Override
        public OutcomeKind kind() {
            return OutcomeKind.SUCCEEDED;
        }
    }

    /**
     * The method threw.
     *
     * @param error the exception to show to the caller
     * @param typeNames class name of what was thrown where it ran, followed by those of its superclasses
     */
    record Failed(Throwable error, List<String> typeNames) implements Outcome {

        public Failed {
            typeNames = List.copyOf(typeNames);
        }

        /** The failure of an exception that was thrown in this process. */
        public static Failed of(Throwable error) {
            return new Failed(error, TypeNames.of(error));
        }

        /** Returns whether the exception or one of its causes has this type. */
        public boolean isCausedBy(Class<? extends Throwable> type) {
            return causes().anyMatch(type::isInstance);
        }

        /** Returns whether the task failed because the engine interrupted one of its direct calls, on any node. */
        public boolean isInterruptedCall() {
            return hasUnknownCall(InterruptedException.class);
        }

        /** Returns whether the task failed because one of its direct calls lost its node. */
        public boolean isLostCall() {
            return hasUnknownCall(ConnectException.class);
        }

        private boolean hasUnknownCall(Class<? extends Throwable> mark) {
            return causes().filter(TaskOutcomeUnknownException.class::isInstance)
                    .flatMap(unknown -> Stream.of(unknown.getSuppressed()))
                    .anyMatch(mark::isInstance);
        }

        /** The limit ends a cycle of causes. */
        private Stream<Throwable> causes() {
            return Stream.iterate(error, Objects::nonNull, Throwable::getCause).limit(20);
        }

        @Override
        public OutcomeKind kind() {
            return OutcomeKind.FAILED;
        }
    }

    /**
     * An answer as it came over the wire. To read it runs code of the application's types, which may take long: too long for the
     * thread that reads connections.
     *
     * @param kind what it is
     * @param decoder reads it, and never throws
     */
    record Undecoded(OutcomeKind kind, Supplier<Outcome> decoder) implements Outcome {

        @Override
        public Outcome decode() {
            return decoder.get();
        }
    }

    /**
     * It cannot have started: there was no connection to send it over.
     *
     * @param reason for messages
     */
    record NotSent(String reason) implements Outcome {

        @Override
        public OutcomeKind kind() {
            return OutcomeKind.NOT_SENT;
        }
    }

    /**
     * The node says that it did not start it.
     *
     * @param refusal why
     * @param message for messages
     * @param retryAfter how long to stay away from the node, where it says so because it is busy; else zero
     */
    record Refused(Refusal refusal, String message, Duration retryAfter) implements Outcome {

        public Refused(Refusal refusal, String message) {
            this(refusal, message, Duration.ZERO);
        }

        @Override
        public OutcomeKind kind() {
            return OutcomeKind.REFUSED;
        }
    }

    /**
     * It was sent, or started here, and nobody knows how far it came.
     *
     * @param reason for messages
     * @param cause why the outcome is unknown
     * @param callId where only the connection broke: by which the node can be asked what became of it; 0 otherwise
     */
    record Unknown(String reason, Cause cause, long callId) implements Outcome {

        /** The order is part of the wire protocol. */
        public enum Cause {
            /** The node or the connection failed. */
            LOST,
            TIMED_OUT,
            /** The engine stopped the attempt for a shutdown or because the mastership ended. */
            INTERRUPTED
        }

        /** Creates the outcome of an attempt that timed out or was lost. */
        public Unknown(String reason, boolean timedOut, long callId) {
            this(reason, timedOut ? Cause.TIMED_OUT : Cause.LOST, callId);
        }

        /** An outcome about which nobody can be asked. */
        public Unknown(String reason, boolean timedOut) {
            this(reason, timedOut, 0);
        }

        public static Unknown interrupted(String reason) {
            return new Unknown(reason, Cause.INTERRUPTED, 0);
        }

        public boolean timedOut() {
            return cause == Cause.TIMED_OUT;
        }

        @Override
        public OutcomeKind kind() {
            return OutcomeKind.UNKNOWN;
        }
    }

    /** The caller gave up. */
    record Cancelled() implements Outcome {

        @Override
        public OutcomeKind kind() {
            return OutcomeKind.CANCELLED;
        }
    }
}
