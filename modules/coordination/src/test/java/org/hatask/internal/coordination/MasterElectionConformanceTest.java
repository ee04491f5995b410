package org.hatask.internal.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.MasterChange;
import org.hatask.internal.cluster.MasterElection;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeMarks;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.cluster.OperatorAction.CommandKind;
import org.hatask.internal.cluster.OperatorAction.CommandResult;
import org.hatask.internal.cluster.SectionCommand;
import org.hatask.internal.coordination.store.RecordCodec;
import org.hatask.internal.coordination.store.StorePaths;
import org.hatask.internal.coordination.store.StoreRecord;
import org.hatask.internal.coordination.store.StoreResponse;
import org.hatask.internal.coordination.store.StoreWrite;
import org.hatask.support.Extended;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests the guarantees of every {@link MasterElection}. Each test has its own store. The tests run concurrently, because they mostly wait.
 */
@Timeout(120)
@Execution(ExecutionMode.CONCURRENT)
public abstract class MasterElectionConformanceTest<N extends ElectionNode> {

    private static final Duration PAUSE = Duration.ofMillis(10);

    /** The session timeout for tests in which a change must happen without a session expiry. */
    private static final Duration LONG_SESSION = Duration.ofMinutes(10);

    protected final StorePaths paths = new StorePaths("test");
    private final List<N> nodes = new ArrayList<>();

    protected abstract ElectionNode.ElectionFactory strategy();

    /** Creates a node of the cluster {@code test} on this test's store. */
    protected abstract N newNode(Node node, Duration session, ElectionNode.ElectionFactory strategy);

    /** Returns the default session timeout. */
    protected abstract Duration session();

    /** Returns a pattern for the cause that a master reports after losing the connection to the store. */
    protected String lossWithoutStore() {
        return "the lease expired";
    }

    protected abstract void stopStore() throws Exception;

    protected abstract void restartStore() throws Exception;

    /** Restarts the store without any data. */
    protected abstract void emptyStore() throws Exception;

    /** Stops the store permanently. */
    protected abstract void closeStore() throws Exception;

    /** Expires the node's session. */
    protected abstract void endSession(N node) throws Exception;

    /** Lets the node return, if {@link #endSession} had to block the node so that the node would not succeed itself. */
    protected void allowReturn() {}

    /** Removes the mastership from {@code master} in a way that the master detects before {@code other} can take over. */
    protected abstract void depose(N master, N other);

    @AfterEach
    void stopAll() throws Exception {
        nodes.forEach(ElectionNode::close);
        closeStore();
    }

    @Test
    void oneOfThreeNodesBecomesMasterAndAllNodesAgreeOnTheMaster() {
        N master = startAsMaster("n1");
        N n1 = master;
        start("n2");
        start("n3");
        assertThat(master.epoch()).isEqualTo(1);
        assertThat(master.events).containsExactly("gained 1");
        for (N node : nodes) {
            await().until(() -> node.masterId().equals(master.node.id()));
            assertThat(node.isMaster()).isEqualTo(node == master);
        }
        await().until(() -> n1.election().history().size() == 1);
        MasterChange first = n1.election().history().get(0);
        assertThat(first.cause()).isEqualTo("no earlier master is known");
        assertThat(first.gap()).isNull();
    }

    @Test
    void aResigningMasterHandsOverToTheNextCandidateWithTheNextEpoch() {
        N n1 = start("n1", LONG_SESSION);
        awaitHeld(n1);
        N n2 = start("n2");
        awaitCandidate(n2);
        n1.election().resign("n1 began to shut down", ElectionNode.SOON);
        assertThat(n1.isMaster()).isFalse();
        assertThat(n1.events).containsExactly("gained 1", "lost 1: n1 began to shut down");
        awaitHeld(n2);
        assertThat(n2.epoch()).isEqualTo(2);
        await().untilAsserted(() -> assertThat(n1.election().history())
                .extracting(MasterChange::cause)
                .containsExactly("no earlier master is known", "n1 handed over: n1 began to shut down"));
        await().until(() -> n2.election().history().size() == 2
                && n2.election().history().get(1).gap() != null);
        n1.election().resign("again", ElectionNode.SOON);
        assertThat(n1.events).hasSize(2);
        await().until(() -> n1.masterId().equals("n2"));
    }

