package org.hatask.internal.actuator;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.standby.StandbyStatus;
import org.hatask.internal.supervision.Supervisor;
import org.jspecify.annotations.Nullable;

/**
 * Computes the health indicator {@code ha}. The status is OUT_OF_SERVICE until this node has joined, and DOWN after a
 * permanent engine failure. A coordination outage appears only in the details, because ANY tasks continue with the
 * last known members.
 */
public final class HaHealth {

    /**
     * The result of a health check.
     *
     * @param status a Spring Boot health status code
     */
    public record HealthResult(String status, Map<String, Object> details) {}

    private final ClusterState cluster;
    private final Mastership mastership;
    private final Coordination coordination;
    private final Supplier<@Nullable StandbyStatus> standby;
    private final HaReporter reporter;
    private final boolean detailed;

    /**
     * Creates the indicator.
     *
     * @param detailed whether the application exposes the full report. Otherwise the details have no concerns, errors
     *     or addresses
     */
    public HaHealth(
            ClusterState cluster,
            Mastership mastership,
            Coordination coordination,
            Supplier<@Nullable StandbyStatus> standby,
            HaReporter reporter,
            boolean detailed) {
        this.cluster = cluster;
        this.mastership = mastership;
        this.coordination = coordination;
        this.standby = standby;
        this.reporter = reporter;
        this.detailed = detailed;
    }

    /** Returns the current health. Thread-safe. */
    public HealthResult report() {
        ClusterView view = cluster.view();
        Coordination.CoordinationStatus status = coordination.status();
        Master master = view.master();
        Map<String, Object> details = new LinkedHashMap<>();
        details.put("node", view.self().id());
        details.put("role", mastership.isHeld() ? "MASTER" : "WORKER");
        details.put("master", master == null ? "none" : master.nodeId());
        details.put("epoch", view.lastEpoch());
        details.put("members", view.members().size());
        details.put("coordination", status.state());
        HaReport.ClusterStatus clusterStatus = reporter.status();
        details.put("status", detailed ? clusterStatus : HaOverview.StatusOverview.of(clusterStatus));
        Supervisor.EngineFailure failure = reporter.engineFailure();
        if (failure != null) {
            details.put("reason", "the engine has failed" + (detailed ? ": " + failure.reason() : ""));
        } else if (!view.isJoined()) {
            details.put(
                    "reason",
                    "this node has not joined the cluster; its coordination"
                            + (detailed ? " at " + status.connectString() : "") + " is " + status.state());
        }
        if (detailed && status.problem() != null) {
            details.put("problem", status.problem());
        }
        StandbyStatus beans = standby.get();
        if (detailed && beans != null) {
            details.put("standby", beans);
        }
        return new HealthResult(failure != null ? "DOWN" : view.isJoined() ? "UP" : "OUT_OF_SERVICE", details);
    }
}
