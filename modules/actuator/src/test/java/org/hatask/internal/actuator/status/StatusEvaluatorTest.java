package org.hatask.internal.actuator.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.Role;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.actuator.report.HaReport.HealthStatus;
import org.hatask.internal.actuator.report.HaReport.NodeRole;
import org.hatask.internal.actuator.report.HaReport.Severity;
import org.hatask.internal.actuator.report.HaReport.StatusLevel;
import org.hatask.internal.actuator.report.HaReport.TaskCategory;
import org.hatask.internal.actuator.report.NodeStatistics;
import org.hatask.internal.cluster.Coordination.Connectivity;
import org.hatask.internal.cluster.Coordination.CoordinationStatus;
import org.hatask.internal.cluster.Diagnosis;
import org.hatask.internal.cluster.MissingLabels;
import org.hatask.internal.cluster.NodeLinks;
import org.hatask.internal.cluster.OperatorCommands.DrainCommand;
import org.hatask.internal.cluster.WorkReport;
import org.hatask.internal.durable.model.CleanupBlocker;
import org.hatask.internal.durable.model.SampleStore;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStoreOutage;
import org.hatask.internal.durable.watch.DurableStatus;
import org.hatask.internal.durable.watch.Standstill;
import org.hatask.internal.durable.watch.UnreadableWork;
import org.hatask.internal.durable.watch.UnrunnableTasks;
import org.hatask.internal.health.VisibleMark;
import org.hatask.internal.link.LinkProblem;
import org.hatask.support.Documentation;
import org.junit.jupiter.api.Test;

class StatusEvaluatorTest {

    private static final Instant NOON = Instant.parse("2026-11-29T12:00:00Z");
    private static final URI ADDRESS = URI.create("http://n1");
    private static final HaReport.OwnNode SELF =
            new HaReport.OwnNode("n1", "a", NodeRole.MASTER, "UP", ADDRESS, NOON, 0, false);
    private static final HaReport.HealthInfo HEALTHY = new HaReport.HealthInfo(HealthStatus.UP, null, NOON);
    private static final HaReport.HealthInfo LOST =
            new HaReport.HealthInfo(HealthStatus.UNREACHABLE, "connection refused", NOON);

    private HaReport.MasterInfo master = new HaReport.MasterInfo("n1", "a", 3, NOON, "first master");
    private HaReport.Masterless masterless;
    private final StatusEvaluator evaluator = new StatusEvaluator();
    private Instant now = NOON.plusSeconds(60);
    private boolean operated;
    private boolean hasBackups;
    private boolean stopping;
    private Instant joiningSince;
    private HaReport.OwnNode self = SELF;
    private List<HaReport.GroupInfo> groups = List.of();
    private List<HaReport.DepartureInfo> departed = List.of();
    private HaReport.FailureDetectionInfo failureDetection =
            new HaReport.FailureDetectionInfo(false, List.of(), List.of(), List.of());
    private String connection = "CONNECTED";
    private String connectString = "zk:2181";
    private DurableStatus durable = new DurableStatus(
            null,
            null,
            Map.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            0,
            0,
            null,
            List.of(),
            Standstill.NONE,
            List.of(),
            List.of(),
            null);

    private Map<String, Integer> leads = Map.of();
    private List<BlockingMasterTask> blockingTasks = List.of();
    private Map<String, WorkReport> work = Map.of();
    private Diagnosis diagnosis = Diagnosis.NONE;
    private MissingLabels missingLabels = MissingLabels.NONE;
    private List<String> missingImports = List.of();
    private Set<Role> roles = Set.of(Role.MASTER, Role.ANY);
    private Set<Role> storedRoles = Set.of();
    private List<LinkProblem> linkProblems = List.of();
    private WorkerDemand demand = WorkerDemand.NONE;
    private Map<String, List<NodeStatistics.ComponentOnNode>> components = Map.of();

    private HaReport.ClusterStatus evaluate(HaReport.MemberInfo... members) {
        return status(members).toReport();
    }

    private Status status(HaReport.MemberInfo... members) {
        return evaluator.evaluate(new StatusInput(
                now,
                self,
                stopping,
                joiningSince,
                master,
                masterless,
                operated,
                hasBackups,
                List.of(members),
                groups,
                departed,
                new CoordinationStatus(
                        Connectivity.valueOf(connection), NOON, connectString, Duration.ofSeconds(6), null),
                failureDetection,
                null,
                blockingTasks,
                work,
                diagnosis,
                components,
                roles,
                storedRoles,
                demand,
                missingLabels,
                missingImports,
                null,
                durable,
                linkProblems,
                List.of(),
                null));
    }

    private HaReport.MemberInfo member(String id, String incarnation, String state, HaReport.HealthInfo health) {
        return member(id, incarnation, state, health, null);
    }

