package org.hatask.internal.actuator;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.hatask.Role;
import org.hatask.internal.actuator.HaReport.Concern;
import org.hatask.internal.actuator.HaReport.Severity;
import org.hatask.internal.actuator.HaReport.StatusLevel;
import org.hatask.internal.actuator.HaReport.TaskCategory;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.durable.DurableStatus;
import org.hatask.internal.durable.TaskFailures;
import org.hatask.internal.durable.TaskStoreOutage;
import org.hatask.internal.standby.StandbyStatus;
import org.hatask.internal.supervision.Supervisor;
import org.hatask.internal.text.OneLine;
import org.hatask.spi.TaskCounts;
import org.jspecify.annotations.Nullable;

/**
 * Judges how the cluster is, from what this node knows: which tasks can run now, and what an operator should look at. The only place that
 * does: endpoint, console, health and metrics show what comes out of it.
 */
final class StatusEvaluator {

    /** How many characters of an error message a concern shows. */
    private static final int MAX_ERROR_LENGTH = 200;

    private final StatusInput input;
    private final Map<TaskCategory, Boolean> canRun = new EnumMap<>(TaskCategory.class);
    private final List<Concern> found = new ArrayList<>();

    /**
     * What the judgement goes by.
     *
     * @param now when it is made
     * @param master the master, the last one known without coordination, or null
     * @param masterless since when there is none, or null
     * @param manualElection whether operators decide who is master
     * @param roles of the tasks that this application has, but for durable ones
     * @param durable how its durable tasks are, or null where it has none
     * @param engineFailure why the engine of this node has failed, or null
     */
    record StatusInput(
            Instant now,
            HaReport.OwnNode self,
            HaReport.@Nullable MasterInfo master,
            HaReport.@Nullable Masterless masterless,
            boolean manualElection,
            List<HaReport.MemberInfo> members,
            List<HaReport.GroupInfo> groups,
            List<HaReport.DepartedNode> departed,
            HaReport.CoordinationInfo coordination,
            HaReport.FailureDetectionInfo failureDetection,
            @Nullable StandbyStatus standby,
            Set<Role> roles,
            @Nullable DurableStatus durable,
            Supervisor.@Nullable EngineFailure engineFailure) {}

    private StatusEvaluator(StatusInput known) {
        this.input = known;
    }

    static HaReport.ClusterStatus evaluate(StatusInput known, ConcernTimestamps firstSeen) {
        return new StatusEvaluator(known).evaluate(firstSeen);
    }

    private HaReport.ClusterStatus evaluate(ConcernTimestamps firstSeen) {
        checkEngine();
        evaluate(TaskCategory.MASTER, masterProblem());
        if (!input.groups().isEmpty()) {
            checkGroups();
        }
        input.roles().stream()
                .filter(role -> role != Role.MASTER)
                .sorted()
                .forEach(role -> evaluate(TaskCategory.valueOf(role.name()), noNodeProblem(role)));
        if (input.durable() != null) {
            checkDurableTasks(input.durable());
        }
        checkCoordination();
        input.members().forEach(this::checkMember);
        input.departed().stream()
                .filter(node -> node.how() == HaReport.Departure.VANISHED)
                .forEach(node -> warn(
                        Runbook.NODE_GONE,
                        node.id(),
                        "is gone and did not sign off",
                        node.at(),
                        "Start it again; it is forgotten after an hour"));
        checkFailures();
        found.sort(Comparator.comparing(Concern::severity).reversed());
        Severity gravest = found.isEmpty() ? Severity.INFO : found.get(0).severity();
        StatusLevel level =
                switch (gravest) {
                    case INFO -> StatusLevel.OK;
                    case WARNING -> StatusLevel.DEGRADED;
                    case CRITICAL -> StatusLevel.OUTAGE;
                };
        List<Concern> dated = firstSeen.addStartTimes(found, input.now());
        return new HaReport.ClusterStatus(
                level, level == StatusLevel.OK ? null : earliest(dated, gravest), summary(), canRun, dated);
    }

    // ---- which tasks can run

