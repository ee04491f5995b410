package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.jdbc.tasks.SampleRecords.cancel;
import static org.hatask.internal.jdbc.tasks.SampleRecords.dismissed;
import static org.hatask.internal.jdbc.tasks.SampleRecords.expired;
import static org.hatask.internal.jdbc.tasks.SampleRecords.failed;
import static org.hatask.internal.jdbc.tasks.SampleRecords.failedForGood;
import static org.hatask.internal.jdbc.tasks.SampleRecords.parked;
import static org.hatask.internal.jdbc.tasks.SampleRecords.reported;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.ActivityRecord;
import org.hatask.internal.durable.model.FailedRun;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.SampleStore;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.model.WaitingTasks;
import org.hatask.internal.durable.watch.FailureCache;
import org.hatask.internal.durable.watch.TaskFailures;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how a {@link TaskStore} counts, lists and prunes tasks. */
abstract class TaskQueryConformanceTest extends TaskClaimConformanceTest {

    @Test
    void tasksAreListedByAnyStates() {
        register("w.1");
        Lease lease = new Lease("w.1", "n1");
        TaskRecord pending = submit(task("mail").build(store));
        TaskRecord leased = change(submit(task("mail").build(store)).claimedBy(lease, store.now(), 0, NodeLoss.RERUN));
        TaskRecord running = change(submit(task("mail").build(store)).claimedBy(lease, store.now(), 0, NodeLoss.RERUN));
        TaskRecord cancelled = change(cancel(submit(task("mail").build(store)), store.now()));
        submit(task("bill").build(store));
        List<TaskRecord> all = List.of(pending, leased, running, cancelled);
        for (Set<TaskState> states : List.of(
                Set.of(TaskState.PENDING),
                Set.of(TaskState.RUNNING),
                Set.of(TaskState.RUNNING, TaskState.CANCELLED),
                Set.of(TaskState.CANCELLED),
                Set.of(TaskState.PARKED, TaskState.RETRY_WAIT),
                Set.of(TaskState.values()))) {
            List<TaskRecord> wanted = all.stream()
                    .filter(task -> states.contains(task.state()))
                    .map(TaskRecord::summary)
                    .toList();
            assertThat(store.list(new TaskQuery("mail", states, null, 10))).containsExactlyInAnyOrderElementsOf(wanted);
        }
    }

    /** H2 can reuse the result for a part of a union, although the limit of that part has changed. */
    @Test
    void aListFollowsItsPageSizeWhenNothingElseHasChanged() {
        store.submit(IntStream.range(0, 5)
                .mapToObj(i -> task("mail").build(store).withFlow(new TaskFlow("anna", 0, false, null)))
                .toList());
        Set<TaskState> states = Set.of(TaskState.PENDING, TaskState.RETRY_WAIT);
        for (TaskQuery.Key key : new TaskQuery.Key[] {null, TaskQuery.Key.taskKey("anna")}) {
            for (int size : new int[] {1, 4, 2, 5}) {
                assertThat(store.list(new TaskQuery("mail", states, key, null, null, size)))
                        .hasSize(size);
            }
        }
    }

    @Test
    void aSampleHasTheOldestTheNewestAndTheLastDueTasksOfEachName() {
        Instant start = store.now().minusSeconds(1000);
        List<TaskRecord> mails = store.submit(IntStream.range(0, 210)
                .mapToObj(i -> task("mail")
                        .at(start.plusSeconds(i))
                        .delay(Duration.ofDays(i == 105 ? 30 : 0))
                        .build(store))
                .toList());
        register("w.1");
        TaskRecord running = change(submit(task("bill").maxAttempts(2).build(store))
                .claimedBy(new Lease("w.1", "n1"), store.now(), 0, NodeLoss.RERUN));
        TaskRecord retry = change(
                failed(running, store.now(), new TaskFailure(TaskFailure.Kind.THREW, "no", null), Duration.ofHours(1)));
        change(cancel(submit(task("bill").build(store)), store.now()));
        submit(task("unwanted").build(store));
        store.pause("mail");

        List<SampleStore.Item> items = store.samples().choose(name -> !name.equals("unwanted"));

        assertThat(store.samples().read(items).values())
                .hasSize(202)
                .contains(retry, mails.get(105))
                .containsAll(mails.subList(0, 100))
                .containsAll(mails.subList(110, 210));
    }

