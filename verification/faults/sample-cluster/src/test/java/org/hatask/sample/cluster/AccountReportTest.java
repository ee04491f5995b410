package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.hatask.sample.cluster.Load.Call;
import org.junit.jupiter.api.Test;

class AccountReportTest {

    private static final Instant KILLED = Instant.ofEpochSecond(10);

    private static Call booking(String account, int second, String node, long epoch) {
        Instant end = Instant.ofEpochSecond(second);
        return new Call(Load.Kind.BOOK, account, end.minusMillis(20), end, node, epoch, 0, "");
    }

    private static AccountReport report(Call... calls) {
        return new AccountReport(List.of(calls), "n1", KILLED, Instant.ofEpochSecond(20));
    }

    private static List<String> failures(AccountReport report) {
        Verdict verdict = new Verdict();
        report.verify(verdict);
        return verdict.failures();
    }

    @Test
    void theDeadNodesAccountsMoveAndTheOthersStay() {
        AccountReport report = report(
                booking("A", 9, "n1", 1),
                booking("B", 9, "n2", 1),
                booking("A", 12, "n2", 2),
                booking("B", 12, "n2", 1));

        assertThat(failures(report)).isEmpty();
    }

    @Test
    void anAccountThatMovedWithoutNeedIsFound() {
        assertThat(failures(report(booking("B", 9, "n2", 1), booking("B", 12, "n3", 2))))
                .singleElement()
                .asString()
                .contains("moved: [B]");
    }
}
