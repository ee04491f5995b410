package org.hatask.internal.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The meters of one task, which {@link TaskTimers} updates. There is one meter per combination of tag values. A lookup
 * by tags is too slow for every call, so each meter is created on first use and cached.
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

    private final Supplier<MeterRegistry> registry;
    private final Tags tags;
    private final Map<MeterKey, Timer> timers = new ConcurrentHashMap<>();
    private final Map<MeterKey, Counter> counters = new ConcurrentHashMap<>();
    private volatile boolean warned;

    /** The meters, whose names start with {@code ha.task.}. */
    enum TaskMeter {
        CALLS("Calls as measured by the caller, including all attempts and backoff", "outcome"),
        ATTEMPTS("Attempts as measured by the calling node", "outcome", "where"),
        EXECUTIONS("Executions of the task method on this node", "outcome", "origin"),
        BULK("Runs of a task with bulk on this node, each of which can join several tasks", "outcome"),
        RETRIES("Retries of calls, by the outcome of the previous attempt", "reason"),
        REFUSALS("Attempts that a node refused or that could not be sent", "reason"),
        REEXECUTIONS("Executions on this node that repeat an earlier attempt, including durable tasks");

        private final String description;

        @SuppressWarnings("ImmutableEnumChecker") // The list is unmodifiable.
        private final List<String> tagNames;

        TaskMeter(String description, String... tagNames) {
            this.description = description;
            this.tagNames = List.of(tagNames);
        }
    }

    private record MeterKey(TaskMeter meter, List<String> tagValues) {}

    TaskMeters(Supplier<MeterRegistry> registry, String task, String role) {
        this.registry = registry;
        this.tags = Tags.of("task", task, "role", role);
    }

    void record(TaskMeter meter, long nanos, String... tagValues) {
        recordEach(meter, 1, nanos, tagValues);
    }

    /** Records the duration once for each of several tasks. */
    void recordEach(TaskMeter meter, int tasks, long nanos, String... tagValues) {
        Timer timer = find(timers, new MeterKey(meter, List.of(tagValues)), this::newTimer);
        for (int i = 0; timer != null && i < tasks; i++) {
            timer.record(nanos, TimeUnit.NANOSECONDS);
        }
    }

    void increment(TaskMeter meter, String... tagValues) {
        add(meter, 1, tagValues);
    }

    void add(TaskMeter meter, int amount, String... tagValues) {
        Counter counter = find(counters, new MeterKey(meter, List.of(tagValues)), this::newCounter);
        if (counter != null) {
            counter.increment(amount);
        }
    }

    private Timer newTimer(MeterKey key) {
        boolean isOfCaller = key.meter() == TaskMeter.CALLS || key.meter() == TaskMeter.ATTEMPTS;
        return Timer.builder("ha.task." + Meters.tag(key.meter()))
                .description(key.meter().description)
                .tags(tagsOf(key))
                .serviceLevelObjectives(isOfCaller ? BUCKETS : new Duration[0])
                .register(registry.get());
    }

    private Counter newCounter(MeterKey key) {
        return Counter.builder("ha.task." + Meters.tag(key.meter()))
                .description(key.meter().description)
                .tags(tagsOf(key))
                .register(registry.get());
    }

    private Tags tagsOf(MeterKey key) {
        Tags all = tags;
        for (int i = 0; i < key.tagValues().size(); i++) {
            all = all.and(key.meter().tagNames.get(i), key.tagValues().get(i).toLowerCase(Locale.ROOT));
        }
        return all;
    }

    /** Returns the meter, or null if the registry rejects the meter. A metrics failure must not fail a task. */
    private <M> @Nullable M find(Map<MeterKey, M> cache, MeterKey key, Function<MeterKey, M> factory) {
        try {
            M meter = cache.get(key);
            if (meter == null) {
                // Not under the map's lock, because the lookup of the registry may create beans.
                meter = factory.apply(key);
                cache.put(key, meter);
            }
            return meter;
        } catch (RuntimeException e) {
            if (!warned) {
                warned = true;
                log.warn("Could not register a task meter, so its measurements are dropped until a retry succeeds", e);
            }
            return null;
        }
    }
}