    @Test
    void aNodeThatResignedDoesNotReenterTheElection() {
        N n1 = startAsMaster("n1");
        n1.election().resign("enough", ElectionNode.SOON);
        await().during(Duration.ofMillis(800)).until(() -> !n1.isMaster());
        await().until(() -> n1.masterId().equals("nobody"));
        assertThat(n1.events).hasSize(2);
    }

    @Test
    void anIneligibleNodeTracksTheMasterButNeverBecomesMaster() {
        N pure = start(ElectionNode.node("n0", 1, false));
        N n1 = startAsMaster("n1");
        await().until(() -> pure.masterId().equals("n1"));
        n1.election().resign("test", ElectionNode.SOON);
        await().until(() -> pure.masterId().equals("nobody"));
        await().during(Duration.ofMillis(800)).until(() -> !pure.isMaster());
        assertThat(pure.events).isEmpty();
    }

    /** The transaction succeeded, the response was lost with the connection, and meanwhile the strategy has chosen another node. */
    @Test
    void aMastershipWonUnnoticedIsReleasedIfTheNodeMayNoLongerLead() {
        N n0 = start(ElectionNode.node("n0", 1, false));
        await().until(() -> n0.write(StoreWrite.exists(paths.lease()), StoreWrite.exists(paths.epoch()))
                == StoreResponse.ResultCode.DONE);
        Master unnoticed = new Master("n0", n0.node.incarnation(), 1, Instant.now(), "test");
        assertThat(n0.write(
                        StoreWrite.createEphemeral(paths.master(), RecordCodec.write(unnoticed)),
                        StoreWrite.set(paths.epoch(), RecordCodec.write(new RecordCodec.EpochRecord(1, "n0")), 0)))
                .isEqualTo(StoreResponse.ResultCode.DONE);

        N n1 = startAsMaster("n1");

        assertThat(n1.epoch()).isEqualTo(2);
        assertThat(n0.events).isEmpty();
    }

    @Test
    void aMasterWhoseRecordIsDeletedIsDeposedAtOnce() {
        N n1 = startAsMaster("n1");
        assertThat(n1.write(StoreWrite.delete(paths.master(), StoreWrite.ANY_VERSION)))
                .isEqualTo(StoreResponse.ResultCode.DONE);
        await().pollInterval(PAUSE).until(() -> n1.events.size() > 1);
        assertThat(n1.events.get(1)).startsWith("lost 1: was deposed");
        // n1 is the only candidate.
        awaitHeld(n1);
        assertThat(n1.epoch()).isEqualTo(2);
    }

    @Test
    void aKilledSessionEndsTheMastershipAndALaterOneHasAHigherEpoch() throws Exception {
        N n1 = startAsMaster("n1");
        N n2 = start("n2");
        awaitCandidate(n2);
        endSession(n1);
        awaitHeld(n2);
        allowReturn();
        assertThat(n2.events.get(0)).isEqualTo("gained 2");
        await().until(() -> n1.events.size() >= 2);
        assertThat(n1.events.get(1)).startsWith("lost 1: ");
        awaitCandidate(n1);
        n2.election().resign("test", ElectionNode.SOON);
        awaitHeld(n1);
        assertThat(n1.epoch()).isEqualTo(3);
        assertThat(n1.events).last().isEqualTo("gained 3");
    }

    @Test
    void theMastershipIsNotHeldDuringAStoreOutageAndIsRegainedAfterwards() throws Exception {
        N n1 = startAsMaster("n1");
        stopStore();
        await().pollInterval(PAUSE)
                .until(() -> n1.status().state() != Coordination.Connectivity.CONNECTED && !n1.isMaster());
        assertThat(n1.masterId()).isEqualTo("n1");
        restartStore();
        awaitHeld(n1);
        // The epoch depends on whether the session survived the restart.
        long epoch = n1.epoch();
        assertThat(n1.events).last().isEqualTo("gained " + epoch);
    }

    @Test
    void theLossIsReportedWhenTheLeaseExpiresDuringAStoreOutage() throws Exception {
        N n1 = startAsMaster("n1");
        stopStore();
        await().until(() -> n1.events.size() == 2);
        assertThat(n1.events.get(1)).matches("lost 1: (" + lossWithoutStore() + ").*");
        assertThat(n1.isMaster()).isFalse();
        restartStore();
        awaitHeld(n1);
        assertThat(n1.events).last().isEqualTo("gained " + n1.epoch());
    }

