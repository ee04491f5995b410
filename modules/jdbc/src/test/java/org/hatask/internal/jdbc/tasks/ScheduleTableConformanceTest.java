package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.Period;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.HaSchedule;
import org.hatask.Misfire;
import org.hatask.Timing;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.NodeBuilder;
import org.hatask.internal.durable.model.SampleStore;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.model.TaskChange;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.durable.schedule.Declarations;
import org.hatask.internal.durable.schedule.RunHistory;
import org.hatask.internal.durable.schedule.RunTemplate;
import org.hatask.internal.durable.schedule.Schedule;
import org.hatask.internal.durable.schedule.ScheduleQuery;
import org.hatask.internal.durable.schedule.ScheduleStore;
import org.hatask.internal.durable.schedule.TestScheduler;
import org.hatask.internal.durable.schedule.Timetable;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.jdbc.rows.Encryption;
import org.hatask.internal.jdbc.rows.JdbcStoreSettings;
import org.hatask.internal.value.ScheduleValue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests the table of schedules, with and without encryption. Each {@link JdbcTaskStoreConformanceTest} runs these tests in its database. */
public abstract class ScheduleTableConformanceTest {

    private static final byte[] OLD = "the key that was until last week".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] KEY = "the key that is since last week.".getBytes(StandardCharsets.US_ASCII);
    private static final String SECRET = "IBAN-DE02";
    private static final String CONTEXT = "{\"tenant\":\"" + SECRET + "\"}";
    private static final Instant NOW = Instant.parse("2026-03-29T02:30:00.120Z");

    private final List<JdbcTaskStore> opened = new ArrayList<>();

    abstract JdbcTemplate jdbc();

    static JdbcTaskStore open(DataSource source, Encryption encryption) {
        JdbcTaskStore store = new JdbcTaskStore(
                source,
                new JdbcStoreSettings(
                        "ledger",
                        "ha_",
                        "shop",
                        1 << 20,
                        Duration.ofSeconds(30),
                        Schema.Mode.CREATE,
                        encryption,
                        false));
        store.afterPropertiesSet();
        return store;
    }

    private JdbcTaskStore store(byte[]... keys) {
        opened.add(
                0,
                open(
                        jdbc().getDataSource(),
                        keys.length == 0 ? Encryption.NONE : new Encryption(Encryption.Mode.ON, List.of(keys))));
        return opened.get(0);
    }

    @BeforeEach
    @AfterEach
    void deleteSchedulesAndSecret() {
        opened.forEach(JdbcTaskStore::close);
        jdbc().execute("DELETE FROM ha_schedule");
        jdbc().execute("DELETE FROM ha_task_secret");
    }

    static Schedule schedule(String id, Instant dueAt) {
        Timetable daily = new Timetable(List.of(Timing.fixedRate(Duration.ofDays(1))), ZoneOffset.UTC, dueAt, null);
        return Schedule.create(
                new Schedule.Identity("mail", id),
                dueAt,
                daily,
                Misfire.SKIP,
                new RunTemplate("[\"ü€" + SECRET + "\"]", CONTEXT, SECRET + "\0", 3, -7, "alert"));
    }

    static TestScheduler scheduler(JdbcTaskStore store) {
        return new TestScheduler(
                store, new ClusterState(NodeBuilder.aNode("n1", "i1").build(), Runnable::run), event -> {});
    }

    private static Schedule insert(ScheduleStore schedules, Schedule schedule) {
        schedules.insert(schedule);
        return schedules.find(schedule.identity()).orElseThrow();
    }

    @Test
    void aSampleHasTheFirstAndTheLastSchedulesThatWillRun() {
        JdbcTaskStore store = store(KEY);
        List<String> ids = IntStream.range(100, 310).mapToObj(i -> "ü" + i).toList();
        ids.forEach(id -> store.schedules().insert(schedule(id, NOW)));
        store.schedules().insert(schedule("", NOW));
        store.schedules().insert(schedule("ended", StoredTimes.NEVER));

        List<SampleStore.Item> items = store.samples().choose(name -> true);

        assertThat(items)
                .extracting(SampleStore.Item::id)
                .hasSize(200)
                .containsAll(ids.subList(0, 100))
                .containsAll(ids.subList(110, 210));
        assertThat(store.samples().read(items.subList(0, 2)).values())
                .hasSize(2)
                .allMatch(run -> run.arguments().contains(SECRET));
    }

    private static Schedule withAllValues(long version) {
        List<Timing> timings = List.of(
                Timing.cron("0 0 2 * * *", ZoneId.of("Europe/Berlin")),
                Timing.fixedDelay(Duration.ofMillis(5)),
                Timing.every(Period.of(1, 2, 3), NOW.atZone(ZoneId.of("Asia/Tokyo")))
                        .startingAt(NOW.plusSeconds(1))
                        .until(NOW.plusSeconds(2)));
        HaSchedule.Run run =
                new ScheduleValue.RunValue(NOW, NOW, NOW.plusMillis(7), 2, "n1", HaSchedule.Outcome.FAILED, SECRET);
        return new Schedule(
                new Schedule.Identity("mail", ""),
                version,
                NOW,
                NOW.plusSeconds(1),
                true,
                new Timetable(
                        timings,
                        ZoneId.of("Asia/Tokyo"),
                        StoredTimes.NEVER,
                        new Timetable.FormerTimings(timings, NOW, NOW)),
                timings,
                Misfire.RUN_ALL,
                schedule("", NOW).template(),
                new Declarations(List.of(new Declarations.Declaration("1.2", "settings", List.of("i1"), NOW))),
                new Schedule.CurrentRun("r3", Schedule.RunKind.EXTRA),
                new RunHistory(
                        new ScheduleValue.TotalsValue(3, 2, 1, NOW),
                        List.of(new RunHistory.PastRun("r2", run)),
                        "r1",
                        NOW.plusSeconds(2),
                        NOW.plusSeconds(3)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void everyValueIsReadBack(boolean encrypted) {
        ScheduleStore schedules = (encrypted ? store(KEY) : store()).schedules();

        assertThat(insert(schedules, withAllValues(0))).isEqualTo(withAllValues(1));
        assertThat(schedules.update(withAllValues(1))).isTrue();

        assertThat(schedules.declared()).containsExactly(withAllValues(2));
        assertThat(schedules.poll(NOW, "", 10)).hasSize(1);
        assertThat(schedules.poll(NOW, "r3", 10)).isEmpty();
        assertThat(jdbc().queryForList("SELECT * FROM ha_schedule").toString().contains(SECRET))
                .isEqualTo(!encrypted);
    }

    @Test
    void idsAreComparedExactlyAndASecondInsertChangesNothing() {
        ScheduleStore schedules = store().schedules();
        List<String> ids = List.of("", "A", "a", "a ", "€".repeat(150));

        ids.forEach(id -> schedules.insert(schedule(id, NOW)));
        ids.forEach(id -> schedules.insert(schedule(id, NOW.minusSeconds(1))));

        assertThat(schedules.list(null, new ScheduleQuery("", ScheduleQuery.Filter.ALL, null, Integer.MAX_VALUE)))
                .extracting(row -> row.identity().id())
                .isEqualTo(ids);
        assertThat(schedules.poll(NOW.minusMillis(1), "", 10)).isEmpty();
        assertThat(schedules.poll(NOW, "", 4)).hasSize(4);
    }

    @Test
    void schedulesArePagedAndFoundByAPartOfTheirNameOrId() {
        ScheduleStore schedules = store().schedules();
        Schedule model = schedule("", NOW);
        List<Schedule.Identity> identities = Stream.of("", "A", "a ", "b%", "Über")
                .flatMap(id -> Stream.of(new Schedule.Identity("mail", id), new Schedule.Identity("post", id)))
                .toList();
        identities.forEach(identity ->
                schedules.insert(Schedule.create(identity, NOW, model.timetable(), model.misfire(), model.template())));

        assertThat(readPages(schedules, "", null)).isEqualTo(identities);
        assertThat(readPages(schedules, "OS", null)).hasSize(5).isEqualTo(readPages(schedules, "", "post"));
        assertThat(readPages(schedules, "a", "post")).map(Schedule.Identity::id).containsExactly("A", "a ");
        assertThat(readPages(schedules, "%", "post")).map(Schedule.Identity::id).containsExactly("b%");
        assertThat(readPages(schedules, "ÜB", "post"))
                .map(Schedule.Identity::id)
                .containsExactly("Über");
        assertThat(schedules.list(null, new ScheduleQuery("", ScheduleQuery.Filter.FAILED, null, 10)))
                .isEmpty();
    }

    @Test
    void aSearchListsTheExactIdFirstAndEachScheduleOnce() {
        ScheduleStore schedules = store().schedules();
        Schedule model = schedule("", NOW);
        List<Schedule.Identity> identities = Stream.of("8", "18", "8 ", "80")
                .flatMap(id -> Stream.of("a", "b", "c", "d").map(task -> new Schedule.Identity(task, id)))
                .toList();
        identities.forEach(identity ->
                schedules.insert(Schedule.create(identity, NOW, model.timetable(), model.misfire(), model.template())));

        assertThat(readPages(schedules, "8", null)).isEqualTo(identities);
        assertThat(readPages(schedules, "8", "b")).map(Schedule.Identity::id).containsExactly("8", "18", "8 ", "80");
        assertThat(schedules.summaries(identities.subList(3, 6)))
                .map(Schedule::identity)
                .containsExactlyInAnyOrderElementsOf(identities.subList(3, 6));
    }

    @Test
    void aScheduleIsListedAsPausedAlsoIfItsWholeNameIsPaused() {
        JdbcTaskStore store = store();
        Schedule model = schedule("", NOW);
        for (String task : List.of("active", "name", "own")) {
            store.schedules()
                    .insert(new Schedule(
                            new Schedule.Identity(task, "a"),
                            0,
                            NOW,
                            null,
                            task.equals("own"),
                            model.timetable(),
                            null,
                            model.misfire(),
                            model.template(),
                            model.declarations(),
                            null,
                            model.history()));
        }
        store.pause("name");

        assertThat(store.schedules().list(null, new ScheduleQuery("", ScheduleQuery.Filter.PAUSED, null, 10)))
                .map(row -> row.identity().task())
                .containsExactly("name", "own");
    }

    @Test
    void aListCanIncludeTheDeclaredSchedulesThatHaveEndedRecently() {
        ScheduleStore schedules = store().schedules();
        Schedule model = schedule("", NOW);
        for (String id : List.of("", "removed")) {
            schedules.insert(new Schedule(
                    new Schedule.Identity("mail", id),
                    0,
                    NOW,
                    NOW,
                    false,
                    model.timetable(),
                    null,
                    model.misfire(),
                    model.template(),
                    model.declarations(),
                    null,
                    model.history()));
        }

        assertThat(schedules.list(null, new ScheduleQuery("", ScheduleQuery.Filter.ALL, null, 10, NOW)))
                .map(Schedule::identity)
                .containsExactly(model.identity());
        assertThat(schedules.list("mail", new ScheduleQuery("", ScheduleQuery.Filter.ALL, null, 10, NOW.plusMillis(1))))
                .isEmpty();
        assertThat(schedules.list(null, new ScheduleQuery("", ScheduleQuery.Filter.ALL, null, 10)))
                .isEmpty();
    }

    private static List<Schedule.Identity> readPages(ScheduleStore schedules, String text, String task) {
        List<Schedule.Identity> identities = new ArrayList<>();
        List<Schedule> page;
        do {
            Schedule.Identity after = identities.isEmpty() ? null : identities.get(identities.size() - 1);
            page = schedules.list(task, new ScheduleQuery(text, ScheduleQuery.Filter.ALL, after, 3));
            assertThat(page).hasSizeLessThanOrEqualTo(3).noneMatch(row -> identities.contains(row.identity()));
            page.forEach(row -> identities.add(row.identity()));
        } while (!page.isEmpty());
        return identities;
    }

    @Test
    void aChangeIsWrittenWithItsTasksOrNotAtAll() {
        JdbcTaskStore store = store(KEY);
        ScheduleStore schedules = store.schedules();
        Schedule first = insert(schedules, schedule("", NOW));
        TaskRecord run = first.template().toTask("r1", first.identity(), NOW, NOW, "n1");
        TaskRecord duplicate = first.template().toTask("r2", first.identity(), NOW, NOW, "n2");

        assertThat(schedules.updatePage(List.of(new ScheduleStore.Change(first, List.of(run), List.of()))))
                .hasSize(1);
        assertThat(schedules.updatePage(List.of(new ScheduleStore.Change(first, List.of(duplicate), List.of()))))
                .isEmpty();
        schedules.delete(first);
        Schedule second = schedules.find(first.identity()).orElseThrow();
        TaskChange outdated =
                new TaskChange(run.edit(draft -> draft.onFailure = "outdated"), Transitions.cancel(run, NOW));
        assertThat(schedules.updatePage(List.of(new ScheduleStore.Change(second, List.of(), List.of(outdated)))))
                .isEmpty();

        assertThat(store.find(List.of("r1", "r2"))).containsExactly(run);
        assertThat(schedules.isOpen("r1")).isTrue();
        schedules.delete(second);
        assertThat(schedules.find(first.identity())).isEmpty();

        jdbc().update("UPDATE ha_task SET scheduled_for = TIMESTAMP '2000-01-01 00:00:00'");
        assertThat(store.find(List.of("r1"))).as("a forged scheduled time").isEmpty();
    }

    @Test
    void aPageLeavesOutTheChangesWhoseScheduleOrTaskHasChanged() {
        JdbcTaskStore store = store(KEY);
        ScheduleStore schedules = store.schedules();
        List<Schedule> rows = Stream.of("a", "a ", "A", "€", "other")
                .map(id -> insert(schedules, schedule(id, NOW)))
                .toList();
        List<TaskRecord> runs = rows.stream()
                .map(row -> row.template().toTask("r" + rows.indexOf(row), row.identity(), NOW, NOW, "n1"))
                .toList();
        schedules.updatePage(List.of(new ScheduleStore.Change(rows.get(0), List.of(runs.get(4)), List.of())));
        TaskChange outdated = new TaskChange(
                runs.get(4).edit(draft -> draft.onFailure = "outdated"), Transitions.cancel(runs.get(4), NOW));
        List<ScheduleStore.Change> changes = Stream.of(0, 1, 2, 3)
                .map(i -> new ScheduleStore.Change(
                        rows.get(i), List.of(runs.get(i)), i == 3 ? List.of(outdated) : List.of()))
                .toList();

        assertThat(schedules.updatePage(changes)).isEqualTo(changes.subList(1, 3));

        assertThat(store.find(List.of("r0", "r1", "r2", "r3", "r4")))
                .containsExactlyInAnyOrder(runs.get(1), runs.get(2), runs.get(4));
        assertThat(schedules.findPage(
                        rows.stream().limit(4).map(Schedule::identity).toList()))
                .map(row -> row.identity().id() + row.version())
                .containsExactlyInAnyOrder("a2", "a 2", "A2", "€1");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 100})
    void aLockedCorruptRejectedOrLargeScheduleDoesNotHoldUpItsPage(int others) throws SQLException {
        JdbcTaskStore store = store(KEY);
        ScheduleStore schedules = store.schedules();
        Instant due = store.now().minusSeconds(1);
        Stream.of("a", "locked", "corrupt", "rejected", "z").forEach(id -> schedules.insert(schedule(id, due)));
        IntStream.range(0, others).forEach(i -> schedules.insert(schedule("other" + i, due.plusMillis(1))));
        Schedule large = schedule("large", due);
        RunTemplate template = new RunTemplate("[" + "1".repeat(50_000) + "]", "", null, 1, 0, null);
        schedules.insert(Schedule.create(large.identity(), due, large.timetable(), large.misfire(), template));
        jdbc().update("UPDATE ha_schedule SET arguments = 'forged' WHERE id = 'corrupt'");
        store.submit(List.of(template.toTask("duplicate", new Schedule.Identity("mail", "rejected"), due, due, "n1")));
        jdbc().execute("ALTER TABLE ha_task ADD CONSTRAINT rejects UNIQUE (schedule_id)");
        TestScheduler scheduler = scheduler(store);

        try (Connection other = jdbc().getDataSource().getConnection();
                Statement statement = other.createStatement()) {
            other.setAutoCommit(false);
            statement.execute(
                    "SELECT * FROM ha_schedule WHERE cluster = 'shop' AND task = 'mail' AND id = 'locked' FOR UPDATE");
            scheduler.runRound();
            other.rollback();
        } finally {
            jdbc().execute("ALTER TABLE ha_task DROP CONSTRAINT rejects");
        }
        assertThat(idsWithRun(schedules)).containsExactlyInAnyOrder("a", "z", "large");

        scheduler.runRound();
        assertThat(idsWithRun(schedules)).containsExactlyInAnyOrder("a", "z", "large", "locked", "rejected");
        assertThat(jdbc().queryForList("SELECT id FROM ha_task WHERE id <> 'duplicate'"))
                .hasSize(5 + others);
    }

    private static Stream<String> idsWithRun(ScheduleStore schedules) {
        return schedules.poll(Instant.EPOCH, "", 200).stream()
                .map(row -> row.identity().id())
                .filter(id -> !id.startsWith("other"));
    }

    @Test
    void corruptRowsAreQuarantinedAndStopNoOtherSchedule() {
        assertQuarantined(
                store(),
                "timings = '{'",
                "timings = '[{\"cron\":\"x\"}]'",
                "timings = '" + Collections.nCopies(101, "{\"rate\":1}") + "'",
                "declarations = '[{\"nodes\":[]}]'",
                "timings = '[{\"period\":\"P1D\",\"zone\":\"Z\"}]'",
                "timings = '[{\"period\":\"P1D\",\"first\":0}]'",
                "timings = '[{\"period\":\"P0D\",\"zone\":\"Z\",\"first\":0}]'",
                "default_zone = 'Mars'",
                "misfire = 'x'",
                "run_id = 'x'",
                "recent_runs = '[{}]'",
                "declarations = '[null]'",
                "priority = 99999",
                "next_at = TIMESTAMP '1900-01-01 00:00:00'",
                "paused = TRUE");
    }

    @Test
    void withEncryptionAChangedRowIsQuarantined() {
        assertQuarantined(
                store(KEY),
                "task = 'other'",
                "on_failure = 'other'",
                "max_attempts = 9",
                "runs = 1",
                "misfire = 'RUN_ALL'",
                "seal = ''",
                "version = 7",
                "failed_run_id = 'x'",
                "timings = '[]'");
    }

    private void assertQuarantined(JdbcTaskStore store, String... changes) {
        ScheduleStore schedules = store.schedules();
        for (int i = 0; i < changes.length; i++) {
            schedules.insert(schedule("s" + i, NOW.minusSeconds(1)));
            jdbc().update("UPDATE ha_schedule SET " + changes[i] + " WHERE id = 's" + i + "'");
        }
        schedules.insert(schedule("sound", NOW));

        assertThat(schedules.poll(NOW, "", changes.length)).isEmpty();

        assertThat(schedules.poll(NOW, "", 1))
                .extracting(row -> row.identity().id())
                .containsExactly("sound");
        assertThat(store.counts().unreadable()).isEqualTo(changes.length);
    }

    @Test
    void theCheckOfEncryptionKeysReadsEndedSchedulesOnlyWhileAKeyIsMissing() {
        ScheduleStore withOtherKey = store(OLD).schedules();
        ScheduleTable table = (ScheduleTable) store(KEY).schedules();
        AtomicLong nanos = new AtomicLong();
        EncryptionKeyScan scan = new EncryptionKeyScan(
                table.connections(),
                table,
                () -> nanos.addAndGet(Duration.ofMinutes(1).toNanos()));
        scan.runBatch();
        withOtherKey.insert(schedule("ended", StoredTimes.NEVER));
        withOtherKey.insert(schedule("waiting", NOW));

        scan.runBatch();
        assertThat(scan.withoutEncryptionKey()).isOne();
        scan.runBatch();
        assertThat(scan.withoutEncryptionKey()).isEqualTo(2);
    }

    @Test
    void lockedSchedulesAreNeitherAwaitedNorReportedAsEncryptedAgain() {
        ScheduleStore application = store(OLD).schedules();
        List<Schedule> rows = Stream.of("a", "b")
                .map(id -> insert(application, schedule(id, NOW)))
                .toList();
        ScheduleTable table = (ScheduleTable) store(KEY, OLD).schedules();
        String keyId = table.connections().encryptedColumns().keyForWriting();

        new TransactionTemplate(new DataSourceTransactionManager(jdbc().getDataSource()))
                .executeWithoutResult(status -> {
                    rows.forEach(row -> application.change(row.identity(), locked -> Optional.empty()));

                    assertThat(table.update(rows.get(0))).isFalse();
                    table.delete(rows.get(0));
                    assertThat(table.reencrypt(keyId, 2)).isOne();
                });

        assertThat(table.reencrypt(keyId, 2)).isEqualTo(2);
        assertThat(table.reencrypt(keyId, 2)).isZero();
    }

    @Test
    void aScheduleWaitsForItsKeyAndIsEncryptedAgainWithANewKey() {
        Schedule stored = insert(store(OLD).schedules(), schedule("a", NOW));
        JdbcTaskStore withNewKey = store(KEY);
        ScheduleStore schedules = withNewKey.schedules();
        withNewKey.checkEncryptionKeys();
        assertThat(schedules.find(stored.identity())).isEmpty();
        assertThat(withNewKey.withoutEncryptionKey()).isOne();

        store(KEY, OLD).checkEncryptionKeys();

        assertThat(schedules.find(stored.identity())).map(Schedule::template).contains(stored.template());
    }

    /** Writes the only row as a node of format 1 does, which keeps the column of the context. */
    private void writeAsOlderNode(JdbcTaskStore store, Schedule row, String arguments) {
        String context = jdbc().queryForObject("SELECT caller_context FROM ha_schedule", String.class);
        Schedule changed = new Schedule(
                row.identity(),
                row.version(),
                row.createdAt(),
                null,
                false,
                row.timetable(),
                null,
                row.misfire(),
                new RunTemplate(arguments, "", null, 1, 0, null),
                row.declarations(),
                null,
                row.history());
        assertThat(store.schedules().update(changed)).isTrue();
        jdbc().update("UPDATE ha_schedule SET caller_context = ?", context);
    }

    private static Optional<String> contextOf(JdbcTaskStore store, Schedule row) {
        return store.schedules()
                .find(row.identity())
                .map(found -> found.template().context());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theContextOutlastsTheWritesOfAnOlderNodeUntilThatNodeChangesTheArguments(boolean encrypted) {
        JdbcTaskStore store = encrypted ? store(KEY) : store();
        Schedule stored = insert(store.schedules(), schedule("a", NOW));

        writeAsOlderNode(store, stored, stored.template().arguments());
        assertThat(contextOf(store, stored)).contains(CONTEXT);

        writeAsOlderNode(store, store.schedules().find(stored.identity()).orElseThrow(), "[2]");
        assertThat(contextOf(store, stored)).contains("");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aContextThatAnOlderNodeHasNotEncryptedAgainWaitsForItsKey(boolean wasEncrypted) {
        Schedule stored = insert((wasEncrypted ? store(OLD) : store()).schedules(), schedule("a", NOW));
        JdbcTaskStore withNewKey = store(KEY);
        writeAsOlderNode(withNewKey, stored, stored.template().arguments());

        withNewKey.checkEncryptionKeys();
        assertThat(withNewKey.schedules().poll(NOW, "", 10)).isEmpty();
        assertThat(contextOf(withNewKey, stored)).isEmpty();
        assertThat(withNewKey.withoutEncryptionKey()).isOne();

        try (JdbcTaskStore inTransition =
                open(jdbc().getDataSource(), new Encryption(Encryption.Mode.ACCEPT_UNENCRYPTED, List.of(KEY, OLD)))) {
            inTransition.checkEncryptionKeys();
        }
        assertThat(contextOf(withNewKey, stored)).contains(CONTEXT);
    }

    @Test
    void withEncryptionAContextCannotBeRemovedOrCopiedFromAnotherSchedule() {
        JdbcTaskStore store = store(KEY);
        Schedule removed = insert(store.schedules(), schedule("a", NOW));
        String context = jdbc().queryForObject("SELECT caller_context FROM ha_schedule", String.class);
        Schedule copied = insert(store.schedules(), schedule("b", NOW));

        jdbc().update("UPDATE ha_schedule SET caller_context = NULL WHERE id = 'a'");
        jdbc().update("UPDATE ha_schedule SET caller_context = ? WHERE id = 'b'", context);

        assertThat(contextOf(store, removed)).isEmpty();
        assertThat(contextOf(store, copied)).isEmpty();
        assertThat(store.counts().unreadable()).isEqualTo(2);
    }
}
