package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class DrillOutputTest {

    private static final Drill.Result RESULT = new Drill.Result(List.of("Nothing was lost."), "statistics");

    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
    private final Verdict verdict = new Verdict();

    @Test
    void timelineRepeatsTheReasonForAWait() {
        try (Timeline timeline = new Timeline(out, Duration.ofMillis(10))) {
            timeline.waitingFor("n1 to start");

            await().until(() -> output().lines()
                            .filter(line -> line.endsWith("waiting for n1 to start"))
                            .count()
                    > 1);
        }
    }

    @Test
    void passedDrillPrintsOnlyItsSummary() {
        verdict.check(true, "good check", "");

        new DrillSummary(out, false).print(RESULT, verdict, Duration.ZERO);

        assertThat(output()).contains("PASSED", "Nothing was lost.").doesNotContain("good check", "statistics");
    }

    @Test
    void failedDrillPrintsEachFailedCheckAndClaimsNoSuccess() {
        verdict.check(false, "first bad check", "");
        verdict.check(true, "good check", "");
        verdict.check(false, "second bad check", "");

        new DrillSummary(out, false).print(RESULT, verdict, Duration.ZERO);

        assertThat(output())
                .contains("first bad check", "second bad check", "FAILED: 2 of 3 checks")
                .doesNotContain("good check", "PASSED", "Nothing was lost.");
    }

    @Test
    void optionPrintsAllChecksAndTheStatistics() {
        verdict.check(true, "good check", "");

        new DrillSummary(out, true).print(RESULT, verdict, Duration.ZERO);

        assertThat(output()).containsSubsequence("statistics", "good check", "PASSED");
    }

    private String output() {
        return bytes.toString(StandardCharsets.UTF_8);
    }
}
