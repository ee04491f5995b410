package org.hatask.internal.actuator.status;

import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.hatask.Role;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.actuator.report.HaReport.TaskCategory;
import org.hatask.internal.actuator.report.NodeStatistics;
import org.hatask.internal.balance.MissingLinks;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.cluster.Coordination.CoordinationStatus;
import org.hatask.internal.cluster.Diagnosis;
import org.hatask.internal.cluster.MissingLabels;
import org.hatask.internal.cluster.NodeLinks;
import org.hatask.internal.cluster.RoleRule;
import org.hatask.internal.cluster.WorkReport;
import org.hatask.internal.durable.watch.DurableStatus;
import org.hatask.internal.link.LinkProblem;
import org.hatask.internal.masteronly.StandbyStatus;
import org.hatask.internal.supervision.Supervisor;
import org.jspecify.annotations.Nullable;

/**
 * Holds the facts from which {@link StatusEvaluator} derives the status.
 *
 * @param now the time of the evaluation
 * @param stopping whether the shutdown of this node has begun
 * @param joiningSince since when this node has waited to join for the first time; null once it has joined and has read the master
 * @param master the master, or null. During a coordination outage, this is the last known master
 * @param masterless the current period without a master, or null
 * @param manualElection whether an operator chooses the master
 * @param hasBackups whether the topology is {@code primary-backup}
 * @param blockingTasks the {@code MASTER} tasks that block their current masters
 * @param work the work reports by node id
 * @param diagnosis the table of the failing tasks and nodes
 * @param components the {@code @MasterOnly} beans by node id. Their state is unknown on the nodes that were not polled
 * @param roles the roles of the application's tasks, excluding durable and scheduled tasks
 * @param storedRoles the roles of the application's durable and scheduled tasks
 * @param demand what this node needs from the nodes that accept tasks
 * @param missingLabels the labels for lack of which no node can execute a task or become master of a group
 * @param missingImports the {@linkplain MissingImports imported tasks that no member has}
 * @param blockedCalls the direct calls that this node cannot make for lack of links
 * @param durable the status of durable tasks, or null if the application has none
 * @param linkProblems the failed connections from and to this node
 * @param unscheduledTasks the {@code @Scheduled} tasks of this node that no member schedules
 * @param engineFailure the failure of this node's engine, or null
 */
