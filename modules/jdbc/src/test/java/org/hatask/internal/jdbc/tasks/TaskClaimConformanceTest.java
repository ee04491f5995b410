package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.hatask.internal.jdbc.tasks.SampleRecords.expired;
import static org.hatask.internal.jdbc.tasks.SampleRecords.failed;
import static org.hatask.internal.jdbc.tasks.SampleRecords.interrupted;
import static org.hatask.internal.jdbc.tasks.SampleRecords.lost;
import static org.hatask.internal.jdbc.tasks.SampleRecords.released;
import static org.hatask.internal.jdbc.tasks.SampleRecords.succeeded;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.hatask.NodeLoss;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskState;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.EndedWorker;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.RenewalResult;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.model.WaitingTasks;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the leases of workers, and which tasks a worker claims from a {@link TaskStore} in which order. */
abstract class TaskClaimConformanceTest extends TaskWriteConformanceTest {

    @Test
    void aWorkerThatIsNotRegisteredCannotRenew() {
        assertThat(store.workers().renew("w.1", LEASE, 0)).isEqualTo(RenewalResult.MISSING);
        register("w.1");
        assertThat(store.workers().renew("w.1", LEASE, 0)).isEqualTo(RenewalResult.RENEWED);
        assertThat(store.workers().ids()).containsExactly("w.1");
        store.workers().release("w.1");
        assertThat(store.workers().renew("w.1", LEASE, 0)).isEqualTo(RenewalResult.ENDED);
        assertThat(store.workers().ids()).isEmpty();
    }

    @Test
    void aRenewalReportsThatTheStoreHasLostAnEarlierRenewal() {
        register("w.1");
        assertThat(store.workers().renew("w.1", LEASE, 1)).isEqualTo(RenewalResult.BEHIND);
        assertThat(store.workers().renew("w.1", LEASE, 2)).isEqualTo(RenewalResult.RENEWED);
    }

    @Test
    void noWorkerClaimsOnAnotherServerUntilAllHaveConfirmedOrEnded() {
        List.of("w.1", "w.2", "w.3").forEach(this::register);
        submit(task("mail").build(store));
        store.workers().confirmClaims("w.2", store.workers().serverId() + 1);
        store.workers().confirmClaims("w.3", store.workers().serverId() + 1);
        store.workers().release("w.3");

        assertThat(store.workers().renew("w.2", LEASE, 0)).isEqualTo(RenewalResult.UNCONFIRMED);
        assertThat(store.claim(request("w.1", ALL, 1))).isEmpty();

        store.workers().confirmClaims("w.2", store.workers().serverId());
        assertThat(store.claim(request("w.1", ALL, 1))).hasSize(1);
    }

    @Test
    void aLostClaimCannotWriteAlthoughAnotherNodeHasGotTheSameNumber() {
        register("w.1");
        TaskRecord lost =
                submit(task("mail").build(store)).claimedBy(new Lease("w.2", "n2"), store.now(), 0, NodeLoss.RERUN);
        assertThat(store.claim(request("w.1", ALL, 1)))
                .extracting(TaskRecord::claimNo)
                .containsExactly(lost.claimNo());

        assertThat(store.journal().write(List.of(new JournalStore.Entry(lost, JournalStore.Kind.CHECKPOINT, "1", 0))))
                .isEmpty();
        assertThat(store.succeed(List.of(Transitions.markSucceeded(lost, store.now(), "1"))))
                .isEmpty();
    }

    @Test
    void aNodeThatIsCutOffClaimsNothingButMayRunItsTasksUntilItHasDied() {
        store.workers().register("w.1", "n1", "first", LEASE);
        store.workers().register("w.2", "n1", "second", LEASE);
        submit(task("mail").build(store));

        assertThat(store.workers().releaseNode("first", false)).isTrue();
        assertThat(store.workers().endedWorkers()).containsExactly(new EndedWorker("w.1", false, true));
        assertThat(store.workers().incarnations()).containsExactly("second");
        assertThat(store.workers().renew("w.1", LEASE, 0)).isEqualTo(RenewalResult.ENDED);
        assertThat(store.claim(request("w.1", ALL, 10))).isEmpty();

        store.workers().markStopping("first");
        assertThat(store.workers().releaseNode("first", true)).isTrue();
        assertThat(store.workers().releaseNode("first", false)).isFalse();
        assertThat(store.workers().endedWorkers()).containsExactly(new EndedWorker("w.1", true, false));
    }

