package org.hatask.internal.failure;

import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreaker.State;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig.SlidingWindowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.hatask.NodeHealthChangedEvent.Status;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * The judgement of one process: a circuit breaker of Resilience4j, and around it what that lacks. Created once for a process,
 * dropped with it. Its monitor guards everything; nothing is called from within but the breaker.
 *
 * <ul>
 *   <li>Every bad answer is an error to the breaker, slow or not, so there is one rate and not two.
 *   <li>Durations are normalised so that each task's own threshold is the breaker's.
 *   <li>Every change of the breaker's state begins a new generation, and an outcome counts only in the generation in which
 *       its call began: what was sent before the opening does not decide the return.
 *   <li>Time is the one passed in: the window and the quarantine are the breaker's, moved on by {@link #tick}.
 * </ul>
 */
final class NodeBreaker {

    /** The node gets no work now. */
    static final int DENIED = -1;

    /** The call is made for want of a better node, and tells nothing. */
    static final int UNCOUNTED = 0;

    private static final Duration UNREACHABLE_AFTER = Duration.ofSeconds(1);

    /** A status, and why it is not up. */
    record Phase(Status status, @Nullable String reason) {}

    private final Node node;
    private final FailureSettings settings;
    private final LongSupplier nanoTime;
    private final CircuitBreaker breaker;
    private final CircuitBreakerConfig config;

    /** What has ended since {@link #takePhases}: calls and the timer move it on without waiting until that is told. */
    private final List<Phase> ended = new ArrayList<>();

    /** The breaker's as it was last seen: people may change it at any time. */
    private State state = State.CLOSED;

    /** Whether it is open because a task on it does not end. */
    private boolean suspect;

    private int generation = 1;
    private int probesLeft;
    private long sickSince;
    private @Nullable String reason;
    private boolean ramping;
    private long rampBegan;
    private int rampCredit;
    private long lastReached;
    private boolean unreachable;

    /** Written under the monitor of {@link NodeHealth} only. */
    private volatile boolean ejected;

    /** Whether nothing at all is wrong with it, readable without the monitor. */
    private volatile boolean plain = true;

    NodeBreaker(Node node, CircuitBreaker breaker, FailureSettings settings, LongSupplier nanoTime) {
        this.node = node;
        this.breaker = breaker;
        this.config = breaker.getCircuitBreakerConfig();
        this.settings = settings;
        this.nanoTime = nanoTime;
        this.lastReached = nanoTime.getAsLong();
    }

    Node node() {
        return node;
    }

    // --- calls

    /**
     * A call is about to be made.
     *
     * @param anyway whether it is made in any case
     * @return its generation, {@link #UNCOUNTED} or {@link #DENIED}
     */
    synchronized int begin(boolean anyway) {
        if (!isSick()) {
            return generation;
        }
        if (state == State.HALF_OPEN && breaker.tryAcquirePermission()) {
            probesLeft--;
            return generation;
        }
        return anyway || !ejected ? UNCOUNTED : DENIED;
    }

    /**
     * What a call of this generation told.
     *
     * @return whether that changed the state
     */
    synchronized boolean record(int callGeneration, boolean bad, long tookNanos, long slowAfterNanos) {
        if (callGeneration != generation) {
            return false;
        }
        // With the task's own threshold as the unit.
        double normalised = (double) tookNanos / slowAfterNanos * NodeBreakers.SLOW.toNanos();
        long nanos = normalised < Long.MAX_VALUE ? (long) normalised : Long.MAX_VALUE;
        if (bad) {
            long counted = tookNanos > slowAfterNanos ? Math.max(nanos, NodeBreakers.SLOW.toNanos() + 1) : nanos;
            breaker.onError(counted, TimeUnit.NANOSECONDS, BadAnswer.INSTANCE);
        } else {
            breaker.onSuccess(Math.min(nanos, NodeBreakers.SLOW.toNanos()), TimeUnit.NANOSECONDS);
        }
        return moved();
    }

