package org.hatask.internal.zookeeper.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.TaskJson;
import org.hatask.internal.durable.Transitions;
import org.hatask.internal.zookeeper.ZooKeeperSettings;
import org.hatask.internal.zookeeper.ZooKeeperStore;
import org.hatask.spi.ClaimRequest;
import org.hatask.spi.Lease;
import org.hatask.spi.StoreUnavailableException;
import org.hatask.spi.TaskQuery;
import org.hatask.spi.TaskRecord;
import org.hatask.spi.TaskStore;
import org.hatask.support.zookeeper.ZooKeeperProxy;
import org.hatask.support.zookeeper.ZooKeeperProxy.Lost;
import org.hatask.support.zookeeper.ZooKeeperProxy.SessionCredentials;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

@Timeout(120)
@Execution(ExecutionMode.CONCURRENT)
class ZooKeeperTaskStoreTest {

    private static final Duration LEASE = Duration.ofSeconds(60);
    private static final Lease W1 = new Lease("a.1", "n1");
    private static final Lease W2 = new Lease("b.1", "n2");
    private static final ZnodeLayout LAYOUT = new ZnodeLayout(TaskStoreFixture.ROOT);
    private static final SealedRecords RECORDS = new SealedRecords(TaskStoreFixture.KEYS, TaskStoreFixture.ROOT);

    private TaskStoreFixture fixture;

    private @Nullable ZooKeeperProxy proxy;

    @BeforeEach
    void startServer() throws Exception {
        fixture = new TaskStoreFixture();
    }

    /** Closes the nodes before their proxy; otherwise each node would take a second to close. */
    @AfterEach
    void stop() throws Exception {
        try (ZooKeeperProxy closedLast = proxy) {
            fixture.close();
        }
    }

    // Workers

    @Test
    void aPausedTaskIsNotClaimedByANodeWithAStaleCache() throws Exception {
        TaskStore store = node();
        TaskStore late = node();
        late.register(W1.worker(), LEASE);
        submit(store, "mail", null);
        await().atMost(TaskStoreFixture.TIMEOUT).until(() -> late.waiting().size() == 1);
        CountDownLatch standsStill = new CountDownLatch(1);
        CountDownLatch goesOn = new CountDownLatch(1);
        late.addListener(() -> {
            if (late.waiting().size() == 2) { // The listener may still be called for the first task.
                standsStill.countDown();
                await().atMost(TaskStoreFixture.TIMEOUT).until(() -> goesOn.getCount() == 0);
            }
        });
        TaskRecord bill = submit(store, "bill", null);
        standsStill.await();
        // The store's clock lags by the latency of its last time sample.
        await().until(() -> late.now().isAfter(bill.dueAt()));
        store.pause("mail");
        AtomicLong written = new AtomicLong(write());

        CompletableFuture<List<TaskRecord>> taken = CompletableFuture.supplyAsync(() -> late.claim(request(W1)));
        await().atMost(TaskStoreFixture.TIMEOUT).until(() -> write() > written.incrementAndGet());
        goesOn.countDown();

        assertThat(taken.get(30, TimeUnit.SECONDS)).extracting(TaskRecord::task).containsExactly("bill");
    }

    /** Each worker claims its preferred tasks at once, and is later notified of those for which the other worker has no slot. */
    @Test
    void tasksThatOneNodeDoesNotClaimAreSoonClaimedByAnother() {
        TaskStore idle = node();
        node().register(W2.worker(), LEASE);
        idle.register(W1.worker(), LEASE);
        AtomicInteger told = new AtomicInteger(1);
        idle.addListener(told::incrementAndGet);
        List<TaskRecord> tasks = idle.submit(
                IntStream.range(0, 40).mapToObj(i -> task(idle, "mail", null)).toList());
        List<TaskRecord> taken = new ArrayList<>();

        await().atMost(TaskStoreFixture.TIMEOUT).until(() -> {
            if (told.getAndSet(0) > 0) {
                taken.addAll(idle.claim(request(W1, W2.nodeId())));
            }
            return taken.size() == tasks.size();
        });

        assertThat(taken).doesNotHaveDuplicates().allMatch(task -> task.isHeldBy(W1.worker()));
    }

