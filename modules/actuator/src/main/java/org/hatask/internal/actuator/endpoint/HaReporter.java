package org.hatask.internal.actuator.endpoint;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.hatask.NodeLoss;
import org.hatask.Role;
import org.hatask.internal.actuator.report.ClusterStatistics;
import org.hatask.internal.actuator.report.DrainProgress;
import org.hatask.internal.actuator.report.GroupReporter;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.actuator.report.HaReport.NodeRole;
import org.hatask.internal.actuator.report.MemberReporter;
import org.hatask.internal.actuator.report.NodeStatistics;
import org.hatask.internal.actuator.report.StatisticsPoller;
import org.hatask.internal.actuator.status.BlockingMasterTask;
import org.hatask.internal.actuator.status.ComponentReporter;
import org.hatask.internal.actuator.status.MissingImports;
import org.hatask.internal.actuator.status.Status;
import org.hatask.internal.actuator.status.StatusEvaluator;
import org.hatask.internal.actuator.status.StatusInput;
import org.hatask.internal.actuator.status.WorkerDemand;
import org.hatask.internal.balance.MissingLinks;
import org.hatask.internal.balance.RoleRouter;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.MasterElection;
import org.hatask.internal.cluster.MissingLabels;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.dispatch.TaskStatistics;
import org.hatask.internal.durable.watch.DurableStatus;
import org.hatask.internal.health.NodeHealth;
import org.hatask.internal.health.VisibleMark;
import org.hatask.internal.node.Engine;
import org.hatask.internal.supervision.Supervisor;
import org.hatask.internal.supervision.Timeouts;
import org.jspecify.annotations.Nullable;
import org.springframework.util.function.SingletonSupplier;

/**
 * Builds the {@link HaReport} for the endpoint, and the cluster status for the health indicator and the metrics. The
 * source is this node's view, its local copy of the cluster's members and masters. The reporter queries no store, so
 * reports are available during a store outage. Thread-safe.
 */
public final class HaReporter {

    private final Engine engine;
    private final HaReport.Architecture architecture;
    private final ClusterState cluster;
    private final MasterElection election;
    private final Coordination coordination;
    private final NodeHealth health;
    private final MemberReporter members;
    private final StatisticsPoller poller;
    private final StatusEvaluator evaluator = new StatusEvaluator();
    private final RecentEvents events;
    private final Supervisor supervisor;
    private final Clock clock;
    private final Supplier<@Nullable DurableStatus> durable;
    private final IntSupplier claims;
    private final Predicate<TaskDefinition> commitsWithStore;

    /** When a status last found the master at work during an outage of the store, which an appointed master can outlast. */
    private volatile Instant masterWorkedAt = Instant.MIN;

    /**
     * Stands for the time at which this node began to join, because {@code OutageLog} evaluates the status a few seconds later at the
     * latest. The creation of this object would be too early, because the other beans may take minutes.
     */
    private final SingletonSupplier<Instant> firstEvaluation;

    private volatile boolean hasEverJoined;

    public HaReporter(
            Engine engine,
            HaReport.Architecture architecture,
            RecentEvents events,
            Supplier<@Nullable DurableStatus> durable,
            IntSupplier claims,
            Predicate<TaskDefinition> commitsWithStore,
            Supervisor supervisor,
            Clock clock) {
        this.engine = engine;
        this.architecture = architecture;
        this.cluster = engine.cluster().state();
        this.election = engine.cluster().election();
        this.coordination = engine.cluster().coordination();
        this.health = engine.health();
        this.members = new MemberReporter(engine::tasks, engine.transport(), health);
        this.poller = new StatisticsPoller(engine.transport()::poll, System::nanoTime);
        this.events = events;
        this.durable = durable;
        this.claims = claims;
        this.commitsWithStore = commitsWithStore;
        this.supervisor = supervisor;
        this.clock = clock;
        this.firstEvaluation = SingletonSupplier.of(clock::instant);
        cluster.addObserver(() -> {
            if (!hasEverJoined && cluster.view().isJoined()) {
                hasEverJoined = true;
            }
        });
    }

    /** Returns this node's statistics as JSON, in response to a poll from another node. */
    public byte[] statistics() {
        return StatisticsPoller.write(ownStatistics());
    }

    private NodeStatistics ownStatistics() {
        return NodeStatistics.of(
                cluster.view().self().id(),
                engine.tasks(),
                engine.dispatcher(),
                engine.executor(),
                ownComponents(),
                DrainProgress.of(engine, claims));
    }