    @Test
    void epochsKeepIncreasingWhenTheStoreComesBackEmpty() throws Exception {
        N n1 = startAsMaster("n1");
        for (int i = 2; i <= 4; i++) {
            int epoch = i;
            n1.write(StoreWrite.delete(paths.master(), StoreWrite.ANY_VERSION));
            await().until(() -> n1.epoch() == epoch);
        }
        emptyStore();
        await().until(() -> n1.epoch() == 5);
        await().untilAsserted(() -> assertThat(n1.masterId()).isEqualTo("n1"));
    }

    @Test
    void aMasterWithALowerEpochThanAnotherNodeHasSeenIsDeposed() {
        N n1 = startAsMaster("n1");
        N n2 = start("n2");
        awaitCandidate(n2);
        // As if n2 had seen higher epochs before the store was emptied.
        n2.state.setMaster(new Master("n0", "gone", 40, Instant.now(), "earlier"));
        // The periodic check of n2 may already have deposed n1.
        assertThat(n1.write(StoreWrite.delete(paths.master(), StoreWrite.ANY_VERSION)))
                .isIn(StoreResponse.ResultCode.DONE, StoreResponse.ResultCode.MISSING);
        await().until(() -> n1.epoch() > 40 || n2.epoch() > 40);
        await().until(() -> n2.masterId().equals(n1.masterId()));
    }

    @Test
    void anInvalidMasterRecordDelaysTheElection() {
        N n1 = startAsMaster("n1");
        n1.election().resign("test", ElectionNode.SOON);
        byte[] junk = "junk".getBytes(StandardCharsets.UTF_8);
        n1.write(StoreWrite.create(paths.master(), junk));
        // The record is correctly deleted after two session timeouts, and a busy machine may take that long.
        long deletionAllowedNanos =
                System.nanoTime() + session().multipliedBy(2).toNanos();
        N n2 = start("n2");
        await().during(Duration.ofMillis(800)).until(() -> !n2.isMaster() || n2.gainedNanos - deletionAllowedNanos > 0);
        n1.write(StoreWrite.delete(paths.master(), StoreWrite.ANY_VERSION));
        awaitHeld(n2);
    }

    @Test
    void aListenerThatThrowsDoesNotBlockTheNextElection() {
        ElectionNode.ElectionFactory throwing = (store, state, listener) -> strategy()
                .create(store, state, new org.hatask.internal.cluster.MastershipListener() {
                    @Override
                    public void onGained(long epoch) {
                        throw new IllegalStateException("deliberate");
                    }

                    @Override
                    public void onLost(long epoch, String cause) {
                        throw new IllegalStateException("deliberate");
                    }
                });
        N n1 = start(ElectionNode.node("n1", 1, true), session(), throwing);
        await().until(n1::isMaster);
        n1.write(StoreWrite.delete(paths.master(), StoreWrite.ANY_VERSION));
        await().until(() -> n1.epoch() == 2);
    }

    @Test
    void aClosedMasterIsReplacedWithoutWaitingForItsSessionToExpire() {
        N n1 = start("n1", LONG_SESSION);
        awaitHeld(n1);
        N n2 = start("n2", LONG_SESSION);
        awaitInElection(n2);
        n1.close();
        await().until(n2::isMaster);
    }

    @Test
    void aMasterStopsSoonWhenTheStoreIsGone() throws Exception {
        N n1 = startAsMaster("n1");
        stopStore();
        await().until(() -> n1.status().state() != Coordination.Connectivity.CONNECTED);
        assertThat(CompletableFuture.runAsync(n1::close, work -> new Thread(work).start()))
                .succeedsWithin(ElectionNode.SOON);
    }

