package org.hatask.internal.actuator;

import java.util.List;
import java.util.Map;
import org.hatask.Role;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link HaReport} that is shown when the application has not exposed the endpoint: roles, members and health. Assume that
 * anybody can read it. Values are copied one by one, so that a field added to the report stays private. Do not add free text here.
 *
 * @param master null while there is none
 * @param more how to get the full report
 */
public record HaOverview(
        Status status, OwnNode node, @Nullable Master master, List<Member> members, String more) {

    /** The status without its concerns, whose texts quote keys and errors. */
    public record Status(HaReport.Level level, Map<HaReport.Work, Boolean> canRun) {

        static Status of(HaReport.Status status) {
            return new Status(status.level(), status.canRun());
        }
    }

    /** The node that answers. */
    public record OwnNode(String id, Role role, String state) {}

    /** The master as this node sees it. */
    public record Master(String id, long epoch) {}

    /** A member of the cluster. */
    public record Member(String id, Role role, String state, Health health) {}

    /** A member's health without the reason, which may quote an error. */
    public record Health(String status) {}

    static HaOverview of(HaReport report) {
        HaReport.OwnNode node = report.node();
        HaReport.MasterInfo master = report.master();
        return new HaOverview(
                Status.of(report.status()),
                new OwnNode(node.id(), node.role(), node.state()),
                master == null ? null : new Master(master.id(), master.epoch()),
                report.members().stream()
                        .map(member -> new Member(
                                member.id(),
                                member.role(),
                                member.state(),
                                new Health(member.health().status())))
                        .toList(),
                "For the full report, add ha to management.endpoints.web.exposure.include or set ha.console.enabled=true");
    }
}
