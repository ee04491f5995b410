package org.hatask.internal.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class ClusterStateTest {

    private static Node node(String id) {
        URI uri = URI.create("http://" + id);
        return aNode(id, "i-" + id).at(uri).build();
    }

    @Test
    void aBlockingListenerDoesNotDelayTheChangeFuture() {
        ExecutorService notifier = Executors.newSingleThreadExecutor();
        CountDownLatch released = new CountDownLatch(1);
        try {
            ClusterState state = new ClusterState(node("n1"), notifier);
            state.addListener((before, after) -> {
                try {
                    released.await();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            });
            for (List<Node> members : List.of(List.of(node("n1")), List.of(node("n1"), node("n2")))) {
                ClusterView before = state.view();

                state.setMembers(members, OperatorCommands.NONE);

                assertThat(before.changed()).succeedsWithin(Duration.ofSeconds(60));
                assertThat(state.view().members()).isEqualTo(members);
            }
        } finally {
            released.countDown();
            notifier.shutdown();
        }
    }

    @Test
    void aMemberHasReadTheMasterOnlyOnceTheElectionHasReportedEvenIfThereIsNone() {
        ClusterState state = new ClusterState(node("n1"), Runnable::run);
        state.setMembers(List.of(node("n1")), OperatorCommands.NONE);
        assertThat(state.hasReadMaster()).isFalse();

        state.setMaster(null);
        assertThat(state.hasReadMaster()).isTrue();
    }
}