    @Test
    @Extended
    void twoNodesThatDeposeEachOtherAreNeverMasterAtTheSameInstant() throws InterruptedException {
        N n1 = startAsMaster("n1");
        N n2 = start("n2");
        // Only a member accepts operator commands.
        await().until(() -> n1.state.view().members().size() == 2
                && n2.state.view().members().size() == 2
                && n2.masterId().equals("n1"));
        AtomicBoolean stop = new AtomicBoolean();
        AtomicReference<String> overlap = new AtomicReference<>();
        Map<Long, String> owners = new ConcurrentHashMap<>();
        Thread observer = new Thread(() -> observe(n1, n2, stop, overlap, owners));
        observer.start();
        for (int round = 1; round <= 20; round++) {
            boolean first = awaitMaster(n1, n2) == n1;
            long epoch = Math.max(n1.epoch(), n2.epoch());
            depose(first ? n1 : n2, first ? n2 : n1);
            // Wait for the observer too, which otherwise might not be scheduled during a short term.
            await().pollInterval(PAUSE).until(() -> owners.keySet().stream().anyMatch(seen -> seen > epoch));
        }
        stop.set(true);
        observer.join();
        assertThat(overlap.get()).isNull();
        assertThat(gained(n1)).filteredOn(gained(n2)::contains).isEmpty();
        assertThat(gained(n1).size() + gained(n2).size()).isGreaterThanOrEqualTo(20);
        for (N node : List.of(n1, n2)) {
            for (int i = 0; i + 1 < node.events.size(); i += 2) {
                assertThat(node.events.get(i)).startsWith("gained ");
                assertThat(node.events.get(i + 1)).startsWith("lost ");
            }
        }
    }

    /** Simulates two machines that have the same bridge address and the same {@code ha.node.id}. */
    @Test
    void aNewcomerWithTheSameIdAndAddressWaitsUntilTheMasterHasLeft() {
        N n1 = startAsMaster("n1");
        Node same = n1.node;
        Node twin = aNode(same.id(), "twin")
                .at(same.uri())
                .startedAt(same.startedAt())
                .build()
                .withState(same.state());

        N n2 = start(twin);

        await().untilAsserted(() -> assertThat(n2.status().problem()).contains("Node id 'n1' is in use"));
        assertThat(n1.state.view().isJoined()).isTrue();
        assertThat(n1.isMaster()).isTrue();
        assertThat(n1.events).containsExactly("gained 1");

        n1.close();
        awaitHeld(n2);
    }

    // ---- an unhealthy master

    @Test
    void aMasterThatPrefersOthersHandsOverAndLaterReentersTheElection() {
        N n1 = startAsMaster("n1");
        N n2 = start("n2");
        awaitCandidate(n2);

        n1.preferOtherNodes("n1 is suspect");

        awaitHeld(n2);
        assertThat(n1.events).containsExactly("gained 1", "lost 1: n1 is suspect");
        await().during(Duration.ofMillis(600)).until(n2::isMaster);
        n1.preferOtherNodes(null);
        awaitCandidate(n1);
        n2.election().resign("test", ElectionNode.SOON);
        awaitHeld(n1);
    }

    @Test
    void aMasterYieldsOnlyToAFitNodeAndAClusterOfUnfitNodesHasAMaster() {
        N n1 = startAsMaster("n1");
        N n2 = start("n2");
        awaitCandidate(n2);
        n2.publish(new NodeMarks(true, null, Map.of(), null, false, Map.of(), List.of()));
        await().until(() ->
                n1.state.view().members().stream().anyMatch(node -> node.marks().starting()));

        n1.preferOtherNodes("n1 is broken");
        await().during(Duration.ofMillis(500)).until(n1::isMaster);
        N n3 = start("n3");

        awaitHeld(n3);
        assertThat(n2.events).isEmpty();
        n3.close();
        await().until(() -> n1.isMaster() || n2.isMaster());
    }

    @Test
    void aNodeThatPrefersOthersLeadsWhileNoOtherNodeCan() {
        N n1 = startAsMaster("n1");
        n1.preferOtherNodes("n1 is suspect");
        await().during(Duration.ofMillis(500)).until(n1::isMaster);

        N n2 = start("n2");

        awaitHeld(n2);
        n2.close();
        awaitHeld(n1);
    }

    @Test
    void aPromotedMasterThatPrefersOthersIsReplacedAndItsPromotionEnds() {
        N n1 = start("n1", LONG_SESSION);
        awaitHeld(n1);
        N n2 = start("n2", LONG_SESSION);
        awaitInElection(n2);
        assertThat(n1.submit(CommandKind.PROMOTE, "n2").result()).isEqualTo(CommandResult.DONE);
        awaitInElection(n1);

        n2.preferOtherNodes("n2 is suspect");

        await().until(n1::isMaster);
        await().until(() -> n1.state.view().commands().appointment() == null);
        n2.preferOtherNodes(null);
        await().during(Duration.ofSeconds(1)).until(n1::isMaster);
        assertThat(n1.state.view().commands().actions())
                .extracting(OperatorAction::result)
                .containsExactly(CommandResult.DONE);
    }