    @Test
    void aSampleOfLargeTasksIsSmaller() {
        // Each of the names gets a small share of the bytes.
        store.submit(IntStream.range(0, 500)
                .mapToObj(i -> task("name" + i).build(store))
                .toList());
        String large = "\"" + "x".repeat(40_000) + "\"";
        store.submit(Stream.generate(() -> task("mail").arguments(large).build(store))
                .limit(10)
                .toList());

        assertThat(store.samples().choose(name -> true)).hasSizeBetween(502, 506);
    }

    @Test
    void summariesHaveNoPayloadsAndCannotReplaceATask() {
        register("w.1");
        String large = "\"" + "x".repeat(5000) + "\"";
        String message = "odd ,\"error\":\" " + "\u0001".repeat(400) + ",";
        TaskRecord running =
                change(submit(task("mail").arguments(large).maxAttempts(2).build(store))
                        .claimedBy(new Lease("w.1", "n1"), store.now(), 0, NodeLoss.RERUN));
        TaskRecord failed = change(failed(
                change(reported(running, "half")),
                store.now(),
                new TaskFailure(TaskFailure.Kind.THREW, message, large),
                Duration.ofHours(1)));

        TaskRecord summary = store.list(new TaskQuery(null, Set.of(), null, 1)).get(0);

        assertThat(store.summaries(List.of(failed.id()))).containsExactly(summary);
        assertThat(summary.view()).isEqualTo(failed.view());
        assertThat(summary.arguments()).isEmpty();
        assertThat(summary.failure()).isEqualTo(new TaskFailure(TaskFailure.Kind.THREW, message, null));

        assertThat(find(failed.id())).isEqualTo(failed);
    }

    @Test
    void theSizeOfATaskIncludesItsArgumentsAndItsException() {
        register("w.1");
        String large = "\"" + "x".repeat(5000) + "\"";
        TaskRecord waiting = submit(task("mail").arguments(large).build(store));
        TaskRecord running = change(submit(task("mail").arguments(large).build(store))
                .claimedBy(new Lease("w.1", "n1"), store.now(), 0, NodeLoss.RERUN));
        change(Transitions.markFailed(
                running, store.now(), new TaskFailure(TaskFailure.Kind.THREW, "no", large), null));

        Map<String, Long> sizes = store.sizes(List.of(waiting.id(), running.id(), "unknown"));

        assertThat(sizes).containsOnlyKeys(waiting.id(), running.id());
        assertThat(sizes.get(waiting.id())).isBetween(5000L, 9000L);
        assertThat(sizes.get(running.id())).isGreaterThan(10_000L);
    }

    @Test
    void tasksAreCountedByState() {
        assertThat(store.counts().byState())
                .containsOnlyKeys(TaskState.values())
                .containsValue(0L);
        assertThat(store.counts().oldestDueByTask()).isEmpty();
        submit(task("mail").at(store.now().minusSeconds(100)).build(store));
        change(cancel(submit(task("mail").build(store)), store.now()));
        register("w.1");
        change(submit(task("mail").build(store)).claimedBy(new Lease("w.1", "n1"), store.now(), 0, NodeLoss.RERUN));
        TaskCounts counts = store.counts();
        assertThat(counts.byState())
                .containsEntry(TaskState.PENDING, 1L)
                .containsEntry(TaskState.CANCELLED, 1L)
                .containsEntry(TaskState.RUNNING, 1L)
                .containsEntry(TaskState.PARKED, 0L);
        assertThat(counts.oldestDueByTask().get("mail")).isBetween(Duration.ofSeconds(100), Duration.ofSeconds(200));
        assertThat(counts.unreadable()).isZero();
    }

