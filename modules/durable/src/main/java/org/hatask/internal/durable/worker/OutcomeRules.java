package org.hatask.internal.durable.worker;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.hatask.HaTaskTimeoutException;
import org.hatask.StaleEpochException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.dispatch.RetryPolicy;
import org.hatask.internal.durable.model.FailureText;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.model.UnreadableTaskException;
import org.hatask.internal.health.DatabaseOutages;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maps the outcome of an attempt to the transition of the task's record. Thread-safe.
 *
 * <p>The rules decide whether the task succeeds, fails, runs again or is parked until an operator retries it. A <em>lost</em> attempt
 * is one whose node may have died. Such attempts count towards the parking limit, {@link TaskSupervisor#DEATHS_TO_PARK}.
 */
final class OutcomeRules {

    private static final Logger log = LoggerFactory.getLogger(OutcomeRules.class);

    /** The minimum delay before a task is due again after the busy executor of this node has refused the task. */
    private static final Duration MIN_DELAY_AFTER_REFUSAL = Duration.ofMillis(200);

    /**
     * The delay after the fence in the database has rejected a write of an outdated epoch. The delay gives the former master time to
     * detect its demotion.
     */
    private static final Duration DEMOTION_DELAY = Duration.ofSeconds(2);

    /**
     * The reason why this node is stopping. An engine failure counts towards the {@linkplain TaskSupervisor#DEATHS_TO_PARK parking limit},
     * because a task may have caused the failure.
     */
    enum StopReason {
        NONE,
        SHUTDOWN,
        ENGINE_FAILURE
    }

    private final TaskStore store;
    private final InstantSource clock;
    private final TaskCodec codec;
    private final DurableDependencies dependencies;
    private final String incarnation;
    private final Supplier<StopReason> stopReason;
    private final Map<String, RetryPolicy> retryPolicies = new ConcurrentHashMap<>();

    OutcomeRules(TaskStore store, DurableDependencies dependencies, Supplier<StopReason> stopReason) {
        this(store, store::now, dependencies, stopReason);
    }

    private OutcomeRules(
            TaskStore store, InstantSource clock, DurableDependencies dependencies, Supplier<StopReason> stopReason) {
        this.store = store;
        this.clock = clock;
        this.codec = dependencies.codec();
        this.dependencies = dependencies;
        this.incarnation = dependencies.cluster().view().self().incarnation();
        this.stopReason = stopReason;
    }

    /** Returns these rules for a fixed time. They also work in an outage, in which reading the clock of the store throws. */
    OutcomeRules at(Instant time) {
        return new OutcomeRules(store, InstantSource.fixed(time), dependencies, stopReason);
    }

    /**
     * Returns the final change of the record for an outcome. Serializing a result or an exception runs application code, which may throw.
     *
     * @param outcome the result of {@link #afterShutdownRule}
     */
    UnaryOperator<TaskRecord> finalTransition(
            ClaimedTask claimed, @Nullable Outcome outcome, @Nullable Throwable error) {
        boolean interrupted =
                outcome instanceof Outcome.Unknown unknown && unknown.cause() == Outcome.Unknown.Cause.INTERRUPTED;
        if (interrupted && stopReason.get() == StopReason.ENGINE_FAILURE) {
            return lostTransition(claimed, "The HA engine of the executing node failed.");
        }
        try {
            return transition(claimed, outcome, error);
        } catch (RuntimeException | Error e) {
            log.error(
                    "The outcome of task {} cannot be serialized; it is recorded as unknown. The task may have "
                            + "run; check its effects",
                    claimed,
                    e);
            return transition(claimed, null, e);
        }
    }

    /**
     * Returns the transition of the RUNNING record for an outcome.
     *
     * @param outcome null if the engine failed with {@code error}
     */
    UnaryOperator<TaskRecord> transition(ClaimedTask claimed, @Nullable Outcome outcome, @Nullable Throwable error) {
        return switch (outcome) {
            case null -> {
                TaskFailure failure = new TaskFailure(TaskFailure.Kind.OUTCOME_UNKNOWN, String.valueOf(error), null);
                yield record -> Transitions.markFailed(record, clock.instant(), failure, null);
            }
            case Outcome.Succeeded succeeded -> successTransition(claimed.task(), succeeded);
            case Outcome.Cancelled cancelled -> cancelTransition(claimed, cancelled);
            case Outcome _ when claimed.hasCommittedBeforeResult() -> failureAfterCommit(claimed.task(), outcome);
            case Outcome.Snoozed(var delay, var reason) ->
                record -> Transitions.snooze(record, clock.instant(), delay, reason);
            case Outcome.Failed failed -> exceptionTransition(claimed, failed);
            case Outcome.Refused refused
            when refused.refusal() == Refusal.BAD_ARGUMENTS -> setAside(refused.message(), false);
            case Outcome.Refused refused -> {
                Duration delay = Collections.max(List.of(refused.retryAfter(), MIN_DELAY_AFTER_REFUSAL));
                yield record -> Transitions.release(record, clock.instant().plus(delay));
            }
            case Outcome.Unknown unknown ->
                switch (unknown.cause()) {
                    case TIMED_OUT -> timeoutTransition(claimed, unknown);
                    case INTERRUPTED ->
                        record -> Transitions.markInterrupted(record, clock.instant(), toSentence(unknown.reason()));
                    case LOST ->
                        record -> Transitions.markOutcomeUnknown(record, clock.instant(), toSentence(unknown.reason()));
                };
            case Outcome.NotSent _, Outcome.Undecoded _ ->
                throw new IllegalStateException("Only a call to another node has the outcome " + outcome);
        };
    }

    /** Returns the final change of each member of a joined {@link Run}. Only a success or a refusal is also the outcome of the members. */
    UnaryOperator<TaskRecord> joinedTransition(
            ClaimedTask first, @Nullable Outcome outcome, @Nullable Throwable error) {
        if (outcome instanceof Outcome.Succeeded
                || (outcome instanceof Outcome.Refused refused && refused.refusal() != Refusal.BAD_ARGUMENTS)) {
            return finalTransition(first, outcome, error);
        }
        String reason = "The run of " + first.joined().size() + " joined tasks " + describeEnd(outcome)
                + ", so each task runs alone.";
        return record -> record.cancelRequested()
                ? Transitions.markCancelled(record, clock.instant())
                : Transitions.markInterrupted(record, clock.instant(), reason);
    }

    /** Omits the message of an exception, which may contain the data of another task. */
    private static String describeEnd(@Nullable Outcome outcome) {
        return switch (outcome) {
            case Outcome.Failed failed -> "threw a " + failed.error().getClass().getName();
            case Outcome.Unknown unknown -> unknown.timedOut() ? "timed out" : "was interrupted";
            case Outcome.Snoozed _ -> "snoozed";
            case Outcome.Cancelled _ -> "had a cancelled task";
            case Outcome.Refused _ -> "had unreadable arguments";
            case null, default -> "failed";
        };
    }

    /** The request for the cancellation is missing only if the store has lost it. */
    private UnaryOperator<TaskRecord> cancelTransition(ClaimedTask claimed, Outcome.Cancelled cancelled) {
        UnaryOperator<TaskRecord> withoutRequest = claimed.hasCommittedBeforeResult()
                ? failureAfterCommit(claimed.task(), cancelled)
                : record ->
                        Transitions.markInterrupted(record, clock.instant(), "The task store has lost a cancellation.");
        return record -> record.cancelRequested()
                ? Transitions.markCancelled(record, clock.instant())
                : withoutRequest.apply(record);
    }

    /** Returns the transition for an exception of the method, which is not a failure if its cause lies outside the task. */
    private UnaryOperator<TaskRecord> exceptionTransition(ClaimedTask claimed, Outcome.Failed failed) {
        if (claimed.isOrdinary(failed)) {
            return failureTransition(claimed, failed);
        }
        if (failed.isInterruptedCall()) {
            return record ->
                    Transitions.markInterrupted(record, clock.instant(), "A nested task call was interrupted.");
        }
        if (failed.isLostCall() && claimed.record().rerunsOnNodeLoss()) {
            // This counts towards the parking limit, because the call may have killed the node.
            return lostTransition(claimed, "The node that executed a nested task call was lost.");
        }
        String unreadable = findUnreadableValue(claimed.record(), failed);
        if (unreadable != null) {
            return setAside(unreadable, claimed.task().stored().then() != null);
        }
        UnaryOperator<TaskRecord> failure = failureTransition(claimed, failed);
        return record -> isFirstFenceRefusal(record, failed)
                ? Transitions.delayRerunUntil(
                        Transitions.markFenced(record, clock.instant()),
                        clock.instant().plus(DEMOTION_DELAY))
                : failure.apply(record);
    }

    /** Lets the task wait for another node. Staged children belong to the number of an attempt, so that number must not be used again. */
    private UnaryOperator<TaskRecord> setAside(String unreadable, boolean mayHaveChildren) {
        return record -> Transitions.setAside(
                mayHaveChildren
                        ? Transitions.markInterrupted(record, clock.instant(), unreadable)
                        : Transitions.release(record, clock.instant()),
                incarnation,
                unreadable);
    }

    /**
     * Returns an interruption in place of a failure that the stop of this node may have caused, and any other outcome unchanged.
     *
     * @param hasStoredStep may read the task store, and is called only during a shutdown
     */
    @Nullable
    Outcome afterShutdownRule(ClaimedTask claimed, @Nullable Outcome outcome, BooleanSupplier hasStoredStep) {
        StopReason reason = stopReason.get();
        if (reason == StopReason.NONE
                || !(outcome instanceof Outcome.Failed failed)
                || claimed.isOrdinary(failed)
                || claimed.hasCommittedBeforeResult()) {
            return outcome;
        }
        // An exception outside the steps has passed the catch blocks, which may have undone a stored step.
        boolean interrupted = failed.mayBeCausedByShutdown()
                || (reason == StopReason.SHUTDOWN
                        && policy(claimed.task()).rerunsInShutdown(failed)
                        && (claimed.isFromStep(failed) || !hasStoredStep.getAsBoolean()));
        return interrupted
                ? Outcome.Unknown.interrupted(
                        "the task threw a " + failed.error().getClass().getName() + " during the shutdown of its node")
                : failed;
    }

    /** Describes the stored value because of which the task must wait for another node; null if there is none. */
    private static @Nullable String findUnreadableValue(TaskRecord record, Outcome.Failed failed) {
        // A then task reads its values in the middle of its work, which NodeLoss.FAIL forbids to repeat.
        if (record.rerunsOnNodeLoss() || !record.isThenTask()) {
            return failed.causes()
                    .filter(UnreadableTaskException.class::isInstance)
                    .findFirst()
                    .map(Throwable::getMessage)
                    .orElse(null);
        }
        return null;
    }

    /**
     * Returns whether the fence may have rejected the task before this node detected its demotion. A second rejection in the same epoch is
     * a failure, because this node is still the master and the fence would reject every attempt.
     */
    private static boolean isFirstFenceRefusal(TaskRecord record, Outcome.Failed failed) {
        return record.epoch() != 0
                && failed.isCausedBy(StaleEpochException.class)
                && record.attempts().stream()
                        .noneMatch(earlier ->
                                earlier.epoch() == record.epoch() && earlier.end() == TaskAttempt.End.FENCED);
    }

    /** Returns the transition for a lost attempt, which counts towards the parking limit. */
    UnaryOperator<TaskRecord> lostTransition(ClaimedTask claimed, String reason) {
        if (claimed.hasCommittedBeforeResult()) {
            return failureAfterCommit(claimed.task(), new Outcome.Unknown(reason, false));
        }
        return record -> claimed.hasAdvanced()
                ? Transitions.markLostAdvancing(record, clock.instant(), reason, TaskSupervisor.DEATHS_TO_PARK)
                : Transitions.markLost(record, clock.instant(), reason, TaskSupervisor.DEATHS_TO_PARK);
    }

    /** Fails the task for good, because each further attempt would repeat the changes that this attempt has committed. */
    private UnaryOperator<TaskRecord> failureAfterCommit(TaskDefinition task, Outcome outcome) {
        TaskFailure.Kind kind = switch (outcome) {
            case Outcome.Unknown unknown ->
                unknown.timedOut() ? TaskFailure.Kind.TIMED_OUT : TaskFailure.Kind.OUTCOME_UNKNOWN;
            case Outcome.Failed _,
                    Outcome.Snoozed _,
                    Outcome.Cancelled _,
                    Outcome.Succeeded _,
                    Outcome.Refused _,
                    Outcome.NotSent _,
                    Outcome.Undecoded _ -> TaskFailure.Kind.THREW;
        };
        String error = outcome instanceof Outcome.Failed failed ? text(codec.writeErrorForStore(task, failed)) : null;
        TaskFailure failure = new TaskFailure(kind, FailureText.afterCommit(outcome), error);
        return record -> Transitions.markFailed(record, clock.instant(), failure, null);
    }

    private UnaryOperator<TaskRecord> successTransition(TaskDefinition task, Outcome.Succeeded succeeded) {
        String json = text(codec.writeResult(task, succeeded.value()));
        return record -> {
            TaskRecord done = Transitions.markSucceeded(record, clock.instant(), json);
            if (store.fits(done)) {
                return done;
            }
            String problem = "Task " + record
                    + " succeeded and is not executed again, but its result is too large for the task store: "
                    + json.length() + " characters of JSON, " + store.describeSizeLimit()
                    + ". Store the data elsewhere and return a reference.";
            return Transitions.markSucceeded(record, clock.instant(), text(codec.writeLostResult(problem)));
        };
    }

    /** Removes the result and the serialized exception from a record that the store has rejected. The state and the message stay. */
    TaskRecord withoutValues(TaskRecord rejected, Throwable rejection) {
        return rejected.edit(draft -> {
            if (draft.result != null) {
                draft.result = text(codec.writeLostResult("Task " + rejected
                        + " succeeded and is not executed again, but its result could not be stored: "
                        + OneLine.of(rejection.toString(), TaskFailure.MAX_MESSAGE)));
            }
            if (draft.failure != null) {
                draft.failure = new TaskFailure(draft.failure.kind(), draft.failure.message(), null);
            }
        });
    }

    private static String text(byte[] json) {
        return new String(json, StandardCharsets.UTF_8);
    }

    private UnaryOperator<TaskRecord> failureTransition(ClaimedTask claimed, Outcome.Failed failed) {
        TaskDefinition task = claimed.task();
        String error = text(codec.writeErrorForStore(task, failed));
        String message = FailureText.of(failed.error());
        boolean readOnly = isReadOnlyOutage(claimed.record(), failed);
        TaskFailure.Kind kind = readOnly ? TaskFailure.Kind.READ_ONLY : TaskFailure.Kind.THREW;
        String step = claimed.failedStep(thrown -> failed.causes().anyMatch(cause -> cause == thrown));
        TaskFailure failure = new TaskFailure(kind, message, error, step);
        RetryPolicy policy = readOnly ? policy(task).whileReadOnly(claimed.schedulePeriod()) : policy(task);
        return record -> {
            boolean outlastsOutage = record.rerunsOnNodeLoss() && !claimed.isOrdinary(failed);
            int allowed = policy.allowedFailures(failed, record.maxAttempts(), outlastsOutage);
            Duration delay = policy.pauseAfter(record.failures() + 1, claimed.schedulePeriod());
            return Transitions.markFailed(beforeFailure(task, record), clock.instant(), failure, delay, allowed);
        };
    }

    /** A lost connection continues such an outage, because an operator may stop the former primary at any time. */
    private static boolean isReadOnlyOutage(TaskRecord record, Outcome.Failed failed) {
        return DatabaseOutages.isReadOnly(failed) || (record.hasFailedAsReadOnly() && DatabaseOutages.caused(failed));
    }

    private UnaryOperator<TaskRecord> timeoutTransition(ClaimedTask claimed, Outcome.Unknown unknown) {
        String step = claimed.failedStep(thrown -> Outcome.Failed.of(thrown).isCausedBy(InterruptedException.class));
        TaskFailure failure = new TaskFailure(TaskFailure.Kind.TIMED_OUT, toSentence(unknown.reason()), null, step);
        RetryPolicy policy = policy(claimed.task());
        return record -> {
            boolean retryable = policy.coversUnknownOutcome(new HaTaskTimeoutException(
                    unknown.reason(), record.task(), record.id(), String.valueOf(record.lastNode()), null));
            Duration delay = policy.pauseAfter(record.failures() + 1, claimed.schedulePeriod());
            return Transitions.markFailed(
                    beforeFailure(claimed.task(), record), clock.instant(), failure, retryable ? delay : null);
        };
    }

    private TaskRecord beforeFailure(TaskDefinition task, TaskRecord record) {
        List<String> others =
                dependencies.candidatesForRetry(task).map(Node::id).toList();
        return record.edit(draft -> draft.avoidance = record.avoidance().beforeFailure(others));
    }

    private RetryPolicy policy(TaskDefinition task) {
        return retryPolicies.computeIfAbsent(task.name(), name -> RetryPolicy.forRuns(task.retry()));
    }

    private static String toSentence(String reason) {
        return Character.toUpperCase(reason.charAt(0)) + reason.substring(1) + ".";
    }
}
