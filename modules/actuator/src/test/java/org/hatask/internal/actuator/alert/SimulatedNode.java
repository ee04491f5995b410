package org.hatask.internal.actuator.alert;

import static org.hatask.internal.dispatch.SimulatedClock.SECOND;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.hatask.Role;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.actuator.report.HaReport.HealthInfo;
import org.hatask.internal.actuator.report.HaReport.HealthStatus;
import org.hatask.internal.actuator.status.BlockingMasterTask;
import org.hatask.internal.actuator.status.Status;
import org.hatask.internal.actuator.status.StatusEvaluator;
import org.hatask.internal.actuator.status.StatusInput;
import org.hatask.internal.actuator.status.WorkerDemand;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.balance.RoleRouter;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.MissingLabels;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeMarks;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.cluster.WorkReport;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.diagnosis.DiagnosisRounds;
import org.hatask.internal.diagnosis.TaskCounter;
import org.hatask.internal.execute.RunningAttempts.StartedAttempt;
import org.hatask.internal.health.BreakerStatus;
import org.hatask.internal.health.CallCounter;
import org.hatask.internal.health.FailureSettings;
import org.hatask.internal.health.HealthListener;
import org.hatask.internal.health.HealthReport;
import org.hatask.internal.health.MasterTaskWatch;
import org.hatask.internal.health.NodeBreakers;
import org.hatask.internal.health.NodeCondition;
import org.hatask.internal.health.NodeHealth;
import org.hatask.internal.health.OwnMarks;
import org.hatask.internal.health.Slowness;
import org.hatask.internal.health.StuckTaskWatchdog;
import org.hatask.internal.health.Verdict;
import org.hatask.internal.health.VisibleMark;
import org.hatask.internal.supervision.IdleSleep;
import org.jspecify.annotations.Nullable;

/**
 * Connects the product's marks, breakers, checks and alerts to one {@link SimulatedMember}. The classes that do this in the product need a
 * running engine, so each method here names the one that it stands for.
 */
final class SimulatedNode implements HealthListener {

    private static final FailureSettings DEFAULTS =
            new FailureSettings(80, Duration.ofSeconds(60), 10, Duration.ofSeconds(30), Duration.ofMinutes(5), 50);

    final Verdict verdict;
    final NodeHealth health;
    final CallCounter calls;
    private final SimulatedCluster cluster;
    private final SimulatedMember member;
    private final MasterTaskWatch masterTasks;
    private final OwnMarks marks;
    private final TaskCounter counter;
    private final DiagnosisRounds rounds;
    private final StuckTaskWatchdog watchdog = new StuckTaskWatchdog();
    private final StatusEvaluator evaluator = new StatusEvaluator();
    private final AlertQueue alerts;
    private WorkReport ownWork = WorkReport.NONE;
    private List<VisibleMark> visibleMarks = List.of();

    /** Stands for the constructor of {@code Engine}. */
    SimulatedNode(SimulatedCluster cluster, SimulatedMember member) {
        this.cluster = cluster;
        this.member = member;
        calls = new CallCounter(DEFAULTS.window(), member::openCalls, cluster.now());
        health = new NodeHealth(
                DEFAULTS,
                new NodeBreakers(CircuitBreakerRegistry.ofDefaults(), DEFAULTS, cluster::now, member.clock),
                member::view,
                cluster::isReachable,
                () -> cluster.members.stream()
                        .map(other -> other.node.heartbeat())
                        .toList(),
                this,
                cluster::now,
                member.clock,
                new IdleSleep(cluster::now, Duration.ofSeconds(5)));
        verdict = new Verdict(member::view, health, cluster::now);
        masterTasks = new MasterTaskWatch(member::usualDuration);
        marks = new OwnMarks(verdict, masterTasks);
        counter = new TaskCounter(cluster.now());
        rounds = new DiagnosisRounds(counter, cluster.now());
        alerts = new AlertQueue(cluster.now());
    }

    /** Stands for the listeners of {@code TaskExecutor}. */
    void recordRun(Attempt attempt, Outcome outcome, long tookNanos) {
        verdict.recordRun(attempt, outcome, tookNanos);
        masterTasks.recordRun(attempt, outcome, tookNanos, cluster.now());
        counter.recordRun(attempt, outcome, tookNanos, cluster.now());
    }

    /** Stands for {@code HealthReports}. */
    private HealthReport heartbeat() {
        Node self = member.view().self();
        return new HealthReport(
                self.incarnation(), member.overloadedTasks(), member.fullTasks(), calls.counts(cluster.now()));
    }

    /** Stands for {@code HealthTimer}. */
    void tick() {
        health.tick();
        publishMarks();
    }

    /** Stands for {@code MarkPublisher.tick}. */
    private void publishMarks() {
        ClusterView view = member.view();
        watchdog.check(member.overruns(StuckTaskWatchdog.OVERDUE_AFTER), view);
        List<StartedAttempt> started = member.running().stream()
                .map(job -> new StartedAttempt(job.attempt, job.runningFor(), job.runningFor()))
                .toList();
        rounds.update(view, view.isJoined() && cluster.storeDownSince == null, started, cluster.now());
        ownWork = rounds.report(watchdog.state().tasks(), member.ignoredStops(30 * SECOND));
        if (cluster.standalone || view.self().state() == NodeState.DRAINING) {
            return;
        }
        String stuck = watchdog.state().unfit();
        String unfit = stuck != null ? stuck : member.unreadiness;
        NodeMarks next =
                marks.next(view, cluster.tasks.all(), member.openMasterAttempts(), false, unfit, false, cluster.now());
        if (!next.equals(view.self().marks()) || !ownWork.equals(view.self().work())) {
            member.publish(view.self().withMarks(next).withWork(ownWork));
        }
    }

