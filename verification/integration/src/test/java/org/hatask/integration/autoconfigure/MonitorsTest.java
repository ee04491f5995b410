package org.hatask.integration.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.net.SocketFactory;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Limit;
import org.hatask.TaskContext;
import org.hatask.TaskState;
import org.hatask.integration.TaskOperator;
import org.hatask.integration.durable.flow.PostgreSqlLimitedTasksTest;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Finds on any JDK the monitors that would pin a virtual thread on JDK 21 while that thread waits for the database. */
@HaClusterTest(
        nodes = 0,
        classes = {PostgreSqlLimitedTasksTest.Application.class, MonitorsTest.Jobs.class},
        properties = {
            "spring.datasource.hikari.data-source-properties.socketFactory="
                    + "org.hatask.integration.autoconfigure.MonitorsTest$WatchedSockets",
            "management.endpoints.web.exposure.include=ha"
        })
@NeedsDatabase(DatabaseKind.POSTGRESQL)
@Timeout(120)
@Extended
class MonitorsTest {

    /** The frames that held a monitor during a request to the database, by the name of the thread. */
    private static final Map<String, Set<String>> MONITORS = new ConcurrentHashMap<>();

    static class Jobs {

        @HaTask(name = "child", delivery = Delivery.DURABLE, limit = @Limit(concurrency = 1), timeout = "1m")
        @Transactional
        public void child() {}

        @HaTask(name = "then", delivery = Delivery.DURABLE)
        public void then() {
            TaskContext.current().step("first", () -> {});
            throw new IllegalStateException("Planned failure");
        }
    }

    @Test
    void noClientAndNoTaskHoldsAMonitorWhileItUsesTheDatabase(HaTestCluster cluster, DatabaseServer database) {
        HaTestNode node = cluster.add(
                "n1", PostgreSqlLimitedTasksTest.properties(database).toArray(String[]::new));
        // HikariCP starts the application's pool inside a monitor of its own.
        node.bean(TransactionTemplate.class).executeWithoutResult(status -> {});

        CompletableFuture.runAsync(() -> useTheApiAndTheEndpoint(node), work -> new Thread(work, "client").start())
                .join();

        assertThat(MONITORS.keySet()).contains("client").anyMatch(thread -> thread.startsWith("ha-task-"));
        assertThat(MONITORS.values().stream().flatMap(Set::stream)).isEmpty();
    }

    private static void useTheApiAndTheEndpoint(HaTestNode node) {
        HaTasks tasks = node.bean(HaTasks.class);
        Runnable batch = () -> tasks.batch("then", () -> tasks.prepare("child").submit());
        batch.run();
        node.bean(TransactionTemplate.class).executeWithoutResult(status -> batch.run());
        await().until(() -> tasks.list("then", Set.of(TaskState.FAILED), 2).size() == 2);
        tasks.cancel(tasks.list("then", Set.of(TaskState.FAILED), 1).get(0).id());

        TaskOperator operator = TaskOperator.at(node);
        List.of("status", "durable", "limits", "batches", "schedules").forEach(operator::read);
        operator.pause("child");
        operator.command("durable", "dismiss", "task=then");
        operator.command("limits", "restore", "name=child");
    }

    private static void recordMonitors() {
        String name = Thread.currentThread().getName();
        if (name.equals("client") || name.startsWith("ha-task-")) {
            Set<String> frames = MONITORS.computeIfAbsent(name, any -> ConcurrentHashMap.newKeySet());
            Stream.of(ManagementFactory.getThreadMXBean().dumpAllThreads(true, false))
                    .filter(thread -> thread.getThreadName().equals(name))
                    .flatMap(thread -> Stream.of(thread.getLockedMonitors()))
                    .forEach(monitor -> frames.add(String.valueOf(monitor.getLockedStackFrame())));
        }
    }

    /** The driver creates only unconnected sockets, and flushes each request. */
    public static class WatchedSockets extends SocketFactory {

        @Override
        public Socket createSocket() {
            return new Socket() {
                @Override
                public OutputStream getOutputStream() throws IOException {
                    return new BufferedOutputStream(super.getOutputStream()) {
                        @Override
                        public void flush() throws IOException {
                            recordMonitors();
                            super.flush();
                        }
                    };
                }
            };
        }

        @Override
        public Socket createSocket(String host, int port) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Socket createSocket(String host, int port, InetAddress localHost, int localPort) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Socket createSocket(InetAddress host, int port) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort) {
            throw new UnsupportedOperationException();
        }
    }
}