    @Test
    void theTimeOfAnInterruptedAttemptIsNoWaitingTime() {
        Instant now = store.now();
        for (String name : List.of("alone", "replaced", "beside")) {
            TaskRecord task = submit(
                    task(name).idempotencyKey("key").at(now.minusSeconds(9000)).build(store));
            store.change(
                    task.id(),
                    stored -> Transitions.markInterrupted(
                            stored.claimedBy(new Lease("w.1", "n1"), stored.dueAt(), 0, NodeLoss.RERUN),
                            now.minusSeconds(100),
                            "Stopped."));
        }
        store.replaceWaiting(task("replaced").idempotencyKey("key").build(store));
        submit(task("beside").at(now.minusSeconds(1000)).build(store));

        Map<String, Duration> waits = store.counts().oldestDueByTask();

        assertThat(waits.get("alone").toSeconds()).isBetween(90L, 900L);
        assertThat(waits.get("replaced").toSeconds()).isBetween(90L, 900L);
        assertThat(waits.get("beside").toSeconds()).isBetween(990L, 8000L);
    }

    @Test
    void tasksAreCountedByName() {
        submit(task("mail").build(store));
        submit(task("mail").build(store));
        submit(task("bill").build(store));
        change(cancel(submit(task("bill").build(store)), store.now()));

        assertThat(store.counts().byTask())
                .isEqualTo(Map.of(
                        "mail",
                        Map.of(TaskState.PENDING, 2L),
                        "bill",
                        Map.of(TaskState.PENDING, 1L, TaskState.CANCELLED, 1L)));
    }

    @Test
    void theTasksOfOneNameAreCountedInTheGivenStates() {
        submit(task("mail").build(store));
        submit(task("mail").at(store.now().plusSeconds(3600)).build(store));
        submit(task("bill").build(store));
        change(cancel(submit(task("mail").build(store)), store.now()));

        assertThat(store.count("mail", Set.of(TaskState.PENDING))).isEqualTo(Map.of(TaskState.PENDING, 2L));
        assertThat(store.count("mail", Set.of(TaskState.RUNNING, TaskState.CANCELLED)))
                .isEqualTo(Map.of(TaskState.RUNNING, 0L, TaskState.CANCELLED, 1L));
        assertThat(store.count("Mail", Set.of(TaskState.values())))
                .containsOnlyKeys(TaskState.values())
                .allSatisfy((_, count) -> assertThat(count).isZero());
    }

    @Test
    void waitingTasksAreCountedByName() {
        assertThat(store.waiting()).isEmpty();
        register("w.1");
        store.pause("bill");
        Instant past = store.now().minusSeconds(100);
        submit(task("bill").at(past).build(store));
        submit(task("mail").at(past).build(store));
        submit(task("mail").delay(Duration.ofHours(1)).build(store));
        TaskRecord running = change(submit(task("mail").maxAttempts(2).build(store))
                .claimedBy(new Lease("w.1", "n1"), store.now(), 0, NodeLoss.RERUN));
        change(submit(task("mail").build(store)).claimedBy(new Lease("w.1", "n1"), store.now(), 0, NodeLoss.RERUN));
        change(cancel(submit(task("mail").build(store)), store.now()));
        assertThat(store.waiting())
                .containsExactlyInAnyOrder(new WaitingTasks("bill", 1, 1), new WaitingTasks("mail", 2, 1));
        TaskFailure why = new TaskFailure(TaskFailure.Kind.THREW, "no", null);
        change(failed(running, store.now(), why, Duration.ofHours(1)));
        assertThat(store.waiting()).contains(new WaitingTasks("mail", 3, 1));
    }

