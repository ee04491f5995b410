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
 * Lets a set of attempts finish without delaying other calls for long. The set is the attempts of a partition before a
 * hand-over, or the attempts of a node before a shutdown. See ADR 0023.
 *
 * <p>The drain first serves new calls until the attempts that were running at its start have finished. Then the drain
 * holds new calls for a few seconds, so that the calls admitted meanwhile can finish. If these calls take longer, the
 * drain serves again. At the deadline, all remaining attempts are interrupted. A call that may not finish before the
 * deadline is therefore left to the successor, if there is one.
 *
 * <p>The monitor guards {@link #advance}. Admission reads the state without a lock.
 */
final class Drain {

    private static final Logger log = LoggerFactory.getLogger(Drain.class);

    /** How long an interrupted attempt gets to stop. */
    static final Duration STOP_WAIT = Duration.ofSeconds(2);

    private static final long FIRST_HOLD = Duration.ofSeconds(3).toNanos();
    private static final long LATER_HOLD = Duration.ofSeconds(6).toNanos();

    /** The hold before an interrupt, which lets short attempts finish. */
    private static final long LAST_HOLD = Duration.ofSeconds(2).toNanos();

    /** Added to the expected duration of a call. Also the time that held calls get to come in between two holds. */
    private static final long MARGIN = Duration.ofSeconds(1).toNanos();

    private enum DrainPhase {
        /** New calls start. */
        SERVING,
        /** Only nested calls start, and calls that may be quick while a slower attempt is still running. */
        HOLDING,
        /** Nothing starts. */
        CLOSED
    }

    /**
     * The scope and the time limits of a drain.
     *
     * @param name a description of the drain, for the log
     * @param scope selects the attempts to wait for
     * @param restartable selects the attempts that run again elsewhere after an interrupt, and so get a shorter wait
     * @param needed whether the drain must keep serving for attempts outside its scope
     * @param stop the reason for interrupts; null for a drain that holds once, interrupts nothing and may fail
     * @param limit the time until the deadline
     * @param longestHold the upper limit of a hold, well below the time that callers wait
     */
    record DrainRules(
            String name,
            Predicate<RunningAttempt> scope,
            Predicate<RunningAttempt> restartable,
            BooleanSupplier needed,
            @Nullable StopCause stop,
            Duration limit,
            Duration longestHold) {}

    private final DrainRules rules;
    private final Set<RunningAttempt> running;
    private final CallEstimates estimates;
    private final long deadline;
    private final long restartDeadline;
    private final CompletableFuture<Boolean> done = new CompletableFuture<>();

    /**
     * The attempts that were running when this drain interrupted some. They are waited for even if they ignore the
     * interrupt.
     */
    private final Set<RunningAttempt> interrupted = ConcurrentHashMap.newKeySet();

    private volatile DrainPhase phase = DrainPhase.SERVING;

    /** The attempts that must finish before the next hold. */
    private volatile List<RunningAttempt> awaited;

    private volatile long servesUntil;
    private long holdStart;
    private long holdEnd;
    private long shortestHold = FIRST_HOLD;

    /**
     * @param running the executor's live set of attempts
     * @param durations the recent durations of a task, by its name
     */
    Drain(
            DrainRules rules,
            Set<RunningAttempt> running,
            Function<String, @Nullable RecentDurations> durations,
            long now) {
        this.rules = rules;
        this.running = running;
        this.estimates = new CallEstimates(running, durations, rules.limit().dividedBy(2));
        this.deadline = now + rules.limit().toNanos();
        this.restartDeadline = now + rules.limit().toNanos() / 4;
        this.servesUntil = now;
        this.awaited = unfinished();
        if (rules.stop() == null) {
            hold(now, deadline - now);
        }
    }

    /** Completes when the drain is over, with whether all attempts have finished. */
    CompletableFuture<Boolean> done() {
        return done;
    }

    boolean isClosed() {
        return phase == DrainPhase.CLOSED;
    }

    /** Does not wait for the next {@link #advance}, or a caller could start its next long call in between. */
    boolean isServing(long now) {
        return phase == DrainPhase.SERVING
                && (now - servesUntil < 0
                        || awaited.stream().anyMatch(entry -> isAwaited(entry, now))
                        || rules.needed().getAsBoolean());
    }

    private boolean isAwaited(RunningAttempt entry, long now) {
        return running.contains(entry)
                && (now - restartDeadline < 0
                        || entry.isCancelled()
                        || !rules.restartable().test(entry));
    }

    /**
     * Returns whether a direct call may start.
     *
     * @param hasSuccessor whether another node can execute the call after the drain
     */
    boolean admits(RunningAttempt call, boolean hasSuccessor, long now) {
        if (isClosed()) {
            return false;
        }
        if (call.details().depth() > 0 && running.stream().anyMatch(entry -> mayEnclose(entry, call.details()))) {
            return true;
        }
        Estimate estimate = estimates.estimate(call);
        // Waiting for the successor is better than an interrupt, which fails the call.
        if (hasSuccessor && estimate.longest().toNanos() + MARGIN > deadline - now) {
            return false;
        }
        return isServing(now) || estimate.mayBeQuick() && deadline - now > MARGIN && waitsForSlowAttempt();
    }

    private boolean waitsForSlowAttempt() {
        return running.stream()
                .anyMatch(entry -> entry.runningFor().compareTo(CallEstimates.QUICK) >= 0 && isUnfinished(entry));
    }

    void recordSuccess(RunningAttempt attempt, Duration took) {
        estimates.recordSuccess(attempt, took);
    }

    /**
     * Only a shallower attempt can wait for the call. So a stream of nested calls from elsewhere cannot keep the drain
     * open.
     */
    private boolean mayEnclose(RunningAttempt entry, Attempt call) {
        return entry.hasStarted()
                && entry.details().depth() < call.depth()
                && rules.scope().test(entry);
    }

    /** Leaves out attempts that were stopped for another reason, such as a timeout, and have ignored that. */
    private boolean isUnfinished(RunningAttempt entry) {
        return rules.scope().test(entry) && (interrupted.contains(entry) || !entry.ignoresStop(STOP_WAIT));
    }

    private List<RunningAttempt> unfinished() {
        return running.stream().filter(this::isUnfinished).toList();
    }

    /** Moves to the next phase when due. The executor's watchdog calls this method every few milliseconds. */
    synchronized void advance(long now) {
        if (done.isDone()) {
            return;
        }
        List<RunningAttempt> open = unfinished();
        if (phase == DrainPhase.SERVING) {
            serve(open, now);
        }
        if (phase == DrainPhase.HOLDING) {
            continueHold(open, now);
        }
        if (phase == DrainPhase.CLOSED) {
            // Read again: an attempt may have been admitted just before the phase changed.
            boolean idle = unfinished().isEmpty();
            if (idle || now - deadline >= STOP_WAIT.toNanos()) {
                done.complete(idle);
            }
        }
    }

    private void serve(List<RunningAttempt> open, long now) {
        awaited = awaited.stream().filter(new HashSet<>(open)::contains).toList();
        if (!isServing(now)) {
            hold(now, holdFor(open, shortestHold));
        } else if (now - servesUntil >= 0 && deadline - now <= holdFor(open, LAST_HOLD)) {
            hold(now, deadline - now);
        }
    }

    /** Returns how long the running direct calls probably need. Ignores those that need more than the longest hold. */
    private long holdFor(List<RunningAttempt> open, long atLeast) {
        long atMost = rules.longestHold().toNanos();
        long hold = Math.min(atLeast, atMost);
        for (RunningAttempt entry : open) {
            Duration usual = entry.isDurable() ? null : estimates.usualDuration(entry.taskName());
            long needs = usual == null ? 0 : usual.minus(entry.runningFor()).toNanos() + MARGIN;
            hold = needs > atMost ? hold : Math.max(hold, needs);
        }
        return hold;
    }

    private void hold(long now, long nanos) {
        phase = DrainPhase.HOLDING;
        holdStart = now;
        holdEnd = now + nanos;
    }

    private void continueHold(List<RunningAttempt> open, long now) {
        StopCause stop = rules.stop();
        if (open.isEmpty()) {
            phase = DrainPhase.CLOSED;
        } else if (stop == null) {
            if (now - deadline >= 0) {
                done.complete(false);
            }
        } else if (now - deadline >= 0) {
            phase = DrainPhase.CLOSED;
            log.warn(
                    "The {} timed out, so these tasks are interrupted: {}."
                            + " To give tasks more time, raise spring.lifecycle.timeout-per-shutdown-phase",
                    rules.name(),
                    open.stream().map(RunningAttempt::details).toList());
            interrupted.addAll(open);
            open.forEach(entry -> entry.stop(stop));
        } else if (now - holdEnd >= 0 && deadline - now > FIRST_HOLD) {
            awaited = open;
            servesUntil = now + MARGIN;
            shortestHold = LATER_HOLD;
            phase = DrainPhase.SERVING;
        } else if (now - holdStart >= LAST_HOLD && !rules.needed().getAsBoolean()) {
            restartElsewhere(open, stop);
        }
    }

    /** Interrupts the restartable attempts once only they, nested calls and quick calls are left. */
    private void restartElsewhere(List<RunningAttempt> open, StopCause stop) {
        if (open.stream()
                .filter(entry -> entry.details().depth() == 0
                        && !estimates.estimate(entry).mayBeQuick())
                .allMatch(rules.restartable())) {
            interrupted.addAll(open);
            for (RunningAttempt entry : open) {
                if (rules.restartable().test(entry) && !entry.isCancelled()) {
                    log.info(
                            "Task {} is interrupted for the {} and will run again"
                                    + ", so that the hand-over need not wait for this durable task",
                            entry.details(),
                            rules.name());
                    entry.stop(stop);
                }
            }
        }
    }
}
