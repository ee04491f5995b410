package org.hatask.internal.actuator.alert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.internal.actuator.report.HaReport.Severity;
import org.hatask.internal.actuator.report.HaReport.Subject;
import org.hatask.internal.actuator.status.Finding;
import org.hatask.internal.actuator.status.Finding.Cause;
import org.hatask.internal.actuator.status.NodePhase;
import org.hatask.internal.actuator.status.Runbook;
import org.hatask.internal.actuator.status.Status;
import org.hatask.internal.cluster.Diagnosis;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the queue of node n2, with a check every five seconds. */
class AlertQueueTest {

    private static final Node N1 = aNode("n1", "a").build();
    private static final Node N2 = aNode("n2", "b").build();
    private static final Finding FAILED = failed("mail", Severity.WARNING);
    private static final Finding LOST = warning(Runbook.COORDINATION_LOST, Cause.GENERAL, null);

    private AlertQueue queue = new AlertQueue(0);
    private Node self = N2;
    private List<Node> members = List.of(N2);
    private NodePhase phase = NodePhase.RUNNING;
    private Diagnosis diagnosis = Diagnosis.NONE;
    private boolean accepts = true;
    private int second;

    private static Finding finding(
            Runbook runbook, Cause cause, String node, Subject subject, Severity severity, String text) {
        return new Finding(runbook, cause, null, severity, node, subject, text, Instant.EPOCH, null, Set.of());
    }

    private static Finding failed(String task, Severity severity) {
        return finding(Runbook.TASKS_FAILED, Cause.GENERAL, null, Subject.ofTask(task, null), severity, task);
    }

    private static Finding warning(Runbook runbook, Cause cause, String node) {
        return finding(runbook, cause, node, null, Severity.WARNING, runbook.anchor());
    }

    private static Finding aboutMail(Runbook runbook, Severity severity) {
        return finding(runbook, Cause.GENERAL, null, FAILED.subject(), severity, runbook.anchor());
    }

    private static Diagnosis mailIs(Diagnosis.State state, int points) {
        return new Diagnosis(List.of(
                new Diagnosis.Account(Diagnosis.Owner.ofTask("mail"), state, points, 0, false, 0, "fails", List.of())));
    }

    private static Node havingSent(Node node, Finding finding) {
        return node.withAlerts(Map.of(finding.id(), finding.severity().name()));
    }

    /** Lets the time pass with these findings, and returns each posted alert with its second. */
    private List<String> during(int seconds, Finding... findings) {
        List<String> posted = new ArrayList<>();
        for (int end = second + seconds; second < end; second += 5) {
            long now = Duration.ofSeconds(second).toNanos();
            List<Alert> alerts = queue.update(
                    new Status(Set.of(), List.of(findings), phase, diagnosis, Set.of()), self, members, now);
            if (!alerts.isEmpty()) {
                queue.onPosted(accepts, now);
            }
            alerts.forEach(alert -> posted.add(
                    second + " " + (alert.ended() ? "ended" : alert.finding().severity()) + " "
                            + alert.finding().text()));
        }
        return posted;
    }

    @Test
    void aConcernAndItsEndAreSentAfterThirtySeconds() {
        assertThat(during(100, FAILED)).containsExactly("30 WARNING mail");
        assertThat(during(100)).containsExactly("130 ended mail");
    }

    @Test
    void shortConcernsAndInformationAreNotSent() {
        assertThat(during(30, FAILED)).isEmpty();
        assertThat(during(5)).isEmpty();
        assertThat(during(30, FAILED)).isEmpty();
        assertThat(during(100, failed("mail", Severity.INFO))).isEmpty();
    }