    private HaReport.MemberInfo member(
            String id, String incarnation, String state, HaReport.HealthInfo health, DrainCommand drained) {
        return new HaReport.MemberInfo(
                id,
                incarnation,
                null,
                ADDRESS,
                NOON,
                NodeRole.WORKER,
                leads,
                state,
                drained,
                false,
                null,
                health,
                id.startsWith("n"),
                id.startsWith("n"),
                id.equals("client"),
                id.equals("client") || id.equals("command") ? NodeLinks.NONE : NodeLinks.BOTH,
                null,
                1,
                null,
                Set.of(),
                null,
                null,
                null,
                null,
                null,
                null);
    }

    private static List<String> texts(HaReport.ClusterStatus status, Severity severity) {
        return status.concerns().stream()
                .filter(concern -> concern.severity() == severity)
                .map(concern -> (concern.node() == null ? "" : concern.node() + " ") + concern.text())
                .toList();
    }

    private static void assertOutage(HaReport.ClusterStatus status, TaskCategory work, String text, String remedy) {
        assertThat(status.level()).isEqualTo(StatusLevel.OUTAGE);
        assertThat(status.canRun()).containsEntry(work, false).containsEntry(TaskCategory.ANY, true);
        assertThat(texts(status, Severity.CRITICAL)).containsExactly(text);
        assertThat(status.concerns())
                .filteredOn(concern -> concern.severity() == Severity.CRITICAL)
                .map(HaReport.Concern::remedy)
                .containsExactly(remedy);
    }

    private static List<NodeStatistics.ComponentOnNode> feed(String state, String problem) {
        return List.of(new NodeStatistics.ComponentOnNode("feed", "", state, NOON.toEpochMilli(), problem));
    }

    private List<String> componentWarnings(Map<String, List<NodeStatistics.ComponentOnNode>> byNode) {
        components = byNode;
        return texts(evaluate(member("n1", "a", "UP", HEALTHY)), Severity.WARNING);
    }

    @Test
    void aFailedComponentIsAConcernUntilItRunsOnSomeNode() {
        assertThat(componentWarnings(Map.of("n1", feed("FAILED", "no route"))))
                .containsExactly("n1 has a failure in component feed: no route");
        assertThat(componentWarnings(Map.of("n1", feed("RUNNING", null), "n2", feed("STANDBY", "no route"))))
                .isEmpty();
    }

    @Test
    void aComponentThatKeepsFailingIsAlsoAConcernBetweenTheFailures() {
        assertThat(componentWarnings(Map.of("n1", feed("RUNNING", "no route"))))
                .containsExactly("n1 has a failure in component feed: no route");
    }

    @Test
    void aStuckComponentIsAConcernAlthoughItRunsOnTheMaster() {
        assertThat(componentWarnings(Map.of("n1", feed("RUNNING", null), "n2", feed("STUCK", null))))
                .singleElement()
                .asString()
                .startsWith("n2 has not stopped component feed in time");
    }

    @Test
    void aComponentThatRunsNowhereIsAConcernAfterTheTimeOfAnElection() {
        assertThat(componentWarnings(Map.of("n2", feed("STANDBY", null))))
                .as("the master has not responded")
                .isEmpty();
        assertThat(componentWarnings(Map.of("n1", List.of(), "n2", feed("STANDBY", null))))
                .containsExactly("Component feed runs on no node: its master n1 has no such bean");
        assertThat(componentWarnings(Map.of("n1", feed("STARTING", null))))
                .containsExactly("Component feed runs on no node: it is STARTING on n1");
        now = NOON.plusSeconds(1);
        assertThat(componentWarnings(Map.of("n1", feed("STARTING", null)))).isEmpty();
    }

    @Test
    void theStatusIsOkWithAMasterAndHealthyMembers() {
        assertThat(evaluate(
                        member("n1", "a", "UP", HEALTHY),
                        member("n2", "b", "UP", new HaReport.HealthInfo(HealthStatus.STARTING, "not ready", NOON))))
                .isEqualTo(new HaReport.ClusterStatus(
                        StatusLevel.OK,
                        null,
                        "All tasks can run",
                        Map.of(TaskCategory.MASTER, true, TaskCategory.ANY, true, TaskCategory.DURABLE, true),
                        List.of()));
    }

    @Test
    void theSummaryNamesStoredTasksThatALoneMasterCannotRun() {
        storedRoles = Set.of(Role.MASTER, Role.WORKER);

        HaReport.ClusterStatus status = evaluate(member("n1", "a", "UP", HEALTHY));

        assertThat(texts(status, Severity.WARNING))
                .containsExactly("No node executes durable or scheduled WORKER tasks");
        assertThat(status.summary())
                .isEqualTo("Durable or scheduled WORKER tasks wait for a node, other tasks can run");
    }

