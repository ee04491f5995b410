package org.hatask.integration.durable.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.TaskSubmission;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.internal.durable.submit.CheckedCall;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.support.TransactionTemplate;

@HaClusterTest(nodes = 0, classes = SubmissionMemoryTest.Application.class)
@Timeout(120)
@TasksInH2
class SubmissionMemoryTest {

    static class Archive {

        @HaTask(name = "measure", delivery = Delivery.DURABLE)
        public CompletableFuture<Integer> measure(String document) {
            return CompletableFuture.completedFuture(document.length());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @Import(Archive.class)
    static class Application {}

    private record Submitted(String id, WeakReference<String> arguments) {}

    @Test
    void aJoinedTransactionKeepsNoArguments(HaTestCluster cluster) {
        // Without encryption, H2 would keep the very text of the arguments.
        cluster.add("n1", "ha.task-store.encrypt=true", "ha.security.key=q0Zr8n1xT5cV7yBd3LwKf9HsUe2JmAo6PgRi4XtNvEY=");
        HaTasks tasks = cluster.node("n1").bean(HaTasks.class);
        TransactionTemplate transaction = new TransactionTemplate(
                new DataSourceTransactionManager(cluster.node("n1").bean(DataSource.class)));

        String id = transaction.execute(status -> {
            Submitted submitted = submit(tasks.prepare("measure", "document"));
            await().atMost(Duration.ofSeconds(30)).until(() -> {
                System.gc();
                return submitted.arguments().get() == null;
            });
            return submitted.id();
        });

        assertThat(tasks.result(id, Integer.class).join()).isEqualTo(8);
    }

    private static Submitted submit(TaskSubmission submission) {
        CheckedCall call = (CheckedCall) ReflectionTestUtils.getField(submission, "call");
        return new Submitted(submission.submit().id(), new WeakReference<>(call.arguments()));
    }
}