    @Test
    void anOpenConcernIsSentAgainOnlyIfItBecomesCritical() {
        during(60, FAILED);

        assertThat(during(25)).isEmpty();
        assertThat(during(
                        15,
                        finding(
                                Runbook.TASKS_FAILED,
                                Cause.GENERAL,
                                null,
                                FAILED.subject(),
                                Severity.WARNING,
                                "new text")))
                .isEmpty();
        assertThat(during(20, failed("mail", Severity.CRITICAL))).containsExactly("100 CRITICAL mail");
        assertThat(during(20, FAILED)).isEmpty();
        assertThat(during(20, failed("mail", Severity.CRITICAL))).isEmpty();
    }

    @Test
    void messagesAreFifteenSecondsApartAndStartWithTheMostUrgentAlert() {
        during(5, FAILED);

        assertThat(during(60, FAILED, failed("b", Severity.WARNING), failed("c", Severity.CRITICAL)))
                .containsExactly("30 WARNING mail", "45 CRITICAL c", "45 WARNING b");
    }

    @Test
    void aRejectedAlertIsRepeatedAndReplacedByItsEnd() {
        accepts = false;
        assertThat(during(50, FAILED)).containsExactly("30 WARNING mail", "45 WARNING mail");
        accepts = true;
        assertThat(during(100)).containsExactly("80 ended mail");
    }

    @Test
    void thePauseAfterAFailureDoublesUpToFiveMinutesUntilTheChatAcceptsAMessage() {
        accepts = false;
        assertThat(during(1000, FAILED))
                .map(alert -> Integer.parseInt(alert.split(" ", 2)[0]))
                .containsExactly(30, 45, 75, 135, 255, 495, 795);
        accepts = true;
        assertThat(during(100, FAILED)).containsExactly("1095 WARNING mail");
        accepts = false;
        assertThat(during(50)).containsExactly("1130 ended mail", "1145 ended mail");
    }

    @Test
    void theEndsThatWaitForTheWebhookAreBounded() {
        accepts = false;
        during(
                35,
                IntStream.range(0, AlertQueue.MAX_ENDS + 50)
                        .mapToObj(i -> failed("task" + i, Severity.WARNING))
                        .toArray(Finding[]::new));
        during(60);
        accepts = true;

        assertThat(during(60)).hasSize(AlertQueue.MAX_ENDS);
    }

    @Test
    void aNodeThatIsNotTheFirstMemberSendsNoConcernOfTheStores() {
        members = List.of(N1, N2);
        assertThat(during(60, FAILED, warning(Runbook.NO_MASTER, Cause.GENERAL, null)))
                .isEmpty();
    }

    @Test
    void aSuccessorRepeatsOnlyTheAlertsThatTheChatHasNotAccepted() {
        Finding unsent = failed("unsent", Severity.WARNING);
        members = List.of(havingSent(N1, FAILED), N2);
        during(60, FAILED, unsent);
        members = List.of(N2);

        assertThat(during(600, FAILED, unsent)).containsExactly("60 WARNING unsent");
        assertThat(queue.openAlerts()).containsOnlyKeys(FAILED.id(), unsent.id());
        assertThat(during(5, failed("mail", Severity.CRITICAL))).containsExactly("660 CRITICAL mail");
    }

    @Test
    void anObservationThatAnotherNodeHasSentIsNeitherRepeatedNorEndedTwice() {
        Finding gone = warning(Runbook.NODE_GONE, Cause.GENERAL, "n3");
        members = List.of(N1, N2);
        assertThat(during(45, gone)).isEmpty();
        members = List.of(havingSent(N1, gone), N2);
        assertThat(during(600, gone)).isEmpty();
        assertThat(during(60)).isEmpty();

        members = List.of(N1, N2);
        assertThat(during(60)).isEmpty();
        members = List.of(N2);
        assertThat(during(60)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"3, 10", "3, 20", "3, 60", "8, 10", "8, 40", "8, 240"})
    void noDeploymentRepeatsAConcern(int nodes, int secondsPerNode) {
        Map<Node, AlertQueue> queues = new LinkedHashMap<>();
        for (int deployment = 0; deployment < 4; deployment++) {
            int messages = 0;
            for (int i = 0; i < nodes; i++) {
                String id = "n" + i;
                queues.keySet().removeIf(node -> node.id().equals(id));
                queues.put(startedNow(id), new AlertQueue(0));
                messages += countMessages(queues, secondsPerNode);
            }
            assertThat(messages + countMessages(queues, 600)).isEqualTo(deployment == 0 ? 1 : 0);
        }
    }

