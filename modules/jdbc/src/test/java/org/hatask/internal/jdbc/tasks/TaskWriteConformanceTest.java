package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.hatask.internal.jdbc.tasks.SampleRecords.cancel;
import static org.hatask.internal.jdbc.tasks.SampleRecords.expired;
import static org.hatask.internal.jdbc.tasks.SampleRecords.failed;
import static org.hatask.internal.jdbc.tasks.SampleRecords.lost;
import static org.hatask.internal.jdbc.tasks.SampleRecords.parked;
import static org.hatask.internal.jdbc.tasks.SampleRecords.reported;
import static org.hatask.internal.jdbc.tasks.SampleRecords.succeeded;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.LimitOverride;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.model.WaitingTasks;
import org.junit.jupiter.api.Test;

/** Tests how a {@link TaskStore} submits, changes and replaces tasks, and stores their checkpoints. */
abstract class TaskWriteConformanceTest extends TaskStoreFixture {

    @Test
    void aSubmittedTaskIsStoredUnchanged() {
        TaskRecord task = task("mail").build(store);
        TaskRecord kept = submit(task);
        assertThat(kept).isEqualTo(task);
        assertThat(find(task.id())).isEqualTo(kept);
    }

    @Test
    void everyComponentOfARecordIsStored() {
        TaskRecord kept = submit(task("mail")
                .idempotencyKey("order 7 / ü€😀'\"\\")
                .delay(Duration.ZERO)
                .timeToLive(Duration.ofHours(1))
                .maxAttempts(3)
                .build(store));
        register("w.1");
        TaskRecord running = change(kept.claimedBy(new Lease("w.1", "n1"), store.now(), 42, NodeLoss.RERUN));
        TaskRecord reported = change(reported(running, "half ü€😀 \u0001 done"));
        TaskRecord failed = change(failed(
                reported,
                store.now(),
                new TaskFailure(TaskFailure.Kind.THREW, "no ü€😀", "{\"types\":[\"x\"]}"),
                Duration.ofMillis(1)));
        assertThat(failed.state()).isEqualTo(TaskState.RETRY_WAIT);
        TaskRecord again = change(failed.claimedBy(new Lease("w.1", "n1"), store.now(), 43, NodeLoss.RERUN));
        TaskRecord asked = change(cancel(again, store.now()));
        assertThat(asked.cancelRequested()).isTrue();
        TaskRecord done = change(succeeded(asked, store.now(), "\"ü€😀\""));
        assertThat(done.attempts()).hasSize(2);
        assertThat(done.endedAt()).isNotNull();
    }

    @Test
    void theTransitionsOfTheEngineAreStoredUnchanged() {
        TaskRecord kept = submit(task("mail")
                .idempotencyKey("order 7 / ü€😀'\"\\")
                .delay(Duration.ZERO)
                .timeToLive(Duration.ofHours(1))
                .maxAttempts(3)
                .build(storeUnderTest()));
        register("w.1");
        TaskRecord running =
                change(kept.claimedBy(new Lease("w.1", "n1"), storeUnderTest().now(), 42, NodeLoss.RERUN));
        TaskRecord reported = change(Transitions.withProgress(running, "half ü€😀 \u0001 done"));
        TaskRecord failed = change(Transitions.markFailed(
                reported.edit(draft -> draft.editLastAttempt(last -> last.withTraceId("4bf92f35"))),
                storeUnderTest().now(),
                new TaskFailure(TaskFailure.Kind.THREW, "no ü€😀", "{\"types\":[\"x\"]}"),
                Duration.ofMillis(1)));
        assertThat(failed.state()).isEqualTo(TaskState.RETRY_WAIT);
        TaskRecord again =
                change(failed.claimedBy(new Lease("w.1", "n1"), storeUnderTest().now(), 43, NodeLoss.RERUN));
        TaskRecord asked = change(Transitions.cancel(again, storeUnderTest().now()));
        assertThat(asked.cancelRequested()).isTrue();
        TaskRecord done =
                change(Transitions.markSucceeded(asked, storeUnderTest().now(), "\"ü€😀\""));
        assertThat(done.attempts()).hasSize(2);
        assertThat(done.endedAt()).isNotNull();
    }