    private void evaluate(TaskCategory work, @Nullable Concern obstacle) {
        canRun.put(work, obstacle == null);
        if (obstacle != null) {
            found.add(obstacle);
        }
    }

    /** Why a call for the master would not be executed; null when it would. */
    private @Nullable Concern masterProblem() {
        HaReport.MasterInfo master = input.master();
        HaReport.Masterless masterless = input.masterless();
        if (master == null || masterless != null) {
            String former = masterless == null || masterless.former() == null
                    ? ""
                    : ". The last one was " + masterless.former() + ", in epoch " + masterless.epoch();
            Instant since = masterless == null ? null : masterless.since();
            return critical(Runbook.NO_MASTER, null, "There is no master" + former, since, noMasterAdvice());
        }
        HaReport.MemberInfo node =
                input.members().stream().filter(this::isMaster).findFirst().orElse(null);
        if (node == null) {
            return critical(
                    Runbook.NO_MASTER,
                    master.id(),
                    "is master and no member, so that no call reaches it",
                    null,
                    "See its log");
        }
        if (isUnreachable(node)) {
            return critical(
                    Runbook.NO_MASTER,
                    node.id(),
                    "is master and cannot be reached",
                    node.health().since(),
                    noMasterAdvice());
        }
        return node.acceptsTasks()
                ? null
                : critical(
                        Runbook.NO_MASTER,
                        node.id(),
                        "is master and takes no tasks from others",
                        null,
                        "Its log says why");
    }

    private String noMasterAdvice() {
        if (!isConnected()) {
            return "There is a master again when " + (isDatabase() ? "the database" : "ZooKeeper") + " answers";
        }
        if (input.manualElection()) {
            return "Promote a node, or start the last master again";
        }
        return input.members().stream().anyMatch(node -> node.masterEligible() && isAvailable(node) && !isMaster(node))
                ? "Another node is elected by itself, within the session timeout"
                : "Start or resume a node that may be master";
    }

    private void checkGroups() {
        if (!isConnected() && input.masterless() != null) {
            evaluate(
                    TaskCategory.GROUP,
                    critical(
                            Runbook.GROUP_WITHOUT_MASTER,
                            null,
                            "No node leads a group",
                            input.masterless().since(),
                            noMasterAdvice()));
            return;
        }
        List<Concern> obstacles = new ArrayList<>();
        Map<String, Integer> masterless = new TreeMap<>();
        Instant since = input.now();
        for (HaReport.GroupInfo group : input.groups()) {
            group.drained().forEach(node -> inform(node, "is drained for group " + group.name(), null));
            HaReport.MasterlessPartitions some = group.masterless();
            if (some != null && isLongerThanAnElection(some.since())) {
                masterless.put(group.name(), some.partitions());
                since = some.since().isBefore(since) ? some.since() : since;
            }
        }
        if (!masterless.isEmpty()) {
            obstacles.add(
                    critical(
                            Runbook.GROUP_WITHOUT_MASTER,
                            null,
                            "No node leads " + GroupReporter.formatGroups(masterless),
                            since,
                            input.master() == null || input.masterless() != null
                                    ? "One will as soon as there is a master of the cluster"
                                    : "Start a node that may be master, or resume one: with 'group' where it is drained for that"));
        }
        input.members().stream()
                .filter(this::blocksGroups)
                .map(node -> critical(
                        Runbook.GROUP_WITHOUT_MASTER,
                        node.id(),
                        "leads " + GroupReporter.formatGroups(node.leads()) + " and cannot be reached",
                        node.health().since(),
                        "See that it runs, and its address"))
                .forEach(obstacles::add);
        canRun.put(TaskCategory.GROUP, obstacles.isEmpty());
        found.addAll(obstacles);
    }

    private boolean blocksGroups(HaReport.MemberInfo node) {
        return !node.leads().isEmpty()
                && isUnreachable(node)
                && isLongerThanAnElection(node.health().since());
    }

    /** What others are about to take over is none of an operator's business. */
    private boolean isLongerThanAnElection(Instant since) {
        return since.isBefore(input.now().minus(input.coordination().sessionTimeout()));
    }