    @Test
    void aDrainedNodeIsNoFault() {
        HaReport.ClusterStatus status = evaluate(
                member("n1", "a", "UP", HEALTHY),
                member("n2", "b", "DRAINED", HEALTHY, new DrainCommand(NOON, "olga", "new fans")),
                member("n3", "c", "DRAINING", HEALTHY));

        assertThat(status.level()).isEqualTo(StatusLevel.OK);
        assertThat(status.since()).isNull();
        assertThat(texts(status, Severity.INFO))
                .containsExactly("n2 was drained by olga: new fans", "n3 is about to stop");
    }

    @Test
    void withoutAMasterItsTasksCannotRun() {
        master = null;
        masterless = new HaReport.Masterless(NOON.plusSeconds(7), "n3", 2L);

        HaReport.ClusterStatus status = evaluate(member("n1", "a", "UP", HEALTHY));

        assertOutage(
                status,
                TaskCategory.MASTER,
                "There is no master. The last one was n3, in epoch 2",
                "Another node is elected automatically within the session timeout");
        assertThat(status.since()).isEqualTo(NOON.plusSeconds(7));
        assertThat(status.summary()).isEqualTo("MASTER tasks cannot run, ANY and DURABLE tasks can");

        operated = true;
        assertThat(evaluate(member("n1", "a", "UP", HEALTHY)).concerns().get(0).remedy())
                .isEqualTo("Promote a node");
    }

    @Test
    void withBackupsTheConcernsCallTheMasterPrimary() {
        operated = true;
        hasBackups = true;
        blockingTasks = List.of(new BlockingMasterTask("n1", "mail", TaskCategory.MASTER, "hangs"));
        assertThat(texts(evaluate(member("n1", "a", "UP", HEALTHY)), Severity.CRITICAL))
                .containsExactly("n1 is primary, and its task mail hangs");

        blockingTasks = List.of();
        master = new HaReport.MasterInfo("n2", "b", 4, NOON, "promotion");
        assertThat(texts(evaluate(member("n1", "a", "UP", HEALTHY), member("n2", "b", "UP", LOST)), Severity.CRITICAL))
                .containsExactly("n2 is primary and cannot be reached");

        master = null;
        masterless = new HaReport.Masterless(NOON, "n2", 4L);
        assertThat(texts(evaluate(member("n1", "a", "UP", HEALTHY)), Severity.CRITICAL))
                .containsExactly("There is no primary. The last one was n2, in epoch 4");
    }

    @Test
    void aShortElectionIsNoOutageUnlessTheApplicationNeedsAMaster() {
        roles = Set.of(Role.ANY);
        storedRoles = Set.of(Role.ANY);
        now = NOON.plusSeconds(7);
        HaReport.MemberInfo n1 = member("n1", "a", "UP", HEALTHY);
        master = new HaReport.MasterInfo("n2", "b", 4, NOON, "election");
        HaReport.ClusterStatus masterHasDied = evaluate(n1, member("n2", "b", "UP", LOST));
        HaReport.ClusterStatus masterHasLeft = evaluate(n1);
        master = null;
        masterless = new HaReport.Masterless(now, "n2", 4L);

        assertThat(List.of(masterHasDied, masterHasLeft, evaluate(n1))).allSatisfy(status -> {
            assertThat(status.level()).isEqualTo(StatusLevel.OK);
            assertThat(status.canRun()).containsEntry(TaskCategory.MASTER, true);
        });

        components = Map.of("n1", feed("STANDBY", null));
        assertThat(evaluate(n1).level()).isEqualTo(StatusLevel.OUTAGE);
        components = Map.of();
        now = now.plusSeconds(13);
        assertThat(evaluate(n1).level()).isEqualTo(StatusLevel.OUTAGE);
    }

    private HaReport.MemberInfo scaleToZero() {
        master = null;
        masterless = new HaReport.Masterless(NOON, "n1", 3L);
        storedRoles = Set.of(Role.ANY, Role.WORKER);
        groups = List.of(group("imports", 1, 1, 30));
        return member("web", "w", "UP", HEALTHY);
    }

    private StatusLevel levelAfter(int seconds, HaReport.MemberInfo... members) {
        now = now.plusSeconds(seconds);
        return evaluate(members).level();
    }

    @Test
    void missingWorkersOnlyInformWhileNoWorkNeedsThem() {
        HaReport.MemberInfo web = scaleToZero();
        HaReport.ClusterStatus status = evaluate(web);

        assertThat(status.concerns()).map(HaReport.Concern::severity).containsExactly(Severity.INFO);
        assertThat(status.canRun()).doesNotContainValue(false);
        assertThat(levelAfter(3600, web)).isEqualTo(StatusLevel.OK);

        demand = new WorkerDemand(true, false, Map.of());
        assertThat(evaluate(web).level()).as("with a schedule").isEqualTo(StatusLevel.OUTAGE);
        demand = WorkerDemand.NONE;
        components = Map.of("web", feed("STANDBY", null));
        assertThat(evaluate(web).level()).as("with a component").isEqualTo(StatusLevel.OUTAGE);
        components = Map.of();

        master = new HaReport.MasterInfo("n1", "a", 4, now, "election");
        masterless = null;
        groups = List.of();
        roles = Set.of(Role.WORKER);
        assertThat(levelAfter(0, web, member("n1", "a", "UP", HEALTHY)))
                .as("the last worker is the master")
                .isEqualTo(StatusLevel.OK);
    }