    /** A call of this generation told nothing: another may take its place as a probe. */
    synchronized void giveBack(int callGeneration) {
        if (callGeneration == generation && state == State.HALF_OPEN) {
            breaker.releasePermission();
            probesLeft++;
        }
    }

    /** Whether the node may get work now. A node that ramps up says so as often as is its share. */
    boolean takesNow() {
        return plain || takesNow(nanoTime.getAsLong());
    }

    private synchronized boolean takesNow(long now) {
        return isOpenForWork() && (!ramping || takesItsShare(now));
    }

    /** The same, whatever its share is. */
    synchronized boolean isOpenForWork() {
        return !isSick() || !ejected || state == State.HALF_OPEN && probesLeft > 0;
    }

    private boolean takesItsShare(long now) {
        rampCredit += share(now);
        if (rampCredit < 100) {
            return false;
        }
        rampCredit -= 100;
        return true;
    }

    private int share(long now) {
        return (int) Math.min(
                100,
                Math.max(
                        FailureSettings.RAMP_START,
                        (now - rampBegan) * 100 / settings.ramp().toNanos()));
    }

    // --- the passing of time, and what others know

    /** Lets time pass: answers leave the window, quarantines and ramps end. Whether that changed the state. */
    synchronized boolean tick() {
        boolean moved = moved();
        if (state == State.CLOSED && breaker.getMetrics().getFailureRate() >= config.getFailureRateThreshold()) {
            // The breaker itself looks only when an answer comes, and not when good ones leave the window.
            breaker.transitionToOpenState();
        } else if (state == State.OPEN && !suspect && breaker.tryAcquirePermission()) {
            breaker.releasePermission();
        }
        moved |= moved();
        if (ramping && share(nanoTime.getAsLong()) >= 100) {
            endPhase();
            ramping = false;
            settle();
            return true;
        }
        return moved;
    }

    /** A task on it does not end: no work until {@link #acquit}. What people have ordered is stronger. */
    synchronized void condemn(String why) {
        if (isOrdered()) {
            return;
        }
        if (state != State.OPEN) {
            breaker.transitionToOpenState();
            moved();
        } else if (!suspect) {
            endPhase();
        }
        suspect = true;
        reason = why;
    }

    /** What it was condemned for has ended: it returns through probes. */
    synchronized void acquit(String why) {
        moved(); // What people have ordered meanwhile has ended the suspicion.
        if (suspect) {
            breaker.transitionToHalfOpenState();
            moved();
            reason = why;
        }
    }

    /** It was given up: no work for the time of a quarantine. */
    synchronized void quarantine(String why) {
        if (!isOrdered() && (state != State.OPEN || suspect)) {
            breaker.transitionToOpenState();
            if (!moved()) {
                endPhase();
            }
            suspect = false;
            reason = why;
        }
    }

    /** It is a new process in place of one that people wanted to get no work. */
    synchronized void bar() {
        breaker.transitionToForcedOpenState();
        moved();
    }

    /** It is a new process in place of one that was not well: begins with probes. */
    synchronized void beginProbing(String why) {
        breaker.transitionToForcedOpenState();
        breaker.transitionToHalfOpenState();
        sickSince = nanoTime.getAsLong();
        moved();
        reason = why;
    }

    /** Notices what the breaker has done. */
    private boolean moved() {
        State now = breaker.getState();
        if (now == state) {
            return false;
        }
        endPhase();
        State before = state;
        state = now;
        generation++;
        suspect = false;
        probesLeft = now == State.HALF_OPEN ? config.getPermittedNumberOfCallsInHalfOpenState() : 0;
        if (before == State.CLOSED) {
            sickSince = nanoTime.getAsLong();
        }
        ramping = before == State.HALF_OPEN && now == State.CLOSED;
        if (ramping) {
            rampBegan = nanoTime.getAsLong();
            rampCredit = 0;
            reason = "it has answered its probes, its share of the work grows";
        } else if (now == State.FORCED_OPEN) {
            reason = "its circuit breaker was forced open by hand";
        } else if (now == State.HALF_OPEN) {
            reason = reason == null || before != State.OPEN ? "" : "its quarantine is over after " + reason;
        } else if (now == State.OPEN) {
            reason = badAnswers(before);
        }
        settle();
        return true;
    }