    @Test
    void flowValuesAreStoredUnchangedAndASummaryCutsALongKey() {
        List<TaskRecord> tasks = Stream.of("", "a\0%00%25 ü€😀 ", "😀\0".repeat(5000), "%".repeat(300))
                .map(key -> task("mail").build(store).withFlow(new TaskFlow(key, -7, true, "former")))
                .toList();
        for (TaskRecord kept : store.submit(tasks)) {
            assertThat(find(kept.id())).isEqualTo(kept);
            assertThat(store.summaries(List.of(kept.id()))).containsExactly(kept.summary());
            change(cancel(kept.withFlow(new TaskFlow(kept.flow().key(), 8, true, "former")), store.now()));
        }
        assertThat(tasks.get(2).summary().flow().key()).isEqualTo("😀\0".repeat(100));
    }

    @Test
    void aKeyWithHalfOfASurrogatePairIsRefusedAndFindsNoOtherTask() {
        submit(task("mail").idempotencyKey("a?").build(store));

        assertThat(store.find("mail", "a\uD83D")).isEmpty();
        for (TaskRecord task : List.of(
                task("mail").idempotencyKey("a\uD83D").build(store),
                task("mail").build(store).withFlow(new TaskFlow("\uDE00a", 0, false, null)))) {
            assertThatExceptionOfType(TaskStoreException.class)
                    .isThrownBy(() -> submit(task))
                    .withMessageContaining("half of a surrogate pair");
        }
    }

    @Test
    void flowOverridesAreSharedChangedAndRemoved() {
        LimitOverride slow = new LimitOverride(null, new Rate(100, Duration.ofDays(366)));
        store.overrideLimit("erp", new LimitOverride(5, null));
        store.overrideLimit("ERP", new LimitOverride(1, null));
        store.overrideLimit("shop", slow);
        store.overrideLimit("erp", slow);
        store.overrideLimit("shop", null);
        store.overrideLimit("unknown", null);
        try (OtherView other = new OtherView()) {
            assertThat(other.store.limitOverrides()).isEqualTo(Map.of("erp", slow, "ERP", new LimitOverride(1, null)));
        }
    }

    @Test
    void unknownTasksAreMissing() {
        TaskRecord task = submit(task("mail").build(store));
        assertThat(store.find(List.of("no-such", task.id()))).containsExactly(task);
        assertThat(store.find(List.of())).isEmpty();
    }

    @Test
    void anotherNodeSeesWhatWasSubmitted() {
        TaskRecord task = submit(task("mail").build(store));
        try (OtherView other = new OtherView()) {
            eventually(() -> assertThat(other.store.find(List.of(task.id()))).containsExactly(task));
        }
    }

    @Test
    void aSubmissionOfManyTasksStoresAllAndReturnsThemInOrder() {
        List<TaskRecord> tasks = IntStream.range(0, 50)
                .mapToObj(i -> task("mail")
                        .idempotencyKey(i % 2 == 0 ? "k" + i : null)
                        .arguments("[\"" + i + " ü€😀 {,} \\\"\"]")
                        .timeToLive(i % 3 == 0 ? Duration.ofHours(i + 1) : null)
                        .maxAttempts(i + 1)
                        .build(store))
                .toList();
        List<TaskRecord> kept = store.submit(tasks);
        assertThat(kept).isEqualTo(tasks);
        assertThat(store.find(tasks.stream().map(TaskRecord::id).toList())).containsExactlyInAnyOrderElementsOf(kept);
    }

    @Test
    void theSameKeyFindsTheFirstSubmission() {
        TaskRecord first = submit(task("mail").idempotencyKey("k").build(store));
        assertThat(submit(task("mail").idempotencyKey("k").build(store))).isEqualTo(first.withoutValues());
        assertThat(submit(task("bill").idempotencyKey("k").build(store)).id()).isNotEqualTo(first.id());
        assertThat(submit(task("mail").idempotencyKey("K").build(store)).id()).isNotEqualTo(first.id());
        assertThat(submit(task("mail").idempotencyKey("k ").build(store)).id()).isNotEqualTo(first.id());
    }

