package org.hatask.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.OperatorCommands;
import org.junit.jupiter.api.Test;

class LabelledNodeWatchTest {

    private final Node plain = aNode("plain", "a").build();
    private final Node gpu = aNode("gpu", "b").build().withLabels(Set.of("gpu"));
    private final AtomicLong now = new AtomicLong();
    private final LabelledNodeWatch watch = new LabelledNodeWatch(Duration.ofNanos(10), now::get);

    private ClusterView view(Node... members) {
        return new ClusterView(
                plain,
                List.of(members),
                null,
                null,
                null,
                0,
                OperatorCommands.NONE,
                Assignment.NONE,
                new CompletableFuture<>());
    }

    @Test
    void aNodeIsExpectedOnlyAfterTheStartAndAfterTheLossOfALabelledMember() {
        assertThat(watch.expectsNode(view(plain))).isTrue();
        now.set(10);
        watch.update(view(plain, gpu));
        assertThat(watch.expectsNode(view(gpu)))
                .as("a member without labels has left")
                .isFalse();

        assertThat(watch.expectsNode(view(plain)))
                .as("before the listener has run")
                .isTrue();
        watch.update(view(plain));
        now.set(49);
        assertThat(watch.expectsNode(view(plain))).isTrue();
        now.set(50);
        assertThat(watch.expectsNode(view(plain))).isFalse();
    }
}
