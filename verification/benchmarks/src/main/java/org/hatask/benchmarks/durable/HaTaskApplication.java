package org.hatask.benchmarks.durable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaCluster;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.internal.actuator.endpoint.HaEndpoint;
import org.hatask.internal.cluster.CommandHandler.Command;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.node.ClusterParts;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Transactional;

/** Runs a Spring Boot web application with the starter. Coordination and tasks are in the database, and links are enabled. */
final class HaTaskApplication implements DurableContender {

    static final String SCHEDULED_TASK = "orders.tick";

    private static final String TASK = "orders.work";

    private static final int BATCH_SIZE = 50;

    /** The keys of ordered tasks keep changing, so that the store has to delete the state of old keys. */
    private static final int MIXED_TASKS_PER_KEY = 100;

    @Component("orders")
    static class OrderService {

        private final JdbcTemplate jdbc;

        OrderService(DataSource dataSource) {
            jdbc = new JdbcTemplate(dataSource);
        }

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 3))
        public void work(String argument) {
            DurableProcess.work(argument);
        }

        /** Inserts a row exactly once, because the success of the task commits with the row. */
        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 3))
        @Transactional
        public void write(String argument) {
            DurableProcess.workAndWrite(jdbc, argument);
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void tick() {}
    }

    private final boolean hasMixedTasks;
    private final boolean hasLimits;
    private final Declarations declarations;

    /** Declares limits and a schedule only if one of the loads needs them. */
    HaTaskApplication(List<Load> loads, Declarations declarations) {
        this.declarations = declarations;
        hasMixedTasks = loads.contains(Load.MIXED);
        hasLimits = hasMixedTasks || loads.contains(Load.LIMITED);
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

    @Override
    public Submitter startSubmittingWorker(String name, DataSource dataSource, int threads) {
        return new RunningNode(name, dataSource, threads, true);
    }

    /** The submitter and the workers run the same application. */
    final class RunningNode extends Submitter {

        private final HaTaskNode node;
        private final OrderService service;
        private final List<Consumer<String>> limited;
        private final HaTasks tasks;

        private RunningNode(String name, DataSource dataSource, int threads, boolean acceptsTasks) {
            super(dataSource);
            List<Class<?>> beans = new ArrayList<>(List.of(OrderService.class));
            List<String> settings = new ArrayList<>(List.of(
                    "ha.node.id=" + name,
                    "ha.node.accepts-tasks=" + acceptsTasks,
                    "management.endpoints.web.exposure.include=ha"));
            if (hasLimits) {
                beans.add(LimitedTasks.class);
            }
            if (hasMixedTasks) {
                beans.add(MixedTasks.class);
                settings.add("ha.durable.retention=1m");
                // Each of the intended retries would log a warning.
                settings.add("logging.level.org.hatask.internal.durable.worker.FailureLog=error");
            }
            settings.addAll(declarations.settings());
            node = new HaTaskNode(dataSource, threads, beans, settings, declarations.beans());
            limited = hasLimits ? LimitedTasks.callsOf(node.bean(LimitedTasks.class)) : List.of();
            service = node.bean(OrderService.class);
            tasks = node.bean(HaTasks.class);
            transaction.setTransactionManager(node.bean(PlatformTransactionManager.class));
        }

        /** Uses the names of a large application in turn. */
        @Override
        void submit(String argument) {
            if (declarations.names() == 0) {
                service.work(argument);
            } else {
                String bean = Declarations.beanName(TaskLog.taskOf(argument) % declarations.names());
                node.bean(bean, Declarations.NamedTask.class).work(argument);
            }
        }

        @Override
        void submit(Load load, String argument) {
            switch (load) {
                case WRITING -> service.write(argument);
                case LIMITED ->
                    limited.get((int) (TaskLog.taskOf(argument) % limited.size()))
                            .accept(argument);
                case MIXED -> submitMixed(argument);
                default -> super.submit(load, argument);
            }
        }

        /** Submits a random kind of task. Each special kind has about 5 % of the tasks, and the rest are plain. */
        private void submitMixed(String argument) {
            MixedTasks mixed = node.bean(MixedTasks.class);
            long task = TaskLog.taskOf(argument);
            switch (ThreadLocalRandom.current().nextInt(20)) {
                case 0 -> submit(Load.IN_TRANSACTION, argument);
                case 1 -> submit(Load.WRITING, argument);
                case 2 -> submit(Load.LIMITED, argument);
                case 3 -> mixed.retried(argument);
                case 4 -> mixed.ordered("account-" + task / MIXED_TASKS_PER_KEY, argument);
                case 5 -> mixed.withCheckpoint(argument);
                case 6 ->
                    tasks.prepare(TASK, argument)
                            .startAfter(Duration.ofSeconds(1))
                            .submit();
                case 7 ->
                    tasks.prepare(TASK, argument)
                            .idempotencyKey("order-" + task)
                            .submit();
                case 8 -> {
                    submit(argument);
                    if (task % BATCH_SIZE == 0) {
                        tasks.batch("mixed.afterBatch", this::submitChildren);
                    }
                }
                default -> submit(argument);
            }
        }

        private void submitChildren() {
            for (int child = 0; child < BATCH_SIZE; child++) {
                submit(DurableProcess.recordSubmission());
            }
        }

        @Override
        CompletableFuture<?> submitForResult(String argument) {
            return tasks.result(tasks.prepare(TASK, argument).submit().id(), Void.class);
        }

        /** Stores a task that has finished and a task that is due in a month, and returns their ids in this order. */
        List<String> submitTemplates(String argument) {
            String finished = tasks.prepare(TASK, argument).submit().id();
            tasks.result(finished, Void.class).join();
            String waiting = tasks.prepare(TASK, argument)
                    .startAfter(Duration.ofDays(30))
                    .submit()
                    .id();
            return List.of(finished, waiting);
        }

        /** Makes the node with this id master, as an operator would. */
        void promote(String id) {
            OperatorAction action = node.bean(ClusterParts.class)
                    .commands()
                    .submit(new Command(OperatorAction.CommandKind.PROMOTE, id, null, "benchmark", "benchmark"))
                    .join();
            if (action.result() != OperatorAction.CommandResult.DONE) {
                throw new IllegalStateException("The promotion has failed: " + action);
            }
        }

        void startSchedule() {
            node.bean(HaSchedules.class).put(SCHEDULED_TASK, "often", Timing.fixedRate(Duration.ofSeconds(1)));
        }

        @Override
        boolean hasUnfinished() {
            return !tasks.list(null, Set.of(TaskState.RUNNING), 1).isEmpty();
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
