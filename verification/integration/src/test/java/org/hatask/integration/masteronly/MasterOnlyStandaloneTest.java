package org.hatask.integration.masteronly;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.hatask.HaTask;
import org.hatask.JdbcFence;
import org.hatask.MasterOnly;
import org.hatask.Role;
import org.hatask.StaleEpochException;
import org.hatask.TaskContext;
import org.hatask.autoconfigure.HaFenceAutoConfiguration;
import org.hatask.integration.EngineAlone;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.masteronly.ComponentStatus.ComponentState;
import org.hatask.internal.masteronly.InvalidMasterOnlyException;
import org.hatask.internal.masteronly.MasterComponents;
import org.hatask.support.EachGeneration;
import org.hatask.support.Proof;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests the threads and the declarations of {@link MasterOnly} beans, on a node with {@code ha.standalone=true}. */
@EachGeneration
@Timeout(120)
class MasterOnlyStandaloneTest {

    private static final String SHORT_TIMEOUT = "spring.lifecycle.timeout-per-shutdown-phase=1s";

    private final ApplicationContextRunner node = new ApplicationContextRunner()
            .withUserConfiguration(Application.class)
            .withPropertyValues("ha.standalone=true", "ha.cluster=test", "ha.groups.accounts.partitions=4");

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @ImportAutoConfiguration(HaFenceAutoConfiguration.class)
    @EnableScheduling
    @EnableAsync(proxyTargetClass = true)
    @EnableTransactionManagement
    static class Application {

        @Bean
        DataSource dataSource() {
            return new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
        }

        @Bean
        TransactionTemplate transaction(DataSource dataSource) {
            return new TransactionTemplate(new DataSourceTransactionManager(dataSource));
        }
    }

    /** Passes the fence, and records the context of the thread. */
    record Writer(JdbcFence fence, TransactionTemplate transaction, List<String> writes) {

        String write(String where) {
            String partition = TaskContext.current().partition();
            transaction.execute(status -> fence.pass());
            writes.add(where + " " + partition);
            return partition;
        }
    }

    @MasterOnly(group = "feeds")
    static class Feed implements SmartLifecycle, ApplicationListener<PayloadApplicationEvent<Long>> {

        static final List<String> WRITES = new CopyOnWriteArrayList<>();
        static final ExecutorService SHARED_POOL = Executors.newSingleThreadExecutor();
        static final List<Executor> POOLS = new CopyOnWriteArrayList<>();

        private final Writer writer;
        private volatile boolean running;

        Feed(JdbcFence fence, TransactionTemplate transaction) {
            this.writer = new Writer(fence, transaction, WRITES);
        }

        @Override
        public void start() {
            writer.write("start");
            TaskContext context = TaskContext.current();
            SHARED_POOL.submit(context.wrap(this::writeWithoutResult));
            SHARED_POOL.submit(context.wrap(this::writeWithResult));
            new Thread(this::writeWithoutContext).start();
            Executor pool = context.wrap(SHARED_POOL);
            POOLS.add(pool);
            pool.execute(() -> writer.write("pool"));
            running = true;
        }

        private void writeWithoutResult() {
            writer.write("runnable");
        }

        private String writeWithResult() {
            return writer.write("callable");
        }

        private void writeWithoutContext() {
            assertThatThrownBy(() -> writer.write("inherited")).hasMessageContaining("TaskContext.current().wrap(");
            WRITES.add("refused without wrap");
        }

        public CompletableFuture<String> writeOn(Executor pool) {
            return CompletableFuture.supplyAsync(() -> writer.write("later"), pool);
        }

        @Scheduled(initialDelay = 1)
        public void once() {
            writer.write("schedule");
        }

        @Async
        @EventListener
        public void on(String event) {
            writer.write("async listener");
        }

        @TransactionalEventListener
        public void afterCommit(Integer event) {
            WRITES.add("commit listener " + TaskContext.current().partition());
        }

        @Override
        public void onApplicationEvent(PayloadApplicationEvent<Long> event) {
            writer.write("listener");
        }

        @Override
        public void stop() {
            running = false;
        }

        @Override
        public boolean isRunning() {
            return running;
        }
    }

    @MasterOnly
    static class Reader {

        static final CompletableFuture<String> READING = new CompletableFuture<>();
        static final CompletableFuture<String> CLOSED = new CompletableFuture<>();

        @Scheduled(initialDelay = 1)
        public void read() {
            TaskContext.current().closeOnStop(() -> CLOSED.complete("closed"));
            READING.complete("reading");
            CLOSED.join(); // Ignores the interrupt, like a read from a socket.
        }
    }

