package org.hatask.internal.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Gauges that show which categories of tasks, such as MASTER or DURABLE, can currently run. {@code E} is the enum of
 * the categories.
 */
public final class RunnableMeters<E extends Enum<E>> implements MeterBinder {

    private final E[] kinds;
    private final Function<E, @Nullable Boolean> canRun;

    /**
     * Creates the gauges.
     *
     * @param kinds the categories of tasks
     * @param canRun called at every scrape; returns null for a category that the application does not have
     */
    public RunnableMeters(E[] kinds, Function<E, @Nullable Boolean> canRun) {
        this.kinds = kinds.clone();
        this.canRun = canRun;
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        StateGauges.register(
                registry,
                "ha.tasks.runnable",
                "1 while tasks of this kind can run, 0 while they cannot",
                Tags.empty(),
                "tasks",
                kinds,
                kind -> {
                    Boolean can = canRun.apply(kind);
                    return can == null ? Double.NaN : StateGauges.of(can);
                });
    }
}