    @Test
    void aClientWithoutWorkersOnlyInformsThatNoNodeHasItsTasks() {
        missingImports = List.of("render.pdf", "render.preview");

        HaReport.ClusterStatus status = evaluate(scaleToZero());

        assertThat(status.level()).isEqualTo(StatusLevel.OK);
        assertThat(texts(status, Severity.INFO))
                .singleElement()
                .asString()
                .startsWith("Workers are missing. No node has the tasks render.pdf, render.preview. That becomes");
    }

    @Test
    void anImportThatTheRunningWorkersLackIsAWarningThatEachClientReports() {
        missingImports = List.of("render.pdf");

        Status status = status(member("web", "w", "UP", HEALTHY), member("n1", "a", "UP", HEALTHY));

        assertThat(texts(status.toReport(), Severity.WARNING)).containsExactly("No node has the task render.pdf");
        assertThat(status.summary()).isEqualTo("Imported tasks that no node has cannot run");
        assertThat(status.findings()).noneMatch(Finding::isSameOnAllNodes);
    }

    @Test
    void theElectionAfterTheFirstWorkerHasStartedIsNoOutageUnlessItLasts() {
        HaReport.MemberInfo web = scaleToZero();
        HaReport.MemberInfo worker = member("n1", "a", "UP", HEALTHY);
        roles = Set.of(Role.ANY);
        groups = List.of();
        assertThat(levelAfter(3600, web)).isEqualTo(StatusLevel.OK);

        assertThat(levelAfter(1, web, worker)).isEqualTo(StatusLevel.OK);
        assertThat(levelAfter(13, web, worker)).isEqualTo(StatusLevel.OUTAGE);
    }

    @Test
    void missingWorkersAreOneOutageWhenAStoredTaskHasWaitedForTwoMinutes() {
        HaReport.MemberInfo web = scaleToZero();
        evaluate(web);
        now = now.plusSeconds(3600);
        TaskRecord due = TaskRecord.draft("1", "mail", "[]", now, "web", null, Duration.ZERO, null, 1)
                .toRecord();
        durable = new DurableStatus(
                null,
                null,
                Map.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                0,
                0,
                null,
                List.of(),
                new Standstill(
                        List.of(new Standstill.StalledTasks(1, due, Standstill.Cause.NO_NODE)),
                        true,
                        null,
                        null,
                        List.of()),
                List.of(),
                List.of(),
                null);

        assertThat(levelAfter(119, web)).isEqualTo(StatusLevel.OK);
        assertThat(levelAfter(1, web)).isEqualTo(StatusLevel.OUTAGE);
        assertThat(evaluate(web).canRun()).doesNotContainValue(true);
        assertThat(evaluate(web).concerns())
                .singleElement()
                .satisfies(concern -> assertThat(concern.text()).contains("workers are missing", "mail"));
    }

    @Test
    void missingWorkersAreAnOutageWhenCallsHaveKeptFailingForTwoMinutes() {
        HaReport.MemberInfo web = scaleToZero();
        demand = new WorkerDemand(false, false, Map.of("price", 7L));
        evaluate(web);
        demand = new WorkerDemand(false, false, Map.of("price", 8L));
        evaluate(web);
        assertThat(levelAfter(200, web)).as("one failed call").isEqualTo(StatusLevel.OK);
        now = now.plusSeconds(3600);

        for (long failed = 9; failed <= 13; failed++) {
            demand = new WorkerDemand(false, false, Map.of("price", failed));
            assertThat(levelAfter(30, web)).isEqualTo(failed < 13 ? StatusLevel.OK : StatusLevel.OUTAGE);
        }
        assertThat(levelAfter(301, web)).as("the calls have ended").isEqualTo(StatusLevel.OK);
    }

    private static HaReport.GroupInfo group(String name, int partitions, int masterless, int forSeconds) {
        return new HaReport.GroupInfo(
                name,
                partitions,
                List.of(),
                new HaReport.MasterlessPartitions(
                        masterless, NOON.plusSeconds(60).minusSeconds(forSeconds)),
                Set.of());
    }

