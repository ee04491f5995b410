package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.hatask.limits.LimitedNode;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/**
 * Three processes with default settings execute limited and ordered tasks while the master is killed, the next master is frozen beyond
 * its lease, and the nodes are replaced. A journal that the tasks write shows whether the limits held.
 */
@Proof
@Timeout(900)
class FlowControlIT extends ProcessTest {

    private static final int EXPORTS = 300;
    private static final int SYNCS = 100;
    private static final List<String> SHOPS = List.of("north", "south");

    /** The rate spaces the claims. On a busy machine, a method can start this much later than its claim. */
    private static final long START_DELAY_MILLIS = 3_000;

    private final List<NodeProcess> nodes = new ArrayList<>();

    /** When each killed node was dead, in milliseconds since 1970. */
    private final Map<String, Long> killedAt = new HashMap<>();

    private DatabaseServer server;
    private JdbcTemplate jdbc;
    private int started;
    private Freeze freeze;

    private record Attempt(String key, int number, String node, long started, long ended) {}

    private record Freeze(String node, long from, long until) {

        /** Such an attempt continues after its task has been taken over. This is the one exception to the limits. */
        boolean caught(Attempt attempt) {
            return attempt.node().equals(node)
                    && attempt.ended() >= from
                    && attempt.started() <= until + START_DELAY_MILLIS;
        }
    }

    @Test
    @NeedsDatabase(DatabaseKind.POSTGRESQL)
    void limitsAndOrderHoldOnPostgreSql() throws Exception {
        prove(DatabaseKind.POSTGRESQL);
    }

    @Test
    @NeedsDatabase(DatabaseKind.MARIADB)
    void limitsAndOrderHoldOnMariaDb() throws Exception {
        prove(DatabaseKind.MARIADB);
    }

    private void prove(DatabaseKind kind) throws Exception {
        server = startDatabase(kind);
        createTables(kind);
        for (int i = 0; i < 3; i++) {
            addNode();
        }
        jdbc.update("UPDATE account SET active = TRUE");
        post(nodes.get(0), "/exports?first=1&count=" + EXPORTS + "&millis=600", "");
        for (String shop : SHOPS) {
            post(nodes.get(0), "/syncs?shop=" + shop + "&count=" + SYNCS, "");
        }

        awaitProgress();
        killTheMaster();
        freezeTheMaster();
        for (NodeProcess old : List.copyOf(nodes.subList(0, 2))) {
            addNode();
            nodes.remove(old);
            old.terminate();
            assertThat(old.process().waitFor(TIMEOUT)).isTrue();
            awaitProgress();
        }
        jdbc.update("UPDATE account SET active = FALSE");
        awaitAllTasks();

        assertThat(mostAtOnce(attempts("erp"))).isEqualTo(LimitedNode.ERP_CONCURRENCY);
        assertThat(finishedNumbers("erp", "export")).isEqualTo(numbersUpTo(EXPORTS));
        SHOPS.forEach(this::assertThatTheRateHeld);
        jdbc.queryForList("SELECT name FROM account", String.class).forEach(this::assertThatTheOrderHeld);
        report("%s: %d attempts", kind, count("journal"));
        assertThatNoSlotLeaked();
    }

    private void createTables(DatabaseKind kind) {
        jdbc = new JdbcTemplate(server.dataSource(""));
        String script = "org/hatask/jdbc/%s/V1__ha_task.sql"
                .formatted(kind == DatabaseKind.POSTGRESQL ? "postgresql" : "mysql");
        new ResourceDatabasePopulator(new ClassPathResource(script)).execute(server.dataSource(""));
        jdbc.execute("CREATE TABLE journal (id VARCHAR(100) PRIMARY KEY, kind VARCHAR(20), task_key VARCHAR(20),"
                + " number INT, node VARCHAR(20), started BIGINT, ended BIGINT)");
        jdbc.execute("CREATE TABLE ledger (id SERIAL PRIMARY KEY, account VARCHAR(20), number INT, node VARCHAR(20))");
        jdbc.execute("CREATE TABLE account (name VARCHAR(20) PRIMARY KEY, events INT, active BOOLEAN)");
        for (int i = 0; i < LimitedNode.ACCOUNTS; i++) {
            jdbc.update("INSERT INTO account VALUES (?, 0, FALSE)", "account-" + i);
        }
    }

    private void addNode() throws Exception {
        nodes.add(startNode("n" + started++, LimitedNode.class, server, List.of()));
    }

    /** Returns the node that wrote the newest entry of the ledger. */
    private NodeProcess master() {
        String id = jdbc.queryForObject("SELECT node FROM ledger ORDER BY id DESC LIMIT 1", String.class);
        return nodes.stream().filter(node -> node.id().equals(id)).findFirst().orElseThrow();
    }

    private void killTheMaster() throws Exception {
        NodeProcess master = master();
        awaitAttemptOn(master);
        master.kill();
        killedAt.put(master.id(), System.currentTimeMillis());
        nodes.remove(master);
        addNode();
        awaitProgress();
    }