    @Test
    void aTaskIsFoundByItsNameAndKeyForAsLongAsItIsKept() {
        TaskRecord first = submit(task("mail").idempotencyKey("ü€😀 k").build(store));
        TaskRecord other = submit(task("bill").idempotencyKey("ü€😀 k").build(store));
        submit(task("mail").build(store));
        assertThat(store.find("mail", "ü€😀 k")).contains(first);
        assertThat(store.find("bill", "ü€😀 k")).contains(other);
        for (String key : List.of("ü€😀 K", "ü€😀 k ", "", "\0", "x".repeat(1000))) {
            assertThat(store.find("mail", key)).isEmpty();
        }
        assertThat(store.find("nobody", "ü€😀 k")).isEmpty();
        try (OtherView view = new OtherView()) {
            assertThat(view.store.find("mail", "ü€😀 k")).contains(first);
        }
        TaskRecord cancelled = change(cancel(first, store.now()));
        store.runMaintenance();
        assertThat(store.find("mail", "ü€😀 k")).contains(cancelled);
        assertThat(store.prune(store.now().plusSeconds(3600), 10)).isEqualTo(1);
        assertThat(store.find("mail", "ü€😀 k")).isEmpty();
        assertThat(store.find("bill", "ü€😀 k")).contains(other);
    }

    @Test
    void theSameKeyTwiceInOneSubmissionIsOneTask() {
        List<TaskRecord> kept = store.submit(List.of(
                task("mail").idempotencyKey("k").build(store),
                task("mail").build(store),
                task("mail").idempotencyKey("k").build(store)));
        assertThat(kept.get(2)).isEqualTo(kept.get(0));
        assertThat(kept.get(1).id()).isNotEqualTo(kept.get(0).id());
        assertThat(store.counts().byState().get(TaskState.PENDING)).isEqualTo(2);
    }

    @Test
    void aDuplicateIdempotencyKeyReturnsTheFinishedTask() {
        TaskRecord first = submit(task("mail").idempotencyKey("k").build(store));
        TaskRecord cancelled = change(cancel(first, store.now()));
        assertThat(submit(task("mail").idempotencyKey("k").build(store))).isEqualTo(cancelled.withoutValues());
    }

    @Test
    void aDuplicateGetsNoValuesButTheContextAndTheWholeKeyOfItsOwner() {
        List<TaskRecord> owners = store.submit(Stream.of("short", "x".repeat(400), "😀".repeat(5000))
                .map(key -> task("mail")
                        .idempotencyKey("k" + key.length())
                        .build(store)
                        .withFlow(new TaskFlow(key, 0, false, null))
                        .edit(draft -> draft.context = "user" + key.length()))
                .toList());
        List<TaskRecord> duplicates = owners.stream()
                .map(owner ->
                        task("mail").idempotencyKey(owner.idempotencyKey()).build(store))
                .toList();
        List<TaskRecord> compared = new ArrayList<>();

        List<TaskRecord> stored = store.submit(duplicates, checkOf("user5", owner -> {
            compared.add(owner);
            return Optional.empty();
        }));

        assertThat(stored)
                .isEqualTo(owners.stream().map(TaskRecord::withoutValues).toList());
        assertThat(compared).containsExactly(owners.get(0));
        assertThat(store.findWithoutValues("mail", "k10000")).contains(stored.get(2));
    }

    @Test
    void concurrentSubmittersEachGetTheirOwnStoredTask() {
        List<TaskRecord> tasks = IntStream.range(0, 24)
                .mapToObj(i -> (i % 2 == 0 ? task("mail") : task("bill").timeToLive(Duration.ofHours(i))).build(store))
                .toList();

        List<CompletableFuture<TaskRecord>> kept = tasks.stream()
                .map(task -> CompletableFuture.supplyAsync(() -> submit(task), work -> new Thread(work).start()))
                .toList();

        assertThat(kept)
                .map(CompletableFuture::join)
                .allMatch(task -> task.equals(find(task.id())))
                .isEqualTo(tasks);
    }

