package com.example.accounts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import javax.sql.DataSource;
import org.hatask.BatchResult;
import org.hatask.Delivery;
import org.hatask.DurableTask;
import org.hatask.FailedTask;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Role;
import org.hatask.TaskState;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.internal.durable.model.TaskJson;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.AuthenticatedPrincipal;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.web.client.HttpClientErrorException;

/** Tests which parts of users and exceptions reach the task store. All secrets contain the word {@code hush}. */
@HaClusterTest(nodes = 2, classes = StoredSecretsTest.Application.class)
@Timeout(120)
@TasksInH2
class StoredSecretsTest {

    record Staff(String login, String tenantHash, String totpSeed, String encryptionKey)
            implements AuthenticatedPrincipal {

        @Override
        public String getName() {
            return login;
        }
    }

    record Ordered(long id) {}

    private static final Staff ANN = new Staff("ann", "a1b2", "hush-seed", "hush-key");
    private static final BlockingQueue<String> SEEN = new LinkedBlockingQueue<>();
    private static HaTestCluster cluster;
    private static HaTestNode node;

    static class Office {

        @HaTask(role = Role.MASTER)
        public Object principal() {
            return user().getPrincipal();
        }

        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<String> name() {
            return CompletableFuture.completedFuture(user().getName());
        }

        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<String> callUpstream() {
            HttpHeaders headers = new HttpHeaders();
            headers.add(HttpHeaders.SET_COOKIE, "session=hush");
            throw HttpClientErrorException.create(HttpStatus.FORBIDDEN, "Forbidden", headers, new byte[0], UTF_8);
        }

        @HaTask(name = "child", delivery = Delivery.DURABLE, onFailure = "handler")
        public void child() {
            SEEN.add("child " + user().getName());
            throw new IllegalStateException("failed");
        }

        @HaTask(name = "handler", delivery = Delivery.DURABLE)
        public void handler(FailedTask failed) {
            SEEN.add("handler " + user().getName());
        }

        @HaTask(name = "then", delivery = Delivery.DURABLE)
        public void then(BatchResult batch) {
            SEEN.add("then " + user().getName());
        }

        @EventListener
        @HaTask(delivery = Delivery.DURABLE)
        public void listener(Ordered event) {
            SEEN.add("listener " + user().getName());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @AutoConfigurationPackage
    @Import(Office.class)
    static class Application {}

    @BeforeAll
    static void start(HaTestCluster started) {
        cluster = started;
        node = started.node("n1");
    }

    @AfterEach
    void logOut() {
        SecurityContextHolder.clearContext();
    }

    @ParameterizedTest
    @ValueSource(strings = {"eyJohn.a.smith@example.com", "$1$bob"})
    void aUserKeepsANameThatLooksLikeASecret(String name) {
        logIn(name);

        assertThat(node.bean(Office.class).principal()).isEqualTo(name);
        assertThat(node.bean(Office.class).name().join()).isEqualTo(name);
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2"})
    void aDirectCallGetsEveryFieldAndTheCallerKeepsItsCredentials(String caller) {
        logIn(ANN);

        assertThat(cluster.node(caller).bean(Office.class).principal()).isEqualTo(ANN);
        assertThat(user().getCredentials()).isEqualTo("hush-password");
    }

    @Test
    void noKindOfStoredTaskKeepsTheFieldsOfThePrincipal() throws InterruptedException {
        HaTasks tasks = node.bean(HaTasks.class);
        logIn(ANN);

        tasks.batch("then", () -> tasks.prepare("child").submit());
        node.context().publishEvent(new Ordered(1));

        assertThat(List.of(SEEN.take(), SEEN.take(), SEEN.take(), SEEN.take()))
                .containsExactlyInAnyOrder("child ann", "handler ann", "then ann", "listener ann");
        assertThat(storedText()).contains("\"ann\"").doesNotContain("hush-", "a1b2");
    }

    @Test
    void theArgumentsOfEveryKindOfTaskArePlainJson() throws Exception {
        HaTasks tasks = node.bean(HaTasks.class);
        JdbcTemplate jdbc = new JdbcTemplate(node.bean(DataSource.class));
        String select = "SELECT arguments FROM ha_task UNION ALL SELECT arguments FROM ha_task_history";
        logIn(ANN);

        node.context().publishEvent(new Ordered(1));
        tasks.batch("then", () -> tasks.prepare("child").submit());
        // The then task of this batch stays staged.
        tasks.batch(
                "then",
                () -> tasks.prepare("child").startAfter(Duration.ofDays(1)).submit());
        for (int i = 0; i < 4; i++) {
            SEEN.take();
        }

        assertThat(jdbc.queryForList(select, String.class))
                .hasSizeGreaterThanOrEqualTo(6)
                .allSatisfy(json ->
                        assertThat(TaskJson.read(json, Object.class)).as(json).isPresent());
    }

    @Test
    void withoutAUserAndATracerOnlyTheVersionIsStored() {
        String id = node.bean(HaTasks.class)
                .prepare("child")
                .startAfter(Duration.ofDays(1))
                .submit()
                .id();

        assertThat(new JdbcTemplate(node.bean(DataSource.class))
                        .queryForObject("SELECT caller_context FROM ha_task WHERE id = ?", String.class, id))
                .startsWith("\nversion=");
    }

    @Test
    void theHeadersOfAFailedRequestAreNotStored() {
        assertThatThrownBy(node.bean(Office.class).callUpstream()::join)
                .cause()
                .isInstanceOf(HttpClientErrorException.Forbidden.class)
                .hasMessage("403 Forbidden");

        assertThat(storedText()).contains("403 Forbidden").doesNotContain("session=hush");
    }

    private static void logIn(Object principal) {
        SecurityContextHolder.getContext()
                .setAuthentication(
                        UsernamePasswordAuthenticationToken.authenticated(principal, "hush-password", List.of()));
    }

    private static Authentication user() {
        return SecurityContextHolder.getContext().getAuthentication();
    }

    private static String storedText() {
        List<String> ids = node.bean(HaTasks.class).list(null, Set.of(TaskState.values()), 100).stream()
                .map(DurableTask::id)
                .toList();
        return node.bean(TaskStore.class).find(ids).stream()
                .map(task -> task.arguments() + task.context() + task.failure())
                .toList()
                .toString();
    }
}
