package org.hatask.internal.actuator;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.hatask.Role;
import org.hatask.internal.actuator.HaReport.Concern;
import org.hatask.internal.actuator.HaReport.Severity;
import org.hatask.internal.actuator.HaReport.StatusLevel;
import org.hatask.internal.actuator.HaReport.Subject;
import org.hatask.internal.actuator.HaReport.TaskCategory;
import org.hatask.internal.balance.MissingLinks;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.cluster.Coordination.CoordinationStatus;
import org.hatask.internal.cluster.Labels;
import org.hatask.internal.cluster.MissingLabels;
import org.hatask.internal.cluster.OperatorCommands.DrainCommand;
import org.hatask.internal.durable.admin.DurableStatus;
import org.hatask.internal.durable.admin.TaskFailures;
import org.hatask.internal.durable.flow.HaltedKeys;
import org.hatask.internal.durable.model.CleanupBlocker;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.worker.TaskStoreOutage;
import org.hatask.internal.health.Finding;
import org.hatask.internal.link.LinkProblem;
import org.hatask.internal.masteronly.StandbyStatus;
import org.hatask.internal.supervision.Supervisor;
import org.hatask.internal.text.Durations;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates the cluster status from the view of this node: which tasks can run, and which concerns need an operator's
 * attention. The endpoint, the console, the health indicator and the metrics all show this result. {@link HaReport}
 * defines the terms. Each instance performs one evaluation on one thread.
 */
final class StatusEvaluator {

    /** How many characters of an error message a concern shows. */
    static final int MAX_ERROR_LENGTH = 200;

    /** A younger transaction usually ends before an operator could act. */
    private static final Duration OLD_TRANSACTION = Duration.ofSeconds(30);

    private final StatusInput input;
    private final Map<TaskCategory, Boolean> canRun = new EnumMap<>(TaskCategory.class);
    private final List<Concern> concerns = new ArrayList<>();
    private List<Role> storedRolesWithoutNode = List.of();

    /**
     * The input of an evaluation.
     *
     * @param now the time of the evaluation
     * @param master the master, or null. During a coordination outage, this is the last known master
     * @param masterless the current period without a master, or null
     * @param manualElection whether an operator chooses the master
     * @param components the {@code @MasterOnly} beans by node id. Their state is unknown on the nodes that were not polled
     * @param roles the roles of the application's tasks, excluding durable and scheduled tasks
     * @param storedRoles the roles of the application's durable and scheduled tasks
     * @param missingLabels the labels for lack of which no node can execute a task or become master of a group
     * @param blockedCalls the direct calls that this node cannot make for lack of links
     * @param durable the status of durable tasks, or null if the application has none
     * @param linkProblems the failed connections from and to this node
     * @param unscheduledTasks the {@code @Scheduled} tasks of this node that no member schedules
     * @param engineFailure the failure of this node's engine, or null
     */
    record StatusInput(
            Instant now,
            HaReport.OwnNode self,
            HaReport.@Nullable MasterInfo master,
            HaReport.@Nullable Masterless masterless,
            boolean manualElection,
            List<HaReport.MemberInfo> members,
            List<HaReport.GroupInfo> groups,
            List<HaReport.DepartureInfo> departed,
            CoordinationStatus coordination,
            HaReport.FailureDetectionInfo failureDetection,
            @Nullable StandbyStatus standby,
            Map<String, List<NodeStatistics.ComponentOnNode>> components,
            Set<Role> roles,
            Set<Role> storedRoles,
            MissingLabels missingLabels,
            MissingLinks.@Nullable BlockedCalls blockedCalls,
            @Nullable DurableStatus durable,
            List<LinkProblem> linkProblems,
            List<String> unscheduledTasks,
            Supervisor.@Nullable EngineFailure engineFailure) {}

    private StatusEvaluator(StatusInput input) {
        this.input = input;
    }

    static HaReport.ClusterStatus evaluate(StatusInput input, ConcernTimestamps concernTimestamps) {
        return new StatusEvaluator(input).evaluate(concernTimestamps);
    }