    private Node startedNow(String id) {
        return aNode(id, "at" + second).startedAt(Instant.ofEpochSecond(second)).build();
    }

    /** Lets the same time pass on each node. */
    private int countMessages(Map<Node, AlertQueue> queues, int seconds) {
        int messages = 0;
        for (int end = second + seconds; second < end; ) {
            int start = second;
            members = queues.entrySet().stream()
                    .map(node -> node.getKey().withAlerts(node.getValue().openAlerts()))
                    .toList();
            for (Node node : queues.keySet()) {
                self = node;
                queue = queues.get(node);
                second = start;
                messages += during(5, FAILED).size();
            }
        }
        return messages;
    }

    @ParameterizedTest
    @CsvSource({
        "TASKS_FAILED,",
        "FAILED_AFTER_COMMIT,",
        "KEY_HALTED,",
        "SCHEDULE_STALLED,",
        "BATCH_STUCK,",
        "LONG_RUN, n",
        "TASK_FAILING, n",
        "COMPONENT_FAILED, n",
        "NO_MASTER, n"
    })
    void aFaultWithChangingExamplesHasOneStartAndNoEnd(Runbook runbook, String nodePrefix) {
        List<String> posted = new ArrayList<>();
        for (int i = 1; i < 6; i++) {
            Subject example = new Subject("mail", "run" + i, "customer" + i, "batch" + i);
            String node = nodePrefix == null ? null : nodePrefix + i;
            posted.addAll(during(20 * i, finding(runbook, Cause.GENERAL, node, example, Severity.WARNING, "mail")));
        }

        assertThat(posted).containsExactly("30 WARNING mail");
    }

    @ParameterizedTest
    @CsvSource({
        "NODE_GONE, GENERAL, n3, 3600",
        "STORE_WENT_BACK, GENERAL, , 3600",
        "FAILED_AFTER_COMMIT, GENERAL, , 3600",
        "NODE_UNREACHABLE, GENERAL, n3, 60",
        "NODE_SICK, MARK, n3, 60",
        "TASKS_NOT_SCHEDULED, GENERAL, , 60"
    })
    void aConcernThatOnlyLosesItsEvidenceIsNotResolved(Runbook runbook, Cause cause, String node, int seconds) {
        members = List.of(N2.withSchedulingOff(true));
        Finding fault = finding(runbook, cause, node, FAILED.subject(), Severity.WARNING, "fault");
        assertThat(during(seconds, fault)).hasSize(1);

        assertThat(during(600)).isEmpty();
        assertThat(during(seconds, fault)).as("an early return").isEmpty();
        assertThat(during(3600)).isEmpty();
        assertThat(during(seconds, fault)).as("a late return").hasSize(1);
    }

    @Test
    void aGoneNodeIsResolvedWhenItIsReplacedOrReturns() {
        Finding gone = warning(Runbook.NODE_GONE, Cause.GENERAL, "n3");
        during(60, gone);
        assertThat(during(60)).containsExactly("90 ended node-gone");

        during(3600, gone);
        during(60);
        members = List.of(N2, startedNow("n3"));
        assertThat(during(60)).containsExactly("3780 ended node-gone");
    }

    @Test
    void aBlockedMasterIsResolvedBySuccessesAndNotByAHandOver() {
        diagnosis = mailIs(Diagnosis.State.SUSPECT, 9);
        during(60, aboutMail(Runbook.TASK_FAILING, Severity.CRITICAL));

        assertThat(during(60)).isEmpty();
        diagnosis = Diagnosis.NONE;
        assertThat(during(60)).containsExactly("120 ended task-failing");
    }

