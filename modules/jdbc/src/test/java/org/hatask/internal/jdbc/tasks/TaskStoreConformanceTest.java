package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.tuple;
import static org.hatask.internal.jdbc.tasks.SampleRecords.cancel;
import static org.hatask.internal.jdbc.tasks.SampleRecords.dismissed;
import static org.hatask.internal.jdbc.tasks.SampleRecords.expired;
import static org.hatask.internal.jdbc.tasks.SampleRecords.failed;
import static org.hatask.internal.jdbc.tasks.SampleRecords.failedForGood;
import static org.hatask.internal.jdbc.tasks.SampleRecords.interrupted;
import static org.hatask.internal.jdbc.tasks.SampleRecords.lost;
import static org.hatask.internal.jdbc.tasks.SampleRecords.parked;
import static org.hatask.internal.jdbc.tasks.SampleRecords.released;
import static org.hatask.internal.jdbc.tasks.SampleRecords.reported;
import static org.hatask.internal.jdbc.tasks.SampleRecords.succeeded;
import static org.hatask.internal.jdbc.tasks.TaskStoreConformanceTest.Builder.task;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.hatask.NodeLoss;
import org.hatask.StoreUnavailableException;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.ActivityRecord;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.EndedWorker;
import org.hatask.internal.durable.model.FailedRun;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.LimitOverride;
import org.hatask.internal.durable.model.RenewalResult;
import org.hatask.internal.durable.model.TaskAttempt;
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
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks that the {@link TaskStore} keeps its contract. A subclass for each database runs these tests. */
@NullMarked
@Timeout(120)
public abstract class TaskStoreConformanceTest {

    static final Duration LEASE = Duration.ofSeconds(60);

    static final ClaimRequest.Claimable WANTED = new ClaimRequest.Claimable(7, Set.of(), NodeLoss.RERUN, false);
    static final Map<String, ClaimRequest.Claimable> ALL = Map.of("mail", WANTED, "bill", WANTED);

    private TaskStore store;

    /** Creates the tests. */
    protected TaskStoreConformanceTest() {}

    /** Creates an empty store, never null. Called before each test, and the store is closed after the test. */
    protected abstract TaskStore newStore();

    /**
     * Opens the data of the latest {@link #newStore} again, as another node would.
     * This method may be called on several threads at once, and the tests close the result.
     */
    protected abstract TaskStore sameStore();

    /** Returns the time by which the store decides which tasks are due. Override this if {@link TaskStore#now} is only an estimate. */
    protected Instant exactTime() {
        return store.now();
    }

    /** Returns the store that {@link #newStore} has created for the current test. */
    protected final TaskStore storeUnderTest() {
        return store;
    }

    @BeforeEach
    void open() {
        store = newStore();
    }

    @AfterEach
    void close() {
        store.close();
    }

