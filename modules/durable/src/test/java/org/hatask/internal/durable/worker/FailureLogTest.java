package org.hatask.internal.durable.worker;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.hatask.NodeLoss;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@ExtendWith(OutputCaptureExtension.class)
class FailureLogTest {

    /** A stored failure can link its causes by reference, and a task that waits for that result throws the whole chain. */
    @Test
    void aChainOfCausesThatOverflowsTheStackIsLoggedWithoutItsTrace(CapturedOutput output) {
        Throwable chain = null;
        for (int i = 0; i < 50_000; i++) {
            chain = new WithoutTrace(chain);
        }
        Instant now = Instant.parse("2026-01-01T00:00:00Z");
        TaskRecord running = TaskRecord.submitted("t1", "mail", "[]", now, "n1", null, Duration.ZERO, null, 1)
                .claimedBy(new Lease("w.1", "n1"), now, 0, NodeLoss.RERUN);
        TaskRecord failed =
                Transitions.markFailed(running, now, new TaskFailure(TaskFailure.Kind.THREW, "no mailbox", null), null);

        FailureLog.logIfFailed(running, failed, chain);

        assertThat(output).containsOnlyOnce("Durable task mail t1 is FAILED");
    }

    private static final class WithoutTrace extends RuntimeException {
        WithoutTrace(Throwable cause) {
            super("link", cause, false, false);
        }
    }
}
