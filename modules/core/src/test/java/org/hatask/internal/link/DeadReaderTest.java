package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.internal.ThreadExecutorMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.link.protocol.Signal;
import org.junit.jupiter.api.Test;

class DeadReaderTest {

    @Test
    void aNodeAcceptsAndOpensLinksAfterItsLoopsHaveEnded() throws Exception {
        try (TestNode node = TestNode.start("a");
                TestNode peer = TestNode.start("b")) {
            // More rounds than a node has loops.
            for (int i = 0; i < 5; i++) {
                CompletableFuture<EventExecutor> loop = new CompletableFuture<>();
                node.transport.setSignalListener(signal -> loop.complete(ThreadExecutorMap.currentExecutor()));
                peer.transport.signal(node.node(), new Signal(Signal.Kind.TASKS_DUE, "mail", 1));

                loop.get(30, TimeUnit.SECONDS)
                        .shutdownGracefully(0, 0, TimeUnit.SECONDS)
                        .await();
                await().until(() -> peer.transport.links().isEmpty());
            }

            assertThat(TestTasks.get(node.call(peer, "x"))).isEqualTo(new Outcome.Succeeded("x"));
        }
    }
}
