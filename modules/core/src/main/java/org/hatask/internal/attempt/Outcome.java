package org.hatask.internal.attempt;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.NoMasterException;
import org.hatask.NoNodeAvailableException;
import org.hatask.SnoozeException;
import org.hatask.TaskOutcomeUnknownException;
import org.hatask.TaskResultException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.text.Durations;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;

/** The way in which an {@link Attempt} ended. All decisions about retries are based on the outcome. */
public sealed interface Outcome {

    /** The types of outcome, without their data. */
    enum OutcomeKind {
        SUCCEEDED,
        FAILED,
        NOT_SENT,
        REFUSED,
        UNKNOWN,
        CANCELLED,
        SNOOZED
    }

    OutcomeKind kind();

    /**
     * Decodes an {@link Undecoded} outcome; any other outcome returns itself. The receiver of an outcome must call this
     * method first, on a thread that may block.
     */
    default Outcome decode() {
        return this;
    }

    /** Returns whether the attempt's duration shows how long the task takes at least, which a failure or a stop does not. */
    default boolean showsDuration() {
        return this instanceof Succeeded || (this instanceof Unknown unknown && unknown.timedOut());
    }

    /**
     * The method returned normally, even if the result cannot be delivered to the caller.
     *
     * @param value the return value, or the value of the returned future
     * @param resultError why the result cannot be delivered; null if the result is available
     */
    record Succeeded(@Nullable Object value, @Nullable TaskResultException resultError) implements Outcome {

        /** Creates an outcome whose result is available. */
        public Succeeded(@Nullable Object value) {
            this(value, null);
        }

        @Override
        public OutcomeKind kind() {
            return OutcomeKind.SUCCEEDED;
        }
    }

    /**
     * The method threw an exception.
     *
     * @param error the exception to throw to the caller
     * @param typeNames the class name of the original exception, followed by the names of its superclasses
     * @param followsCommit whether the future of a direct call has failed after its transaction's commit, which a retry would repeat
     */
    record Failed(Throwable error, List<String> typeNames, boolean followsCommit) implements Outcome {

        /** The exceptions that another attempt with the same user and the same arguments would throw again. */
        private static final Set<String> REJECTIONS = Set.of(
                "jakarta.validation.ConstraintViolationException",
                "org.springframework.security.access.AccessDeniedException",
                "org.springframework.security.authentication.AuthenticationCredentialsNotFoundException",
                "org.springframework.validation.method.MethodValidationException");

        /** Ends the chain of an exception whose {@code getCause} always creates another exception. */
        private static final int MAX_CAUSES = 1000;

        public Failed {
            typeNames = List.copyOf(typeNames);
        }

        public Failed(Throwable error, List<String> typeNames) {
            this(error, typeNames, false);
        }

        /** Creates the outcome for an exception that was thrown in this process. */
        public static Failed of(Throwable error) {
            List<String> names = new ArrayList<>();
            for (Class<?> type = error.getClass(); type != null && type != Object.class; type = type.getSuperclass()) {
                names.add(type.getName());
            }
            return new Failed(error, names);
        }

        /** Returns the type names up to the one that shows a rejection by authorization or validation; empty for other failures. */
        public List<String> rejectionTypes() {
            for (int i = 0; i < typeNames.size(); i++) {
                if (REJECTIONS.contains(typeNames.get(i))) {
                    return typeNames.subList(0, i + 1);
                }
            }
            return List.of();
        }

        /** Returns a snooze if the exception or one of its causes requests one, and otherwise this failure. */
        public Outcome orSnoozed() {
            return causes().filter(SnoozeException.class::isInstance)
                    .map(SnoozeException.class::cast)
                    .findFirst()
                    .<Outcome>map(snooze -> new Snoozed(
                            Durations.min(snooze.delay(), TaskDefinition.NO_LIMIT),
                            OneLine.of(String.valueOf(snooze.getMessage()), Snoozed.MAX_REASON)))
                    .orElse(this);
        }

        /** Returns whether the exception or one of its causes has this type. */
        public boolean isCausedBy(Class<? extends Throwable> type) {
            return causes().anyMatch(type::isInstance);
        }

        /** Returns whether a shutdown can cause the exception, because the application's executors close and other nodes may stop too. */
        public boolean mayBeCausedByShutdown() {
            return isCausedBy(RejectedExecutionException.class)
                    || isCausedBy(CancellationException.class)
                    || isCausedBy(NoNodeAvailableException.class)
                    || isCausedBy(NoMasterException.class);
        }

        /**
         * Returns whether the task failed because it called another task, which a shutdown or the end of a mastership
         * interrupted on any node.
         */
        public boolean isInterruptedCall() {
            return hasUnknownCall(TaskOutcomeUnknownException.Reason.INTERRUPTED);
        }

        /** Returns whether the task failed because it called another task, whose node or connection was lost. */
        public boolean isLostCall() {
            return hasUnknownCall(TaskOutcomeUnknownException.Reason.LOST);
        }

        private boolean hasUnknownCall(TaskOutcomeUnknownException.Reason reason) {
            return causes().anyMatch(cause ->
                    cause instanceof TaskOutcomeUnknownException unknown && unknown.reason() == reason);
        }

        /** Returns the exception and its causes, outermost first, and each only once. */
        public Stream<Throwable> causes() {
            // Causes may form a cycle, and the application's hashCode may throw.
            Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
            return Stream.iterate(error, cause -> cause != null && seen.add(cause), Throwable::getCause)
                    .limit(MAX_CAUSES);
        }

        @Override
        public OutcomeKind kind() {
            return OutcomeKind.FAILED;
        }
    }

    /**
     * A response from another node that has not been deserialized yet. Deserialization runs application code, which
     * must not block the thread that reads connections.
     *
     * @param kind the type of the decoded outcome
     * @param decoder deserializes the response, and never throws
     */
    record Undecoded(OutcomeKind kind, Supplier<Outcome> decoder) implements Outcome {

        @Override
        public Outcome decode() {
            return decoder.get();
        }
    }

    /**
     * The attempt was not sent, for example because there was no connection. The method has certainly not started.
     *
     * @param reason a clause for messages
     */
    record NotSent(String reason) implements Outcome {

        @Override
        public OutcomeKind kind() {
            return OutcomeKind.NOT_SENT;
        }
    }

    /**
     * The node refused the attempt. The method has certainly not started.
     *
     * @param refusal the reason
     * @param message a clause for messages
     * @param retryAfter how long to wait before trying a busy node again; otherwise zero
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
     * The attempt was sent or started, and the method may have run partly or completely.
     *
     * @param reason a clause for messages
     * @param cause why the outcome is unknown
     * @param callId the id with which the node can be queried for the outcome, if only the connection broke; otherwise
     *     0
     */
    record Unknown(String reason, Cause cause, long callId) implements Outcome {

        /** Why an outcome is unknown. The order of the constants is part of the wire protocol. */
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

        /** Creates an outcome that cannot be queried from the node. */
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

    /** The method of a durable task or a scheduled run has asked to start again after the delay. */
    record Snoozed(Duration delay, String reason) implements Outcome {

        private static final int MAX_REASON = 200;

        @Override
        public OutcomeKind kind() {
            return OutcomeKind.SNOOZED;
        }
    }

    /** The caller cancelled the call or stopped waiting. */
    record Cancelled() implements Outcome {

        @Override
        public OutcomeKind kind() {
            return OutcomeKind.CANCELLED;
        }
    }
}
