package org.hatask.integration.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.Balance;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.TaskKey;
import org.hatask.integration.EngineAlone;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.node.Engine;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the calls of n2 while n1 reads no message. The heartbeats are rare, so that no link times out during a test. */
@HaClusterTest(nodes = 2, classes = LateNodeTest.Desk.class, properties = "ha.link.heartbeat-interval=1m")
@EngineAlone
class LateNodeTest {

    static class Desk {
        private final HaCluster cluster;

        Desk(HaCluster cluster) {
            this.cluster = cluster;
        }

        @HaTask(role = Role.ANY)
        public CompletableFuture<String> anywhere() {
            return here();
        }

        @HaTask(role = Role.WORKER)
        public CompletableFuture<String> onWorker() {
            return here();
        }

        @HaTask(role = Role.ANY, balance = Balance.CONSISTENT_HASH)
        public CompletableFuture<String> byKey(@TaskKey int key) {
            return here();
        }

        private CompletableFuture<String> here() {
            return CompletableFuture.completedFuture(cluster.self().id());
        }
    }

    private final CompletableFuture<Void> endOfSilence = new CompletableFuture<>();
    private final List<CompletableFuture<String>> callsOfTheWorker = new ArrayList<>();
    private Desk desk;
    private List<String> usualNodesOfKeys;

    @BeforeEach
    void silenceTheWorker(HaTestCluster cluster) {
        desk = cluster.node("n2").bean(Desk.class);
        await().until(() -> desk.anywhere().join().equals("n1"));
        usualNodesOfKeys = join(callEachKey());
        Engine caller = cluster.node("n2").bean(Engine.class);
        Engine worker = cluster.node("n1").bean(Engine.class);
        Node silent = worker.cluster().state().view().self();

        worker.memoryPort().reader().execute(endOfSilence::join);
        await().until(() -> {
            callsOfTheWorker.add(desk.onWorker());
            return caller.transport().isLate(silent);
        });
    }

    @AfterEach
    void endTheSilence() {
        endOfSilence.complete(null);
    }

    @Test
    void newCallsAvoidALateNodeUntilItResponds() {
        List<CompletableFuture<String>> calls =
                Stream.generate(desk::anywhere).limit(4).toList();

        await().until(() -> calls.stream().allMatch(CompletableFuture::isDone));
        assertThat(join(calls)).containsOnly("n2");

        endTheSilence();
        await().until(() -> desk.anywhere().join().equals("n1"));
    }

    @Test
    void aLateNodeKeepsItsKeysAndTheCallsThatNoOtherNodeCanRun() {
        List<CompletableFuture<String>> callsWithKeys = callEachKey();
        callsOfTheWorker.add(desk.onWorker());

        endTheSilence();

        assertThat(join(callsWithKeys)).contains("n1").isEqualTo(usualNodesOfKeys);
        assertThat(join(callsOfTheWorker)).containsOnly("n1");
    }

    private List<CompletableFuture<String>> callEachKey() {
        return IntStream.range(0, 10).mapToObj(desk::byKey).toList();
    }

    private static List<String> join(List<CompletableFuture<String>> calls) {
        return calls.stream().map(CompletableFuture::join).toList();
    }
}
