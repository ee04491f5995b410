package org.hatask.internal.coordination.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.cluster.MasterChange;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.cluster.OperatorAction.CommandKind;
import org.hatask.internal.cluster.OperatorAction.CommandResult;
import org.hatask.internal.coordination.ElectionNode;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests the strategy in which only operators choose the master. */
@Timeout(60)
@Execution(ExecutionMode.CONCURRENT)
class AssignedElectionTest {

    private static final Duration PAUSE = Duration.ofMillis(10);

    private final MemoryNodes nodes = new MemoryNodes();
    private ElectionNode n1;
    private ElectionNode n2;

    @AfterEach
    void stopAll() {
        nodes.close();
    }

    private ElectionNode start(String id) {
        return add(id).start();
    }

    private ElectionNode add(String id) {
        return nodes.add(ElectionNode.node(id, 8000, true), ElectionNode.ASSIGNED, true);
    }

    private static void awaitHeld(ElectionNode node) {
        await().pollInterval(PAUSE).until(node::isNotifiedMaster);
    }

    private static void awaitMembers(ElectionNode node, int count) {
        await().until(() -> node.memberIds().size() == count);
    }

    private void startBoth() {
        n1 = start("n1");
        awaitHeld(n1);
        n2 = start("n2");
        await().until(() -> n1.memberIds().size() == 2
                && n2.memberIds().size() == 2
                && n2.masterId().equals("n1"));
    }

    @Test
    void theFirstNodeAppointsItselfAndNoNodeTakesOverWhenItDies() {
        startBoth();

        n1.close();

        await().until(() -> n2.masterId().equals("nobody"));
        await().during(Duration.ofMillis(600)).until(() -> !n2.isMaster());
        assertThat(n2.state.view().formerMaster().nodeId()).isEqualTo("n1");
        assertThat(n2.state.view().masterlessSince()).isNotNull();
    }

    @Test
    void theAppointedNodeBecomesMasterWithANewEpochAfterARestartWithTheSameId() {
        startBoth();
        n1.close();
        await().until(() -> n2.masterId().equals("nobody"));

        ElectionNode again = start("n1");

        awaitHeld(again);
        assertThat(again.epoch()).isEqualTo(2);
        assertThat(n2.events).isEmpty();
    }

    @Test
    void aPromotionMovesTheMastershipOnlyAfterTheRunningTasksHaveFinished() {
        startBoth();
        CompletableFuture<Void> running = new CompletableFuture<>();
        n1.tasksFinished = running;

        CompletableFuture<OperatorAction> order = n2.submitAsync(CommandKind.PROMOTE, "n2", null);
        await("the hand-over waits").until(() -> running.getNumberOfDependents() > 0);

        await().during(Duration.ofMillis(300)).until(n1::isMaster);
        assertThat(order).isNotDone();
        running.complete(null);
        assertThat(order)
                .succeedsWithin(ElectionNode.SOON)
                .satisfies(action -> assertThat(action.result()).isEqualTo(CommandResult.DONE));
        assertThat(n2.epoch()).isEqualTo(2);
        await().during(Duration.ofMillis(600)).until(n2::isMaster);
    }

    @Test
    void aPromotionTakesOverFromADeadMaster() {
        startBoth();
        nodes.endSession(n1);
        n1.close();
        await().until(() -> n2.memberIds().size() == 1);

        OperatorAction action = n2.submit(CommandKind.PROMOTE, "n2");

        assertThat(action.result()).isEqualTo(CommandResult.DONE);
        assertThat(n2.isMaster()).isTrue();
        assertThat(n2.epoch()).isGreaterThanOrEqualTo(2);
        // The former master returns as a worker.
        ElectionNode again = start("n1");
        awaitMembers(again, 2);
        await().during(Duration.ofMillis(600)).until(() -> n2.isMaster() && !again.isMaster());
    }