    @ParameterizedTest
    @CsvSource({"DORMANT, 20", "RECOVERED, 0"})
    void aNodeThatJoinsAfterTheLastFailureSendsTheEndWhenTheTableDropsTheTask(Diagnosis.State state, int points) {
        diagnosis = mailIs(state, points);
        members = List.of(havingSent(N1, aboutMail(Runbook.TASK_FAILING, Severity.WARNING)), N2);
        during(10);
        members = List.of(N2);
        assertThat(during(3600)).isEmpty();

        diagnosis = Diagnosis.NONE;
        assertThat(during(60)).singleElement().asString().startsWith("3635 ended Task mail fails");
    }

    @Test
    void aFailingTaskHoldsBackItsSymptomsButNotItsFailedTasks() {
        Finding symptom = aboutMail(Runbook.TASK_NOT_STOPPING, Severity.WARNING);
        Finding failing = aboutMail(Runbook.TASK_FAILING, Severity.WARNING);
        diagnosis = mailIs(Diagnosis.State.SUSPECT, 9);
        assertThat(during(100, symptom)).isEmpty();
        diagnosis = mailIs(Diagnosis.State.FAILING, 20);
        assertThat(during(600, symptom, failing, FAILED))
                .containsExactlyInAnyOrder("130 WARNING task-failing", "130 WARNING mail");
        assertThat(during(60, aboutMail(Runbook.TASKS_STALLED, Severity.CRITICAL), failing, FAILED))
                .containsExactly("700 CRITICAL tasks-stalled");

        diagnosis = Diagnosis.NONE;
        assertThat(during(600, FAILED)).containsExactly("790 ended tasks-stalled");
    }

    @Test
    void aStalledTaskKeepsItsAlertWhetherOrNotTheDiagnosisSuspectsTheTask() {
        Finding outage = aboutMail(Runbook.TASKS_STALLED, Severity.CRITICAL);
        during(60, aboutMail(Runbook.TASKS_STALLED, Severity.WARNING));
        diagnosis = mailIs(Diagnosis.State.SUSPECT, 1);
        assertThat(during(120, outage)).containsExactly("60 CRITICAL tasks-stalled");
        assertThat(during(60)).hasSize(1);

        assertThat(during(60, outage)).hasSize(1);
        diagnosis = Diagnosis.NONE;
        assertThat(during(120, outage)).isEmpty();
    }

    @Test
    void anAlertAboutTheOwnNodeIsNotShared() {
        assertThat(during(60, aboutMail(Runbook.FAILED_AFTER_COMMIT, Severity.WARNING)))
                .hasSize(1);

        assertThat(queue.openAlerts()).isEmpty();
    }

    @Test
    void aStoppingNodeSendsNoSymptomAlthoughItNoLongerReportsTheFailingTask() {
        Finding symptom = aboutMail(Runbook.TASK_NOT_STOPPING, Severity.WARNING);
        diagnosis = mailIs(Diagnosis.State.FAILING, 20);
        during(600, symptom, aboutMail(Runbook.TASK_FAILING, Severity.WARNING));
        phase = NodePhase.STOPPING;

        assertThat(during(60, symptom)).isEmpty();
    }

    @Test
    void aSymptomWaitsOnlyThreeMinutesForTheDiagnosis() {
        diagnosis = mailIs(Diagnosis.State.SUSPECT, 1);

        assertThat(during(600, aboutMail(Runbook.TASK_NOT_STOPPING, Severity.WARNING)))
                .containsExactly("180 WARNING task-not-stopping");
    }

    @Test
    void aFailureThatAHaltedKeyHidesIsNotResolved() {
        during(60, FAILED);

        assertThat(during(
                        60,
                        finding(Runbook.KEY_HALTED, Cause.GENERAL, null, FAILED.subject(), Severity.WARNING, "key")))
                .containsExactly("90 WARNING key");
    }