    @Test
    void theStopOfABeanClosesItsRegisteredResources() {
        node.withBean(Reader.class).withPropertyValues(SHORT_TIMEOUT).run(context -> {
            Reader.READING.get();
            assertThat(Reader.CLOSED).isNotDone();
        });

        assertThat(Reader.CLOSED).succeedsWithin(Duration.ofMinutes(1));
    }

    @Test
    void theBeanRunsAfterTheStartupAndPassesTheFenceInWrappedWork() {
        node.withBean(Feed.class).run(context -> {
            Feed feed = context.getBean(Feed.class);
            assertThat(feed.isRunning()).isTrue();
            context.publishEvent("event");
            context.publishEvent(1L);
            context.getBean(TransactionTemplate.class).executeWithoutResult(status -> context.publishEvent(1));
            await().untilAsserted(() -> assertThat(Feed.WRITES)
                    .containsExactlyInAnyOrder(
                            "start feeds/0",
                            "runnable feeds/0",
                            "callable feeds/0",
                            "refused without wrap",
                            "pool feeds/0",
                            "schedule feeds/0",
                            "async listener feeds/0",
                            "commit listener feeds/0",
                            "listener feeds/0"));

            // A pool may be shared with other code, which must not get the bean's epoch.
            Executor firstPool = Feed.POOLS.get(0);
            assertThat(Feed.SHARED_POOL.submit(TaskContext::find).get()).isEmpty();

            feed.stop();
            await().until(() -> Feed.POOLS.size() == 2 && feed.isRunning());
            assertThat(feed.writeOn(Feed.POOLS.get(1)).join()).isEqualTo("feeds/0");
            assertThatThrownBy(feed.writeOn(firstPool)::join).hasCauseInstanceOf(StaleEpochException.class);

            // This node stays master if the tasks do not finish for load balancing. The next attempt must wait.
            MasterComponents components = context.getBean(MasterComponents.class);
            Partition feeds = new Partition("feeds", 0);
            assertThat(components
                            .rebalance(feeds, () -> CompletableFuture.completedFuture(false))
                            .join())
                    .isFalse();
            await().until(() -> Feed.POOLS.size() == 3 && feed.isRunning());
            assertThat(components.isBusy(feeds)).isTrue();
            Feed.SHARED_POOL.shutdown();
        });
    }

    @MasterOnly
    static class Archive {
        @Scheduled(cron = "-")
        void poll() {}
    }

    @Test
    void aLazyBeanWhoseCreationFailsIsCreatedAgain() {
        AtomicBoolean mounted = new AtomicBoolean();
        Supplier<Archive> archive = () -> {
            if (!mounted.get()) {
                throw new IllegalStateException("no disk");
            }
            return new Archive();
        };
        node.withBean(Archive.class, archive, definition -> definition.setLazyInit(true))
                .run(context -> {
                    MasterComponents components = context.getBean(MasterComponents.class);
                    await().until(() -> components.statuses().get(0).problem() != null);

                    mounted.set(true);

                    await().until(() -> state(components), ComponentState.RUNNING::equals);
                });
    }

    /** Starts only when the test allows that, and ignores interrupts meanwhile. */
    @MasterOnly
    static class HangingStart extends MasterOnlyTest.Feed {

        final CompletableFuture<Void> entered = new CompletableFuture<>();
        final CompletableFuture<Void> release = new CompletableFuture<>();

        HangingStart() {
            super("hanging");
        }

        @Override
        public void start() {
            entered.complete(null);
            release.join();
        }
    }

    @Proof
    @Test
    void aStartThatIgnoresTheLossOfTheMastershipIsStuck() {
        node.withPropertyValues(SHORT_TIMEOUT).withBean(HangingStart.class).run(context -> {
            MasterComponents components = context.getBean(MasterComponents.class);
            HangingStart bean = context.getBean(HangingStart.class);
            bean.entered.join();

            components.onLost(Partition.CLUSTER);

            try {
                await().until(() -> state(components), ComponentState.STUCK::equals);
            } finally {
                bean.release.complete(null);
            }
            await().until(() -> state(components), ComponentState.STANDBY::equals);
        });
    }

    @Proof
    @Test
    void aStartThatIgnoresTheStartTimeoutIsStuck() {
        node.withPropertyValues(SHORT_TIMEOUT, "ha.master-only.start-timeout=1s")
                .withBean(HangingStart.class)
                .run(context -> {
                    MasterComponents components = context.getBean(MasterComponents.class);
                    try {
                        await().until(() -> state(components), ComponentState.STUCK::equals);
                    } finally {
                        context.getBean(HangingStart.class).release.complete(null);
                    }
                    await().until(() -> state(components), ComponentState.RUNNING::equals);
                });
    }

