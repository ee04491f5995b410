package org.hatask.internal.link;

import org.hatask.internal.link.protocol.ClusterKeys;
import org.hatask.support.Extended;

/** Runs the same attacks against Netty, which reads and limits input differently. */
@Extended
class HostilePeerOnNettyTest extends HostilePeerTest {

    @Override
    TestNode start(LinkSettings settings) {
        return start(settings, TestNode.KEY);
    }

    @Override
    TestNode startWithKey(byte[] key) {
        return start(TestNode.LONG_TIMEOUTS, key);
    }

    private static TestNode start(LinkSettings settings, byte[] key) {
        return TestNode.start(
                "a", "test", ClusterKeys.of(key), settings, new TestTasks(), transport -> new TestNetty(transport));
    }
}