    @Test
    void concurrentSubmissionsWithOneKeyStoreOneTask() throws Exception {
        List<TaskRecord> kept =
                inParallel(8, i -> submit(task("mail").idempotencyKey("k").build(store)));
        assertThat(kept).extracting(TaskRecord::id).containsOnly(kept.get(0).id());
        assertThat(store.counts().byState().get(TaskState.PENDING)).isEqualTo(1);
    }

    @Test
    void aTooLargeTaskRejectsItsWholeSubmission() {
        TaskRecord small = task("mail").build(store);
        TaskRecord large =
                task("mail").arguments("[\"" + "x".repeat(2_000_000) + "\"]").build(store);
        assertThat(store.fits(small)).isTrue();
        assertThat(store.fits(large)).isFalse();
        assertThatExceptionOfType(TaskStoreException.class)
                .isThrownBy(() -> store.submit(List.of(small, large)))
                .withMessageContaining("mail");
        assertThat(store.find(List.of(small.id(), large.id()))).isEmpty();
        assertThat(store.counts().byState().get(TaskState.PENDING)).isZero();
    }

    @Test
    void aSuccessIsWrittenOnceAndOnlyUnderItsClaim() {
        List<TaskRecord> claimed = Stream.generate(
                        () -> start(submit(task("mail").build(store))))
                .limit(4)
                .toList();
        List<TaskRecord> successes =
                claimed.stream().map(task -> succeeded(task, store.now(), "1")).toList();
        List<TaskRecord> others = List.of(
                change(cancel(claimed.get(1), store.now())),
                change(Transitions.release(claimed.get(2), store.now())),
                start(change(Transitions.release(claimed.get(3), store.now()))));

        assertThat(store.succeed(successes)).containsExactly(claimed.get(0).id());
        assertThat(store.succeed(successes)).isEmpty();

        assertThat(find(claimed.get(0).id())).isEqualTo(successes.get(0));
        assertThat(others).allSatisfy(task -> assertThat(find(task.id())).isEqualTo(task));
    }

    @Test
    void writesOfSeveralTasksSkipALockedRow() {
        List<TaskRecord> claimed = Stream.generate(
                        () -> start(submit(task("mail").build(store))))
                .limit(3)
                .toList();
        List<String> ids = claimed.stream().map(TaskRecord::id).toList();
        Instant now = store.now();

        // The rule runs while the first row is locked.
        store.change(ids.get(0), locked -> {
            assertThat(store.succeed(List.of(succeeded(locked, now, "1"), succeeded(claimed.get(1), now, "1"))))
                    .containsExactly(ids.get(1));
            assertThat(store.change(ids, task -> cancel(task, now)))
                    .extracting(change -> change.after().id())
                    .containsExactly(ids.get(2));
            return locked;
        });

        assertThat(find(ids.get(2)).cancelRequested()).isTrue();
        assertThat(find(ids.get(0))).isEqualTo(claimed.get(0));
    }

    @Test
    void concurrentChangesOfOneTaskAreAllApplied() throws Exception {
        String id = submit(task("mail").build(store)).id();

        inParallel(8, i -> store.change(id, task -> task.edit(draft -> draft.failures++)));

        assertThat(find(id).failures()).isEqualTo(8);
    }

    @Test
    void aCancelledTaskCannotBeChanged() {
        TaskRecord task = submit(task("mail").build(store));
        TaskRecord cancelled = change(cancel(task, store.now()));

        assertThat(TestWrites.write(store, task.claimedBy(new Lease("w.1", "n1"), store.now(), 0, NodeLoss.RERUN)))
                .isFalse();
        assertThat(find(task.id())).isEqualTo(cancelled);
    }

