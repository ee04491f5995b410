package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.hatask.sample.cluster.MasterMonitor.Observation;
import org.hatask.support.Polling;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.support.net.TcpProxy;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** With database coordination, a cluster of two nodes survives the loss of either node. */
@Timeout(600)
@NeedsDatabase(DatabaseKind.POSTGRESQL)
@Proof
class DatabaseCoordinationIT extends ProcessTest {

    private static final Duration SESSION = Duration.ofSeconds(3);

    @ParameterizedTest
    @ValueSource(ints = 2)
    void everyMasterMayBeKilledPausedOrCutOffFromTheDatabase(int size) throws Exception {
        DatabaseServer server = open(DatabaseServer.postgreSql());
        Database database = new Database(server.url(), server.user(), "");
        int port = server.port();
        List<TcpProxy> cables = new ArrayList<>();
        List<Database> ways = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            TcpProxy cable = open(new TcpProxy(port));
            cables.add(cable);
            ways.add(new Database(
                    server.url().replace(":" + port, ":" + cable.port()) + "?socketTimeout=5", server.user(), ""));
        }
        startClusterOnDatabase(SESSION, database, ways);
        load.pricing(2, Duration.ofMillis(50)).booking(4, Duration.ofMillis(30));

        for (int round = 0; round < size; round++) {
            kill(awaitAgreement());
            pause(awaitAgreement());
        }
        awaitAgreement();
        awaitBooking(0, Instant.now());
        stopLoadAndVerify();

        Observation master = awaitAgreement();
        TcpProxy cable = cables.get(cluster.nodes().indexOf(cluster.node(master.master())));
        Instant cut = Instant.now();
        cable.freeze();
        Observation next = awaitMasterAfter(master.epoch());
        report(
                "FIGURE %d nodes, master cut off from the database, session %d s: new master seen after %s",
                size, SESSION.toSeconds(), millis(cut, next.began()));
        assertThat(next.master()).isNotEqualTo(master.master());
        cable.resume();
        cable.cut();
        awaitAgreementAfter(master.epoch());
        assertThat(watch.masters().values()).allMatch(masters -> masters.size() == 1);
    }

    private void kill(Observation old) {
        awaitBooking(old.epoch(), Instant.now());
        NodeProcess victim = cluster.node(old.master());
        Instant killed = Instant.now();
        victim.kill();
        Observation next = awaitMasterAfter(old.epoch());
        Load.Call booked = awaitBooking(next.epoch(), killed);
        report(
                "FIGURE %d nodes, kill -9 of the master, session %d s: new master seen after %s, first booking after %s",
                cluster.nodes().size(),
                SESSION.toSeconds(),
                millis(killed, next.began()),
                millis(killed, booked.end()));
        assertThat(next.master()).isNotEqualTo(old.master());
        restart(victim);
    }

    private void pause(Observation old) {
        awaitBooking(old.epoch(), Instant.now());
        NodeProcess master = cluster.node(old.master());
        Instant paused = Instant.now();
        master.pause();
        Observation next = awaitMasterAfter(old.epoch());
        Polling.pause(SESSION);
        Instant resumed = Instant.now();
        master.resume();
        awaitBooking(next.epoch(), resumed);
        report(
                "FIGURE %d nodes, kill -STOP of the master, session %d s: new master seen after %s",
                cluster.nodes().size(), SESSION.toSeconds(), millis(paused, next.began()));
    }
}
