package org.hatask.integration.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.BatchResult;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Limit;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.TaskState;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.TaskReads;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.stereotype.Component;
import org.springframework.transaction.support.TransactionTemplate;

/** Kills the only node whenever one certain task runs there. The values are encrypted, so the store cannot compare checkpoints. */
@HaClusterTest(
        nodes = 1,
        classes = {EngineAlone.Application.class, CrashingTaskTest.Jobs.class},
        properties = {"ha.task-store.encrypt=true", "ha.security.key=q0Zr8n1xT5cV7yBd3LwKf9HsUe2JmAo6PgRi4XtNvEY="})
@TasksInH2
@Timeout(240)
@Extended
class CrashingTaskTest {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final Map<String, CountDownLatch> RUNNING = new ConcurrentHashMap<>();

    @Component("jobs")
    static class Jobs {

        @Autowired
        private ObjectProvider<HaTasks> tasks;

        @Autowired
        private DataSource dataSource;

        @HaTask(delivery = Delivery.DURABLE)
        public void work(String name) throws InterruptedException {
            TaskContext.current().saveCheckpoint("always the same");
            TaskContext.current()
                    .reportProgress("attempt " + TaskContext.current().attempt());
            hold(name);
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void advance(String name) throws InterruptedException {
            advanceOnce(name);
        }

        private void advanceOnce(String name) throws InterruptedException {
            TaskContext context = TaskContext.current();
            Runnable save = () ->
                    context.saveCheckpoint(context.checkpoint(Integer.class).orElse(0) + 1);
            switch (name) {
                case "step" -> context.step("step " + context.attempt(), () -> {});
                case "transaction", "rollback" ->
                    new TransactionTemplate(new DataSourceTransactionManager(dataSource))
                            .executeWithoutResult(status -> {
                                save.run();
                                if (name.equals("rollback")) {
                                    status.setRollbackOnly();
                                }
                            });
                default -> save.run();
            }
            hold(name);
        }

        @HaTask(delivery = Delivery.DURABLE, limit = @Limit(ordered = true))
        public void ordered(@TaskKey String name) throws InterruptedException {
            advanceOnce(name);
        }

        @HaTask(delivery = Delivery.DURABLE, then = "jobs.finish")
        public void parent(String kind) throws InterruptedException {
            tasks.getObject().prepare("jobs.child").submit();
            advanceOnce(kind);
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void child() {}

        @HaTask(delivery = Delivery.DURABLE)
        public void finish(BatchResult children) {}

        private static void hold(String name) throws InterruptedException {
            RUNNING.computeIfAbsent(name, any -> new CountDownLatch(1)).await();
        }
    }

    private final HaTestCluster cluster;

    CrashingTaskTest(HaTestCluster cluster) {
        this.cluster = cluster;
    }

    private HaTasks tasks() {
        return cluster.node("n1").bean(HaTasks.class);
    }

    private void crash() {
        cluster.kill("n1");
        RUNNING.clear();
        cluster.restart("n1");
    }

    private void endWaitAfterSecondCrash(String id) {
        await().atMost(LONG).until(() -> reads().find(id).orElseThrow().nodeDeaths() == 2);
        tasks().runNow(id);
    }

    @AfterEach
    void forget() {
        RUNNING.clear();
    }

    private String submit(String task, String name) {
        return tasks().prepare(task, name).submit().id();
    }

    private TaskReads reads() {
        return cluster.node("n1").bean(TaskManager.class).reads();
    }

    @Test
    void afterCrashesAdvancingTasksRunInParallelButNotBesideASuspectedTask() {
        List<String> advancing = List.of(
                submit("jobs.parent", "checkpoint of a batch"),
                submit("jobs.advance", "step"),
                submit("jobs.advance", "transaction"),
                submit("jobs.ordered", "ordered"));
        await().atMost(LONG).until(() -> RUNNING.size() == 4);
        crash();
        String suspect = submit("jobs.advance", "rollback");
        await().atMost(LONG).until(() -> RUNNING.size() == 5);
        crash();
        await().atMost(LONG).until(() -> RUNNING.size() == 5);
        crash();

        endWaitAfterSecondCrash(suspect);
        // Either side may be claimed first.
        await().atMost(LONG).until(() -> RUNNING.containsKey("rollback") || RUNNING.size() == 4);
        boolean suspectRuns = RUNNING.containsKey("rollback");
        String waiting = suspectRuns ? advancing.get(0) : suspect;
        await().atMost(LONG)
                .until(() -> reads().waitsAsSuspect(reads().find(waiting).orElseThrow()));
        assertThat(RUNNING).hasSize(suspectRuns ? 1 : 4);
        assertThat(advancing)
                .map(id -> reads().find(id).orElseThrow().nodeDeaths())
                .containsOnly(1);
        assertThat(reads().find(suspect).orElseThrow().nodeDeaths()).isEqualTo(2);

        await().atMost(LONG).untilAsserted(() -> {
            RUNNING.values().forEach(CountDownLatch::countDown);
            assertThat(Stream.concat(advancing.stream(), Stream.of(suspect)))
                    .map(id -> tasks().find(id).orElseThrow().state())
                    .containsOnly(TaskState.SUCCEEDED);
        });
    }

    @Test
    void onlyTheTaskThatCrashesItsNodeIsParked() {
        List<String> ids = List.of("first", "poison", "second", "third").stream()
                .map(name -> tasks().prepare("jobs.work", name).submit().id())
                .toList();
        for (int death = 1; death <= 2; death++) {
            await("all tasks run in parallel").atMost(LONG).until(() -> RUNNING.size() == ids.size());
            crash();
        }

        ids.forEach(this::endWaitAfterSecondCrash);
        for (int turn = 0; turn < ids.size(); turn++) {
            await().atMost(LONG).until(() -> !RUNNING.isEmpty());
            assertThat(RUNNING).hasSize(1);
            if (RUNNING.containsKey("poison")) {
                crash();
            } else {
                RUNNING.remove(RUNNING.keySet().iterator().next()).countDown();
            }
        }

        await().atMost(LONG)
                .untilAsserted(() -> assertThat(ids)
                        .map(id -> tasks().find(id).orElseThrow().state())
                        .containsExactly(
                                TaskState.SUCCEEDED, TaskState.PARKED, TaskState.SUCCEEDED, TaskState.SUCCEEDED));
    }
}
