package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.hatask.internal.jdbc.tasks.SampleRecords.cancel;
import static org.hatask.internal.jdbc.tasks.SampleRecords.dismissed;
import static org.hatask.internal.jdbc.tasks.SampleRecords.expired;
import static org.hatask.internal.jdbc.tasks.SampleRecords.failed;
import static org.hatask.internal.jdbc.tasks.SampleRecords.failedForGood;
import static org.hatask.internal.jdbc.tasks.SampleRecords.parked;
import static org.hatask.internal.jdbc.tasks.SampleRecords.released;
import static org.hatask.internal.jdbc.tasks.SampleRecords.succeeded;
import static org.hatask.internal.jdbc.tasks.TaskStoreFixture.LEASE;
import static org.hatask.internal.jdbc.tasks.TaskStoreFixture.task;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.jdbc.claim.JdbcClaim;
import org.hatask.support.Extended;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks the claims of a {@link TaskStore}: concurrency, rate,
 * order, priority and fairness. Extend this JUnit class in the same way as {@link TaskStoreConformanceTest}.
 */
@NullMarked
@Timeout(120)
public abstract class FlowControlConformanceTest {

    private static final Set<String> MAIL_AND_BILL = Set.of("mail", "bill");
    private static final TaskLimit ORDERED = new TaskLimit("account", MAIL_AND_BILL, 0, null, false, true);
    private static final Rate HOURLY = new Rate(1, Duration.ofHours(1));
    private static final TaskFailure THREW = new TaskFailure(TaskFailure.Kind.THREW, "no", null);

    private TaskStore store;
    private List<TaskLimit> limits = List.of();
    private @Nullable Instant overdueBefore;

    /** Creates the tests. */
    protected FlowControlConformanceTest() {}

    /** Creates an empty store, never null. Called before each test, and the store is closed after the test. */
    protected abstract TaskStore newStore();

    /** Opens the data of the latest {@link #newStore} again; see {@link TaskStoreFixture#sameStore}. */
    protected abstract TaskStore sameStore();

    @BeforeEach
    void open() {
        store = newStore();
        store.workers().register("w.1", "n1", "i1", LEASE.multipliedBy(10));
    }

