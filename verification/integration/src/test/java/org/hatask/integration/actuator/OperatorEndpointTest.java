package org.hatask.integration.actuator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.TaskKey;
import org.hatask.integration.TestNodes;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.node.ClusterParts;
import org.hatask.support.Extended;
import org.hatask.support.net.TestHttp;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configurers.CsrfConfigurer;
import org.springframework.security.web.SecurityFilterChain;

/** Tests operator commands over HTTP in an application with authenticated users. */
@Timeout(120)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Extended
class OperatorEndpointTest {

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Application {

        static class Ledger {

            @HaTask(role = Role.MASTER, group = "accounts")
            public void book(@TaskKey String account) {}

            @HaTask(role = Role.MASTER, group = "imports")
            public void load() {}
        }

        @Bean
        Ledger ledger() {
            return new Ledger();
        }

        @Bean
        SecurityFilterChain security(HttpSecurity http) throws Exception {
            return http.authorizeHttpRequests(requests -> requests.anyRequest().authenticated())
                    .httpBasic(Customizer.withDefaults())
                    .csrf(CsrfConfigurer::disable)
                    .build();
        }
    }

    private static final TestHttp HTTP = new TestHttp();
    private static TestNodes nodes;

    @BeforeAll
    static void start() throws Exception {
        nodes = new TestNodes(
                        Application.class,
                        "ha.groups.accounts.partitions=12",
                        "management.endpoint.ha.access=unrestricted",
                        "spring.security.user.name=alice",
                        "spring.security.user.roles=OPERATOR",
                        "spring.security.user.password=secret")
                .startAll("n1", "n2");
    }

    @AfterAll
    static void stop() throws Exception {
        nodes.close();
    }