    private HaReport.ClusterStatus evaluate(ConcernTimestamps concernTimestamps) {
        checkEngine();
        recordAvailability(TaskCategory.MASTER, masterProblem());
        if (!input.groups().isEmpty()) {
            checkGroups();
        }
        input.roles().stream()
                .filter(role -> role != Role.MASTER)
                .sorted()
                .forEach(role -> recordAvailability(TaskCategory.valueOf(role.name()), noNodeProblem(role)));
        if (input.durable() != null) {
            checkDurableTasks(input.durable());
        }
        checkLabels();
        checkBlockedCalls();
        checkCoordination();
        input.members().forEach(this::checkMember);
        input.departed().stream()
                .filter(node -> node.how() == HaReport.Departure.VANISHED)
                .forEach(node -> warn(
                        Runbook.NODE_GONE,
                        node.id(),
                        "left the cluster unexpectedly",
                        node.at(),
                        "Restart or replace the node, or dismiss it if it is no longer needed"));
        checkFailures();
        concerns.addAll(new ComponentReporter(input).concerns());
        SetupConcerns.addTo(concerns, input);
        LinkConcerns.addTo(concerns, input.linkProblems());
        concerns.sort(Comparator.comparing(Concern::severity).reversed());
        Severity highestSeverity =
                concerns.isEmpty() ? Severity.INFO : concerns.get(0).severity();
        StatusLevel level =
                switch (highestSeverity) {
                    case INFO -> StatusLevel.OK;
                    case WARNING -> StatusLevel.DEGRADED;
                    case CRITICAL -> StatusLevel.OUTAGE;
                };
        List<Concern> concernsWithTimes = concernTimestamps.addStartTimes(concerns, input.now());
        return new HaReport.ClusterStatus(
                level,
                level == StatusLevel.OK ? null : earliest(concernsWithTimes, highestSeverity),
                summary(),
                canRun,
                concernsWithTimes);
    }

    // ---- Which tasks can run

    private void recordAvailability(TaskCategory category, @Nullable Concern problem) {
        canRun.put(category, problem == null);
        if (problem != null) {
            concerns.add(problem);
        }
    }

    /** Returns why MASTER tasks cannot run, or null if they can. */
    private @Nullable Concern masterProblem() {
        HaReport.MasterInfo master = input.master();
        HaReport.Masterless masterless = input.masterless();
        // Both are set if the coordination store is unreachable and the lease of the last known master has expired.
        if (master == null || masterless != null) {
            String former = masterless == null || masterless.former() == null
                    ? ""
                    : ". The last one was " + masterless.former() + ", in epoch " + masterless.epoch();
            Instant since = masterless == null ? null : masterless.since();
            return critical(Runbook.NO_MASTER, null, "There is no master" + former, since, noMasterRemedy());
        }
        HaReport.MemberInfo node =
                input.members().stream().filter(this::isMaster).findFirst().orElse(null);
        if (node == null) {
            return critical(
                    Runbook.NO_MASTER,
                    master.id(),
                    "is master but not a member, so calls cannot reach it",
                    null,
                    "Check the node's log");
        }
        if (isUnreachable(node)) {
            return critical(
                    Runbook.NO_MASTER,
                    node.id(),
                    "is master and " + LinkConcerns.CANNOT_BE_REACHED,
                    node.health().since(),
                    noMasterRemedy());
        }
        if (isForcedOpen(node)) {
            return critical(
                    Runbook.NODE_SICK, node.id(), "is master and gets no calls", null, "Close its circuit breaker");
        }
        return node.acceptsTasks()
                ? null
                : critical(
                        Runbook.NO_MASTER,
                        node.id(),
                        "is master but does not accept tasks from other nodes",
                        null,
                        "Check the node's log");
    }

