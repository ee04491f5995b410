package org.hatask.internal.durable.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.TaskKey;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeMarks;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.dispatch.FakeHealthGate;
import org.hatask.internal.durable.H2Stores;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.admin.ActivityRecorder;
import org.hatask.internal.durable.flow.ClusterLimits;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.worker.StoreFailure;
import org.hatask.internal.durable.worker.WorkerStatus;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.health.Verdict;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the detector of node n1 on a real store, in simulated time. No worker claims the tasks. */
class StandstillDetectorTest {

    static class Jobs {
        @HaTask(delivery = Delivery.DURABLE)
        public void mail() {}

        @HaTask(delivery = Delivery.DURABLE, timeout = "1m")
        public void export() {}

        @HaTask(delivery = Delivery.DURABLE, slots = 2)
        public void print() {}

        @HaTask(delivery = Delivery.DURABLE, limit = @Limit(concurrency = 1))
        public void single() {}

        @HaTask(delivery = Delivery.DURABLE, limit = @Limit(rate = "1/1m"))
        public void slow() {}

        @HaTask(delivery = Delivery.DURABLE, limit = @Limit(ordered = true))
        public void book(@TaskKey String account) {}
    }

    @RegisterExtension
    private final H2Stores stores = new H2Stores();

    private Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private final TaskStore store = stores.openWithClock(() -> now);
    private final TaskRegistry registry =
            new TaskRegistry(Stream.of("mail", "export", "print", "single", "slow", "book")
                    .map(name -> Tasks.of(Jobs.class, name))
                    .toList());
    private final Node n1 = aNode("n1", "i1").build().withTaskStore(true);
    private final Node n2 = aNode("n2", "i2").build().withTaskStore(true);
    private final ClusterState cluster = new ClusterState(n1, Runnable::run);
    private final StandstillDetector detector = new StandstillDetector(
            store,
            registry,
            cluster::view,
            new Verdict(cluster::view, new FakeHealthGate(), System::nanoTime),
            new ClusterLimits(store, registry, cluster::view, () -> {}));
    private WorkerStatus worker = new WorkerStatus(name -> 1, Set.of(), Set.of(), null, null);
    private Set<String> paused = Set.of();

    StandstillDetectorTest() {
        cluster.setMembers(List.of(n1, n2), OperatorCommands.NONE);
    }

    private void submit(String task, String id, Duration delay) {
        TaskRecord record = TaskRecord.draft(id, "bean." + task, "[]", now, "n1", null, delay, null, 1)
                .toRecord();
        store.submit(List.of(task.equals("book") ? record.withFlow(new TaskFlow("a", 0, true, null)) : record));
    }

    private void submit(String task, String... ids) {
        Stream.of(ids).forEach(id -> submit(task, id, Duration.ZERO));
    }

    private void start(String id, String node) {
        store.change(id, task -> task.claimedBy(new Lease("w." + node, node), now, 0, NodeLoss.RERUN));
    }

    private void run(String id) {
        start(id, "n2");
        TestWrites.write(
                store, Transitions.markSucceeded(store.find(List.of(id)).get(0), now, "null"));
    }

    /** Checks every ten seconds as the engine does, and returns the ids of the first tasks that are reported at the end. */
    private List<String> stalledAfter(int seconds) {
        for (int passed = 0; passed < seconds; passed += 10) {
            now = now.plusSeconds(10);
            detector.check(new StandstillDetector.Backlog(store.waiting(), paused, Set.of()), worker);
        }
        return detector.standstill().tasks().stream()
                .map(tasks -> tasks.first().id())
                .toList();
    }

    private void failClaims() {
        worker = new WorkerStatus(name -> 1, Set.of(), Set.of(), new StoreFailure(now, now, "rejected"), null);
    }

    @Test
    void aDueTaskBesideAnIdleNodeIsReportedUntilItStarts() {
        submit("mail", "long", "a", "b");
        start("long", "n1");

        assertThat(stalledAfter(30)).isEmpty();
        assertThat(stalledAfter(10)).containsExactly("a");
        assertThat(detector.standstill().tasks().get(0).count()).isEqualTo(2);
        assertThat(detector.standstill().total()).isFalse();

        run("a");
        assertThat(stalledAfter(10)).isEmpty();
    }

