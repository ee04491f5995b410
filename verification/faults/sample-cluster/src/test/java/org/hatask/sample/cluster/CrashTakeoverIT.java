package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.hatask.sample.cluster.MasterAttempts.Begun;
import org.hatask.sample.cluster.MasterMonitor.Observation;
import org.hatask.support.Polling;
import org.hatask.support.Proof;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A killed master is replaced long before its session ends; a paused one is not. */
@Timeout(1200)
class CrashTakeoverIT extends ProcessTest {

    private static final Duration SESSION = Duration.ofSeconds(8);

    /** No session ends this soon after a death, because a client sends at least three heartbeats per session timeout. */
    private static final Duration BOUND = Duration.ofSeconds(5);

    /** Use more rounds for a figure to publish: {@code -Dtakeover.rounds=20}. */
    private static final int ROUNDS = Integer.getInteger("takeover.rounds", 2);

    private final DeskClient operator = new DeskClient(Duration.ofSeconds(40));
    private final List<Kill> kills = new ArrayList<>();

    /**
     * @param epoch that of the killed master
     * @param booked when the first caller had the answer of the next one
     */
    private record Kill(long epoch, Instant at, Instant booked) {}

    @Test
    void aKilledMasterIsReplacedLongBeforeItsSessionEndsAndAPausedOneIsNot() {
        startCluster(SESSION);
        load.booking(6, Duration.ofMillis(25));
        for (int round = 0; round < ROUNDS; round++) {
            killTheMaster(awaitAgreement());
        }
        pauseTheMaster(awaitAgreement());
        stopLoadAndVerify();
        verify("external ZooKeeper");
    }

    @Proof
    @Test
    void soItIsWithAnEmbeddedQuorumWhoseLeaderLives() throws IOException {
        startClusterWithItsOwnQuorum(SESSION, "--management.endpoint.ha.access=unrestricted");
        load.booking(6, Duration.ofMillis(25));
        for (int round = 0; round < ROUNDS; round++) {
            killTheMaster(awaitAMasterThatDoesNotLeadTheQuorum());
        }
        stopLoadAndVerify();
        verify("embedded quorum, its leader lives");
    }

    private Observation awaitAMasterThatDoesNotLeadTheQuorum() throws IOException {
        Observation master = awaitAgreement();
        while (cluster.leadsQuorum(cluster.node(master.master()))) {
            NodeProcess both = cluster.node(master.master());
            assertThat(operator.command(both.uri(), "demote", both.id()).status())
                    .isEqualTo(200);
            master = awaitAgreementAfter(master.epoch());
        }
        return master;
    }

    private void killTheMaster(Observation old) {
        awaitBooking(old.epoch(), Instant.now());
        // Gives the candidates time to confirm their sessions for an immediate takeover.
        Polling.pause(Duration.ofSeconds(2));
        NodeProcess victim = cluster.node(old.master());
        Instant killed = Instant.now();
        victim.kill();
        Load.Call booked = awaitBooking(old.epoch() + 1, killed);
        kills.add(new Kill(old.epoch(), killed, booked.end()));
        Set<String> others = ids();
        others.remove(victim.id());
        assertThat(watch.awaitAgreement(others, old.epoch(), TIMEOUT)).isPresent();
        assertThat(String.join(" ", watch.history())).doesNotContain("lost its session");
        restart(victim);
    }

    private void pauseTheMaster(Observation old) {
        awaitBooking(old.epoch(), Instant.now());
        NodeProcess master = cluster.node(old.master());
        Instant paused = Instant.now();
        master.pause();
        Observation next = awaitMasterAfter(old.epoch());
        // Books only now: the paused node may be inside a transaction, and the database keeps its locks.
        master.resume();
        awaitBooking(next.epoch(), paused);
        awaitAgreementAfter(old.epoch());
        Duration gap = Duration.between(paused, next.began());
        report(
                "FIGURE kill -STOP of the master, session %d s: new master after %d ms",
                SESSION.toSeconds(), gap.toMillis());
        assertThat(gap).as("a paused process refuses no connection").isGreaterThan(SESSION.dividedBy(2));
    }

    private void verify(String where) {
        List<Begun> attempts = MasterAttempts.of(cluster);
        List<Long> begun = kills.stream()
                .map(kill ->
                        Duration.between(kill.at(), firstAfter(kill, attempts)).toMillis())
                .toList();
        List<Long> booked = kills.stream()
                .map(kill -> Duration.between(kill.at(), kill.booked()).toMillis())
                .toList();
        report(
                "FIGURE kill -9 of the master, session %d s, %s: the first task on the new one begun after %s, done after %s",
                SESSION.toSeconds(), where, summary(begun), summary(booked));
        assertThat(median(booked)).as("instead of the session").isLessThan(BOUND.toMillis());
    }

    private static Instant firstAfter(Kill kill, List<Begun> attempts) {
        return attempts.stream()
                .filter(attempt -> attempt.epoch() > kill.epoch())
                .map(Begun::at)
                .filter(at -> at.isAfter(kill.at()))
                .min(Instant::compareTo)
                .orElseThrow();
    }

    private static String summary(List<Long> millis) {
        List<Long> sorted = millis.stream().sorted().toList();
        return "%d ms (median; longest %d ms; all %s)".formatted(median(millis), sorted.get(sorted.size() - 1), millis);
    }

    private static long median(List<Long> millis) {
        return millis.stream().sorted().toList().get(millis.size() / 2);
    }
}