    @Test
    void groupsThatGetNoMasterWithinAnElectionKeepTheirTasksWaiting() {
        groups = List.of(group("accounts", 64, 3, 30), group("imports", 1, 1, 10), group("exports", 1, 1, 1));

        HaReport.ClusterStatus status = evaluate(member("n1", "a", "UP", HEALTHY));

        assertOutage(
                status,
                TaskCategory.GROUP,
                "There is no master for accounts (3), imports",
                "Start or resume a master-eligible node. If a node is drained for the group,"
                        + " resume it with the parameter 'group'");
        assertThat(status.since()).isEqualTo(NOON.plusSeconds(30));
        assertThat(status.summary()).isEqualTo("GROUP tasks cannot run, MASTER, ANY and DURABLE tasks can");

        groups = List.of(group("exports", 1, 1, 1));
        assertThat(evaluate(member("n1", "a", "UP", HEALTHY)).level()).isEqualTo(StatusLevel.OK);
    }

    @Test
    void groupsWaitForAMasterThatCannotBeReached() {
        groups = List.of(new HaReport.GroupInfo("accounts", 64, List.of(), null, Set.of()));
        HaReport.MemberInfo well = member("n1", "a", "UP", HEALTHY);
        leads = Map.of("accounts", 21);

        assertOutage(
                evaluate(well, member("n2", "b", "UP", LOST)),
                TaskCategory.GROUP,
                "n2 is master of accounts (21) and cannot be reached",
                "Check that the node is running and that its address is correct");
    }

    @Test
    void aMasterWhoseLeaseHasExpiredIsReportedAsMissing() {
        connection = "LOST";
        masterless = new HaReport.Masterless(NOON, "n1", 3L);

        HaReport.ClusterStatus status = evaluate(member("n1", "a", "UP", HEALTHY));

        assertOutage(
                status,
                TaskCategory.MASTER,
                "There is no master. The last one was n1, in epoch 3",
                "A master is elected when ZooKeeper is reachable again");
        assertThat(texts(status, Severity.WARNING)).singleElement().asString().contains("ZooKeeper is unreachable");
    }

    /** Covers a master that was paused together with the majority of the quorum. */
    @Test
    void anUnreachableMasterIsAnOutageOfMasterTasks() {
        connection = "SUSPENDED";
        connectString = "jdbc:postgresql://db/desk";
        master = new HaReport.MasterInfo("n2", "b", 4, NOON, "promotion");

        HaReport.ClusterStatus status = evaluate(member("n1", "a", "UP", HEALTHY), member("n2", "b", "UP", LOST));

        assertOutage(
                status,
                TaskCategory.MASTER,
                "n2 is master and cannot be reached",
                "A master is elected when the database is reachable again");
        assertThat(texts(status, Severity.WARNING))
                .singleElement()
                .asString()
                .contains("Coordination in the database is interrupted");
    }

    @Test
    void anUnresponsiveTaskStoreIsAnOutageOfDurableTasks() {
        durable = new DurableStatus(
                new TaskStoreOutage(NOON, "does not respond: connection refused"),
                null,
                Map.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                0,
                0,
                null,
                List.of(),
                Standstill.NONE,
                List.of(),
                List.of(),
                null);

        HaReport.ClusterStatus status = evaluate(member("n1", "a", "UP", HEALTHY));

        assertOutage(
                status,
                TaskCategory.DURABLE,
                "The task store does not respond: connection refused",
                "Check the database that stores the tasks. Durable tasks wait and are not lost");
        assertThat(status.canRun()).containsEntry(TaskCategory.MASTER, true);

        connection = "LOST";
        masterless = new HaReport.Masterless(NOON, "n1", 3L);
        assertThat(evaluate(member("n1", "a", "UP", HEALTHY)).concerns())
                .as("the causes come first")
                .map(HaReport.Concern::runbook)
                .containsExactly("durable-store-silent", "coordination-lost", "no-master");
    }

    @Test
    void aBlockerOfTheCleanupIsNamedOnceItIsOld() {
        for (int seconds : List.of(29, 30)) {
            CleanupBlocker blocker = new CleanupBlocker("the session with pid 7", Duration.ofSeconds(seconds), 50_000);
            durable = new DurableStatus(
                    null,
                    null,
                    Map.of(),
                    List.of(),
                    List.of(),
                    List.of(),
                    List.of(),
                    List.of(),
                    List.of(),
                    0,
                    0,
                    blocker,
                    List.of(),
                    Standstill.NONE,
                    List.of(),
                    List.of(),
                    null);

            assertThat(evaluate(member("n1", "a", "UP", HEALTHY)).concerns())
                    .hasSize(seconds - 29)
                    .allSatisfy(concern -> assertThat(concern.toString()).contains("pid 7", "30s", "old-transaction"));
        }
    }