    /** Misbehaves in the way that the test sets. */
    @MasterOnly
    static class Faulty extends MasterOnlyTest.Feed {

        volatile String fault = "";
        final CompletableFuture<Void> release = new CompletableFuture<>();

        Faulty() {
            super("faulty");
        }

        @Override
        public void stop() {
            if (fault.isEmpty()) {
                running = false;
            } else if (!fault.equals("stop returns")) {
                throw new NoClassDefFoundError(fault);
            }
        }

        @Override
        public boolean isRunning() {
            if (fault.equals("isRunning throws")) {
                throw new NoClassDefFoundError(fault);
            } else if (fault.equals("isRunning hangs")) {
                release.join();
            }
            return running;
        }
    }

    @Proof
    @ParameterizedTest
    @CsvSource({"stop returns", "stop throws", "isRunning throws", "isRunning hangs"})
    void aBeanThatMayStillRunIsStuckAndStartsInTheNextEpochOnlyAfterItsStop(String fault) {
        node.withPropertyValues(SHORT_TIMEOUT).withBean(Faulty.class).run(context -> {
            MasterComponents components = context.getBean(MasterComponents.class);
            Faulty bean = context.getBean(Faulty.class);
            await().until(() -> state(components), ComponentState.RUNNING::equals);
            bean.fault = fault;

            components.onLost(Partition.CLUSTER);
            components.onGained(Partition.CLUSTER, 7);

            try {
                await().until(() -> state(components), ComponentState.STUCK::equals);
            } finally {
                bean.running = !fault.equals("stop returns");
                bean.fault = "";
                bean.release.complete(null);
            }
            await().until(() -> bean.running && bean.context.epoch().orElseThrow() == 7);
        });
    }

    /** Has a task, and therefore stops only after the drain. */
    @MasterOnly
    static class SlowListener {

        @Async
        @EventListener
        public void on(Runnable work) {
            work.run();
        }

        @HaTask(role = Role.MASTER)
        public void task() {}
    }

    @Proof
    @Test
    void aBeanWhoseInterruptedListenerHasReturnedIsNotStuckDuringALongDrain() {
        node.withPropertyValues(SHORT_TIMEOUT).withBean(SlowListener.class).run(context -> {
            MasterComponents components = context.getBean(MasterComponents.class);
            CompletableFuture<Void> entered = new CompletableFuture<>();
            CompletableFuture<Void> draining = new CompletableFuture<>();
            CompletableFuture<Boolean> drained = new CompletableFuture<>();
            await().until(() -> state(components), ComponentState.RUNNING::equals);
            context.publishEvent((Runnable) () -> {
                entered.complete(null);
                draining.join();
            });
            entered.join();

            components.handOver(Partition.CLUSTER, () -> {
                draining.complete(null);
                return drained;
            });

            draining.join();
            try {
                await().during(Duration.ofSeconds(4)).until(() -> state(components), ComponentState.STOPPING::equals);
            } finally {
                drained.complete(true);
            }
        });
    }

    private static ComponentState state(MasterComponents components) {
        return components.statuses().get(0).state();
    }

    @MasterOnly(group = "a/b")
    static class BadName {}

    @MasterOnly(group = "accounts")
    static class Partitioned {}

    @MasterOnly(requires = "gpu")
    static class LabelWithoutGroup {}

    @MasterOnly
    static class Runner implements CommandLineRunner {
        @Override
        public void run(String... arguments) {}
    }

    @MasterOnly
    static class StartsWhenReady {
        @EventListener(ApplicationReadyEvent.class)
        void start() {}
    }

    @MasterOnly
    static class TaskOnAnyNode extends MasterOnlyTest.Feed {

        TaskOnAnyNode() {
            super("feed");
        }

        @HaTask
        public void poll() {}
    }

    @ParameterizedTest
    @CsvSource({
        "BadName, invalid group name",
        "Partitioned, several partitions",
        "LabelWithoutGroup, labels without a group",
        "Runner, is a runner",
        "StartsWhenReady, listens to ApplicationReadyEvent",
        "TaskOnAnyNode, where the bean is stopped"
    })
    void aDeclarationThatCannotWorkFailsTheStartup(String type, String reason) throws ClassNotFoundException {
        node.withBean(Class.forName(getClass().getName() + "$" + type))
                .run(context -> assertThat(context)
                        .getFailure()
                        .isInstanceOf(InvalidMasterOnlyException.class)
                        .hasMessageContaining(reason));
    }
}
