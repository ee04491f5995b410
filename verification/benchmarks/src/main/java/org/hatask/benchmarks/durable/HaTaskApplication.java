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
import org.hatask.TaskContext;
import org.hatask.TaskState;
import org.hatask.internal.actuator.HaEndpoint;
import org.hatask.internal.durable.model.TaskStore;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs a Spring Boot web application with the starter. Coordination and tasks are in the database, and links are enabled. */
final class HaTaskApplication implements DurableContender {

    private static final String TASK = "orders.work";

    private static final String INSERT_INVOICE = "INSERT INTO invoice (description) VALUES (?)";

    /** The bean with the measured task. */
    interface OrderService {
        void work(String argument);
    }

    @Component("orders")
    static class PlainService implements OrderService {

        @Override
        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 3))
        public void work(String argument) {
            DurableProcess.work(argument);
        }
    }

    /** Inserts a row exactly once, because the success of the task commits with the row. */
    @Component("orders")
    static class TransactionalService implements OrderService {

        private final JdbcTemplate jdbc;

        TransactionalService(DataSource dataSource) {
            jdbc = new JdbcTemplate(dataSource);
        }

        @Override
        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 3))
        @Transactional
        public void work(String argument) {
            DurableProcess.work(argument);
            jdbc.update(INSERT_INVOICE, argument);
        }
    }

    /** Inserts a row exactly once by recording the task's id. The method is not transactional, so its success is stored separately. */
    @Component("orders")
    static class AppliedTableService implements OrderService {

        private final JdbcTemplate jdbc;
        private final TransactionTemplate transaction;

        AppliedTableService(DataSource dataSource, PlatformTransactionManager transactions) {
            jdbc = new JdbcTemplate(dataSource);
            transaction = new TransactionTemplate(transactions);
        }

        @Override
        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 3))
        public void work(String argument) {
            transaction.executeWithoutResult(status -> {
                DurableProcess.work(argument);
                String id = TaskContext.current().taskId();
                if (jdbc.update("INSERT INTO applied (task_id) VALUES (?) ON CONFLICT DO NOTHING", id) == 1) {
                    jdbc.update(INSERT_INVOICE, argument);
                }
            });
        }
    }

    private final Class<? extends OrderService> serviceType;

    private HaTaskApplication(Class<? extends OrderService> serviceType) {
        this.serviceType = serviceType;
    }

    static HaTaskApplication plain() {
        return new HaTaskApplication(PlainService.class);
    }

    static HaTaskApplication transactional() {
        return new HaTaskApplication(TransactionalService.class);
    }

    static HaTaskApplication withAppliedTable() {
        return new HaTaskApplication(AppliedTableService.class);
    }

    @Override
    public void createTables(DataSource dataSource) {
        // The nodes create the tables of HA Task at startup.
        JdbcTemplate jdbc = new JdbcTemplate(dataSource);
        jdbc.execute(
                "CREATE TABLE invoice (id BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY, description TEXT NOT NULL)");
        jdbc.execute("CREATE TABLE applied (task_id TEXT PRIMARY KEY)");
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
    final class RunningNode extends Submitter {

        private final HaTaskNode node;
        private final OrderService service;
        private final HaTasks tasks;

        private RunningNode(String name, DataSource dataSource, int threads, boolean acceptsTasks) {
            super(dataSource);
            node = new HaTaskNode(
                    dataSource,
                    threads,
                    List.of(serviceType),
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