    @Test
    void changesInOneCallSucceedOrFailIndependently() {
        TaskRecord a = submit(task("mail").build(store));
        TaskRecord b = submit(task("mail").build(store));
        TaskRecord c = submit(task("mail").build(store));
        change(cancel(b, store.now()));
        assertThat(TestWrites.writeAll(
                        store, List.of(cancel(a, store.now()), cancel(b, store.now()), cancel(c, store.now()))))
                .containsExactly(true, false, true);
    }

    @Test
    void aTaskThatIsNotStoredCannotBeChanged() {
        TaskRecord task = task("mail").build(store);
        assertThat(TestWrites.write(store, cancel(task, store.now()))).isFalse();
        assertThat(store.find(List.of(task.id()))).isEmpty();
    }

    @Test
    void theDescriptionOfAFailureHandlerIsKeptAndCanChange() {
        TaskRecord task = submit(task("mail").build(store).edit(draft -> draft.onFailure = "first"));
        assertThat(store.summaries(List.of(task.id())).get(0).onFailure()).isEqualTo("first");

        register("w.1");
        TaskRecord claimed = store.claim(new ClaimRequest(
                        new Lease("w.1", "n1"),
                        Map.of("mail", new ClaimRequest.Claimable(0, Set.of(), NodeLoss.RERUN, false, false)),
                        Set.of(),
                        1,
                        false,
                        List.of(),
                        null,
                        Integer.MAX_VALUE))
                .get(0);
        assertThat(claimed.onFailure()).isEqualTo("first");
        change(succeeded(change(claimed.edit(draft -> draft.onFailure = "zweiter ä")), store.now(), "1"));
    }

    @Test
    void aHandlerIsStoredOnlyWithItsChange() {
        TaskRecord failing = start(submit(task("mail").build(store)));
        TaskRecord unchanged = start(submit(task("mail").build(store)));
        Map<String, TaskRecord> handlers = Map.of(
                failing.id(),
                task("alert").build(store),
                unchanged.id(),
                task("alert").build(store));

        store.change(
                handlers.keySet(),
                stored -> stored.equals(failing) ? SampleRecords.failedForGood(stored, store.now()) : stored,
                change -> Optional.of(handlers.get(change.after().id())));

        assertThat(find(failing.id()).state()).isEqualTo(TaskState.FAILED);
        assertThat(store.find(handlers.values().stream().map(TaskRecord::id).toList()))
                .containsExactly(handlers.get(failing.id()));
    }

    @Test
    void concurrentFailuresOfOneTaskStoreOneHandler() throws Exception {
        TaskRecord task = submit(task("mail").build(store));
        List<TaskRecord> handlers =
                Stream.generate(() -> task("alert").build(store)).limit(8).toList();

        List<Boolean> won = inParallel(
                8,
                i -> !store.change(
                                List.of(task.id()),
                                stored -> stored.state().isOpen() ? SampleRecords.expired(stored, store.now()) : stored,
                                change -> Optional.of(handlers.get(i)))
                        .isEmpty());

        assertThat(won).containsOnlyOnce(true);
        assertThat(store.find(handlers.stream().map(TaskRecord::id).toList()))
                .containsExactly(handlers.get(won.indexOf(true)));
    }

    @Test
    void replacingChangesAWaitingTaskInPlaceAndRejectsAStaleChange() {
        TaskRecord first = replaceWaiting("1");
        TaskRecord update = task("mail")
                .idempotencyKey("k")
                .arguments("[2]")
                .delay(Duration.ofHours(1))
                .timeToLive(Duration.ofHours(2))
                .maxAttempts(4)
                .build(store)
                .withFlow(new TaskFlow("shop", 3, false, null));

        TaskRecord replaced = store.replaceWaiting(update);

        assertThat(find(first.id()))
                .isEqualTo(replaced)
                .usingRecursiveComparison()
                .ignoringFields("id", "submittedAt")
                .isEqualTo(update);
        assertThat(store.waiting()).containsExactly(new WaitingTasks("mail", 1, 0));
    }

