package org.hatask.internal.durable.schedule;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.hatask.HaTaskTimeoutException;
import org.hatask.NodeLoss;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.dispatch.RetryPolicy;
import org.hatask.internal.durable.model.Avoidance;
import org.hatask.internal.durable.model.FailureText;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.health.DatabaseOutages;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;

/**
 * Holds the record of a declared schedule in the coordination store, and defines its changes. The component names are keys of the JSON.
 *
 * @param task the name of the task, for human readers
 * @param storedBy the incarnations that run the schedule from a task store. No other node starts a run while there are any
 * @param timetable null while the task store has the scheduled times
 * @param declarations the nodes without a task store that declare the schedule
 * @param run the unfinished run, which is for the next scheduled time; null between two runs
 * @param busyUntil until when a run has kept the next run from starting: the start of its latest retry, or its end; or null
 * @param failure the failure of the last run, until an operator dismisses it; null otherwise
 */
record CoordinatedSchedule(
        String task,
        List<String> storedBy,
        @Nullable Timetable timetable,
        Declarations declarations,
        @Nullable OpenRun run,
        @Nullable Instant busyUntil,
        @Nullable RunFailure failure) {

    /** A run fails after this many nodes have died during the run, which may be the cause. */
    private static final int DEATHS_TO_FAIL = 2;

    private static final Duration CLOCK_TOLERANCE = Duration.ofMinutes(1);

    /**
     * A run that has not finished.
     *
     * @param owner the incarnation that executes the attempt; null while the run waits for its next attempt
     * @param attempt the number of the last attempt
     * @param failures how many attempts have failed or timed out
     * @param nodeDeaths how many attempts were lost with their node
     * @param dueAt the earliest start of the next attempt
     * @param avoidance the incarnations on which the run has failed
     * @param ownerStops whether the owner is shutting down, so that its loss does not count as a node death
     */
    record OpenRun(
            @Nullable String owner,
            Instant startedAt,
            int attempt,
            int failures,
            int nodeDeaths,
            Instant dueAt,
            Avoidance avoidance,
            boolean ownerStops) {

        OpenRun {
            startedAt = StoredTimes.normalize(startedAt);
            dueAt = StoredTimes.normalize(dueAt);
            avoidance = Objects.requireNonNullElse(avoidance, Avoidance.NONE);
        }

        /** See {@link Avoidance#beforeFailure}. */
        OpenRun beforeFailure(Collection<String> others) {
            return new OpenRun(
                    owner,
                    startedAt,
                    attempt,
                    failures,
                    nodeDeaths,
                    dueAt,
                    avoidance.beforeFailure(others),
                    ownerStops);
        }

        /** Returns the run as it waits for the attempt after this one. */
        OpenRun waiting(int allowedFailures, int allFailures, int allDeaths, Instant nextAt) {
            Avoidance nodes =
                    allFailures > failures ? avoidance.afterFailureOn(Objects.requireNonNull(owner)) : avoidance;
            Avoidance next = nodes.forAttemptAt(nextAt, allFailures, allowedFailures);
            return new OpenRun(null, startedAt, attempt, allFailures, allDeaths, nextAt, next, false);
        }
    }

    record RunFailure(Instant at, String error) {

        RunFailure {
            at = StoredTimes.normalize(at);
            error = OneLine.of(error, TaskFailure.MAX_MESSAGE);
        }
    }

    CoordinatedSchedule {
        storedBy = List.copyOf(storedBy);
        busyUntil = busyUntil == null ? null : StoredTimes.normalize(busyUntil);
        Objects.requireNonNull(declarations);
        if (run != null && timetable == null) {
            throw new IllegalArgumentException("A run needs a scheduled time");
        }
    }

    static CoordinatedSchedule create(TaskDefinition task, List<String> storedBy, @Nullable Timetable timetable) {
        return new CoordinatedSchedule(task.name(), storedBy, timetable, Declarations.NONE, null, null, null);
    }

    @Nullable
    String owner() {
        return run == null ? null : run.owner();
    }

    /** Returns when a node may start the next attempt. */
    Instant dueAt() {
        if (timetable == null || owner() != null || !storedBy.isEmpty()) {
            return StoredTimes.NEVER;
        }
        return run != null ? run.dueAt() : timetable.next();
    }

    /**
     * Returns whether no node has a reason to change this record until the given time. An operator may dismiss a failure at any time.
     *
     * @param nodesWithTask the incarnations of the members that have the task
     */
    boolean restsUntil(Instant time, Set<String> nodesWithTask) {
        return run == null && failure == null && dueAt().isAfter(time) && declarations.isAgreedBy(nodesWithTask);
    }

    /** Returns whether a run has started or ended in the future, which shows that clocks differ. */
    boolean isAheadOf(Instant now) {
        return StoredTimes.later(run == null ? now : run.startedAt(), busyUntil).isAfter(now.plus(CLOCK_TOLERANCE));
    }

    /** Adds the declaration of a node without a task store, and applies its timings if that declaration is the newest. */
    CoordinatedSchedule declare(TaskDefinition definition, Node self, Predicate<String> isLive, Instant now) {
        Declarations.Declaration own = Declarations.Declaration.of(
                self, definition.schedule().timings().toString());
        Declarations live = declarations.withDeclaration(own, now).retainNodes(isLive, now);
        // After nodes with a task store, the schedule is not new, and its last run may have been just now.
        Duration initialDelay = storedBy.isEmpty() ? definition.schedule().initialDelay() : null;
        Timetable times = timetable != null
                ? timetable
                : Timetable.create(definition.schedule().timings(), now, initialDelay);
        if (live.isNewest(own)) {
            times = times.withTimings(definition.schedule().timings(), now, run != null);
        }
        return new CoordinatedSchedule(task, List.of(), times, live, run, busyUntil, failure);
    }

    CoordinatedSchedule claim(String incarnation, Instant now) {
        if (run == null || run.attempt() == 0) {
            return withRun(new OpenRun(incarnation, now, 1, 0, 0, now, Avoidance.NONE, false));
        }
        OpenRun retry = new OpenRun(
                incarnation,
                run.startedAt(),
                run.attempt() + 1,
                run.failures(),
                run.nodeDeaths(),
                now,
                run.avoidance(),
                false);
        return new CoordinatedSchedule(task, storedBy, timetable, declarations, retry, now, failure);
    }

    CoordinatedSchedule withStoppingOwner() {
        OpenRun open = Objects.requireNonNull(run);
        return withRun(new OpenRun(
                owner(),
                open.startedAt(),
                open.attempt(),
                open.failures(),
                open.nodeDeaths(),
                open.dueAt(),
                open.avoidance(),
                true));
    }

    /**
     * Applies the outcome of the owner's attempt, with the rules of durable tasks.
     *
     * @param others the other incarnations that could run a retry
     */
    CoordinatedSchedule afterAttempt(
            TaskDefinition definition, Outcome outcome, Collection<String> others, Instant now) {
        OpenRun open = Objects.requireNonNull(run);
        RetryPolicy policy = retryPolicy(definition, outcome);
        int declared = definition.retry().maxAttempts();
        return switch (outcome) {
            case Outcome.Succeeded _ -> finish(definition, null, now);
            case Outcome.Snoozed snoozed ->
                withRun(open.waiting(declared, open.failures(), open.nodeDeaths(), now.plus(snoozed.delay())));
            case Outcome.Refused _ ->
                withRun(new OpenRun(
                        null,
                        open.startedAt(),
                        open.attempt() - 1,
                        open.failures(),
                        open.nodeDeaths(),
                        now.plusSeconds(1),
                        open.avoidance(),
                        false));
            case Outcome.Failed failed
            when failed.isLostCall() ->
                afterInterruption(definition, 1, "The node that executed a nested task call was lost.", now);
            case Outcome.Failed failed
            when !failed.isInterruptedCall() -> {
                int allowed = policy.allowedFailures(
                        failed, declared, definition.retry().onNodeLoss() == NodeLoss.RERUN);
                yield withRun(open.beforeFailure(others))
                        .afterFailure(definition, policy, allowed, FailureText.of(failed.error()), now);
            }
            case Outcome.Unknown unknown
            when unknown.cause() != Outcome.Unknown.Cause.INTERRUPTED -> {
                boolean retryable = unknown.timedOut()
                        && policy.coversUnknownOutcome(
                                new HaTaskTimeoutException(unknown.reason(), task, "", "", null));
                yield withRun(open.beforeFailure(others))
                        .afterFailure(definition, policy, retryable ? declared : 1, unknown.reason(), now);
            }
            case Outcome.Failed _, Outcome.Unknown _, Outcome.Cancelled _, Outcome.NotSent _, Outcome.Undecoded _ ->
                afterInterruption(
                        definition,
                        0,
                        "The run was interrupted, because its node stopped, or lost its role or its session.",
                        now);
        };
    }

    /** Ends the run as failed, whatever its retry allows. */
    CoordinatedSchedule afterFinalFailure(TaskDefinition definition, String error, Instant now) {
        return afterFailure(definition, RetryPolicy.forRuns(definition.retry()), 1, error, now);
    }

    private RetryPolicy retryPolicy(TaskDefinition definition, Outcome outcome) {
        RetryPolicy policy = RetryPolicy.forRuns(definition.retry());
        return outcome instanceof Outcome.Failed failed && DatabaseOutages.isReadOnly(failed)
                ? policy.whileReadOnly(period())
                : policy;
    }

    private @Nullable Duration period() {
        return Objects.requireNonNull(timetable).period().orElse(null);
    }

    private CoordinatedSchedule afterFailure(
            TaskDefinition definition, RetryPolicy policy, int allowedFailures, String error, Instant now) {
        OpenRun open = Objects.requireNonNull(run);
        int failures = open.failures() + 1;
        Instant retryAt = now.plus(policy.pauseAfter(Math.max(1, failures), period()));
        return failures < allowedFailures
                ? withRun(open.waiting(allowedFailures, failures, open.nodeDeaths(), retryAt))
                : finish(definition, error, now);
    }

    /** @param deaths 1 if the attempt may have killed a node, otherwise 0 */
    CoordinatedSchedule afterInterruption(TaskDefinition definition, int deaths, String reason, Instant now) {
        OpenRun open = Objects.requireNonNull(run);
        int nodeDeaths = open.nodeDeaths() + (open.ownerStops() ? 0 : deaths);
        return definition.retry().onNodeLoss() == NodeLoss.RERUN && nodeDeaths < DEATHS_TO_FAIL
                ? withRun(open.waiting(definition.retry().maxAttempts(), open.failures(), nodeDeaths, now))
                : finish(definition, reason, now);
    }

    /** Advances to the next scheduled time. Without an error, an earlier failure is resolved. */
    CoordinatedSchedule finish(TaskDefinition definition, @Nullable String error, Instant now) {
        Instant start = Objects.requireNonNull(run).startedAt();
        Timetable advanced =
                Objects.requireNonNull(timetable).afterRun(definition.schedule().misfire(), start, now);
        // The next time follows the start. So the record must still show a start by a clock that was ahead.
        Instant end = StoredTimes.later(now, start);
        RunFailure failed = error == null ? null : new RunFailure(now, error);
        return new CoordinatedSchedule(task, storedBy, advanced, declarations, null, end, failed);
    }

    CoordinatedSchedule withFailure(@Nullable RunFailure newFailure) {
        return new CoordinatedSchedule(task, storedBy, timetable, declarations, run, busyUntil, newFailure);
    }

    CoordinatedSchedule withStoredBy(List<String> incarnations) {
        return new CoordinatedSchedule(task, incarnations, timetable, declarations, run, busyUntil, failure);
    }

    private CoordinatedSchedule withRun(OpenRun newRun) {
        return new CoordinatedSchedule(task, storedBy, timetable, declarations, newRun, busyUntil, failure);
    }
}
