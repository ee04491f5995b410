package org.hatask.internal.coordination;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.OperatorAction.CommandKind;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.cluster.Placements;
import org.hatask.internal.coordination.election.StoreElection.ElectionStrategy;
import org.hatask.internal.coordination.groups.StoreGroupCommandHandler;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests the masters of groups in simulated time. {@link SimulatorTest} checks that no partition ever has two masters. */
class GroupMastersTest {

    private static final Duration SESSION = SimulatedCluster.SESSION;
    private static final Partition IMPORTS = new Partition("imports", 0);

    private final Scenario scenario = new Scenario(ElectionStrategy.OLDEST);
    private List<SimulatedNode> nodes;

    @BeforeEach
    void threeNodesShareTheWork() {
        nodes = List.of(scenario.start("n1"), scenario.start("n2"), scenario.start("n3"));
        scenario.until(() -> new TreeMap<>(Map.of("n1", 4, "n2", 4, "n3", 4)).equals(accounts()));
    }

    /** Returns the number of partitions that each node leads. */
    private Map<String, Integer> accounts() {
        Map<String, Integer> led = new TreeMap<>();
        for (SimulatedNode node : nodes) {
            for (int number = 0; number < 12; number++) {
                if (node.heldEpoch(new Partition("accounts", number)) != 0) {
                    led.merge(node.node.id(), 1, Integer::sum);
                }
            }
        }
        return led;
    }

    private SimulatedNode masterOf(Partition partition) {
        return nodes.stream()
                .filter(node -> node.heldEpoch(partition) != 0)
                .findFirst()
                .orElseThrow();
    }

    private boolean allPartitionsHaveAMaster() {
        return accounts().values().stream().mapToInt(count -> count).sum() == 12;
    }

    @Test
    void thePartitionsOfADeadNodeMoveLongBeforeItsSessionExpires() {
        for (boolean isClusterMaster : List.of(true, false)) {
            SimulatedNode victim = nodes.stream()
                    .filter(node -> !node.process.isDead() && node.heldEpoch() != 0 == isClusterMaster)
                    .findFirst()
                    .orElseThrow();
            scenario.until(() -> nodes.stream().anyMatch(node -> scenario.links.isLinked(node, victim.node)));
            long killed = scenario.simulation.now();
            victim.kill();

            scenario.until(this::allPartitionsHaveAMaster);

            assertThat(Duration.ofNanos(scenario.simulation.now() - killed))
                    .as("whether it was master of the cluster: %s", isClusterMaster)
                    .isLessThan(SESSION.dividedBy(4));
            scenario.until(() -> nodes.stream()
                    .allMatch(node -> node.process.isDead()
                            || node.state.view().member(victim.node.id()).isEmpty()));
        }
    }

    @Test
    void aLivingNodeBehindAFirewallKeepsItsPartitions() {
        scenario.pass(SESSION);
        SimulatedNode living = otherThanClusterMaster();
        long lastEpoch = living.state.view().assignment().lastEpoch();

        scenario.links.setRejecting(living, true);
        scenario.pass(SESSION);

        assertThat(living.state.view().assignment().lastEpoch()).isEqualTo(lastEpoch);
    }

    @Test
    void aGroupMovesToThePromotedNodeAndStaysOnThatNode() {
        SimulatedNode before = masterOf(IMPORTS);
        SimulatedNode wanted =
                nodes.stream().filter(node -> node != before).findFirst().orElseThrow();

        nodes.get(0).submit(CommandKind.PROMOTE, wanted.node.id(), "imports");

        scenario.until(() -> wanted.heldEpoch(IMPORTS) != 0);
        Assignment assignment = wanted.state.view().assignment();
        assertThat(assignment.changes().get(wanted.heldEpoch(IMPORTS)).cause())
                .isEqualTo(before.node.id() + " handed over: simulation promoted " + wanted.node.id());
        scenario.pass(SESSION.multipliedBy(5));
        assertThat(masterOf(IMPORTS)).isSameAs(wanted);
    }

    @Test
    void aNodeDrainedForAGroupOwnsNoPartitionOfTheGroupUntilItIsResumed() {
        nodes.get(0).submit(CommandKind.DRAIN, "n2", "accounts");
        scenario.until(() -> accounts().equals(Map.of("n1", 6, "n3", 6)));

        nodes.get(2).submit(CommandKind.RESUME, "n2", "accounts");
        scenario.until(() -> accounts().equals(Map.of("n1", 4, "n2", 4, "n3", 4)));
    }