    @Test
    void tasksAreListedPageByPageTheNewestFirst() {
        List<String> ids = new ArrayList<>();
        for (int i = 0; i < 7; i++) {
            ids.add(submit(task(i % 2 == 0 ? "mail" : "bill")
                            .at(store.now().minusSeconds(60 - i))
                            .build(store))
                    .id());
        }
        Collections.reverse(ids);
        assertThat(pages(null, Set.of(), 3)).isEqualTo(ids);
        assertThat(pages("bill", Set.of(), 2)).containsExactly(ids.get(1), ids.get(3), ids.get(5));
        TaskRecord cancelled = change(cancel(find(ids.get(3)), store.now()));
        assertThat(pages(null, Set.of(TaskState.CANCELLED), 10)).containsExactly(cancelled.id());
        assertThat(pages(null, Set.of(TaskState.CANCELLED, TaskState.PENDING), 2))
                .hasSize(7);
        assertThat(pages("mail", Set.of(TaskState.CANCELLED), 10)).isEmpty();
    }

    @Test
    void tasksAreFoundByTheirTaskKeyOrIdempotencyKey() {
        Instant now = store.now();
        String key = "shop ü'7";
        TaskFlow flow = new TaskFlow(key, 0, false, null);
        TaskRecord finished = change(
                cancel(submit(task("mail").at(now.minusSeconds(9)).build(store).withFlow(flow)), now));
        TaskRecord owner =
                submit(task("bill").at(now.minusSeconds(8)).idempotencyKey(key).build(store));
        TaskRecord both = submit(task("mail")
                .at(now.minusSeconds(7))
                .idempotencyKey(key)
                .build(store)
                .withFlow(flow));
        TaskRecord newest =
                submit(task("bill").at(now.minusSeconds(6)).build(store).withFlow(flow));
        submit(task("mail").idempotencyKey("other").build(store).withFlow(new TaskFlow(key + " ", 0, false, null)));
        store.runMaintenance();

        TaskQuery.Key anyKey = TaskQuery.Key.anyKey(key);
        assertThat(store.list(new TaskQuery(null, Set.of(), anyKey, null, null, 2)))
                .containsExactly(newest.summary(), both.summary());
        assertThat(store.list(new TaskQuery(null, Set.of(), anyKey, null, TaskQuery.Position.of(both), 10)))
                .containsExactly(owner.summary(), finished.summary());
        assertThat(store.list(new TaskQuery("mail", Set.of(TaskState.PENDING), anyKey, null, null, 10)))
                .containsExactly(both.summary());
        assertThat(store.list(new TaskQuery(null, Set.of(), TaskQuery.Key.anyKey("shop\0"), null, null, 10)))
                .isEmpty();
        assertThat(store.list(new TaskQuery(null, Set.of(), TaskQuery.Key.taskKey(key), null, null, 10)))
                .containsExactly(newest.summary(), both.summary(), finished.summary());
    }

    @Test
    void activityIsReplacedByItsSourceSharedAndDeletedWhenOld() {
        Instant first = Instant.parse("2026-03-01T02:00:00Z");
        Instant second = first.plusSeconds(60);
        assertThat(store.activity(first, 10)).isEmpty();
        ActivityRecord replaced = new ActivityRecord(first, "a1", "{\"ü€😀\":2}");
        ActivityRecord other = new ActivityRecord(first, "b2", "other");
        ActivityRecord later = new ActivityRecord(second, "a1", "later");
        Stream.of(new ActivityRecord(first, "a1", "old"), later, other, replaced, replaced)
                .forEach(record -> store.saveActivity(record, first));

        try (OtherView view = new OtherView()) {
            assertThat(view.store.activity(first, 10)).containsExactlyInAnyOrder(replaced, other, later);
        }
        assertThat(store.activity(first, 1)).containsExactly(later);
        assertThat(store.activity(second, 10)).containsExactly(later);

        ActivityRecord latest = new ActivityRecord(second.plusSeconds(60), "c3", "latest");
        store.saveActivity(latest, second);
        assertThat(store.activity(first, 10)).containsExactly(latest, later);
    }

