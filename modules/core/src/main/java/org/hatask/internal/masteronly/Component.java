package org.hatask.internal.masteronly;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.hatask.internal.masteronly.ComponentStatus.ComponentState;
import org.hatask.internal.supervision.Timeouts;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.Lifecycle;
import org.springframework.context.Phased;
import org.springframework.context.SmartLifecycle;

/**
 * Starts, checks and stops one {@code @MasterOnly} bean. The thread of the current {@link MastershipRunner} owns the
 * state. Other threads only read the volatile fields, use the {@link ComponentRun}, and call {@link #setStopping}.
 */
final class Component {

    private static final Logger log = LoggerFactory.getLogger(Component.class);

    /** After this number of failures in a row, the node leaves the mastership to another node. */
    private static final int MAX_FAILURES = 3;

    private static final Duration FIRST_BACKOFF = Duration.ofMillis(500);
    private static final Duration MAX_BACKOFF = Duration.ofSeconds(30);

    /** A run of this length ends a row of failures. */
    private static final Duration STABLE_RUN = Duration.ofMinutes(1);

    /** The time that a component gets to stop after its invocations were interrupted. */
    private static final Duration INTERRUPT_WAIT = Duration.ofSeconds(2);

    /** The pause before a stop method that has thrown is called again. */
    private static final Duration STOP_RETRY = Duration.ofSeconds(1);

    final ComponentDefinition definition;

    /** Completes after the first attempt to start the component. */
    final CompletableFuture<Void> attempted = new CompletableFuture<>();

    private final ComponentHost host;
    private final AtomicReference<@Nullable ComponentRun> run;
    private final List<Lifecycle> parts = new ArrayList<>();

    /** The instance of the current run. */
    private @Nullable Object bean;

    /** The bean, if the current run has started its lifecycle. */
    private @Nullable Lifecycle started;

    private boolean wasRunning;
    private int runs;

    /** Whether the bean's stop method has returned normally in the current run. */
    private boolean stopReturned;

    /** When the next attempt to start or to stop the bean is due. */
    private long retryAtNanos;

    private volatile int failures;
    private volatile ComponentStatus status;
    private volatile long sinceNanos;

    /** Since when a stop waits for the owner's current call of the bean, or null. The wait for the tasks of a hand-over does not count. */
    private volatile @Nullable Long stoppingSinceNanos;

    /** When {@link #tryStop} was first called for the current run, or null. */
    private volatile @Nullable Long firstStopNanos;

    Component(ComponentDefinition definition, ComponentHost host) {
        this.definition = definition;
        this.host = host;
        this.run = host.processor().runOf(definition.name());
        this.status = new ComponentStatus(
                definition.name(), definition.group(), ComponentState.STANDBY, 0, Instant.now(), null);
    }

    ComponentStatus status() {
        ComponentStatus current = status;
        if (isStuck()) {
            return current.with(
                    ComponentState.STUCK,
                    "The bean has not stopped within " + Durations.format(host.timeout())
                            + ". A hand-over waits for the bean. To force the hand-over, terminate this process"
                            + (current.problem() == null ? "" : ". Last failure: " + current.problem()));
        }
        ComponentRun running = run.get();
        if (running != null && current.state() == ComponentState.RUNNING && current.problem() == null) {
            return current.with(current.state(), running.describeScheduledFailure());
        }
        return current.state() == ComponentState.STARTING && hasPassed(sinceNanos, host.timeout())
                ? current.with(current.state(), "The bean has not started within " + Durations.format(host.timeout()))
                : current;
    }

    /** Returns whether a lifecycle method or an invocation has delayed a stop for too long. */
    boolean isStuck() {
        Duration limit = host.timeout().plus(INTERRUPT_WAIT);
        ComponentRun current = run.get();
        boolean awaitsInvocation = status.state() == ComponentState.STOPPING && current != null && current.isBusy();
        return Stream.of(stoppingSinceNanos, firstStopNanos).anyMatch(since -> since != null && hasPassed(since, limit))
                || (awaitsInvocation && hasPassed(sinceNanos, limit));
    }

    /** Starts or clears the timer after which the component is stuck. A running timer continues. */
    void setStopping(boolean stopping) {
        if (!stopping || stoppingSinceNanos == null) {
            stoppingSinceNanos = stopping ? host.nanoTime().getAsLong() : null;
        }
    }

    boolean hasFailedRepeatedly() {
        return failures >= MAX_FAILURES;
    }

    @Nullable
    ComponentRun run() {
        return run.get();
    }

