package org.hatask.campaign.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.hatask.campaign.check.LedgerAudit.Account;
import org.hatask.campaign.check.LedgerAudit.Kind;
import org.junit.jupiter.api.Test;

class LedgerAuditTest {

    @Test
    void repeatedReorderedLostAndUntestedPostingsAreFound() {
        LedgerAudit audit = new LedgerAudit(
                Map.of("t1", "FAILED"),
                List.of(
                        new Account("exact", Kind.PLAIN, 111),
                        new Account("a", Kind.PLAIN, 121),
                        new Account("b", Kind.ORDERED, 1324),
                        new Account("c", Kind.PAGED, 11_011)));

        assertThat(audit.isSettled()).isFalse();
        assertThat(audit.findings())
                .extracting(Finding::description)
                .containsExactly(
                        "PLAIN account a has 121 instead of 111",
                        "ORDERED account b has 1324 instead of 1234",
                        "PAGED account c has 11011 instead of 11111",
                        "task t1 is FAILED",
                        "no BATCH account was opened");
    }
}