    private void freezeTheMaster() {
        NodeProcess master = master();
        awaitAttemptOn(master);
        long from = System.currentTimeMillis();
        master.pause();
        await("the other nodes take over the tasks of the frozen node")
                .atMost(TIMEOUT)
                .until(() -> count("ha_worker WHERE recover_after IS NULL") == nodes.size() - 1
                        && count("ha_task WHERE state = 'RUNNING' AND last_node_id = '" + master.id() + "'") == 0);
        awaitProgress();
        master.resume();
        freeze = new Freeze(master.id(), from, System.currentTimeMillis());
        awaitProgress();
    }

    private void awaitAttemptOn(NodeProcess node) {
        await().pollInterval(Duration.ofMillis(10))
                .atMost(TIMEOUT)
                .until(() -> count("journal WHERE ended IS NULL AND node = '" + node.id() + "'") > 0);
    }

    private void awaitProgress() {
        long attempts = count("journal WHERE kind = 'apply'");
        long entries = count("ledger");
        await("ordered tasks continue")
                .atMost(TIMEOUT)
                .until(() -> count("journal WHERE kind = 'apply'") >= attempts + 10 && count("ledger") >= entries + 10);
    }

    private void awaitAllTasks() {
        await().atMost(TIMEOUT).until(() -> count("ha_task WHERE state <> 'SUCCEEDED'") == 0);
        assertThat(count("ha_task_history WHERE state <> 'SUCCEEDED'")).isZero();
    }

    private void assertThatTheRateHeld(String shop) {
        assertThat(finishedNumbers("sync", shop)).isEqualTo(numbersUpTo(SYNCS));
        List<Attempt> syncs = attempts("sync", shop);
        for (int first = 0; first < syncs.size(); first++) {
            for (int last = first + 1; last < syncs.size(); last++) {
                assertThat(syncs.get(last).started() - syncs.get(first).started())
                        .as("time from %s to %s", syncs.get(first), syncs.get(last))
                        .isGreaterThan((last - first) * 1000L / LimitedNode.SYNCS_PER_SECOND - START_DELAY_MILLIS);
            }
        }
    }

    /** An event may be repeated after a failure or the loss of its node, but never after a later event. */
    private void assertThatTheOrderHeld(String account) {
        List<Integer> events =
                numbersUpTo(jdbc.queryForObject("SELECT events FROM account WHERE name = ?", Integer.class, account));
        List<Attempt> applied = attempts("apply", account);
        assertThat(applied.stream().map(Attempt::number).toList()).as(account).isSorted();
        assertThat(mostAtOnce(applied)).as(account).isEqualTo(1);
        assertThat(finishedNumbers("apply", account)).isEqualTo(events);
        assertThat(finishedNumbers("erp", account)).isEqualTo(events);
        assertThat(jdbc.queryForList("SELECT number FROM ledger WHERE account = ? ORDER BY id", Integer.class, account))
                .as("ledger of %s, including the writes of the frozen node", account)
                .isSorted()
                .containsAll(events);
    }

    private void assertThatNoSlotLeaked() throws Exception {
        jdbc.update("DELETE FROM journal WHERE kind = 'erp'");
        post(nodes.get(0), "/exports?first=1&count=" + LimitedNode.ERP_CONCURRENCY + "&millis=5000", "");
        awaitAllTasks();
        assertThat(mostAtOnce(attempts("erp"))).isEqualTo(LimitedNode.ERP_CONCURRENCY);
    }

    private static long mostAtOnce(List<Attempt> attempts) {
        return attempts.stream()
                .mapToLong(attempt -> attempts.stream()
                        .filter(other -> other.started() <= attempt.started() && attempt.started() < other.ended())
                        .count())
                .max()
                .orElse(0);
    }

    private List<Attempt> attempts(String kind, String key) {
        return attempts(kind).stream().filter(each -> each.key().equals(key)).toList();
    }

    /** Returns the attempts in the order of their starts. An attempt without a recorded end lasted until its node was killed. */
    private List<Attempt> attempts(String kind) {
        return jdbc
                .query(
                        "SELECT * FROM journal WHERE kind = ? ORDER BY started",
                        (row, index) -> new Attempt(
                                row.getString("task_key"),
                                row.getInt("number"),
                                row.getString("node"),
                                row.getLong("started"),
                                row.getObject("ended") != null
                                        ? row.getLong("ended")
                                        : killedAt.getOrDefault(row.getString("node"), Long.MAX_VALUE)),
                        kind)
                .stream()
                .filter(attempt -> !freeze.caught(attempt))
                .toList();
    }

    private List<Integer> finishedNumbers(String kind, String key) {
        return jdbc.queryForList(
                "SELECT DISTINCT number FROM journal WHERE kind = ? AND task_key = ? AND ended IS NOT NULL ORDER BY number",
                Integer.class,
                kind,
                key);
    }

    private static List<Integer> numbersUpTo(int last) {
        return IntStream.rangeClosed(1, last).boxed().toList();
    }

    private long count(String rows) {
        return jdbc.queryForObject("SELECT COUNT(*) FROM " + rows, Long.class);
    }
}