    @AfterEach
    void close() {
        store.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"limit", "one key", "many keys", "order"})
    void aClaimOfLargeTasksStopsAtItsBudgetAndLeavesTheRestToTheNextClaim(String kind) {
        if (kind.equals("limit")) {
            limits = List.of(new TaskLimit("erp", Set.of("plain"), 9, null, false, false));
        } else if (kind.equals("order")) {
            limits = List.of(ORDERED);
        }
        String large = "€".repeat(400_000);
        Instant longAgo = store.now().minusSeconds(60);
        store.submit(IntStream.range(0, 3)
                .mapToObj(i -> switch (kind) {
                    case "limit" -> keyed(task("plain").arguments(large).at(longAgo), null, 0);
                    case "one key" -> keyed(task("mail").arguments(large).at(longAgo), "k", 0);
                    default -> keyed(task("mail").arguments(large).at(longAgo), "k" + i, 0);
                })
                .toList());

        assertThat(claim(100)).extracting(task -> task.arguments().length()).containsExactly(400_000, 400_000);
        assertThat(claim(100)).extracting(task -> task.arguments().length()).containsExactly(400_000);
    }

    // The place in the queue

    /** All tasks have the same due time, as the children of a batch have. */
    @ParameterizedTest
    @ValueSource(strings = {"plain", "limit", "one key", "many keys", "order"})
    void anInterruptedTaskIsClaimedNext(String kind) {
        if (kind.equals("limit")) {
            limits = List.of(new TaskLimit("erp", Set.of("plain"), 1, null, false, false));
        } else if (kind.equals("order")) {
            limits = List.of(ORDERED);
        }
        Instant longAgo = store.now().minusSeconds(3600);
        store.submit(IntStream.range(0, 40)
                .mapToObj(i -> switch (kind) {
                    case "plain", "limit" -> keyed(task("plain").at(longAgo), null, 0);
                    case "many keys" -> keyed(task("mail").at(longAgo), "k" + i, 0);
                    default -> keyed(task("mail").at(longAgo), "k", 0);
                })
                .toList());
        TaskRecord running = claim(1).get(0);

        for (UnaryOperator<TaskRecord> interruption : List.<UnaryOperator<TaskRecord>>of(
                task -> Transitions.releaseInPlace(task, store.now()),
                task -> Transitions.markLost(task, store.now(), "Died.", 3),
                task -> Transitions.markInterrupted(task, store.now(), "Stopped."))) {
            store.change(running.id(), interruption);
            assertThat(claim(1)).extracting(TaskRecord::id).containsExactly(running.id());
        }

        store.change(running.id(), task -> Transitions.markLost(task, store.now(), "Died again.", 3));
        assertThat(claim(1)).extracting(TaskRecord::id).doesNotContain(running.id());
        if (kind.equals("order")) {
            store.change(running.id(), task -> Transitions.excuseAttempt(task, task.attempt()));
            assertThat(claim(1)).extracting(TaskRecord::id).containsExactly(running.id());
        }
    }

    @Test
    void aHigherPriorityAndTheTurnOfAnotherKeyPrecedeAnInterruptedTask() {
        Instant longAgo = store.now().minusSeconds(3600);
        store.submit(List.of(
                keyed(task("mail").at(longAgo), "a", 0), keyed(task("mail").at(longAgo), "a", 0)));
        store.submit(List.of(keyed(task("mail").at(longAgo.plusSeconds(1)), "b", 0)));
        TaskRecord interrupted = claim(1).get(0);
        submit(1, "mail", "urgent", 5);

        store.change(interrupted.id(), task -> Transitions.markLost(task, store.now(), "Died.", 3));

        assertThat(keys(claim(1))).containsExactly("urgent");
        assertThat(keys(claim(1))).containsExactly("b");
        assertThat(claim(1)).extracting(TaskRecord::id).containsExactly(interrupted.id());
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "mail"})
    void aTaskThatIsReplacedWithoutADelayKeepsItsPlace(String name) {
        String key = name.equals("mail") ? "k" : null;
        Instant longAgo = store.now().minusSeconds(3600);
        TaskRecord article =
                store.replaceWaiting(keyed(task(name).idempotencyKey("article").at(longAgo), key, 0));
        store.submit(List.of(keyed(task(name).at(longAgo.plusSeconds(1)), key, 0)));

        store.replaceWaiting(keyed(task(name).idempotencyKey("article").arguments("[2]"), key, 0));

        assertThat(claim(1))
                .extracting(TaskRecord::id, TaskRecord::arguments)
                .containsExactly(tuple(article.id(), "[2]"));
    }

    // Concurrency

    @Test
    void tasksThatShareALimitNeverExceedItsConcurrency() {
        limits = List.of(new TaskLimit("erp", MAIL_AND_BILL, 3, null, false, false));
        submit(2, "mail", null, 0);
        submit(2, "mail", "a", 0);
        submit(2, "bill", "b", 0);

        List<TaskRecord> running = claim(10);
        assertThat(running).hasSize(3);
        assertThat(claim(10)).isEmpty();

        succeed(running.get(0));
        change(released(running.get(1), store.now()));
        assertThat(claim(10)).hasSize(2);
    }

    @Test
    void aLimitCountsTasksThatWereClaimedBeforeItOrUnderAnotherName() {
        submit(2, "other", null, 0);
        assertThat(store.claim(request("w.1", Set.of("other"), 2))).hasSize(2);
        submit(5, "mail", null, 0);

        limits = List.of(new TaskLimit("erp", Set.of("mail", "other"), 3, null, false, false));

        assertThat(claim(10)).hasSize(1);
    }

    @Test
    void aFullKeyDoesNotDelayOtherKeys() {
        limits = List.of(new TaskLimit("shop", MAIL_AND_BILL, 2, null, true, false));
        submit(5, "mail", "a", 0);
        submit(5, "bill", "a", 0);
        submit(5, "mail", null, 0);
        assertThat(keys(claim(10))).containsExactlyInAnyOrder("a", "a", "-", "-");

        submit(1, "mail", "b", 0);
        assertThat(keys(claim(1))).containsExactly("b");
    }

    // Rate

    @Test
    void aRateSpacesTheStartsAndCountsRetries() {
        Duration interval = Duration.ofMillis(80);
        limits = List.of(new TaskLimit("api", MAIL_AND_BILL, 0, new Rate(1, interval), false, false));
        submit(1, "mail", "a", 0);
        submit(1, "bill", null, 0);
        Instant before = store.now();

        for (int i = 0; i < 4; i++) {
            List<TaskRecord> claimed = awaitClaim();
            assertThat(claimed).hasSize(1);
            change(failed(running(claimed.get(0)), store.now(), THREW, Duration.ZERO));
        }

        assertThat(Duration.between(before, store.now()))
                .isGreaterThan(interval.multipliedBy(5).dividedBy(2));
    }

    @Test
    void aFastRateAllowsOnlyASmallBatch() {
        limits = List.of(new TaskLimit("api", MAIL_AND_BILL, 0, new Rate(200, Duration.ofSeconds(1)), false, false));
        submit(30, "mail", null, 0);

        assertThat(claim(30)).hasSizeBetween(2, 10);
    }

    @Test
    void aRatePerKeyDelaysOnlyThatKeyUntilTheLimitChanges() {
        limits = List.of(new TaskLimit("shop", MAIL_AND_BILL, 0, HOURLY, true, false));
        submit(3, "mail", "a", 0);
        submit(1, "bill", "a", 0);
        submit(1, "mail", "b", 0);
        claim(10).forEach(this::succeed);
        store.runMaintenance();
        submit(1, "mail", "b", 0);
        submit(1, "mail", "c", 0);
        assertThat(keys(claim(10))).containsExactly("c");
        assertThat(claim(10)).isEmpty();

        limits = List.of();
        assertThat(keys(claim(10))).containsExactlyInAnyOrder("a", "a", "a", "b");
    }

    @Test
    void aKeyContinuesWhenItsRateAllows() {
        limits = List.of(new TaskLimit("shop", MAIL_AND_BILL, 0, new Rate(1, Duration.ofMillis(80)), true, false));
        submit(2, "mail", "a", 0);

        assertThat(claim(10)).hasSize(1);
        assertThat(awaitClaim()).hasSize(1);
    }

    // Order

    @Test
    void theTasksOfAKeyStartInOrderAcrossNamesAndPriorities() {
        limits = List.of(ORDERED);
        List<TaskRecord> submitted = new ArrayList<>(submit(3, "mail", "a", 0));
        submitted.addAll(submit(1, "bill", "a", 5));
        submitted.addAll(submit(1, "mail", "a", 9));
        submitted.addAll(submit(1, "mail", "a", 0));

        for (TaskRecord task : submitted) {
            assertThat(store.firstOfKeys(MAIL_AND_BILL, Set.of("a", "unused")))
                    .containsOnlyKeys("a")
                    .hasEntrySatisfying("a", first -> assertThat(first.id()).isEqualTo(task.id()));
            TaskRecord running = claimOnly(task);
            assertThat(claim(10)).isEmpty();
            succeed(running);
        }
    }

    @Test
    void theFirstTaskOfALongKeyIsFoundByTheWholeKey() {
        String key = "k".repeat(TaskFlow.MAX_SUMMARY_KEY + 1);
        String first = submit(2, "mail", key, 0).get(0).id();

        assertThat(store.firstOfKeys(Set.of("mail"), Set.of(key)))
                .hasEntrySatisfying(key, task -> assertThat(task.id()).isEqualTo(first));
    }

    @Test
    void aRetryKeepsItsPlace() {
        limits = List.of(ORDERED);
        List<TaskRecord> tasks = submit(2, "mail", "a", 0);
        TaskRecord waiting = change(failed(claimOnly(tasks.get(0)), store.now(), THREW, Duration.ofHours(1)));
        assertThat(claim(10)).isEmpty();

        change(released(waiting, store.now()));

        succeed(claimOnly(tasks.get(0)));
        claimOnly(tasks.get(1));
    }

    @Test
    void runNowWakesAKeyButOvertakesNoEarlierTask() {
        limits = List.of(ORDERED);
        TaskRecord first = submit(1, "mail", "a", 0).get(0);
        TaskRecord second = store.submit(List.of(keyed(task("bill").delay(Duration.ofHours(1)), "a", 0)))
                .get(0);
        change(failed(claimOnly(first), store.now(), THREW, Duration.ofHours(1)));
        assertThat(claim(10)).isEmpty();

        store.change(second.id(), task -> Transitions.runNow(task, store.now()));
        assertThat(claim(10)).isEmpty();
        store.change(first.id(), task -> Transitions.runNow(task, store.now()));

        succeed(claimOnly(first));
        claimOnly(second);
    }

    @Test
    void aFinalFailureHaltsItsKeyUntilAnOperatorActs() {
        limits = List.of(ORDERED);
        List<TaskRecord> tasks = submit(3, "mail", "a", 0);
        TaskRecord last = submit(1, "bill", "a", 0).get(0);
        TaskRecord failure = change(failedForGood(claimOnly(tasks.get(0)), store.now()));
        store.runMaintenance();
        succeed(claimOnly(submit(1, "mail", "b", 0).get(0)));

        change(released(failure, store.now()));
        failure = change(failedForGood(claimOnly(tasks.get(0)), store.now()));
        assertThat(claim(10)).isEmpty();

        change(dismissed(failure));
        TaskRecord parked = change(parked(claimOnly(tasks.get(1)), store.now(), "unreadable"));
        assertThat(claim(10)).isEmpty();

        change(cancel(parked, store.now()));
        failure = change(failedForGood(claimOnly(tasks.get(2)), store.now()));
        store.runMaintenance();
        assertThat(claim(10)).isEmpty();

        change(cancel(failure, store.now()));
        claimOnly(last);
    }

    @Test
    void anOrderAppliesToTheBacklogAndTasksWithoutAKeyGoFirst() {
        TaskRecord withoutKey = submit(1, "mail", null, 0).get(0);
        List<TaskRecord> tasks = submit(2, "mail", "a", 1);
        limits = List.of(ORDERED);

        TaskRecord running = claimOnly(withoutKey);
        assertThat(claim(10)).isEmpty();
        succeed(running);
        claimOnly(tasks.get(0));
    }

    @Test
    void orderedTasksWithoutAKeyShareOneOrder() {
        limits = List.of(ORDERED);
        List<TaskRecord> tasks = submit(2, "mail", null, 0);

        change(failed(claimOnly(tasks.get(0)), store.now(), THREW, Duration.ofHours(1)));

        assertThat(claim(10)).isEmpty();
    }

    @Test
    void aReplacedTaskKeepsItsPlaceUnlessItsKeyChanges() {
        limits = List.of(ORDERED);
        TaskRecord first =
                store.replaceWaiting(keyed(task("mail").idempotencyKey("1").delay(Duration.ofHours(1)), "a", 0));
        TaskRecord moved =
                store.replaceWaiting(keyed(task("mail").idempotencyKey("2").delay(Duration.ofHours(1)), "a", 0));
        TaskRecord third = submit(1, "mail", "a", 0).get(0);
        assertThat(claim(10)).isEmpty();

        store.replaceWaiting(keyed(task("mail").idempotencyKey("1"), "a", 3));
        succeed(claimOnly(first));
        assertThat(claim(10)).isEmpty();

        TaskRecord ofOtherKey = submit(1, "mail", "b", 0).get(0);
        store.replaceWaiting(keyed(task("mail").idempotencyKey("2"), "b", 0));
        List<TaskRecord> claimed = claim(10);
        assertThat(claimed).extracting(TaskRecord::id).containsExactlyInAnyOrder(third.id(), ofOtherKey.id());
        claimed.forEach(this::succeed);
        claimOnly(moved);
    }

    // Fairness and priority

    @Test
    void keysTakeTurns() {
        submit(300, "mail", "large", 0);
        submit(3, "mail", "small", 0);
        submit(3, "bill", "tiny", 0);

        List<TaskRecord> claimed = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            claimed.addAll(claim(1));
            submit(1, "mail", "large", 0);
        }
        claimed.addAll(claim(3));

        assertThat(keys(claimed)).filteredOn("large"::equals).hasSize(3);
        assertThat(claim(50)).hasSize(50);
    }

    @Test
    void aClaimIsFullIfManyKeysAreDueAtTheSameTime() {
        Instant now = store.now();
        store.submit(IntStream.range(0, 100)
                .mapToObj(i -> keyed(task("mail").at(now), "key" + i, 0))
                .toList());

        assertThat(claim(40)).hasSize(40);
        assertThat(claim(40)).hasSize(40);
    }

    @Test
    void aNewKeyIsFoundBehindManySingleSubmissionsOfOtherKeys() {
        // A store may record each call, and some keys sort before the new key.
        for (int i = 0; i < 200; i++) {
            submit(1, "mail", "large" + i % 2, 0);
        }
        // A fast machine makes many calls in one millisecond, and none of these is the newest.
        Instant later = store.now().plusMillis(2);
        Awaitility.await()
                .pollInterval(Duration.ofMillis(5))
                .until(() -> store.now().isAfter(later));
        submit(1, "mail", "small", 0);

        assertThat(keys(claim(3))).contains("small");
    }

    @Test
    void aHigherPriorityStartsFirstWithOrWithoutALimit() {
        submit(2, "mail", "a", -1);
        submit(2, "plain", null, 1);
        submit(3, "mail", "b", 2);
        submit(1, "bill", null, 2);

        assertThat(claim(4)).hasSize(4).allMatch(task -> task.flow().priority() == 2);
        assertThat(claim(2)).hasSize(2).allMatch(task -> task.flow().priority() == 1);
        assertThat(claim(4)).hasSize(2);
    }

    @Test
    void overdueTasksTakeTurnsWithHigherPriorities() {
        Instant longAgo = store.now().minusSeconds(3600);
        store.submit(Stream.generate(() -> keyed(task("mail").at(longAgo), "old", -5))
                .limit(10)
                .toList());
        submit(10, "mail", "new", 5);
        assertThat(keys(claim(2))).containsExactly("new", "new");

        overdueBefore = longAgo.plusSeconds(60);

        assertThat(keys(claim(8))).filteredOn("old"::equals).hasSizeBetween(3, 5);
    }

    @Test
    void tasksWithAndWithoutAKeyDoNotStarveEachOther() {
        submit(10, "plain", null, 0);
        submit(10, "mail", "a", 0);

        assertThat(keys(Stream.generate(() -> claim(1))
                        .limit(6)
                        .flatMap(List::stream)
                        .toList()))
                .contains("a", "-");
    }

    @Test
    void independentLimitsTakeTurns() {
        limits = MAIL_AND_BILL.stream()
                .map(name -> new TaskLimit(name, Set.of(name), 5, null, false, false))
                .toList();
        submit(10, "mail", "a", 0);
        submit(10, "bill", "b", 0);

        assertThat(keys(Stream.generate(() -> claim(1).get(0)).limit(4).toList()))
                .containsExactlyInAnyOrder("a", "a", "b", "b");
        assertThat(claim(20)).hasSize(6);
    }

    // The conditions of every claim

    @Test
    void pausedNamesAndUnknownWorkersGetNothing() {
        TaskRecord task = submit(1, "mail", "a", 0).get(0);
        assertThat(store.claim(request("w.2", MAIL_AND_BILL, 10))).isEmpty();
        store.pause("mail");
        assertThat(claim(10)).isEmpty();

        store.resume("mail");

        claimOnly(task);
    }

    @Test
    void unreadableTasksDoNotHideTheirLane() {
        List<String> ids = submit(JdbcClaim.MAX_SKIPPED + 50, "mail", "a", 0).stream()
                .map(TaskRecord::id)
                .toList();
        store.change(ids, task -> Transitions.setAside(task, "i1", "unreadable"));

        claimOnly(submit(1, "mail", "a", 0).get(0));
    }

    @Test
    void expiredAndDelayedTasksDoNotHideTheOthers() {
        Instant longAgo = store.now().minusSeconds(3600);
        store.submit(Stream.generate(() -> keyed(task("mail").at(longAgo).timeToLive(Duration.ofSeconds(1)), "a", 0))
                .limit(20)
                .toList());
        store.submit(List.of(keyed(task("mail").delay(Duration.ofHours(1)), "a", 0)));
        assertThat(claim(1)).isEmpty();

        TaskRecord task = submit(1, "mail", "a", 0).get(0);
        assertThat(claim(1)).extracting(TaskRecord::id).containsExactly(task.id());

        TaskRecord soon = keyed(task("mail").delay(Duration.ofMillis(100)), "a", 0);
        store.submit(List.of(soon));
        assertThat(awaitClaim()).extracting(TaskRecord::id).containsExactly(soon.id());
    }

    @Test
    void aRetryIsLeftToOtherNodes() {
        TaskRecord task = submit(1, "mail", "a", 0).get(0);
        change(failed(claimOnly(task), store.now(), THREW, Duration.ZERO));
        store.change(
                task.id(),
                failed -> failed.edit(
                        draft -> draft.avoidance = failed.avoidance().forAttemptAt(failed.dueAt(), 1, 2)));
        Map<String, ClaimRequest.Claimable> wanted =
                Map.of("mail", new ClaimRequest.Claimable(0, Set.of("n3"), NodeLoss.RERUN, true, false));

        assertThat(store.claim(new ClaimRequest(
                        new Lease("w.1", "n1"), wanted, Set.of(), 1, false, List.of(), null, Integer.MAX_VALUE)))
                .isEmpty();
        assertThat(store.claim(new ClaimRequest(
                        new Lease("w.1", "n2"), wanted, Set.of(), 1, false, List.of(), null, Integer.MAX_VALUE)))
                .hasSize(1);
    }

    @Test
    void aSuccessorWaitsForItsPredecessor() {
        TaskRecord running = claimOnly(submit(1, "mail", "a", 0).get(0));
        TaskRecord successor = task("mail").build(store).withFlow(new TaskFlow("a", 0, false, running.id()));
        store.submit(List.of(successor));
        claimOnly(submit(1, "mail", "a", 0).get(0));

        succeed(running);

        claimOnly(successor);
    }

    // Everything together

    @Test
    void concurrentClaimsKeepTheLimitsAndTheOrder() throws Exception {
        List<TaskLimit> same = List.of(new TaskLimit("account", MAIL_AND_BILL, 3, null, false, true));

        claimConcurrently(Collections.nCopies(3, same));
    }

    /** Each version declares the same rules with other limits, and does not have the limits of the other versions. */
    @Test
    @Extended
    void concurrentClaimsOfDifferentVersionsKeepTheLimitsAndTheOrder() throws Exception {
        TaskLimit three = new TaskLimit("three", MAIL_AND_BILL, 3, null, false, false);

        claimConcurrently(List.of(
                List.of(new TaskLimit("old", MAIL_AND_BILL, 3, null, false, true)),
                List.of(ORDERED, three),
                List.of(three, new TaskLimit("mail", Set.of("mail"), 2, null, false, false), ORDERED)));
    }

    private void claimConcurrently(List<List<TaskLimit>> limitsByNode) throws Exception {
        AtomicInteger nodes = new AtomicInteger();
        Map<String, List<String>> remaining = new HashMap<>();
        for (int i = 0; i < 20; i++) {
            for (TaskRecord task : submit(3, i % 3 == 0 ? "bill" : "mail", "k" + i % 5, 0)) {
                remaining.computeIfAbsent(key(task), key -> new ArrayList<>()).add(task.id());
            }
        }
        List<String> running = new ArrayList<>();
        Callable<Void> node = () -> {
            TaskStore own = sameStore();
            ClaimRequest request = request("w.1", MAIL_AND_BILL, 2, limitsByNode.get(nodes.getAndIncrement()));
            try {
                Awaitility.await()
                        .pollInSameThread()
                        .pollInterval(Duration.ofMillis(1))
                        .atMost(Duration.ofSeconds(100))
                        .until(() -> claimAndFinish(own, request, remaining, running));
            } finally {
                if (own != store) {
                    own.close();
                }
            }
            return null;
        };
        ExecutorService threads = Executors.newFixedThreadPool(3);
        try {
            for (Future<Void> result : threads.invokeAll(Collections.nCopies(3, node))) {
                result.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    /** Executes one batch as a node does, and returns whether all tasks have started. */
    private boolean claimAndFinish(
            TaskStore node, ClaimRequest request, Map<String, List<String>> remaining, List<String> running) {
        List<TaskRecord> claimed = node.claim(request);
        synchronized (running) {
            for (TaskRecord task : claimed) {
                assertThat(running).doesNotContain(key(task)).hasSizeLessThan(3);
                assertThat(Objects.requireNonNull(remaining.get(key(task))).remove(0))
                        .isEqualTo(task.id());
                running.add(key(task));
            }
        }
        for (TaskRecord task : claimed) {
            node.paused(); // Takes some time, in which other nodes claim.
            synchronized (running) {
                running.remove(key(task));
            }
            succeed(task);
        }
        synchronized (running) {
            return remaining.values().stream().allMatch(List::isEmpty);
        }
    }

    /** The system property {@code flow.seeds} sets the number of random histories. */
    @Test
    @Extended
    void randomHistoriesBreakNoLimitAndLeaveNoTaskBehind() {
        for (int seed = 0; seed < Integer.getInteger("flow.seeds", 2); seed++) {
            new Model(seed).run();
        }
    }

    /** Makes random changes, and compares each claim with the rules. Never runs maintenance, which could hide a lost wake-up. */
    private final class Model {

        private final int seed;
        private final Random random;

        /** The tasks that are open or halt their key, in the order of their submission. */
        private final Map<String, TaskRecord> tasks = new LinkedHashMap<>();

        Model(int seed) {
            this.seed = seed;
            random = new Random(seed);
        }

        void run() {
            for (int step = 0; step < 160; step++) {
                if (step % 40 == 0) {
                    boolean ordered = (step / 40 + seed) % 3 != 2;
                    limits = List.of(
                            new TaskLimit("key", MAIL_AND_BILL, random.nextInt(3), null, true, ordered),
                            new TaskLimit("all", Set.of("mail"), random.nextInt(4), null, false, false));
                }
                int choice = random.nextInt(10);
                if (choice < 2) {
                    String name = random.nextBoolean() ? "mail" : "bill";
                    submit(1 + random.nextInt(2), name, "k" + random.nextInt(4), random.nextInt(2))
                            .forEach(this::record);
                } else if (choice < 5) {
                    claimAndCheck(1 + random.nextInt(4));
                } else {
                    changeAny(
                            choice < 8
                                    ? task -> task.state() == TaskState.RUNNING
                                    : task -> task.state() != TaskState.RUNNING);
                }
            }
            while (!tasks.isEmpty()) {
                for (TaskRecord task : List.copyOf(tasks.values())) {
                    if (task.state() == TaskState.RUNNING) {
                        record(succeed(task));
                    } else if (!isDue(task)) {
                        record(change(released(task, store.now())));
                    }
                }
                claimAndCheck(10);
            }
        }

        private void record(TaskRecord task) {
            tasks.compute(task.id(), (id, former) -> task.state().isOpen() || task.failedAt() != null ? task : null);
        }

        private boolean isDue(TaskRecord task) {
            return task.isDue(store.now().plusSeconds(60));
        }

        private void changeAny(Predicate<TaskRecord> wanted) {
            List<TaskRecord> matching = tasks.values().stream().filter(wanted).toList();
            if (matching.isEmpty()) {
                return;
            }
            TaskRecord task = matching.get(random.nextInt(matching.size()));
            Instant now = store.now();
            int choice = random.nextInt(8);
            if (task.state() == TaskState.RUNNING) {
                task = running(task);
                record(change(
                        switch (choice) {
                            case 0 -> failed(task, now, THREW, Duration.ofHours(1));
                            case 1 -> failed(task, now, THREW, Duration.ZERO);
                            case 2 -> failedForGood(task, now);
                            case 3 -> parked(task, now, "unreadable");
                            default -> succeeded(task, now, "1");
                        }));
            } else if (choice < 2) {
                record(change(cancel(task, now)));
            } else if (choice == 2) {
                record(change(task.state() == TaskState.FAILED ? dismissed(task) : expired(task, now)));
            } else if (!isDue(task)) {
                record(change(released(task, now)));
            }
        }

        private void claimAndCheck(int atMost) {
            boolean anyMayStart = tasks.values().stream().anyMatch(this::mayStart);
            List<TaskRecord> claimed = claim(atMost);
            assertThat(claimed.size())
                    .as("claimed with seed %s from %s", seed, tasks)
                    .isBetween(anyMayStart ? 1 : 0, atMost);
            for (TaskRecord task : claimed) {
                assertThat(tasks.get(task.id())).as("seed %s", seed).matches(this::mayStart);
                record(task);
            }
        }

        private boolean mayStart(TaskRecord task) {
            return isDue(task)
                    && limits.stream()
                            .filter(limit -> limit.tasks().contains(task.task()))
                            .allMatch(limit -> allows(limit, task));
        }

        private boolean allows(TaskLimit limit, TaskRecord task) {
            List<TaskRecord> rivals = tasks.values().stream()
                    .filter(other -> limit.tasks().contains(other.task()))
                    .filter(other -> !limit.perKey() || key(other).equals(key(task)))
                    .toList();
            long held = rivals.stream()
                    .filter(other -> other.state() == TaskState.RUNNING)
                    .count();
            return limit.ordered()
                    ? held == 0 && rivals.get(0).id().equals(task.id())
                    : limit.concurrency() == 0 || held < limit.concurrency();
        }
    }

    private TaskRecord keyed(TaskStoreFixture.Builder task, @Nullable String key, int priority) {
        return task.build(store).withFlow(new TaskFlow(key, priority, limits.contains(ORDERED), null));
    }

    private List<TaskRecord> submit(int count, String name, @Nullable String key, int priority) {
        return store.submit(IntStream.range(0, count)
                .mapToObj(i -> keyed(task(name), key, priority))
                .toList());
    }

    private ClaimRequest request(String worker, Set<String> names, int atMost) {
        return request(worker, names, atMost, limits);
    }

    private ClaimRequest request(String worker, Set<String> names, int atMost, List<TaskLimit> limits) {
        Map<String, ClaimRequest.Claimable> wanted = new HashMap<>();
        for (String name : names) {
            boolean keyed = MAIL_AND_BILL.contains(name);
            wanted.put(name, new ClaimRequest.Claimable(0, Set.of(), NodeLoss.RERUN, keyed, false));
        }
        return new ClaimRequest(
                new Lease(worker, "n1"), wanted, Set.of(), atMost, false, limits, overdueBefore, Integer.MAX_VALUE);
    }

    private List<TaskRecord> claim(int atMost) {
        return store.claim(request("w.1", Set.of("mail", "bill", "plain"), atMost));
    }

    private List<TaskRecord> awaitClaim() {
        return Awaitility.await()
                .pollInterval(Duration.ofMillis(5))
                .atMost(Duration.ofSeconds(60))
                .until(() -> claim(10), claimed -> !claimed.isEmpty());
    }

    private TaskRecord claimOnly(TaskRecord expected) {
        List<TaskRecord> claimed = claim(10);
        assertThat(claimed).extracting(TaskRecord::id).containsExactly(expected.id());
        return running(claimed.get(0));
    }

    private TaskRecord running(TaskRecord held) {
        return held;
    }

    private TaskRecord succeed(TaskRecord held) {
        return change(succeeded(running(held), store.now(), "1"));
    }

    private TaskRecord change(TaskRecord changed) {
        assertThat(TestWrites.write(store, changed)).isTrue();
        return changed;
    }

    private static String key(TaskRecord task) {
        return Objects.requireNonNullElse(task.flow().key(), "-");
    }

    private static List<String> keys(List<TaskRecord> tasks) {
        return tasks.stream().map(FlowControlConformanceTest::key).toList();
    }
}
