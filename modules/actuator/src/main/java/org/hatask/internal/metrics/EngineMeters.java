package org.hatask.internal.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.hatask.internal.actuator.endpoint.HaReporter;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.cluster.ClusterListener;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.health.VisibleMark;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.node.Engine;
import org.jspecify.annotations.Nullable;

/** Assembles the meters of the cluster, the groups, the other nodes, the executor and the status. */
public final class EngineMeters implements MeterBinder {

    private final List<MeterBinder> binders = new ArrayList<>();

    /**
     * Creates the meters, which follow the cluster from now on.
     *
     * @param reporter null if the application has no actuator
     */
    public EngineMeters(Engine engine, @Nullable HaReporter reporter) {
        ClusterParts parts = engine.cluster();
        ClusterState state = parts.state();
        ClusterMeters cluster = new ClusterMeters(state, parts.election(), parts.coordination(), Clock.systemUTC());
        GroupMeters groups = new GroupMeters(state::view, parts.groups());
        PeerMeters peers = new PeerMeters(state::view, engine.health(), engine.transport()::links);
        List.<ClusterListener>of(cluster, groups, peers).forEach(state::addListener);
        engine.transport().addReportListener(peers);
        binders.addAll(List.of(cluster, groups, peers));
        binders.add(new ExecutorMeters(engine));
        binders.add(registry -> {
            MultiGauge excluded = MultiGauge.builder("ha.node.excluded")
                    .description("1 while this node is unfit, or keeps failing a task")
                    .register(registry);
            engine.marks()
                    .addListener(findings ->
                            excluded.register(rows(state.view().self().id(), findings)));
        });
        if (reporter != null) {
            binders.add(registry -> registerStatus(new Meters<>(registry, reporter)));
        }
    }

    private static void registerStatus(Meters<HaReporter> meters) {
        meters.gauge(
                "ha.concerns",
                "The number of warnings and critical concerns in the status of this node",
                HaReporter::countConcerns);
        meters.gauges(
                "ha.tasks.runnable",
                "1 while tasks of this kind can run, 0 while they cannot",
                "tasks",
                HaReport.TaskCategory.values(),
                (reporter, category) -> {
                    Boolean canRun = reporter.evaluate().canRun().get(category);
                    return canRun == null ? Double.NaN : Meters.oneIf(canRun);
                });
    }

    private static List<MultiGauge.Row<?>> rows(String node, List<VisibleMark> findings) {
        List<MultiGauge.Row<?>> rows = new ArrayList<>();
        for (VisibleMark finding : findings) {
            String task = Objects.toString(finding.task(), "*");
            String reason = Meters.tag(finding.kind());
            rows.add(MultiGauge.Row.of(Tags.of("node", node, "task", task, "reason", reason), 1));
        }
        return rows.isEmpty()
                ? List.of(MultiGauge.Row.of(Tags.of("node", node, "task", "*", "reason", "none"), 0))
                : rows;
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        binders.forEach(binder -> binder.bindTo(registry));
    }
}
