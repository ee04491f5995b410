package org.hatask.internal.actuator.status;

import static java.time.Instant.EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.hatask.ConcernEvent;
import org.hatask.internal.actuator.report.HaReport.Severity;
import org.hatask.internal.actuator.report.HaReport.Subject;
import org.hatask.internal.actuator.report.HaReport.TaskCategory;
import org.hatask.internal.cluster.Diagnosis;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@ExtendWith(OutputCaptureExtension.class)
class OutageLogTest {

    private static final Finding NO_MASTER = Finding.critical(
                    Runbook.NO_MASTER, "n3", "is master and cannot be reached", EPOCH, "Promote n2")
            .blocking(Set.of(TaskCategory.MASTER));
    private static final Status HEALTHY = status();
    private static final Status OUTAGE = status(NO_MASTER);

    private Status status = OUTAGE;
    private final List<ConcernEvent> events = new ArrayList<>();
    private final OutageLog log = new OutageLog(() -> status, new ConcernEvents(events::add), any -> {});

    private static Status status(Finding... findings) {
        return new Status(
                Set.of(TaskCategory.MASTER, TaskCategory.WORKER),
                List.of(findings),
                NodePhase.RUNNING,
                Diagnosis.NONE,
                Set.of());
    }

    private void check(int times) {
        for (int i = 0; i < times; i++) {
            log.check();
        }
    }

    @Test
    void anOutageAndItsEndAreEachLoggedOnce(CapturedOutput output) {
        check(4);
        status = HEALTHY;
        check(2);

        assertThat(output.toString().lines().filter(line -> line.contains(" tasks ")))
                .satisfiesExactly(
                        warning -> assertThat(warning)
                                .contains("WARN")
                                .endsWith(
                                        "MASTER tasks cannot run, WORKER tasks can. n3 is master and cannot be reached. Promote n2"),
                        allClear -> assertThat(allClear).contains("INFO").endsWith("MASTER tasks can run again"));
    }

    private List<String> eventsAfter(Finding... findings) {
        events.clear();
        status = status(findings);
        check(2);
        return events.stream()
                .map(event -> (event.ended() ? "ended" : event.severity()) + " " + event.text())
                .toList();
    }

    private static Finding failed(Severity severity, String task, String text) {
        return Finding.of(severity, Runbook.TASKS_FAILED, null, text, EPOCH, "Fix it")
                .about(Subject.ofTask(task, null));
    }

    private static Finding noNode(String role) {
        return Finding.critical(Runbook.NO_NODE_FOR_TASKS, null, "No node accepts " + role, EPOCH, "Start one")
                .named(role);
    }

    @Test
    void aConcernStaysTheSameWhenItsCountOrErrorChanges() {
        assertThat(eventsAfter(failed(Severity.WARNING, "mail", "1 run: refused")))
                .containsExactly("WARNING 1 run: refused");
        ConcernEvent start = events.get(0);
        assertThat(start)
                .extracting(ConcernEvent::task, ConcernEvent::remedy, ConcernEvent::runbook, ConcernEvent::since)
                .containsExactly("mail", "Fix it", "tasks-failed", EPOCH);
        assertThat(eventsAfter(failed(Severity.WARNING, "mail", "2 runs: timeout")))
                .isEmpty();
        assertThat(eventsAfter(failed(Severity.CRITICAL, "mail", "3 runs"))).containsExactly("CRITICAL 3 runs");
        assertThat(eventsAfter()).containsExactly("ended 3 runs");
        assertThat(events.get(0).id()).isEqualTo(start.id());
    }

    @Test
    void concernsOfOneRunbookStartAndEndSeparately() {
        eventsAfter(noNode("ANY"), failed(Severity.WARNING, "mail1", "mail1 failed"));

        assertThat(eventsAfter(noNode("WORKER"), failed(Severity.WARNING, "mail2", "mail2 failed")))
                .containsExactly(
                        "CRITICAL No node accepts WORKER",
                        "WARNING mail2 failed",
                        "ended No node accepts ANY",
                        "ended mail1 failed");
    }

    @Test
    void aStoppingNodeDoesNotEndTheConcernsThatItNoLongerReports(CapturedOutput output) {
        check(3);
        status = new Status(Set.of(), List.of(), NodePhase.STOPPING, Diagnosis.NONE, Set.of());
        check(1);

        assertThat(events).map(ConcernEvent::ended).containsExactly(false);
        assertThat(output).doesNotContain("can run again");
    }

    @Test
    void anElectionIsNoOutage(CapturedOutput output) {
        check(2);
        status = HEALTHY;
        check(1);

        assertThat(output.toString()).doesNotContain(" tasks ");
    }

    @Test
    void theEndOfAnOutageIsLoggedSeparatelyForEachTaskCategory(CapturedOutput output) {
        status = status(NO_MASTER, noNode("WORKER").blocking(Set.of(TaskCategory.WORKER)));
        check(3);
        status = OUTAGE;
        check(1);

        assertThat(output).contains("WORKER tasks can run again").doesNotContain("MASTER tasks");
    }
}
