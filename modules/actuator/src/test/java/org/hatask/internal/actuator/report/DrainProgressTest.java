package org.hatask.internal.actuator.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Instant;
import java.util.List;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.OperatorCommands;
import org.junit.jupiter.api.Test;

class DrainProgressTest {

    private static final Instant NOON = Instant.parse("2026-11-29T12:00:00Z");

    private final Node drained = aNode("n2", "b").build();
    private final ClusterState cluster = new ClusterState(aNode("n1", "a").build(), Runnable::run);
    private final DrainProgress safe = new DrainProgress(NOON.toEpochMilli(), true, HaReport.RemainingWork.NONE);

    private void drainAt(Instant time) {
        var command = new OperatorCommands.DrainCommand(time, "olga", null);
        cluster.setMembers(List.of(drained), OperatorCommands.NONE.withDrained("n2", command));
    }

    @Test
    void aCachedReportDoesNotOutlastItsDrain() {
        drainAt(NOON);
        assertThat(safe.agreesWith(cluster.view(), drained)).isTrue();

        cluster.setMembers(List.of(drained), OperatorCommands.NONE);
        assertThat(safe.agreesWith(cluster.view(), drained)).isFalse();

        drainAt(NOON.plusSeconds(1));
        assertThat(safe.agreesWith(cluster.view(), drained)).isFalse();
    }

    @Test
    void aNodeIsNotSafeWhileTheViewNamesItAsMaster() {
        drainAt(NOON);
        cluster.setMaster(new Master("n2", "b", 1, NOON, "first master"));

        assertThat(safe.agreesWith(cluster.view(), drained)).isFalse();
    }
}