    private List<NodeStatistics.ComponentOnNode> ownComponents() {
        return engine.components().statuses().stream()
                .map(NodeStatistics.ComponentOnNode::of)
                .toList();
    }

    /** Returns the report with the statistics of all nodes. Waits up to one second for their responses. */
    HaReport report() {
        ClusterView view = cluster.view();
        List<Node> others = view.otherMembers().toList();
        Map<String, NodeStatistics> statisticsByNode = new HashMap<>(poller.poll(others));
        statisticsByNode.put(view.self().id(), ownStatistics());
        for (Node node : view.members()) {
            NodeStatistics statistics = statisticsByNode.get(node.id());
            if (statistics != null) {
                events.recordInterruptions(node, statistics.interruptions());
            }
        }
        return report(new ClusterStatistics(statisticsByNode));
    }

    HaReport report(ClusterStatistics statistics) {
        Instant joiningSince = joiningSince();
        ClusterView view = cluster.view();
        HaReport.OwnNode self = ownNode(view);
        StatusInput input = statusInput(joiningSince, view, self, statistics);
        return new HaReport(
                input.now(),
                toReport(evaluator.evaluate(input)),
                engine.cluster().name(),
                architecture.topology(),
                architecture,
                self,
                input.master(),
                input.masterless(),
                input.members(),
                input.groups(),
                new ComponentReporter(input).components(),
                input.departed(),
                statistics.totals(),
                engine.tasks().all().stream()
                        .map(task -> task(view, task, statistics.byNode(task.name())))
                        .toList(),
                statistics.blocked(),
                input.failureDetection(),
                input.coordination(),
                history(),
                appointed(view.commands().appointment()),
                view.commands().history(),
                events.events(),
                input.standby());
    }

    /** Evaluates the cluster status. Polls the other nodes if there are components, whose state only their node has. */
    HaReport.ClusterStatus statusWithComponents() {
        boolean none = engine.components().statuses().isEmpty()
                && cluster.view().members().stream()
                        .allMatch(node -> node.components().groups().isEmpty());
        return none ? toReport(evaluate()) : report().status();
    }

    private HaReport.ClusterStatus toReport(Status evaluated) {
        HaReport.ClusterStatus status = evaluated.toReport();
        return new HaReport.ClusterStatus(
                status.level(),
                status.since(),
                architecture.withLimit(status.summary()),
                status.canRun(),
                status.concerns());
    }

    /** Evaluates the cluster status without polling other nodes. */
    public Status evaluate() {
        Instant joiningSince = joiningSince();
        ClusterView view = cluster.view();
        return evaluator.evaluate(statusInput(joiningSince, view, ownNode(view), ClusterStatistics.NONE));
    }

    /** Returns null once this node has been a member and has read the master. Only a view that is read afterwards is then complete. */
    private @Nullable Instant joiningSince() {
        boolean hasJoined = hasEverJoined || cluster.view().isJoined();
        return hasJoined && cluster.hasReadMaster() ? null : firstEvaluation.obtain();
    }

    Supervisor.@Nullable EngineFailure engineFailure() {
        return supervisor.failure();
    }

    /** Returns the number of this node's concerns that need an operator. */
    public long countConcerns() {
        return evaluate().findings().stream()
                .filter(finding -> finding.severity() != HaReport.Severity.INFO)
                .count();
    }

    private StatusInput statusInput(
            @Nullable Instant joiningSince, ClusterView view, HaReport.OwnNode self, ClusterStatistics statistics) {
        List<HaReport.DepartureInfo> departed = events.departed();
        List<HaReport.GroupInfo> groups = new GroupReporter(view, departed).groups();
        Map<String, List<NodeStatistics.ComponentOnNode>> componentsByNode = new HashMap<>();
        view.members()
                .forEach(node -> componentsByNode.put(node.id(), NodeStatistics.ComponentOnNode.declaredBy(node)));
        statistics.nodes().forEach((id, node) -> componentsByNode.put(id, node.components()));
        componentsByNode.put(self.id(), ownComponents());
        List<VisibleMark> findings = engine.marks().findings();
        return new StatusInput(
                clock.instant(),
                self,
                view.self().state() == NodeState.DRAINING,
                joiningSince,
                master(view),
                masterless(view, self),
                isElectionManual(),
                architecture.topology().equals("primary-backup"),
                members.members(view, groups, statistics, findings),
                groups,
                departed,
                coordination.status(),
                new HaReport.FailureDetectionInfo(
                        health.isPanic(), health.faultyNodes(), health.overloadedNodes(), findings),
                engine.components().standbyStatus(),
                BlockingMasterTask.findAll(view, engine.tasks()),
                engine.marks().work(),
                engine.marks().diagnosis(),
                componentsByNode,
                roles(task -> !task.isStored()),
                roles(TaskDefinition::isStored),
                demand(view),
                missingLabels(view),
                MissingImports.find(view, engine.tasks()),
                MissingLinks.findBlockedCalls(view, engine.tasks().all()),
                durable.get(),
                engine.reachability().problems(),
                unscheduledTasks(view),
                supervisor.failure());
    }