    @Test
    void aTaskClaimedInALostResponseIsFoundByItsWorker() throws Exception {
        CuratorFramework client = lossyClient();
        TaskStore store = fixture.store(client, TaskStoreFixture.LONG_TIMEOUT_LIMITS);
        store.register(W1.worker(), LEASE);
        TaskRecord task = submit(store, "mail", null);
        proxy().lose(Lost.ANSWER, does -> does.contains("set " + LAYOUT.task(task.id())), false);

        assertThatExceptionOfType(StoreUnavailableException.class)
                .isThrownBy(() -> store.claim(request(W1)))
                .withMessageContaining("The operation may have been applied");

        await().atMost(TaskStoreFixture.TIMEOUT)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(store.heldBy(W1.worker())).hasSize(1));
    }

    @Test
    void aNodeJudgesALeaseByItsOwnClockAndByTheRenewalsThatItSees() {
        AtomicLong passed = new AtomicLong();
        ZooKeeperTaskStore judge = new ZooKeeperTaskStore(
                TaskStoreFixture.access(fixture.client(address(), Duration.ofSeconds(30))),
                TaskStoreFixture.KEYS,
                TaskStoreFixture.LONG_TIMEOUT_LIMITS,
                () -> TimeUnit.MILLISECONDS.toNanos(passed.get()));
        try (judge) {
            TaskStore other = node();
            other.register("b.1", Duration.ofSeconds(10));
            other.register("b.2", Duration.ofSeconds(10));
            await().atMost(TaskStoreFixture.TIMEOUT).until(() -> judge.workers().size() == 2);
            passed.set(9_999);
            judge.expire(judge.now().plusSeconds(60));
            assertThat(judge.workers()).hasSize(2);
            other.renew("b.1", Duration.ofSeconds(10));
            // Events arrive in order, so this change is observed after the renewal.
            submit(other, "mail", null);
            await().atMost(TaskStoreFixture.TIMEOUT).until(() -> pending(judge).size() == 1);
            passed.set(10_000);
            judge.expire(judge.now().plusSeconds(60));
            assertThat(judge.workers()).containsExactly("b.1");
            assertThat(other.renew("b.2", Duration.ofSeconds(10))).isFalse();
            // A lease that has become longer is honoured.
            other.renew("b.1", Duration.ofSeconds(100));
            passed.set(60_000);
            judge.expire(judge.now().plusSeconds(60));
            assertThat(judge.workers()).containsExactly("b.1");
            passed.set(200_000);
            judge.expire(judge.now().plusSeconds(60));
            assertThat(judge.workers()).isEmpty();
        }
    }

    @Test
    void aNodeThatComesLaterFindsEverything() {
        TaskStore former = node();
        former.register(W1.worker(), LEASE);
        TaskRecord due = submit(former, "mail", "k");
        submit(former, "bill", null);
        TaskRecord held = changed(former, submit(former, "mail", null).leasedTo(W1));
        TaskRecord lost = changed(former, submit(former, "mail", null).leasedTo(W2));
        TaskRecord done = changed(former, Transitions.cancel(submit(former, "mail", null), former.now()));
        former.pause("bill");
        former.close();
        TaskStore next = node();
        assertThat(pending(next)).contains(due).hasSize(2);
        assertThat(next.heldBy(W1.worker())).containsExactly(held.summary());
        assertThat(next.abandoned(10)).containsExactly(lost);
        assertThat(next.find(List.of(done.id()))).containsExactly(done);
        assertThat(next.workers()).containsExactly(W1.worker());
        assertThat(next.paused()).containsExactly("bill");
        assertThat(submit(next, "mail", "k")).isEqualTo(due);
        assertThat(changed(next, Transitions.release(lost, next.now())).state()).isEqualTo(TaskState.PENDING);
    }

    // Connection loss

    @Test
    void tasksSurviveARestartOfZooKeeper() throws Exception {
        TaskStore store = node();
        store.register(W1.worker(), LEASE);
        TaskRecord waiting = submit(store, "mail", "k");
        TaskRecord leased = changed(store, submit(store, "mail", null).leasedTo(W1));
        fixture.server().restart();
        await().atMost(TaskStoreFixture.TIMEOUT).ignoreExceptions().untilAsserted(() -> assertThat(
                        store.find(List.of(waiting.id(), leased.id())))
                .containsExactlyInAnyOrder(waiting, leased));
        assertThat(store.renew(W1.worker(), LEASE)).isTrue();
        assertThat(submit(store, "mail", "k")).isEqualTo(waiting);
        assertThat(changed(store, leased.started(store.now(), 0, NodeLoss.RERUN))
                        .state())
                .isEqualTo(TaskState.RUNNING);
    }

    @ParameterizedTest
    @CsvSource({"REQUEST, false", "REQUEST, true", "ANSWER, false", "ANSWER, true"})
    void aSubmissionWhoseConnectionIsLostIsDoneOnce(Lost lost, boolean sessionEnds) throws Exception {
        CuratorFramework client = lossyClient();
        TaskStore store = fixture.store(client, TaskStoreFixture.LONG_TIMEOUT_LIMITS);
        submit(store, "mail", null);
        List<TaskRecord> tasks =
                List.of(task(store, "mail", "k1"), task(store, "mail", null), task(store, "bill", "k2"));
        List<TaskRecord> kept = losing(
                does -> does.stream()
                        .anyMatch(step -> step.contains(tasks.get(1).id())),
                lost,
                sessionEnds,
                client,
                () -> store.submit(tasks));
        assertThat(kept).extracting(record -> record.withVersion(0)).isEqualTo(tasks);
        TaskStore other = node();
        assertThat(other.counts().byState().get(TaskState.PENDING)).isEqualTo(4);
        assertThat(submit(other, "mail", "k1").id()).isEqualTo(tasks.get(0).id());
        assertThat(submit(other, "bill", "k2").id()).isEqualTo(tasks.get(2).id());
    }

    @ParameterizedTest
    @CsvSource({"REQUEST, false", "REQUEST, true", "ANSWER, false", "ANSWER, true"})
    void aChangeWhoseConnectionIsLostIsDoneOnce(Lost lost, boolean sessionEnds) throws Exception {
        CuratorFramework client = lossyClient();
        TaskStore store = fixture.store(client, TaskStoreFixture.LONG_TIMEOUT_LIMITS);
        TaskRecord task = submit(store, "mail", null);
        TaskRecord second = submit(store, "mail", null);
        String set = "set " + LAYOUT.task(task.id());
        List<Boolean> done = losing(
                does -> does.contains(set),
                lost,
                sessionEnds,
                client,
                () -> store.replace(List.of(task.leasedTo(W1), second.leasedTo(W1))));
        assertThat(done).containsExactly(true, true);
        assertThat(store.heldBy(W1.worker()))
                .containsExactlyInAnyOrder(
                        task.leasedTo(W1).summary(), second.leasedTo(W1).summary());
        assertThat(node().heldBy(W1.worker())).hasSize(2);
    }

    @Test
    void aChangeThatIsNotDoneWhenTheConnectionIsBackIsRefusedIfAnotherCameFirst() throws Exception {
        CuratorFramework client = lossyClient();
        TaskStore store = fixture.store(client, TaskStoreFixture.LONG_TIMEOUT_LIMITS);
        TaskStore other = node();
        TaskRecord task = submit(store, "mail", null);
        CompletableFuture<SessionCredentials> lost =
                proxy().lose(Lost.REQUEST, does -> does.contains("set " + LAYOUT.task(task.id())), true);
        CompletableFuture<List<Boolean>> answer =
                CompletableFuture.supplyAsync(() -> store.replace(List.of(task.leasedTo(W1))));
        lost.get(30, TimeUnit.SECONDS);
        TaskRecord cancelled = changed(other, Transitions.cancel(task, other.now()));
        proxy().unblock();
        assertThat(answer.get(60, TimeUnit.SECONDS)).containsExactly(false);
        assertThat(store.find(List.of(task.id()))).containsExactly(cancelled);
    }

    @Test
    void changesDuringAConnectionLossAreSeenAfterwards() throws Exception {
        CuratorFramework client = lossyClient();
        TaskStore store = fixture.store(client, TaskStoreFixture.LONG_TIMEOUT_LIMITS);
        TaskStore other = node();
        TaskRecord changes = submit(store, "mail", null);
        TaskRecord goes = changed(store, Transitions.cancel(submit(store, "mail", null), store.now()));
        store.register(W1.worker(), LEASE);
        await().until(() -> other.find(List.of(goes.id())).contains(goes));
        proxy().cutAndBlock();
        TaskRecord cancelled = changed(other, Transitions.cancel(changes, other.now()));
        other.prune(other.now().plusSeconds(60), 10);
        TaskRecord comes = submit(other, "mail", null);
        other.release(W1.worker());
        other.pause("bill");
        proxy().unblock();
        await().atMost(TaskStoreFixture.TIMEOUT).ignoreExceptions().untilAsserted(() -> {
            assertThat(pending(store)).containsExactly(comes);
            assertThat(store.workers()).isEmpty();
            assertThat(store.paused()).containsExactly("bill");
            assertThat(store.find(List.of(cancelled.id(), goes.id()))).isEmpty();
        });
    }

    @Test
    void everythingGoesOnWhenTheSessionHasEnded() throws Exception {
        CuratorFramework client = fixture.client(address(), TaskStoreFixture.TIMEOUT);
        TaskStore store = fixture.store(client, TaskStoreFixture.LONG_TIMEOUT_LIMITS);
        TaskStore other = node();
        store.register(W1.worker(), LEASE);
        TaskRecord before = submit(store, "mail", null);
        fixture.endSession(client);
        TaskRecord after = submit(store, "mail", null);
        assertThat(store.renew(W1.worker(), LEASE)).isTrue();
        assertThat(store.find(List.of(before.id(), after.id()))).hasSize(2);
        TaskRecord others = submit(other, "mail", null);
        await().atMost(TaskStoreFixture.TIMEOUT)
                .untilAsserted(() -> assertThat(pending(store)).contains(others));
    }

    @Test
    void aStoreWithoutZooKeeperFailsWithinItsTimeout() throws Exception {
        CuratorFramework client = lossyClient();
        TaskStore store = fixture.store(client, shortTimeoutLimits());
        TaskRecord known = awaitSubmitted(store);
        proxy().cutAndBlock();
        await().atMost(TaskStoreFixture.TIMEOUT)
                .untilAsserted(() -> assertThatExceptionOfType(StoreUnavailableException.class)
                        .isThrownBy(() -> store.claim(request(W1)))
                        .withMessageContaining("could not claim due tasks within 2s")
                        .withMessageContaining("The operation had no effect"));
        TaskRecord task = task(store, "mail", null); // The store's clock still works.
        assertThatExceptionOfType(StoreUnavailableException.class)
                .isThrownBy(() -> store.submit(List.of(task)))
                .withMessageContaining("could not store task mail " + task.id())
                .withMessageContaining("The operation had no effect");
        proxy().unblock();
        await().atMost(TaskStoreFixture.TIMEOUT).ignoreExceptions().untilAsserted(() -> assertThat(
                        store.find(List.of(task.id(), known.id())))
                .containsExactly(known));
    }

    @Test
    void aSubmissionWithAnUnknownOutcomeReportsThatAndCanBeLookedUp() throws Exception {
        CuratorFramework client = lossyClient();
        TaskStore store = fixture.store(client, shortTimeoutLimits());
        awaitSubmitted(store);
        TaskRecord task = task(store, "mail", null);
        CompletableFuture<SessionCredentials> lost =
                proxy().lose(Lost.ANSWER, does -> does.contains("create " + LAYOUT.task(task.id())), true);
        assertThatExceptionOfType(StoreUnavailableException.class)
                .isThrownBy(() -> store.submit(List.of(task)))
                .withMessageContaining(task.id())
                .withMessageContaining("The operation may have been applied");
        lost.get(30, TimeUnit.SECONDS);
        proxy().unblock();
        await().atMost(TaskStoreFixture.TIMEOUT)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(store.find(List.of(task.id()))).hasSize(1));
    }

    @Test
    void aStoreThatIsOpenedWithoutZooKeeperWorksWhenThatHasCome() throws Exception {
        CuratorFramework client = lossyClient();
        proxy().cutAndBlock();
        TaskStore store = fixture.store(client, shortTimeoutLimits());
        assertThatExceptionOfType(StoreUnavailableException.class).isThrownBy(store::now);
        proxy().unblock();
        assertThat(awaitSubmitted(store).version()).isEqualTo(1);
    }

    @Test
    @Timeout(60)
    void deletedZnodesAreRecreated() throws Exception {
        TaskStore store = node();
        submit(store, "mail", "k");
        for (int i = 0; i < 10; i++) {
            node().counts(); // All nodes detect the missing znodes and must not block each other.
        }
        fixture.externalClient().delete().deletingChildrenIfNeeded().forPath(LAYOUT.tasks());
        fixture.externalClient().delete().deletingChildrenIfNeeded().forPath(LAYOUT.keys());
        TaskRecord again = submit(store, "mail", "k");
        assertThat(submit(store, "mail", "k")).isEqualTo(again);
        store.register(W1.worker(), LEASE);
        store.pause("bill");
        assertThat(changed(store, again.leasedTo(W1)).state()).isEqualTo(TaskState.LEASED);
    }

    @Test
    void nothingIsWrittenWhileNothingHappens() throws Exception {
        TaskStore store = node();
        TaskStore other = node();
        submit(store, "mail", null);
        await().until(() -> pending(other).size() == 1);
        await().untilAsserted(() -> assertThat(write() - write()).isEqualTo(-1));
        long before = write();
        await().pollDelay(Duration.ofSeconds(2))
                .until(() -> pending(store).size() == 1 && pending(other).size() == 1);
        store.expire(store.now().plusSeconds(60));
        assertThat(write()).isEqualTo(before + 1);
    }

    /** Writes, and returns the id of the transaction. */
    private long write() throws Exception {
        return fixture.externalClient()
                .setData()
                .forPath(TaskStoreFixture.ROOT, new byte[0])
                .getMzxid();
    }

    // Invalid data

    @Test
    void recordsThatCannotBeReadAreLeftAsideAndTheOthersGoOn() throws Exception {
        Logger logger = (Logger) LoggerFactory.getLogger(CacheSynchronizer.class);
        ListAppender<ILoggingEvent> logged = new ListAppender<>();
        logged.list = new CopyOnWriteArrayList<>(); // Other tests log meanwhile.
        logged.start();
        logger.addAppender(logged);
        try {
            TaskStore store = node();
            TaskRecord good = submit(store, "mail", null);
            TaskRecord broken = submit(store, "mail", "k");
            TaskRecord foreign = submit(store, "mail", null);
            fixture.externalClient()
                    .setData()
                    .forPath(LAYOUT.task(broken.id()), "{\"id\":".getBytes(StandardCharsets.UTF_8));
            fixture.externalClient().setData().forPath(LAYOUT.task(foreign.id()), RECORDS.write(good));
            put("huge", new byte[1_000_000]);
            put("empty", new byte[0]);
            put("deep", "[".repeat(100_000).getBytes(StandardCharsets.UTF_8));
            put("null", "null".getBytes(StandardCharsets.UTF_8));
            put("runs-in-no-attempt", runsInNoAttempt("runs-in-no-attempt"));
            put("ordered-by-a-stranger", TaskJson.write(pending("ordered-by-a-stranger")));
            fixture.externalClient().create().forPath(LAYOUT.bucketPath("00") + "/-in-another-bucket-", new byte[0]);
            fixture.externalClient().create().forPath(LAYOUT.pausedTask("x") + "%", new byte[0]);
            fixture.externalClient().create().forPath(LAYOUT.task(good.id()) + "/child", new byte[0]);
            fixture.externalClient().create().forPath(LAYOUT.worker("no-number"), "?".getBytes(StandardCharsets.UTF_8));
            await().atMost(TaskStoreFixture.TIMEOUT)
                    .untilAsserted(() -> assertThat(store.counts().unreadable()).isEqualTo(8));
            TaskStore next = node();
            for (TaskStore each : List.of(store, next)) {
                assertThat(each.counts().unreadable()).isEqualTo(8);
                assertThat(each.abandoned(10)).isEmpty();
                assertThat(each.counts().byState().get(TaskState.PENDING)).isEqualTo(1);
                assertThat(pending(each)).containsExactly(good);
                assertThat(each.find(List.of(broken.id(), foreign.id(), "huge")))
                        .isEmpty();
                assertThat(each.find(List.of("a/b", "..", "", "\u0000"))).isEmpty();
                assertThat(each.replace(List.of(Transitions.cancel(broken, each.now()))))
                        .containsExactly(false);
                assertThatExceptionOfType(TaskStoreException.class)
                        .isThrownBy(() -> submit(each, "mail", "k"))
                        .withMessageContaining("cannot be read");
            }
            assertThat(changed(store, Transitions.cancel(good, store.now())).state())
                    .isEqualTo(TaskState.CANCELLED);
            fixture.externalClient().setData().forPath(LAYOUT.task(broken.id()), RECORDS.write(broken));
            fixture.externalClient().delete().forPath(LAYOUT.task("huge"));
            await().atMost(TaskStoreFixture.TIMEOUT)
                    .untilAsserted(() -> assertThat(store.counts().unreadable()).isEqualTo(6));
            assertThat(pending(store)).extracting(TaskRecord::id).containsExactly(broken.id());
            assertThat(logged.list.stream()
                            .map(ILoggingEvent::getFormattedMessage)
                            .filter(message -> message.contains(LAYOUT.task(foreign.id()))))
                    .hasSize(2); // One for each node.
        } finally {
            logger.detachAppender(logged);
        }
    }

    /** Creates a RUNNING record without an attempt, which the recovery of abandoned tasks could not finish. */
    private static byte[] runsInNoAttempt(String id) {
        String leased =
                new String(TaskJson.write(pending(id).leasedTo(new Lease("gone.1", "n9"))), StandardCharsets.UTF_8);
        return RECORDS.seal(id, leased.replace("LEASED", "RUNNING").getBytes(StandardCharsets.UTF_8));
    }

    private static TaskRecord pending(String id) {
        Instant now = Instant.parse("2026-01-01T00:00:00Z");
        return TaskRecord.submitted(id, "mail", "()void", "[]", now, "n1", null, Duration.ZERO, null, 1);
    }

    /** The znode's ACL names the digest of another client. */
    @Test
    void aTaskThatMayNotBeReadIsLeftAsideAndTheOthersGoOn() throws Exception {
        TaskRecord good = submit(node(), "mail", null);
        fixture.externalClient()
                .create()
                .withACL(List.of(new ACL(ZooDefs.Perms.ALL, new Id("digest", "x:" + "A".repeat(27) + "="))))
                .forPath(LAYOUT.task("foreign"), new byte[0]);

        try {
            TaskStore next = node();

            assertThat(pending(next)).containsExactly(good);
            assertThat(next.counts().unreadable()).isEqualTo(1);
            assertThat(changed(next, Transitions.cancel(good, next.now())).state())
                    .isEqualTo(TaskState.CANCELLED);
        } finally {
            fixture.externalClient().delete().forPath(LAYOUT.task("foreign"));
        }
    }

    @Test
    void aTaskThatJustFitsCanAlsoCompleteWithAllItsReportedData() {
        TaskStore store = node();
        TaskRecord largest = null;
        for (int length = 7000; ; length++) {
            TaskRecord next = TaskRecord.submitted(
                    "largest",
                    "mail",
                    "()void",
                    "[\"" + "x".repeat(length) + "\"]",
                    store.now(),
                    "n1",
                    null,
                    Duration.ZERO,
                    null,
                    1);
            if (!store.fits(next)) {
                break;
            }
            largest = next;
        }
        store.register(W1.worker(), LEASE);
        TaskRecord running = changed(
                store,
                changed(store, store.submit(List.of(largest)).get(0).leasedTo(W1))
                        .started(store.now(), 0, NodeLoss.RERUN));
        TaskRecord done =
                Transitions.markSucceeded(Transitions.withProgress(running, "€".repeat(200), null), store.now(), "");

        assertThat(store.fits(done)).isTrue();
        assertThat(changed(store, done).state()).isEqualTo(TaskState.SUCCEEDED);
    }

    @Test
    void aKeyWhoseTaskIsGoneStandsForNothing() throws Exception {
        TaskStore store = node();
        TaskRecord first = submit(store, "mail", "k");
        fixture.externalClient().delete().forPath(LAYOUT.task(first.id()));
        TaskRecord second = submit(store, "mail", "k");
        assertThat(second.id()).isNotEqualTo(first.id());
        assertThat(submit(store, "mail", "k")).isEqualTo(second);
    }

    @Test
    void aLargeSubmissionRefusedHalfwayIsNotReportedAsNotStored() throws Exception {
        TaskStore store = node();
        TaskRecord broken = submit(store, "mail", "k");
        fixture.externalClient().setData().forPath(LAYOUT.task(broken.id()), new byte[0]);
        await().atMost(TaskStoreFixture.TIMEOUT).until(() -> store.counts().unreadable() == 1);
        List<TaskRecord> tasks = IntStream.range(0, 200)
                .mapToObj(i -> task(store, "mail", i == 199 ? "k" : null))
                .toList();
        assertThatExceptionOfType(StoreUnavailableException.class)
                .isThrownBy(() -> store.submit(tasks))
                .withMessageContaining("cannot be read")
                .withMessageContaining("Other tasks of the same submission may have been stored");
        assertThat(store.find(tasks.stream().map(TaskRecord::id).toList())).hasSize(150);
    }

    @Test
    void clustersWithOtherPasswordsShareAServer() throws Exception {
        // The first client creates the znode that both need.
        for (String cluster : List.of("one", "two")) {
            ZooKeeperStore clients = new ZooKeeperStore(new ZooKeeperSettings(
                    cluster,
                    "127.0.0.1:" + fixture.server().getPort(),
                    Duration.ofSeconds(3),
                    Duration.ofMillis(200),
                    Duration.ofSeconds(1),
                    cluster + ":secret",
                    null,
                    null));
            try (clients;
                    ZooKeeperTaskStore store = new ZooKeeperTaskStore(
                            clients.access(),
                            TaskStoreFixture.KEYS,
                            TaskStoreFixture.LONG_TIMEOUT_LIMITS,
                            System::nanoTime)) {
                clients.start();
                assertThat(submit(store, "mail", null).version()).isEqualTo(1);
            }
        }
    }

    // Limits

    @Test
    void noMoreThanSoManyTasksAreOpen() {
        StoreLimits limits = new StoreLimits(8 * 1024, 10, 10, 100, 1_000, TaskStoreFixture.TIMEOUT);
        TaskStore store = fixture.store(fixture.server().getPort(), limits);
        List<TaskRecord> tasks = store.submit(
                IntStream.range(0, 10).mapToObj(i -> task(store, "mail", null)).toList());
        assertThatExceptionOfType(TaskStoreException.class)
                .isThrownBy(() -> submit(store, "mail", null))
                .withMessageContaining("Task mail was not stored")
                .withMessageContaining("has 10 unfinished tasks, and its limit is 10")
                .withMessageContaining("ha.task-store.type=jdbc");
        changed(store, Transitions.cancel(tasks.get(0), store.now()));
        submit(store, "mail", null);
    }

    @Test
    void theOldestThatHaveEndedAreForgottenWhenThereAreTooMany() {
        StoreLimits limits = new StoreLimits(8 * 1024, 10, 3, 100, 1_000, TaskStoreFixture.TIMEOUT);
        TaskStore store = fixture.store(fixture.server().getPort(), limits);
        List<TaskRecord> tasks = store.submit(IntStream.range(0, 8)
                .mapToObj(i -> task(store, "mail", "k" + i))
                .toList());
        for (int i = 0; i < 8; i++) {
            changed(store, Transitions.cancel(tasks.get(i), store.now().plusSeconds(i)));
        }
        assertThat(store.prune(store.now().minusSeconds(3600), 100)).isEqualTo(5);
        assertThat(store.find(tasks.stream().map(TaskRecord::id).toList()))
                .extracting(TaskRecord::id)
                .containsExactlyInAnyOrder(
                        tasks.get(5).id(), tasks.get(6).id(), tasks.get(7).id());
        assertThat(submit(store, "mail", "k0").id()).isNotEqualTo(tasks.get(0).id());
    }

    @Test
    void tooManyTasksAreRefusedWithAdviceToUseAnotherStore() {
        StoreLimits limits = new StoreLimits(8 * 1024, 1_000, 10, 1, 5, TaskStoreFixture.TIMEOUT);
        TaskStore store = fixture.store(fixture.server().getPort(), limits);
        assertThatExceptionOfType(TaskStoreException.class)
                .isThrownBy(() -> store.submit(IntStream.range(0, 100)
                        .mapToObj(i -> task(store, "mail", null))
                        .toList()))
                .withMessageContaining("100 tasks were not stored")
                .withMessageContaining("accepts 1 submissions per second from a node, in bursts of up to 5")
                .withMessageContaining("ha.task-store.type=jdbc");
        assertThat(store.counts().byState().get(TaskState.PENDING)).isZero();
        submit(store, "mail", null);
    }

    @Test
    void anOversizedTaskIsRefusedWithAdviceToUseAnotherStore() {
        TaskStore store = node();
        TaskRecord small = task(store, "mail", null);
        TaskRecord large = TaskRecord.submitted(
                UUID.randomUUID().toString(),
                "mail",
                "s",
                "[\"" + "x".repeat(8 * 1024) + "\"]",
                store.now(),
                "n1",
                null,
                Duration.ZERO,
                null,
                3);
        assertThat(store.fits(large)).isFalse();
        assertThatExceptionOfType(TaskStoreException.class)
                .isThrownBy(() -> store.submit(List.of(small, large)))
                .withMessageContaining("Task mail was not stored")
                .withMessageContaining("task store is 8192")
                .withMessageContaining("ha.task-store.type=jdbc");
        assertThat(store.find(List.of(small.id(), large.id()))).isEmpty();
    }

    @Test
    void attemptsDoNotMakeARecordTooLarge() {
        TaskStore store = node();
        store.register(W1.worker(), LEASE);
        TaskRecord task = TaskRecord.submitted(
                UUID.randomUUID().toString(),
                "mail",
                "s",
                "[\"" + "x".repeat(7_600) + "\"]",
                store.now(),
                "n1",
                null,
                Duration.ZERO,
                null,
                100);
        assertThat(store.fits(task)).isTrue();
        TaskRecord current = store.submit(List.of(task)).get(0);
        for (int i = 0; i < 30; i++) {
            current = changed(store, current.leasedTo(W1));
            current = changed(store, current.started(store.now(), 0, NodeLoss.RERUN));
            current = changed(store, Transitions.markInterrupted(current, store.now(), "ü".repeat(500)));
        }
        assertThat(current.attempts()).hasSize(TaskRecord.MAX_ATTEMPTS_KEPT);
    }

    @Test
    void manyTasksAreHandledAtOnce() {
        TaskStore store = node();
        store.register(W1.worker(), LEASE);
        List<TaskRecord> tasks = store.submit(IntStream.range(0, 1_000)
                .mapToObj(i -> task(store, "mail", null))
                .toList());
        assertThat(pending(store)).hasSize(1_000);
        assertThat(store.replace(tasks.stream().map(task -> task.leasedTo(W1)).toList()))
                .containsOnly(true);
        assertThat(store.heldBy(W1.worker())).hasSize(1_000);
    }

    // Helpers

    private TaskStore node() {
        return fixture.storeWithLongTimeout();
    }

    /** Creates a request for all task names of this class. */
    private static ClaimRequest request(Lease holder, String... others) {
        ClaimRequest.Claimable wanted = new ClaimRequest.Claimable("s", 0, Set.of(others), NodeLoss.RERUN);
        return new ClaimRequest(holder, Map.of("mail", wanted, "bill", wanted), Duration.ZERO, 100, false);
    }

    private static List<TaskRecord> pending(TaskStore store) {
        List<String> ids = store.list(new TaskQuery(null, Set.of(TaskState.PENDING), null, TaskQuery.MAX)).stream()
                .map(TaskRecord::id)
                .toList();
        return store.find(ids).stream()
                .sorted(Comparator.comparingInt(task -> ids.indexOf(task.id())))
                .toList();
    }

    private String address() {
        return "127.0.0.1:" + fixture.server().getPort();
    }

    private static StoreLimits shortTimeoutLimits() {
        return new StoreLimits(8 * 1024, 10_000, 10_000, 100, 1_000, Duration.ofSeconds(2));
    }

    /** Retries the submission, because the first connect may exceed a short timeout. The idempotency key prevents duplicates. */
    private static TaskRecord awaitSubmitted(TaskStore store) {
        return await().ignoreException(StoreUnavailableException.class)
                .until(() -> submit(store, "mail", "first"), kept -> kept != null);
    }

    /** Creates a client that connects through the proxy. */
    private CuratorFramework lossyClient() {
        proxy = new ZooKeeperProxy(fixture.server().getPort(), "");
        String address = "127.0.0.1:" + proxy.port();
        return fixture.client(address + "," + address, TaskStoreFixture.TIMEOUT);
    }

    private ZooKeeperProxy proxy() {
        return java.util.Objects.requireNonNull(proxy);
    }

    private interface Action<T> {
        T run();
    }

    /** Runs the operation, and drops the connection during it. */
    private <T> T losing(
            Predicate<List<String>> which, Lost lost, boolean sessionEnds, CuratorFramework client, Action<T> action)
            throws Exception {
        CompletableFuture<SessionCredentials> sprung = proxy().lose(lost, which, sessionEnds);
        CompletableFuture<T> result = CompletableFuture.supplyAsync(action::run);
        sprung.get(30, TimeUnit.SECONDS);
        if (sessionEnds) {
            fixture.endSession(client);
            proxy().unblock();
        }
        return result.get(60, TimeUnit.SECONDS);
    }

    private void put(String id, byte[] content) throws Exception {
        fixture.externalClient().create().forPath(LAYOUT.task(id), content);
    }

    private static TaskRecord submit(TaskStore store, String name, @Nullable String key) {
        return store.submit(List.of(task(store, name, key))).get(0);
    }

    private static TaskRecord task(TaskStore store, String name, @Nullable String key) {
        return TaskRecord.submitted(
                UUID.randomUUID().toString(), name, "s", "[]", store.now(), "n1", key, Duration.ZERO, null, 3);
    }

    /** Writes the change and asserts that the store accepts it. */
    private static TaskRecord changed(TaskStore store, TaskRecord changed) {
        assertThat(store.replace(List.of(changed))).containsExactly(true);
        return store.find(List.of(changed.id())).get(0);
    }
}