    @Test
    void replacingStartsANewSetOfAttemptsWithItsOwnTimeToLive() {
        register("w.1");
        TaskRecord running = start(replaceWaiting("1"));
        assertThat(store.journal().write(List.of(checkpoint(running, "1")))).hasSize(1);
        change(lost(reported(running, "half"), store.now(), "lost"));

        TaskRecord replaced = store.replaceWaiting(task("mail")
                .idempotencyKey("k")
                .at(store.now().minusSeconds(60))
                .timeToLive(Duration.ofSeconds(1))
                .build(store));

        assertThat(replaced)
                .extracting(TaskRecord::id, TaskRecord::attemptsBefore, TaskRecord::nodeDeaths, TaskRecord::progress)
                .containsExactly(running.id(), 1, 0, null);
        assertThat(store.journal().checkpoint(replaced)).isEmpty();
        assertThat(store.outdated(10)).containsExactly(replaced);
    }

    @Test
    void replacingAClaimedTaskStoresOneSuccessorThatWaitsForIt() {
        register("w.1");
        TaskRecord running = start(replaceWaiting("1"));
        change(cancel(replaceWaiting("2"), store.now()));
        String successor = replaceWaiting("3").id();

        TaskRecord replaced = replaceWaiting("4");

        assertThat(replaced.id()).isEqualTo(successor).isNotEqualTo(running.id());
        assertThat(replaced.flow().predecessor()).isEqualTo(running.id());
        assertThat(store.claim(request("w.1", ALL, 10))).isEmpty();
        change(succeeded(running, store.now(), "1"));
        assertThat(store.prune(store.now().plusSeconds(60), 10)).isEqualTo(2);
        assertThat(store.find("mail", "k")).contains(replaced);
        assertThat(store.claim(request("w.1", ALL, 10)))
                .extracting(TaskRecord::arguments)
                .containsExactly("4");
    }

    @Test
    void replacingLeavesAParkedOrFailedTaskAsItIs() {
        register("w.1");
        TaskRecord parked = change(parked(start(replaceWaiting("1")), store.now(), "bad arguments"));
        TaskRecord failed = change(expired(replaceWaiting("2"), store.now()));
        store.runMaintenance();

        TaskRecord third = replaceWaiting("3");

        assertThat(store.find(List.of(parked.id(), failed.id(), third.id())))
                .containsExactlyInAnyOrder(parked, failed, third);
        assertThat(third.flow()).isEqualTo(TaskFlow.NONE);
        assertThat(submit(task("mail").idempotencyKey("k").build(store))).isEqualTo(third.withoutValues());
    }

    @Test
    void replacingFromManyThreadsStoresOneTaskAndOneSuccessor() throws Exception {
        register("w.1");
        List<String> first = inParallel(6, number -> replaceWaiting("" + number).id());
        assertThat(first).containsOnly(start(find(first.get(0))).id());

        List<String> second =
                inParallel(6, number -> replaceWaiting("" + number).id());

        assertThat(second).containsOnly(second.get(0)).doesNotContain(first.get(0));
    }

    @Test
    void replacingDuringClaimsNeverLosesAnUpdateOrOverlapsTwoRuns() throws Exception {
        register("w.1");
        Map<String, TaskRecord> lastWritten = new ConcurrentHashMap<>();
        Map<String, String> executed = new ConcurrentHashMap<>();
        CountDownLatch replacing = new CountDownLatch(2);
        inParallel(4, number -> {
            if (number < 2) {
                try {
                    for (int i = 0; i < 25; i++) {
                        // The monitor tells which update was the last.
                        synchronized (lastWritten) {
                            TaskRecord task = replaceWaiting(number + "/" + i);
                            lastWritten.put(task.id(), task);
                        }
                    }
                } finally {
                    replacing.countDown();
                }
            }
            while (number >= 2 && (replacing.getCount() > 0 || !store.waiting().isEmpty())) {
                for (TaskRecord task : store.claim(request("w.1", ALL, 10))) {
                    assertThat(store.heldBy("w.1")).extracting(TaskRecord::id).containsOnly(task.id());
                    executed.put(task.id(), task.arguments());
                    change(succeeded(task, store.now(), "1"));
                }
            }
            return number;
        });

        assertThat(executed).hasSameSizeAs(lastWritten);
        lastWritten.forEach((id, task) -> assertThat(executed).containsEntry(id, task.arguments()));
    }

