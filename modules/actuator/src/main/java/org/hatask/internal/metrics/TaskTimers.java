package org.hatask.internal.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.metrics.TaskMeters.TaskMeter;
import org.jspecify.annotations.Nullable;

/**
 * Measures tasks with Micrometer. The calling node measures each <em>call</em> and its <em>attempts</em>, the tries to
 * execute the call on one node. The executing node measures each <em>execution</em> of the task method. Meters are
 * cached per task, so that a call needs no lookup by tags. Thread-safe.
 */
public final class TaskTimers implements TaskObserver {

    private final Supplier<MeterRegistry> registry;
    private final Map<String, TaskMeters> metersByTask = new ConcurrentHashMap<>();

    /**
     * Creates the observer.
     *
     * @param registry called only when the first meter is needed, because a registry customizer may depend on the
     *     engine, which depends on this observer
     */
    public TaskTimers(Supplier<MeterRegistry> registry) {
        this.registry = registry;
    }

    @Override
    public CallObserver callStarted(TaskDefinition task, String taskId) {
        return new TimedCall(meters(task));
    }

    @Override
    public RunObserver runStarted(Attempt attempt, AttemptOrigin origin) {
        TaskMeters meters = meters(attempt.task());
        if (attempt.number() > 1) {
            meters.add(TaskMeter.REEXECUTIONS, attempt.tasks());
        }
        return (outcome, tookNanos) -> {
            String kind = outcome.kind().name();
            if (attempt.task().stored().bulk() > 0) {
                meters.record(TaskMeter.BULK, tookNanos, kind);
            }
            // The tasks of a joined run that has not succeeded are counted when they run alone.
            if (attempt.tasks() == 1 || outcome instanceof Outcome.Succeeded) {
                meters.recordEach(TaskMeter.EXECUTIONS, attempt.tasks(), tookNanos, kind, origin.name());
            }
        };
    }

    private TaskMeters meters(TaskDefinition task) {
        return metersByTask.computeIfAbsent(
                task.name(),
                name -> new TaskMeters(
                        registry, name, Meters.tag(task.placement().role())));
    }

    /** Measures one call. The dispatcher never invokes the methods of one instance concurrently. */
    private static final class TimedCall implements CallObserver {

        private final TaskMeters meters;
        private int lastAttemptNumber;
        private @Nullable String retryReason;

        TimedCall(TaskMeters meters) {
            this.meters = meters;
        }

        @Override
        public AttemptObserver attemptStarted(Node node, Attempt attempt, boolean here) {
            // Only a higher number is a retry.
            // An attempt that was refused or not sent starts again with the same number.
            if (attempt.number() > lastAttemptNumber) {
                lastAttemptNumber = attempt.number();
                if (retryReason != null) {
                    meters.increment(TaskMeter.RETRIES, retryReason);
                }
            }
            return (outcome, tookNanos) -> {
                meters.record(TaskMeter.ATTEMPTS, tookNanos, outcome.kind().name(), here ? "local" : "remote");
                switch (outcome) {
                    case Outcome.Refused refused ->
                        meters.increment(TaskMeter.REFUSALS, refused.refusal().name());
                    case Outcome.NotSent _ -> meters.increment(TaskMeter.REFUSALS, "not_sent");
                    case Outcome.Unknown unknown -> retryReason = unknown.timedOut() ? "timed_out" : "unknown";
                    case Outcome.Failed _ -> retryReason = "failed";
                    case Outcome.Succeeded _, Outcome.Snoozed _, Outcome.Cancelled _, Outcome.Undecoded _ -> {}
                }
            };
        }

        @Override
        public CallObserver forMember() {
            return new TimedCall(meters);
        }

        @Override
        public void finished(CallResult ending, @Nullable Throwable error, long tookNanos) {
            meters.record(TaskMeter.CALLS, tookNanos, ending.name());
        }
    }
}
