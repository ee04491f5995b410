package org.hatask;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.BatchJobs.CLOSED;
import static org.hatask.BatchJobs.STARTED;
import static org.hatask.BatchJobs.submitLargeParts;
import static org.hatask.BatchJobs.submitParts;

import java.util.List;
import javax.sql.DataSource;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** Repeats the tests of batches on PostgreSQL with default settings and the default pool, and adds those that need transactions. */
@HaClusterTest(
        nodes = 0,
        classes = {PostgreSqlLimitedTasksTest.Application.class, BatchJobs.class, BatchJobs.Added.class})
@NeedsDatabase(DatabaseKind.POSTGRESQL)
class PostgreSqlBatchesTest extends BatchesTest {

    private final DatabaseServer database;

    PostgreSqlBatchesTest(HaTestCluster cluster, DatabaseServer database) {
        super(PostgreSqlLimitedTasksTest.withNodes(cluster, database));
        this.database = database;
    }

    @Override
    List<String> storeProperties() {
        return PostgreSqlLimitedTasksTest.properties(database);
    }

    /** Uses JDBC transactions, because the JPA transaction manager of Spring 6 has no savepoints. */
    private TransactionTemplate transaction(int propagation) {
        TransactionTemplate template = new TransactionTemplate(
                new JdbcTransactionManager(cluster.node("n1").bean(DataSource.class)));
        template.setPropagationBehavior(propagation);
        return template;
    }

    @Test
    void submissionsThatAreRolledBackAreNoChildren() {
        List<Integer> results = run((own, context) -> {
            submitParts(own, 1);
            transaction(TransactionDefinition.PROPAGATION_REQUIRED).executeWithoutResult(outer -> {
                submitParts(own, 2);
                transaction(TransactionDefinition.PROPAGATION_NESTED).executeWithoutResult(savepoint -> {
                    submitLargeParts(own, 91, 92, 93);
                    savepoint.setRollbackOnly();
                });
                submitLargeParts(own, 3, 4, 5);
            });
            transaction(TransactionDefinition.PROPAGATION_REQUIRED).executeWithoutResult(status -> {
                submitLargeParts(own, 94, 95, 96);
                status.setRollbackOnly();
            });
        });

        assertThat(results).containsExactly(1, 2, 3, 4, 5);
        assertThat(CLOSED.get(0).batch().total()).isEqualTo(5);
    }

    @Test
    void aReadOnlyTransactionStoresItsChildrenWhileItRuns() {
        TransactionTemplate readOnly = transaction(TransactionDefinition.PROPAGATION_REQUIRED);
        readOnly.setReadOnly(true);

        assertThat(run((own, context) -> readOnly.executeWithoutResult(status -> {
                    submitLargeParts(own, 1, 2, 3);
                    assertThat(cluster.node("n2")
                                    .bean(HaTasks.class)
                                    .findBatch(context.taskId())
                                    .orElseThrow()
                                    .total())
                            .isEqualTo(2);
                })))
                .containsExactly(1, 2, 3);
    }

    @Test
    void aBatchFromOrdinaryCodeFollowsTheCallersTransaction() {
        TransactionTemplate transaction = transaction(TransactionDefinition.PROPAGATION_REQUIRED);
        String rolledBack = transaction.execute(status -> {
            status.setRollbackOnly();
            return tasks.batch("close", () -> submitParts(tasks, 91));
        });
        String committed = transaction.execute(status -> {
            String id = tasks.batch("close", () -> submitParts(tasks, 1));
            awaitState(rolledBack, BatchState.ABANDONED);
            assertThat(tasks.findBatch(id).orElseThrow().state()).isEqualTo(BatchState.STAGING);
            return id;
        });

        awaitState(committed, BatchState.SUCCEEDED);
        assertThat(STARTED).containsExactly(1);
    }

    @Test
    void aRetriedParentKeepsItsCommittedChildrenOnAnyDataSource() {
        TransactionTemplate own = transaction(TransactionDefinition.PROPAGATION_REQUIRED);
        own.setIsolationLevel(TransactionDefinition.ISOLATION_SERIALIZABLE);
        TransactionTemplate foreign = new TransactionTemplate(new JdbcTransactionManager(database.dataSource("")));

        List<Integer> results = run((parent, context) -> {
            if (context.attempt() == 1) {
                own.executeWithoutResult(status -> submitParts(parent, 1));
                submitLargeParts(parent, 91, 92, 93);
                foreign.executeWithoutResult(status -> submitParts(parent, 2));
                throw new IllegalStateException("first attempt");
            }
            foreign.executeWithoutResult(status -> {
                submitLargeParts(parent, 94, 95, 96);
                status.setRollbackOnly();
            });
            own.executeWithoutResult(status -> {
                submitParts(parent, 3);
                context.saveCheckpoint("changes the row of the batch");
                submitParts(parent, 4);
            });
        });

        assertThat(results).containsExactly(1, 2, 3, 4);
        assertThat(CLOSED.get(0).batch().total()).isEqualTo(4);
    }

    @Test
    void theCommittedChildrenOfAFailedParentRunAndCountAfterItsRetry() {
        BatchJobs.script = (own, context) -> {
            transaction(TransactionDefinition.PROPAGATION_REQUIRED)
                    .executeWithoutResult(status -> submitParts(own, context.attempt()));
            submitLargeParts(own, 91, 92, 93);
            throw new IllegalStateException("every attempt");
        };
        String id = tasks.submit("parent").id();
        eventually(() -> awaitState(id, BatchState.ABANDONED).succeeded() == 2);
        assertThat(CLOSED).isEmpty();

        BatchJobs.script = (own, context) -> submitParts(own, 3);
        operator.retry(id);

        assertThat(awaitState(id, BatchState.SUCCEEDED).total()).isEqualTo(3);
        assertThat(STARTED).containsExactlyInAnyOrder(1, 2, 3);
    }

    @Test
    void aCancelledParentCommitsNoMoreChildrenAndItsEarlierOnesAreCancelled() {
        TransactionTemplate transaction = transaction(TransactionDefinition.PROPAGATION_REQUIRED);
        BatchJobs.script = (own, context) -> {
            transaction.executeWithoutResult(status -> submitParts(own, 1));
            transaction.executeWithoutResult(status -> {
                submitParts(own, 2);
                own.cancel(context.taskId());
            });
        };

        assertThat(awaitState(tasks.submit("parent").id(), BatchState.CANCELLED).cancelled())
                .isOne();
        assertThat(STARTED).isEmpty();
    }
}