public record StatusInput(
        Instant now,
        HaReport.OwnNode self,
        boolean stopping,
        @Nullable Instant joiningSince,
        HaReport.@Nullable MasterInfo master,
        HaReport.@Nullable Masterless masterless,
        boolean manualElection,
        boolean hasBackups,
        List<HaReport.MemberInfo> members,
        List<HaReport.GroupInfo> groups,
        List<HaReport.DepartureInfo> departed,
        CoordinationStatus coordination,
        HaReport.FailureDetectionInfo failureDetection,
        @Nullable StandbyStatus standby,
        List<BlockingMasterTask> blockingTasks,
        Map<String, WorkReport> work,
        Diagnosis diagnosis,
        Map<String, List<NodeStatistics.ComponentOnNode>> components,
        Set<Role> roles,
        Set<Role> storedRoles,
        WorkerDemand demand,
        MissingLabels missingLabels,
        List<String> missingImports,
        MissingLinks.@Nullable BlockedCalls blockedCalls,
        @Nullable DurableStatus durable,
        List<LinkProblem> linkProblems,
        List<String> unscheduledTasks,
        Supervisor.@Nullable EngineFailure engineFailure) {

    NodePhase phase() {
        if (stopping) {
            return NodePhase.STOPPING;
        }
        boolean isStarting = joiningSince != null && now.isBefore(joiningSince.plus(NodePhase.MAX_STARTING));
        return isStarting ? NodePhase.STARTING : NodePhase.RUNNING;
    }

    /** Returns the categories of tasks that the application has. */
    Set<TaskCategory> categories() {
        Set<TaskCategory> categories = EnumSet.of(TaskCategory.MASTER);
        roles.forEach(role -> categories.add(TaskCategory.valueOf(role.name())));
        if (!groups.isEmpty()) {
            categories.add(TaskCategory.GROUP);
        }
        if (durable != null) {
            categories.add(TaskCategory.DURABLE);
        }
        return categories;
    }

    /** Returns what the topology calls the master of the cluster. */
    String masterWord() {
        return hasBackups ? "primary" : "master";
    }

    boolean isMaster(HaReport.MemberInfo node) {
        return master != null
                && node.id().equals(master.id())
                && node.incarnation().equals(master.incarnation());
    }

    boolean isAvailable(HaReport.MemberInfo node) {
        return node.acceptsTasks() && node.state().equals("UP") && !isUnreachable(node);
    }

    boolean isUnreachable(HaReport.MemberInfo node) {
        return node.health().status() == HaReport.HealthStatus.UNREACHABLE
                && linkProblems.stream()
                        .noneMatch(problem ->
                                problem.onlyOwnCalls() && problem.nodeId().equals(node.id()));
    }

    /** Returns why a connection to the node has failed, or null. */
    @Nullable
    LinkProblem linkProblem(HaReport.MemberInfo node) {
        return linkProblems.stream()
                .filter(problem -> problem.nodeId().equals(node.id()))
                .findFirst()
                .orElse(null);
    }

    boolean isConnected() {
        return coordination.state() == Coordination.Connectivity.CONNECTED;
    }

    boolean isDatabase() {
        return coordination.connectString().startsWith("jdbc:");
    }

    /**
     * Returns whether the coordination store is unreachable and the lease of the cluster's master has expired. The masters of groups
     * depend on the same store, so the last known ones are not valid either.
     */
    boolean haveLeasesExpired() {
        return !isConnected() && masterless != null;
    }

    /** Returns whether tasks wait for the node, because it is a valid master that cannot be reached. */
    boolean isUnreachableMaster(HaReport.MemberInfo node) {
        return (masterless == null && isMaster(node) && isUnreachable(node))
                || (blocksGroups(node) && !haveLeasesExpired());
    }

    boolean blocksGroups(HaReport.MemberInfo node) {
        return !node.leads().isEmpty()
                && isUnreachable(node)
                && isLongerThanAnElection(node.health().since());
    }

    /**
     * Returns whether a problem has outlasted the session timeout, after which the coordination store removes a failed
     * node. Shorter problems are resolved by failover and need no operator.
     */
    boolean isLongerThanAnElection(Instant since) {
        return since.isBefore(now.minus(coordination.sessionTimeout()));
    }

    /** Returns whether the application has {@code MASTER} tasks, groups or {@code @MasterOnly} beans. */
    boolean needsMaster() {
        return roles.contains(Role.MASTER) || storedRoles.contains(Role.MASTER) || !groups.isEmpty() || hasComponents();
    }

    /** Returns whether an available member may become master. */
    boolean hasCandidate() {
        return members.stream().anyMatch(node -> node.masterEligible() && isAvailable(node));
    }

    /**
     * Returns whether a lack of workers may be intended: some members only call tasks, no member is unreachable, and no work needs a
     * worker all the time.
     */
    boolean mayScaleToZero() {
        return electsMaster()
                && members.stream().anyMatch(StatusInput::isLastingCaller)
                && members.stream().noneMatch(node -> node.acceptsTasks() && isUnreachable(node))
                && !demand.hasSchedules()
                && !hasComponents();
    }

    /** Returns whether the member only calls tasks, and is no one-off command of the workers' jar, which has neither a web server nor a link port. */
    private static boolean isLastingCaller(HaReport.MemberInfo node) {
        return node.client() || (!node.acceptsTasks() && (node.uri().getPort() >= 0 || node.links() == NodeLinks.BOTH));
    }

    /** Returns whether the nodes can replace a master without an operator. */
    boolean electsMaster() {
        return isConnected() && !manualElection;
    }

    private boolean hasComponents() {
        return components.values().stream().anyMatch(ofNode -> !ofNode.isEmpty());
    }

    boolean hasNodeForCalls(Role role) {
        return members.stream().anyMatch(node -> isAvailable(node) && hasRole(node, role));
    }

    /** A node claims stored tasks from the store, so reachability does not matter. */
    boolean hasNodeForStoredTasks(Role role) {
        return members.stream().anyMatch(node -> claimsTasks(node, role));
    }

    private boolean claimsTasks(HaReport.MemberInfo node, Role role) {
        return role == Role.MASTER
                ? (masterless == null && hasRole(node, role)) || !node.leads().isEmpty()
                : node.acceptsTasks() && node.state().equals("UP") && hasRole(node, role);
    }

    /** Returns whether the application has stored tasks, and none of them can run for lack of a node. */
    boolean noStoredRoleHasANode() {
        return !storedRoles.isEmpty() && storedRoles.stream().noneMatch(this::hasNodeForStoredTasks);
    }

    /** Acts like {@link #noStoredRoleHasANode}, but leaves out the members that seem dead and whose session has not expired yet. */
    boolean noStoredRoleHasALivingNode() {
        return !storedRoles.isEmpty()
                && members.stream()
                        .filter(node -> !seemsDead(node))
                        .noneMatch(node -> storedRoles.stream().anyMatch(role -> claimsTasks(node, role)));
    }

    private boolean seemsDead(HaReport.MemberInfo node) {
        LinkProblem link = linkProblem(node);
        return isUnreachable(node) && (link == null || link.certainty() != LinkProblem.Certainty.ALIVE);
    }

    /** Returns the ids of the sick members that get work nevertheless, because they are masters, or because no healthy node is available. */
    Set<String> withoutAlternative(Predicate<String> isSick) {
        boolean allAreSick = members.stream().filter(this::isAvailable).allMatch(node -> isSick.test(node.id()));
        return members.stream()
                .filter(node -> (isMaster(node) && needsMaster())
                        || !node.leads().isEmpty()
                        || (allAreSick && isAvailable(node)))
                .map(HaReport.MemberInfo::id)
                .filter(isSick)
                .collect(Collectors.toSet());
    }

    private boolean hasRole(HaReport.MemberInfo node, Role role) {
        return RoleRule.allowsByReport(role, isMaster(node));
    }
}
