package org.hatask.integration.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.hatask.integration.link.LinklessApplication.status;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.hatask.HaCluster;
import org.hatask.HaNode;
import org.hatask.HaTasks;
import org.hatask.NoMasterException;
import org.hatask.NoNodeAvailableException;
import org.hatask.integration.Operator;
import org.hatask.integration.TestNodes;
import org.hatask.integration.link.LinklessApplication.Desk;
import org.hatask.internal.actuator.endpoint.HaHealth;
import org.hatask.internal.cluster.OperatorAction.CommandKind;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.node.Engine;
import org.hatask.support.Extended;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.jdbc.core.JdbcTemplate;

/** Tests two web applications that share a database and have {@code ha.link.enabled=false}. */
@Timeout(120)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Extended
class WithoutLinksTest {

    private static final List<String> IDS = List.of("n1", "n2");

    private static TestNodes nodes;

    @BeforeAll
    static void start() throws Exception {
        nodes = new TestNodes(
                LinklessApplication.class,
                "spring.autoconfigure.exclude=",
                "spring.datasource.url=jdbc:h2:mem:without-links;DB_CLOSE_DELAY=-1",
                "spring.datasource.username=sa",
                "ha.coordination.type=jdbc",
                "ha.groups.accounts.partitions=4",
                // A call that waited for another node would exceed the timeout of the test.
                "ha.election.wait=10m",
                "ha.dispatch.timeout=10m",
                "ha.link.enabled=false");
        nodes.startAll("n1").startAll("n2");
        await().until(() -> IDS.stream().allMatch(id -> owners(id).size() == 2));
    }

    @AfterAll
    static void stop() throws Exception {
        nodes.close();
    }

    private static Desk desk(String id) {
        return nodes.bean(id, Desk.class);
    }

    private static Set<String> owners(String seenBy) {
        HaCluster cluster = nodes.bean(seenBy, HaCluster.class);
        return IntStream.range(0, 20)
                .mapToObj(key -> cluster.master("accounts", key))
                .flatMap(master -> master.map(HaNode::id).stream())
                .collect(Collectors.toSet());
    }

    @Test
    @Order(1)
    void directCallsRunLocallyOrFailWithoutWaiting() {
        assertThat(List.of(desk("n1").any(), desk("n1").any(), desk("n1").master()))
                .containsOnly("n1");
        assertThat(List.of(desk("n2").any(), desk("n2").any(), desk("n2").worker()))
                .containsOnly("n2");

        assertThatThrownBy(desk("n2")::master)
                .isInstanceOf(NoMasterException.class)
                .hasMessageContainingAll(
                        "n2 cannot execute", "is not that master", "ha.link.enabled=true", "delivery = DURABLE");
        assertThatThrownBy(desk("n1")::worker)
                .isInstanceOf(NoNodeAvailableException.class)
                .hasMessageContainingAll("n1 cannot execute", "requires a worker", "ha.link.enabled=true");
    }

    @Test
    @Order(1)
    void durableTasksOfEveryRoleReturnTheirResultsToAnotherNode() {
        assertThat(desk("n2").storedMaster().join()).isEqualTo("n1");
        assertThat(desk("n1").storedWorker().join()).isEqualTo("n2");
        assertThat(desk("n1").storedGroup().join())
                .isEqualTo(desk("n2").storedGroup().join());
    }

    @Test
    @Order(1)
    void aCallWithAKeyRunsOnlyOnTheOwnerOfTheKey() {
        for (int key = 0; key < 8; key++) {
            int account = key;
            await().ignoreExceptions().untilAsserted(() -> {
                boolean ownedByFirst = nodes.bean("n1", HaCluster.class).isMaster("accounts", account);
                String owner = ownedByFirst ? "n1" : "n2";
                assertThat(desk(owner).owner(account)).isEqualTo(owner);
                assertThatThrownBy(() -> desk(ownedByFirst ? "n2" : "n1").owner(account))
                        .hasMessageContainingAll("requires the master of accounts/", "HaCluster.isMaster(group, key)");
            });
        }
    }

    @Test
    @Order(1)
    void aRunningDurableTaskIsCancelledFromAnotherNode() {
        HaTasks tasks = nodes.bean("n1", HaTasks.class);
        String id = tasks.prepare("desk.endless").submit().id();
        await().until(() -> desk("n2").consume("started"));

        assertThat(tasks.cancel(id)).isTrue();

        await().until(() -> desk("n2").consume("interrupted"));
    }

    @Test
    @Order(1)
    void workerSchedulesRunAtAnyRate() {
        for (String schedule : List.of("stored schedule", "fast schedule")) {
            await().until(() -> desk("n2").consume(schedule));
            assertThat(desk("n1").consume(schedule)).isFalse();
        }
    }

    @Test
    @Order(2)
    void everyNodeIsHealthyAndNeitherServesNorOpensLinks() throws Exception {
        for (String id : IDS) {
            await().untilAsserted(() -> assertThat(status(nodes.node(id)).toString())
                    .contains("\"level\":\"OK\"", "cannot make direct calls of")
                    .doesNotContain("\":false"));
            assertThat(nodes.bean(id, HaHealth.class).report().status()).isEqualTo("UP");
            assertThat(nodes.bean(id, ApplicationAvailability.class).getReadinessState())
                    .isEqualTo(ReadinessState.ACCEPTING_TRAFFIC);
            assertThat(Operator.read(nodes.node(id), "members").findValuesAsText("links"))
                    .containsExactly("NONE", "NONE");
            assertThat(nodes.bean(id, Engine.class).transport().links()).isEmpty();
            assertThat(nodes.linkUri(id)).isNull();
        }
    }

    @Test
    @Order(3)
    void operatorsPromoteAndDrain() {
        nodes.execute("n1", CommandKind.PROMOTE, "n2");
        await().until(nodes.mastership("n2")::isHeld);
        assertThat(desk("n1").storedMaster().join()).isEqualTo("n2");

        nodes.execute("n2", CommandKind.DRAIN, "n1");
        await().untilAsserted(() -> assertThat(status(nodes.node("n2")).toString())
                .contains("No node executes durable or scheduled WORKER tasks"));
        await().untilAsserted(() -> assertThatThrownBy(desk("n1")::any).hasMessageContaining("state is DRAINED"));

        nodes.execute("n2", CommandKind.RESUME, "n1");
        assertThat(desk("n2").storedWorker().join()).isEqualTo("n1");
    }

    @Test
    @Order(4)
    void aGracefulStopIsRecordedAsOrderlyAlsoInALargeClusterThatPollsRarely() {
        nodes.makeMaster("n2");
        new JdbcTemplate(nodes.bean("n1", DataSource.class)).update("""
                INSERT INTO ha_coordination_session (id, cluster, node_id, server_id, expires_at)
                SELECT x, cluster, 'other', server_id, DATEADD(HOUR, 1, expires_at)
                FROM ha_coordination_session, SYSTEM_RANGE(1, 60) WHERE node_id = 'n1'""");
        Duration poll = await().until(
                        nodes.bean("n2", ClusterParts.class).store()::pollInterval, time -> time.toSeconds() >= 2);

        long start = System.nanoTime();
        nodes.stop("n2");

        // A shorter announcement is missed only by chance.
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(poll.multipliedBy(2));
        assertThat(desk("n1").master()).isEqualTo("n1");
        JsonNode departed = await().until(
                        () -> Operator.read(nodes.node("n1"), "members").path("departed"), list -> !list.isEmpty());
        assertThat(departed.findValuesAsText("how")).containsExactly("IN_ORDER");
    }
}