    int phase() {
        try {
            return host.instance(definition.name()) instanceof Phased phased ? phased.getPhase() : 0;
        } catch (RuntimeException | LinkageError e) {
            return 0; // The creation of a lazy bean has failed. The start reports the failure.
        }
    }

    private boolean hasPassed(long sinceNanos, Duration duration) {
        return host.nanoTime().getAsLong() - sinceNanos >= duration.toNanos();
    }

    private void enter(ComponentState state, long epoch, @Nullable String problem) {
        sinceNanos = host.nanoTime().getAsLong();
        status = new ComponentStatus(definition.name(), definition.group(), state, epoch, Instant.now(), problem);
    }

    /** Returns whether the component must be started: for the first time, or after a backoff. */
    boolean isDue(long epoch) {
        return switch (status.state()) {
            case STANDBY -> true;
            case FAILED ->
                hasPassed(retryAtNanos, Duration.ZERO)
                        && host.mastership().get().isHeld(definition.partition(), epoch);
            case STARTING, RUNNING, STOPPING, STUCK -> false;
        };
    }

    /** Creates the next run. */
    void prepare(long epoch) {
        enter(ComponentState.STARTING, epoch, status.problem());
        run.set(new ComponentRun(
                definition,
                epoch,
                ++runs,
                host.cluster().view().self().id(),
                host.mastership().get()));
        bean = host.instance(definition.name());
    }

    /** Starts the bean's lifecycle, and then admits events. */
    void start() {
        ComponentRun current = Objects.requireNonNull(run.get());
        if (bean instanceof Lifecycle lifecycle && !(bean instanceof SmartLifecycle smart && !smart.isAutoStartup())) {
            if (!lifecycle.isRunning()) {
                current.run(lifecycle::start);
            }
            started = lifecycle;
            wasRunning = lifecycle.isRunning();
        }
        current.open();
        // A component that fails again and again must not look healthy in between.
        enter(ComponentState.RUNNING, status.epoch(), hasFailedRepeatedly() ? status.problem() : null);
    }

    /** Starts the parts and the scheduled methods. */
    void activate() {
        Object instance = Objects.requireNonNull(bean);
        Objects.requireNonNull(run.get()).run(() -> {
            host.context()
                    .getBeanProvider(ComponentParts.class)
                    .orderedStream()
                    .forEach(finder -> parts.addAll(finder.find(definition.name(), instance)));
            parts.forEach(Lifecycle::start);
            host.processor().schedules().start(definition.name(), instance);
        });
        if (instance instanceof Lifecycle && started == null) {
            log.warn(
                    "The @MasterOnly bean '{}' is not started in epoch {}, because its isAutoStartup() is false. Its schedules"
                            + " and listeners still run on the master, and the endpoints of an IntegrationFlow may run on every"
                            + " node. Let isAutoStartup() return true. For a bean of a library, switch off the automatic start"
                            + " of its endpoints, and move @MasterOnly to a SmartLifecycle that starts and stops them",
                    definition.name(),
                    status.epoch());
            return;
        }
        log.info(
                "Started the @MasterOnly bean '{}' as master of {} in epoch {}",
                definition.name(),
                definition.partition(),
                status.epoch());
    }

    /** Throws if the bean or a part has stopped by itself. */
    void check() {
        if (status.state() != ComponentState.RUNNING) {
            return;
        }
        if (started == null || started.isRunning()) {
            wasRunning = true;
        } else if (wasRunning || hasPassed(sinceNanos, host.timeout())) { // start() may finish in the background.
            throw new IllegalStateException("isRunning() is false");
        }
        for (Lifecycle part : parts) {
            if (!part.isRunning()) {
                throw new IllegalStateException(part + " is not running");
            }
        }
        if (failures > 0 && hasPassed(sinceNanos, STABLE_RUN)) {
            forgetFailures();
        }
    }

    /** Called by the owner, or by any thread while there is no runner. */
    void forgetFailures() {
        failures = 0;
        status = status.with(status.state(), null);
    }

    /** Stops the component after a failure, and plans the next start. */
    void fail(Throwable error, CompletableFuture<?> lost) {
        String problem = MasterComponents.describe(error);
        log.warn(
                "The @MasterOnly bean '{}' has failed in epoch {}: {}. The bean starts again in {}. After {} failures in a"
                        + " row, another node takes over if possible",
                definition.name(),
                status.epoch(),
                problem,
                Durations.format(backoff()),
                MAX_FAILURES,
                error);
        status = status.with(status.state(), problem);
        quiesce(host.timeout().dividedBy(2), lost);
        finishFailure();
    }