    static Stream<Finding> observations() {
        return Stream.of(
                warning(Runbook.NO_MASTER, Cause.GENERAL, "n3"),
                warning(Runbook.NO_NODE_FOR_TASKS, Cause.GENERAL, null),
                warning(Runbook.LONG_RUN, Cause.GENERAL, null),
                warning(Runbook.NODE_GONE, Cause.GENERAL, "n3"),
                warning(Runbook.DURABLE_STORE_SILENT, Cause.GENERAL, null));
    }

    @ParameterizedTest
    @MethodSource("observations")
    void eachNodeSendsWhatItHasObserved(Finding finding) {
        members = List.of(N1, N2);

        assertThat(during(60, finding)).hasSize(1);
    }

    static Stream<Node> unsuitableMembers() {
        return Stream.of(
                N1.withState(NodeState.DRAINING),
                N1.withTasks(Map.of("other", 1)),
                N1.withTaskStore(true),
                N1.withSchedulingOff(true),
                aNode("n1", "a").acceptsTasks(false).build());
    }

    @ParameterizedTest
    @MethodSource("unsuitableMembers")
    void aNodeSendsTheAlertInPlaceOfAFirstMemberThatMayNotReportTheConcern(Node member) {
        members = List.of(member, N2);

        assertThat(during(60, FAILED)).containsExactly((member.stops() ? 30 : 55) + " WARNING mail");
    }

    @Test
    void nodesThatOnlyDispatchHaveOneFirstMember() {
        self = aNode("n2", "b").acceptsTasks(false).build();
        members = List.of(aNode("n1", "a").acceptsTasks(false).build(), self);

        assertThat(during(60, FAILED)).isEmpty();
    }

    @Test
    void aNodeSendsTheAlertInPlaceOfAFirstMemberThatKeepsRestarting() {
        members = List.of(N1, N2);
        during(20, FAILED);
        members = List.of(startedNow("n1"), N2);

        assertThat(during(20, FAILED)).containsExactly("30 WARNING mail");
    }

    @Test
    void theEndIsSentAlsoIfTheSenderOfTheStartHasDied() {
        members = List.of(havingSent(N1, FAILED), N2);
        during(60, FAILED);
        during(10);
        members = List.of(N2);

        assertThat(during(60)).containsExactly("90 ended mail");
    }

    @Test
    void aFormerFirstMemberSendsTheEndOfItsAlert() {
        during(60, FAILED);
        members = List.of(N1, N2);
        during(20, FAILED);

        assertThat(during(60)).containsExactly("110 ended mail");
    }

    @Test
    void aNodeSendsTheConcernsOfTheStoresAfterALastingLossOfTheCoordinationStore() {
        Finding corrupt = warning(Runbook.ROWS_QUARANTINED, Cause.GENERAL, null);
        members = List.of(N1, N2);
        during(60, corrupt);

        assertThat(during(60, corrupt, LOST))
                .containsExactly("90 WARNING rows-quarantined", "90 WARNING coordination-lost");
    }

    @Test
    void theConcernsOfAnOutageStartAndEndInOneMessage() {
        Finding silent = warning(Runbook.DURABLE_STORE_SILENT, Cause.GENERAL, null);
        Finding noMaster = finding(Runbook.NO_MASTER, Cause.GENERAL, null, null, Severity.CRITICAL, "no-master");
        members = List.of(N1, N2);
        during(5, silent);
        during(10, silent, LOST);

        assertThat(during(85, silent, LOST, noMaster))
                .containsExactly(
                        "30 CRITICAL no-master", "30 WARNING durable-store-silent", "30 WARNING coordination-lost");
        during(10, LOST, noMaster);
        during(10, noMaster);
        assertThat(during(100)).hasSize(3).allMatch(alert -> alert.startsWith("135 ended"));
    }