    private void endPhase() {
        if (!unreachable) {
            ended.add(new Phase(status(), reason));
        }
    }

    private void settle() {
        plain = !isSick() && !ramping;
        if (plain) {
            reason = null;
        }
    }

    /** In words, from the window that the breaker keeps after opening. */
    private String badAnswers(State before) {
        CircuitBreaker.Metrics metrics = breaker.getMetrics();
        int bad = metrics.getNumberOfFailedCalls();
        int slow = metrics.getNumberOfSlowFailedCalls();
        String what = bad + " of " + metrics.getNumberOfBufferedCalls();
        String kinds = " were bad (" + slow + " too slow, " + (bad - slow) + " without an answer)";
        return before == State.HALF_OPEN
                ? what + " probes" + kinds
                : what + (isTimed() ? " calls within " + config.getSlidingWindowSize() + " s" : " last calls") + kinds;
    }

    private boolean isTimed() {
        return config.getSlidingWindowType() == SlidingWindowType.TIME_BASED;
    }

    // --- for the guard and for people

    /** Whether it would be left out, were it not for the guard. */
    synchronized boolean isSick() {
        return switch (state) {
            case OPEN, HALF_OPEN, FORCED_OPEN -> true;
            case CLOSED, DISABLED, METRICS_ONLY -> false;
        };
    }

    /** Whether people have decided, so that neither the judgement nor the guard does. */
    private boolean isOrdered() {
        return switch (breaker.getState()) {
            case FORCED_OPEN, DISABLED, METRICS_ONLY -> true;
            case CLOSED, OPEN, HALF_OPEN -> false;
        };
    }

    /** Whether people want it to get no work, whatever that means for the tasks. */
    synchronized boolean isBarred() {
        return state == State.FORCED_OPEN;
    }

    CircuitBreaker breaker() {
        return breaker;
    }

    /** Whether nothing at all is wrong with it. */
    boolean isPlain() {
        return plain;
    }

    synchronized long sickSince() {
        return sickSince;
    }

    void setEjected(boolean ejected) {
        this.ejected = ejected;
    }

    /** It may be reached, or need not be. */
    synchronized void reached() {
        lastReached = nanoTime.getAsLong();
        unreachable = false;
    }

    /** It cannot be reached. Known as such when that lasts: a node that stops in order is out of reach for a moment. */
    synchronized void notReached() {
        if (nanoTime.getAsLong() - lastReached >= UNREACHABLE_AFTER.toNanos()) {
            endPhase();
            unreachable = true;
        }
    }

    synchronized boolean isUnreachable() {
        return unreachable;
    }

    /** Every phase since this was last asked, in their order; the last is the present one. */
    synchronized List<Phase> takePhases() {
        List<Phase> phases = new ArrayList<>(ended);
        phases.add(new Phase(status(), reason()));
        ended.clear();
        return phases;
    }

    private Status status() {
        if (unreachable) {
            return Status.UNREACHABLE;
        }
        return switch (state) {
            case FORCED_OPEN -> Status.SICK;
            case OPEN -> suspect ? Status.SUSPECT : Status.SICK;
            case HALF_OPEN -> Status.PROBING;
            default -> ramping ? Status.RAMPING : Status.UP;
        };
    }

    synchronized @Nullable String reason() {
        if (unreachable) {
            return "this node could not reach it the last time it tried, or heard nothing of it";
        }
        String why = reason;
        return why != null && isSick() && !ejected
                ? why + "; it gets work all the same, as too many would be left out"
                : why;
    }

    /** What the breaker is told of a bad answer; without a stack trace, as it is made once. */
    private static final class BadAnswer extends Exception {

        static final BadAnswer INSTANCE = new BadAnswer();

        private BadAnswer() {
            super("bad answer", null, false, false);
        }
    }
}
