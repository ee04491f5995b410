package org.hatask;

import org.hatask.support.Proof;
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
import org.junit.jupiter.api.BeforeEach;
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
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;

@HaClusterTest(nodes = 0, classes = CommitApplication.class)
@NeedsDatabase(DatabaseKind.POSTGRESQL)
class PostgreSqlCommitBoundaryTest extends ServerCommitBoundaryTest {

    PostgreSqlCommitBoundaryTest(HaTestCluster cluster, DatabaseServer database) {
        super(cluster, database.url(), database.user());
    }

    @Test
    void aLostPageIsRepeatedAlthoughTheDatabaseRejectsTheOutcome() {
        outside.execute("ALTER TABLE ha_task ADD CHECK (progress <> 'rejected progress')");

        assertRepeatsLostPage(2, () -> TaskContext.current().progress("rejected progress"));
    }

    @Test
    void anOutcomeThatTheDatabaseRejectsKeepsItsStateAndItsCause() {
        jdbc.execute("ALTER TABLE ha_task_history ADD CONSTRAINT small CHECK (LENGTH(result) < 2000) NOT VALID");
        jdbc.execute("ALTER TABLE ha_task ADD CONSTRAINT small CHECK (LENGTH(failure) < 2000) NOT VALID");
        try {
            returned = new CompletableFuture<>();
            String succeeded = submit("future", () -> afterCommit(() -> returned.complete("x".repeat(2000))));
            String failed = submit("plain", () -> {
                throw new IllegalStateException("No € \0" + "x".repeat(2000));
            });

            assertEnds(succeeded, SUCCEEDED, "");
            assertEnds(failed, FAILED, "");
            assertThat(catchThrowable(tasks.result(succeeded, String.class)::join))
                    .hasMessageContaining("small");
            assertThat(catchThrowable(tasks.result(failed, Void.class)::join)).hasMessageContaining("No €");
        } finally {
            jdbc.execute("ALTER TABLE ha_task_history DROP CONSTRAINT small");
            jdbc.execute("ALTER TABLE ha_task DROP CONSTRAINT small");
        }
    }

    @Test
    @Proof
    void aTaskOutlastsAKeyThatIsLockedBeyondTheStatementTimeout() {
        register(run, () -> write("next"));
        Runnable followUp =
                () -> tasks.prepare("plain", run).idempotencyKey(run).submit();
        CountDownLatch locked = new CountDownLatch(1);
        CountDownLatch attempts = new CountDownLatch(2);
        String id = submit("plain", () -> {
            locked.await();
            attempts.countDown();
            followUp.run();
        });

        inNewTransaction(() -> {
            followUp.run();
            locked.countDown();
            await().atMost(LONG).until(() -> attempts.getCount() == 0);
        });

        assertEnds(id, SUCCEEDED, "next");
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "jpa"})
    void theErrorSaysWhyTheSuccessWasNotStored(String task) {

        String id = submit(task, () -> catchThrowable(() -> write(null)));

        assertEnds(id, FAILED, "");
        assertThat(tasks.find(id).orElseThrow().error()).contains("current transaction is aborted");
    }
}
