package org.hatask.internal.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.hatask.internal.cluster.OperatorAction.CommandKind;
import org.hatask.internal.cluster.OperatorAction.CommandResult;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.coordination.commands.OperatorCommandsWatch;
import org.hatask.internal.coordination.election.StoreElection.ElectionStrategy;
import org.hatask.internal.coordination.store.StorePaths;
import org.hatask.internal.coordination.store.StoreRecord;
import org.hatask.internal.jdbc.coordination.SimulatedDatabase;
import org.hatask.internal.lifecycle.MembershipMonitor;
import org.hatask.internal.link.LinkInfo;
import org.hatask.internal.link.protocol.NodeReport;
import org.hatask.support.Proof;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests duplicate ids, evicted nodes and throwaway names in simulated time, with ZooKeeper's semantics and a database's. */
class NodeNamesTest {

    private static final Duration SESSION = SimulatedCluster.SESSION;

    private Scenario scenario;

    private void createCluster(boolean database, ElectionStrategy strategy) {
        scenario = new Scenario(
                strategy,
                1,
                simulation -> database
                        ? new SimulatedDatabase(simulation, SESSION)
                        : new SimulatedServer(simulation, SESSION));
    }

    private SimulatedNode join(String id) {
        SimulatedNode node = scenario.start(id);
        scenario.until(() -> node.state.view().isJoined());
        scenario.pass(Duration.ofSeconds(2));
        return node;
    }