    // Submitting and finding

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
    void manyAreSubmittedAtOnceInTheirOrder() {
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
        assertThat(submit(task("mail").idempotencyKey("k").build(store))).isEqualTo(first);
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
    void theSameKeyFindsAFinalTaskToo() {
        TaskRecord first = submit(task("mail").idempotencyKey("k").build(store));
        TaskRecord cancelled = change(cancel(first, store.now()));
        assertThat(submit(task("mail").idempotencyKey("k").build(store))).isEqualTo(cancelled);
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

    // Changing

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

    // Failure handlers

    @Test
    void theDescriptionOfAFailureHandlerIsKeptAndCanChange() {
        TaskRecord task = submit(task("mail").build(store).withOnFailure("first"));
        assertThat(store.summaries(List.of(task.id())).get(0).onFailure()).isEqualTo("first");

        register("w.1");
        TaskRecord claimed = store.claim(new ClaimRequest(
                        new Lease("w.1", "n1"),
                        Map.of("mail", new ClaimRequest.Claimable(0, Set.of(), NodeLoss.RERUN, false)),
                        Set.of(),
                        1,
                        false,
                        List.of(),
                        null,
                        Integer.MAX_VALUE))
                .get(0);
        assertThat(claimed.onFailure()).isEqualTo("first");
        change(succeeded(change(claimed.withOnFailure("zweiter ä")), store.now(), "1"));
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

    // Workers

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
    void aRenewalFindsThatAnEarlierOneIsLost() {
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
    void aWorkerThatRenewsLateButBeforeItIsExpiredGoesOn() {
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
        assertThat(store.abandoned(10)).isEmpty();
        store.workers().release("w.1");
        eventually(() -> assertThat(store.abandoned(10))
                .as("abandoned returns complete records")
                .containsExactlyInAnyOrder(leased, running));
        assertThat(store.abandoned(1)).hasSize(1);
        assertThat(store.heldBy("w.2")).containsExactly(others.summary());
        change(released(leased, store.now()));
        assertThat(store.abandoned(10)).containsExactly(running);
        change(lost(running, store.now(), "gone"));
        assertThat(store.abandoned(10)).isEmpty();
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

    // Claims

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
        ClaimRequest.Claimable wanted = new ClaimRequest.Claimable(0, Set.of(others), NodeLoss.RERUN, false);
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

    // Operators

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

    // Priority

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

    // Replacing a waiting task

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
        assertThat(submit(task("mail").idempotencyKey("k").build(store))).isEqualTo(third);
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

    // Checkpoints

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
                new JournalStore.Entry(repeating, JournalStore.Kind.CHECKPOINT, "1", 0, 3_600_000, 0);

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
            journal.write(
                    List.of(new JournalStore.Entry(running, JournalStore.Kind.CHECKPOINT, "1", 0, 0, advancedBy)));
            assertThat(journal.advancingClaims(ids)).isEqualTo(Map.of(running.id(), advancedBy));
        }
        change(Transitions.markLostAdvancing(running, store.now(), "died", 3));

        assertThat(store.find(ids).get(0).lostAdvancing()).containsExactly(1);
    }

    protected static JournalStore.Entry checkpoint(TaskRecord task, String text) {
        return new JournalStore.Entry(task, JournalStore.Kind.CHECKPOINT, text, 3);
    }

    // Fixtures

    TaskRecord submit(TaskRecord task) {
        return store.submit(List.of(task)).get(0);
    }

    TaskRecord find(String id) {
        return store.find(List.of(id)).get(0);
    }

    /** Writes the change, and checks that the store returns the same record. */
    TaskRecord change(TaskRecord changed) {
        assertThat(TestWrites.write(store, changed)).isTrue();
        TaskRecord kept = find(changed.id());
        assertThat(kept).isEqualTo(changed);
        return kept;
    }

    /** Retries, because a store may derive a short timeout from a short lease. */
    private void registerBriefly(String worker, Duration lease) {
        Awaitility.await()
                .ignoreException(StoreUnavailableException.class)
                .untilAsserted(() -> store.workers().register(worker, "n1", "i1", lease));
    }

    void register(String worker) {
        store.workers().register(worker, "n1", "i1", LEASE);
    }

    /** Describes a task that another node may also execute. */
    private static ClaimRequest.Claimable wantedBy(String other) {
        return new ClaimRequest.Claimable(7, Set.of(other), NodeLoss.RERUN, false);
    }

    static ClaimRequest request(String worker, Map<String, ClaimRequest.Claimable> tasks, int atMost) {
        return new ClaimRequest(
                new Lease(worker, "n1"), tasks, Set.of(), atMost, false, List.of(), null, Integer.MAX_VALUE);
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

    /** Waits for an effect of another instance of the store, or of its clock. */
    static void eventually(org.awaitility.core.ThrowingRunnable assertion) {
        Awaitility.await().atMost(Duration.ofSeconds(30)).untilAsserted(assertion);
    }

    interface Numbered<T> {
        T call(int number) throws Exception;
    }

    static <T> List<T> inParallel(int threads, Numbered<T> work) throws Exception {
        ExecutorService pool = Executors.newFixedThreadPool(threads);
        try {
            List<Callable<T>> calls = IntStream.range(0, threads)
                    .mapToObj(i -> (Callable<T>) () -> work.call(i))
                    .toList();
            List<T> results = new ArrayList<>();
            for (Future<T> future : pool.invokeAll(calls)) {
                results.add(future.get());
            }
            return results;
        } finally {
            pool.shutdownNow();
        }
    }

    private final class OtherView implements AutoCloseable {
        final TaskStore store = sameStore();

        @Override
        public void close() {
            if (store != TaskStoreConformanceTest.this.store) {
                store.close();
            }
        }
    }

    /** Builds a task for submission. */
    static final class Builder {

        private final String name;
        private String arguments = "[\"ü€😀\"]";
        private @Nullable String idempotencyKey;
        private Duration delay = Duration.ZERO;
        private @Nullable Duration timeToLive;
        private int maxAttempts = 1;
        private @Nullable Instant at;

        Builder(String name) {
            this.name = name;
        }

        static Builder task(String name) {
            return new Builder(name);
        }

        Builder arguments(String value) {
            arguments = value;
            return this;
        }

        Builder idempotencyKey(@Nullable String value) {
            idempotencyKey = value;
            return this;
        }

        Builder delay(Duration value) {
            delay = value;
            return this;
        }

        Builder timeToLive(@Nullable Duration value) {
            timeToLive = value;
            return this;
        }

        Builder maxAttempts(int value) {
            maxAttempts = value;
            return this;
        }

        Builder at(Instant value) {
            at = value;
            return this;
        }

        TaskRecord build(TaskStore store) {
            return TaskRecord.submitted(
                    UUID.randomUUID().toString(),
                    name,
                    arguments,
                    at != null ? at : store.now(),
                    "n1",
                    idempotencyKey,
                    delay,
                    timeToLive,
                    maxAttempts);
        }
    }

    @Test
    void theTimeToLiveDoesNotKeepAnInterruptedTaskFromBeingClaimed() {
        store.workers().register("w.1", "n1", "i1", Duration.ofMinutes(1));
        Instant past = store.now().minusSeconds(60);
        for (String id : List.of("interrupted", "failed")) {
            TaskRecord task = submit(
                    TaskRecord.submitted(id, "mail", "[]", past, "n1", null, Duration.ZERO, Duration.ofSeconds(1), 3));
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

    private static FailedRun failedRun(TaskRecord task) {
        return new FailedRun(task.task(), task.id(), task.failedAt());
    }
}