    @Test
    void aPromotionOfANodeThatPrefersOthersFailsWithTheReason() {
        N n1 = start("n1", LONG_SESSION);
        awaitHeld(n1);
        N n2 = start("n2", LONG_SESSION);
        awaitInElection(n2);
        // The mark is not published yet, so n1 accepts the command.
        n2.state.updateSelf(self ->
                self.withMarks(new NodeMarks(false, null, Map.of(), "n2 is suspect", false, Map.of(), List.of())));

        OperatorAction action = n1.submit(CommandKind.PROMOTE, "n2");

        assertThat(action.result()).isEqualTo(CommandResult.FAILED);
        assertThat(action.message()).contains("n2 does not lead while another node can: n2 is suspect");
        await().until(n1::isMaster);
    }

    // ---- a master whose process has died

    @Test
    void aMasterThatTwoOthersMissIsDeposedWithoutWaitingForItsSession() {
        N n1 = startAsMaster("n1");
        N n2 = start("n2");
        N n3 = start("n3");
        awaitCandidate(n2);
        awaitCandidate(n3);
        Master first = n2.state.view().master();

        n2.election().reportMasterDead(first);
        await().during(Duration.ofMillis(500)).until(n1::isMaster);
        n3.election().reportMasterDead(first);

        // n1 is alive, as behind a rejecting firewall.
        // The node is deposed anyway, detects that, and re-enters the election.
        await().until(() -> n1.events.size() >= 2);
        assertThat(n1.events.get(1)).startsWith("lost 1: was deposed");
        await().pollInterval(PAUSE).until(() -> Math.max(n2.epoch(), n3.epoch()) == 2 || n1.epoch() >= 2);
        await().until(() -> n2.election().history().size() >= 2
                && n2.election().history().get(1).cause().equals("the process of n1 is gone, as seen by n2 and n3"));
        await().until(() -> n2.memberIds().size() == 3);
    }

    @Test
    void inAClusterOfTwoOneFailureReportDeposesTheMaster() {
        N n1 = startAsMaster("n1");
        N n2 = start("n2");
        awaitCandidate(n2);

        n2.election().reportMasterDead(n2.state.view().master());

        await().pollInterval(PAUSE).until(() -> n1.events.size() >= 2);
        await().until(() -> n1.epoch() + n2.epoch() >= 2);
    }

    @Test
    void aWithdrawnWitnessDoesNotCount() {
        N n1 = startAsMaster("n1");
        N n2 = start("n2");
        N n3 = start("n3");
        awaitCandidate(n2);
        awaitCandidate(n3);
        Master master = n2.state.view().master();

        n2.election().reportMasterDead(master);
        await().until(() -> List.of("1~n2").equals(n3.names(paths.gone())));
        n2.election().reportMasterAlive(master);
        await().until(() -> List.of().equals(n3.names(paths.gone())));
        n3.election().reportMasterDead(master);

        await().during(Duration.ofMillis(500)).until(n1::isMaster);
        assertThat(n1.events).containsExactly("gained 1");
    }

    @Test
    void aFailureReportForAnotherEpochDoesNotDeposeTheMaster() {
        N n1 = startAsMaster("n1");
        N n2 = start("n2");
        awaitCandidate(n2);
        Master master = n2.state.view().master();

        n2.election()
                .reportMasterDead(
                        new Master(master.nodeId(), master.incarnation(), 99, master.since(), master.cause()));
        byte[] nothing = new byte[0];
        n1.write(StoreWrite.create(paths.gone() + "/junk", nothing));
        n1.write(StoreWrite.create(paths.gone() + "/1~nobody", nothing));

        await().during(Duration.ofMillis(500)).until(n1::isMaster);
    }

    // ---- operator commands, which override every strategy

