package org.hatask.internal.durable.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Clock;
import org.junit.jupiter.api.Test;

class FailuresAfterCommitTest {

    @Test
    void aFrequentFailureDoesNotHideThatOfAnotherTask() {
        FailuresAfterCommit failures = new FailuresAfterCommit(Clock.systemUTC());
        failures.add("invoice", "rare", "no broker");
        for (int i = 1; i <= 100; i++) {
            failures.add("mail", "mail" + i, "no broker");
        }

        assertThat(failures.recent()).map(FailuresAfterCommit.Failure::taskId).containsExactly("rare", "mail100");
    }
}
