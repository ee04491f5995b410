package org.hatask.internal.health;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.hatask.Balance;
import org.hatask.OffRole;
import org.hatask.internal.attempt.CallCounts;
import org.hatask.internal.attempt.CallCounts.Basis;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.definition.Placement;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.RunningAttempts.OpenAttempt;

/**
 * Counts the direct calls that this node executes for all callers, and so provides the {@link CallCounts} of its heartbeats. Has no
 * thread. Times are monotonic nanoseconds. The monitor of this object guards all state.
 */
public final class CallCounter {

    private static final int PERIODS_IN_WINDOW = 60;

    /** The health timer reads the counts twenty times a second, and each sum visits all open calls. */
    private static final long SUM_INTERVAL_NANOS = Duration.ofMillis(500).toNanos();

    /** The calls of each task that have finished since the start of the period, by the name of the task. */
    private record Period(long start, Map<String, CallCounts> counts) {}

    private final long windowNanos;
    private final Supplier<List<OpenAttempt>> openCalls;
    private final Deque<Period> periods = new ArrayDeque<>();
    private List<CallCounts> sums = List.of();
    private long nextSumAt;

    /** @param openCalls supplies the direct calls that are running or queued on this node */
    public CallCounter(Duration window, Supplier<List<OpenAttempt>> openCalls, long now) {
        this.windowNanos = window.toNanos();
        this.openCalls = openCalls;
        this.nextSumAt = now;
    }

    /** Adds a call whose method has finished. */
    public void record(OpenAttempt call, Outcome outcome, long now) {
        boolean succeeded = outcome instanceof Outcome.Succeeded;
        boolean isSlow = timeOf(call) > slowAfterOf(call) || hasTimedOut(call, outcome);
        CallCounts counts = countsOf(call, succeeded, isSlow);
        synchronized (this) {
            if (periods.isEmpty() || now - periods.getLast().start() >= windowNanos / PERIODS_IN_WINDOW) {
                dropOldPeriods(now);
                periods.add(new Period(now, new HashMap<>()));
            }
            periods.getLast().counts().merge(counts.task(), counts, CallCounter::sum);
        }
    }

    /** Returns the counts of the tasks that have had calls within the window, those with the most slow calls first. */
    public List<CallCounts> counts(long now) {
        Map<String, CallCounts> byTask = new HashMap<>();
        synchronized (this) {
            if (now - nextSumAt < 0) {
                return sums;
            }
            nextSumAt = now + SUM_INTERVAL_NANOS;
            dropOldPeriods(now);
            periods.forEach(
                    period -> period.counts().forEach((task, each) -> byTask.merge(task, each, CallCounter::sum)));
        }
        // Outside the monitor, because a long queue must not delay the calls that finish meanwhile.
        for (OpenAttempt call : openCalls.get()) {
            long slowFor = timeOf(call) - slowAfterOf(call);
            // After one window, a hanging call no longer shows how the node would run a new call.
            CallCounts counts = countsOf(call, /* succeeded= */ false, slowFor > 0 && slowFor <= windowNanos);
            byTask.merge(counts.task(), counts, CallCounter::sum);
        }
        List<CallCounts> slowestFirst = byTask.values().stream()
                .sorted(Comparator.comparingLong(CallCounts::slowCalls)
                        .thenComparingLong(CallCounts::calls)
                        .reversed())
                .toList();
        synchronized (this) {
            sums = slowestFirst;
        }
        return slowestFirst;
    }

    private void dropOldPeriods(long now) {
        while (!periods.isEmpty() && now - periods.getFirst().start() >= windowNanos) {
            periods.removeFirst();
        }
    }

    /** Includes the wait for a thread only if another node could have taken the call. A set {@code slowAfter} limits only the run. */
    private static long timeOf(OpenAttempt call) {
        TaskDefinition task = call.task();
        boolean includesWait = task.placement().takesAnyNode() && !task.direct().slowAfterIsSet();
        return (includesWait ? call.age() : call.runningFor()).toNanos();
    }

    private static long slowAfterOf(OpenAttempt call) {
        return call.task().direct().slowAfter().toNanos();
    }

    /** A call that had less than half of its timeout here was cut short, by its wait or by the deadline of a calling task. */
    private static boolean hasTimedOut(OpenAttempt call, Outcome outcome) {
        return outcome instanceof Outcome.Unknown unknown
                && unknown.timedOut()
                && timeOf(call) >= call.timeout().toNanos() / 2;
    }

    private static CallCounts countsOf(OpenAttempt call, boolean succeeded, boolean isSlow) {
        boolean isCounted = succeeded || isSlow;
        long nanos = isCounted ? timeOf(call) : 0;
        return new CallCounts(
                call.task().name(),
                basisOf(call.task()),
                isCounted ? 1 : 0,
                succeeded ? 1 : 0,
                isSlow ? 1 : 0,
                nanos,
                nanos,
                succeeded ? 0 : call.age().toNanos());
    }

    /** A task that stays on its calling node is not compared, because the nodes may get very different calls. */
    private static Basis basisOf(TaskDefinition task) {
        if (task.direct().slowAfterIsSet()) {
            return Basis.SLOW_AFTER;
        }
        Placement placement = task.placement();
        return placement.hasChoiceOfNodes()
                        && placement.offRole() == OffRole.FORWARD
                        && placement.balance().strategy() != Balance.LOCAL_FIRST
                ? Basis.COMPARISON
                : Basis.NONE;
    }

    private static CallCounts sum(CallCounts a, CallCounts b) {
        return new CallCounts(
                a.task(),
                a.basis(),
                a.calls() + b.calls(),
                a.successes() + b.successes(),
                a.slowCalls() + b.slowCalls(),
                a.totalNanos() + b.totalNanos(),
                Math.max(a.maxNanos(), b.maxNanos()),
                Math.max(a.longestUnsuccessfulNanos(), b.longestUnsuccessfulNanos()));
    }
}