    @Test
    void pagingContinuesAfterADeletedTask() {
        List<TaskRecord> all = IntStream.range(0, 4)
                .mapToObj(i ->
                        submit(task("mail").at(store.now().minusSeconds(60 - i)).build(store)))
                .toList();
        List<TaskRecord> page = store.list(new TaskQuery(null, Set.of(), null, 2));
        TaskRecord last = page.get(1);
        assertThat(last).isEqualTo(all.get(2).summary());
        change(cancel(all.get(2), store.now()));
        assertThat(store.prune(store.now().plusSeconds(3600), 10)).isEqualTo(1);
        assertThat(store.list(new TaskQuery(null, Set.of(), TaskQuery.Position.of(last), 2)))
                .containsExactly(all.get(1).summary(), all.get(0).summary());
    }

    @Test
    void oldFinalTasksAreDeletedWithTheirKeys() {
        TaskRecord open = submit(task("mail").idempotencyKey("open").build(store));
        TaskRecord done =
                change(cancel(submit(task("mail").idempotencyKey("done").build(store)), store.now()));
        assertThat(store.prune(store.now().minusSeconds(60), 10)).isZero();
        assertThat(store.find(List.of(done.id()))).hasSize(1);
        eventually(() -> {
            store.prune(store.now(), 10);
            assertThat(store.find(List.of(done.id()))).isEmpty();
        });
        assertThat(store.find(List.of(open.id()))).containsExactly(open);
        assertThat(submit(task("mail").idempotencyKey("done").build(store)).state())
                .isEqualTo(TaskState.PENDING);
        assertThat(submit(task("mail").idempotencyKey("open").build(store)).id())
                .isEqualTo(open.id());
    }

    @Test
    void theCheckForDueTasksFindsEachQueueButNoPausedOrForeignName() {
        Instant later = store.now().plusSeconds(3600);
        submit(task("bill").build(store));
        submit(Transitions.withDueTime(task("mail").build(store), later));
        assertThat(store.mayHaveDue(List.of("mail", "zip"))).isFalse();

        submit(task("mail").build(store).withFlow(new TaskFlow("k", -3, false, null)));
        assertThat(store.mayHaveDue(List.of("mail", "zip"))).isTrue();

        store.pause("mail");
        assertThat(store.mayHaveDue(List.of("mail", "zip"))).isFalse();
        assertThat(store.mayHaveDue(List.of("bill"))).isTrue();
        assertThat(store.heads(List.of("mail", "bill", "zip")).orElseThrow())
                .map(head -> head.task() + " " + head.priority() + " " + head.due())
                .containsExactlyInAnyOrder("bill 0 true", "mail 0 false", "mail -3 false");
    }

    @Test
    void theCheckForManyNamesFindsADueTaskBehindFewAndBehindManyLaterOnes() {
        List<String> names = Stream.concat(
                        Stream.of("bill", "mail"), IntStream.range(0, 7).mapToObj(i -> "unused" + i))
                .toList();
        Instant later = store.now().plusSeconds(3600);
        for (int count : List.of(1, 200)) {
            for (int i = 0; i < count; i++) {
                submit(Transitions.withDueTime(task("bill").build(store), later));
            }
            assertThat(store.mayHaveDue(names)).isFalse();

            TaskRecord due = submit(task("mail").build(store));
            assertThat(store.mayHaveDue(names)).isTrue();

            change(expired(due, store.now()));
        }
    }

    @Test
    void theChecksumOfFailuresChangesWhenOnlyTheStateOfAFailedTaskDoes() {
        TaskRecord failed = change(expired(submit(task("mail").build(store)), store.now()));
        Map<String, Long> before = store.failureChecksums(10);
        assertThat(store.mayHaveDue(List.of("mail"))).isFalse();

        TaskRecord retried = change(Transitions.retry(failed, store.now()));

        assertThat(retried.failedAt()).isEqualTo(failed.failedAt());
        assertThat(store.failureChecksums(10)).containsOnlyKeys("mail").isNotEqualTo(before);
        assertThat(store.mayHaveDue(List.of("mail"))).isTrue();
    }

