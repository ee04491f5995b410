package org.hatask.internal.durable.claim;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.hatask.internal.cluster.TaskLimit;
import org.junit.jupiter.api.Test;

/** Runs rounds of claims for two task names in simulated time. */
class ClaimPacerTest {

    private static final long MILLI = 1_000_000;

    private final TreeMap<Long, Runnable> timers = new TreeMap<>();
    private final List<Long> claimMillis = new ArrayList<>();
    private long now;
    private final ClaimPacer pacer =
            new ClaimPacer((action, delay) -> timers.put(now + delay, action), this::emptyRound, () -> now);

    private void emptyRound() {
        var paused = pacer.startRound(_ -> true);
        if (!paused.contains("a")) {
            claimMillis.add(now / MILLI);
            pacer.pause("a");
        }
        if (!paused.contains("b")) {
            pacer.pause("b");
        }
        pacer.finishRound();
    }

    private void advanceTo(long millis) {
        while (!timers.isEmpty() && timers.firstKey() <= millis * MILLI) {
            Map.Entry<Long, Runnable> next = timers.pollFirstEntry();
            now = next.getKey();
            next.getValue().run();
        }
        now = millis * MILLI;
    }

    @Test
    void aStreamOfSubmissionsCausesFewClaimsAndTheLastOneIsNotMissed() {
        pacer.pause("b");
        for (int millis = 1; millis <= 1000; millis++) {
            advanceTo(millis);
            emptyRound();
        }
        advanceTo(10_000);

        assertThat(claimMillis).hasSizeLessThan(40).last().matches(last -> last >= 1000 && last <= 1050);
        assertThat(timers).isEmpty();
    }

    @Test
    void theNamesOfALimitAreOmittedOnlyTogether() {
        List<TaskLimit> limits = List.of(new TaskLimit("erp", Set.of("a", "b"), 1, null, false, false));
        Set<String> names = new HashSet<>(Set.of("a", "b", "c"));

        assertThat(TaskPoller.omit(names, Set.of("a", "c"), limits)).containsOnly("c");
        assertThat(TaskPoller.omit(names, Set.of("a", "b"), limits)).containsOnly("a", "b");
        assertThat(names).isEmpty();
    }

    @Test
    void aFreeSlotEndsThePause() {
        emptyRound();

        pacer.resume(List.of("a"));

        assertThat(pacer.startRound(_ -> true)).containsExactly("b");
    }

    @Test
    void busyLocksCauseOneMoreRound() {
        pacer.retrySoon();
        advanceTo(1);
        pacer.retrySoon();

        advanceTo(10_000);

        assertThat(claimMillis).containsExactly(5L);
    }

    @Test
    void theNextStartOfARateIsTriedFourTimes() {
        pacer.expectStart(Duration.ofMillis(100));

        advanceTo(10_000);

        assertThat(claimMillis).containsExactly(100L, 120L, 140L, 160L);
    }

    @Test
    void manyClaimsOfAFastRateShareOneWakeUp() {
        for (int millis = 0; millis < 10; millis++) {
            advanceTo(millis);
            pacer.expectStart(Duration.ofMillis(1));
        }

        assertThat(timers).containsOnlyKeys(20 * MILLI);
    }
}
