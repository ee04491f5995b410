package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.hatask.sample.cluster.MasterMonitor.Observation;
import org.hatask.support.Proof;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
@Proof
class RollingRestartIT extends ProcessTest {

    @Test
    void noCallFailsAndEveryStoppedMasterIsOneChangeOfMaster() {
        startCluster(Duration.ofSeconds(6));
        Observation begin = awaitAgreement();
        load.pricing(5, Duration.ofMillis(30)).booking(3, Duration.ofMillis(30));
        awaitBooking(begin.epoch(), Instant.now());
        long expected = begin.epoch();
        for (String id : ids()) {
            boolean wasMaster = awaitAgreement().master().equals(id);
            NodeProcess node = cluster.node(id);
            Instant asked = Instant.now();
            node.terminate();
            assertThat(node.process().waitFor(Duration.ofSeconds(30)))
                    .as(id + " ended by itself")
                    .isTrue();
            Instant ended = Instant.now();
            if (wasMaster) {
                expected++;
                awaitMasterAfter(expected - 1);
            }
            restart(node);
            awaitBooking(expected, Instant.now());
            report(
                    "%s %sended within %s and was back %s later",
                    id, wasMaster ? "was master, " : "", millis(asked, ended), millis(ended, Instant.now()));
        }
        Observation end = awaitAgreement();
        awaitValuations(100);
        stopLoadAndVerify();

        report("FIGURE rolling restart: epochs %d to %d, no call failed", begin.epoch(), end.epoch());
        assertThat(end.epoch()).as("changes of master").isEqualTo(expected);
    }
}
