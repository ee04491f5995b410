package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.hatask.sample.cluster.MasterAttempts.Begun;
import org.hatask.sample.cluster.MasterMonitor.Observation;
import org.hatask.support.Polling;
import org.hatask.support.Proof;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

@Timeout(300)
@Proof
@Isolated("a master that is held up just before its pause looks like one that works after it")
class MasterPauseIT extends ProcessTest {

    private static final Duration SESSION = Duration.ofSeconds(2);
    private static final int ROUNDS = 5;

    private record Pause(long epoch, String master, Instant paused, Instant resumed) {}

    @Test
    void masterThatWakesAfterItsSessionRunsNothingOfItsOldEpochFiveTimesInARow() {
        // A short call timeout keeps callers active when the paused node resumes. The settlement runs continuously.
        startCluster(SESSION, Duration.ofSeconds(3), "--desk.settle-every=100ms");
        load.pricing(2, Duration.ofMillis(100)).booking(9, Duration.ofMillis(200));
        List<Pause> pauses = new ArrayList<>();

        for (int round = 1; round <= ROUNDS; round++) {
            Observation master = awaitAgreement();
            awaitBooking(master.epoch(), Instant.now());
            pauses.add(pause(master, round));
        }
        awaitAgreement();
        awaitBooking(0, Instant.now());
        stopLoadAndVerify();

        List<Begun> begun = MasterAttempts.of(cluster);
        assertThat(begun).as("attempts in the logs").hasSizeGreaterThan(ROUNDS * 5);
        for (Pause pause : pauses) {
            assertThat(tooLate(begun, pause))
                    .as("attempts of epoch " + pause.epoch() + " after its master " + pause.master() + " woke at "
                            + pause.resumed() + " or after a newer epoch began")
                    .isEmpty();
        }
        report(
                "FIGURE %d pauses of %s: no attempt of an old epoch among %d",
                ROUNDS, SESSION.multipliedBy(2), begun.size());
    }

    private Pause pause(Observation master, int round) {
        NodeProcess process = cluster.node(master.master());
        process.pause();
        Instant paused = Instant.now();
        Polling.pause(SESSION.multipliedBy(2));
        Observation next = awaitMasterAfter(master.epoch());
        Instant resumed = Instant.now();
        process.resume();
        report(
                "round %d: %s paused in epoch %d, %s seen as master after %s",
                round, master.master(), master.epoch(), next.master(), millis(paused, next.at()));
        awaitBooking(next.epoch(), resumed);
        return new Pause(master.epoch(), master.master(), paused, resumed);
    }

    /**
     * Checks the attempts of the paused epoch that started after the pause. An attempt that was admitted just before the pause
     * can log its start afterwards, but only for a request that was sent before the pause.
     */
    private List<Begun> tooLate(List<Begun> begun, Pause pause) {
        Instant newer = begun.stream()
                .filter(attempt -> attempt.epoch() > pause.epoch())
                .map(Begun::at)
                .min(Instant::compareTo)
                .orElseThrow();
        Instant limit = newer.isBefore(pause.resumed()) ? newer : pause.resumed();
        return begun.stream()
                .filter(attempt -> attempt.epoch() == pause.epoch())
                .filter(attempt -> attempt.at().isAfter(limit))
                .filter(attempt -> !wasSentBefore(attempt, pause))
                .toList();
    }

    private boolean wasSentBefore(Begun attempt, Pause pause) {
        Instant sent = load.sent().get(attempt.reference());
        boolean before = sent != null && sent.isBefore(pause.paused());
        if (before) {
            report("admitted before the pause and held up by it: %s", attempt);
        }
        return before;
    }
}
