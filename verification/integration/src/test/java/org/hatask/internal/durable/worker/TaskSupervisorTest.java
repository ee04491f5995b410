package org.hatask.internal.durable.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.clearInvocations;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.times;
import static org.mockito.Mockito.verify;

import java.sql.Connection;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.NodeLoss;
import org.hatask.TaskReassignedEvent;
import org.hatask.TaskState;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.H2Stores;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.ScheduledRun;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.execute.Tasks;
import org.hatask.support.Extended;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests the recovery of tasks whose node dies between any two writes. */
@Timeout(60)
class TaskSupervisorTest {

    private static final Node SELF = node("a", NodeState.UP);
    private static final Node OTHER = node("b", NodeState.UP);

    private static final Duration RETENTION = Duration.ofDays(1);

    @RegisterExtension
    private final H2Stores stores = new H2Stores();

    private final SettableClock clock = new SettableClock();
    private final TaskStore store = stores.openWithClock(clock);
    private final WorkerLease lease = new WorkerLease(
            store, new TaskStoreMonitor(Clock.systemUTC()), SELF, Duration.ofMinutes(1), () -> 0, () -> {});
    private final List<TaskReassignedEvent> events = new ArrayList<>();
    private final AtomicInteger changed = new AtomicInteger();
    private final ClusterState cluster = new ClusterState(SELF, Runnable::run);
    private final List<String> limited = new ArrayList<>();
    private final AtomicLong nanos = new AtomicLong();
    private final TaskSupervisor supervisor = new TaskSupervisor(
            store,
            EngineInternals.writer(store),
            lease,
            nanos::get,
            events::add,
            changed::incrementAndGet,
            limited::contains);
    private final Housekeeper housekeeper =
            new Housekeeper(store, EngineInternals.writer(store), lease, RETENTION, List.of(), nanos::get);

    private static Node node(String id, NodeState state) {
        return aNode(id, "incarnation-" + id).build().withState(state);
    }

    @BeforeEach
    void join() {
        cluster.addListener(supervisor);
        cluster.setMembers(List.of(SELF, OTHER), OperatorCommands.NONE);
        lease.renew();
    }

    @AfterEach
    void leave() {
        lease.release();
    }

    private static String workerOf(Node node) {
        return node.incarnation() + ".1";
    }

    private TaskRecord running(String id, int maxAttempts, NodeLoss onNodeLoss) {
        store.workers().register(workerOf(OTHER), "b", OTHER.incarnation(), Duration.ofMinutes(1));
        store.submit(
                List.of(TaskRecord.draft(id, "task", "[]", store.now(), "a", null, Duration.ZERO, null, maxAttempts)
                        .toRecord()));
        return change(task(id).claimedBy(new Lease(workerOf(OTHER), "b"), store.now(), 0, onNodeLoss));
    }

    private TaskRecord running(String id, int maxAttempts) {
        return running(id, maxAttempts, NodeLoss.RERUN);
    }

    private TaskRecord change(TaskRecord changed) {
        assertThat(TestWrites.write(store, changed)).isTrue();
        return task(changed.id());
    }

    private TaskRecord task(String id) {
        return store.find(List.of(id)).get(0);
    }