    @Test
    void anUnresolvedFailureIsListedAndOutlivesItsRetentionUntilItIsDismissed() {
        Instant start = store.now().minusSeconds(60);
        List<TaskRecord> mails = IntStream.range(0, 3)
                .mapToObj(i -> change(expired(submit(task("mail").build(store)), start.plusSeconds(i))))
                .toList();
        TaskRecord parked = change(parked(
                submit(task("bill").build(store)).claimedBy(new Lease("w.1", "n1"), store.now(), 0, NodeLoss.RERUN),
                start,
                "bad arguments"));
        TaskRecord last = change(expired(submit(task("zip").build(store)), start));
        change(cancel(submit(task("mail").build(store)), start));
        store.runMaintenance();

        assertThat(store.failedRuns("mail", 2))
                .as("the two oldest failures, by TaskRecord.failedAt")
                .containsExactlyInAnyOrder(failedRun(mails.get(0)), failedRun(mails.get(1)));
        assertThat(store.failedRuns("bill", 2)).extracting(FailedRun::id).containsExactly(parked.id());
        Map<String, Long> checksums = store.failureChecksums(2);
        assertThat(checksums).containsOnlyKeys("bill", "mail", "zip");
        assertThat(store.prune(store.now(), 10)).isOne();

        change(dismissed(mails.get(0)));
        change(cancel(parked, start));
        assertThat(store.failedRuns("mail", 10))
                .containsExactlyInAnyOrder(failedRun(mails.get(1)), failedRun(mails.get(2)));
        assertThat(store.failedRuns("zip", 10)).containsExactly(failedRun(last));
        assertThat(store.failureChecksums(2))
                .containsOnlyKeys("mail", "zip")
                .containsEntry("zip", checksums.get("zip"))
                .doesNotContainEntry("mail", checksums.get("mail"));
        assertThat(store.prune(store.now(), 10)).isEqualTo(2);
    }

    @Test
    void theStatusQuotesTheNewestFailureBeyondTheCapAndKeepsTheTimeOfTheOldest() {
        Instant start = store.now().minusSeconds(60);
        Instant oldest = failAt("mail", start).failedAt();
        List<TaskRecord> old = store.submit(Stream.generate(() -> task("mail").build(store))
                .limit(TaskFailures.CAP)
                .toList());
        TestWrites.writeAll(
                store,
                old.stream().map(task -> expired(task, start.plusSeconds(1))).toList());
        FailureCache cache = new FailureCache();
        cache.refresh(store, List.of());

        change(failedForGood(
                submit(task("mail").build(store)).claimedBy(new Lease("w.1", "n1"), store.now(), 0, NodeLoss.RERUN),
                start.plusSeconds(2)));
        cache.refresh(store, List.of());

        assertThat(cache.failures())
                .containsExactly(new TaskFailures("mail", TaskFailures.CAP, oldest, "no", null, true));
    }

    @Test
    void unresolvedFailuresAreListedByTheirTimeAndThenByTheirId() {
        Instant start = store.now().minusSeconds(60);
        TaskRecord latest = failAt("mail", start.plusSeconds(2));
        List<TaskRecord> together = Stream.of("mail", "bill", "mail")
                .map(name -> failAt(name, start.plusSeconds(1)))
                .sorted(Comparator.comparing(TaskRecord::id).reversed())
                .toList();
        TaskRecord first = failAt("zip", start);
        failAt("mail", start.minusMillis(1));
        change(dismissed(change(expired(submit(task("mail").build(store)), start))));
        submit(task("mail").build(store));
        TaskQuery.Position second =
                new TaskQuery.Position(start.plusSeconds(1), together.get(0).id());
        TaskQuery.Position end = new TaskQuery.Position(latest.failedAt(), "");

        assertThat(store.list(new TaskQuery(null, Set.of(), null, start, null, 2)))
                .containsExactly(latest, together.get(0));
        assertThat(store.list(new TaskQuery(null, Set.of(), null, start, second, 9)))
                .containsExactly(together.get(1), together.get(2), first);
        assertThat(store.list(new TaskQuery("mail", Set.of(), null, start, end, 9)))
                .hasSize(2)
                .isSubsetOf(together);
    }