    /** Returns the names of this node's {@code @Scheduled} tasks for which no member has enabled scheduling. */
    private List<String> unscheduledTasks(ClusterView view) {
        return engine.tasks().all().stream()
                .filter(task -> view.isJoined() && task.hasSchedule())
                .filter(task -> view.members().stream()
                        .noneMatch(node -> !node.schedulingOff() && node.mayHaveTask(task.name())))
                .map(TaskDefinition::name)
                .toList();
    }

    private WorkerDemand demand(ClusterView view) {
        List<TaskDefinition> tasks = engine.tasks().all().stream()
                .filter(task -> task.placement().role() != Role.ALL)
                .toList();
        Map<String, TaskStatistics.Totals> totals = engine.dispatcher().totals();
        boolean hasWaitingCalls = false;
        Map<String, Long> failedCalls = new HashMap<>();
        for (TaskDefinition task : tasks) {
            if (!task.isDurable()
                    && RoleRouter.candidates(view, task, Partition.CLUSTER).isEmpty()) {
                TaskStatistics.Totals calls = totals.get(task.name());
                failedCalls.put(task.name(), calls == null ? 0 : calls.failed());
                hasWaitingCalls |= calls != null && engine.dispatcher().waitingCalls(task) > 0;
            }
        }
        return new WorkerDemand(tasks.stream().anyMatch(TaskDefinition::hasSchedule), hasWaitingCalls, failedCalls);
    }

    private MissingLabels missingLabels(ClusterView view) {
        return new MissingLabels(
                engine.tasks().all().stream()
                        .filter(task -> task.placement().role() != Role.MASTER
                                && !task.placement().requires().isEmpty())
                        .collect(Collectors.toMap(TaskDefinition::name, task -> RoleRouter.missingLabels(view, task))),
                view.assignment().groups().keySet().stream()
                        .collect(Collectors.toMap(group -> group, view::labelsMissingForGroup)));
    }

    private Set<Role> roles(Predicate<TaskDefinition> selection) {
        return engine.tasks().all().stream()
                .filter(selection)
                .map(task -> task.placement().role())
                .filter(role -> role != Role.ALL) // Needs no particular node, and runs on drained nodes too.
                .collect(Collectors.toSet());
    }

    private List<HaReport.MasterChangeInfo> history() {
        return election.history().stream()
                .map(change -> new HaReport.MasterChangeInfo(
                        change.epoch(),
                        change.nodeId(),
                        change.incarnation(),
                        change.since(),
                        change.cause(),
                        change.gap() == null ? null : change.gap().toMillis()))
                .toList();
    }

    private static HaReport.@Nullable AppointmentInfo appointed(OperatorCommands.@Nullable Appointment appointment) {
        return appointment == null
                ? null
                : new HaReport.AppointmentInfo(
                        appointment.nodeId(), appointment.demoted(), appointment.at(), appointment.operator());
    }

    /** Returns the partitions of a group, or null if the group does not exist. */
    @Nullable
    List<HaReport.PartitionInfo> partitions(String group) {
        return new GroupReporter(cluster.view(), events.departed()).partitions(group);
    }

    private HaReport.OwnNode ownNode(ClusterView view) {
        Node self = view.self();
        DrainProgress drain = DrainProgress.of(engine, claims);
        return new HaReport.OwnNode(
                self.id(),
                self.incarnation(),
                NodeRole.of(self, election.mastership().isHeld()),
                view.isJoined() ? self.state().name() : "JOINING",
                self.uri(),
                self.startedAt(),
                engine.executor().inFlight(),
                drain != null && drain.safeToStop());
    }

    private static HaReport.@Nullable MasterInfo master(ClusterView view) {
        Master master = view.master();
        return master == null
                ? null
                : new HaReport.MasterInfo(
                        master.nodeId(), master.incarnation(), master.epoch(), master.since(), master.cause());
    }