    @Test
    void anOutageHoldsBackOnlyTheWarningsAboutTasksUntilTheyHaveOutlastedIt() {
        Finding passing = failed("passing", Severity.WARNING);
        during(60, LOST);

        assertThat(during(540, LOST, FAILED, passing, aboutMail(Runbook.TASK_FAILING, Severity.CRITICAL)))
                .containsExactly("90 CRITICAL task-failing");
        assertThat(during(60, FAILED, passing)).noneMatch(alert -> alert.contains("WARNING"));
        assertThat(during(600, FAILED)).containsExactly("715 WARNING mail");
    }

    @Test
    void furtherWarningsOfAKindWaitFiveMinutesForACommonMessage() {
        Finding other = failed("b", Severity.WARNING);
        during(60, FAILED);
        assertThat(during(60, FAILED, other)).isEmpty();

        assertThat(during(600, FAILED, other, failed("c", Severity.WARNING)))
                .containsExactly("330 WARNING b", "330 WARNING c");
    }

    @Test
    void aCriticalAlertAndTheFirstWarningOfAKindDoNotWaitForACommonMessage() {
        Finding critical = failed("b", Severity.CRITICAL);
        during(60, FAILED);

        assertThat(during(60, FAILED, critical)).containsExactly("90 CRITICAL b");
        assertThat(during(60, FAILED, critical, aboutMail(Runbook.LONG_RUN, Severity.WARNING)))
                .containsExactly("150 WARNING long-run");
    }

    @Test
    void aWarningThatYoungerNodesMaySendTooDoesNotWaitForACommonMessage() {
        Finding stalled = aboutMail(Runbook.TASKS_STALLED, Severity.WARNING);
        Finding other =
                finding(Runbook.TASKS_STALLED, Cause.GENERAL, null, Subject.ofTask("b", null), Severity.WARNING, "b");
        during(60, stalled);

        assertThat(during(60, stalled, other)).containsExactly("90 WARNING b");
    }

    @Test
    void aWarningThatLeavesTheStatusWhileItWaitsForACommonMessageIsSentOnlyIfItReturns() {
        Finding other = failed("b", Severity.WARNING);
        during(60, FAILED);
        during(60, FAILED, other);

        assertThat(during(600, FAILED)).isEmpty();
        assertThat(during(60, FAILED, other)).containsExactly("750 WARNING b");
    }

    @Test
    void anEndWaitsForTheOtherEndsOfItsKind() {
        during(60, FAILED, failed("b", Severity.WARNING));
        assertThat(during(120, FAILED)).isEmpty();

        assertThat(during(60)).containsExactly("210 ended mail", "210 ended b");
    }

    @ParameterizedTest
    @CsvSource({"60, 300", "240, 705", "900, 1800", "3600, 30"})
    void aFailedScheduleEndsAfterFiveMinutesAndAboutThreeRunsWithoutAFailure(int period, int wait) {
        Subject schedule = new Subject("sync", null, "", null);
        for (int run = 0; run < 5; run++) {
            Instant failedAt = Instant.ofEpochSecond(second);
            during(
                    period,
                    new Finding(
                            Runbook.TASKS_FAILED,
                            Cause.GENERAL,
                            null,
                            Severity.WARNING,
                            null,
                            schedule,
                            "sync",
                            failedAt,
                            null,
                            Set.of()));
        }

        assertThat(during(3600)).containsExactly((5 * period + wait) + " ended sync");
    }

    @Test
    void aNodeWithAnIncompleteStatusSendsNoEnd() {
        during(60, FAILED);

        assertThat(during(60, warning(Runbook.DURABLE_STORE_SILENT, Cause.GENERAL, null)))
                .containsExactly("90 WARNING durable-store-silent");
        phase = NodePhase.STOPPING;
        assertThat(during(60)).isEmpty();
    }
}
