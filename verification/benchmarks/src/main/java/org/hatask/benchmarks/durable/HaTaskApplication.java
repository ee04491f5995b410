package org.hatask.benchmarks.durable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaCluster;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.TaskState;
import org.hatask.TaskSubmission;
import org.hatask.Timing;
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
            Tenants.requireOwner(argument);
            DurableProcess.workAndWrite(jdbc, argument);
        }

        /** Inserts the same row for each task of a run. */
        @HaTask(delivery = Delivery.DURABLE, bulk = 100, retry = @Retry(maxAttempts = 3))
        @Transactional
        public void writeAll(List<String> arguments) {
            arguments.forEach(Tenants::requireOwner);
            DurableProcess.workAndWriteAll(jdbc, arguments);
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void tick() {}
    }

    private final boolean hasLimits;
    private final Declarations declarations;

    /** Declares limits only if one of the loads needs them. */
    HaTaskApplication(List<Load> loads, Declarations declarations) {
        this.declarations = declarations;
        hasLimits = loads.contains(Load.LIMITED);
    }

    @Override
    public void createTables(DataSource dataSource) {
        // The nodes create the tables at startup.
    }

    @Override
    public Node startWorker(String name, DataSource dataSource, int threads) {
        return new RunningNode(name, dataSource, threads, true, List.of());
    }

    @Override
    public Submitter startSubmitter(DataSource dataSource, int threads) {
        return new RunningNode("submitter", dataSource, threads, false, List.of());
    }

    @Override
    public Submitter startSubmittingWorker(String name, DataSource dataSource, int threads) {
        return new RunningNode(name, dataSource, threads, true, List.of(ClaimCounter.class));
    }

    /** The submitter and the workers run the same application. */
    final class RunningNode extends Submitter {

        private final HaTaskNode node;
        private final OrderService service;
        private final List<Consumer<String>> limited;
        private final HaTasks tasks;

        private RunningNode(
                String name, DataSource dataSource, int threads, boolean acceptsTasks, List<Class<?>> moreBeans) {
            super(dataSource);
            List<Class<?>> beans = new ArrayList<>(List.of(OrderService.class));
            List<String> settings = new ArrayList<>(List.of(
                    "ha.node.id=" + name,
                    "ha.node.accepts-tasks=" + acceptsTasks,
                    "management.endpoints.web.exposure.include=ha"));
            if (hasLimits) {
                beans.add(LimitedTasks.class);
            }
            if (Tenants.exist()) {
                beans.add(Tenants.class);
            }
            beans.addAll(moreBeans);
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
            if (load == Load.LIMITED) {
                limited.get((int) (TaskLog.taskOf(argument) % limited.size())).accept(argument);
            } else {
                Tenants.runAsOwner(argument, () -> super.submit(load, argument));
            }
        }

        @Override
        void submitWriting(Load load, String argument) {
            if (load == Load.BULK) {
                service.writeAll(List.of(argument));
            } else {
                service.write(argument);
            }
        }

        @Override
        void submitAll(Load load, List<String> arguments) {
            tasks.submitAll(arguments.stream()
                    .map(argument -> Tenants.callAsOwner(argument, () -> prepareWriting(load, argument)))
                    .toList());
        }

        private TaskSubmission prepareWriting(Load load, String argument) {
            return tasks.prepare(writingTask(load), load == Load.BULK ? List.of(argument) : argument);
        }

        private static String writingTask(Load load) {
            return load == Load.BULK ? "orders.writeAll" : "orders.write";
        }

        @Override
        public void setPaused(Load load, boolean isPaused) {
            TaskStore store = node.bean(TaskStore.class);
            if (isPaused) {
                store.pause(writingTask(load));
            } else {
                store.resume(writingTask(load));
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
        public void close() {
            node.close();
        }
    }
}
