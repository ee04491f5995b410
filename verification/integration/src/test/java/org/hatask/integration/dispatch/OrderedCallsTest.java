package org.hatask.integration.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.HaTaskRejectedException;
import org.hatask.HaTaskTimeoutException;
import org.hatask.Limit;
import org.hatask.Role;
import org.hatask.TaskKey;
import org.hatask.integration.EngineAlone;
import org.hatask.internal.node.Engine;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Component;

/** Calls ordered {@code MASTER} tasks directly, in one cluster with default settings. */
@HaClusterTest(
        nodes = 2,
        classes = {EngineAlone.Application.class, OrderedCallsTest.Ledger.class},
        properties = "ha.groups.cards.partitions=4")
@Timeout(120)
class OrderedCallsTest {

    private static final Duration SOON = Duration.ofSeconds(30);
    private static final List<Integer> STARTED = new CopyOnWriteArrayList<>();

    private static volatile CompletableFuture<Void> proceed;
    private static HaTestCluster cluster;

    @Component("ledger")
    static class Ledger {

        @Autowired
        private BeanFactory beans;

        /** Returns an unfinished future for a negative number. */
        @HaTask(role = Role.MASTER, limit = @Limit(name = "account", ordered = true))
        public CompletableFuture<Void> book(@TaskKey String account, int number) {
            return recordStart(account, number);
        }

        private CompletableFuture<Void> recordStart(String account, int number) {
            STARTED.add(number);
            return number < 0 ? proceed.copy() : CompletableFuture.completedFuture(null);
        }

        @HaTask(role = Role.MASTER, group = "cards", limit = @Limit(ordered = true))
        public CompletableFuture<Void> charge(@TaskKey String card, int number) {
            return recordStart(card, number);
        }

        @HaTask(role = Role.MASTER, limit = @Limit(name = "account", ordered = true), timeout = "2s")
        public void ignoreInterrupt(@TaskKey String account) {
            STARTED.add(0);
            proceed.join();
        }

        @HaTask(role = Role.MASTER, limit = @Limit(name = "account", ordered = true))
        public void transfer(@TaskKey String from, String to) {
            beans.getBean(Ledger.class).bookFromWorker(to);
        }

        @HaTask(role = Role.WORKER)
        public void bookFromWorker(String account) {
            beans.getBean(Ledger.class).book(account, 1).join();
        }
    }

    @BeforeEach
    void start(HaTestCluster started) {
        cluster = started;
        STARTED.clear();
        proceed = new CompletableFuture<>();
    }

    @AfterEach
    void release() {
        proceed.complete(null);
    }

    private static Ledger master() {
        return cluster.master().bean(Ledger.class);
    }

    private static Ledger worker() {
        return cluster.workers().get(0).bean(Ledger.class);
    }

    @Test
    void theCallsOfOneThreadKeepTheirOrderAcrossAHandOverAndDelayNoOtherKey() {
        Ledger caller = worker();
        List<Integer> numbers = IntStream.range(-1, 200).boxed().toList();
        CompletableFuture<?>[] calls =
                numbers.stream().map(number -> caller.book("a", number)).toArray(CompletableFuture[]::new);
        await().until(() -> STARTED.contains(-1));
        caller.book("b", 1000).join();
        assertThat(STARTED).containsExactly(-1, 1000);
        STARTED.remove(1);

        String successor = cluster.workers().get(0).id();
        CompletableFuture<Void> handOver = CompletableFuture.runAsync(() -> cluster.promote(successor));
        await().until(cluster.master().bean(Engine.class).executor().drains()::isActive);
        proceed.complete(null);

        assertThat(CompletableFuture.allOf(calls)).succeedsWithin(SOON);
        assertThat(handOver).succeedsWithin(SOON);
        assertThat(STARTED).isEqualTo(numbers);
        assertThat(cluster.runsOf("ledger.book"))
                .last()
                .extracting(HaTestCluster.Run::node)
                .isEqualTo(successor);
    }

    @Test
    void theMasterOfAPartitionOrdersTheCallsOfDifferentNodes() {
        await("n1 has taken over its half of the partitions")
                .until(() -> Stream.of("n1", "n2")
                        .map(node -> cluster.node(node).bean(HaCluster.class).partitions("cards"))
                        .allMatch(partitions -> partitions.size() == 4
                                && partitions.stream()
                                                .filter(partition -> "n1".equals(partition.master()))
                                                .count()
                                        == 2));
        master().charge("c", -1);
        await().atMost(SOON).until(() -> STARTED.contains(-1));

        CompletableFuture<Void> second = worker().charge("c", 2);

        await().until(() -> cluster.node("n1").bean(Engine.class).executor().inFlight()
                        + cluster.node("n2").bean(Engine.class).executor().inFlight()
                == 2);
        assertThat(STARTED).containsExactly(-1);
        proceed.complete(null);
        assertThat(second).succeedsWithin(SOON);
    }

    @Test
    void aMethodThatIgnoresItsInterruptKeepsTheKeyBusyForAllTasksOfTheLimit() {
        // Opens the link, so that the timeout does not include the connection.
        worker().book("other", 1).join();
        STARTED.clear();

        assertThatExceptionOfType(HaTaskTimeoutException.class).isThrownBy(() -> worker().ignoreInterrupt("d"));
        CompletableFuture<Void> later = master().book("d", 1);

        assertThatExceptionOfType(HaTaskRejectedException.class)
                .isThrownBy(() -> worker().ignoreInterrupt("d"))
                .withMessageContaining("with the same key had not finished");
        assertThat(STARTED).containsExactly(0);
        proceed.complete(null);
        assertThat(later).succeedsWithin(SOON);
    }

    @Test
    void aNestedCallWithTheSameKeyIsRejectedEvenFromAnotherNode() {
        master().transfer("e", "f");

        assertThatExceptionOfType(RuntimeException.class)
                .isThrownBy(() -> master().transfer("e", "e"))
                .withMessageContaining("an enclosing call has the same key");
        assertThat(STARTED).containsExactly(1);
    }
}
