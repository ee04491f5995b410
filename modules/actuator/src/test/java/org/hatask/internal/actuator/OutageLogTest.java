package org.hatask.internal.actuator;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.hatask.internal.actuator.HaReport.ClusterStatus;
import org.hatask.internal.actuator.HaReport.Concern;
import org.hatask.internal.actuator.HaReport.Severity;
import org.hatask.internal.actuator.HaReport.StatusLevel;
import org.hatask.internal.actuator.HaReport.TaskCategory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@ExtendWith(OutputCaptureExtension.class)
class OutageLogTest {

    private static final ClusterStatus HEALTHY =
            new ClusterStatus(StatusLevel.OK, null, "All tasks can run", Map.of(TaskCategory.MASTER, true), List.of());
    private static final ClusterStatus OUTAGE = new ClusterStatus(
            StatusLevel.OUTAGE,
            null,
            "MASTER tasks cannot run",
            Map.of(TaskCategory.MASTER, false),
            List.of(new Concern(
                    Severity.CRITICAL, "n3", "is master and cannot be reached", null, "Promote n2", "no-master")));

    private ClusterStatus status = OUTAGE;
    private final OutageLog log = new OutageLog(() -> status);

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
                                .endsWith("MASTER tasks cannot run. n3 is master and cannot be reached. Promote n2"),
                        allClear -> assertThat(allClear).contains("INFO").endsWith("MASTER tasks can run again"));
    }

    @Test
    void anElectionIsNoOutage(CapturedOutput output) {
        check(2);
        status = HEALTHY;
        check(1);

        assertThat(output.toString()).doesNotContain(" tasks ");
    }

    @Test
    void eachKindOfTasksHasItsOwnAllClear(CapturedOutput output) {
        status = new ClusterStatus(
                StatusLevel.OUTAGE,
                null,
                "No task can run",
                Map.of(TaskCategory.MASTER, false, TaskCategory.WORKER, false),
                List.of());
        check(3);
        status = OUTAGE;
        check(1);

        assertThat(output).contains("WORKER tasks can run again").doesNotContain("MASTER tasks");
    }
}
