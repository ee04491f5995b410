package org.hatask.benchmarks.overload;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.curator.test.TestingServer;
import org.hatask.benchmarks.Benchmarks;
import org.hatask.support.Proof;
import org.hatask.support.TestZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Plays a row of the benchmark with default settings. Its calls wait for a pool, so other tests on the same cores matter little. */
@Proof
@EnabledOnOs(OS.LINUX)
class KillUnderLoadTest {

    @Test
    void theSurvivorOfTwoBusyNodesKeepsFinishingCalls() throws Exception {
        List<String> javaOptions = List.of("-XX:ActiveProcessorCount=1");
        try (TestingServer zooKeeper = TestZooKeeper.start(Benchmarks.ZOOKEEPER_TICK_MILLIS);
                Cluster cluster = Cluster.start(
                        new Cluster.Settings(zooKeeper.getConnectString(), List.of(), javaOptions, List.of()),
                        Cluster.Peer.VICTIM,
                        Load.KILL_POOL)) {

            Score score = cluster.play(
                    Load.KILL_POOL, /* plain= */ false, /* peakSeconds= */ 20, /* seed= */ 1, /* costNanos= */ 0);

            // A node that starts every call finishes some only in the first seconds, until its backlog exceeds the
            // timeout.
            assertThat(score.share()).as("%s", score).isGreaterThan(0.5);
        }
    }
}