    @Test
    void aClaimSkipsTasksWithTooManyNodeDeaths() {
        register("w.1");
        for (int deaths : List.of(2, 1)) {
            submit(task("mail").build(store).edit(draft -> draft.nodeDeaths = deaths));
        }

        assertThat(store.claim(new ClaimRequest(new Lease("w.1", "n1"), ALL, Set.of(), 9, false, List.of(), null, 1)))
                .extracting(TaskRecord::nodeDeaths)
                .containsExactly(1);
    }

    @Test
    void aWorkerIsExpiredWhenItsLeaseHasRunOut() {
        registerBriefly("w.1", Duration.ofMillis(200));
        register("w.2");
        eventually(() -> {
            store.workers().expire(store.now().plusSeconds(60));
            assertThat(store.workers().ids()).containsExactly("w.2");
        });
        assertThat(store.workers().renew("w.1", LEASE, 0)).isEqualTo(RenewalResult.ENDED);
    }

    @Test
    void aLateRenewalKeepsAWorkerThatHasNotBeenExpiredYet() {
        registerBriefly("w.1", Duration.ofMillis(1));
        Instant start = store.now();
        eventually(() -> assertThat(store.now()).isAfter(start.plusMillis(5)));
        assertThat(store.workers().renew("w.1", LEASE, 0)).isEqualTo(RenewalResult.RENEWED);
        store.workers().expire(store.now().plusSeconds(60));
        assertThat(store.workers().ids()).containsExactly("w.1");
    }

    @Test
    void theTasksOfAReleasedWorkerAreAbandoned() {
        register("w.1");
        register("w.2");
        TaskRecord leased = change(
                submit(task("mail").build(store)).claimedBy(new Lease("w.1", "n1"), store.now(), 0, NodeLoss.RERUN));
        TaskRecord running = change(
                submit(task("mail").build(store)).claimedBy(new Lease("w.1", "n1"), store.now(), 0, NodeLoss.RERUN));
        TaskRecord others = change(
                submit(task("mail").build(store)).claimedBy(new Lease("w.2", "n2"), store.now(), 0, NodeLoss.RERUN));
        submit(task("mail").build(store));
        assertThat(store.heldBy("w.1"))
                .as("heldBy returns summaries")
                .containsExactlyInAnyOrder(leased.summary(), running.summary());
        assertThat(store.abandoned(10, Set.of())).isEmpty();
        store.workers().release("w.1");
        eventually(() -> assertThat(store.abandoned(10, Set.of()))
                .as("abandoned returns complete records")
                .containsExactlyInAnyOrder(leased, running));
        assertThat(store.abandoned(1, Set.of())).hasSize(1);
        assertThat(store.abandoned(1, Set.of("unknown"))).hasSize(1);
        assertThat(store.abandoned(1, Set.of(leased.id()))).containsExactly(running);
        assertThat(store.abandoned(1, Set.of(running.id()))).containsExactly(leased);
        assertThat(store.heldBy("w.2")).containsExactly(others.summary());
        change(released(leased, store.now()));
        assertThat(store.abandoned(10, Set.of())).containsExactly(running);
        change(lost(running, store.now(), "gone"));
        assertThat(store.abandoned(10, Set.of())).isEmpty();
    }

    @Test
    void aFinishedTaskIsNotClaimedByAnyWorker() {
        register("w.1");
        TaskRecord running = change(
                submit(task("mail").build(store)).claimedBy(new Lease("w.1", "n1"), store.now(), 0, NodeLoss.RERUN));
        change(succeeded(running, store.now(), "1"));
        assertThat(store.heldBy("w.1")).isEmpty();
    }

