package org.hatask.internal.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleBiFunction;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * Registers meters that read their values from one source at every scrape.
 *
 * @param source referenced weakly by the registry, so the functions must not capture it
 */
record Meters<T>(MeterRegistry registry, T source, Tags tags) {

    Meters(MeterRegistry registry, T source) {
        this(registry, source, Tags.empty());
    }

    Meters<T> withTag(String key, String value) {
        return new Meters<>(registry, source, tags.and(key, value));
    }

    Meter gauge(String name, String description, ToDoubleFunction<T> value) {
        return Gauge.builder(name, source, value)
                .description(description)
                .tags(tags)
                .register(registry);
    }

    void seconds(String name, String description, ToDoubleFunction<T> value) {
        TimeGauge.builder(name, source, TimeUnit.SECONDS, value)
                .description(description)
                .tags(tags)
                .register(registry);
    }

    void counter(String name, String description, ToDoubleFunction<T> value) {
        FunctionCounter.builder(name, source, value)
                .description(description)
                .tags(tags)
                .register(registry);
    }

    /** Registers one gauge for each constant. The tag {@code key} holds the constant's name. */
    <E extends Enum<E>> List<Meter> gauges(
            String name, String description, String key, E[] constants, ToDoubleBiFunction<T, E> value) {
        return Stream.of(constants)
                .map(each -> withTag(key, tag(each)).gauge(name, description, from -> value.applyAsDouble(from, each)))
                .toList();
    }

    static double oneIf(boolean condition) {
        return condition ? 1 : 0;
    }

    /** Returns the tag value for a constant. */
    static String tag(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }
}
