package org.hatask.internal.actuator;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.masteronly.StandbyStatus;
import org.hatask.internal.supervision.Supervisor;
import org.jspecify.annotations.Nullable;

/**
 * Computes the health indicator {@code ha}. The status is OUT_OF_SERVICE while this node is not a member of the
 * cluster, and DOWN after a part of HA Task has failed permanently (see {@link Supervisor}). An outage of the
 * coordination store, which holds the members and the master, appears only in the details, because tasks with the role
 * ANY continue with the last known members.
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
        if (failure == null && cluster.isEvicted()) {
            details.put("reason", "this node has lost its session, and the other nodes continue without it");
        }
        if (detailed && status.problem() != null) {
            details.put("problem", status.problem());
        }
        StandbyStatus standbyStatus = standby.get();
        if (detailed && standbyStatus != null) {
            details.put("standby", standbyStatus);
        }
        return new HealthResult(
                failure != null ? "DOWN" : view.isJoined() && !cluster.isEvicted() ? "UP" : "OUT_OF_SERVICE", details);
    }
}