    @Test
    void theTasksOfAHaltedNameAreReadOnlyWhileClaimsFail() {
        submit("book", "a");
        StandstillDetector.Backlog backlog =
                new StandstillDetector.Backlog(store.waiting(), Set.of(), Set.of("bean.book"));
        stores.jdbc().execute("DROP TABLE ha_task CASCADE");

        detector.check(backlog, worker);

        assertThat(detector.standstill()).isEqualTo(Standstill.NONE);
        failClaims();
        assertThatThrownBy(() -> detector.check(backlog, worker)).hasMessageContaining("ha_task");
    }

    private void failBeforeLastAttempt() {
        store.submit(List.of(TaskRecord.draft("a", "bean.mail", "[]", now, "n1", null, Duration.ZERO, null, 2)
                .toRecord()));
        start("a", "n1");
        TaskFailure failure = new TaskFailure(TaskFailure.Kind.THREW, "no", null);
        store.change("a", task -> Transitions.markFailed(task, now, failure, Duration.ZERO));
    }

    @Test
    void aLastAttemptIsReportedOnlyAfterItsTimeToWaitForAnotherNode() {
        failBeforeLastAttempt();

        assertThat(stalledAfter(40)).isEmpty();
        assertThat(stalledAfter(10)).containsExactly("a");
    }

    @Test
    void aLastAttemptGetsNoTimeToWaitForAnotherNodeInASingleNodeCluster() {
        cluster.setMembers(List.of(n1), OperatorCommands.NONE);
        failBeforeLastAttempt();

        assertThat(stalledAfter(40)).containsExactly("a");
    }

    @Test
    void aLastAttemptThatWaitsForAnotherNodeIsReportedIfClaimsFail() {
        failBeforeLastAttempt();
        failClaims();

        assertThat(stalledAfter(40)).containsExactly("a");
    }

    @Test
    void aNodeOnAnotherDatabaseServerIsReportedOnlyAfterTheTimeOfAFailover() {
        store.workers().register("w.2", "n2", "i2", Duration.ofHours(1));
        store.workers().confirmClaims("w.2", store.workers().serverId() + 1);
        stalledAfter(30);
        assertThat(detector.standstill()).isEqualTo(Standstill.NONE);

        stalledAfter(10);
        assertThat(detector.standstill().nodesOnOtherServers()).containsExactly("n2");

        store.workers().confirmClaims("w.2", store.workers().serverId());
        stalledAfter(10);
        assertThat(detector.standstill()).isEqualTo(Standstill.NONE);
    }

    @Test
    void failingClaimsAreATotalStandstillUnlessAnotherNodeStartsTasks() {
        submit("book", "a");
        submit("book", "later", Duration.ofHours(1));
        failClaims();

        assertThat(stalledAfter(40)).containsExactly("a");
        assertThat(detector.standstill().total()).isTrue();

        submit("mail", "b");
        start("b", "n2");
        assertThat(stalledAfter(10)).containsExactly("a");
        assertThat(detector.standstill().total()).isFalse();
    }

    @Test
    void failingClaimsAreReportedAlthoughTheFirstTaskKeepsChanging() {
        failClaims();
        submit("mail", "a", "b", "c", "d");

        for (String id : List.of("a", "b", "c")) {
            assertThat(stalledAfter(10)).isEmpty();
            store.change(id, task -> Transitions.cancel(task, now));
        }

        assertThat(stalledAfter(10)).containsExactly("d");
    }

    @Test
    void aBacklogThatCannotBeReadIsATotalStandstillOnceClaimsHaveFailedForLong() {
        failClaims();
        detector.onUnreadableBacklog(worker);
        assertThat(detector.standstill().total()).isFalse();

        StoreFailure lasting = new StoreFailure(now, now.plusSeconds(30), "rejected");
        detector.onUnreadableBacklog(new WorkerStatus(name -> 1, Set.of(), Set.of(), lasting, null));

        assertThat(detector.standstill().total()).isTrue();
    }

