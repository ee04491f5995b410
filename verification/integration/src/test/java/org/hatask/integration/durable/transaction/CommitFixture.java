package org.hatask.integration.durable.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import com.zaxxer.hikari.HikariDataSource;
import jakarta.persistence.EntityManagerFactory;
import java.io.IOException;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.hatask.DurableTask;
import org.hatask.HaTasks;
import org.hatask.TaskContext;
import org.hatask.TaskState;
import org.hatask.internal.actuator.endpoint.HaEndpoint;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A node with the default connection pool, and the steps from which the tests of commits build their tasks. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class CommitFixture {

    static final Duration LONG = Duration.ofSeconds(30);

    final ApplicationContext node;
    final HaTasks tasks;
    final JdbcTemplate jdbc;
    final String url;

    /** Never joins a transaction. */
    final JdbcTemplate outside;

    final AtomicBoolean first = new AtomicBoolean();
    volatile String run;
    volatile CompletableFuture<String> returned;

    CommitFixture(HaTestCluster cluster, String url, String user) {
        this.url = url;
        node = cluster.add(
                        "n1",
                        "spring.autoconfigure.exclude=",
                        "spring.datasource.url=" + url,
                        "spring.datasource.username=" + user,
                        "ha.jdbc.initialize-schema=always",
                        "ha.task-store.type=jdbc",
                        "management.endpoints.web.exposure.include=ha")
                .context();
        tasks = node.getBean(HaTasks.class);
        jdbc = node.getBean(JdbcTemplate.class);
        outside = new JdbcTemplate(new DriverManagerDataSource(url, user, ""));
        jdbc.execute(
                "CREATE TABLE IF NOT EXISTS effect (id VARCHAR(40) PRIMARY KEY, run VARCHAR(40), label VARCHAR(40) NOT NULL)");
    }

    @BeforeEach
    void startRun() {
        first.set(true);
        run = UUID.randomUUID().toString();
    }

    interface Body {
        void run() throws Exception;
    }

    void assertPromise(HaReport.Promise promise, String names) {
        Map<?, ?> section = (Map<?, ?>) node.getBean(HaEndpoint.class).reportSection("tasks");

        assertThat((List<?>) section.get("tasks"))
                .map(HaReport.TaskReport.class::cast)
                .filteredOn(task -> task.promise() == promise)
                .map(HaReport.TaskReport::task)
                .contains(names.split(" "));
    }

    void register(String id, Body body) {
        CommitApplication.BODIES.put(id, () -> {
            body.run();
            return returned;
        });
    }

    String submit(String task, Body body) {
        String id = UUID.randomUUID().toString();
        register(id, body);
        return tasks.prepare(task, id).submit().id();
    }

    void assertEnds(String id, TaskState state, String effects) {
        DurableTask task = await().atMost(LONG)
                .until(
                        () -> tasks.find(id).orElseThrow(),
                        found -> found.state().isFinished());
        assertThat(task.state()).as("%s", task).isEqualTo(state);
        assertEffects(effects);
    }

    void assertEffects(String expected) {
        List<String> labels = await().atMost(LONG)
                .until(
                        () -> jdbc.queryForList("SELECT label FROM effect WHERE run = ?", String.class, run),
                        found -> expected.isEmpty() || found.size() >= expected.split(" ").length);
        assertThat(labels.stream().sorted().collect(Collectors.joining(" "))).isEqualTo(expected);
    }

    // The steps of a task

    void write(String label) {
        write(jdbc, label);
    }

    void write(JdbcTemplate target, String label) {
        target.update("INSERT INTO effect VALUES (?, ?, ?)", UUID.randomUUID().toString(), run, label);
    }

    void persist(String label) {
        CommitApplication.Effect effect = new CommitApplication.Effect();
        effect.run = run;
        effect.label = label;
        SharedEntityManagerCreator.createSharedEntityManager(node.getBean(EntityManagerFactory.class))
                .persist(effect);
    }

    /** Records the state that the task would keep if its node died right after the commit. */
    void writeStateAtCommit() {
        afterCommit(() -> write(
                outside,
                tasks.find(TaskContext.current().taskId()).orElseThrow().state().name()));
    }

    /** Processes three pages, and fails once after the checkpoint of the second. */
    void pages(Consumer<Runnable> transaction) {
        IntStream.range(nextPage(), 3)
                .forEach(page -> transaction.accept(() -> {
                    page(page);
                    if (page == 1) {
                        crashOnce();
                    }
                }));
    }

    void page(int page) {
        write(Integer.toString(page));
        TaskContext.current().saveCheckpoint(page + 1);
        assertThat(nextPage()).isEqualTo(page + 1);
    }

    static int nextPage() {
        return TaskContext.current().checkpoint(Integer.class).orElse(0);
    }

    void cancel() {
        assertThat(tasks.cancel(TaskContext.current().taskId())).isTrue();
    }

    boolean isFirst() {
        return first.getAndSet(false);
    }

    void crash() {
        throw new IllegalStateException("Planned failure");
    }

    void crashOnce() {
        if (isFirst()) {
            crash();
        }
    }

    void onFirstCommit(Consumer<Runnable> commit) {
        if (isFirst()) {
            CommitApplication.NEXT_COMMIT.set(commit);
        }
    }

    void loseResponseOnce() {
        onFirstCommit(commit -> {
            commit.run();
            throw new TransactionSystemException("No response to COMMIT");
        });
    }

    void writeAfterLostSession() {
        loseSessionOnce();
        write("a");
    }

    void loseSessionOnce() {
        if (!isFirst()) {
            return;
        }
        if (url.contains("postgresql")) {
            outside.execute("SELECT pg_terminate_backend(%s, 30000)"
                    .formatted(jdbc.queryForObject("SELECT pg_backend_pid()", Long.class)));
        } else if (url.contains(":h2:")) {
            breakConnection();
        } else {
            outside.execute("KILL " + jdbc.queryForObject("SELECT CONNECTION_ID()", Long.class));
        }
    }

    void breakConnection() {
        jdbc.execute((Connection connection) -> {
            Connection pooled = DataSourceUtils.getTargetConnection(connection);
            node.getBean(HikariDataSource.class).evictConnection(pooled);
            pooled.unwrap(Connection.class).close();
            return true;
        });
    }

    static void afterCommit(Runnable action) {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                action.run();
            }
        });
    }

    void failFutureAfterTransaction() {
        CompletableFuture<String> pending = new CompletableFuture<>();
        returned = pending;
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
                pending.completeExceptionally(new IOException("the mailbox is full"));
            }
        });
    }

    /** Lets the supervisor find the running attempt without a worker, as after the death of its node. */
    void loseNode() {
        outside.update(
                "UPDATE ha_task SET worker_id = 'dead' WHERE id = ?",
                TaskContext.current().taskId());
    }

    void inNewTransaction(Runnable work) {
        in("jdbc", PROPAGATION_REQUIRES_NEW, work);
    }

    void in(String manager, int propagation, Runnable work) {
        TransactionTemplate template = new TransactionTemplate(node.getBean(manager, PlatformTransactionManager.class));
        template.setPropagationBehavior(propagation);
        template.executeWithoutResult(status -> work.run());
    }
}