    @Test
    void pausedAndUnrunnableTasksAreReportedWithRemedy() {
        durable = new DurableStatus(
                null,
                null,
                Map.of("desk.confirm", 300L),
                List.of(new UnrunnableTasks(
                        "desk.old", 2, "no node has a task of this name", "Start a node, or cancel the tasks")),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                0,
                0,
                null,
                List.of(),
                Standstill.NONE,
                List.of(),
                List.of(),
                null);

        HaReport.ClusterStatus status = evaluate(member("n1", "a", "UP", HEALTHY));

        assertThat(status.level()).isEqualTo(StatusLevel.DEGRADED);
        assertThat(status.summary()).isEqualTo("Some work waits or fails, other tasks can run");
        assertThat(texts(status, Severity.WARNING))
                .containsExactly(
                        "Durable tasks desk.confirm are paused, and 300 are waiting",
                        "2 durable tasks desk.old cannot be executed: no node has a task of this name");
        assertThat(status.concerns())
                .allSatisfy(concern -> assertThat(concern.remedy()).isNotBlank());
    }

    @Test
    void unreadableWorkIsAWarningOfThisNodeUnlessANewerVersionRuns() {
        SampleStore.Item task = new SampleStore.Item("desk.refund", SampleStore.Kind.TASK, "t1");
        durable = withUnreadable(new UnreadableWork(task, "The field cents is unknown", false));
        HaReport.ClusterStatus status = evaluate(member("n1", "a", "UP", HEALTHY));
        assertThat(texts(status, Severity.WARNING))
                .containsExactly("Node n1 cannot read the waiting task desk.refund t1. The field cents is unknown");

        durable = withUnreadable(new UnreadableWork(task, "The field cents is unknown", true));
        status = evaluate(member("n1", "a", "UP", HEALTHY));
        assertThat(status.level()).isEqualTo(StatusLevel.OK);
        assertThat(status.summary()).isEqualTo("All tasks can run");
        assertThat(texts(status, Severity.INFO)).singleElement().asString().contains("desk.refund t1");

        // The oldest member sends the alerts that all members have, but it can read the task.
        assertThat(Finding.warning(Runbook.DURABLE_TASKS_WITHOUT_NODE, "", null)
                        .causedBy(Finding.Cause.UNREADABLE)
                        .isSameOnAllNodes())
                .isFalse();
    }

    private static DurableStatus withUnreadable(UnreadableWork work) {
        return new DurableStatus(
                null,
                null,
                Map.of(),
                List.of(),
                List.of(work),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                0,
                0,
                null,
                List.of(),
                Standstill.NONE,
                List.of(),
                List.of(),
                null);
    }

    @Test
    void tasksThatNoNodeTakesCannotRun() {
        HaReport.ClusterStatus status = evaluate(member("n1", "a", "DRAINED", HEALTHY), member("n2", "b", "UP", LOST));

        assertThat(status.canRun()).containsEntry(TaskCategory.ANY, false);
        assertThat(texts(status, Severity.CRITICAL)).containsExactly("No node accepts ANY tasks");
    }

    @Test
    void warningsNameTheNodeAndTheStatusStartsWithTheEarliest() {
        departed = List.of(
                new HaReport.DepartureInfo("n8", "h", NOON, HaReport.Departure.IN_ORDER),
                new HaReport.DepartureInfo("n9", "i", NOON.minusSeconds(5), HaReport.Departure.VANISHED));
        failureDetection = new HaReport.FailureDetectionInfo(true, List.of("n2"), List.of(), List.of());

        HaReport.ClusterStatus status = evaluate(member("n1", "a", "UP", HEALTHY), member("n3", "c", "UP", LOST));

        assertThat(status.level()).isEqualTo(StatusLevel.DEGRADED);
        assertThat(status.since()).isEqualTo(NOON.minusSeconds(5));
        assertThat(texts(status, Severity.WARNING))
                .containsExactly(
                        "n3 is UNREACHABLE: connection refused",
                        "n9 left the cluster unexpectedly",
                        "Too many nodes are sick to exclude them, so all nodes receive tasks");
    }

    private static Diagnosis.Account account(String task, String node, Diagnosis.State state) {
        return new Diagnosis.Account(
                new Diagnosis.Owner(task, node, node), state, 12, 0, false, 0, "fails", List.of("n1", "n2"));
    }

    @Test
    void eachFailingTaskAndEachBlamedNodeIsOneConcern() {
        work = Map.of("n1", new WorkReport(null, null, List.of(), List.of("export")));
        diagnosis = new Diagnosis(List.of(
                account("mail", null, Diagnosis.State.FAILING),
                account("rare", null, Diagnosis.State.DORMANT),
                account("past", null, Diagnosis.State.RECOVERED),
                account("noisy", null, Diagnosis.State.SUSPECT),
                account("scan", "n2", Diagnosis.State.FAILING),
                account("print", "n2", Diagnosis.State.FAILING)));

        HaReport.ClusterStatus status = evaluate(member("n1", "a", "UP", HEALTHY));

        assertThat(texts(status, Severity.WARNING))
                .containsExactly(
                        "Task mail fails, on n1, n2",
                        "n2 fails work that succeeds on other nodes: task scan fails; task print fails",
                        "n1 still runs task export, although it was interrupted");
        assertThat(texts(status, Severity.INFO)).singleElement().asString().startsWith("Task rare fails");
    }

