package org.hatask.internal.node;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.GuardedScheduler;
import org.hatask.internal.supervision.IdleSleep;
import org.hatask.internal.supervision.TraceContext;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;

/**
 * Follows what the application reports about itself: its availability states and its {@code readiness} health group. HA Task's own
 * changes of the readiness do not count, because a backup that refuses web traffic is still fit. Thread-safe.
 */
final class ApplicationFitness implements ApplicationListener<AvailabilityChangeEvent<?>> {

    private static final Logger log = LoggerFactory.getLogger(ApplicationFitness.class);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    /** An indicator on a lost mount never returns. One that waits for a busy connection pool returns within 30s. */
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(45);

    /** These indicators reflect HA Task's own state. */
    private static final Set<String> IGNORED_INDICATORS = Set.of("readinessState", "ha");

    private static final Set<String> BAD_STATUSES = Set.of("DOWN", "OUT_OF_SERVICE");

    private final ScheduledExecutorService poller = new GuardedScheduler(1, EngineThreads.numbered("ha-indicators-"));
    private final Runnable onStarted;
    private final IdleSleep idleSleep;
    private volatile boolean starting;
    private volatile boolean refusing;
    private volatile boolean broken;
    private volatile @Nullable String indicatorProblem;
    private volatile @Nullable Long pollingSince;

    ApplicationFitness(ApplicationContext context, Runnable onStarted, IdleSleep idleSleep) {
        this.onStarted = onStarted;
        this.idleSleep = idleSleep;
        // Only SpringApplication registers this bean. Any other context never reports the end of its startup.
        starting = context.containsLocalBean("springApplicationArguments");
    }

    @Override
    public void onApplicationEvent(AvailabilityChangeEvent<?> event) {
        if (event.getState() instanceof LivenessState state) {
            broken = state == LivenessState.BROKEN;
        } else if (event.getState() instanceof ReadinessState state && !(event.getSource() instanceof RoleReadiness)) {
            refusing = state == ReadinessState.REFUSING_TRAFFIC;
            if (starting && !refusing) {
                starting = false;
                onStarted.run();
            }
        }
        idleSleep.wake();
    }

    void startPolling(ReadinessGroup group) {
        poller.scheduleWithFixedDelay(() -> poll(group), 0, POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void poll(ReadinessGroup group) {
        pollingSince = System.nanoTime();
        // Under a Java agent, the query of an indicator would otherwise start a trace in each poll.
        try (TraceContext.Scope scope = TraceContext.unsampled().open()) {
            indicatorProblem = group.check().entrySet().stream()
                    .filter(status ->
                            !IGNORED_INDICATORS.contains(status.getKey()) && BAD_STATUSES.contains(status.getValue()))
                    .min(Map.Entry.comparingByKey())
                    .map(status -> "its health indicator " + status.getKey() + " is " + status.getValue())
                    .orElse(null);
        } catch (RuntimeException e) {
            log.debug("The readiness health group failed", e);
            indicatorProblem =
                    "its readiness health group fails with " + e.getClass().getName();
        } finally {
            pollingSince = null;
        }
        if (indicatorProblem != null) {
            idleSleep.wake();
        }
    }

    boolean isStarting() {
        return starting;
    }

    /** Returns why the application is unfit, or null. A starting application is not expected to be ready. */
    @Nullable
    String problem(long now) {
        Long since = pollingSince;
        if (broken) {
            return "its liveness is BROKEN";
        } else if (starting) {
            return null;
        } else if (refusing) {
            return "its readiness is REFUSING_TRAFFIC";
        }
        return indicatorProblem == null && since != null && now - since > POLL_TIMEOUT.toNanos()
                ? "its readiness health group has not responded for " + Durations.format(POLL_TIMEOUT)
                : indicatorProblem;
    }

    void close() {
        poller.shutdownNow();
    }
}
