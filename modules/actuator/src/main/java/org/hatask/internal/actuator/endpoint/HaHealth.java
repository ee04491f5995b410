package org.hatask.internal.actuator.endpoint;

import java.util.LinkedHashMap;
import java.util.Map;
import org.hatask.internal.actuator.report.HaOverview;
import org.hatask.internal.actuator.report.HaReport.NodeRole;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.masteronly.MasterComponents;
import org.hatask.internal.masteronly.StandbyStatus;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.supervision.Supervisor;

/**
 * Computes the health indicator {@code ha}. The status is OUT_OF_SERVICE while this node is not a member of the
 * cluster, and DOWN after a part of HA Task has failed permanently (see {@link Supervisor}). An outage of the
 * coordination store, which holds the members and the master, appears only in the details, because tasks with the role
 * ANY continue with the last known members.
 *
 * <p>Health is often public, so its details consist of node ids, numbers, enum constants and fixed sentences. Do not add
 * free text, which may quote a key or an error of the application.
 */
public record HaHealth(ClusterParts parts, MasterComponents components, HaReporter reporter) {

    /**
     * The result of a health check.
     *
     * @param status a Spring Boot health status code
     */
    public record HealthResult(String status, Map<String, Object> details) {}

    /** Returns the current health. Thread-safe. */
    public HealthResult report() {
        ClusterState cluster = parts.state();
        ClusterView view = cluster.view();
        Coordination.CoordinationStatus status = parts.coordination().status();
        Master master = view.master();
        Map<String, Object> details = new LinkedHashMap<>();
        details.put("node", view.self().id());
        details.put(
                "role",
                NodeRole.of(view.self(), parts.election().mastership().isHeld()).name());
        details.put("master", master == null ? "none" : master.nodeId());
        details.put("epoch", view.lastEpoch());
        details.put("members", view.members().size());
        details.put("coordination", status.state());
        details.put("status", HaOverview.StatusOverview.of(reporter.evaluate().toReport()));
        StandbyStatus standbyStatus = components.standbyStatus();
        if (standbyStatus != null) {
            details.put("standby", standbyStatus.state());
        }
        if (reporter.engineFailure() != null) {
            details.put("reason", "the engine has failed");
            return new HealthResult("DOWN", details);
        } else if (cluster.isEvicted()) {
            details.put("reason", "this node has lost its session, and the other nodes continue without it");
            return new HealthResult("OUT_OF_SERVICE", details);
        } else if (!view.isJoined()) {
            details.put("reason", "this node has not joined the cluster; its coordination is " + status.state());
            return new HealthResult("OUT_OF_SERVICE", details);
        }
        return new HealthResult("UP", details);
    }
}
