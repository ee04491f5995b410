package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hatask.sample.cluster.FeedAudit.Writer;
import org.junit.jupiter.api.Test;

class FeedAuditTest {

    private static final Writer KILLED = new Writer(1, "n3");
    private static final Writer NEXT = new Writer(2, "n1");

    private static String failures(Writer... writers) {
        Verdict verdict = new Verdict();
        new FeedAudit(List.of(writers)).verify(Map.of(1L, Set.of("n3"), 2L, Set.of("n1")), 1, verdict);
        return String.join("\n", verdict.failures());
    }

    @Test
    void aFeedThatFollowsTheMasterPasses() {
        assertThat(failures(KILLED, KILLED, NEXT)).isEmpty();
    }

    @Test
    void aFeedThatIsMissingBeforeOrAfterTheKillIsFound() {
        assertThat(failures(KILLED)).contains("1 and 0 quotes");
        assertThat(failures(NEXT)).contains("0 and 1 quotes");
    }

    @Test
    void aQuoteOfAWorkerOrOfAFormerMasterIsFound() {
        assertThat(failures(KILLED, new Writer(2, "n2"))).contains("only the current master", "n2");
        assertThat(failures(KILLED, NEXT, KILLED)).contains("only the current master", "n3");
    }
}
