package org.hatask.integration.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.FenceBlockedException;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.JdbcFence;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.autoconfigure.HaFenceAutoConfiguration;
import org.hatask.autoconfigure.HaTaskStoreAutoConfiguration;
import org.hatask.integration.Boot;
import org.hatask.integration.EngineAlone;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.support.jdbc.Scripts;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.stereotype.Component;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests two nodes with default settings and HikariCP's default pool while a transaction keeps a fence locked. */
@HaClusterTest(
        classes = FrozenWriterTest.Application.class,
        nodes = 2,
        properties = {"ha.groups.accounts.partitions=8", "ha.task-store.type=jdbc", "ha.jdbc.initialize-schema=always"})
@NeedsDatabase(DatabaseKind.POSTGRESQL)
@Timeout(120)
@Extended
class FrozenWriterTest {

    private static final Duration SOON = Duration.ofSeconds(25);

    private static DatabaseServer server;
    private static final CompletableFuture<Void> frozen = new CompletableFuture<>();
    private static final CompletableFuture<Void> thaw = new CompletableFuture<>();

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @Boot.ImportDataSource
    @ImportAutoConfiguration({HaFenceAutoConfiguration.class, HaTaskStoreAutoConfiguration.class})
    @Import(Ledger.class)
    static class Application {

        @Bean
        HikariDataSource dataSource() {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(server.url());
            pool.setUsername(server.user());
            return pool;
        }
    }

    @Component("ledger")
    static class Ledger {

        private final JdbcFence fence;
        private final JdbcTemplate jdbc;
        private final TransactionTemplate transaction;

        Ledger(JdbcFence fence, DataSource dataSource) {
            this.fence = fence;
            this.jdbc = new JdbcTemplate(dataSource);
            this.transaction = new TransactionTemplate(new DataSourceTransactionManager(dataSource));
        }

        @HaTask(role = Role.MASTER, group = "accounts")
        public CompletableFuture<String> book(@TaskKey String account) {
            transaction.execute(status -> fence.pass());
            return CompletableFuture.completedFuture(TaskContext.current().partition());
        }

        @HaTask(role = Role.MASTER, group = "accounts")
        public void freeze(@TaskKey String account) {
            transaction.executeWithoutResult(status -> {
                fence.pass();
                frozen.complete(null);
                thaw.join();
            });
        }

        @HaTask(role = Role.MASTER)
        public long close() {
            return transaction.execute(status -> fence.pass());
        }

        @HaTask(role = Role.MASTER, delivery = Delivery.DURABLE)
        public CompletableFuture<Long> closeLater() {
            return CompletableFuture.completedFuture(transaction.execute(status -> fence.pass()));
        }

        public int plainRequest() {
            return jdbc.queryForObject("SELECT 1", Integer.class);
        }
    }

    @BeforeAll
    static void createTable(DatabaseServer database) {
        server = database;
        Scripts.run("postgresql", server.dataSource(""));
    }

    @Test
    void theSurvivorAnswersAllCallsWhileTheOtherNodeIsFrozenBehindAFence(HaTestCluster cluster) {
        HaTestNode survivor = cluster.node("n1");
        HaCluster other = cluster.node("n2").bean(HaCluster.class);
        List<String> accounts = IntStream.range(0, 40).mapToObj(i -> "a" + i).toList();
        await().atMost(SOON)
                .until(() -> accounts.stream()
                                        .filter(key -> other.isMaster("accounts", key))
                                        .count()
                                > 10
                        && accounts.stream()
                                .anyMatch(key -> survivor.bean(HaCluster.class).isMaster("accounts", key)));
        String account = accounts.stream()
                .filter(key -> other.isMaster("accounts", key))
                .findFirst()
                .orElseThrow();
        survivor.run(Ledger.class, ledger -> ledger.freeze(account));
        assertThat(frozen).succeedsWithin(SOON);
        cluster.pause("n2");

        List<CompletableFuture<String>> callers = IntStream.range(0, 12)
                .mapToObj(i -> survivor.call(
                        Ledger.class, ledger -> ledger.book(account).join()))
                .toList();

        try {
            assertThat(survivor.call(Ledger.class, Ledger::plainRequest)).succeedsWithin(SOON);
            assertThat(accounts)
                    .allSatisfy(key ->
                            assertThat(survivor.bean(Ledger.class).book(key)).succeedsWithin(SOON));
            assertThat(callers).allSatisfy(caller -> assertThat(caller).succeedsWithin(SOON));
            assertThat(survivor.isMaster()).isTrue();
        } finally {
            thaw.complete(null);
        }
    }

    @Test
    void atABlockedFenceCallsFailAndDurableTasksWait(HaTestCluster cluster) throws Exception {
        HaTestNode caller = cluster.node("n1");
        Ledger ledger = caller.bean(Ledger.class);
        ledger.close();
        List<CompletableFuture<Long>> tasks;
        try (Connection operator = server.dataSource("").getConnection();
                Statement statement = operator.createStatement()) {
            operator.setAutoCommit(false);
            statement.execute("SELECT * FROM ha_fence FOR UPDATE");
            CompletableFuture<Long> early = ledger.closeLater();
            List<CompletableFuture<Long>> calls = IntStream.range(0, 12)
                    .mapToObj(i -> caller.call(Ledger.class, Ledger::close))
                    .toList();

            await().atMost(SOON)
                    .until(() ->
                            calls.stream().filter(CompletableFuture::isDone).count() >= 11);
            assertThat(calls)
                    .filteredOn(CompletableFuture::isDone)
                    .allSatisfy(call -> assertThat(call)
                            .failsWithin(SOON)
                            .withThrowableOfType(ExecutionException.class)
                            .withCauseInstanceOf(FenceBlockedException.class));
            tasks = List.of(early, ledger.closeLater(), ledger.closeLater());
            await().atMost(SOON).until(() -> cluster.runsOf("ledger.closeLater").size() == 3);
            assertThat(cluster.master().call(Ledger.class, Ledger::plainRequest))
                    .succeedsWithin(SOON);
            operator.rollback();
        }

        assertThat(tasks).allSatisfy(task -> assertThat(task).succeedsWithin(SOON));
        assertThat(cluster.runsOf("ledger.closeLater")).hasSize(3);
    }
}
