package org.hatask.internal.actuator.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import java.time.Instant;
import java.util.List;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.link.LinkInfo;
import org.hatask.internal.link.LinkTransport;
import org.hatask.internal.link.protocol.NodeReport;
import org.junit.jupiter.api.Test;

class MemberReporterTest {

    @Test
    void theNewestHeartbeatCountsAlthoughTheOtherLinkWasUsedLater() {
        ClusterState cluster = new ClusterState(aNode("n1", "a").build(), Runnable::run);
        cluster.setMembers(List.of(cluster.view().self(), aNode("n2", "b").build()), OperatorCommands.NONE);
        cluster.setMaster(new Master("n2", "b", 7, Instant.EPOCH, "first master"));
        LinkTransport transport = mock(LinkTransport.class);
        when(transport.links()).thenReturn(List.of(link(7, 1_000, 2_001), link(0, 2_000, 2_000)));

        assertThat(new MemberReporter(null, transport, null).masterReportsExpiredLease(cluster.view()))
                .isTrue();
    }

    private static LinkInfo link(long epoch, long reportedAt, long lastSeen) {
        NodeReport report = new NodeReport(reportedAt, 0, 0, 0, 0, List.of(), List.of(), List.of(), epoch, List.of());
        return new LinkInfo("n2", "b", true, Instant.EPOCH, 0, 0, Instant.ofEpochMilli(lastSeen), report);
    }
}