    @Test
    void aBlockedMasterRaisesTheSeverityOfTheConcernOfItsTask() {
        diagnosis = new Diagnosis(List.of(account("mail", null, Diagnosis.State.FAILING)));
        String id = status(member("n1", "a", "UP", HEALTHY)).findings().get(0).id();

        blockingTasks = List.of(new BlockingMasterTask("n1", "mail", TaskCategory.MASTER, "hangs"));

        Status status = status(member("n1", "a", "UP", HEALTHY));
        assertThat(status.findings()).map(Finding::id).containsExactly(id);
        assertThat(status.canRun()).containsEntry(TaskCategory.MASTER, false);
        assertThat(texts(status.toReport(), Severity.CRITICAL))
                .containsExactly("n1 is master, and its task mail hangs");
    }

    @Test
    void marksAndTimeoutsThatOnlySteerTheWorkAreNoConcern() {
        failureDetection = new HaReport.FailureDetectionInfo(
                true,
                List.of(),
                List.of(),
                List.of(new VisibleMark("n1", VisibleMark.Kind.FAILING, "mail", "fails", NOON)));

        assertThat(evaluate(member("n1", "a", "UP", new HaReport.HealthInfo(HealthStatus.SICK, "timeouts", NOON)))
                        .concerns())
                .isEmpty();
    }

    @Test
    void aMasterThatIsNotAMemberIsAnOutageAndAJoiningNodeIsAWarning() {
        self = new HaReport.OwnNode("n1", "a", NodeRole.WORKER, "JOINING", ADDRESS, NOON, 0, false);

        HaReport.ClusterStatus status = evaluate(member("n1", "another", "UP", HEALTHY));

        assertOutage(
                status,
                TaskCategory.MASTER,
                "n1 is master but not a member, so calls cannot reach it",
                "Check the node's log");
        assertThat(texts(status, Severity.WARNING)).containsExactly("n1 is not a member of the cluster");
    }

    @Test
    void aNodeThatHasNeverJoinedReportsOnlyItsOwnConcernsForThirtySeconds() {
        self = new HaReport.OwnNode("n1", "a", NodeRole.WORKER, "JOINING", ADDRESS, NOON, 0, false);
        master = null;
        connection = "LOST";
        joiningSince = now.minusSeconds(29);

        HaReport.ClusterStatus status = evaluate();

        assertThat(status.level()).isEqualTo(StatusLevel.DEGRADED);
        assertThat(status.concerns())
                .map(HaReport.Concern::runbook)
                .containsExactly("coordination-lost", "coordination-problem");
        assertThat(status.canRun()).containsOnlyKeys(TaskCategory.DURABLE);

        now = now.plusSeconds(1);
        assertThat(texts(evaluate(), Severity.CRITICAL))
                .containsExactly("There is no master", "No node accepts ANY tasks");
    }

    @Test
    void aNewMemberThatHasNotReadTheMasterSaysThatItStillJoins() {
        master = null;
        joiningSince = now.minusSeconds(1);

        HaReport.ClusterStatus status = evaluate(member("n1", "a", "UP", HEALTHY));

        assertThat(status.level()).isEqualTo(StatusLevel.DEGRADED);
        assertThat(status.concerns()).map(HaReport.Concern::runbook).containsExactly("coordination-problem");
    }

    @Test
    void aStoppingNodeReportsOnlyItsOwnConcerns() {
        stopping = true;
        master = new HaReport.MasterInfo("n1", "former", 3, NOON, "first master");
        components = Map.of("n1", feed("STUCK", null));

        HaReport.ClusterStatus status = evaluate(member("n1", "a", "DRAINING", HEALTHY), member("n2", "b", "UP", LOST));

        assertThat(status.concerns()).map(HaReport.Concern::runbook).containsExactly("component-stuck", "node-drained");
        assertThat(texts(status, Severity.INFO))
                .containsExactly("n1 is about to stop, and reports only its own concerns");
    }

    @Test
    void theCausesOfOneRunbookHaveDistinctIds() {
        master = null;
        groups = List.of(group("imports", 1, 1, 30));
        storedRoles = Set.of(Role.WORKER, Role.ANY);
        missingLabels = new MissingLabels(Map.of("render", Set.of("gpu"), "scan", Set.of("eu")), Map.of());
        failureDetection = new HaReport.FailureDetectionInfo(
                false,
                List.of("n1"),
                List.of(),
                List.of(new VisibleMark("n1", VisibleMark.Kind.UNFIT, null, "disk full", NOON)));

        List<Finding> findings = status(
                        member("n1", "a", "DRAINED", new HaReport.HealthInfo(HealthStatus.SICK, "slow", NOON)))
                .findings();

        assertThat(findings.stream().collect(Collectors.groupingBy(Finding::runbook, Collectors.counting())))
                .isEqualTo(Map.of(Runbook.NO_MASTER, 2L, Runbook.NO_NODE_FOR_TASKS, 5L, Runbook.NODE_SICK, 2L));
        assertThat(findings).map(Finding::id).doesNotHaveDuplicates();
    }

