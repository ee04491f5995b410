package org.hatask.internal.actuator.report;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link HaReport} that is shown when the endpoint is exposed only by the defaults for development, and not
 * by a setting of the application: roles, members and health. The application may not protect the endpoint in that
 * case, so treat this data as public. Values are copied one by one, so that a field added to the report stays private.
 * Do not add free text here.
 *
 * @param master null while there is no master
 * @param more a hint on how to get the full report, and whether other machines cannot join
 */
public record HaOverview(
        StatusOverview status,
        NodeOverview node,
        @Nullable MasterOverview master,
        List<MemberOverview> members,
        String more) {

    /** The status without its concerns, whose texts quote keys and errors. */
    public record StatusOverview(HaReport.StatusLevel level, Map<HaReport.TaskCategory, Boolean> canRun) {

        public static StatusOverview of(HaReport.ClusterStatus status) {
            return new StatusOverview(status.level(), status.canRun());
        }
    }

    /** The node that serves the request. */
    public record NodeOverview(String id, HaReport.NodeRole role, String state) {}

    /** The master in the view of this node. */
    public record MasterOverview(String id, long epoch) {}

    /** A member of the cluster. */
    public record MemberOverview(String id, HaReport.NodeRole role, String state, HealthOverview health) {}

    /** A member's health without the reason, which may quote an error. */
    public record HealthOverview(HaReport.HealthStatus status) {}

    public static HaOverview of(HaReport report) {
        HaReport.OwnNode node = report.node();
        HaReport.MasterInfo master = report.master();
        return new HaOverview(
                StatusOverview.of(report.status()),
                new NodeOverview(node.id(), node.role(), node.state()),
                master == null ? null : new MasterOverview(master.id(), master.epoch()),
                report.members().stream()
                        .map(member -> new MemberOverview(
                                member.id(),
                                member.role(),
                                member.state(),
                                new HealthOverview(member.health().status())))
                        .toList(),
                report.architecture()
                        .withLimit("Set management.endpoints.web.exposure.include=health,ha for the full report"));
    }
}
