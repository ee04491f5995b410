package org.hatask.benchmarks.durable;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.TaskState;
import org.hatask.internal.actuator.HaEndpoint;
import org.hatask.internal.durable.model.TaskStore;
import org.springframework.stereotype.Component;
import org.springframework.transaction.PlatformTransactionManager;

/** Runs a Spring Boot web application with the starter. Coordination and tasks are in the database, and links are enabled. */
final class HaTaskApplication implements DurableContender {

    private static final String TASK = "orders.work";

    @Component("orders")
    static class OrderService {

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 3))
        public void work(String argument) {
            DurableProcess.work(argument);
        }
    }

    @Override
    public void createTables(DataSource dataSource) {
        // The nodes create the tables at startup.
    }

    @Override
    public Node startWorker(String name, DataSource dataSource, int threads) {
        return new RunningNode(name, dataSource, threads, true);
    }

    @Override
    public Submitter startSubmitter(DataSource dataSource, int threads) {
        return new RunningNode("submitter", dataSource, threads, false);
    }

    /** The submitter and the workers run the same application. */
    static final class RunningNode extends Submitter {

        private final HaTaskNode node;
        private final OrderService service;
        private final HaTasks tasks;

        private RunningNode(String name, DataSource dataSource, int threads, boolean acceptsTasks) {
            super(dataSource);
            node = new HaTaskNode(
                    dataSource,
                    threads,
                    List.of(OrderService.class),
                    List.of(
                            "ha.node.id=" + name,
                            "ha.node.accepts-tasks=" + acceptsTasks,
                            "management.endpoints.web.exposure.include=ha"));
            service = node.bean(OrderService.class);
            tasks = node.bean(HaTasks.class);
            transaction.setTransactionManager(node.bean(PlatformTransactionManager.class));
        }

        @Override
        void submit(String argument) {
            service.work(argument);
        }

        @Override
        CompletableFuture<?> submitForResult(String argument) {
            return tasks.result(tasks.submit(TASK, argument).id(), Void.class);
        }

        /** Stores a task that has finished and a task that is due in a month, and returns their ids in this order. */
        List<String> submitTemplates(String argument) {
            String finished = tasks.submit(TASK, argument).id();
            tasks.result(finished, Void.class).join();
            String waiting = tasks.prepare(TASK, argument)
                    .startAfter(Duration.ofDays(30))
                    .submit()
                    .id();
            return List.of(finished, waiting);
        }

        @Override
        boolean hasUnfinished() {
            return !tasks.list(TASK, Set.of(TaskState.RUNNING), 1).isEmpty();
        }

        /** Runs the maintenance of the task store, which a node does once a minute. */
        @Override
        public void finishDeferredWork() {
            TaskStore store = node.bean(TaskStore.class);
            boolean hasWorkLeft = true;
            while (hasWorkLeft) {
                hasWorkLeft = store.runMaintenance();
            }
        }

        @Override
        public String role() {
            return node.bean(HaCluster.class).isMaster() ? "master" : "worker";
        }

        @Override
        public List<String> concerns() {
            return node.bean(HaEndpoint.class).report().status().concerns().stream()
                    .map(concern -> concern.text())
                    .toList();
        }

        @Override
        public void close() {
            node.close();
        }
    }
}
