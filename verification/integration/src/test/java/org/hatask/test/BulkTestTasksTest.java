package org.hatask.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.hatask.Delivery.DURABLE;
import static org.hatask.TaskState.FAILED;
import static org.hatask.TaskState.PENDING;
import static org.hatask.TaskState.SUCCEEDED;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** Checks that {@link TestTasks} joins tasks as a node does. Otherwise a method that reads only the first item would pass its tests. */
class BulkTestTasksTest {

    private static final List<List<String>> RUNS = new CopyOnWriteArrayList<>();

    static class Indexer {
        @Autowired
        private JdbcTemplate jdbc;

        @HaTask(name = "index", delivery = DURABLE, bulk = 3, retry = @Retry(maxAttempts = 1))
        @Transactional
        public void index(List<String> words) {
            RUNS.add(List.copyOf(words));
            for (String word : words) {
                if (word.equals("bad")) {
                    throw new IllegalArgumentException("Bad word");
                }
                jdbc.update("INSERT INTO word VALUES (?)", word);
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableTransactionManagement
    @Import(Indexer.class)
    static class Application {
        @Bean
        JdbcTransactionManager transactionManager(DataSource dataSource) {
            return new JdbcTransactionManager(dataSource);
        }

        @Bean
        JdbcTemplate jdbc(DataSource dataSource) {
            JdbcTemplate jdbc = new JdbcTemplate(dataSource);
            jdbc.execute("CREATE TABLE word (word VARCHAR(10))");
            return jdbc;
        }
    }

    @SpringBootTest(classes = Application.class, webEnvironment = SpringBootTest.WebEnvironment.NONE)
    @TasksInH2
    @AutoConfigureTestTasks
    @DirtiesContext
    @Timeout(120)
    abstract static class Contract {
        @Autowired
        Indexer indexer;

        @Autowired
        TestTasks testTasks;

        @Autowired
        HaTasks tasks;

        @Autowired
        JdbcTemplate jdbc;

        @BeforeEach
        void reset() {
            RUNS.clear();
            jdbc.execute("DELETE FROM word");
        }

        void submit(String... words) {
            Stream.of(words).forEach(word -> indexer.index(List.of(word)));
        }

        List<String> words() {
            return jdbc.queryForList("SELECT word FROM word ORDER BY word", String.class);
        }

        @Test
        void dueTasksAreJoinedInTheOrderOfTheirSubmission() {
            indexer.index(List.of("a", "b"));
            submit("c", "d", "e", "f");

            List<TestTasks.Task> ran = testTasks.runDue();

            assertThat(RUNS).containsExactly(List.of("a", "b", "c", "d"), List.of("e", "f"));
            assertThat(ran).hasSize(5).extracting(TestTasks.Task::state).containsOnly(SUCCEEDED);
            assertThat(ran.getFirst().arguments()).containsExactly(List.of("a", "b"));
            assertThat(words()).containsExactly("a", "b", "c", "d", "e", "f");
        }

        @Test
        void aTaskThatIsNotDueOrHasAnotherPriorityIsNotJoined() {
            submit("a");
            tasks.prepare("index", List.of("later"))
                    .startAfter(Duration.ofMinutes(1))
                    .submit();
            tasks.prepare("index", List.of("urgent")).priority(1).submit();
            submit("b");

            assertThat(testTasks.runDue()).hasSize(3);

            assertThat(RUNS).containsExactly(List.of("urgent"), List.of("a", "b"));
            assertThat(testTasks.submitted())
                    .extracting(TestTasks.Task::state)
                    .containsExactly(SUCCEEDED, PENDING, SUCCEEDED, SUCCEEDED);
        }

        @Test
        void afterAnExceptionEachMemberRunsAloneAndOnlyTheBadOneFails() {
            submit("a", "bad", "c");

            assertThatThrownBy(testTasks::runDue).hasMessage("Bad word");

            assertThat(RUNS).containsExactly(List.of("a", "bad", "c"), List.of("a"), List.of("bad"), List.of("c"));
            assertThat(testTasks.submitted())
                    .extracting(TestTasks.Task::state)
                    .containsExactly(SUCCEEDED, FAILED, SUCCEEDED);
            assertThat(words()).containsExactly("a", "c");
        }
    }

    @Nested
    class WithoutATransaction extends Contract {}

    @Nested
    @Transactional
    class InATestTransaction extends Contract {}
}
