package org.hatask.integration.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.integration.TaskOperator;
import org.hatask.integration.durable.flow.PostgreSqlLimitedTasksTest;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.core.task.VirtualThreadTaskExecutor;

/** Runs more clients on virtual threads than the default connection pool has connections. */
@HaClusterTest(
        nodes = 0,
        classes = {PostgreSqlLimitedTasksTest.Application.class, VirtualThreadsLoadTest.Jobs.class},
        properties = {"spring.threads.virtual.enabled=true", "management.endpoints.web.exposure.include=ha"})
@NeedsDatabase(DatabaseKind.POSTGRESQL)
@Timeout(180)
@Proof
class VirtualThreadsLoadTest {

    static class Jobs {

        @HaTask(name = "work", delivery = Delivery.DURABLE)
        public void work() {}

        @HaTask(name = "then", delivery = Delivery.DURABLE)
        public void then() {}
    }

    @Test
    void batchesAndOperatorsBesideManySubmissionsFailNoRequest(HaTestCluster cluster, DatabaseServer database) {
        HaTestNode node = cluster.add(
                "n1", PostgreSqlLimitedTasksTest.properties(database).toArray(String[]::new));
        HaTasks tasks = node.bean(HaTasks.class);
        Runnable submit = () -> tasks.prepare("work").submit();
        List<CompletableFuture<Void>> clients = new ArrayList<>();

        for (int i = 0; i < 32; i++) {
            clients.add(repeat(100, submit));
        }
        for (int i = 0; i < 2; i++) {
            clients.add(repeat(20, () -> tasks.batch("then", submit)));
            clients.add(repeat(20, () -> TaskOperator.at(node).read("durable")));
            clients.add(repeat(20, () -> TaskOperator.at(node).resume("work")));
        }

        await().atMost(Duration.ofMinutes(1)).until(() -> clients.stream().allMatch(CompletableFuture::isDone));
        assertThat(clients).allSatisfy(client -> assertThat(client).isCompleted());
    }

    private static CompletableFuture<Void> repeat(int times, Runnable request) {
        return CompletableFuture.runAsync(
                () -> IntStream.range(0, times).forEach(i -> request.run()), new VirtualThreadTaskExecutor());
    }
}