    private static HttpRequest.Builder request(String node, String path) {
        String credentials = Base64.getEncoder().encodeToString("alice:secret".getBytes(StandardCharsets.UTF_8));
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + nodes.port(node) + path))
                .header("Authorization", "Basic " + credentials)
                .header("Content-Type", "application/json");
    }

    private static JsonNode get(String node, String path) throws Exception {
        return json(HTTP.send(request(node, path).GET().build()));
    }

    private static HttpResponse<String> post(String node, String body) throws Exception {
        return HTTP.send(request(node, "/actuator/ha")
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build());
    }

    private static JsonNode json(HttpResponse<String> response) throws Exception {
        return new ObjectMapper().readTree(response.body());
    }

    @Test
    void aPromotionIsCompleteOnResponseAndRecordedWithUserTimeReasonAndResult() throws Exception {
        String next = nodes.workerIds().get(0);
        String old = nodes.masterId();

        HttpResponse<String> response = post(
                old, "{\"action\": \"promote\", \"node\": \"" + next + "\", \"why\": \"maintenance of the rack\"}");

        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        assertThat(json(response).path("result").asText()).isEqualTo("DONE");
        await().until(() -> nodes.masterId().equals(next));
        String id = json(response).path("id").asText();
        await().until(() -> action(next, id).path("result").asText().equals("DONE"));
        JsonNode action = action(next, id);
        assertThat(action.path("kind").asText()).isEqualTo("PROMOTE");
        assertThat(action.path("node").asText()).isEqualTo(next);
        assertThat(action.path("by").asText()).isEqualTo("alice");
        assertThat(action.path("why").asText()).isEqualTo("maintenance of the rack");
        assertThat(action.path("via").asText()).isEqualTo(old);
        assertThat(action.path("at").asText()).startsWith("20");
        assertThat(action.path("result").asText()).isEqualTo("DONE");
        await().untilAsserted(() -> {
            JsonNode changes = history(next).path("history");
            assertThat(changes.path(changes.size() - 1).path("cause").asText())
                    .isEqualTo(old + " handed over: alice promoted " + next);
        });
    }

    private static JsonNode history(String node) throws Exception {
        return get(node, "/actuator/ha/history");
    }

    private static JsonNode action(String node, String id) throws Exception {
        for (JsonNode action : history(node).path("actions")) {
            if (action.path("id").asText().equals(id)) {
                return action;
            }
        }
        return MissingNode.getInstance();
    }

    @Test
    void impossibleCommandsAreRefusedWithTheReason() throws Exception {
        HttpResponse<String> unknown = post("n1", "{\"action\": \"promote\", \"node\": \"n7\"}");

        assertThat(unknown.statusCode()).isEqualTo(409);
        assertThat(json(unknown).path("result").asText()).isEqualTo("REFUSED");
        assertThat(json(unknown).path("message").asText()).contains("no member n7");
        HttpResponse<String> stale = post("n1", "{\"action\": \"promote\", \"node\": \"n2\", \"epoch\": 99}");
        assertThat(stale.statusCode()).isEqualTo(409);
        assertThat(json(stale).path("message").asText()).contains("epoch 99");
    }

    @Test
    void invalidCommandsAreAnsweredWithTheExpectedFormat() throws Exception {
        HttpResponse<String> noAction = post("n1", "{\"node\": \"n2\"}");
        HttpResponse<String> nonsense = post("n1", "{\"action\": \"explode\", \"node\": \"n2\"}");
        HttpResponse<String> noNode = post("n1", "{\"action\": \"drain\"}");

        for (HttpResponse<String> response : List.of(noAction, nonsense)) {
            assertThat(response.statusCode()).as(response.body()).isEqualTo(400);
            assertThat(json(response).path("message").asText()).contains("promote, demote, drain, resume");
        }
        assertThat(noNode.statusCode()).isEqualTo(400);
        assertThat(json(noNode).path("message").asText()).contains("'node' must be the id");
    }

    @Test
    @Order(Order.DEFAULT + 1) // Runs last, because sessions may expire and masters may change afterwards.
    void everyNodeReportsAtItsUrlWhetherMasterTasksCanRun() throws Exception {
        await().until(() -> answers(200));

        nodes.zooKeeper().stop();
        try {
            await().until(() -> answers(503));
            for (String node : List.of("n1", "n2")) {
                await().untilAsserted(() -> {
                    JsonNode status = json(status(node));
                    assertThat(status.path("level").asText()).isEqualTo("OUTAGE");
                    assertThat(status.path("canRun").path("MASTER").asBoolean(true))
                            .isFalse();
                    assertThat(status.at("/concerns/0/text").asText()).startsWith("ZooKeeper is unreachable");
                    assertThat(status.at("/concerns/1/text").asText())
                            .startsWith("There is no master. The last one was ");
                });
            }
        } finally {
            nodes.zooKeeper().restart();
        }

        await().until(() -> answers(200));
    }

    private static boolean answers(int status) throws Exception {
        return status("n1").statusCode() == status && status("n2").statusCode() == status;
    }

    private static HttpResponse<String> status(String node) throws Exception {
        return HTTP.send(request(node, "/actuator/ha/status").GET().build());
    }

    @Test
    void partitionCountsPerNodeAndTheMasterOfEachPartitionAreShown() throws Exception {
        await().atMost(TestNodes.TIMEOUT).untilAsserted(() -> {
            JsonNode accounts = get("n1", "/actuator/ha/groups").path("groups").path(0);
            assertThat(accounts.path("name").asText()).isEqualTo("accounts");
            assertThat(accounts.path("partitions").asInt()).isEqualTo(12);
            assertThat(accounts.path("masters").findValuesAsText("id")).containsExactly("n1", "n2");
            assertThat(accounts.path("masters")).allSatisfy(master -> {
                assertThat(master.path("partitions").asInt()).isEqualTo(6);
                assertThat(master.path("since").asText()).startsWith("20");
                assertThat(master.path("cause").asText()).isNotEmpty();
            });
            assertThat(get("n1", "/actuator/ha/groups/accounts").findValuesAsText("master"))
                    .hasSize(12)
                    .containsOnly("n1", "n2");
            assertThat(get("n1", "/actuator/ha/members").path("members").findValues("leads"))
                    .hasSize(2)
                    .allSatisfy(
                            leads -> assertThat(leads.path("accounts").asInt()).isEqualTo(6));
        });
    }

    @Test
    void aCommandForAGroupMovesOnlyThatGroup() throws Exception {
        String imports = "/actuator/ha/groups/imports";
        // Wait until the partitions have stopped moving.
        ClusterState cluster = nodes.bean("n1", ClusterParts.class).state();
        await().until(
                        () -> cluster.view().assignment(),
                        now -> now.leaders().size() == 2
                                && now.groups().containsKey("imports")
                                && now.groups().values().stream()
                                        .flatMap(List::stream)
                                        .allMatch(state -> state.master() != null && state.next() == null));
        String next = get("n1", imports).path(0).path("master").asText().equals("n1") ? "n2" : "n1";
        String master = nodes.masterId();

        HttpResponse<String> promoted = post(
                "n1",
                "{\"action\": \"promote\", \"node\": \"" + next
                        + "\", \"group\": \"imports\", \"why\": \"near the disk\"}");

        assertThat(promoted.statusCode()).as(promoted.body()).isEqualTo(200);
        assertThat(json(promoted).path("message").asText()).startsWith(next + " is master of imports");
        JsonNode partition = get("n1", imports).path(0);
        assertThat(partition.path("master").asText()).isEqualTo(next);
        assertThat(partition.path("cause").asText()).contains("alice promoted " + next + " (near the disk)");
        assertThat(nodes.masterId()).isEqualTo(master);

        HttpResponse<String> stale = post(
                "n1", "{\"action\": \"demote\", \"node\": \"" + next + "\", \"group\": \"imports\", \"epoch\": 1}");
        assertThat(stale.statusCode()).isEqualTo(409);
        assertThat(json(stale).path("message").asText()).contains("expects epoch 1, but imports");
    }

    @Test
    void unauthorizedUsersCannotSendCommands() throws Exception {
        URI uri = URI.create("http://127.0.0.1:" + nodes.port("n1") + "/actuator/ha");
        HttpRequest post = HttpRequest.newBuilder(uri)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString("{\"action\": \"drain\", \"node\": \"n2\"}"))
                .build();

        assertThat(HTTP.send(post).statusCode()).isEqualTo(401);
    }
}
