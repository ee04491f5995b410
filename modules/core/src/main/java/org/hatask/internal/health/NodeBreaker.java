package org.hatask.internal.health;

import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreaker.State;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig.SlidingWindowType;
import io.github.resilience4j.circuitbreaker.IllegalStateTransitionException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether one node may get calls, with a Resilience4j circuit breaker. A restarted node (a new incarnation)
 * gets a new instance. The {@linkplain org.hatask.internal.health package} defines the terms. The
 * circuit breaker is closed for a healthy node, open for a sick node, and half-open during probes. The monitor of this
 * object guards all state.
 *
 * <ul>
 *   <li>{@link #update} makes every change to the circuit breaker, and {@link #setStatus} every change to the status.
 *   <li>An operator can change the circuit breaker at any time, without the monitor. Every decision therefore starts
 *       with {@link #refresh}.
 *   <li>Every change of state of the circuit breaker starts a new <em>generation</em>, and a call counts only in the
 *       generation in which the call started. Calls from before the breaker opened thus do not count as probes.
 * </ul>
 */
final class NodeBreaker {

    /** Result of {@link #acquire}: the node gets no calls now. */
    static final int DENIED = -1;

    /** Result of {@link #acquire}: the call is made because there is no better node, and its outcome is not recorded. */
    private static final int UNCOUNTED = 0;

    /**
     * How long a node must be unreachable before that is reported. A normal shutdown also makes a node unreachable for
     * a moment.
     */
    private static final long UNREACHABLE_AFTER_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How long probing lasts without a probe. Only direct calls are probes, and an application may make none. */
    private static final long PROBE_WAIT_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final StatusWithReason UP = new StatusWithReason(BreakerStatus.UP, null);
    private static final StatusWithReason UNREACHABLE = new StatusWithReason(
            BreakerStatus.UNREACHABLE, "the last connection attempt failed or heartbeats are missing");

    /** A health status with its reason, which is null for {@link BreakerStatus#UP}. */
    record StatusWithReason(BreakerStatus status, @Nullable String reason) {}

    private final Node node;
    private final CircuitBreaker breaker;
    private final CircuitBreakerConfig config;
    private final FailureSettings settings;
    private final LongSupplier nanoTime;

    /** The statuses that ended since the last {@link #drainStatuses}, so that listeners do not miss a short one. */
    private final List<StatusWithReason> pastStatuses = new ArrayList<>();

    /** The state of the circuit breaker at the last {@link #update}. */
    private State breakerState = State.CLOSED;

    /** The health by calls, regardless of {@link #unreachable}. Also read without the monitor. */
    private volatile StatusWithReason health = UP;

    private boolean unreachable;
    private int generation = 1;
    private int probesLeft;
    /** The time of the last recorded call or change of state. */
    private long idleSinceNanos;

    private long sickSinceNanos;
    private long lastReachedNanos;

    /** When the latest lost call leaves the window. */
    private long lostUntilNanos;

    /** See {@link #hasOwnFault}. */
    private volatile boolean ownFault;

    /** The decision of the {@link ExclusionGuard}. Written under the monitor of {@link NodeHealth}. */
    private volatile boolean excluded;

    NodeBreaker(Node node, CircuitBreaker breaker, FailureSettings settings, LongSupplier nanoTime) {
        this.node = node;
        this.breaker = breaker;
        this.config = breaker.getCircuitBreakerConfig();
        this.settings = settings;
        this.nanoTime = nanoTime;
        this.lastReachedNanos = nanoTime.getAsLong();
        this.lostUntilNanos = lastReachedNanos;
    }

    Node node() {
        return node;
    }

    CircuitBreaker circuitBreaker() {
        return breaker;
    }

    // --- calls

    /**
     * Requests permission to make a call.
     *
     * @param anyway whether the call is made in any case
     * @return the generation of the call, {@link #UNCOUNTED} or {@link #DENIED}
     */
    synchronized int acquire(boolean anyway) {
        if (!isSick()) {
            return generation;
        }
        if (breakerState == State.HALF_OPEN && breaker.tryAcquirePermission()) {
            probesLeft--;
            return generation;
        }
        return anyway || !excluded ? UNCOUNTED : DENIED;
    }

    /** Records the outcome of a call, and returns whether the state of the circuit breaker changed. */
    synchronized boolean record(int callGeneration, HealthSignal signal, long tookNanos) {
        boolean changed = refresh();
        if (callGeneration != generation) {
            return changed;
        }
        if (signal == HealthSignal.NONE) {
            if (breakerState == State.HALF_OPEN) {
                breaker.releasePermission();
                probesLeft++;
            }
            return false;
        }
        idleSinceNanos = nanoTime.getAsLong();
        return signal == HealthSignal.BAD
                ? update(() -> breaker.onError(tookNanos, TimeUnit.NANOSECONDS, BadCallException.INSTANCE), null)
                : update(() -> breaker.onSuccess(tookNanos, TimeUnit.NANOSECONDS), null);
    }

    synchronized void onLostCall() {
        lostUntilNanos = nanoTime.getAsLong() + settings.window().toNanos();
    }

    /** Returns whether the node may get the next call. */
    boolean admitsCall() {
        if (health.status() == BreakerStatus.UP && breaker.getState() == State.CLOSED) {
            return true; // The common case needs no monitor.
        }
        synchronized (this) {
            return !isSick() || !excluded || (breakerState == State.HALF_OPEN && probesLeft > 0);
        }
    }

    // --- changes

    /** Applies the passing of time: calls leave the window, and quarantines and idle probing end. */
    synchronized void tick() {
        refresh();
        if (breakerState == State.CLOSED && breaker.getMetrics().getFailureRate() >= config.getFailureRateThreshold()) {
            // Resilience4j checks the rate only when it records a call, not when good calls leave the window.
            update(breaker::transitionToOpenState, null);
        } else if (breakerState == State.OPEN) {
            update(this::halfOpenIfQuarantineIsOver, null);
        } else if (breakerState == State.HALF_OPEN && hasWaitedForProbesInVain()) {
            update(breaker::transitionToClosedState, null);
        }
    }

    private boolean hasWaitedForProbesInVain() {
        int started = config.getPermittedNumberOfCallsInHalfOpenState() - probesLeft;
        boolean probeRuns = started > breaker.getMetrics().getNumberOfBufferedCalls();
        return !probeRuns && nanoTime.getAsLong() - idleSinceNanos >= PROBE_WAIT_NANOS;
    }

    /**
     * Requests a permission only for its side effect: Resilience4j then changes to half-open if the waiting time is
     * over.
     */
    private void halfOpenIfQuarantineIsOver() {
        if (breaker.tryAcquirePermission()) {
            breaker.releasePermission();
        }
    }

    /** Starts a quarantine, unless one is running or an operator has forced a state. */
    synchronized void quarantine(String reason) {
        refresh();
        if (breakerState == State.CLOSED || breakerState == State.HALF_OPEN) {
            update(breaker::transitionToOpenState, reason);
        }
    }

    synchronized void markReachable() {
        lastReachedNanos = nanoTime.getAsLong();
        setStatus(health, false);
    }

    synchronized void markUnreachable() {
        if (nanoTime.getAsLong() - lastReachedNanos >= UNREACHABLE_AFTER_NANOS) {
            setStatus(health, true);
        }
    }

    /** Adopts an operator's change to the circuit breaker, and returns whether there was one. */
    private boolean refresh() {
        return breaker.getState() != breakerState && update(() -> {}, null);
    }

    /**
     * Runs an action on the circuit breaker and derives the status from the resulting state.
     *
     * @param sickReason why the action opens the circuit breaker, or null to describe the bad calls in its window
     * @return whether the state of the circuit breaker changed
     */
    private boolean update(Runnable action, @Nullable String sickReason) {
        try {
            action.run();
        } catch (IllegalStateTransitionException e) {
            // An operator has changed the state since the last refresh, and the operator's state stays.
        }
        State before = breakerState;
        breakerState = breaker.getState();
        if (breakerState == before) {
            return false;
        }
        generation++;
        probesLeft = breakerState == State.HALF_OPEN ? config.getPermittedNumberOfCallsInHalfOpenState() : 0;
        idleSinceNanos = nanoTime.getAsLong();
        boolean losesCalls = sickReason == null && idleSinceNanos - lostUntilNanos < 0;
        ownFault = switch (breakerState) {
            case FORCED_OPEN -> true;
            case OPEN -> ownFault || losesCalls;
            case HALF_OPEN -> ownFault;
            case CLOSED, DISABLED, METRICS_ONLY -> false;
        };
        sickSinceNanos = before == State.CLOSED ? idleSinceNanos : sickSinceNanos;
        setStatus(statusAfter(before, sickReason), unreachable);
        return true;
    }

    private void setStatus(StatusWithReason next, boolean nowUnreachable) {
        StatusWithReason before = visibleStatus();
        health = next;
        unreachable = nowUnreachable;
        if (visibleStatus().status() != before.status()) {
            pastStatuses.add(before);
        }
    }

    private StatusWithReason visibleStatus() {
        return unreachable ? UNREACHABLE : health;
    }

    private StatusWithReason statusAfter(State before, @Nullable String sickReason) {
        return switch (breakerState) {
            case FORCED_OPEN ->
                new StatusWithReason(BreakerStatus.SICK, "its circuit breaker was forced open by an operator");
            case OPEN ->
                new StatusWithReason(BreakerStatus.SICK, sickReason != null ? sickReason : describeBadCalls(before));
            case HALF_OPEN ->
                new StatusWithReason(
                        BreakerStatus.PROBING,
                        before == State.OPEN
                                ? "its quarantine is over; the cause was: " + health.reason()
                                : "its circuit breaker is half open");
            case CLOSED, DISABLED, METRICS_ONLY -> UP;
        };
    }

    /** Describes the window, which the circuit breaker keeps after opening. */
    private String describeBadCalls(State before) {
        CircuitBreaker.Metrics metrics = breaker.getMetrics();
        String window = config.getSlidingWindowType() == SlidingWindowType.TIME_BASED
                ? " calls within " + Durations.format(Duration.ofSeconds(config.getSlidingWindowSize()))
                : " recent calls";
        return metrics.getNumberOfFailedCalls() + " of " + metrics.getNumberOfBufferedCalls()
                + (before == State.HALF_OPEN ? " probes" : window) + " were lost or have timed out";
    }

    // --- queries

    /** Returns whether the node is a candidate for exclusion, which includes a node that is being probed. */
    synchronized boolean isSick() {
        refresh();
        return breakerState == State.OPEN || breakerState == State.HALF_OPEN || breakerState == State.FORCED_OPEN;
    }

    /** Returns whether the node is sick because of lost calls or an operator. Timeouts alone do not show that the node is the cause. */
    boolean hasOwnFault() {
        return ownFault;
    }

    void setExcluded(boolean excluded) {
        this.excluded = excluded;
    }

    synchronized long sickSince() {
        return sickSinceNanos;
    }

    synchronized boolean isUnreachable() {
        return unreachable;
    }

    /** Returns the statuses since the last call, in order. The last element is the current status. */
    synchronized List<StatusWithReason> drainStatuses() {
        StatusWithReason current = currentStatus();
        List<StatusWithReason> statuses = new ArrayList<>(pastStatuses);
        statuses.add(current);
        pastStatuses.clear();
        return statuses;
    }

    synchronized StatusWithReason currentStatus() {
        return isSick() && !excluded && !unreachable
                ? new StatusWithReason(
                        health.status(),
                        health.reason() + "; the node still gets calls, because too many nodes would be excluded")
                : visibleStatus();
    }

    /** The error that is recorded for a bad call. Shared, so without a stack trace. */
    private static final class BadCallException extends Exception {

        @SuppressWarnings("StaticAssignmentOfThrowable") // Has no stack trace, and is never thrown.
        static final BadCallException INSTANCE = new BadCallException();

        private BadCallException() {
            super("unanswered call", null, false, false);
        }
    }
}