    /** Plans the next start if the component has failed and has now stopped. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Only one thread writes.
    void finishFailure() {
        if (status.state() == ComponentState.STOPPING && tryStop()) {
            retryAtNanos = host.nanoTime().getAsLong() + backoff().toNanos();
            failures = failures + 1;
            enter(ComponentState.FAILED, status.epoch(), status.problem());
        }
    }

    private Duration backoff() {
        return Durations.min(FIRST_BACKOFF.multipliedBy(1L << Math.min(failures, 10)), MAX_BACKOFF);
    }

    /**
     * Stops the schedules, listeners and parts, and waits for the running invocations.
     *
     * @param limit after this time, the invocations are interrupted and the wait ends
     * @param lost also ends the wait
     */
    void quiesce(Duration limit, CompletableFuture<?> lost) {
        ComponentRun current = run.get();
        if (current == null) {
            return;
        }
        enter(ComponentState.STOPPING, status.epoch(), status.problem());
        setStopping(true);
        CompletableFuture<Void> finished =
                Timeouts.completeAfter(current.close(), null, limit.toNanos()).thenRun(current::interrupt);
        Object instance = bean;
        if (instance != null) {
            guarded(current, () -> host.processor().schedules().cancel(definition.name(), instance));
        }
        while (!parts.isEmpty()) {
            guarded(current, parts.remove(parts.size() - 1)::stop);
        }
        CompletableFuture.anyOf(finished, lost).join();
        setStopping(false);
    }

    /**
     * Stops the bean's lifecycle, after {@link #quiesce}. Blocks while the stop method or an invocation is running.
     *
     * @return false if the bean is still running. The caller must then call this method again later
     */
    boolean tryStop() {
        ComponentRun current = run.get();
        if (current != null) {
            boolean first = firstStopNanos == null;
            if (first) {
                firstStopNanos = host.nanoTime().getAsLong();
                // A bean that has stopped by itself may still hold threads or connections.
                stopReturned = started == null && !isRunning(current, true);
            }
            if (!stopReturned
                    && bean instanceof Lifecycle lifecycle
                    && (first || hasPassed(retryAtNanos, Duration.ZERO))) {
                callStop(current, lifecycle, first);
            }
            if (isRunning(current, started != null && !stopReturned)) {
                return false;
            }
            current.close().join();
            current.end();
            run.set(null);
        }
        bean = null;
        started = null;
        firstStopNanos = null;
        return true;
    }

    /** @param assumed the result if the bean's method throws */
    private boolean isRunning(ComponentRun current, boolean assumed) {
        try {
            return bean instanceof Lifecycle lifecycle && Boolean.TRUE.equals(current.call(lifecycle::isRunning));
        } catch (RuntimeException | Error e) {
            log.debug("isRunning() of the @MasterOnly bean '{}' has failed", definition.name(), e);
            return assumed;
        }
    }

    private void callStop(ComponentRun current, Lifecycle lifecycle, boolean first) {
        try {
            current.run(() -> stop(lifecycle, isRunning(current, false)));
            stopReturned = true;
        } catch (RuntimeException | Error e) {
            retryAtNanos = host.nanoTime().getAsLong() + STOP_RETRY.toNanos();
            if (first) {
                log.warn(
                        "Failed to stop the @MasterOnly bean '{}'. While isRunning() is true, stop() is called again, and a"
                                + " hand-over or restart waits. Fix the stop method",
                        definition.name(),
                        e);
            }
            if (status.problem() == null) {
                status = status.with(status.state(), "stop() has thrown " + MasterComponents.describe(e));
            }
        }
    }

    private static void stop(Lifecycle lifecycle, boolean running) {
        if (lifecycle instanceof SmartLifecycle smart && running) {
            CompletableFuture<Void> stopped = new CompletableFuture<>();
            smart.stop(() -> stopped.complete(null));
            stopped.join();
        } else {
            lifecycle.stop();
        }
    }

    /** Enters the state STANDBY, after {@link #tryStop} of all components. An earlier log line could block the stop of the others. */
    void standBy() {
        if (status.state() != ComponentState.STANDBY) {
            log.info("Stopped the @MasterOnly bean '{}' of epoch {}", definition.name(), status.epoch());
        }
        if (!hasFailedRepeatedly()) {
            forgetFailures();
        }
        enter(ComponentState.STANDBY, 0, status.problem());
    }

    private void guarded(ComponentRun current, Runnable action) {
        try {
            current.run(action);
        } catch (RuntimeException | Error e) {
            log.warn(
                    "Failed to stop a schedule or a message listener of the @MasterOnly bean '{}', which may still be working",
                    definition.name(),
                    e);
        }
    }
}