    @Test
    void storedMasterTasksCannotRunWithoutAMaster() {
        master = null;
        storedRoles = Set.of(Role.MASTER);

        assertThat(evaluate(member("n1", "a", "UP", HEALTHY)).summary())
                .isEqualTo("MASTER and DURABLE tasks cannot run, ANY tasks can");
    }

    @Test
    void theStoredTasksOfAnUnreachableMasterCanRunOnlyIfItIsKnownToBeAlive() {
        roles = Set.of(Role.MASTER);
        storedRoles = Set.of(Role.MASTER);
        HaReport.MemberInfo[] members = {member("n1", "a", "UP", LOST), member("n2", "b", "UP", HEALTHY)};
        assertThat(evaluate(members).summary()).isEqualTo("No task can run");

        linkProblems = List.of(new LinkProblem("n1", "from n2", "Open the port", LinkProblem.Certainty.ALIVE, false));
        assertThat(evaluate(members).summary()).isEqualTo("MASTER tasks cannot run, DURABLE tasks can");
    }

    private String summaryWithUnfit(String... ids) {
        List<VisibleMark> marks = Stream.of(ids)
                .map(id -> new VisibleMark(id, VisibleMark.Kind.UNFIT, null, "the disk is gone", NOON))
                .toList();
        failureDetection = new HaReport.FailureDetectionInfo(false, List.of(), List.of(), marks);
        return evaluate(member("n1", "a", "UP", HEALTHY), member("n2", "b", "UP", HEALTHY))
                .summary();
    }

    @Test
    void theSummaryNamesTheSickNodesThatKeepTheirWork() {
        assertThat(summaryWithUnfit("n2")).isEqualTo("All tasks can run");
        assertThat(summaryWithUnfit("n1")).isEqualTo("Tasks may fail, because they must run on the unhealthy node n1");

        roles = Set.of(Role.ANY);
        assertThat(summaryWithUnfit("n1")).isEqualTo("All tasks can run");
        assertThat(summaryWithUnfit("n1", "n2")).endsWith("on the unhealthy nodes n1, n2");
    }

    @Test
    void aTaskThatBeginsToFailChangesOnlyTheSummary() {
        diagnosis = new Diagnosis(List.of(new Diagnosis.Account(
                Diagnosis.Owner.ofTask("book"), Diagnosis.State.SUSPECT, 3, 0, false, 0, "keeps failing", List.of())));

        HaReport.ClusterStatus status = evaluate(member("n1", "a", "UP", HEALTHY));

        assertThat(status.summary()).isEqualTo("Tasks can start, but the latest attempts of some have failed");
        assertThat(status.concerns()).isEmpty();
    }

    @Test
    void aClientWithoutAnyPortMayWaitForWorkersButAOneOffCommandMayNot() {
        scaleToZero();

        assertThat(evaluate(member("client", "c", "UP", HEALTHY)).level()).isEqualTo(StatusLevel.OK);
        assertThat(evaluate(member("command", "c", "UP", HEALTHY)).level()).isEqualTo(StatusLevel.OUTAGE);
    }

    @Test
    void everyRunbookIsInTheDocumentation() throws IOException {
        List<String> headings = Files.readAllLines(Documentation.ROOT.resolve("docs/operations.md")).stream()
                .filter(line -> line.startsWith("### "))
                .map(line -> line.substring(4).toLowerCase(Locale.ROOT).replace(' ', '-'))
                .toList();

        assertThat(headings)
                .containsAll(Stream.of(Runbook.values()).map(Runbook::anchor).toList());
    }

    @Test
    void aConcernWithoutAStartTimeStartsWhenFirstSeen() {
        HaReport.MemberInfo n1 = member("n1", "a", "UP", HEALTHY);
        DurableStatus well = durable;
        for (int time = 0; time < 2; time++) {
            Instant begin = now;
            for (long waiting = 9; waiting < 12; waiting++) {
                durable = new DurableStatus(
                        null,
                        null,
                        Map.of("mail", waiting),
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of(),
                        0,
                        0,
                        null,
                        List.of(),
                        Standstill.NONE,
                        List.of(),
                        List.of(),
                        null);
                assertThat(evaluate(n1).since()).isEqualTo(begin);
                now = now.plusSeconds(5);
            }
            durable = well;
            assertThat(evaluate(n1).since()).isNull();
        }
    }
}