    private String noMasterRemedy() {
        if (!isConnected()) {
            return "A master is elected when " + (isDatabase() ? "the database" : "ZooKeeper") + " is reachable again";
        }
        if (input.manualElection()) {
            return "Promote a node";
        }
        return input.members().stream().anyMatch(node -> node.masterEligible() && isAvailable(node) && !isMaster(node))
                ? "Another node is elected automatically within the session timeout"
                : "Start or resume a master-eligible node";
    }

    private void checkGroups() {
        // The coordination store is unreachable and the lease of the cluster's master has expired. The masters of
        // groups depend on the same store, so the last known ones are not reported as valid.
        if (!isConnected() && input.masterless() != null) {
            recordAvailability(
                    TaskCategory.GROUP,
                    critical(
                            Runbook.GROUP_WITHOUT_MASTER,
                            null,
                            "No group has a master",
                            input.masterless().since(),
                            noMasterRemedy()));
            return;
        }
        List<Concern> problems = new ArrayList<>();
        Map<String, Integer> masterless = new TreeMap<>();
        Instant since = input.now();
        for (HaReport.GroupInfo group : input.groups()) {
            group.drained().forEach(node -> inform(node, "is drained for group " + group.name(), null));
            HaReport.MasterlessPartitions partitions = group.masterless();
            if (partitions != null && isLongerThanAnElection(partitions.since())) {
                masterless.put(group.name(), partitions.partitions());
                since = partitions.since().isBefore(since) ? partitions.since() : since;
            }
        }
        if (!masterless.isEmpty()) {
            problems.add(critical(
                    Runbook.GROUP_WITHOUT_MASTER,
                    null,
                    "There is no master for " + GroupReporter.formatGroups(masterless),
                    since,
                    input.master() == null || input.masterless() != null
                            ? "Groups are assigned as soon as the cluster has a master"
                            : "Start or resume a master-eligible node. If a node is drained for the group, resume it "
                                    + "with the parameter 'group'"));
        }
        input.members().stream()
                .filter(this::blocksGroups)
                .map(node -> critical(
                        Runbook.GROUP_WITHOUT_MASTER,
                        node.id(),
                        "is master of " + GroupReporter.formatGroups(node.leads()) + " and "
                                + LinkConcerns.CANNOT_BE_REACHED,
                        node.health().since(),
                        "Check that the node is running and that its address is correct"))
                .forEach(problems::add);
        canRun.put(TaskCategory.GROUP, problems.isEmpty());
        concerns.addAll(problems);
    }

    private boolean blocksGroups(HaReport.MemberInfo node) {
        return !node.leads().isEmpty()
                && isUnreachable(node)
                && isLongerThanAnElection(node.health().since());
    }

    /**
     * Returns whether a problem has outlasted the session timeout, after which the coordination store removes a failed
     * node. Shorter problems are resolved by failover and need no operator.
     */
    private boolean isLongerThanAnElection(Instant since) {
        return since.isBefore(input.now().minus(input.coordination().sessionTimeout()));
    }

    private @Nullable Concern noNodeProblem(Role role) {
        return input.members().stream()
                        .anyMatch(node ->
                                isAvailable(node) && !isForcedOpen(node) && (role == Role.ANY || !isMaster(node)))
                ? null
                : critical(
                        Runbook.NO_NODE_FOR_TASKS,
                        null,
                        "No node accepts " + role + " tasks",
                        null,
                        "Start or resume a node" + (role == Role.WORKER ? " other than the master" : "")
                                + (input.linkProblems().isEmpty()
                                        ? ""
                                        : ", or fix the connection to an unreachable node"));
    }

