package org.hatask.internal.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeTasks;
import org.hatask.internal.cluster.Placements;
import org.hatask.internal.coordination.SimulatedNode.Mutation;
import org.hatask.internal.coordination.StoreElection.Strategy;
import org.hatask.internal.jdbc.coordination.SimulatedDatabase;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the admission of nodes in simulated time, with ZooKeeper's semantics and with those of a database. */
class DeclarationGateTest {

    private static final Duration SESSION = SimulatedCluster.SESSION;
    private static final Placements OLD = new Placements(Map.of("book", ""), Map.of());
    private static final Placements NEW = new Placements(Map.of("book", "accounts"), Map.of("accounts", 1));

    private Simulation simulation;
    private SimulatedStore store;
    private SimulatedLinks links;
    private int starts;

    private void createCluster(boolean database, long seed) {
        simulation = new Simulation(seed);
        store = database ? new SimulatedDatabase(simulation, SESSION) : new SimulatedServer(simulation, SESSION);
        links = new SimulatedLinks(simulation, Set.of());
    }

    private SimulatedNode start(String id, Placements version) {
        SimulatedNode node = new SimulatedNode(
                simulation,
                store,
                links,
                Strategy.OLDEST,
                Mutation.NONE,
                id,
                ++starts,
                version,
                wrong -> {
                    throw new AssertionError(wrong);
                },
                event -> {},
                (master, epochs) -> {});
        node.start();
        return node;
    }

    private void pass(Duration time) {
        long end = simulation.now() + time.toNanos();
        simulation.at(end, () -> {});
        while (simulation.now() < end) {
            simulation.step();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void exactlyOneOfTwoConflictingNodesThatStartTogetherJoins(boolean database) {
        for (int seed = 0; seed < 20; seed++) {
            createCluster(database, seed);
            List<SimulatedNode> nodes = List.of(start("n1", OLD), start("n2", NEW));

            pass(SESSION);

            assertThat(nodes).filteredOn(node -> node.state.view().isJoined()).hasSize(1);
            assertThat(nodes).filteredOn(node -> node.state.isRejected()).hasSize(1);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNewVersionJoinsWithinTheStartupWaitAfterTheOldOneWasKilled(boolean database) {
        createCluster(database, 1);
        SimulatedNode old = start("n1", OLD);
        pass(SESSION);
        long epoch = old.heldEpoch();

        old.kill();
        SimulatedNode next = start("n1", NEW);
        pass(SESSION.multipliedBy(2));

        assertThat(next.state.view().isJoined()).isTrue();
        assertThat(next.state.fenceFloors().groups()).isEqualTo(Map.of("", List.of(epoch + 1)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFrozenMasterThatWakesUpBesideANewVersionNeitherJoinsNorLeads(boolean database) {
        createCluster(database, 1);
        SimulatedNode old = start("n1", OLD);
        pass(SESSION);
        old.process.pause();
        SimulatedNode next = start("n2", NEW);
        pass(SESSION.multipliedBy(3));

        old.process.resume();
        next.standAside("it would hand the mastership to any other member");
        pass(SESSION.multipliedBy(3));

        assertThat(old.state.isRejected()).isTrue();
        assertThat(old.state.view().isJoined()).isFalse();
        assertThat(old.heldEpoch()).isZero();
        assertThat(next.state.view().members()).extracting(Node::id).containsExactly("n2");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theRejectionNamesTheConflictingNodesOfAllVersions(boolean database) {
        createCluster(database, 1);
        start("n1", OLD);
        start("n2", new Placements(Map.of("book", "", "close", ""), Map.of()));
        start("n3", new Placements(Map.of("close", ""), Map.of()));
        pass(SESSION);

        SimulatedNode next = start("n4", NEW);
        pass(SESSION);

        assertThat(next.way.store().problems().summary()).contains("Stop the nodes [n1, n2] before");
    }

    /** A node releases the durable tasks of every member that disappears from its view. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRejectedNodeDoesNotTakeLivingMembersForDeparted(boolean database) {
        createCluster(database, 1);
        SimulatedNode old = start("n1", OLD);
        start("n2", new Placements(Map.of("close", ""), Map.of()));
        pass(SESSION);
        Set<String> departed = new HashSet<>();
        old.state.addListener((before, after) -> before.members().stream()
                .filter(member -> after.member(member.id()).isEmpty())
                .forEach(member -> departed.add(member.id())));

        old.process.pause();
        start("n3", NEW);
        pass(SESSION.multipliedBy(3));
        old.process.resume();
        pass(SESSION.multipliedBy(2));
        start("n4", NEW);
        pass(SESSION.multipliedBy(2));

        assertThat(old.state.isRejected()).isTrue();
        assertThat(departed).containsExactly("n1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theFloorsDoNotRejectAMasterThatLacksTheChangedTask(boolean database) {
        createCluster(database, 1);
        SimulatedNode master = start("n1", new Placements(Map.of("close", ""), Map.of()));
        pass(SESSION);
        SimulatedNode canary = start("n2", OLD);
        pass(SESSION);
        canary.kill();

        SimulatedNode next = start("n3", NEW);
        pass(SESSION.multipliedBy(2));

        assertThat(next.state.fenceFloors().groups()).isEqualTo(Map.of("", List.of(master.heldEpoch())));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aConflictIsFoundAmongMoreTasksThanAMemberRecordLists(boolean database) {
        createCluster(database, 1);
        Map<String, String> tasks = new HashMap<>();
        IntStream.range(0, 5000).forEach(number -> tasks.put("service.task" + number, ""));
        assertThat(NodeTasks.isShort(tasks.keySet())).isFalse();
        start("n1", new Placements(tasks, Map.of()));
        pass(Duration.ofSeconds(2));

        tasks.put("service.task4711", Placements.NO_MASTER);
        SimulatedNode next = start("n2", new Placements(tasks, Map.of()));
        pass(Duration.ofSeconds(2));

        assertThat(next.way.store().problems().summary())
                .contains(
                        "[n1]: task 'service.task4711' has role ANY or WORKER here, but role MASTER without a group there.");
    }
}
