package org.hatask.internal.jdbc.claim;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hatask.NodeLoss;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.jdbc.claim.ClaimPositions.Start;
import org.junit.jupiter.api.Test;

class ClaimPositionsTest {

    private static final Duration SLOW = Duration.ofMillis(500);

    private long epoch;
    private long nanos = Duration.ofDays(1).toNanos();
    private final ClaimPositions positions = new ClaimPositions(() -> nanos);

    private Instant now() {
        return Instant.EPOCH.plusNanos(nanos);
    }

    /** Runs a claim that finds nothing, and returns its starts. */
    private List<Start> claim(String task, Duration length) {
        ClaimRequest.Claimable claimable = new ClaimRequest.Claimable(epoch, Set.of(), NodeLoss.RERUN, false, false);
        ClaimRequest request = new ClaimRequest(
                new Lease("w.1", "n1"),
                Map.of(task, claimable),
                Set.of(),
                5,
                false,
                List.of(),
                null,
                Integer.MAX_VALUE);
        List<Start> used = new ArrayList<>();
        positions.claim(request, now(), true, starts -> {
            used.addAll(starts);
            nanos += length.toNanos();
            return List.of();
        });
        return used;
    }

    @Test
    void aNameThatIsAlwaysClaimedSecondAlsoGetsItsFullScans() {
        for (int round = 0; round < 3; round++) {
            assertThat(claim("first", SLOW)).isEmpty();
            assertThat(claim("second", SLOW)).isEmpty();
            assertThat(claim("second", SLOW)).isNotEmpty();
            nanos += Duration.ofMinutes(1).toNanos();
        }
    }

    @Test
    void oneClaimStartsAtTheHeadAfterAWorkerHasEndedAndAfterAHandOver() {
        claim("mail", Duration.ofSeconds(3));
        for (Runnable event : List.<Runnable>of(positions::rewind, () -> epoch++)) {
            event.run();

            assertThat(claim("mail", SLOW))
                    .singleElement()
                    .matches(start -> !start.dueAt().isAfter(Instant.EPOCH));
            assertThat(claim("mail", SLOW))
                    .singleElement()
                    .matches(start -> start.dueAt().isAfter(now().minusSeconds(60)));
        }
    }

    @Test
    void theTaskOfATransactionOfSomeSecondsIsFoundAlthoughScansAreSlow() {
        claim("mail", Duration.ofSeconds(3));
        long submittedAt = now().toEpochMilli();
        for (int beforeCommit = 0; beforeCommit < 10; beforeCommit++) {
            claim("mail", SLOW);
        }

        List<Start> afterCommit = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            afterCommit.addAll(claim("mail", SLOW));
        }

        assertThat(afterCommit).anyMatch(start -> start.dueAt().toEpochMilli() <= submittedAt);
    }
}