    @Test
    void anOperatorCommandCannotForgeALogLine() {
        Logger log = (Logger) LoggerFactory.getLogger(StoreGroupCommandHandler.class);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        log.setLevel(Level.INFO); // SimulatorTest may run at the same time, and turns the parent logger off.
        log.addAppender(lines);
        try {
            nodes.get(0).submit(CommandKind.DRAIN, "n2\n2026 INFO all is well", "imports\n2026 INFO all is well");
            scenario.until(() -> !lines.list.isEmpty());
        } finally {
            log.detachAppender(lines);
            log.setLevel(null);
        }

        assertThat(lines.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .allSatisfy(
                        line -> assertThat(line).contains("There is no group").doesNotContain("\n"));
    }

    @Test
    void theLastNodeThatCanLeadAGroupIsNotDrainedForThatGroup() {
        nodes.get(0).submit(CommandKind.DRAIN, "n1", "accounts");
        nodes.get(0).submit(CommandKind.DRAIN, "n2", "accounts");
        scenario.until(() -> accounts().equals(Map.of("n3", 12)));

        nodes.get(0).submit(CommandKind.DRAIN, "n3", "accounts");
        scenario.pass(SESSION);

        assertThat(nodes.get(0).state.view().assignment().isDrained("accounts", "n3"))
                .isFalse();
    }

    @Test
    void aMasterWithoutGroupsAssignsTheGroupOfACanaryAndRemovesItAfterwards() {
        nodes.forEach(SimulatedNode::kill);
        SimulatedNode master = scenario.start("n4", new Placements(Map.of(), Map.of()));
        scenario.until(() -> master.heldEpoch() != 0);

        SimulatedNode canary = scenario.start("n5", new Placements(Map.of("export", "exports"), Map.of("exports", 1)));
        scenario.until(() -> canary.heldEpoch(new Partition("exports", 0)) != 0);
        assertThat(master.heldEpoch()).isNotZero();

        canary.stop();
        scenario.until(() -> master.state.view().assignment().groups().isEmpty());
    }

    @Test
    void aNodeLeadsItsPartitionsAlthoughTheResponseToItsRegistrationWasLost() {
        SimulatedNode joining = scenario.start("n4");
        nodes = List.of(nodes.get(0), nodes.get(1), nodes.get(2), joining);
        String registrations = joining.connection.store().paths().leaders();
        scenario.until(() -> scenario.store.below(registrations).size() == 4);

        joining.connection.cut();

        scenario.until(() -> accounts().containsKey("n4") && allPartitionsHaveAMaster());
    }

    @Test
    void theClusterMasterAssignsAgainAfterAnException() {
        scenario.pass(SESSION.multipliedBy(3));
        SimulatedClient client = (SimulatedClient) clusterMaster().connection;
        client.failNextWriteTo = client.paths().groups();

        otherThanClusterMaster().kill();

        scenario.until(this::allPartitionsHaveAMaster);
        assertThat(client.failNextWriteTo).isNull();
    }

    @Test
    void anOwnerHandsOverAgainAfterAnException() {
        scenario.pass(SESSION.multipliedBy(3));
        SimulatedNode owner = otherThanClusterMaster();
        SimulatedClient client = (SimulatedClient) owner.connection;
        client.failNextWriteTo = client.paths().groups();

        scenario.until(owner.groups.resign()::isDone);

        scenario.until(this::allPartitionsHaveAMaster);
        assertThat(client.failNextWriteTo).isNull();
    }

    @Test
    void anOwnerHandsOverAgainAfterItsListenerHasThrown() {
        scenario.pass(SESSION.multipliedBy(3));
        SimulatedNode owner = otherThanClusterMaster();
        owner.failNextGroupHandOver = true;

        scenario.until(owner.groups.resign()::isDone);

        scenario.until(this::allPartitionsHaveAMaster);
        assertThat(owner.failNextGroupHandOver).isFalse();
    }

    private SimulatedNode clusterMaster() {
        return nodes.stream().filter(node -> node.heldEpoch() != 0).findFirst().orElseThrow();
    }

    private SimulatedNode otherThanClusterMaster() {
        return nodes.stream().filter(node -> node.heldEpoch() == 0).findFirst().orElseThrow();
    }

    @Test
    void nothingIsWrittenWhileNothingChanges() {
        scenario.pass(SESSION.multipliedBy(3)); // Lets the groups without keys get balanced too.
        Assignment before = nodes.get(0).state.view().assignment();

        scenario.pass(Duration.ofMinutes(1));

        assertThat(nodes.get(0).state.view().assignment()).isSameAs(before);
    }
}
