package org.hatask.integration.durable.bulk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.Delivery.DURABLE;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.TaskState;
import org.hatask.integration.WithoutLogin;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.support.process.JavaProcess;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** Restarts a process for as long as one item of a run halts its JVM. A halt leaves the other tasks no time to finish. */
@Proof
@NeedsDatabase(DatabaseKind.POSTGRESQL)
class HaltingItemTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final int BAD_ITEM = 50;
    private static final int HALTED = 42;

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(Indexer.class)
    public static class Application {

        public static void main(String[] arguments) {
            HaTasks tasks = SpringApplication.run(Application.class, arguments).getBean(HaTasks.class);
            if (tasks.list("index", Set.of(TaskState.values()), 1).isEmpty()) {
                tasks.submitAll(IntStream.range(0, 100)
                        .mapToObj(item -> tasks.prepare("index", List.of(item)))
                        .toList());
            }
            // Skips the minute that a task waits after a repeated crash.
            await().forever().until(() -> {
                tasks.list("index", Set.of(TaskState.PENDING), 100).forEach(task -> tasks.runNow(task.id()));
                return false;
            });
        }
    }

    static class Indexer {
        private final JdbcTemplate jdbc;

        Indexer(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @HaTask(name = "index", delivery = DURABLE, bulk = 100, timeout = "1m", retry = @Retry(maxAttempts = 1))
        @Transactional
        public void index(List<Integer> items) {
            for (int item : items) {
                jdbc.update("INSERT INTO halting_effect VALUES (?)", item);
                if (item == BAD_ITEM) {
                    System.out.println(items.size() > 1 ? "Halting in a joined run" : "Halting alone");
                    Runtime.getRuntime().halt(HALTED);
                }
            }
        }
    }

    @TempDir
    Path directory;

    private final DatabaseServer database;
    private final JdbcTemplate jdbc;

    HaltingItemTest(DatabaseServer database) {
        this.database = database;
        jdbc = new JdbcTemplate(database.dataSource(""));
    }

    @Test
    void onlyTheItemThatHaltsTheJvmIsParkedAndEachOtherEffectExistsOnce() {
        jdbc.execute("CREATE TABLE halting_effect (item INTEGER)");
        List<String> logs = new ArrayList<>();
        while (logs.isEmpty() || !hasEnded()) {
            assertThat(logs).as("the halted processes").hasSizeLessThanOrEqualTo(4);
            try (JavaProcess node = start(logs.size())) {
                await().atMost(TIMEOUT).until(() -> !node.isAlive() || (!logs.isEmpty() && hasEnded()));
                assertThat(node.isAlive() || node.exitStatus() == HALTED)
                        .as(node::logTail)
                        .isTrue();
                logs.add(node.log());
            }
            // Saves the wait for the end of the lease.
            jdbc.update("DELETE FROM ha_worker WHERE cluster = 'halting'");
        }

        assertThat(logs.getFirst()).contains("Halting in a joined run");
        assertThat(logs).filteredOn(log -> log.contains("Halting alone")).hasSize(3);
        assertThat(states()).filteredOn(state -> !state.equals("SUCCEEDED")).containsExactly("PARKED");
        assertThat(jdbc.queryForList("SELECT item FROM halting_effect ORDER BY item", Integer.class))
                .isEqualTo(IntStream.range(0, 100)
                        .filter(item -> item != BAD_ITEM)
                        .boxed()
                        .toList());
    }

    private boolean hasEnded() {
        return states().stream().noneMatch(Set.of("PENDING", "RUNNING")::contains);
    }

    private List<String> states() {
        return jdbc.queryForList("SELECT state FROM ha_task WHERE cluster = 'halting'", String.class);
    }

    private JavaProcess start(int number) {
        return JavaProcess.mainClass(Application.class.getName())
                .lightweight()
                .options("-Duser.home=" + directory)
                .arguments(
                        "--spring.main.web-application-type=none",
                        "--spring.autoconfigure.exclude=",
                        "--spring.datasource.url=" + database.url(),
                        "--spring.datasource.username=" + database.user(),
                        "--ha.cluster=halting",
                        "--ha.coordination.type=jdbc",
                        "--ha.link.enabled=false",
                        "--ha.node.id=n" + number,
                        "--ha.jdbc.initialize-schema=always",
                        "--ha.task-store.type=jdbc")
                .logFile(directory.resolve(number + ".log"))
                .start();
    }
}