    /** Returns the summary of a new task that has failed at this time. */
    private TaskRecord failAt(String name, Instant time) {
        return change(expired(submit(task(name).build(store)), time)).summary();
    }

    @Test
    void theStoredRetentionOfANameReplacesTheDefault() {
        Map<String, Integer> ageInHours = Map.of("short", 2, "long", 48, "old", 48, "young", 2);
        ageInHours.forEach((name, hours) -> {
            Instant end = store.now().minus(Duration.ofHours(hours));
            change(cancel(submit(task(name).build(store)), end));
            change(dismissed(change(expired(submit(task(name).build(store)), end))));
        });
        store.setRetention("short", Duration.ofHours(1));
        store.setRetention("long", Duration.ofDays(90));
        Instant yesterday = store.now().minus(Duration.ofDays(1));

        assertThat(store.prune(yesterday, 10)).isEqualTo(4);
        assertThat(store.counts().byTask()).containsOnlyKeys("long", "young");

        store.setRetention("long", null);
        assertThat(store.prune(yesterday, 10)).isEqualTo(2);
        assertThat(store.counts().byTask()).containsOnlyKeys("young");
    }

    @Test
    void onlyFinishedTasksWithoutAnUnresolvedFailureAreDeletedById() {
        TaskRecord open = submit(task("mail").build(store));
        TaskRecord failed = change(expired(submit(task("mail").build(store)), store.now()));
        TaskRecord dismissed =
                change(dismissed(change(expired(submit(task("mail").build(store)), store.now()))));
        TaskRecord cancelled =
                change(cancel(submit(task("mail").idempotencyKey("k").build(store)), store.now()));
        List<String> ids = List.of(open.id(), failed.id(), dismissed.id(), cancelled.id());

        assertThat(store.delete(ids)).isEqualTo(2);

        assertThat(store.find(ids)).containsExactlyInAnyOrder(open, failed);
        assertThat(submit(task("mail").idempotencyKey("k").build(store)).state())
                .isEqualTo(TaskState.PENDING);
    }

    @Test
    void pruningIsBounded() {
        for (int i = 0; i < 5; i++) {
            change(cancel(submit(task("mail").build(store)), store.now()));
        }
        Instant later = store.now().plusSeconds(3600);
        assertThat(store.prune(later, 3)).isEqualTo(3);
        assertThat(store.prune(later, 3)).isEqualTo(2);
        assertThat(store.prune(later, 3)).isZero();
    }

    @Test
    void theClockOfTheStoreAdvances() {
        Instant start = store.now();
        eventually(() -> assertThat(store.now()).isAfter(start));
    }

    private List<String> pages(@Nullable String task, Set<TaskState> states, int size) {
        List<String> ids = new ArrayList<>();
        TaskQuery.Position after = null;
        while (true) {
            List<TaskRecord> page = store.list(new TaskQuery(task, states, after, size));
            page.forEach(record -> ids.add(record.id()));
            if (page.size() < size) {
                assertThat(new HashSet<>(ids)).hasSameSizeAs(ids);
                return ids;
            }
            after = TaskQuery.Position.of(page.get(page.size() - 1));
        }
    }

    private static FailedRun failedRun(TaskRecord task) {
        return new FailedRun(task.task(), task.id(), task.failedAt());
    }
}