    private void die(Node node) {
        cluster.setMembers(
                cluster.view().members().stream()
                        .filter(member -> !member.isSameProcessAs(node))
                        .toList(),
                OperatorCommands.NONE);
        supervisor.supervise();
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aCleanRecoveryLogsNoWarning(CapturedOutput output) {
        running("t", 1);

        die(OTHER);

        assertThat(output)
                .contains("Recovered the durable tasks of lost node b")
                .doesNotContain("FAILED", "WARN");
    }

    @Test
    void taskThatHadNotBegunOnADeadNodeIsReassignedEvenWithoutRetry() {
        change(Transitions.excuseAttempt(running("t", 1), 1));

        die(OTHER);

        assertThat(task("t").state()).isEqualTo(TaskState.PENDING);
        assertThat(task("t").nodeDeaths()).isZero();
        assertThat(events).containsExactly(TaskReassignedEvent.of("task", "t", "b", TaskState.PENDING));
        assertThat(changed).hasValue(1);
    }

    @Test
    void taskThatMayHaveBegunRunsAgainUnlessItHasFailOnNodeLoss() {
        running("again", 1);
        running("once", 2, NodeLoss.FAIL);

        die(OTHER);

        assertThat(task("again").state()).isEqualTo(TaskState.PENDING);
        assertThat(task("once").state()).isEqualTo(TaskState.FAILED);
        assertThat(task("once").failure()).extracting(TaskFailure::kind).isEqualTo(TaskFailure.Kind.OUTCOME_UNKNOWN);
    }

    /** The node may only be disconnected, and then stops its run when its lease expires. */
    @Test
    void aScheduleWaitsUntilANodeThatHasLeftCannotRunItAnyMore() {
        startSchedules();

        die(OTHER);
        assertThat(task("RERUN").state()).isEqualTo(TaskState.RUNNING);
        assertThat(task("FAIL").state()).isEqualTo(TaskState.RUNNING);
        clock.ahead = lease.length();
        supervisor.supervise();

        assertThat(task("RERUN").state()).isEqualTo(TaskState.PENDING);
        assertThat(task("FAIL").state()).isEqualTo(TaskState.FAILED);
        assertThat(task("RERUN").dueAt()).isBeforeOrEqualTo(store.now());
    }

    @Test
    void aNewlyStartedNodeWaitsForTheLeaseOfADisconnectedNodeBeforeReassigningItsTask() {
        limited.add("task");
        TaskRecord before = running("t", 2);
        die(OTHER);
        TaskSupervisor started = new TaskSupervisor(
                store, EngineInternals.writer(store), lease, nanos::get, events::add, () -> {}, limited::contains);

        clock.ahead = lease.length().minusMillis(1);
        started.supervise();
        assertThat(task("t")).isEqualTo(before);

        clock.ahead = lease.length();
        started.supervise();
        assertThat(task("t").state()).isEqualTo(TaskState.PENDING);
    }

    @Test
    void aKillDuringAShutdownDoesNotCountAsANodeDeath() {
        running("t", 1);
        store.workers().markStopping(OTHER.incarnation());

        die(OTHER);

        assertThat(task("t").state()).isEqualTo(TaskState.PENDING);
        assertThat(task("t").nodeDeaths()).isZero();
    }

    @Test
    void theRowOfAnEndedWorkerIsDeletedAfterAnHour() {
        running("t", 1);
        die(OTHER);
        store.runMaintenance();
        assertThat(store.workers().endedWorkers()).hasSize(1);

        clock.ahead = Duration.ofMinutes(62);
        store.runMaintenance();

        assertThat(store.workers().endedWorkers()).isEmpty();
        assertThat(store.workers().ids()).containsExactly(lease.worker());
    }

    @Test
    void theScheduledRunOfAKilledNodeRestartsAtOnce() {
        startSchedules();
        die(OTHER);

        supervisor.onProcessDied(OTHER.incarnation());
        supervisor.supervise();

        assertThat(task("RERUN").isDue(store.now())).isTrue();
    }

    private void startSchedules() {
        store.workers().register(workerOf(OTHER), "b", OTHER.incarnation(), Duration.ofMinutes(1));
        for (NodeLoss onNodeLoss : NodeLoss.values()) {

            String id = onNodeLoss.name();
            store.submit(List.of(TaskRecord.draft(id, "task", "[]", store.now(), "a", null, Duration.ZERO, null, 1)
                    .toRecord()
                    .edit(draft -> draft.schedule = new ScheduledRun(id, store.now()))));
            change(task(id).claimedBy(new Lease(workerOf(OTHER), "b"), store.now(), 0, onNodeLoss));
        }
    }

    @Test
    void finishedTaskOfADeadNodeIsNotChanged() {
        TaskRecord done = change(Transitions.markSucceeded(running("t", 2), store.now(), "1"));

        die(OTHER);

        assertThat(task("t")).isEqualTo(done);
        assertThat(events).isEmpty();
    }

    @Test
    void taskIsParkedAfterTheThirdNodeDeath() {
        change(Transitions.markLost(
                running("t", 9).edit(draft -> draft.nodeDeaths = 1), store.now(), "another died", 3));
        change(task("t").claimedBy(new Lease(workerOf(OTHER), "b"), store.now(), 0, NodeLoss.RERUN));

        die(OTHER);

        assertThat(task("t").state()).isEqualTo(TaskState.PARKED);
    }

    private TaskSupervisor supervisorOfClient() {
        TaskChanges writer =
                new TaskChanges(store, LeftToWorkerException::refuseFailure, _ -> {}, _ -> {}, store::change);
        return new TaskSupervisor(store, writer, lease, nanos::get, events::add, () -> {}, _ -> true);
    }

    @Test
    void aClientLeavesTheTasksThatWouldFailOrBeParkedAndLocksThemOnlyInOneRound() {
        running("again", 1);
        TaskRecord once = running("once", 1, NodeLoss.FAIL);
        TaskRecord crashing = change(running("crashing", 1).edit(draft -> draft.nodeDeaths = 2));
        store.workers().release(workerOf(OTHER));
        TaskSupervisor client = supervisorOfClient();

        client.supervise();
        assertThat(events).containsExactly(TaskReassignedEvent.of("task", "again", "b", TaskState.PENDING));
        assertThat(store.find(List.of("once", "crashing"))).containsExactlyInAnyOrder(once, crashing);

        clearInvocations(store);
        client.supervise();
        verify(store, never()).change(any(), any(), any());

        supervisor.supervise();
        assertThat(task("once").state()).isEqualTo(TaskState.FAILED);
        assertThat(task("crashing").state()).isEqualTo(TaskState.PARKED);
    }

    @Test
    void theTasksThatAClientLeavesHideNoOtherTask() {
        Lease lost = new Lease(workerOf(OTHER), "b");
        // The store returns the tasks in the order of their names, 200 at a time.
        List<TaskRecord> tasks = IntStream.rangeClosed(0, 200)
                .mapToObj(i -> TaskRecord.draft(
                                "t" + i, i < 200 ? "a" : "b", "[]", store.now(), "a", null, Duration.ZERO, null, 1)
                        .toRecord())
                .toList();
        TestWrites.writeAll(
                store,
                store.submit(tasks).stream()
                        .map(task -> task.claimedBy(
                                lost, store.now(), 0, task.task().equals("a") ? NodeLoss.FAIL : NodeLoss.RERUN))
                        .toList());

        supervisorOfClient().supervise();

        assertThat(events).containsExactly(TaskReassignedEvent.of("b", "t200", "b", TaskState.PENDING));
    }

    @Test
    void drainingNodeKeepsItsTasksUntilItReleasesThemOrItsLeaseExpires() {
        TaskRecord before = running("t", 2);
        Node stopping = node("b", NodeState.DRAINING);
        cluster.setMembers(List.of(SELF, stopping), OperatorCommands.NONE);

        die(stopping);

        assertThat(task("t")).isEqualTo(before);
    }

    @Test
    void nodeThatRejoinsBeforeTheNextRoundKeepsItsTasks() {
        TaskRecord before = running("t", 2);
        cluster.setMembers(List.of(SELF), OperatorCommands.NONE);
        cluster.setMembers(List.of(SELF, OTHER), OperatorCommands.NONE);

        supervisor.supervise();

        assertThat(task("t")).isEqualTo(before);
    }

    @Test
    void aLimitedTaskOfADisconnectedNodeKeepsItsClaimUntilTheNodeHasStoppedIt() {
        limited.add("task");
        TaskRecord before = running("t", 2);
        cluster.setMembers(List.of(SELF), OperatorCommands.NONE);

        supervisor.supervise();
        assertThat(task("t")).isEqualTo(before);

        supervisor.onProcessDied(OTHER.incarnation());
        supervisor.supervise();
        assertThat(task("t").state()).isEqualTo(TaskState.PENDING);
    }

    @Test
    void nodeThatIsBrieflyNotAMemberKeepsItsOwnWorkerRegistration() {
        die(SELF);

        assertThat(store.workers().ids()).contains(workerOf(SELF));
    }

    @Test
    void nodeWithoutALeaseReassignsNoTask() {
        TaskRecord before = running("t", 2);
        lease.release();

        die(OTHER);

        assertThat(task("t")).isEqualTo(before);
    }

    /** Simulates a locked row. */
    @Test
    void lockedTaskBlocksNeitherRecoveryNorExpiryOfOtherTasks() throws Exception {
        for (String id : List.of("t1", "t2", "t3")) {
            running(id, 1);
        }
        store.submit(List.of(
                TaskRecord.draft("old", "task", "[]", store.now(), "a", null, Duration.ZERO, Duration.ofMillis(1), 1)
                        .toRecord()));
        clock.ahead = Duration.ofMillis(10);
        Connection lock = stores.lock("t2");
        TaskSupervisor other = new TaskSupervisor(
                store,
                EngineInternals.writer(store),
                lease,
                System::nanoTime,
                events::add,
                changed::incrementAndGet,
                limited::contains);
        store.workers().release(workerOf(OTHER));

        other.supervise();
        new Housekeeper(store, EngineInternals.writer(store), lease, RETENTION, List.of(), System::nanoTime).runRound();
        lock.close();

        assertThat(List.of(task("t1").state(), task("t3").state())).containsOnly(TaskState.PENDING);
        assertThat(task("t2").state()).isEqualTo(TaskState.RUNNING);
        assertThat(task("old").state()).isEqualTo(TaskState.FAILED);
    }

    @Test
    void aForwardJumpOfTheStoresClockEndsNoLeaseBeforeItsNodeCanRenewIt() {
        WorkerLease shorter = new WorkerLease(
                store,
                new TaskStoreMonitor(clock),
                node("c", NodeState.UP),
                Duration.ofSeconds(3),
                nanos::get,
                () -> {});
        TaskSupervisor watching = new TaskSupervisor(
                store,
                EngineInternals.writer(store),
                shorter,
                nanos::get,
                events::add,
                changed::incrementAndGet,
                limited::contains);
        shorter.renew();
        renewForOneLength(shorter);
        store.workers().register(workerOf(OTHER), "b", OTHER.incarnation(), Duration.ofMinutes(1));
        watching.supervise();

        clock.ahead = clock.ahead.plusMinutes(2);
        watching.supervise();
        assertThat(store.workers().ids()).contains(workerOf(OTHER), shorter.worker());

        // A node that had time to renew its lease and did not is lost.
        renewForOneLength(shorter);
        watching.supervise();
        assertThat(store.workers().ids()).doesNotContain(workerOf(OTHER)).contains(shorter.worker());
    }

    @Test
    void aNodeThatHasLeftDuringAnOutageGetsALeaseLengthToReturn() {
        WorkerLease own = new WorkerLease(
                store,
                new TaskStoreMonitor(clock),
                node("c", NodeState.UP),
                Duration.ofSeconds(15),
                nanos::get,
                () -> {});
        TaskSupervisor watching = new TaskSupervisor(
                store, EngineInternals.writer(store), own, nanos::get, events::add, () -> {}, limited::contains);
        cluster.addListener(watching);
        own.renew();
        TaskRecord before = running("t", 1);

        nanos.addAndGet(Duration.ofSeconds(7).toNanos());
        cluster.setMembers(List.of(SELF), OperatorCommands.NONE);
        watching.supervise();
        assertThat(task("t")).isEqualTo(before);

        renewForOneLength(own);
        watching.supervise();
        assertThat(task("t").state()).isEqualTo(TaskState.PENDING);
    }

    private void renewForOneLength(WorkerLease renewed) {
        for (int second = 0; second < renewed.length().toSeconds(); second++) {
            nanos.addAndGet(Duration.ofSeconds(1).toNanos());
            clock.ahead = clock.ahead.plusSeconds(1);
            renewed.renew();
        }
        assertThat(renewed.isStable()).isTrue();
    }

    /** Stores tasks that finished the given time ago. */
    private void end(Duration before, List<String> ids) {
        store.submit(ids.stream()
                .map(id -> TaskRecord.draft(id, "task", "[]", store.now(), "a", null, Duration.ZERO, null, 1)
                        .toRecord())
                .toList());
        TestWrites.writeAll(
                store,
                store.find(ids).stream()
                        .map(task -> Transitions.cancel(task, store.now().minus(before)))
                        .toList());
    }

    private void runHousekeepingAfter(Duration time) {
        nanos.set(time.toNanos());
        housekeeper.runRound();
    }

    @Test
    void oldFinishedTasksAreDeletedEveryMinute() {
        end(RETENTION.minusHours(1), List.of("young"));
        end(RETENTION.plusHours(1), List.of("old"));

        runHousekeepingAfter(Duration.ofSeconds(59));
        assertThat(store.find(List.of("young", "old"))).hasSize(2);
        verify(store, never()).runMaintenance();

        runHousekeepingAfter(Duration.ofSeconds(60));
        assertThat(store.find(List.of("young", "old"))).containsExactly(task("young"));
        verify(store).runMaintenance();

        end(RETENTION.plusHours(1), List.of("old"));
        runHousekeepingAfter(Duration.ofSeconds(119));
        assertThat(store.find(List.of("young", "old"))).hasSize(2);
        runHousekeepingAfter(Duration.ofSeconds(120));
        assertThat(store.find(List.of("young", "old"))).containsExactly(task("young"));
        verify(store, times(2)).runMaintenance();
    }

    @Test
    void anyNumberOfOldFinishedTasksIsDeletedWithoutAPause() {
        List<String> ids = IntStream.range(0, 450).mapToObj(i -> "old" + i).toList();
        end(RETENTION.plusHours(1), ids);
        assertThat(store.find(ids)).hasSameSizeAs(ids);

        runHousekeepingAfter(Duration.ofMinutes(1));

        assertThat(store.find(ids)).isEmpty();
    }

    @Test
    @Extended
    void housekeepingDoesOneBatchPerRoundAndContinuesWhileWorkIsLeft() {
        List<String> ids = IntStream.range(0, Housekeeper.PRUNED_PER_ROUND + 7)
                .mapToObj(i -> "old" + i)
                .toList();
        end(RETENTION.plusHours(1), ids);
        nanos.set(Duration.ofMinutes(1).toNanos());

        supervisor.supervise();
        assertThat(store.find(ids)).as("a takeover does no housekeeping").hasSameSizeAs(ids);

        assertThat(housekeeper.runRound()).isTrue();
        assertThat(store.find(ids)).hasSize(7);
        assertThat(housekeeper.runRound()).isFalse();
        assertThat(store.find(ids)).isEmpty();
    }

    static class WithoutRetention {
        @HaTask(name = "task", delivery = Delivery.DURABLE)
        public void work() {}
    }

    static class WithShortRetention {
        @HaTask(name = "task", delivery = Delivery.DURABLE, retention = "1h")
        public void work() {}
    }

    private void pruneAs(Class<?> version) {
        List<TaskDefinition> tasks = List.of(Tasks.of(version, "work"));
        Housekeeper ofVersion =
                new Housekeeper(store, EngineInternals.writer(store), lease, RETENTION, tasks, nanos::get);
        nanos.addAndGet(Duration.ofMinutes(1).toNanos());
        ofVersion.runRound();
    }

    @Test
    void onlyADeclarationShortensARetention() {
        store.setRetention("task", Duration.ofDays(90));
        end(RETENTION.plusHours(1), List.of("old"));

        pruneAs(WithoutRetention.class);
        assertThat(store.find(List.of("old"))).hasSize(1);

        pruneAs(WithShortRetention.class);
        assertThat(store.find(List.of("old"))).isEmpty();
    }

    @Test
    void aShortRetentionEndsWithItsDeclaration() {
        pruneAs(WithShortRetention.class);
        end(Duration.ofHours(2), List.of("young"));

        pruneAs(WithoutRetention.class);

        assertThat(store.find(List.of("young"))).hasSize(1);
    }

    /** A clock that moves only when the test advances the time. */
    private static final class SettableClock extends Clock {

        private final Instant start = Instant.now();
        private volatile Duration ahead = Duration.ZERO;

        @Override
        public Instant instant() {
            return start.plus(ahead);
        }

        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            return this;
        }
    }
}