    @Test
    void aPromotionWaitsForRunningTasksAndLastsUntilThePromotedNodeStops() {
        N n1 = startAsMaster("n1");
        N n2 = start("n2");
        N n3 = start("n3");
        awaitCandidate(n2);
        awaitCandidate(n3);
        CompletableFuture<Void> running = new CompletableFuture<>();
        n1.tasksFinished = running;

        CompletableFuture<OperatorAction> order = n3.submitAsync(CommandKind.PROMOTE, "n2", null);
        await("the hand-over waits").until(() -> running.getNumberOfDependents() > 0);

        await().during(Duration.ofMillis(300)).until(n1::isMaster);
        running.complete(null);
        assertThat(order).succeedsWithin(ElectionNode.SOON).satisfies(action -> {
            assertThat(action.result()).isEqualTo(CommandResult.DONE);
            assertThat(action.message()).contains("n2 is master of epoch 2");
            assertThat(action.via()).isEqualTo("n3");
        });
        assertThat(n1.events).containsExactly("gained 1", "lost 1: alice promoted n2");
        assertThat(n2.events.get(0)).isEqualTo("gained 2");
        awaitCandidate(n1);
        await().during(Duration.ofMillis(800)).until(n2::isMaster);
        await().untilAsserted(() -> assertThat(n1.election().history())
                .extracting(MasterChange::cause)
                .last()
                .isEqualTo("n1 handed over: alice promoted n2"));

        n2.close();

        awaitMaster(n1, n3);
        assertThat(Math.max(n1.epoch(), n3.epoch())).isEqualTo(3);
    }

    @Test
    void aDemotedMasterHandsOverAndDoesNotComeBackWhileAnotherCanLead() {
        N n1 = startAsMaster("n1");
        N n2 = start("n2");
        awaitCandidate(n2);

        assertThat(n2.submit(CommandKind.DEMOTE, "n1").result()).isEqualTo(CommandResult.DONE);

        assertThat(n2.isMaster()).isTrue();
        await().during(Duration.ofMillis(1000)).until(n2::isMaster);
        n2.close();
        awaitHeld(n1);
        assertThat(n1.epoch()).isEqualTo(3);
    }

    @Test
    void aDrainedMasterHandsOverAndStaysOutUntilItIsResumed() {
        N n1 = startAsMaster("n1");
        N n2 = start("n2");
        awaitCandidate(n2);

        assertThat(n1.submit(CommandKind.DRAIN, "n1").result()).isEqualTo(CommandResult.DONE);

        assertThat(n2.epoch()).isEqualTo(2);
        for (N node : List.of(n1, n2)) {
            await().until(() -> node.stateOf("n1") == NodeState.DRAINED);
        }
        assertThat(n1.state.view().self().state()).isEqualTo(NodeState.DRAINED);
        // The drain also holds after a restart, and when the node is alone.
        n1.close();
        N again = start("n1");
        await().until(() -> again.stateOf("n1") == NodeState.DRAINED);
        n2.close();
        await().during(Duration.ofMillis(800)).until(() -> !again.isMaster());

        assertThat(again.submit(CommandKind.RESUME, "n1").result()).isEqualTo(CommandResult.DONE);

        awaitHeld(again);
        await().until(() -> again.stateOf("n1") == NodeState.UP);
    }

    @Test
    void aNodeThatWouldHandOverAtOnceIsNotPromoted() {
        N n1 = startAsMaster("n1");
        start("n2").preferOtherNodes("n2 is broken");
        await().until(() ->
                n1.state.view().members().stream().anyMatch(node -> node.marks().handOver() != null));

        assertThat(refusal(n1, CommandKind.PROMOTE, "n2", null)).contains("n2 is broken");
        assertThat(n1.isMaster()).isTrue();
    }

    @Test
    void oneOfTwoConcurrentPromotionsIsRefusedAndChangesNothing() {
        N n1 = startAsMaster("n1");
        N n2 = start("n2");
        N n3 = start("n3");
        awaitCandidate(n2);
        awaitCandidate(n3);
        // The command that is stored first stays in progress until the other command has a result.
        n1.tasksFinished = new CompletableFuture<>();

        CompletableFuture<OperatorAction> first = n2.submitAsync(CommandKind.PROMOTE, "n2", null);
        CompletableFuture<OperatorAction> second = n3.submitAsync(CommandKind.PROMOTE, "n3", null);
        CompletableFuture.anyOf(first, second).join();
        n1.tasksFinished.complete(null);

        List<OperatorAction> both = List.of(first.join(), second.join());
        assertThat(both)
                .extracting(OperatorAction::result)
                .containsExactlyInAnyOrder(CommandResult.DONE, CommandResult.REFUSED);
        String winner = both.get(0).result() == CommandResult.DONE ? "n2" : "n3";
        await().until(() -> n2.masterId().equals(winner));
        await().during(Duration.ofMillis(500)).until(() -> n2.masterId().equals(winner));
        // The history contains both commands.
        await().untilAsserted(() -> assertThat(n2.state.view().commands().actions())
                .extracting(OperatorAction::result)
                .containsExactlyInAnyOrder(CommandResult.DONE, CommandResult.REFUSED));
    }