    @Test
    void outcomesThatCannotBeStoredAreATotalStandstillAlsoWithoutADueTask() {
        worker = new WorkerStatus(
                name -> 1, Set.of(), Set.of(), null, new StoreFailure(now, now.plusSeconds(30), "rejected"));

        assertThat(stalledAfter(10)).isEmpty();
        assertThat(detector.standstill().writeFailure()).isEqualTo(worker.writeFailure());
        assertThat(detector.standstill().total()).isTrue();
    }

    @Test
    void aTaskBehindFullSlotsIsReportedOnlyAfterARunningAttemptExceedsItsTimeout() {
        submit("mail", "hour", "a");
        submit("export", "minute");
        start("hour", "n1");
        start("minute", "n2");

        assertThat(stalledAfter(90)).isEmpty();
        assertThat(stalledAfter(10)).containsExactly("a");
    }

    interface Exports {
        @HaTask(name = "bean.export", delivery = Delivery.DURABLE, retry = @Retry, timeout = "1m")
        void export();
    }

    @Test
    void aClientDoesNotJudgeAnAttemptByTheTimeoutOfItsInterface() {
        TaskRegistry imports =
                new TaskRegistry(List.of(Tasks.ofBean(TaskDefinition.IMPORT_PREFIX + "x", Exports.class, "export")));
        StandstillDetector ofClient = new StandstillDetector(
                store,
                imports,
                cluster::view,
                new Verdict(cluster::view, new FakeHealthGate(), System::nanoTime),
                new ClusterLimits(store, imports, cluster::view, () -> {}));
        submit("export", "x", "y", "a");
        start("x", "n1");
        start("y", "n2");

        for (int minute = 0; minute < 5; minute++) {
            now = now.plusSeconds(60);
            ofClient.check(new StandstillDetector.Backlog(store.waiting(), Set.of(), Set.of()), worker);
        }

        assertThat(ofClient.standstill().tasks()).isEmpty();
    }

    @Test
    void aWaitingTaskIsReportedIfThisNodeHasAFreeOrOverdueSlot() {
        submit("mail", "x", "y", "a");
        start("x", "n1");
        start("y", "n2");
        assertThat(stalledAfter(60)).isEmpty();

        worker = new WorkerStatus(name -> 1, Set.of(), Set.of("bean.mail"), null, null);
        assertThat(stalledAfter(40)).containsExactly("a");
        worker = new WorkerStatus(name -> 1, Set.of("bean.mail"), Set.of(), null, null);
        assertThat(stalledAfter(10)).containsExactly("a");
    }

    @Test
    void tasksWaitForSlotsOnlyWhileAllNodesAreFullAndNothingElseHoldsThem() {
        submit("mail", "x", "a");
        submit("single", "running", "limited");
        submit("book", "ordered");
        submit("slow", "paused");
        paused = Set.of("bean.slow");
        submit("export", "justDue", Duration.ofSeconds(19));
        start("x", "n1");
        stalledAfter(10);
        assertThat(detector.waitingForSlots()).as("beside an idle node").isEmpty();

        start("running", "n2");
        stalledAfter(10);
        assertThat(detector.waitingForSlots()).containsExactly("bean.book", "bean.mail");

        worker = new WorkerStatus(name -> 1, Set.of("bean.mail"), Set.of(), null, null);
        stalledAfter(10);
        assertThat(detector.waitingForSlots()).containsExactly("bean.book", "bean.export");

        cluster.setMembers(List.of(n1.withTaskStore(false), n2), OperatorCommands.NONE);
        stalledAfter(10);
        assertThat(detector.waitingForSlots()).as("with only other nodes").containsExactly("bean.export", "bean.mail");

        Stream.of("a", "limited", "ordered", "justDue").forEach(this::run);
        stalledAfter(10);
        assertThat(detector.waitingForSlots()).isEmpty();
    }

