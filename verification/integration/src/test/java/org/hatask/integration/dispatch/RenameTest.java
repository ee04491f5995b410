package org.hatask.integration.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionFactory;
import org.hatask.Delivery;
import org.hatask.HaSchedule;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Misfire;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.integration.Operator;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.support.Extended;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests a rollout and a rollback of a version that renames all tasks. */
@Timeout(300)
@Extended
class RenameTest {

    private static final List<Instant> RUNS = new CopyOnWriteArrayList<>();

    static class Jobs {

        @Scheduled(cron = "${cron:* * * * * *}", zone = "UTC")
        @HaTask(name = "${bean}.count", misfire = Misfire.RUN_ALL)
        public void count() {
            RUNS.add(TaskContext.current().scheduledTime().orElseThrow());
        }

        @HaTask(name = "${bean}.send", delivery = Delivery.DURABLE)
        public CompletableFuture<String> send(String text) {
            return CompletableFuture.completedFuture(text + " sent");
        }

        @HaTask(name = "${bean}.master", role = Role.MASTER)
        public String onMaster() {
            return TaskContext.current().task();
        }

        @HaTask(name = "${bean}.worker", role = Role.WORKER)
        public String onWorker() {
            return TaskContext.current().task();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    @WithoutLogin
    static class Application {

        @Bean
        Jobs jobs() {
            return new Jobs();
        }
    }

    private static final String[] RENAMED = {
        "bean=new",
        "ha.tasks.[new.count].former-names=old.count",
        "ha.tasks.[new.send].former-names=old.send",
        "ha.tasks.[new.master].former-names=old.master",
        "ha.tasks.[new.worker].former-names=old.worker"
    };

    private static final String COMMANDS = "management.endpoint.ha.access=unrestricted";

    @Test
    void aRenamedTaskKeepsItsCallsItsStoredTasksAndItsSchedules() throws Exception {
        try (TestNodes nodes = new TestNodes(Application.class, COMMANDS).withTasksInH2()) {
            deploy(nodes);
        }
    }

    private static void deploy(TestNodes nodes) throws Exception {
        RUNS.clear();
        nodes.start("n1", "bean=old");
        nodes.awaitAgreement();
        HaTasks before = nodes.bean("n1", HaTasks.class);
        nodes.bean("n1", TaskManager.class).commands().pause("old.send");
        String waiting =
                before.prepare("old.send", "a").idempotencyKey("a").submit().id();
        Timing yearly = Timing.cron("0 0 0 29 2 *", ZoneOffset.UTC);
        nodes.bean("n1", HaSchedules.class).put("old.send", "anna", yearly, "b");

        nodes.start("n2", RENAMED);
        nodes.awaitAgreement();
        HaTasks after = nodes.bean("n2", HaTasks.class);
        assertThat(nodes.bean("n2", Jobs.class).onMaster()).isEqualTo("old.master");
        assertThat(nodes.bean("n1", Jobs.class).onWorker()).isEqualTo("new.worker");
        String fromNew =
                after.prepare("new.send", "c").idempotencyKey("c").submit().id();
        assertThat(before.prepare("old.send", "c").idempotencyKey("c").submit().id())
                .isEqualTo(fromNew);
        awaitRuns();

        nodes.stop("n1");
        TaskManager manager = nodes.bean("n2", TaskManager.class);
        patiently()
                .until(() -> manager.reads().list(new TaskQuery(null, Set.of(), null, 20)).stream()
                        .anyMatch(task -> task.task().equals("new.count") && task.attempt() > 0));
        assertThat(after.prepare("new.send", "a").idempotencyKey("a").submit().id())
                .isEqualTo(waiting);
        after.prepare("new.send", "d").submit();
        HaSchedules schedules = nodes.bean("n2", HaSchedules.class);
        schedules.put("new.send", "anna", yearly, "b");
        awaitRuns();
        assertThat(schedules.list(null, 100)).extracting(HaSchedule::task).containsExactly("new.count", "new.send");
        assertThat(after.list("new.send", Set.of(TaskState.PENDING), 10))
                .as("still paused")
                .hasSize(3);
        assertThat(manager.reads().unrunnable()).isEmpty();
        JsonNode counts = Operator.read(nodes.node("n2"), "durable").get("byTask");
        assertThat(counts.has("old.send")).isFalse();
        assertThat(counts.at("/new.send/PENDING").asInt()).isEqualTo(3);
        manager.commands().resume("new.send");
        assertThat(after.result(waiting, String.class).get(30, TimeUnit.SECONDS))
                .isEqualTo("a sent");

        nodes.start("n1", "bean=old");
        awaitRuns();
        nodes.stop("n2");
        awaitRuns();
        List<Instant> runs = List.copyOf(RUNS);
        for (int i = 1; i < runs.size(); i++) {
            assertThat(Duration.between(runs.get(i - 1), runs.get(i))).hasSeconds(1);
        }

        nodes.start("canary", "bean=old", "cron=0 0 0 29 2 *");
        HaSchedules old = nodes.bean("n1", HaSchedules.class);
        patiently()
                .until(() -> old.find("old.count", "")
                        .orElseThrow()
                        .nextTime()
                        .toString()
                        .contains("-02-29T"));
        assertThat(run(nodes, "tomorrow").statusCode()).isEqualTo(400);
        assertThat(run(nodes, "2999-01-01T00:00:00Z").body()).contains("in the future");
        assertThat(run(nodes, "2020-03-01T03:00+01:00").statusCode()).isEqualTo(200);
        patiently().until(() -> RUNS.contains(Instant.parse("2020-03-01T02:00:00Z")));
        nodes.stop("canary");
        awaitRuns();

        nodes.start("careless", "bean=other");
        patiently().until(() -> old.find("other.count", "").isPresent());
        nodes.stop("careless");
        patiently().until(() -> old.find("other.count", "").isEmpty());
    }

    private static HttpResponse<String> run(TestNodes nodes, String time) throws Exception {
        String command = "{\"action\": \"run\", \"task\": \"old.count\", \"scheduledTime\": \"" + time + "\"}";
        return HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(
                                        URI.create("http://localhost:" + nodes.port("n1") + "/actuator/ha/schedules"))
                                .header("Content-Type", "application/json")
                                .POST(HttpRequest.BodyPublishers.ofString(command))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
    }

    private static void awaitRuns() {
        int before = RUNS.size();
        patiently().until(() -> RUNS.size() >= before + 3);
    }

    private static ConditionFactory patiently() {
        return await().atMost(TestNodes.TIMEOUT);
    }
}