    @Test
    void commandsForTasksDuringAnOutageReachTheHistoryAfterwards() throws Exception {
        N n1 = startAsMaster("n1");
        SectionCommand pause = new SectionCommand(
                "1",
                "durable",
                "PAUSE",
                Map.of("task", "mail"),
                "alice",
                null,
                "n1",
                Instant.EPOCH,
                CommandResult.DONE,
                null,
                null,
                null);

        stopStore();
        n1.record(pause);
        restartStore();

        await().untilAsserted(
                        () -> assertThat(n1.state.view().commands().history()).containsExactly(pause));
    }

    @Test
    void invalidCommandsAreRefusedWithARemedyAndChangeNothing() {
        N n1 = startAsMaster("n1");
        N n2 = start("n2");
        start(ElectionNode.node("n9", 9, false));
        awaitCandidate(n2);
        await().until(() -> n1.memberIds().size() == 3);

        assertThat(refusal(n1, CommandKind.PROMOTE, "n7", null))
                .contains("no member n7")
                .contains("n1, n2 and n9");
        assertThat(refusal(n1, CommandKind.PROMOTE, "n9", null)).contains("ha.node.master-eligible");
        assertThat(refusal(n1, CommandKind.PROMOTE, "n1", null)).contains("is master already");
        assertThat(refusal(n1, CommandKind.PROMOTE, "n2", 7L))
                .contains("epoch 7")
                .contains("in epoch 1");
        assertThat(refusal(n1, CommandKind.DEMOTE, "n2", null)).contains("the master is n1");
        assertThat(refusal(n1, CommandKind.RESUME, "n2", null)).contains("not drained");
        assertThat(n1.submit(CommandKind.DRAIN, "n2").result()).isEqualTo(CommandResult.DONE);
        await().until(() -> n1.stateOf("n2") == NodeState.DRAINED);
        assertThat(refusal(n1, CommandKind.PROMOTE, "n2", null)).contains("resume it first");
        assertThat(refusal(n1, CommandKind.DRAIN, "n1", null)).contains("no other node could be");
        assertThat(n1.epoch()).isEqualTo(1);
        assertThat(n1.events).containsExactly("gained 1");
    }

    private static String refusal(ElectionNode node, CommandKind kind, String id, Long epoch) {
        OperatorAction action = node.submit(kind, id, epoch);
        assertThat(action.result()).as("%s of %s", kind, id).isEqualTo(CommandResult.REFUSED);
        return action.message();
    }

    @Test
    void withoutTheStoreACommandIsRefusedImmediately() throws Exception {
        N n1 = startAsMaster("n1");
        stopStore();
        await().until(() -> n1.status().state() != Coordination.Connectivity.CONNECTED);

        assertThat(refusal(n1, CommandKind.PROMOTE, "n1", null)).contains("not connected to");
    }

    @Test
    void commandsSurviveAStoreThatComesBackEmpty() throws Exception {
        N n1 = startAsMaster("n1");
        N n2 = start("n2");
        awaitCandidate(n2);
        assertThat(n1.submit(CommandKind.DRAIN, "n2").result()).isEqualTo(CommandResult.DONE);
        await().until(() -> n2.stateOf("n2") == NodeState.DRAINED);
        emptyStore();

        await().until(() -> n1.isMaster() && n1.memberIds().size() == 2);
        await().until(() -> {
            StoreRecord stored = n1.read(paths.assigned());
            return stored != null
                    && RecordCodec.readCommands(stored.value())
                            .filter(orders -> orders.isDrained("n2"))
                            .isPresent();
        });
        assertThat(n2.stateOf("n2")).isEqualTo(NodeState.DRAINED);
    }