    @ParameterizedTest
    @CsvSource({
        "false,OLDEST",
        "true,OLDEST",
        "false,LOWEST_NODE_ID",
        "true,LOWEST_NODE_ID",
        "false,ASSIGNED",
        "true,ASSIGNED"
    })
    void aNewcomerWithTheSameIdAndAddressNeverReplacesALivingMaster(boolean database, ElectionStrategy strategy) {
        createCluster(database, strategy);
        SimulatedNode master = join("n1");
        SimulatedNode worker = join("n2");
        scenario.pass(SESSION.multipliedBy(10)); // Lets the partitions spread.
        long epoch = master.heldEpoch();
        var assignment = worker.state.view().assignment();

        SimulatedNode newcomer = scenario.startElsewhere("n1");
        scenario.pass(SESSION.multipliedBy(5));

        assertThat(master.heldEpoch()).isPositive().isEqualTo(epoch);
        assertThat(worker.state.view().member("n1")).contains(master.node);
        assertThat(worker.state.view().assignment().groups()).isEqualTo(assignment.groups());
        assertThat(newcomer.state.view().isIdTaken()).isTrue();
        assertThat(newcomer.connection.store().problems().summary()).contains("is in use by", "ha.node.id");

        master.kill();
        scenario.pass(SESSION.plusSeconds(2));
        assertThat(newcomer.state.view().isJoined()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestartOnTheSameSocketDoesNotWaitForTheOldSession(boolean database) {
        createCluster(database, ElectionStrategy.OLDEST);
        join("n1");
        join("n2").kill();

        SimulatedNode restarted = scenario.start("n2");
        scenario.pass(SESSION.dividedBy(3));

        assertThat(restarted.state.view().isJoined()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNodeIsEvictedIfOnlyItLosesTheStore(boolean database) {
        createCluster(database, ElectionStrategy.OLDEST);
        SimulatedNode master = join("n1");
        SimulatedNode worker = join("n2");
        AtomicReference<Boolean> evicted = new AtomicReference<>();
        new MembershipMonitor(
                        worker.connection.store(),
                        worker.state,
                        () -> List.of(linkTo(master)),
                        Clock.fixed(Instant.EPOCH, ZoneOffset.UTC),
                        () -> evicted.set(worker.state.isEvicted()))
                .start();

        scenario.store.stop(false);
        scenario.pass(SESSION.multipliedBy(10));
        assertThat(worker.state.view().isJoined()).isTrue();
        scenario.store.start();
        scenario.pass(SESSION.multipliedBy(5));
        assertThat(evicted).hasNullValue();

        worker.connection.setUnreachable(true);
        scenario.pass(SESSION.multipliedBy(5));
        assertThat(evicted).hasValue(true);

        worker.connection.setUnreachable(false);
        scenario.pass(SESSION.multipliedBy(2));
        assertThat(evicted).hasValue(false);
    }

    @Test
    void theLastHeartbeatOfAMasterThatFailsWithTheStoreEvictsNoNode() {
        createCluster(true, ElectionStrategy.OLDEST);
        SimulatedNode master = join("n1");
        SimulatedNode worker = join("n2");
        LinkInfo silent = linkTo(master);
        assertThat(silent.report().epoch()).isPositive();
        Clock later = Clock.fixed(silent.lastSeen().plus(SESSION.multipliedBy(2)), ZoneOffset.UTC);
        new MembershipMonitor(worker.connection.store(), worker.state, () -> List.of(silent), later, () -> {}).start();

        scenario.store.stop(false);
        scenario.pass(SESSION.multipliedBy(10));

        assertThat(worker.state.isEvicted()).isFalse();
    }

    private static LinkInfo linkTo(SimulatedNode peer) {
        NodeReport report = NodeReport.capture(0, List.of()).withEpoch(peer.heldEpoch());
        return new LinkInfo(peer.node.id(), peer.node.incarnation(), true, Instant.EPOCH, 0, 0, Instant.EPOCH, report);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void dismissingANodeRemovesItsDrains(boolean database) {
        createCluster(database, ElectionStrategy.OLDEST);
        SimulatedNode master = join("n1");
        SimulatedNode pod = join("n2");
        drain(master, "n2");
        master.submit(CommandKind.DISMISS, "n2");
        scenario.pass(Duration.ofSeconds(2));
        assertThat(master.state.view().commands().actions())
                .last()
                .matches(action -> action.result() == CommandResult.REFUSED);

        pod.kill();
        scenario.pass(SESSION.multipliedBy(5));
        assertThat(master.state.view().commands().isDrained("n2")).isTrue();
        assertThat(master.state.view().assignment().isDrained("accounts", "n2")).isTrue();
        master.submit(CommandKind.DISMISS, "n2");
        scenario.pass(SESSION.multipliedBy(3));

        assertNoCommandRemains(master);
    }

    @Test
    void theCommandsForANodeExpireAfterAWeekOfAbsence() {
        createCluster(false, ElectionStrategy.OLDEST);
        SimulatedNode master = join("n1");
        SimulatedNode pod = join("n2");
        master.submit(CommandKind.PROMOTE, "n2");
        scenario.pass(SESSION.multipliedBy(2));
        drain(master, "n2");
        pod.kill();
        scenario.pass(SESSION.multipliedBy(3));

        extendAbsence(master, Duration.ofDays(6));
        assertThat(master.state.view().commands().isDrained("n2")).isTrue();
        extendAbsence(master, Duration.ofDays(1));

        assertNoCommandRemains(master);
    }

    private void extendAbsence(SimulatedNode master, Duration absence) {
        OperatorCommands commands = master.state.view().commands();
        assertThat(commands.absentSince()).containsOnlyKeys("n2");
        scenario.store.write(
                0,
                List.of(OperatorCommandsWatch.write(
                        new StorePaths("simulated").assigned(),
                        commands.withAbsentSince(
                                Map.of("n2", commands.absentSince().get("n2").minus(absence))))));
        scenario.pass(SESSION.multipliedBy(3));
    }

    private static void assertNoCommandRemains(SimulatedNode node) {
        assertThat(node.state.view().commands().hasNoEffect()).isTrue();
        assertThat(node.state.view().commands().absentSince()).isEmpty();
        assertThat(node.state.view().assignment().drained()).isEmpty();
    }

    private void drain(SimulatedNode via, String id) {
        via.submit(CommandKind.DRAIN, id, "accounts");
        via.submit(CommandKind.DRAIN, id);
        scenario.pass(Duration.ofSeconds(2));
    }

    @Proof
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theStoreDoesNotGrowOverHundredsOfThrowawayNames(boolean database) {
        createCluster(database, ElectionStrategy.OLDEST);
        Deque<SimulatedNode> pods = new ArrayDeque<>(List.of(join("pod-998"), join("pod-999")));

        replacePods(pods, 1000, 1150);
        List<StoreRecord> before = scenario.store.below(StorePaths.SHARED);
        replacePods(pods, 1150, 1300);
        List<StoreRecord> after = scenario.store.below(StorePaths.SHARED);

        assertThat(pods.getLast().state.view().commands().drained()).hasSize(50);
        assertThat(after).hasSameSizeAs(before);
        assertThat(text(after).length()).isLessThan(text(before).length() * 105 / 100);
        assertThat(text(after)).doesNotContainPattern("pod-1[01]\\d\\d");
    }

    /** Replaces the oldest pod again and again: by a kill, by a shutdown, and by a kill after a drain. */
    private void replacePods(Deque<SimulatedNode> pods, int from, int to) {
        for (int number = from; number < to; number++) {
            pods.addLast(join("pod-" + number));
            SimulatedNode oldest = pods.removeFirst();
            if (number % 3 != 0) {
                drain(pods.getLast(), oldest.node.id());
            }
            if (number % 2 == 0) {
                oldest.kill();
            } else {
                oldest.stop();
            }
            scenario.pass(SESSION.multipliedBy(2));
        }
        scenario.pass(SESSION.multipliedBy(4));
    }

    private static String text(List<StoreRecord> records) {
        return records.stream()
                .map(record -> record.path() + new String(record.value(), StandardCharsets.UTF_8))
                .toList()
                .toString();
    }
}
