package org.hatask.internal.balance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.hatask.Balance;
import org.hatask.HaTask;
import org.hatask.TaskKey;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;

class QueueAvoidingChooserTest {

    @SuppressWarnings("unused")
    static class Desk {
        @HaTask
        public void plain() {}

        @HaTask(balance = Balance.CONSISTENT_HASH)
        public void byKey(@TaskKey String key) {}
    }

    private final Node n1 = aNode("n1", "i1").build();
    private final Node n2 = aNode("n2", "i2").build();
    private final NodeLoads loads = new NodeLoads(() -> n1, () -> 2, Duration.ofSeconds(1), () -> 0);
    private final NodeChooser first = (_, _, nodes) -> Optional.of(nodes.getFirst());

    private Node choose(String method, List<Node> withQueue) {
        return new QueueAvoidingChooser(first, (_, node) -> withQueue.contains(node), loads)
                .choose(Tasks.of(Desk.class, method), "key", List.of(n1, n2))
                .orElseThrow();
    }

    @Test
    void withoutAQueueOnlyTheStrategyChooses() {
        assertThat(choose("plain", List.of())).isEqualTo(n1);
    }

    @Test
    void aNodeWithAQueueIsAvoidedUntilTheOtherNodeIsAsBusy() {
        for (int i = 0; i < 2; i++) {
            assertThat(choose("plain", List.of(n1))).isEqualTo(n2);
            var _ = loads.track(n2, new CompletableFuture<>());
        }

        assertThat(choose("plain", List.of(n1))).isEqualTo(n1);
    }

    @Test
    void aKeyStaysOnItsNode() {
        assertThat(choose("byKey", List.of(n1))).isEqualTo(n1);
    }
}
