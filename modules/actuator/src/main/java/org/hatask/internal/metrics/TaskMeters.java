package org.hatask.internal.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.execute.Refusal;
import org.hatask.internal.execute.TaskObserver.AttemptOrigin;
import org.hatask.internal.execute.TaskObserver.CallResult;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The meters of one task, which {@link TaskTimers} updates. There is one meter per combination of tag values. A lookup
 * by tags is too slow for every call, so each meter is created on first use and kept in an array. The index is computed
 * from the ordinals of the tag values, and the {@code new...} methods decode the index again.
 *
 * <p>Thread-safe, because the registry returns the same meter to threads that create the meter concurrently.
 */
final class TaskMeters {

    private static final Logger log = LoggerFactory.getLogger(TaskMeters.class);

    /** The upper bounds of the histogram buckets, from a local call to a long-running task. */
    private static final Duration[] BUCKETS = {
        Duration.ofMillis(1),
        Duration.ofMillis(5),
        Duration.ofMillis(25),
        Duration.ofMillis(100),
        Duration.ofMillis(500),
        Duration.ofSeconds(1),
        Duration.ofSeconds(5),
        Duration.ofSeconds(30),
        Duration.ofMinutes(5)
    };

    private static final Duration[] NO_BUCKETS = {};

    private static final CallResult[] CALL_RESULTS = CallResult.values();
    private static final Outcome.OutcomeKind[] KINDS = Outcome.OutcomeKind.values();
    private static final AttemptOrigin[] ORIGINS = AttemptOrigin.values();
    private static final RetryReason[] RETRY_REASONS = RetryReason.values();
    private static final Refusal[] REFUSALS = Refusal.values();

    private final Supplier<MeterRegistry> registry;
    private final Tags tags;
    private final LazyMeters<Timer> calls = new LazyMeters<>(CALL_RESULTS.length, this::newCalls);
    private final LazyMeters<Timer> attempts = new LazyMeters<>(2 * KINDS.length, this::newAttempts);
    private final LazyMeters<Timer> executions = new LazyMeters<>(ORIGINS.length * KINDS.length, this::newExecutions);
    private final LazyMeters<Counter> retries = new LazyMeters<>(RETRY_REASONS.length, this::newRetries);
    /** The additional last element counts the attempts that could not be sent. */
    private final LazyMeters<Counter> refusals = new LazyMeters<>(REFUSALS.length + 1, this::newRefusals);

    private final LazyMeters<Counter> reexecutions = new LazyMeters<>(1, this::newReexecutions);

    /** The outcome of the attempt that caused a retry. */
    enum RetryReason {
        FAILED,
        TIMED_OUT,
        UNKNOWN
    }

    TaskMeters(Supplier<MeterRegistry> registry, String task, String role) {
        this.registry = registry;
        this.tags = Tags.of("task", task, "role", role);
    }

    void recordCall(CallResult callResult, long nanos) {
        record(calls.get(callResult.ordinal()), nanos);
    }

    void recordAttempt(Outcome.OutcomeKind kind, boolean local, long nanos) {
        record(attempts.get(2 * kind.ordinal() + (local ? 1 : 0)), nanos);
    }

    void recordExecution(Outcome.OutcomeKind kind, AttemptOrigin origin, long nanos) {
        record(executions.get(ORIGINS.length * kind.ordinal() + origin.ordinal()), nanos);
    }

    void recordRetry(RetryReason reason) {
        increment(retries.get(reason.ordinal()));
    }

    /**
     * Counts an attempt that a node did not start.
     *
     * @param refusal null if the attempt could not be sent
     */
    void recordRefusal(@Nullable Refusal refusal) {
        increment(refusals.get(refusal == null ? REFUSALS.length : refusal.ordinal()));
    }

    void recordReexecution() {
        increment(reexecutions.get(0));
    }

    private static void record(@Nullable Timer timer, long nanos) {
        if (timer != null) {
            timer.record(nanos, TimeUnit.NANOSECONDS);
        }
    }

    private static void increment(@Nullable Counter counter) {
        if (counter != null) {
            counter.increment();
        }
    }

    private Timer newCalls(int callResult) {
        return timer(
                "ha.task.calls",
                "Calls as measured by the caller, including all attempts and backoff",
                Tags.of("outcome", StateGauges.tag(CALL_RESULTS[callResult])),
                BUCKETS);
    }

    private Timer newAttempts(int index) {
        return timer(
                "ha.task.attempts",
                "Attempts as measured by the calling node",
                Tags.of("outcome", StateGauges.tag(KINDS[index / 2]), "where", index % 2 == 1 ? "local" : "remote"),
                BUCKETS);
    }

    private Timer newExecutions(int index) {
        return timer(
                "ha.task.executions",
                "Executions of the task method on this node",
                Tags.of(
                        "outcome",
                        StateGauges.tag(KINDS[index / ORIGINS.length]),
                        "origin",
                        StateGauges.tag(ORIGINS[index % ORIGINS.length])),
                NO_BUCKETS);
    }

    private Timer timer(String name, String description, Tags extraTags, Duration[] buckets) {
        return Timer.builder(name)
                .description(description)
                .tags(tags.and(extraTags))
                .serviceLevelObjectives(buckets)
                .register(registry.get());
    }

    private Counter newRetries(int reason) {
        return counter(
                "ha.task.retries",
                "Retries of calls, by the outcome of the previous attempt",
                Tags.of("reason", StateGauges.tag(RETRY_REASONS[reason])));
    }

    private Counter newRefusals(int index) {
        return counter(
                "ha.task.refusals",
                "Attempts that a node refused or that could not be sent",
                Tags.of("reason", index == REFUSALS.length ? "not_sent" : StateGauges.tag(REFUSALS[index])));
    }

    private Counter newReexecutions(int index) {
        return counter(
                "ha.task.reexecutions",
                "Executions on this node that repeat an earlier attempt, including durable tasks",
                Tags.empty());
    }

    private Counter counter(String name, String description, Tags extraTags) {
        return Counter.builder(name)
                .description(description)
                .tags(tags.and(extraTags))
                .register(registry.get());
    }

    /** An array of meters that are created on first use. */
    private static final class LazyMeters<M> {

        private final AtomicReferenceArray<@Nullable M> meters;
        private final IntFunction<M> factory;
        private volatile boolean warned;

        LazyMeters(int size, IntFunction<M> factory) {
            this.meters = new AtomicReferenceArray<>(size);
            this.factory = factory;
        }

        /** Returns the meter, or null if the registry rejects the meter. A metrics failure must not fail a task. */
        @Nullable
        M get(int index) {
            M existing = meters.get(index);
            return existing != null ? existing : create(index);
        }

        private @Nullable M create(int index) {
            try {
                M fresh = factory.apply(index);
                meters.set(index, fresh);
                return fresh;
            } catch (RuntimeException e) {
                if (!warned) {
                    warned = true;
                    log.warn(
                            "Could not register a task meter, so its measurements are dropped. Registration is "
                                    + "retried at the next measurement",
                            e);
                }
                return null;
            }
        }
    }
}
