package org.hatask.integration.durable.bulk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.hatask.DurableTask;
import org.hatask.HaTasks;
import org.hatask.TaskState;
import org.hatask.integration.TasksInH2;
import org.hatask.internal.durable.DurableStore;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A node with default settings and the default connection pool. Each task of a test has one item, and the items count from 0. */
@HaClusterTest(nodes = 0, classes = BulkApplication.class)
@TasksInH2
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(240)
abstract class BulkFixture {

    static final Duration LONG = Duration.ofSeconds(60);

    final HaTestCluster cluster;

    /** Never joins a transaction. */
    final JdbcTemplate outside;

    final Map<Integer, String> ids = new ConcurrentHashMap<>();
    volatile Script script = new Script();

    private final String url;
    private final String user;

    BulkFixture(HaTestCluster cluster, String url, String user) {
        this.cluster = cluster;
        this.url = url;
        this.user = user;
        outside = new JdbcTemplate(new DriverManagerDataSource(url, user, ""));
        start("n1", false);
        // The table has no key, so that a repeated effect shows as a second row.
        outside.execute("CREATE TABLE IF NOT EXISTS bulk_effect (item INTEGER NOT NULL)");
    }

    final void start(String node, boolean older) {
        cluster.add(
                node,
                "older=" + older,
                "spring.datasource.url=" + url,
                "spring.datasource.username=" + user,
                "ha.jdbc.initialize-schema=always");
    }

    @BeforeEach
    void reset() {
        script = new Script();
        BulkApplication.script = script;
        ids.clear();
        outside.execute("DELETE FROM bulk_effect");
    }

    @AfterEach
    void endRemainingWork() {
        script.released.complete(null);
        records(ids.keySet()).stream()
                .filter(task -> !task.state().isFinished())
                .forEach(task -> tasks().cancel(task.id()));
    }

    <B> B bean(Class<B> type) {
        return cluster.node("n1").bean(type);
    }

    HaTasks tasks() {
        return bean(HaTasks.class);
    }

    void crash() {
        cluster.kill("n1");
        start("n1", false);
    }

    /** Submits the tasks in one transaction, so that they become due together. */
    void submit(String task, int count) {
        submit(count, item -> tasks().prepare(task, List.of(item)).submit());
    }

    void submit(int count, IntFunction<DurableTask> submission) {
        new TransactionTemplate(bean(PlatformTransactionManager.class))
                .executeWithoutResult(_ -> IntStream.range(0, count)
                        .forEach(item -> ids.put(item, submission.apply(item).id())));
    }

    List<Integer> awaitJoinedRun() {
        return assertThat(script.joined).as("a joined run").succeedsWithin(LONG).actual();
    }

    TaskRecord record(int item) {
        return records(List.of(item)).getFirst();
    }

    List<TaskRecord> records(Collection<Integer> items) {
        return bean(DurableStore.class).find(items.stream().map(ids::get).toList());
    }

    List<Integer> allExcept(Collection<Integer> excluded) {
        return ids.keySet().stream().filter(item -> !excluded.contains(item)).toList();
    }

    List<Integer> effects() {
        return outside.queryForList("SELECT item FROM bulk_effect", Integer.class);
    }

    boolean isIdle(String task) {
        return tasks().list(task, Set.of(TaskState.PENDING, TaskState.RUNNING), 1)
                .isEmpty();
    }

    void awaitState(Collection<Integer> items, TaskState state) {
        List<TaskRecord> ended = await().until(
                        () -> records(items),
                        found -> found.stream()
                                .allMatch(task ->
                                        task.state() == state || task.state().isFinished()));
        assertThat(ended).hasSameSizeAs(items).extracting(TaskRecord::state).isSubsetOf(state);
    }

    /** Asserts that tasks were joined, and that all but the given ones have succeeded without a failed attempt. */
    void assertSuccessExcept(Integer... excluded) {
        List<Integer> others = allExcept(Set.of(excluded));
        awaitState(others, TaskState.SUCCEEDED);
        assertThat(records(others)).extracting(TaskRecord::failures).containsOnly(0);
        assertThat(script.joined).as("a joined run").isCompleted();
    }

    /** Also asserts that the given items have no effect, and that each other item has one. */
    void assertOneEffectExcept(Integer... excluded) {
        assertSuccessExcept(excluded);
        assertThat(effects()).containsExactlyInAnyOrderElementsOf(allExcept(Set.of(excluded)));
    }

    /** Asserts that only the task of the bad item has ended in this state, and that no other task has lost an attempt or its effect. */
    void assertOnlyBadItemIs(TaskState state) {
        List<Integer> _ = awaitJoinedRun();
        awaitState(List.of(script.badItem()), state);
        assertOneEffectExcept(script.badItem());
    }
}
