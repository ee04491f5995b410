package org.hatask.internal.coordination.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.coordination.ElectionNode;
import org.hatask.internal.coordination.MasterElectionConformanceTest;
import org.hatask.internal.coordination.store.StoreResponse;
import org.hatask.internal.coordination.store.StoreWrite;

class MemoryElectionTest extends MasterElectionConformanceTest<ElectionNode> {

    private final MemoryNodes nodes = new MemoryNodes();

    @Override
    protected ElectionNode.ElectionFactory strategy() {
        return ElectionNode.OLDEST;
    }

    @Override
    protected ElectionNode newNode(Node node, Duration session, ElectionNode.ElectionFactory strategy) {
        return nodes.add(node, strategy, false);
    }

    @Override
    protected Duration session() {
        return Duration.ofSeconds(1);
    }

    @Override
    protected String lossWithoutStore() {
        return "lost its session|the lease expired"; // In memory, both end at the same moment.
    }

    @Override
    protected void stopStore() {
        nodes.disconnectAll();
    }

    @Override
    protected void restartStore() {
        nodes.reconnectAll();
    }

    @Override
    protected void emptyStore() {
        nodes.empty();
    }

    @Override
    protected void closeStore() {
        nodes.close();
    }

    @Override
    protected void endSession(ElectionNode node) {
        nodes.endSession(node);
    }

    @Override
    protected void depose(ElectionNode master, ElectionNode other) {
        assertThat(other.write(StoreWrite.delete(paths.master(), StoreWrite.ANY_VERSION)))
                .isIn(StoreResponse.ResultCode.DONE, StoreResponse.ResultCode.MISSING);
    }
}