    @Test
    void earlierCommandsStayInForceIfTheirRecordIsUnreadable() {
        N n1 = startAsMaster("n1");
        N n2 = start("n2");
        awaitCandidate(n2);
        assertThat(n1.submit(CommandKind.DRAIN, "n2").result()).isEqualTo(CommandResult.DONE);
        await().until(() -> n1.stateOf("n2") == NodeState.DRAINED);

        assertThat(n1.write(StoreWrite.set(
                        paths.assigned(), "junk".getBytes(StandardCharsets.UTF_8), StoreWrite.ANY_VERSION)))
                .isEqualTo(StoreResponse.ResultCode.DONE);

        await().during(Duration.ofMillis(400)).until(() -> n1.stateOf("n2") == NodeState.DRAINED && n1.isMaster());
        assertThat(n1.submit(CommandKind.RESUME, "n2").result()).isEqualTo(CommandResult.DONE);
        await().until(() -> n1.stateOf("n2") == NodeState.UP);
    }

    private static List<String> gained(ElectionNode node) {
        return node.events.stream().filter(event -> event.startsWith("gained ")).toList();
    }

    private static void observe(
            ElectionNode n1,
            ElectionNode n2,
            AtomicBoolean stop,
            AtomicReference<String> overlap,
            Map<Long, String> owners) {
        while (!stop.get()) {
            // With this order of reads, the condition is only true if both nodes were master at the same instant.
            long a = n1.epoch();
            long b = n2.epoch();
            if (a != 0 && b != 0 && n1.epoch() == a) {
                overlap.set("n1 in epoch " + a + " and n2 in epoch " + b);
            }
            note(owners, overlap, a, "n1");
            note(owners, overlap, b, "n2");
            LockSupport.parkNanos(100_000);
        }
    }

    private static void note(Map<Long, String> owners, AtomicReference<String> overlap, long epoch, String id) {
        if (epoch != 0) {
            String other = owners.putIfAbsent(epoch, id);
            if (other != null && !other.equals(id)) {
                overlap.set("epoch " + epoch + " had two masters");
            }
        }
    }

    // ---- helpers

    protected final N add(N node) {
        nodes.add(node);
        return node;
    }

    protected final N start(String id) {
        return start(id, session());
    }

    private N start(String id, Duration session) {
        return start(ElectionNode.node(id, 8000 + nodes.size(), true), session, strategy());
    }

    private N start(Node node) {
        return start(node, session(), strategy());
    }

    private N start(Node node, Duration session, ElectionNode.ElectionFactory strategy) {
        N started = add(newNode(node, session, strategy));
        started.start();
        return started;
    }

    protected final N startAsMaster(String id) {
        N node = start(id);
        awaitHeld(node);
        return node;
    }

    protected static void awaitHeld(ElectionNode node) {
        await().pollInterval(PAUSE).until(node::isNotifiedMaster);
    }

    protected static ElectionNode awaitMaster(ElectionNode... candidates) {
        await().pollInterval(PAUSE).until(() -> List.of(candidates).stream().anyMatch(ElectionNode::isMaster));
        return List.of(candidates).stream()
                .filter(ElectionNode::isMaster)
                .findFirst()
                .orElseThrow();
    }

    /**
     * Waits until the node is a candidate with a valid lease, sees the master, and all nodes see each other. Operator commands are checked
     * against that view.
     */
    protected final void awaitCandidate(N node) {
        await().until(node::hasValidLease);
        awaitInElection(node);
    }

    /** Does not wait for the candidate's lease, which is first renewed after a quarter of the session timeout. */
    private void awaitInElection(N node) {
        await().until(() -> nodes.stream().allMatch(other -> seesMember(node, other) && seesMember(other, node))
                && nodes.stream()
                        .anyMatch(other -> other.isMaster() && node.masterId().equals(other.node.id()))
                && isCandidate(node));
    }

    private static boolean seesMember(ElectionNode one, ElectionNode other) {
        return one.memberIds().contains(other.node.id());
    }

    protected boolean isCandidate(N node) throws Exception {
        String own = node.node.id() + "~" + node.node.incarnation();
        List<String> names = node.names(paths.election());
        return names != null && names.stream().anyMatch(name -> name.startsWith(own));
    }
}