    @Test
    void aDemotionLeavesNoMasterUntilAPromotion() {
        startBoth();

        OperatorAction demotion = n2.submit(CommandKind.DEMOTE, "n1");

        assertThat(demotion.result()).isEqualTo(CommandResult.DONE);
        assertThat(n1.isMaster()).isFalse();
        await().during(Duration.ofMillis(600)).until(() -> !n1.isMaster() && !n2.isMaster());
        await().until(() -> n1.masterId().equals("nobody"));
        assertThat(n1.submit(CommandKind.PROMOTE, "n1").result()).isEqualTo(CommandResult.DONE);
        assertThat(n1.epoch()).isEqualTo(2);
    }

    @Test
    void aFailedPromotionRestoresThePreviousAppointment() {
        startBoth();
        n2.promotionFailure = "disk is full";

        OperatorAction action = n1.submit(CommandKind.PROMOTE, "n2");

        assertThat(action.result()).isEqualTo(CommandResult.FAILED);
        assertThat(action.message()).contains("disk is full").contains("n1 is appointed as before");
        awaitHeld(n1);
        assertThat(n1.epoch()).isEqualTo(3);
        await().during(Duration.ofMillis(600)).until(() -> n1.isMaster() && !n2.isMaster());
        await().untilAsserted(() -> assertThat(n1.election().history())
                .extracting(MasterChange::cause)
                .last()
                .asString()
                .contains("n2 handed over"));
        assertThat(n1.state.view().commands().appointment()).satisfies(restored -> {
            assertThat(restored.operator()).isNull();
            assertThat(restored.describe()).isEqualTo("n1 was appointed automatically");
        });
    }

    @Test
    void aFirstNodeWhosePromotionFailsTriesAgainWithGrowingPauses() {
        n1 = add("n1");
        n1.promotionFailure = "no licence";
        long started = System.nanoTime();
        n1.start();
        await().pollInterval(PAUSE).until(() -> n1.events.size() >= 4);
        assertThat(n1.state.view().commands().appointment().problem()).isEqualTo("no licence");

        n1.promotionFailure = null;

        awaitHeld(n1);
        assertThat(Duration.ofNanos(n1.gainedNanos - started)).isGreaterThan(Duration.ofSeconds(1 + 2));
        await().until(() -> n1.state.view().commands().appointment().problem() == null);
    }

    @Test
    void aPromotedMasterWhoseLaterStartFailsStaysAppointed() {
        startBoth();
        assertThat(n1.submit(CommandKind.PROMOTE, "n2").result()).isEqualTo(CommandResult.DONE);
        n2.promotionFailure = "disk is full";
        nodes.endSession(n2);
        await().pollInterval(PAUSE).until(() -> n2.events.size() >= 4);

        n2.promotionFailure = null;

        awaitHeld(n2);
        assertThat(n1.events).hasSize(2);
        assertThat(n1.state.view().commands().actions())
                .extracting(OperatorAction::result)
                .containsExactly(CommandResult.DONE);
    }

    @Test
    void theAppointedMasterCannotBeDrainedBecauseNoNodeWouldReplaceIt() {
        startBoth();

        assertThat(n2.submit(CommandKind.DRAIN, "n1"))
                .satisfies(action -> assertThat(action.result()).isEqualTo(CommandResult.REFUSED))
                .satisfies(action -> assertThat(action.message()).contains("promote another node first"));
        assertThat(n2.submit(CommandKind.DRAIN, "n2").result()).isEqualTo(CommandResult.DONE);
    }

    @Test
    void anAppointmentSurvivesAStoreThatComesBackEmpty() {
        startBoth();
        assertThat(n1.submit(CommandKind.PROMOTE, "n2").result()).isEqualTo(CommandResult.DONE);
        nodes.empty();

        await().until(() -> n2.epoch() >= 3);
        assertThat(n1.isMaster()).isFalse();
        assertThat(n1.events).hasSize(2);
    }
}