    private @Nullable Concern noNodeProblem(Role role) {
        return input.members().stream().anyMatch(node -> isAvailable(node) && (role == Role.ANY || !isMaster(node)))
                ? null
                : critical(
                        Runbook.NO_NODE_FOR_TASKS,
                        null,
                        "No node takes " + role + " tasks",
                        null,
                        "Start or resume a node" + (role == Role.WORKER ? " beside the master" : ""));
    }

    private void checkDurableTasks(DurableStatus durable) {
        TaskStoreOutage silence = durable.outage();
        evaluate(
                TaskCategory.DURABLE,
                silence == null
                        ? null
                        : critical(
                                Runbook.DURABLE_STORE_SILENT,
                                null,
                                "The store of durable tasks does not answer: " + silence.problem(),
                                silence.since(),
                                "See to the database, or ZooKeeper, that keeps them; they wait and are not lost"));
        durable.failures()
                .forEach(failed -> warn(
                        Runbook.TASKS_FAILED,
                        null,
                        "Task " + failed.task() + " has " + failed.count()
                                + (failed.count() >= TaskFailures.CAP ? "+" : "") + " failed, parked or lost "
                                + (failed.count() == 1 ? "run: " : "runs, such as: ")
                                + OneLine.of(failed.error(), MAX_ERROR_LENGTH),
                        failed.since(),
                        "Fix the cause and run it again, or dismiss the failure"));
        durable.paused()
                .forEach((task, waiting) -> warn(
                        Runbook.DURABLE_TASKS_PAUSED,
                        null,
                        "Durable tasks " + task + " are paused; waiting: " + TaskCounts.format(waiting),
                        null,
                        "Resume them"));
        durable.longRuns()
                .forEach(
                        run -> warn(
                                Runbook.LONG_RUN,
                                run.node(),
                                "has been running task " + run.task() + " (" + run.id() + ") for unusually long",
                                run.startedAt().plus(run.expected()),
                                "Check its progress or take a thread dump. Cancel it if it hangs; set slowAfter if the time is normal"));
        durable.unrunnable()
                .forEach(tasks -> warn(
                        Runbook.DURABLE_TASKS_WITHOUT_NODE,
                        null,
                        TaskCounts.format(tasks.waiting()) + " durable tasks " + tasks.task() + " cannot be executed: "
                                + tasks.why(),
                        null,
                        "Start a node that has the task as it was, or cancel them"));
        if (durable.withoutKey() > 0) {
            warn(
                    Runbook.DURABLE_TASKS_WITHOUT_KEY,
                    null,
                    "At least " + durable.withoutKey() + " durable tasks are not encrypted with a key of this node",
                    null,
                    "Add their key to ha.security.accepted-keys, or set ha.task-store.accept-unencrypted=true if your"
                            + " application stored them unencrypted");
        }
    }

    private boolean isMaster(HaReport.MemberInfo node) {
        HaReport.MasterInfo master = input.master();
        return master != null
                && node.id().equals(master.id())
                && node.incarnation().equals(master.incarnation());
    }

    private static boolean isAvailable(HaReport.MemberInfo node) {
        return node.acceptsTasks() && node.state().equals("UP") && !isUnreachable(node);
    }

    private static boolean isUnreachable(HaReport.MemberInfo node) {
        return node.health().status().equals("UNREACHABLE");
    }

    private String summary() {
        String can = kinds(true);
        String cannot = kinds(false);
        return cannot.isEmpty()
                ? "All tasks can run"
                : can.isEmpty() ? "No task can run" : cannot + " tasks cannot run, " + can + " tasks can";
    }

    private String kinds(boolean runnable) {
        List<String> kinds = canRun.entrySet().stream()
                .filter(kind -> kind.getValue() == runnable)
                .map(kind -> kind.getKey().name())
                .toList();
        int last = kinds.size() - 1;
        return last < 1
                ? String.join("", kinds)
                : String.join(", ", kinds.subList(0, last)) + " and " + kinds.get(last);
    }

    // ---- what else there is

    private boolean isConnected() {
        return input.coordination().state().equals(Coordination.Connectivity.CONNECTED.name());
    }

    private boolean isDatabase() {
        return input.coordination().connectString().startsWith("jdbc:");
    }

