package org.hatask.internal.execute;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import org.hatask.internal.execute.CallEstimates.Estimate;
import org.hatask.internal.execute.RunningAttempt.StopCause;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings a set of {@linkplain Attempt attempts} to an end before a hand-over (a planned change of the master) or a
 * shutdown, without delaying new calls for long. The set is called the <em>scope</em>: the {@code MASTER} attempts of
 * the partition that is handed over, or the other attempts of a node that shuts down.
 *
 * <p>Refusing all new calls at once would let one long attempt block every caller. So the drain alternates between
 * <em>serving</em>, in which new calls start, and a short <em>hold</em>, in which new calls are refused. No call is
 * queued here: the caller of a refused call waits and sends the call again. The steps are:
 *
 * <ol>
 *   <li>Serve until the attempts that were running at the start have finished.
 *   <li>Hold for a few seconds, so that the calls that started during step 1 can finish. When no attempt is left, the
 *       drain closes and is complete.
 *   <li>If attempts are left after the hold, go back to step 1 and wait for those attempts.
 *   <li>Shortly before the deadline, hold in any case. At the deadline, close, interrupt all remaining attempts, and
 *       wait up to {@link #STOP_WAIT} for them.
 * </ol>
 *
 * <p>There are two special cases. A <em>restartable</em> attempt is a durable task that runs again after an interrupt.
 * Step 1 waits for such attempts only during the first quarter of the time limit, and a hold may interrupt them before
 * the deadline. A drain that {@linkplain DrainRules#neverInterrupts never interrupts} consists of a single hold.
 *
 * <p>{@link #admits} lists the rules for a new call. The design is explained in {@code
 * docs/adr/0023-a-drain-serves-calls.md}.
 *
 * <p>Thread-safe. Only the synchronized method {@link #advance} changes the phase; {@link #admits} reads the state
 * without a lock. All {@code long} times and durations are nanoseconds of the monotonic clock.
 */
final class Drain {

    private static final Logger log = LoggerFactory.getLogger(Drain.class);

    /** How long an interrupted attempt gets to stop. */
    static final Duration STOP_WAIT = Duration.ofSeconds(2);

    /** The minimum length of the first hold, unless {@link DrainRules#longestHold} is shorter. */
    private static final long MIN_FIRST_HOLD = Duration.ofSeconds(3).toNanos();

    /** The minimum length of later holds. The value is higher, because the first hold was too short. */
    private static final long MIN_LATER_HOLD = Duration.ofSeconds(6).toNanos();

    /** How long a hold should last before the drain interrupts attempts, so that short attempts can finish. */
    private static final long MIN_HOLD_BEFORE_INTERRUPT = Duration.ofSeconds(2).toNanos();

    /** A safety margin that is added to the expected duration of a call. */
    private static final long ESTIMATE_MARGIN = Duration.ofSeconds(1).toNanos();

    /** The shortest time of serving between two holds, in which the refused callers can send their calls again. */
    private static final long MIN_SERVING_TIME = Duration.ofSeconds(1).toNanos();

    /** With no more than this time left until the deadline, a hold continues and the drain does not serve again. */
    private static final long MIN_TIME_TO_SERVE_AGAIN = Duration.ofSeconds(3).toNanos();

    private enum DrainPhase {
        /** New calls start. */
        SERVING,
        /** New calls are refused, with the exceptions that {@link Drain#admits} lists. */
        HOLDING,
        /** Nothing starts. */
        CLOSED
    }

    /**
     * The scope and the time limits of a drain.
     *
     * @param name a description for the log, such as "shutdown of node n1"
     * @param scope selects the attempts to wait for
     * @param restartable selects the attempts that run again after an interrupt
     * @param mustKeepServing whether other running tasks may still make calls that only this node can execute. While
     *     this is true, the drain postpones holds until shortly before the deadline
     * @param interruptCause the cause with which attempts are interrupted; null for a drain that {@linkplain
     *     #neverInterrupts never interrupts}
     * @param limit the time from the start of the drain to its deadline
     * @param longestHold the maximum length of a hold, well below the time after which a refused caller gives up
     */
    record DrainRules(
            String name,
            Predicate<RunningAttempt> scope,
            Predicate<RunningAttempt> restartable,
            BooleanSupplier mustKeepServing,
            @Nullable StopCause interruptCause,
            Duration limit,
            Duration longestHold) {

        /** Returns whether the drain gives up at the deadline instead of interrupting attempts. */
        boolean neverInterrupts() {
            return interruptCause == null;
        }
    }

    private final DrainRules rules;

    /**
     * All queued and running attempts of this node, including those outside the scope. The executor updates the set.
     */
    private final Set<RunningAttempt> runningAttempts;

    private final CallEstimates estimates;
    private final long deadline;
    private final long endOfWaitForRestartable;
    private final CompletableFuture<Boolean> completion = new CompletableFuture<>();

    /**
     * The attempts in the scope at the moments when this drain sent interrupts, whether or not they received one. They
     * count as unfinished even if they ignore the interrupt.
     */
    private final Set<RunningAttempt> attemptsAtInterrupt = ConcurrentHashMap.newKeySet();

    private volatile DrainPhase phase = DrainPhase.SERVING;

    /** The attempts that step 1 waits for: those that were unfinished when the drain last started to serve. */
    private volatile List<RunningAttempt> awaitedAttempts;

    private volatile long earliestHoldStart;
    private long holdStart;
    private long holdEnd;
    private long shortestHold = MIN_FIRST_HOLD;

    /**
     * @param runningAttempts the executor's live set of attempts
     * @param durations the recent durations of a task, by its name
     */
    Drain(
            DrainRules rules,
            Set<RunningAttempt> runningAttempts,
            Function<String, @Nullable RecentDurations> durations,
            long now) {
        this.rules = rules;
        this.runningAttempts = runningAttempts;
        // A task that has never succeeded on this node is assumed to need half of the time limit.
        this.estimates =
                new CallEstimates(runningAttempts, durations, rules.limit().dividedBy(2));
        this.deadline = now + rules.limit().toNanos();
        // An interrupt does not fail a restartable attempt, so such an attempt gets only a quarter of the limit.
        this.endOfWaitForRestartable = now + rules.limit().toNanos() / 4;
        this.earliestHoldStart = now;
        this.awaitedAttempts = unfinishedAttempts();
        if (rules.neverInterrupts()) {
            startHold(now, deadline - now);
        }
    }

    /**
     * Returns a future that completes when the drain is over. The value is true if all attempts in the scope have
     * finished, and false otherwise.
     */
    CompletableFuture<Boolean> done() {
        return completion;
    }

    boolean isClosed() {
        return phase == DrainPhase.CLOSED;
    }

    /**
     * Returns whether the drain is serving new calls. The result is false as soon as step 1 is over, even before {@link
     * #advance} has changed the phase. Otherwise a caller could start its next long call in that gap.
     */
    boolean isServing(long now) {
        return phase == DrainPhase.SERVING
                && (now - earliestHoldStart < 0
                        || awaitedAttempts.stream().anyMatch(attempt -> isAwaited(attempt, now))
                        || rules.mustKeepServing().getAsBoolean());
    }

    /** Returns whether step 1 still waits for this attempt. */
    private boolean isAwaited(RunningAttempt attempt, long now) {
        return runningAttempts.contains(attempt)
                && (now - endOfWaitForRestartable < 0
                        || attempt.isCancelled()
                        || !rules.restartable().test(attempt));
    }

    /**
     * Returns whether a direct call may start, which is a call that is not stored as a durable task. The first matching
     * rule decides:
     *
     * <ol>
     *   <li>A closed drain refuses every call.
     *   <li>A nested call (one that a task makes) starts if its parent task may be in the scope. Otherwise the drain
     *       would wait for the parent, and the parent for the refused call.
     *   <li>If there is a successor, a call that might run past the deadline is refused.
     *   <li>While the drain is serving, the call starts.
     *   <li>During a hold, the call starts only if it is probably quick, the deadline is not imminent, and the drain
     *       must wait for a slow attempt anyway.
     * </ol>
     *
     * @param hasSuccessor whether there is a successor, which is another node that can execute the call after the drain
     */
    boolean admits(RunningAttempt newAttempt, boolean hasSuccessor, long now) {
        if (isClosed()) {
            return false;
        }
        if (newAttempt.details().depth() > 0
                && runningAttempts.stream().anyMatch(attempt -> mayBeParentOf(attempt, newAttempt.details()))) {
            return true;
        }
        Estimate estimate = estimates.estimate(newAttempt);
        // The call might still be running at the deadline, and the interrupt would fail the call.
        // Refuse the call, so that the caller waits for the successor instead.
        if (hasSuccessor && estimate.longest().toNanos() + ESTIMATE_MARGIN > deadline - now) {
            return false;
        }
        return isServing(now) || estimate.mayBeQuick() && deadline - now > ESTIMATE_MARGIN && waitsForSlowAttempt();
    }

    private boolean waitsForSlowAttempt() {
        return runningAttempts.stream()
                .anyMatch(attempt -> attempt.runningFor().compareTo(CallEstimates.QUICK) >= 0 && isUnfinished(attempt));
    }

    void recordSuccess(RunningAttempt attempt, Duration took) {
        estimates.recordSuccess(attempt, took);
    }

    /**
     * Returns whether the running attempt may have made the new call. The real parent is unknown, but a parent has a
     * lower {@linkplain Nesting depth} than its calls. Comparing depths keeps nested calls from admitting each other,
     * which could prolong the drain until the deadline.
     */
    private boolean mayBeParentOf(RunningAttempt attempt, Attempt newAttempt) {
        return attempt.hasStarted()
                && attempt.details().depth() < newAttempt.depth()
                && rules.scope().test(attempt);
    }

    /**
     * Returns whether the attempt is in the scope and is worth waiting for. An attempt is not worth waiting for if it
     * was interrupted for another reason, such as its timeout, and has ignored that interrupt for {@link #STOP_WAIT}.
     */
    private boolean isUnfinished(RunningAttempt attempt) {
        return rules.scope().test(attempt)
                && (attemptsAtInterrupt.contains(attempt) || !attempt.ignoresStop(STOP_WAIT));
    }

    private List<RunningAttempt> unfinishedAttempts() {
        return runningAttempts.stream().filter(this::isUnfinished).toList();
    }

    /** Moves to the next phase when due. The executor's watchdog calls this method every few milliseconds. */
    synchronized void advance(long now) {
        if (completion.isDone()) {
            return;
        }
        List<RunningAttempt> unfinishedAttempts = unfinishedAttempts();
        if (phase == DrainPhase.SERVING) {
            startHoldIfDue(unfinishedAttempts, now);
        }
        if (phase == DrainPhase.HOLDING) {
            continueHold(unfinishedAttempts, now);
        }
        if (phase == DrainPhase.CLOSED) {
            // Read again: an attempt may have been admitted just before the phase changed.
            boolean allFinished = unfinishedAttempts().isEmpty();
            if (allFinished || now - deadline >= STOP_WAIT.toNanos()) {
                completion.complete(allFinished);
            }
        }
    }

    /** Starts a hold if step 1 is over, or the final hold if the deadline is near. */
    private void startHoldIfDue(List<RunningAttempt> unfinishedAttempts, long now) {
        awaitedAttempts = awaitedAttempts.stream()
                .filter(new HashSet<>(unfinishedAttempts)::contains)
                .toList();
        if (!isServing(now)) {
            startHold(now, holdNanos(unfinishedAttempts, shortestHold));
        } else if (now - earliestHoldStart >= 0
                && deadline - now <= holdNanos(unfinishedAttempts, MIN_HOLD_BEFORE_INTERRUPT)) {
            startHold(now, deadline - now);
        }
    }

    /**
     * Returns the length of a hold in which the running direct calls will probably finish. Calls that need more than
     * the longest hold are ignored.
     */
    private long holdNanos(List<RunningAttempt> unfinishedAttempts, long atLeast) {
        long atMost = rules.longestHold().toNanos();
        long hold = Math.min(atLeast, atMost);
        for (RunningAttempt attempt : unfinishedAttempts) {
            Duration usualDuration = attempt.isDurable() ? null : estimates.usualDuration(attempt.taskName());
            long remainingNanos = usualDuration == null
                    ? 0
                    : usualDuration.minus(attempt.runningFor()).toNanos() + ESTIMATE_MARGIN;
            hold = remainingNanos > atMost ? hold : Math.max(hold, remainingNanos);
        }
        return hold;
    }

    private void startHold(long now, long nanos) {
        phase = DrainPhase.HOLDING;
        holdStart = now;
        holdEnd = now + nanos;
    }

    /** Checks a hold in progress, and closes the drain, serves again or interrupts attempts if that is due. */
    private void continueHold(List<RunningAttempt> unfinishedAttempts, long now) {
        StopCause cause = rules.interruptCause();
        if (unfinishedAttempts.isEmpty()) {
            phase = DrainPhase.CLOSED;
        } else if (cause == null) {
            if (now - deadline >= 0) {
                completion.complete(false);
            }
        } else if (now - deadline >= 0) {
            phase = DrainPhase.CLOSED;
            log.warn(
                    "The {} timed out, so these tasks are interrupted: {}."
                            + " To give tasks more time, raise spring.lifecycle.timeout-per-shutdown-phase",
                    rules.name(),
                    unfinishedAttempts.stream().map(RunningAttempt::details).toList());
            attemptsAtInterrupt.addAll(unfinishedAttempts);
            unfinishedAttempts.forEach(attempt -> attempt.stop(cause));
        } else if (now - holdEnd >= 0 && deadline - now > MIN_TIME_TO_SERVE_AGAIN) {
            // The hold was too short. Serve the refused callers, and hold again when these attempts have finished.
            awaitedAttempts = unfinishedAttempts;
            earliestHoldStart = now + MIN_SERVING_TIME;
            shortestHold = MIN_LATER_HOLD;
            phase = DrainPhase.SERVING;
        } else if (now - holdStart >= MIN_HOLD_BEFORE_INTERRUPT
                && !rules.mustKeepServing().getAsBoolean()) {
            interruptRestartableAttempts(unfinishedAttempts, cause);
        }
    }

    /**
     * Interrupts the restartable attempts if nothing else delays the drain, that is, if every other attempt is a nested
     * call or is probably quick.
     */
    private void interruptRestartableAttempts(List<RunningAttempt> unfinishedAttempts, StopCause cause) {
        if (unfinishedAttempts.stream()
                .filter(attempt -> attempt.details().depth() == 0
                        && !estimates.estimate(attempt).mayBeQuick())
                .allMatch(rules.restartable())) {
            attemptsAtInterrupt.addAll(unfinishedAttempts);
            for (RunningAttempt attempt : unfinishedAttempts) {
                if (rules.restartable().test(attempt) && !attempt.isCancelled()) {
                    log.info(
                            "Task {} is interrupted for the {} and will run again"
                                    + ", so that the hand-over need not wait for this durable task",
                            attempt.details(),
                            rules.name());
                    attempt.stop(cause);
                }
            }
        }
    }
}