    private void checkDurableTasks(DurableStatus durable) {
        TaskStoreOutage outage = durable.outage();
        recordAvailability(
                TaskCategory.DURABLE,
                outage == null
                        ? null
                        : critical(
                                Runbook.DURABLE_STORE_SILENT,
                                null,
                                "The task store " + outage.problem(),
                                outage.since(),
                                "Check the database that stores the tasks. Durable tasks wait and are not lost"));
        if (durable.wentBackAt() != null) {
            warn(
                    Runbook.STORE_WENT_BACK,
                    null,
                    "The task store went back in time. Submitted tasks may be lost, and finished tasks may run again",
                    durable.wentBackAt(),
                    "Check the work that was done before the failover or restore of the database");
        }
        CleanupBlocker blocker = durable.cleanupBlocker();
        if (blocker != null && blocker.age().compareTo(OLD_TRANSACTION) >= 0) {
            warn(
                    Runbook.OLD_TRANSACTION,
                    null,
                    "Durable tasks are slowed down by " + blocker.holder() + ", whose transaction is at least "
                            + Durations.format(blocker.age()) + " old. The database cannot remove about "
                            + blocker.deadRows() + " dead rows of tasks",
                    null,
                    "End that transaction, or remove the replication slot or the standby's feedback");
        }
        checkDurableRoles();
        durable.halted().forEach(this::reportHaltedKeys);
        // The remedy to dismiss does not apply to a name with halted keys.
        durable.failures().stream()
                .filter(failed -> durable.halted().stream()
                        .noneMatch(halted -> halted.task().equals(failed.task())))
                .forEach(failed -> warnAbout(
                        new Subject(failed.task(), null, failed.scheduleId(), null),
                        Runbook.TASKS_FAILED,
                        null,
                        "Task " + failed.task() + " has " + failed.count()
                                + (failed.count() >= TaskFailures.CAP ? "+" : "") + " failed, parked or lost "
                                + (failed.count() == 1 ? "run: " : "runs, such as: ")
                                + OneLine.of(failed.error(), MAX_ERROR_LENGTH),
                        failed.since(),
                        "Fix the cause and run it again, or dismiss the failure"));
        durable.failuresAfterCommit()
                .forEach(failure -> warnAbout(
                        new Subject(failure.task(), failure.taskId(), null, null),
                        Runbook.FAILED_AFTER_COMMIT,
                        null,
                        "Task " + failure.task() + " " + failure.taskId()
                                + " threw after its commit, and does not run again: "
                                + OneLine.of(failure.error(), MAX_ERROR_LENGTH),
                        failure.at(),
                        "Repeat the work that follows the commit, such as sending a message"));
        durable.stuckBatches()
                .forEach(batch -> warnAbout(
                        new Subject(null, null, null, batch.id()),
                        Runbook.BATCH_STUCK,
                        null,
                        "Batch " + batch.id() + " cannot advance: "
                                + OneLine.of(String.valueOf(batch.problem()), MAX_ERROR_LENGTH),
                        null,
                        "Fix the cause, or cancel the batch and submit its work again"));
        durable.paused()
                .forEach((task, waiting) -> warnAbout(
                        Subject.ofTask(task, null),
                        Runbook.DURABLE_TASKS_PAUSED,
                        null,
                        "Durable tasks " + task + " are paused; waiting: " + TaskCounts.format(waiting),
                        null,
                        "Resume them"));
        durable.longRuns()
                .forEach(run -> warnAbout(
                        Subject.ofTask(run.task(), run.id()),
                        Runbook.LONG_RUN,
                        run.node(),
                        "has been running task " + run.task() + (run.id() == null ? "" : " (" + run.id() + ")")
                                + " for unusually long",
                        run.startedAt().plus(run.expected()),
                        "Check its progress or take a thread dump. "
                                + (run.id() == null ? "Restart the node" : "Cancel it")
                                + " if it hangs; set slowAfter if the time is normal"));
        durable.unrunnable()
                .forEach(tasks -> warnAbout(
                        Subject.ofTask(tasks.task(), null),
                        Runbook.DURABLE_TASKS_WITHOUT_NODE,
                        null,
                        TaskCounts.format(tasks.waiting()) + " durable tasks " + tasks.task() + " cannot be executed: "
                                + tasks.why(),
                        null,
                        tasks.remedy()));
        if (durable.quarantined() > 0) {
            warn(
                    Runbook.ROWS_QUARANTINED,
                    null,
                    "Corrupt rows of tasks or schedules are quarantined: " + TaskCounts.format(durable.quarantined()),
                    null,
                    "Repair or delete the rows, as the log describes");
        }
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

    private void reportHaltedKeys(HaltedKeys halted) {
        for (HaltedKeys.HaltingTask task : halted.examples()) {
            String key = task.key() == null ? "A key" : "Key '" + OneLine.of(task.key(), MAX_ERROR_LENGTH) + "'";
            warnAbout(
                    Subject.ofTask(halted.task(), task.state() == null ? null : task.id()),
                    Runbook.KEY_HALTED,
                    null,
                    key + " of task " + halted.task() + " is halted, because task "
                            + OneLine.of(task.id(), MAX_ERROR_LENGTH)
                            + " is " + (task.state() == null ? "quarantined" : task.state())
                            + (task.error() == null ? "" : ": " + OneLine.of(task.error(), MAX_ERROR_LENGTH)),
                    task.since(),
                    task.state() == null
                            ? "Repair or delete its record, as the log describes"
                            : "Fix the cause and retry the task, or cancel it so that the key continues without it");
        }
        int more = halted.count() - halted.examples().size();
        if (more > 0) {
            warnAbout(
                    Subject.ofTask(halted.task(), null),
                    Runbook.KEY_HALTED,
                    null,
                    "Task " + halted.task() + " has about " + more + (halted.count() >= TaskFailures.CAP ? "+" : "")
                            + " more halted " + (more == 1 ? "key" : "keys"),
                    null,
                    "Retry or cancel the failed and parked tasks of this name");
        }
    }

    /** Checks that stored tasks have a node. A node claims such tasks from the store, so reachability does not matter. */
    private void checkDurableRoles() {
        List<Role> withoutNode = input.storedRoles().stream()
                .filter(role -> input.members().stream().noneMatch(node -> claimsTasks(node, role)))
                .sorted()
                .toList();
        storedRolesWithoutNode = withoutNode;
        boolean noneCanRun = !withoutNode.isEmpty()
                && withoutNode.size() == input.storedRoles().size();
        if (noneCanRun) {
            canRun.put(TaskCategory.DURABLE, false);
        }
        // A missing master has a concern of its own.
        withoutNode.stream()
                .filter(role -> role != Role.MASTER)
                .forEach(role -> concerns.add(new Concern(
                        noneCanRun ? Severity.CRITICAL : Severity.WARNING,
                        null,
                        "No node executes durable or scheduled " + role + " tasks",
                        null,
                        "Start or resume a node" + (role == Role.WORKER ? " other than the master" : "")
                                + ". The tasks wait and are not lost",
                        Runbook.NO_NODE_FOR_TASKS.anchor())));
    }

    private boolean claimsTasks(HaReport.MemberInfo node, Role role) {
        if (role == Role.MASTER) {
            return (input.masterless() == null && isMaster(node))
                    || !node.leads().isEmpty();
        }
        return node.acceptsTasks() && node.state().equals("UP") && (role != Role.WORKER || !isMaster(node));
    }

    /** Adds one concern for each set of missing labels. */
    private void checkLabels() {
        Map<String, List<String>> workByLabels = new TreeMap<>();
        Map.of(
                        "task ",
                        input.missingLabels().tasks(),
                        "group ",
                        input.missingLabels().groups())
                .forEach((kind, missing) -> missing.forEach((name, labels) -> workByLabels
                        .computeIfAbsent(Labels.describe(labels), any -> new ArrayList<>())
                        .add(kind + name)));
        workByLabels.forEach((labels, work) -> warn(
                Runbook.MISSING_LABEL,
                null,
                "No available node has " + labels + " for "
                        + OneLine.of(work.stream().sorted().collect(Collectors.joining(", ")), MAX_ERROR_LENGTH),
                null,
                "Start or resume a node with " + labels + " in ha.node.labels. For a group, that node must be"
                        + " master-eligible; for a WORKER task, it must not be the master"));
    }

    private void checkBlockedCalls() {
        MissingLinks.BlockedCalls blocked = input.blockedCalls();
        if (blocked != null) {
            concerns.add(new Concern(
                    blocked.intended() ? Severity.INFO : Severity.WARNING,
                    input.self().id(),
                    "cannot make direct calls of " + OneLine.of(String.join(", ", blocked.tasks()), MAX_ERROR_LENGTH)
                            + ": " + blocked.reason(),
                    null,
                    blocked.remedy(),
                    Runbook.CALLS_WITHOUT_LINK.anchor()));
        }
    }

    private boolean isMaster(HaReport.MemberInfo node) {
        HaReport.MasterInfo master = input.master();
        return master != null
                && node.id().equals(master.id())
                && node.incarnation().equals(master.incarnation());
    }

    private boolean isAvailable(HaReport.MemberInfo node) {
        return node.acceptsTasks() && node.state().equals("UP") && !isUnreachable(node);
    }

    private boolean isForcedOpen(HaReport.MemberInfo node) {
        return input.failureDetection().forcedOpen().contains(node.id());
    }

    private boolean isUnreachable(HaReport.MemberInfo node) {
        return node.health().status().equals("UNREACHABLE")
                && input.linkProblems().stream()
                        .noneMatch(problem ->
                                problem.onlyOwnCalls() && problem.nodeId().equals(node.id()));
    }

    private String summary() {
        String runnableCategories = formatCategories(true);
        String blockedCategories = formatCategories(false);
        if (!blockedCategories.isEmpty()) {
            return runnableCategories.isEmpty()
                    ? "No task can run"
                    : blockedCategories + " tasks cannot run, " + runnableCategories + " tasks can";
        }
        if (!input.missingLabels().equals(MissingLabels.NONE)) {
            return "Tasks that require a missing label cannot run";
        }
        String waiting = storedRolesWithoutNode.stream().map(Role::name).collect(Collectors.joining(" and "));
        boolean callsFail =
                input.blockedCalls() != null || input.linkProblems().stream().anyMatch(LinkProblem::onlyOwnCalls);
        return (waiting.isEmpty()
                        ? "All tasks can run"
                        : "Durable or scheduled " + waiting + " tasks wait for a node, other tasks can run")
                + (callsFail ? ", but some direct calls from this node fail" : "");
    }

    private String formatCategories(boolean runnable) {
        List<String> names = canRun.entrySet().stream()
                .filter(category -> category.getValue() == runnable)
                .map(category -> category.getKey().name())
                .toList();
        int last = names.size() - 1;
        return last < 1
                ? String.join("", names)
                : String.join(", ", names.subList(0, last)) + " and " + names.get(last);
    }

    // ---- Other concerns

    private boolean isConnected() {
        return input.coordination().state() == Coordination.Connectivity.CONNECTED;
    }

    private boolean isDatabase() {
        return input.coordination().connectString().startsWith("jdbc:");
    }

    private void checkEngine() {
        Supervisor.EngineFailure failure = input.engineFailure();
        if (failure != null) {
            concerns.add(critical(
                    Runbook.ENGINE_FAILED,
                    input.self().id(),
                    "has a failed engine and leaves the cluster: " + failure.reason(),
                    failure.since(),
                    "Restart the process. Query another node for the status of the cluster"));
        }
    }

    private void checkCoordination() {
        CoordinationStatus coordination = input.coordination();
        if (!isConnected()) {
            warn(
                    Runbook.COORDINATION_LOST,
                    null,
                    (isDatabase() ? "Coordination in the database is interrupted (" : "ZooKeeper is unreachable (")
                            + coordination.state() + "). Master and members are shown as last known",
                    coordination.since(),
                    "Check that " + (isDatabase() ? "the database" : "a majority of the ZooKeeper servers")
                            + " is running and reachable at " + coordination.connectString());
        }
        if (coordination.problem() != null) {
            warn(Runbook.COORDINATION_PROBLEM, null, coordination.problem(), null, null);
        }
        if (input.self().state().equals("JOINING")) {
            warn(
                    Runbook.COORDINATION_PROBLEM,
                    input.self().id(),
                    "is not a member of the cluster",
                    input.self().since(),
                    "Check the node's log");
        }
    }

    private void checkMember(HaReport.MemberInfo node) {
        DrainCommand drained = node.drained();
        if (drained != null) {
            String why = drained.why() == null ? "" : ": " + drained.why();
            inform(node.id(), "was drained by " + drained.by() + why, drained.at());
        } else if (node.state().equals("DRAINING")) {
            inform(node.id(), "is about to stop", null);
        }
        HaReport.HealthInfo health = node.health();
        String text = "is " + health.status() + (health.reason() == null ? "" : ": " + health.reason());
        input.failureDetection().findings().stream()
                .filter(finding -> finding.node().equals(node.id()) && finding.kind() != Finding.Kind.STARTING)
                // A stuck task is reported below.
                .filter(finding ->
                        !health.status().equals("SUSPECT") || finding.kind() != Finding.Kind.UNFIT || isMaster(node))
                .forEach(finding -> reportFinding(node, finding));
        switch (health.status()) {
            case "UP", "RAMPING", "STARTING", "UNFIT", "FAILING" -> {}
            case "UNREACHABLE" -> {
                if (!isMaster(node) && !blocksGroups(node)) { // Both cases already have a critical concern.
                    warn(
                            Runbook.NODE_UNREACHABLE,
                            node.id(),
                            text,
                            health.since(),
                            "Check that the node is running and that its address is correct");
                }
            }
            default -> warn(Runbook.NODE_SICK, node.id(), text, health.since(), "Check the node's log, load and heap");
        }
    }

    private void reportFinding(HaReport.MemberInfo node, Finding finding) {
        String remedy = input.manualElection() && isMaster(node)
                ? "Fix the cause. Promote another node if MASTER tasks are affected, because they stay on this node"
                : "Check the node's log and fix the cause. The node returns by itself";
        concerns.add(new Concern(
                Severity.WARNING,
                node.id(),
                "is " + finding.kind() + ": " + finding.reason(),
                finding.since(),
                remedy,
                Runbook.NODE_EXCLUDED.anchor()));
    }

    private void checkFailures() {
        input.failureDetection()
                .sickTasks()
                .forEach(task -> warnAbout(
                        Subject.ofTask(task.task(), null),
                        Runbook.TASK_OVERDUE,
                        null,
                        "Task " + task.task() + " is overdue on several nodes: " + String.join(", ", task.nodes()),
                        task.since(),
                        "Check the services and locks that the task waits for"));
        if (input.failureDetection().panic()) {
            warn(
                    Runbook.MANY_NODES_SICK,
                    null,
                    "Too many nodes are sick to exclude them, so all nodes receive tasks",
                    null,
                    "Check for a common cause, such as a database, the network or a release");
        }
        StandbyStatus standby = input.standby();
        if (standby != null && standby.state() == StandbyStatus.StandbyState.FAILED) {
            warn(
                    Runbook.STANDBY_FAILED,
                    input.self().id(),
                    "could not start the beans of the primary: " + standby.problem(),
                    standby.since(),
                    "Fix the cause. The node tries again while it is appointed; otherwise promote a node");
        }
    }

    private static Concern critical(
            Runbook runbook, @Nullable String node, String text, @Nullable Instant since, String remedy) {
        return new Concern(Severity.CRITICAL, node, text, since, remedy, runbook.anchor());
    }

    private void warn(
            Runbook runbook, @Nullable String node, String text, @Nullable Instant since, @Nullable String remedy) {
        concerns.add(new Concern(Severity.WARNING, node, text, since, remedy, runbook.anchor()));
    }

    private void warnAbout(
            Subject subject,
            Runbook runbook,
            @Nullable String node,
            String text,
            @Nullable Instant since,
            String remedy) {
        concerns.add(new Concern(Severity.WARNING, node, text, since, remedy, runbook.anchor(), subject));
    }

    private void inform(String node, String text, @Nullable Instant since) {
        concerns.add(new Concern(Severity.INFO, node, text, since, null, Runbook.NODE_DRAINED.anchor()));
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
