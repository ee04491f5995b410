package org.hatask.internal.metrics;

import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.durable.flow.LimitStatus;

/** Registers the gauges of one limit that this node declares. {@link DurableMeters} has the cached figures of all limits. */
record LimitMeters(TaskLimit limit) {

    void register(Meters<DurableMeters> meters) {
        meters.gauge("ha.limit.running", "Claimed tasks of the limit in the cluster", reader(LimitStatus::running));
        meters.gauge("ha.limit.waiting", "Due tasks of the limit that have not started", reader(LimitStatus::waiting));
        meters.gauge(
                "ha.limit.overridden",
                "1 while an operator's change applies",
                reader(status -> Meters.oneIf(status.overridden())));
        meters.gauge(
                "ha.limit.disagreement",
                "1 while the running nodes declare different values",
                reader(status -> Meters.oneIf(status.nodesDisagree())));
        meters.seconds(
                "ha.limit.oldest.due",
                "Waiting time of the oldest due task of the limit; 0 if no task is due",
                reader(status -> DurableMeters.seconds(status.oldestDue())));
        registerValues(meters.withTag("value", "declared"), LimitStatus::declared);
        registerValues(meters.withTag("value", "effective"), LimitStatus::effective);
    }

    private void registerValues(Meters<DurableMeters> meters, Function<LimitStatus, TaskLimit> values) {
        meters.gauge("ha.limit.concurrency", "Tasks that may run at a time; NaN if unlimited", reader(status -> {
            int concurrency = values.apply(status).concurrency();
            return concurrency == 0 ? Double.NaN : concurrency;
        }));
        meters.gauge("ha.limit.rate", "Tasks that may start per second; NaN if unlimited", reader(status -> {
            Rate rate = values.apply(status).rate();
            return rate == null ? Double.NaN : rate.count() / DurableMeters.seconds(rate.period());
        }));
    }

    private ToDoubleFunction<DurableMeters> reader(ToDoubleFunction<LimitStatus> figure) {
        return meters -> meters.limitStatuses().stream()
                .filter(status -> status.declared().name().equals(limit.name())
                        && status.declared().perKey() == limit.perKey())
                .mapToDouble(figure)
                .findFirst()
                .orElse(Double.NaN);
    }
}
