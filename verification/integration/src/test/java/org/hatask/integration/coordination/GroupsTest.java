package org.hatask.integration.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.hatask.HaCluster;
import org.hatask.HaPartition;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.integration.EngineAlone;
import org.hatask.internal.actuator.status.BlockingMasterTask;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.NodeMarks;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.node.Engine;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Tests the masters of groups and of partitions, which exist in addition to the cluster's master. */
@HaClusterTest(classes = GroupsTest.Application.class, properties = "ha.groups.accounts.partitions=12")
@Timeout(120)
@Extended
class GroupsTest {

    private static final Duration SOON = Duration.ofSeconds(30);

    private static final CompletableFuture<Void> AUDITED = new CompletableFuture<>();

    static class Ledger {

        private final HaCluster cluster;

        Ledger(HaCluster cluster) {
            this.cluster = cluster;
        }

        @HaTask(role = Role.MASTER, group = "accounts")
        public String book(@TaskKey String account) {
            TaskContext.current().checkMaster();
            assertThat(cluster.isMaster("accounts", account)).isTrue();
            return cluster.self().id();
        }

        @HaTask(role = Role.MASTER, group = "accounts")
        public CompletableFuture<String> audit(@TaskKey String account) {
            return AUDITED.thenApply(done -> cluster.self().id());
        }

        @HaTask(role = Role.MASTER, group = "imports")
        public String load() {
            return cluster.self().id() + " " + TaskContext.current().partition();
        }

        @HaTask(name = "write", role = Role.MASTER, group = "exports")
        public String write() {
            return cluster.self().id();
        }

        @HaTask(role = Role.MASTER)
        public String close() {
            return cluster.self().id();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    static class Application {

        @Bean
        Ledger ledger(HaCluster cluster) {
            return new Ledger(cluster);
        }
    }

    /** Returns the node that books for each of 60 accounts, when called from the given node. */
    private static Map<String, String> masters(HaTestNode caller) {
        Ledger ledger = caller.bean(Ledger.class);
        return IntStream.range(0, 60)
                .mapToObj(number -> "ACC-" + number)
                .collect(Collectors.toMap(account -> account, ledger::book, (a, b) -> a, TreeMap::new));
    }

    /** Waits until all nodes see the partitions evenly distributed, so that no partition moves any more. */
    private static void awaitSpread(HaTestCluster cluster) {
        Map<String, Long> shares = Map.of("n1", 4L, "n2", 4L, "n3", 4L);
        await().until(() -> shares.keySet().stream()
                .allMatch(id -> cluster.node(id).bean(HaCluster.class).partitions("accounts").stream()
                        .collect(Collectors.groupingBy(HaPartition::master, Collectors.counting()))
                        .equals(shares)));
    }

    @Test
    void eachKeyHasOneMasterForAllCallersAndKeysAreSpreadOverAllNodes(HaTestCluster cluster) {
        awaitSpread(cluster);

        Map<String, String> masters = masters(cluster.node("n1"));

        assertThat(masters(cluster.node("n2"))).isEqualTo(masters);
        masters.forEach((account, master) -> assertThat(
                        cluster.node("n3").bean(HaCluster.class).master("accounts", account))
                .hasValueSatisfying(node -> assertThat(node.id()).isEqualTo(master)));
    }

    @Test
    void eachGroupHasAMasterOfItsOwn(HaTestCluster cluster) {
        Ledger ledger = cluster.node("n1").bean(Ledger.class);

        await().untilAsserted(() -> assertThat(
                        List.of(ledger.load().replace(" imports/0", ""), ledger.write(), ledger.close()))
                .doesNotHaveDuplicates());
    }

    @Test
    void theFailuresOfAFormerMasterAreNotReportedEvenIfItLeadsAnotherGroup(HaTestCluster cluster) {
        awaitSpread(cluster);
        HaTestNode node = cluster.node("n1");
        node.bean(Ledger.class).write();
        ClusterView view = node.bean(ClusterParts.class).state().view();
        var problems = Map.of("write", "hangs");
        NodeMarks failing = new NodeMarks(false, null, Map.of(), null, false, problems, List.of());
        ClusterView allHaveFailed = new ClusterView(
                view.self(),
                view.members().stream().map(member -> member.withMarks(failing)).toList(),
                null,
                null,
                null,
                view.lastEpoch(),
                view.commands(),
                view.assignment(),
                view.changed());

        assertThat(BlockingMasterTask.findAll(
                        allHaveFailed, node.bean(Engine.class).tasks()))
                .map(BlockingMasterTask::node)
                .containsExactly(view.assignment()
                        .state(view.partition("exports", null))
                        .master()
                        .nodeId());
    }

    @Test
    void survivingNodesKeepTheirKeysWhenANodeDies(HaTestCluster cluster) {
        awaitSpread(cluster);
        Map<String, String> before = masters(cluster.node("n1"));

        cluster.kill("n2");

        Map<String, String> after = masters(cluster.node("n1"));
        assertThat(after.values()).doesNotContain("n2");
        assertThat(cluster.node("n1").bean(HaCluster.class).partitions("accounts"))
                .hasSize(12)
                .noneMatch(partition -> partition.master().equals("n2"))
                .anyMatch(partition -> partition.cause().equals("n2 is gone"));
        before.forEach((account, master) -> {
            if (!master.equals("n2")) {
                assertThat(after).containsEntry(account, master);
            }
        });
    }

    @Test
    void aNodeThatJoinsInterruptsNoLongTaskAndGetsItsShareAfterIt(HaTestCluster cluster) {
        cluster.restart("n1", "spring.lifecycle.timeout-per-shutdown-phase=200ms", "ha.election.wait=3s");
        cluster.stop("n2");
        cluster.stop("n3");
        ClusterState state = cluster.node("n1").bean(ClusterParts.class).state();
        await().ignoreExceptions().until(() -> masters(cluster.node("n1")).containsValue("n1"));
        List<CompletableFuture<String>> audits = masters(cluster.node("n1")).keySet().stream()
                .map(cluster.node("n1").bean(Ledger.class)::audit)
                .toList();

        cluster.restart("n2");
        await().until(() -> state.view().assignment().leaders().size() == 2);

        await().during(Duration.ofSeconds(2))
                .until(() -> !masters(cluster.node("n2")).containsValue("n2"));
        AUDITED.complete(null);
        assertThat(audits)
                .allSatisfy(audit -> assertThat(audit).succeedsWithin(SOON).isEqualTo("n1"));
        await().until(() -> masters(cluster.node("n2")).containsValue("n2"));
    }

    @Test
    void aGracefulRestartFailsNoCall(HaTestCluster cluster) {
        awaitSpread(cluster);
        Set<String> masters = ConcurrentHashMap.newKeySet();
        Ledger ledger = cluster.node("n1").bean(Ledger.class);
        CompletableFuture<Void> restarted = CompletableFuture.runAsync(() -> cluster.restart("n2"));

        for (int i = 0; i < 60 || !restarted.isDone(); i++) {
            masters.add(ledger.book("ACC-" + i % 60));
        }

        assertThat(restarted).succeedsWithin(SOON);
        assertThat(masters).contains("n1", "n3");
    }
}