    private TaskRecord replaceWaiting(String arguments) {
        return store.replaceWaiting(
                task("mail").idempotencyKey("k").arguments(arguments).build(store));
    }

    private TaskRecord start(TaskRecord task) {
        return change(task.claimedBy(new Lease("w.1", "n1"), store.now(), 0, NodeLoss.RERUN));
    }

    @Test
    void aCheckpointOutlivesItsClaimAndIsDeletedAfterTheTask() {
        register("w.1");
        JournalStore journal = store.journal();
        TaskRecord first = start(submit(task("mail").build(store)));
        journal.write(List.of(checkpoint(first, "1"), checkpoint(first, "ü€😀")));
        TaskRecord failed = change(
                Transitions.markFailed(first, store.now(), new TaskFailure(TaskFailure.Kind.THREW, "no", null), null));
        assertThat(journal.write(List.of(checkpoint(first, "late")))).isEmpty();
        store.runMaintenance();

        TaskRecord second = start(change(Transitions.retry(failed, store.now())));
        assertThat(journal.write(List.of(checkpoint(first, "later")))).isEmpty();
        assertThat(journal.checkpoint(second)).contains(checkpoint(second, "ü€😀"));

        store.succeed(List.of(Transitions.markSucceeded(second, store.now(), "1")));
        store.runMaintenance();
        assertThat(journal.hasCheckpoint(second.id())).isFalse();
    }

    @Test
    void theJournalStoresWhenAnEntryHasChanged() {
        register("w.1");
        JournalStore journal = store.journal();
        TaskRecord saving = start(submit(task("mail").build(store)));
        TaskRecord repeating = start(submit(task("mail").build(store)));
        TaskRecord reporting = start(submit(task("mail").build(store)));
        List<String> ids = List.of(saving.id(), repeating.id(), reporting.id(), "silent");
        Instant before = store.now().minusSeconds(1);
        JournalStore.Entry progress = new JournalStore.Entry(reporting, JournalStore.Kind.PROGRESS, "half", 0);
        JournalStore.Entry repeated =
                new JournalStore.Entry(repeating, JournalStore.Kind.CHECKPOINT, "1", 0, 3_600_000, 0, List.of(), 0);

        journal.write(List.of(checkpoint(saving, "1"), repeated, progress));

        assertThat(journal.changedAfter(ids, before)).containsOnly(saving.id(), reporting.id());
        assertThat(journal.changedAfter(ids, before.minusSeconds(3600))).hasSize(3);
        Instant later = Awaitility.await()
                .until(store::now, now -> journal.changedAfter(ids, now).isEmpty());
        Awaitility.await().until(() -> store.now().isAfter(later));

        journal.write(
                List.of(checkpoint(repeating, "2"), new JournalStore.Entry(reporting, progress.kind(), "all", 0)));

        assertThat(journal.changedAfter(ids, later)).containsOnly(repeating.id(), reporting.id());
    }

    @Test
    void aCheckpointNamesTheClaimThatHasAdvancedItAndTheTaskKeepsItsLostAttempts() {
        JournalStore journal = store.journal();
        TaskRecord running = start(submit(task("mail").build(store)));
        List<String> ids = List.of(running.id(), "silent");

        for (long advancedBy : List.of(running.claimNo(), 0L, running.claimNo())) {
            journal.write(List.of(new JournalStore.Entry(
                    running, JournalStore.Kind.CHECKPOINT, "1", 0, 0, advancedBy, List.of(), 0)));
            assertThat(journal.advancingClaims(ids)).isEqualTo(Map.of(running.id(), advancedBy));
        }
        change(Transitions.markLostAdvancing(running, store.now(), "died", 3));

        assertThat(store.find(ids).get(0).lostAdvancing()).containsExactly(1);
    }
}
