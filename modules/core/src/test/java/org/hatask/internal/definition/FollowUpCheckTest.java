package org.hatask.internal.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.hatask.Delivery.DURABLE;

import java.util.HashMap;
import java.util.Map;
import org.hatask.Balance;
import org.hatask.BatchResult;
import org.hatask.FailedTask;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.TaskKey;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests the mistakes in {@code then}, {@code onFailure} and the default handler. */
class FollowUpCheckTest {

    static class Jobs {
        @HaTask(name = "durable", delivery = DURABLE, then = "${close}", onFailure = "alert")
        public void durable(int number) {}

        @HaTask(name = "direct", then = "close")
        public void direct() {}

        @HaTask(name = "scheduled", onFailure = "alert")
        @Scheduled(fixedRate = 10)
        public void scheduled() {}

        @HaTask(name = "everywhere", role = Role.ALL)
        public void everywhere() {}

        @HaTask(name = "close", delivery = DURABLE, then = "report")
        public void close(BatchResult batch) {}

        @HaTask(name = "report", delivery = DURABLE, onFailure = "alert")
        public void report() {}

        @HaTask(name = "alert", delivery = DURABLE)
        public void alert(FailedTask failed) {}

        @HaTask(name = "keyed", delivery = DURABLE)
        public void keyed(@TaskKey String key) {}

        @HaTask(name = "fanOut", delivery = DURABLE, then = "report")
        public void fanOut(FailedTask failed) {}
    }

    private static TaskRegistry registry(String task, String then, String onFailure, String defaultHandler) {
        Map<String, TaskOverride> overrides = new HashMap<>();
        if (task != null) {
            overrides.put(
                    task,
                    new TaskOverride(
                            null, null, null, null, null, null, null, null, null, null, null, null, then, onFailure,
                            null, null, null));
        }
        TaskDefinitionFactory factory = new TaskDefinitionFactory(
                text -> text.replace("${close}", "close"),
                Tasks.DEFAULTS,
                role -> role,
                overrides::get,
                Balance.ROUND_ROBIN,
                Map.of());
        return new TaskRegistry(factory.definitions("jobs", Jobs.class).values(), Map.of(), defaultHandler);
    }

    @Test
    void chainsAndPlaceholdersAreAccepted() {
        TaskRegistry tasks = registry(null, null, null, "alert");

        assertThat(tasks.find("durable").orElseThrow().stored().then()).isEqualTo("close");
        assertThat(tasks.defaultFailureHandler()).isEqualTo(tasks.find("alert"));
    }

    @Test
    void anEmptyPropertyRemovesTheAttribute() {
        TaskDefinition task = registry("durable", "", "", null).find("durable").orElseThrow();

        assertThat(task.stored().then()).isNull();
        assertThat(task.stored().onFailure()).isNull();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            durable    | clos    |        |        | has then = 'clos', but this application has no task   | durable tasks are [alert, close
            durable    |         | alrt   |        | has onFailure = 'alrt', but this application has no   | Correct the name
                       |         |        | alrt   | ha.durable.on-failure names the task 'alrt', but      | Correct the name
            durable    | direct  |        |        | that task is not durable                              | delivery = DURABLE on task 'direct'
            durable    |         | direct |        | that task is not durable                              | delivery = DURABLE on task 'direct'
            durable    | alert   |        |        | has the signature (org.hatask.FailedTask)void         | type BatchResult
            durable    |         | close  |        | has the signature (org.hatask.BatchResult)void        | type FailedTask
                       |         |        | report | has the signature ()void                              | type FailedTask
            durable    | keyed   |        |        | has a @TaskKey                                        | Remove @TaskKey
            direct     |         | alert  |        | neither durable nor scheduled                         | catch the exception
            everywhere | close   |        |        | has the role ALL and then                             | another role
            everywhere |         | alert  |        | has the role ALL and onFailure                        | another role
            report     | close   |        |        | report -> close                                       | Remove one
            alert      |         | alert  |        | forever: alert -> alert.                              | Remove one
            alert      | report  |        |        | alert -> report -> alert.                             | Remove one
                       |         |        | fanOut | which has then                                        | Remove then
            """)
    void aMistakeIsReportedWithItsRemedy(
            String task, String then, String onFailure, String defaultHandler, String reason, String remedy) {
        assertThatExceptionOfType(InvalidTaskException.class)
                .isThrownBy(() -> registry(task, then, onFailure, defaultHandler))
                .withMessageContaining(reason)
                .withMessageContaining(remedy);
    }
}