    /** Stands for {@code MarkPublisher.findings}. */
    private List<VisibleMark> findVisibleMarks(ClusterView view) {
        List<VisibleMark> found = new ArrayList<>();
        for (Node record : view.members()) {
            Node node = record.isSameProcessAs(view.self()) ? view.self() : record;
            String unfit = verdict.unfitness(node);
            if (unfit != null) {
                found.add(mark(node, VisibleMark.Kind.UNFIT, null, unfit));
            }
            node.marks().failing().forEach((name, how) -> {
                boolean isForAll = name.equals(NodeMarks.ALL_TASKS);
                if (cluster.tasks.all().stream()
                        .filter(task -> isForAll || task.name().equals(name))
                        .anyMatch(task ->
                                task.placement().role() == Role.MASTER ? !isForAll : isExcluded(node, task, view))) {
                    found.add(mark(node, VisibleMark.Kind.FAILING, isForAll ? null : name, "task " + name + " " + how));
                }
            });
        }
        return found;
    }

    private boolean isExcluded(Node node, TaskDefinition task, ClusterView view) {
        return verdict.ask(node, task, () -> RoleRouter.candidates(view, task, Partition.CLUSTER).stream())
                != Verdict.Answer.RUN;
    }

    private VisibleMark mark(Node node, VisibleMark.Kind kind, @Nullable String task, String reason) {
        Instant since = visibleMarks.stream()
                .filter(known ->
                        known.node().equals(node.id()) && known.reason().equals(reason))
                .map(VisibleMark::since)
                .findFirst()
                .orElseGet(member.clock::instant);
        return new VisibleMark(node.id(), kind, task, reason, since);
    }

    /** Stands for {@code MemberReporter.health}. */
    HealthInfo healthOf(Node node) {
        NodeCondition condition = health.condition(node);
        if (condition.status() == BreakerStatus.UP) {
            for (VisibleMark mark : visibleMarks) {
                if (mark.node().equals(node.id())) {
                    return new HealthInfo(HealthStatus.valueOf(mark.kind().name()), mark.reason(), mark.since());
                }
            }
            Slowness slowness = health.slowness(node);
            if (slowness != null) {
                return new HealthInfo(HealthStatus.SLOW, slowness.reason(), slowness.since());
            }
            NodeCondition overload = health.overload(node);
            if (overload != null) {
                return new HealthInfo(HealthStatus.OVERLOADED, overload.reason(), overload.since());
            }
        }
        return new HealthInfo(HealthStatus.valueOf(condition.status().name()), condition.reason(), condition.since());
    }

    /** Stands for {@code HaReporter.statusInput} and its evaluation. */
    Status status() {
        ClusterView view = member.view();
        visibleMarks = findVisibleMarks(view);
        Map<String, WorkReport> work = new TreeMap<>();
        view.otherMembers().forEach(node -> work.put(node.id(), node.work()));
        work.put(member.id, ownWork);
        return evaluator.evaluate(new StatusInput(
                member.clock.instant(),
                member.ownNode(),
                view.self().state() == NodeState.DRAINING,
                null,
                member.masterInfo(),
                member.masterless(),
                false,
                false,
                view.members().stream()
                        .map(node -> member.memberInfo(node, healthOf(node)))
                        .toList(),
                List.of(),
                cluster.departures(),
                cluster.coordinationStatus(),
                new HaReport.FailureDetectionInfo(
                        health.isPanic(), health.faultyNodes(), health.overloadedNodes(), visibleMarks),
                null,
                BlockingMasterTask.findAll(view, cluster.tasks),
                work,
                rounds.table(),
                Map.of(),
                roles(false),
                roles(true),
                WorkerDemand.NONE,
                MissingLabels.NONE,
                List.of(),
                null,
                cluster.durableStatus(),
                List.of(),
                List.of(),
                null));
    }

    private Set<Role> roles(boolean stored) {
        return cluster.tasks.all().stream()
                .filter(task -> task.isStored() == stored)
                .map(task -> task.placement().role())
                .collect(Collectors.toSet());
    }

    /** Stands for {@code AlertSender.check}. */
    void sendAlerts(Status status) {
        ClusterView view = member.view();
        List<Alert> due = alerts.update(status, view.self(), view.members(), cluster.now());
        if (!due.isEmpty()) {
            cluster.operator.receive(member.id, due);
            alerts.onPosted(true, cluster.now());
        }
        if (!alerts.openAlerts().equals(view.self().alerts())) {
            member.publish(view.self().withAlerts(alerts.openAlerts()));
        }
    }

    @Override
    public void healthChanged(Node node, NodeCondition before, NodeCondition after) {}

    @Override
    public void slownessChanged(Node node, @Nullable String reason) {}

    @Override
    public void panicChanged(boolean panic, int sick, int living) {}
}
