package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.hatask.NodeLoss;
import org.hatask.TaskState;
import org.hatask.TaskStoreException;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.durable.DurableStore;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.batch.Batch;
import org.hatask.internal.durable.batch.BatchStore;
import org.hatask.internal.durable.batch.Member;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.ScheduledRun;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskJson;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.worker.EngineInternals;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.jdbc.rows.Encryption;
import org.hatask.internal.jdbc.rows.Encryption.Mode;
import org.hatask.internal.jdbc.rows.JdbcStoreSettings;
import org.hatask.internal.text.KeyHash;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Checks that an encrypting store meets the guarantees of a plain store, and resists an attacker who reads or writes its
 * tables.
 */
@ExtendWith(OutputCaptureExtension.class)
class EncryptedStoreConformanceTest extends TaskStoreConformanceTest {

    private static final byte[] OLD = "the key that was until last week".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] KEY = "the key that is since last week.".getBytes(StandardCharsets.US_ASCII);
    private static final String SECRET = "IBAN-DE02";
    private static final String ARGUMENTS = "[\"" + SECRET + "\"]";
    private static final TaskQuery EVERYTHING = new TaskQuery(null, Set.of(), null, 100);

    private final List<JdbcTaskStore> opened = new CopyOnWriteArrayList<>();
    private HikariDataSource pool;
    private JdbcTemplate jdbc;
    private JdbcTaskStore store;

    private static DataSource dataSource() {
        return new DriverManagerDataSource("jdbc:h2:mem:encrypted;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=10000", "sa", "");
    }

    @Override
    protected DurableStore newStore() {
        pool = JdbcTaskStoreFixture.newPool(dataSource());
        jdbc = new JdbcTemplate(pool);
        open(Mode.ON, KEY);
        Stream.of("", "_history", "_key", "_checkpoint", "_step", "_progress", "_lane", "_signal", "_rate", "_activity")
                .forEach(table -> jdbc.execute("DELETE FROM ha_task" + table));
        jdbc.execute("DELETE FROM ha_batch");
        jdbc.execute("DELETE FROM ha_control");
        jdbc.execute("DELETE FROM ha_worker");
        store = openFirst(Mode.ON, KEY);
        return store;
    }

    /** Opens a store as the first node of its cluster, which creates the secret of the key hashes. */
    private JdbcTaskStore openFirst(Mode mode, byte[]... keys) {
        jdbc.execute("DELETE FROM ha_task_secret");
        return open(mode, keys);
    }

    @Override
    protected DurableStore sameStore() {
        return open(Mode.ON, KEY);
    }

    @Override
    protected Instant exactTime() {
        return sameStore().now();
    }

    @AfterEach
    void closePool() {
        opened.forEach(JdbcTaskStore::close);
        jdbc.execute("DELETE FROM ha_task_secret");
        pool.close();
    }

    private JdbcTaskStore open(Mode mode, byte[]... keys) {
        return open("shop", mode, keys);
    }

    private JdbcTaskStore open(String cluster, Mode mode, byte[]... keys) {
        JdbcTaskStore made = new JdbcTaskStore(
                pool,
                new JdbcStoreSettings(
                        "ledger",
                        "ha_",
                        cluster,
                        1 << 20,
                        Duration.ofSeconds(30),
                        Schema.Mode.CREATE,
                        new Encryption(mode, List.of(keys)),
                        false));
        opened.add(made);
        made.afterPropertiesSet();
        return made;
    }

    private static List<TaskRecord> claim(DurableStore from) {
        String worker = UUID.randomUUID() + ".1";
        from.workers().register(worker, "n1", "i1", LEASE);
        return from.claim(request(worker, ALL, 10));
    }

    private static TaskRecord submitSecret(DurableStore to) {
        return to.submit(List.of(task("mail")
                        .arguments(ARGUMENTS)
                        .build(to)
                        .withFlow(new TaskFlow(SECRET, 0, false, null))
                        .edit(draft -> draft.context = "user " + SECRET)))
                .get(0);
    }

    /** Stores a result, a failure, a running task, two scheduled runs and a task due next month, all with the secret. */
    private static List<TaskRecord> fill(DurableStore to) {
        IntStream.range(0, 3).forEach(i -> submitSecret(to));
        List<TaskRecord> running = claim(to);
        Instant now = to.now();
        TaskFailure failure = new TaskFailure(TaskFailure.Kind.THREW, SECRET + "€".repeat(500), SECRET.repeat(2000));
        List<TaskRecord> changed = List.of(
                Transitions.markSucceeded(running.get(0), now, "\"" + SECRET + "\""),
                Transitions.markFailed(running.get(1), now, failure, null),
                Transitions.withProgress(running.get(2), "at " + SECRET));
        assertThat(TestWrites.writeAll(to, changed)).containsOnly(true);
        to.runMaintenance();
        List<TaskRecord> all = new ArrayList<>(to.submit(Stream.of("s1", "s2")
                .map(id -> TaskRecord.draft(id, "bill", ARGUMENTS, now, "n1", id, Duration.ofDays(30), null, 1)
                        .toRecord()
                        .edit(draft -> draft.schedule = new ScheduledRun(id, now)))
                .toList()));
        all.addAll(to.submit(List.of(
                task("bill").arguments(ARGUMENTS).delay(Duration.ofDays(30)).build(to))));
        all.addAll(changed);
        return all;
    }

    /** Releases the running task from {@link #fill}, and replaces its record in the list. */
    private static void releaseRunning(DurableStore in, List<TaskRecord> tasks) {
        TaskRecord running = tasks.remove(tasks.size() - 1);
        TestWrites.write(in, Transitions.release(running, in.now()));
        tasks.addAll(in.find(List.of(running.id())));
    }

    private static void assertHas(DurableStore reader, List<TaskRecord> tasks) {
        assertThat(reader.find(tasks.stream().map(TaskRecord::id).toList())).containsExactlyInAnyOrderElementsOf(tasks);
        assertThat(reader.list(EVERYTHING))
                .containsExactlyInAnyOrderElementsOf(
                        tasks.stream().map(TaskRecord::summary).toList());
    }

    /** Returns the tables as a reader of a backup sees them, with Base64 decoded as well. */
    private String dump() {
        String tables = jdbc.queryForList("SELECT * FROM ha_task ORDER BY id") + ""
                + jdbc.queryForList("SELECT * FROM ha_task_history ORDER BY id")
                + jdbc.queryForList("SELECT * FROM ha_task_checkpoint ORDER BY id")
                + jdbc.queryForList("SELECT * FROM ha_task_progress ORDER BY id")
                + jdbc.queryForList("SELECT * FROM ha_batch ORDER BY id");
        return tables
                + Pattern.compile("(?:[A-Za-z0-9+/]{4}){6,}+")
                        .matcher(tables)
                        .results()
                        .map(found ->
                                new String(Base64.getDecoder().decode(found.group()), StandardCharsets.ISO_8859_1))
                        .toList();
    }

    private String column(String name, TaskRecord task) {
        return jdbc.queryForObject("SELECT " + name + " FROM ha_task WHERE id = ?", String.class, task.id());
    }

    private void set(String name, Object value, TaskRecord task) {
        assertThat(jdbc.update("UPDATE ha_task SET " + name + " = ? WHERE id = ?", value, task.id()))
                .isOne();
    }

    private static void scan(DurableStore scanning) {
        for (int batch = 0; scanning.checkEncryptionKeys(); batch++) {
            assertThat(batch).isLessThan(100);
        }
    }

    @Test
    void aReaderOfTheTablesSeesNoValue() {
        assertHas(store, fill(store));
        new TransactionTemplate(new DataSourceTransactionManager(pool)).executeWithoutResult(status -> {
            assertThat(store.joinsTransaction()).isTrue();
            submitSecret(store);
        });

        assertThat(dump()).contains("mail").doesNotContain(SECRET);
        assertThat(claim(store)).extracting(TaskRecord::arguments).containsExactly(ARGUMENTS);
    }

    @Test
    void aPlantedUnencryptedTaskIsReportedAndNotClaimed(CapturedOutput output) {
        TaskRecord planted = submitSecret(open(Mode.OFF, KEY));
        TaskRecord real = submitSecret(store);

        assertThat(claim(store)).extracting(TaskRecord::id).containsExactly(real.id());
        scan(store);

        assertThat(store.find(List.of(planted.id()))).isEmpty();
        assertThat(column("state", planted)).isEqualTo("PENDING");
        assertThat(column("encryption_key", planted)).isNull();
        assertThat(store.counts().unreadable()).isOne();
        assertThat(output).contains("At least 1 tasks", "ha.task-store.accept-unencrypted");
    }

    @Test
    void aValueThatWasChangedOrMovedIsNeverClaimed(CapturedOutput output) {
        TaskRecord source = store.submit(
                        List.of(task("mail").delay(Duration.ofDays(1)).build(store)))
                .get(0);
        set("arguments", column("arguments", source), submitSecret(store));
        set("arguments", "[\"planted\"]", submitSecret(store));
        set("task", "bill", submitSecret(store));
        set("idempotency_key", "another", submitSecret(store));
        set("id", "another", submitSecret(store));
        set("cluster", "shop", submitSecret(open("bank", Mode.ON, KEY)));
        TaskRecord otherColumn = submitSecret(store);
        set("progress", column("arguments", otherColumn), otherColumn);
        TaskRecord downgraded = submitSecret(store);
        set("progress", "\"planted\"", downgraded);
        set("encryption_key", null, downgraded);
        TaskAttempt attempt = TaskAttempt.started(1, "n2", 0, store.now(), NodeLoss.RERUN)
                .ended(store.now(), TaskAttempt.End.FAILED, "planted");
        set("attempts", TaskJson.writeAttempts(List.of(attempt)), submitSecret(store));
        set("progress", "planted", submitSecret(store));
        TaskRecord real = submitSecret(store);

        assertThat(claim(store)).extracting(TaskRecord::id).containsExactly(real.id());

        assertThat(output)
                .contains("was changed or copied without the encryption key")
                .doesNotContain(SECRET);
        assertThat(store.counts().unreadable()).isEqualTo(8);
    }

    @Test
    void aCheckpointIsEncryptedAndFollowsAChangeOfTheKey() {
        DurableStore before = openFirst(Mode.ON, OLD);
        submitSecret(before);
        TaskRecord running = claim(before).get(0);
        before.journal()
                .write(List.of(
                        checkpoint(running, SECRET),
                        new JournalStore.Entry(running, JournalStore.Kind.PROGRESS, SECRET, 0)));
        assertThat(dump()).doesNotContain(SECRET);
        before.change(running.id(), task -> Transitions.release(task, task.dueAt()));

        scan(open(Mode.ON, KEY, OLD));

        assertThat(open(Mode.ON, KEY).journal().checkpoint(running)).contains(checkpoint(running, SECRET));
    }

    @ParameterizedTest
    @ValueSource(strings = {"children = 1", "content = '7', encryption_key = NULL", "id = 'another'"})
    void aChangedCheckpointIsRefused(String change) {
        submitSecret(store);
        TaskRecord running = claim(store).get(0);
        store.journal().write(List.of(checkpoint(running, SECRET)));

        jdbc.update("UPDATE ha_task_checkpoint SET " + change);
        String id = jdbc.queryForObject("SELECT id FROM ha_task_checkpoint", String.class);

        assertThatThrownBy(() -> store.journal().checkpoint(running.edit(draft -> draft.id = id)))
                .isInstanceOf(TaskStoreException.class)
                .hasMessageContaining("cannot be read");
    }

    @Test
    void waitingForAChangedResultFails() {
        submitSecret(store);
        TaskRecord task = change(Transitions.markSucceeded(claim(store).get(0), store.now(), "42"));
        store.runMaintenance();
        jdbc.update("UPDATE ha_task_history SET result = CONCAT(result, 'AAAA')");
        EngineInternals.Results results = new EngineInternals.Results(store);

        assertThat(results.pollAfter(Duration.ZERO, task.id())).isCompletedExceptionally();

        CompletableFuture<TaskRecord> afterQuarantine = results.pollAfter(Duration.ofSeconds(5), task.id());
        assertThat(afterQuarantine).isCompletedExceptionally();
    }

    @Test
    void aRedirectedIdempotencyKeyFindsNoOtherTask() {
        submit(task("mail").idempotencyKey("mine").build(store));
        submit(task("bill").idempotencyKey("theirs").build(store));
        TaskRecord theirs = submit(task("mail").idempotencyKey("theirs").build(store));

        jdbc.update("UPDATE ha_task_key SET id = ?", theirs.id());

        assertThat(store.find("mail", "mine")).isEmpty();
        assertThat(store.find("bill", "theirs")).isEmpty();
        assertThat(store.find("mail", "theirs")).contains(theirs);
    }

    @Test
    void aNodeWithoutTheKeyChangesNothingAndReportsIt() {
        List<TaskRecord> tasks = new ArrayList<>(fill(store));
        tasks.add(submitSecret(store));
        tasks.add(submit(task("mail").timeToLive(Duration.ZERO).build(store)));
        store.workers().ids().forEach(store.workers()::release);
        String before = dump();

        for (JdbcTaskStore stranger : List.of(open(Mode.OFF), open(Mode.ON, OLD), open(Mode.ACCEPT_UNENCRYPTED, OLD))) {
            assertThat(claim(stranger)).isEmpty();
            assertThat(stranger.list(EVERYTHING)).isEmpty();
            assertThat(stranger.abandoned(10, Set.of())).isEmpty();
            assertThat(stranger.outdated(10)).isEmpty();
            scan(stranger);
            assertThat(stranger.withoutEncryptionKey()).isEqualTo(7);
        }

        assertThat(dump()).isEqualTo(before);
        assertHas(store, tasks);
    }

    @Test
    void turningEncryptionOnEncryptsWaitingEndedAndQuarantinedTasks() {
        JdbcTaskStore plain = open(Mode.OFF, KEY);
        List<TaskRecord> tasks = fill(plain);
        releaseRunning(plain, tasks);
        set("state", "QUARANTINED", submitSecret(plain));
        assertThat(dump()).contains(SECRET);

        JdbcTaskStore accepting = open(Mode.ACCEPT_UNENCRYPTED, KEY);
        assertHas(accepting, tasks);
        scan(accepting);

        assertThat(dump()).doesNotContain(SECRET);
        assertHas(store, tasks);
        assertHas(plain, tasks);
    }

    @Test
    void nodesInNeighbouringModesFinishEachOthersTasks() {
        JdbcTaskStore accepting = open(Mode.ACCEPT_UNENCRYPTED, KEY);
        for (JdbcTaskStore other : List.of(open(Mode.OFF, KEY), store)) {
            for (List<JdbcTaskStore> pair : List.of(List.of(accepting, other), List.of(other, accepting))) {
                TaskRecord task = submitSecret(pair.get(0));
                TaskRecord ended = Transitions.markSucceeded(claim(pair.get(1)).get(0), store.now(), "42");
                assertThat(TestWrites.write(pair.get(1), ended)).isTrue();
                assertThat(pair.get(0).find(List.of(task.id()))).containsExactly(ended);
            }
        }
    }

    private static void storeBatch(DurableStore to, String id) {
        Batch batch = new Batch(id, Instant.EPOCH);
        batch.newTasks.add(BatchConformanceTest.child(id, 0, TaskState.PENDING, to.now()));
        assertThat(to.batches().write(batch)).isTrue();
    }

    @Test
    void batchesFollowAChangeOfTheKey() {
        storeBatch(open(Mode.ON, OLD), "old");
        storeBatch(open(Mode.OFF), "plain");
        assertThat(store.batches().due(store.now(), 10)).isEmpty();
        assertThat(store.counts().unreadable()).isEqualTo(2);
        assertThat(store.batches().children("old", 0, 1))
                .extracting(Member::state)
                .containsExactly(TaskState.PENDING);

        scan(open(Mode.ACCEPT_UNENCRYPTED, KEY, OLD));

        assertThat(store.batches().due(store.now(), 10)).hasSize(2).noneMatch(batch -> batch.quarantined);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "id = 'two'",
                "state = 'SUCCEEDED'",
                "then_id = 'x'",
                "total = 1",
                "settled_succeeded = 1",
                "seal = ''"
            })
    void aChangedBatchIsQuarantined(String change) {
        storeBatch(store, "one");
        jdbc.update("UPDATE ha_batch SET " + change);

        assertThat(store.batches().find(List.of("one", "two")).get(0).quarantined)
                .isTrue();
        assertThat(store.counts().unreadable()).isOne();
    }

    @Test
    void aRealSuccessOfAChildCountsOnlyOnceAndOnlyInItsBatch() {
        storeBatch(store, "b");
        storeBatch(store, "b0");
        store.change("b0", task -> task.claimedBy(new Lease("w.1", "n1"), store.now(), 0, NodeLoss.RERUN));
        store.change("b0", task -> Transitions.markSucceeded(task, store.now(), "1"));
        BatchStore batches = store.batches();
        Member child = batches.children("b", 0, 1).get(0);

        batches.authenticate("b", List.of(child));

        assertThat(child.inner()).isEqualTo(Batch.State.STAGING);
        assertThatThrownBy(() -> batches.authenticate("b", List.of(child, child)))
                .isInstanceOf(TaskStoreException.class);
        assertThatThrownBy(() -> batches.authenticate("other", List.of(child))).isInstanceOf(TaskStoreException.class);
    }

    @Test
    void aForgedSuccessOfAChildCountsAsAFailure() {
        storeBatch(store, "b");
        BatchStore batches = store.batches();
        store.change("b0", task -> Transitions.cancel(task, store.now()));
        jdbc.update("UPDATE ha_task_history SET state = 'SUCCEEDED'");

        assertThatThrownBy(() -> batches.authenticate("b", batches.children("b", 0, 1)))
                .hasMessageContaining("cannot be authenticated");
        assertThat(batches.children("b", 0, 1)).extracting(Member::state).containsExactly(TaskState.FAILED);
    }

    @Test
    void theOrderOfAKeySurvivesTurningEncryptionOnAndARotation() {
        JdbcTaskStore plain = openFirst(Mode.OFF, OLD);
        String secret = hashSecret();
        List<String> ids = new ArrayList<>(List.of(submitOrdered(plain)));
        JdbcTaskStore accepting = open(Mode.ACCEPT_UNENCRYPTED, OLD);
        ids.add(submitOrdered(accepting));
        ids.add(submitOrdered(plain));
        ids.add(submitOrdered(open(Mode.OFF, OLD)));
        scan(accepting);
        JdbcTaskStore rotating = open(Mode.ON, KEY, OLD);
        ids.add(submitOrdered(rotating));
        ids.add(submitOrdered(open(Mode.ON, OLD, KEY)));
        scan(rotating);
        JdbcTaskStore rotated = open(Mode.ON, KEY);
        ids.add(submitOrdered(rotated));

        assertThat(hashSecret()).doesNotContain(secret);
        assertThat(jdbc.queryForList("SELECT DISTINCT key_hash FROM ha_task", String.class))
                .hasSize(1)
                .doesNotContain(KeyHash.of(SECRET));
        rotated.workers().register("w.1", "n1", "i1", LEASE);
        ClaimRequest inOrder = new ClaimRequest(
                new Lease("w.1", "n1"),
                Map.of("mail", new ClaimRequest.Claimable(0, Set.of(), NodeLoss.RERUN, true, false)),
                Set.of(),
                10,
                false,
                List.of(new TaskLimit("mail", Set.of("mail"), 1, null, true, true)),
                null,
                Integer.MAX_VALUE);
        for (String id : ids) {
            List<TaskRecord> claimed = Awaitility.await().until(() -> rotated.claim(inOrder), any -> !any.isEmpty());
            assertThat(claimed).extracting(TaskRecord::id).containsExactly(id);
            TestWrites.write(rotated, Transitions.markSucceeded(claimed.get(0), store.now(), "null"));
        }
    }

    private static String submitOrdered(DurableStore to) {
        return to.submit(List.of(task("mail").build(to).withFlow(new TaskFlow(SECRET, 0, true, null))))
                .get(0)
                .id();
    }

    private String hashSecret() {
        return jdbc.queryForObject("SELECT key_hash_secret FROM ha_task_secret", String.class);
    }

    @Test
    void aPlantedHashSecretIsNeverUsed() {
        jdbc.update("UPDATE ha_task_secret SET key_hash_secret = 'planted'");
        String guessable = column("key_hash", submitSecret(open(Mode.OFF)));

        assertThatThrownBy(() -> submitSecret(open(Mode.ON, KEY))).hasMessageContaining("accept-unencrypted");

        jdbc.update("DELETE FROM ha_task");
        assertThat(column("key_hash", submitSecret(open(Mode.ON, KEY)))).isNotEqualTo(guessable);
    }

    @Test
    void aRunningNodeRestoresADeletedHashSecret() {
        String hash = column("key_hash", submitSecret(store));
        jdbc.update("DELETE FROM ha_task_secret");

        scan(store);

        assertThat(column("key_hash", submitSecret(open(Mode.ON, KEY)))).isEqualTo(hash);
    }

    @Test
    void nodesThatStartTogetherHashAKeyAlike() throws Exception {
        jdbc.update("DELETE FROM ha_task_secret");

        assertThat(Set.copyOf(inParallel(3, i -> column("key_hash", submitSecret(open(Mode.ON, KEY))))))
                .hasSize(1);
    }

    @Test
    void aRotationWaitsForARunningTask(CapturedOutput output) {
        JdbcTaskStore before = open(Mode.ON, OLD, KEY);
        submitSecret(before);
        TaskRecord running = claim(before).get(0);
        String unchanged = dump();

        scan(open(Mode.ON, KEY, OLD));
        scan(open(Mode.ON, KEY, OLD));
        assertThat(dump()).isEqualTo(unchanged);
        assertThat(output).doesNotContain("All tasks in table");

        TestWrites.write(before, Transitions.markSucceeded(running, store.now(), "42"));
        scan(open(Mode.ON, KEY, OLD));
        assertThat(store.find(List.of(running.id())))
                .extracting(TaskRecord::result)
                .containsExactly("42");
    }

    @Test
    void aCheckpointIsEncryptedAgainOnlyBetweenAttempts() {
        JdbcTaskStore before = open(Mode.ON, OLD, KEY);
        submitSecret(store);
        TaskRecord running = claim(before).get(0);
        JournalStore.Entry checkpoint = new JournalStore.Entry(running, JournalStore.Kind.CHECKPOINT, SECRET, 2);
        before.journal().write(List.of(checkpoint));

        scan(open(Mode.ON, KEY, OLD));
        assertThatThrownBy(() -> store.journal().checkpoint(running)).hasMessageContaining("accepted-keys");

        TestWrites.write(before, Transitions.release(running, store.now()));
        scan(open(Mode.ON, KEY, OLD));
        assertThat(store.journal().checkpoint(running)).contains(checkpoint);
    }

    @Test
    void aRotationCoversMoreBlocksOfOneTaskThanItReadsAtOnce() {
        JdbcTaskStore before = open(Mode.ON, OLD, KEY);
        submitSecret(store);
        TaskRecord running = claim(before).get(0);
        List<String> blocks = IntStream.range(0, 600).mapToObj(i -> SECRET + i).toList();
        store.journal().write(List.of(checkpoint(running, blocks.subList(0, 520), 0)));
        before.journal().write(List.of(checkpoint(running, blocks, 520)));
        TestWrites.write(before, Transitions.release(running, store.now()));

        scan(open(Mode.ON, KEY, OLD));

        assertThat(blocksOf(running)).isEqualTo(blocks);
        assertThat(jdbc.queryForList("SELECT content FROM ha_task_step", String.class))
                .allMatch(content -> content.startsWith("enc:"));
        jdbc.update("DELETE FROM ha_task_step WHERE block_no = 0");
        jdbc.update("UPDATE ha_task_step SET block_no = 0 WHERE block_no = 1");
        assertThatThrownBy(() -> blocksOf(running)).hasMessageContaining("cannot be read");
    }

    @Test
    void aRotationFindsASingleValueWithTheOldKey() {
        TaskRecord task = submitSecret(store);
        JdbcTaskStore before = open(Mode.ON, OLD, KEY);
        TestWrites.write(before, Transitions.markSucceeded(claim(before).get(0), store.now(), "42"));

        scan(open(Mode.ON, KEY, OLD));

        assertThat(store.find(List.of(task.id())))
                .extracting(TaskRecord::result)
                .containsExactly("42");
    }

    @Test
    void anExpiredTaskRunsAfterARetry() {
        TaskRecord task = submit(
                task("mail").timeToLive(Duration.ZERO).build(store).withFlow(new TaskFlow(SECRET, 0, false, null)));

        change(Transitions.retry(change(Transitions.markExpired(task, store.now())), store.now()));

        assertThat(claim(store)).extracting(TaskRecord::id).containsExactly(task.id());
    }

    @Test
    void anUnencryptedValueMayLookEncrypted() {
        JdbcTaskStore plain = open(Mode.OFF, KEY);
        TaskFlow flow = new TaskFlow("enc:none:QQ== enc:none:QQ==", 0, false, null);

        assertHas(plain, plain.submit(List.of(task("mail").build(plain).withFlow(flow))));
    }

    @Test
    void afterARotationNoRowNeedsTheOldKey(CapturedOutput output) {
        JdbcTaskStore before = openFirst(Mode.ON, OLD);
        List<TaskRecord> tasks = fill(before);
        releaseRunning(before, tasks);
        tasks.addAll(before.submit(IntStream.range(0, 60)
                .mapToObj(i -> task("bill").delay(Duration.ofDays(30)).build(before))
                .toList()));
        TaskRecord foreign = submitSecret(open("bank", Mode.ON, OLD));
        String foreignArguments = column("arguments", foreign);

        scan(open(Mode.ON, KEY, OLD));
        assertThat(output).doesNotContain("All tasks in table");
        scan(open(Mode.ON, KEY, OLD));

        assertThat(output).contains("All tasks in table ha_task and its history are encrypted with ha.security.key");
        assertHas(store, tasks);
        assertThat(column("arguments", foreign)).isEqualTo(foreignArguments);
    }

    @Nested
    class TamperingTest extends TamperingConformanceTest {

        @Override
        JdbcTemplate jdbc() {
            return jdbc;
        }

        @Override
        DurableStore store() {
            return store;
        }
    }
}