    /**
     * Returns the current period without a master, or null. While the coordination store is unreachable, the view keeps
     * the last known master, but that master detects the expiry of its own lease and reports the expiry in the
     * heartbeats that it sends directly to other nodes.
     */
    private HaReport.@Nullable Masterless masterless(ClusterView view, HaReport.OwnNode self) {
        Master master = view.master();
        Coordination.CoordinationStatus connection = coordination.status();
        if (master != null && connection.state() != Coordination.Connectivity.CONNECTED) {
            if (master.is(view.self()) ? self.role() != NodeRole.MASTER : members.masterReportsExpiredLease(view)) {
                Instant stopped = Collections.max(List.of(connection.since(), masterWorkedAt));
                return new HaReport.Masterless(stopped, master.nodeId(), master.epoch());
            }
            masterWorkedAt = clock.instant();
        }
        Instant since = view.masterlessSince();
        Master former = view.formerMaster();
        return since == null
                ? null
                : new HaReport.Masterless(
                        since, former == null ? null : former.nodeId(), former == null ? null : former.epoch());
    }

    /** Probes a member, and returns whether it fails to respond in time. Returns false if there is no such member, or no link is possible. */
    boolean isUnresponsive(String id, Duration wait) {
        return allAreUnresponsive(cluster.view().member(id).stream().toList(), wait);
    }

    /** Returns whether the node is the elected master, and all members that could succeed it fail to respond in time. */
    boolean hasOnlyUnresponsiveSuccessors(String id, Duration wait) {
        ClusterView view = cluster.view();
        List<Node> successors = view.members().stream()
                .filter(node -> node.mayBecomeMaster() && !node.id().equals(id))
                .toList();
        return !isElectionManual()
                && view.member(id).filter(view::isMaster).isPresent()
                && allAreUnresponsive(successors, wait);
    }

    private boolean allAreUnresponsive(List<Node> nodes, Duration wait) {
        if (nodes.isEmpty() || nodes.stream().anyMatch(cluster.view().self()::isSameProcessAs)) {
            return false;
        }
        CompletableFuture<?>[] probes =
                nodes.stream().map(engine.transport()::poll).toArray(CompletableFuture[]::new);
        return Timeouts.completeAfter(
                        CompletableFuture.anyOf(probes).thenApply(response -> false), true, wait.toNanos())
                .join();
    }

    private boolean isElectionManual() {
        return architecture.election().equals("manual");
    }

    private HaReport.TaskReport task(ClusterView view, TaskDefinition task, Map<String, HaReport.TaskOnNode> byNode) {
        List<String> nodes = new ArrayList<>();
        Map<String, String> missingOn = new TreeMap<>();
        for (Node node : RoleRouter.filter(view.members(), member -> !member.isClient())) {
            node.findIncompatibility(task.name(), task.signature().text())
                    .ifPresentOrElse(reason -> missingOn.put(node.id(), reason), () -> nodes.add(node.id()));
        }
        return new HaReport.TaskReport(
                task.name(),
                task.placement().role(),
                task.isStored(),
                promise(task),
                nodes,
                missingOn,
                RoleRouter.exclusionReasons(view, task),
                task.signature().method().getDeclaringClass().getName() + "."
                        + task.signature().method().getName(),
                task.retry().maxAttempts(),
                timeout(task),
                ClusterStatistics.sum(byNode.values()),
                byNode);
    }

    private HaReport.Promise promise(TaskDefinition task) {
        // Only a worker has the transaction manager and the data source of the method.
        if (task.isStored() && !task.isImported() && commitsWithStore.test(task)) {
            return task.signature().async() ? HaReport.Promise.EXACTLY_ONCE_IF_COMPLETE : HaReport.Promise.EXACTLY_ONCE;
        }
        boolean repeats = task.retry().maxAttempts() > 1
                || (task.isStored() && task.retry().onNodeLoss() == NodeLoss.RERUN);
        return repeats ? HaReport.Promise.AT_LEAST_ONCE : HaReport.Promise.AT_MOST_ONCE;
    }

    private static @Nullable Duration timeout(TaskDefinition task) {
        Duration timeout = task.isDurable() || task.schedule().isDeclared()
                ? task.stored().timeout()
                : task.direct().timeout();
        return timeout.equals(TaskDefinition.NO_LIMIT) ? null : timeout;
    }
}
