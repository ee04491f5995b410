package org.hatask.internal.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import org.hatask.internal.actuator.HaReport;
import org.hatask.internal.actuator.HaReporter;
import org.hatask.internal.cluster.ClusterListener;
import org.hatask.internal.cluster.ClusterState;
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
        binders.add(new ExecutorMeters(engine.executor(), engine.watchdog(), engine.health(), engine.retryBudget()));
        if (reporter != null) {
            binders.add(new StatusMeters<>(HaReport.TaskCategory.values(), reporter::canRun, reporter::countConcerns));
        }
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        binders.forEach(binder -> binder.bindTo(registry));
    }
}
