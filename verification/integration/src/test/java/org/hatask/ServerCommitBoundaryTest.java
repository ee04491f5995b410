package org.hatask;

import java.util.ArrayList;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.context.ApplicationContext;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.BeforeEach;
import org.hatask.test.HaTestCluster;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.actuator.HaReport;
import org.hatask.internal.actuator.HaEndpoint;
import java.util.stream.Stream;
import java.util.stream.IntStream;
import java.util.stream.Collectors;
import java.util.function.Consumer;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.Phaser;
import java.util.concurrent.FutureTask;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CompletableFuture;
import java.util.UUID;
import java.util.Map;
import java.util.List;
import java.time.Duration;
import java.sql.Connection;
import java.io.IOException;
import jakarta.persistence.EntityManagerFactory;
import com.zaxxer.hikari.HikariDataSource;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.hatask.TaskState.SUCCEEDED;
import static org.hatask.TaskState.FAILED;
import static org.hatask.TaskState.CANCELLED;
import static org.awaitility.Awaitility.await;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.assertThat;
/** Adds the cases that need the session settings of a database server. */
abstract class ServerCommitBoundaryTest extends CommitBoundaryTest {

    ServerCommitBoundaryTest(HaTestCluster cluster, String url, String user) {
        super(cluster, url, user);
    }

    @Test
    void aFreezeBeforeTheCommitDelaysOnlyThatTask() {
        CountDownLatch frozen = new CountDownLatch(1);
        String id = submit("plain", () -> {
            String own = TaskContext.current().taskId();
            write("frozen");
            onFirstCommit(commit -> {
                frozen.countDown();
                await().atMost(LONG).pollInterval(Duration.ofMillis(500)).until(() -> !outside.queryForList(
                                "SELECT 1 FROM ha_task WHERE id = ? FOR UPDATE SKIP LOCKED", own)
                        .isEmpty());
                commit.run();
            });
        });
        await().atMost(LONG).until(() -> frozen.getCount() == 0);

        assertEnds(submit("plain", () -> write("other")), SUCCEEDED, "other");
        assertEnds(id, SUCCEEDED, "frozen other");
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "jpa"})
    void theSettingsOfTheConnectionAreRestored(String task) {
        String query = url.contains("postgresql")
                ? "SELECT current_setting('idle_in_transaction_session_timeout') || current_setting('enable_seqscan')"
                : "SELECT @@wait_timeout";

        String id = submit(task, () -> afterCommit(() -> write(outside, jdbc.queryForObject(query, String.class))));

        assertEnds(id, SUCCEEDED, outside.queryForObject(query, String.class));
    }
}