    @Test
    void expiredTasksAtTheHeadOfAQueueDoNotBlockIt() {
        register("w.1");
        store.submit(IntStream.range(0, 400)
                .mapToObj(i -> task("mail")
                        .at(store.now().minusSeconds(60))
                        .timeToLive(Duration.ofSeconds(1))
                        .build(store))
                .toList());
        TaskRecord live = submit(task("mail").at(store.now().minusSeconds(5)).build(store));

        assertThat(store.claim(request("w.1", ALL, 2)))
                .extracting(TaskRecord::id)
                .containsExactly(live.id());
    }

    @Test
    void dueTasksAreClaimedOnceAndInOrder() {
        register("w.1");
        List<String> ids = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            ids.add(submit(task("mail").at(store.now().minusSeconds(60 - i)).build(store))
                    .id());
        }
        List<TaskRecord> first = store.claim(request("w.1", ALL, 3));
        assertThat(first).extracting(TaskRecord::id).containsExactlyElementsOf(ids.subList(0, 3));
        assertThat(first).allMatch(task -> task.isHeldBy("w.1"));
        assertThat(first.stream().filter(task -> task.state() == TaskState.RUNNING))
                .allMatch(task -> task.attempt() == 1 && task.epoch() == 7 && "n1".equals(task.lastNode()));
        assertThat(store.find(ids.subList(0, 3))).containsExactlyInAnyOrderElementsOf(first);
        assertThat(store.heldBy("w.1"))
                .containsExactlyInAnyOrderElementsOf(
                        first.stream().map(TaskRecord::summary).toList());
        assertThat(store.claim(request("w.1", ALL, 10)))
                .extracting(TaskRecord::id)
                .containsExactlyElementsOf(ids.subList(3, 5));
        assertThat(store.claim(request("w.1", ALL, 10))).isEmpty();
    }

    @Test
    void aWorkerClaimsOnlyTasksThatItCanExecute() {
        register("w.1");
        TaskRecord mail = submit(task("mail").build(store));
        submit(task("bill").build(store));
        assertThat(store.claim(request("w.1", Map.of("mail", WANTED), 10)))
                .extracting(TaskRecord::id)
                .containsExactly(mail.id());
        assertThat(store.claim(request("w.1", Map.of(), 10))).isEmpty();
    }

    @Test
    void anUnreadableTaskThatReturnsToItsQueueIsClaimedOnlyByAnotherNode() {
        store.workers().register("w.1", "n1", "old", Duration.ofHours(1));
        store.workers().register("w.2", "n2", "new", Duration.ofHours(1));
        TaskRecord task = change(Transitions.setAside(submit(task("mail").build(store)), "old", "unreadable"));
        assertThat(store.unreadableGroups()).singleElement().satisfies(group -> {
            assertThat(group.unreadableOn()).containsExactly("old");
            assertThat(store.unreadable(group, 10)).containsExactly(task.id());
        });

        change(Transitions.withDueTime(task, task.submittedAt().minusSeconds(60)));

        assertThat(store.claim(request("w.1", ALL, 10))).isEmpty();
        assertThat(store.claim(request("w.2", ALL, 10))).hasSize(1);
        assertThat(store.unreadableGroups()).isEmpty();
    }

    @Test
    void anUnregisteredWorkerClaimsNothing() {
        submit(task("mail").build(store));
        assertThat(store.claim(request("w.1", ALL, 10))).isEmpty();
        register("w.1");
        store.workers().release("w.1");
        assertThat(store.claim(request("w.1", ALL, 10))).isEmpty();
    }

    @Test
    void manyWorkersAtOnceNeverGetTheSameTask() throws Exception {
        store.submit(
                IntStream.range(0, 200).mapToObj(i -> task("mail").build(store)).toList());
        IntStream.range(0, 8).forEach(i -> register("w." + i));
        List<List<TaskRecord>> all = inParallel(8, i -> {
            List<TaskRecord> mine = new ArrayList<>();
            try (OtherView other = new OtherView()) {
                TaskStore view = i % 2 == 0 ? store : other.store;
                for (int round = 0; round < 1000 && !view.waiting().isEmpty(); round++) {
                    mine.addAll(view.claim(request("w." + i, ALL, 7)));
                }
            }
            return mine;
        });
        List<String> ids =
                all.stream().flatMap(List::stream).map(TaskRecord::id).toList();
        assertThat(ids).hasSize(200).doesNotHaveDuplicates();
    }

    @Test
    void aTaskIsNotDueBeforeItsTime() {
        register("w.1");
        TaskRecord later = submit(task("mail").delay(Duration.ofHours(1)).build(store));
        TaskRecord soon = submit(task("mail").delay(Duration.ofMillis(300)).build(store));
        eventually(() -> assertThat(store.claim(request("w.1", ALL, 10)))
                .extracting(TaskRecord::id)
                .containsExactly(soon.id()));
        assertThat(exactTime()).isAfterOrEqualTo(soon.dueAt());
        assertThat(find(later.id()).state()).isEqualTo(TaskState.PENDING);
    }

    @Test
    void aRetryIsDueAfterItsPause() {
        register("w.1");
        TaskRecord running = change(submit(task("mail").maxAttempts(2).build(store))
                .claimedBy(new Lease("w.1", "n1"), store.now(), 0, NodeLoss.RERUN));
        TaskFailure why = new TaskFailure(TaskFailure.Kind.THREW, "no", null);
        TaskRecord waiting = change(failed(running, store.now(), why, Duration.ofMillis(200)));
        eventually(() -> assertThat(store.claim(request("w.1", ALL, 10)))
                .extracting(TaskRecord::id)
                .containsExactly(waiting.id()));
        assertThat(exactTime()).isAfterOrEqualTo(waiting.dueAt());
    }

    private List<String> claimAs(String node, String... others) {
        ClaimRequest.Claimable wanted = new ClaimRequest.Claimable(0, Set.of(others), NodeLoss.RERUN, false, false);
        return claimIds(new ClaimRequest(
                new Lease("w.1", node),
                Map.of("mail", wanted),
                Set.of(),
                1,
                false,
                List.of(),
                null,
                Integer.MAX_VALUE));
    }

    /** Returns a due task that has failed on each of the nodes, and has one attempt left. */
    private TaskRecord failedOn(Instant time, String... nodes) {
        TaskRecord task = task("mail").maxAttempts(nodes.length + 1).build(store);
        TaskFailure why = new TaskFailure(TaskFailure.Kind.THREW, "no", null);
        for (String node : nodes) {
            task = Transitions.markFailed(
                    task.claimedBy(new Lease("w.1", node), time, 0, NodeLoss.RERUN), time, why, Duration.ZERO);
        }
        return task;
    }

    @Test
    void aTaskAvoidsTheNodesOnWhichItHasFailedUntilItHasFailedOnAll() {
        register("w.1");
        String id = submit(failedOn(store.now().minusSeconds(1), "n-3", "n1", "n22"))
                .id();

        assertThat(claimAs("n1", "n22", "n2")).isEmpty();
        assertThat(claimAs("n22", "n1", "n_3")).isEmpty();
        assertThat(claimAs("n1", "n22", "n-3")).containsExactly(id);

        id = submit(failedOn(store.now().minusSeconds(1), "n1", "n22")).id();
        assertThat(claimAs("n2", "n1", "n22", "n3")).containsExactly(id);
    }

    @Test
    void theAvoidanceEndsAfterItsTimeOrWithRunNowAndBlocksNoOtherTask() {
        register("w.1");
        List<TaskRecord> avoiding = Stream.generate(() -> failedOn(store.now().minusSeconds(2), "n1"))
                .limit(320)
                .toList();
        store.submit(avoiding);
        String old = submit(failedOn(store.now().minusSeconds(46), "n1")).id();
        String fresh = submitDue("mail", 0, 0, null);

        assertThat(claimAs("n1", "n2")).containsExactly(old);
        Awaitility.await().untilAsserted(() -> assertThat(claimAs("n1", "n2")).containsExactly(fresh));
        assertThat(claimAs("n1", "n2")).isEmpty();

        store.change(avoiding.get(0).id(), task -> Transitions.runNow(task, store.now()));
        assertThat(claimAs("n1", "n2")).containsExactly(avoiding.get(0).id());
    }

    @Test
    void aBarredTaskIsNotClaimed() {
        register("w.1");
        String barred = submit(failedOn(store.now().minusSeconds(60), "n1")).id();
        String other = submit(failedOn(store.now().minusSeconds(50), "n1")).id();

        assertThat(claimIds(new ClaimRequest(
                        new Lease("w.1", "n1"),
                        ALL,
                        Set.of("x", barred),
                        9,
                        false,
                        List.of(),
                        null,
                        Integer.MAX_VALUE)))
                .containsExactly(other);
    }

    @Test
    void aFailedTaskDoesNotWaitForNodesThatCannotExecuteIt() {
        register("w.1");
        for (String name : List.of("mail", "bill")) {
            TaskRecord running = change(submit(task(name).maxAttempts(2).build(store))
                    .claimedBy(new Lease("w.1", "n1"), store.now(), 0, NodeLoss.RERUN));
            change(failed(running, store.now(), new TaskFailure(TaskFailure.Kind.THREW, "no", null), Duration.ZERO));
        }
        Map<String, ClaimRequest.Claimable> wanted = Map.of("mail", wantedBy("n2"), "bill", WANTED);
        assertThat(store.claim(new ClaimRequest(
                        new Lease("w.1", "n1"), wanted, Set.of(), 10, false, List.of(), null, Integer.MAX_VALUE)))
                .extracting(TaskRecord::task)
                .containsExactly("bill");
    }

    @Test
    void aFailedTaskIsClaimedAgainIfThereIsNoOtherNode() {
        register("w.1");
        TaskRecord running = change(submit(task("mail").maxAttempts(3).build(store))
                .claimedBy(new Lease("w.1", "n1"), store.now(), 0, NodeLoss.RERUN));
        TaskFailure why = new TaskFailure(TaskFailure.Kind.THREW, "no", null);
        change(failed(running, store.now(), why, Duration.ZERO));
        eventually(() -> {
            List<TaskRecord> again = store.claim(request("w.1", ALL, 10));
            assertThat(again).hasSize(1);
            assertThat(again.get(0).attempts())
                    .extracting(TaskAttempt::number, TaskAttempt::end)
                    .containsExactly(tuple(1, TaskAttempt.End.FAILED), tuple(2, null));
        });
    }

    @Test
    void pausedTasksAreNotClaimed() {
        register("w.1");
        submit(task("mail").build(store));
        TaskRecord bill = submit(task("bill").build(store));
        store.pause("mail");
        store.pause("mail");
        assertThat(store.paused()).containsExactly("mail");
        assertThat(store.claim(request("w.1", ALL, 10)))
                .extracting(TaskRecord::id)
                .containsExactly(bill.id());
        store.resume("mail");
        store.resume("mail");
        assertThat(store.paused()).isEmpty();
        assertThat(store.claim(request("w.1", ALL, 10)))
                .extracting(TaskRecord::task)
                .containsExactly("mail");
    }

    @Test
    void expiredTasksAreNotClaimed() {
        register("w.1");
        TaskRecord task = submit(task("mail").timeToLive(Duration.ofMillis(150)).build(store));
        TaskRecord other = submit(task("mail").timeToLive(Duration.ofHours(1)).build(store));
        eventually(() -> assertThat(store.outdated(10)).containsExactly(task));
        assertThat(store.claim(request("w.1", ALL, 10)))
                .extracting(TaskRecord::id)
                .containsExactly(other.id());
        change(expired(task, store.now()));
        assertThat(store.outdated(10)).isEmpty();
    }

    @Test
    void priorityOrdersTheClaimAcrossNamesAndIgnoresTasksThatAreNotDue() {
        register("w.1");
        List<String> expected = List.of(
                submitDue("bill", 1000, 1, null),
                submitDue("mail", 1, 4, "key"),
                submitDue("bill", 1, 3, null),
                submitDue("mail", 1, 2, null),
                submitDue("mail", 0, 5, null),
                submitDue("mail", -1, 6, "key"),
                submitDue("mail", -1000, 7, null));
        submitDue("mail", 2, -60, null);
        submitDue("mail", 1, -60, null);
        assertThat(store.waiting())
                .containsExactlyInAnyOrder(new WaitingTasks("mail", 7, 5), new WaitingTasks("bill", 2, 2));
        assertThat(store.firstDue("mail")).map(TaskRecord::id).contains(expected.get(1));
        assertThat(store.firstDue("unknown")).isEmpty();

        assertThat(claimIds(request("w.1", ALL, 2))).isEqualTo(expected.subList(0, 2));
        assertThat(claimIds(request("w.1", ALL, 1))).isEqualTo(expected.subList(2, 3));
        assertThat(claimIds(request("w.1", ALL, 9))).isEqualTo(expected.subList(3, 7));
    }

    @Test
    void priorityGivesWayToOverdueTasksOldestFirst() {
        register("w.1");
        List<String> expected = List.of(
                submitDue("mail", -5, 30, null),
                submitDue("bill", 5, 29, null),
                submitDue("mail", 0, 28, null),
                submitDue("bill", 5, 1, null),
                submitDue("mail", 0, 2, null),
                submitDue("mail", -5, 3, null));
        ClaimRequest two = new ClaimRequest(
                new Lease("w.1", "n1"),
                ALL,
                Set.of(),
                2,
                false,
                List.of(),
                store.now().minusSeconds(600),
                Integer.MAX_VALUE);

        for (int from = 0; from < expected.size(); from += 2) {
            assertThat(claimIds(two)).isEqualTo(expected.subList(from, from + 2));
        }
    }

    @Test
    void priorityHoldsWhenTheFirstTaskOfAHighPriorityCannotBeClaimed() {
        register("w.1");
        submit(task("mail")
                .at(store.now().minusSeconds(600))
                .timeToLive(Duration.ofSeconds(1))
                .build(store)
                .withFlow(new TaskFlow(null, 1, false, null)));
        submitDue("mail", 0, 2, null);
        String high = submitDue("mail", 1, 1, null);

        assertThat(claimIds(request("w.1", ALL, 1))).containsExactly(high);
    }

    private String submitDue(String name, int priority, int minutesAgo, @Nullable String key) {
        TaskRecord task =
                task(name).at(store.now().minusSeconds(60L * minutesAgo)).build(store);
        return submit(task.withFlow(new TaskFlow(key, priority, false, null))).id();
    }

    private List<String> claimIds(ClaimRequest request) {
        return store.claim(request).stream().map(TaskRecord::id).toList();
    }

    /** Retries, because a store may derive a short timeout from a short lease. */
    private void registerBriefly(String worker, Duration lease) {
        Awaitility.await()
                .ignoreException(StoreUnavailableException.class)
                .untilAsserted(() -> store.workers().register(worker, "n1", "i1", lease));
    }

    /** Describes a task that another node may also execute. */
    private static ClaimRequest.Claimable wantedBy(String other) {
        return new ClaimRequest.Claimable(7, Set.of(other), NodeLoss.RERUN, false, false);
    }

    @Test
    void theTimeToLiveDoesNotKeepAnInterruptedTaskFromBeingClaimed() {
        store.workers().register("w.1", "n1", "i1", Duration.ofMinutes(1));
        Instant past = store.now().minusSeconds(60);
        for (String id : List.of("interrupted", "failed")) {
            TaskRecord task =
                    submit(TaskRecord.draft(id, "mail", "[]", past, "n1", null, Duration.ZERO, Duration.ofSeconds(1), 3)
                            .toRecord());
            change(task.claimedBy(new Lease("w.1", "n2"), past, 0, NodeLoss.RERUN));
        }
        change(interrupted(find("interrupted"), past, "stopped"));
        change(failed(find("failed"), past, new TaskFailure(TaskFailure.Kind.THREW, "no", null), Duration.ZERO));

        assertThat(find("failed").failures()).isOne();
        assertThat(store.outdated(10)).extracting(TaskRecord::id).containsExactly("failed");
        assertThat(store.claim(new ClaimRequest(
                        new Lease("w.1", "n1"),
                        Map.of("mail", WANTED),
                        Set.of(),
                        9,
                        false,
                        List.of(),
                        null,
                        Integer.MAX_VALUE)))
                .extracting(TaskRecord::id)
                .containsExactly("interrupted");
    }

    @Test
    void aClaimExcusesOnlyTheNamesThatJoinAndNoRerunAndKeepsTheOrderOfTheQueue() {
        register("w.1");
        Map<String, ClaimRequest.Claimable> wanted =
                Map.of("mail", new ClaimRequest.Claimable(7, Set.of(), NodeLoss.RERUN, false, true), "bill", WANTED);
        Instant now = store.now();
        TaskRecord second = submit(task("mail").at(now.minusSeconds(2)).build(store));
        TaskRecord third = submit(task("bill").at(now.minusSeconds(1)).build(store));
        TaskRecord first = submit(task("mail").at(now.minusSeconds(3)).build(store));

        List<TaskRecord> claimed = store.claim(request("w.1", wanted, 9));

        assertThat(claimed).extracting(TaskRecord::id).containsExactly(first.id(), second.id(), third.id());
        assertThat(claimed)
                .extracting(task -> task.attempts().getLast().excused())
                .containsExactly(true, true, false);

        change(Transitions.markLost(claimed.getFirst(), store.now(), "died", 9));

        assertThat(store.claim(request("w.1", wanted, 9)))
                .extracting(task -> task.attempts().getLast().excused())
                .containsExactly(false);
    }

    /** The large values compress well, and need more bytes than characters. */
    @Test
    void aClaimStopsAtItsBudgetOfBytesButTakesAtLeastOneTask() {
        register("w.1");
        Instant start = store.now().minusSeconds(60);
        List<TaskRecord> queue = new ArrayList<>();
        for (int length : List.of(1_000_000, 1, 400_000, 400_000, 1, 1)) {
            queue.add(submit(task("mail")
                    .arguments("€".repeat(length))
                    .at(start.plusSeconds(queue.size()))
                    .build(store)));
        }
        ClaimRequest request = request("w.1", ALL, 100);

        for (List<TaskRecord> expected : List.of(queue.subList(0, 1), queue.subList(1, 4), queue.subList(4, 6))) {
            List<TaskRecord> claimed = store.claim(request);

            assertThat(claimed)
                    .extracting(task -> task.id() + " " + task.arguments().length())
                    .containsExactlyElementsOf(expected.stream()
                            .map(task -> task.id() + " " + task.arguments().length())
                            .toList());
            assertThat(request.isFilledBy(claimed)).isEqualTo(!expected.contains(queue.getLast()));
        }
    }

    @Test
    void theLossOfAClaimInAdvanceCountsAsANodeDeathOnlyForARerun() {
        register("w.1");
        submit(task("mail").build(store));
        ClaimRequest inAdvance = new ClaimRequest(
                new Lease("w.1", "n1"), Map.of("mail", WANTED), Set.of(), 9, true, List.of(), null, Integer.MAX_VALUE);

        for (int claimNo = 1; claimNo <= 3; claimNo++) {
            TaskRecord claimed = store.claim(inAdvance).get(0);
            TaskRecord lost = change(Transitions.markLost(claimed, store.now(), "died", 9));

            assertThat(claimed.claimNo()).isEqualTo(claimNo);
            assertThat(claimed.attempt()).isEqualTo(claimNo);
            assertThat(lost.failures()).isZero();
            assertThat(lost.nodeDeaths()).isEqualTo(claimNo - 1);
            if (claimNo > 1) {
                assertThat(store.claim(inAdvance)).isEmpty();
                change(Transitions.runNow(lost, store.now()));
            }
        }
    }
}