    private void checkEngine() {
        Supervisor.EngineFailure failure = input.engineFailure();
        if (failure != null) {
            found.add(critical(
                    Runbook.ENGINE_FAILED,
                    input.self().id(),
                    "has a failed engine and leaves the cluster: " + failure.reason(),
                    failure.since(),
                    "Restart the process, and ask another node for the status of the cluster"));
        }
    }

    private void checkCoordination() {
        HaReport.CoordinationInfo coordination = input.coordination();
        if (!isConnected()) {
            warn(
                    Runbook.COORDINATION_LOST,
                    null,
                    (isDatabase() ? "The database" : "ZooKeeper") + " is out of reach (" + coordination.state()
                            + "): master and members are shown as they were before",
                    coordination.since(),
                    "See that " + (isDatabase() ? "it" : "a majority of its servers") + " runs and can be reached at "
                            + coordination.connectString());
        }
        if (coordination.problem() != null) {
            warn(Runbook.COORDINATION_PROBLEM, null, coordination.problem(), null, null);
        }
        if (input.self().state().equals("JOINING")) {
            warn(
                    Runbook.COORDINATION_PROBLEM,
                    input.self().id(),
                    "is no member of the cluster",
                    input.self().since(),
                    "Its log says why");
        }
    }

    private void checkMember(HaReport.MemberInfo node) {
        HaReport.DrainInfo drained = node.drained();
        if (drained != null) {
            String why = drained.why() == null ? "" : ": " + drained.why();
            inform(node.id(), "was drained by " + drained.by() + why, drained.at());
        } else if (node.state().equals("DRAINING")) {
            inform(node.id(), "is about to stop", null);
        }
        HaReport.HealthInfo health = node.health();
        String text = "is " + health.status() + (health.reason() == null ? "" : ": " + health.reason());
        switch (health.status()) {
            case "UP", "RAMPING" -> {}
            case "UNREACHABLE" -> {
                if (!isMaster(node) && !blocksGroups(node)) { // Of that it is said already.
                    warn(
                            Runbook.NODE_UNREACHABLE,
                            node.id(),
                            text,
                            health.since(),
                            "See that it runs, and its address");
                }
            }
            default -> warn(Runbook.NODE_SICK, node.id(), text, health.since(), "See its log, its load and its heap");
        }
    }

    private void checkFailures() {
        input.failureDetection()
                .sickTasks()
                .forEach(task -> warn(
                        Runbook.TASK_OVERDUE,
                        null,
                        "Task " + task.task() + " is overdue wherever it runs: " + String.join(", ", task.nodes()),
                        task.since(),
                        "See what it waits for"));
        if (input.failureDetection().panic()) {
            warn(
                    Runbook.MANY_NODES_SICK,
                    null,
                    "So many nodes look sick that all of them are used",
                    null,
                    "Look for what they share: a database, a network, a release");
        }
        StandbyStatus standby = input.standby();
        if (standby != null && standby.state() == StandbyStatus.StandbyState.FAILED) {
            warn(
                    Runbook.STANDBY_FAILED,
                    input.self().id(),
                    "could not start the beans of the primary: " + standby.problem(),
                    standby.since(),
                    "See its log, then promote a node");
        }
    }

    private static Concern critical(
            Runbook runbook, @Nullable String node, String text, @Nullable Instant since, String advice) {
        return new Concern(Severity.CRITICAL, node, text, since, advice, runbook.anchor());
    }

    private void warn(
            Runbook runbook, @Nullable String node, String text, @Nullable Instant since, @Nullable String advice) {
        found.add(new Concern(Severity.WARNING, node, text, since, advice, runbook.anchor()));
    }

    private void inform(String node, String text, @Nullable Instant since) {
        found.add(new Concern(Severity.INFO, node, text, since, null, Runbook.NODE_DRAINED.anchor()));
    }

    private static @Nullable Instant earliest(List<Concern> concerns, Severity severity) {
        return concerns.stream()
                .filter(concern -> concern.severity() == severity)
                .map(Concern::since)
                .filter(Objects::nonNull)
                .min(Comparator.naturalOrder())
                .orElse(null);
    }
}