    @Test
    void theWaitOfAnInterruptedTaskForASlotCountsFromItsNewDueTime() {
        submit("mail", "long", "here", "there");
        Stream.of("long", "there").forEach(id -> start(id, "n2"));
        start("here", "n1");
        now = now.plusSeconds(120);

        store.change("long", task -> Transitions.markInterrupted(task, now.plusSeconds(9), "Stopped."));

        assertThat(stalledAfter(10)).isEmpty();
        assertThat(detector.waitingForSlots()).isEmpty();
        assertThat(stalledAfter(10)).isEmpty();
        assertThat(detector.waitingForSlots()).containsExactly("bean.mail");
    }

    @Test
    void anotherNodeIsFullOnlyWithEnoughTasksInTheSameSlots() {
        worker = new WorkerStatus(name -> 2, Set.of(), Set.of(), null, null);
        submit("mail", "here", "mail1", "mail2", "mail3");
        submit("print", "print1", "print2", "print3");
        start("here", "n1");
        start("mail1", "n2");
        start("print1", "n2");
        stalledAfter(10);
        assertThat(detector.waitingForSlots()).isEmpty();

        start("print2", "n2");
        stalledAfter(10);
        assertThat(detector.waitingForSlots()).containsExactly("bean.print");

        start("mail2", "n2");
        stalledAfter(10);
        assertThat(detector.waitingForSlots()).containsExactly("bean.mail", "bean.print");
    }

    @Test
    void aTaskThatWaitsBesideAnIdleButUnfitNodeIsNotReported() {
        Node unfit = n2.withMarks(new NodeMarks(false, "disk full", Map.of(), null, false, Map.of(), List.of()));
        cluster.setMembers(List.of(n1, unfit), OperatorCommands.NONE);
        submit("mail", "x", "a");
        start("x", "n1");

        assertThat(stalledAfter(60)).isEmpty();
    }

    @Test
    void aBacklogThatDrainsAPauseAndADelayAreNotReported() {
        submit("export", "paused");
        paused = Set.of("bean.export");
        submit("single", "delayed", Duration.ofHours(1));
        submit("mail", "a", "b", "c", "d", "e", "f");

        for (String id : List.of("a", "b", "c", "d", "e", "f")) {
            assertThat(stalledAfter(20)).isEmpty();
            run(id);
        }
    }

    @Test
    void aTaskIsNotReportedWhileALimitOrAnOrderedKeyDelaysIt() {
        submit("single", "running", "limited");
        start("running", "n2");
        submit("slow", "rated");
        submit("book", "earlier", Duration.ofHours(1));
        submit("book", "ordered");
        assertThat(stalledAfter(90)).isEmpty();

        store.change("running", task -> Transitions.release(task, now.plusSeconds(3600)));
        store.change("earlier", task -> Transitions.cancel(task, now));

        assertThat(stalledAfter(40)).containsExactlyInAnyOrder("limited", "rated", "ordered");
    }

    @Test
    void aTaskBehindAnOrderedKeyIsReportedIfNoNodeMayRunIt() {
        cluster.setMembers(List.of(), OperatorCommands.NONE);
        submit("book", "earlier", Duration.ofHours(1));
        submit("book", "ordered");

        assertThat(stalledAfter(90)).containsExactly("ordered");
    }

    @Test
    void aKeyThatWaitsForItsTurnIsNotReportedWhileOtherTasksOfItsNameEnd() {
        ActivityRecorder activity = new ActivityRecorder(store, Map::of, System::nanoTime);
        submit("book", "a");
        TaskRecord running = store.find(List.of("a")).get(0).claimedBy(new Lease("w", "n2"), now, 0, NodeLoss.RERUN);

        for (int i = 0; i < 12; i++) {
            activity.countChange(new TaskChange(running, Transitions.markSucceeded(running, now, "null")));
            activity.flush();
            assertThat(stalledAfter(10)).isEmpty();
        }
        assertThat(stalledAfter(30)).containsExactly("a");
    }
}
