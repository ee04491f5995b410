package org.hatask.integration.actuator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.hatask.Delivery;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.Timing;
import org.hatask.integration.OnNetty;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.support.Extended;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.http.HttpHeaders;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.web.server.ServerHttpSecurity;
import org.springframework.security.core.userdetails.MapReactiveUserDetailsService;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.security.provisioning.InMemoryUserDetailsManager;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.server.SecurityWebFilterChain;
import org.springframework.stereotype.Component;

/** Tests who gets the details of the endpoint and who may send commands, on both web stacks. */
@Extended
@Timeout(180)
class EndpointAccessTest {

    private static final String SECRET = "swordfish";
    private static final String COMMAND_ROLES = "management.endpoint.ha.command-roles";
    private static final String LOCAL = "Host: localhost";
    private static final String PROXIED = LOCAL + "\r\nX-Forwarded-For: 203.0.113.9";
    private static final String OPERATOR = PROXIED + login("operator");
    private static final String PAUSE = "{\"action\": \"pause\", \"task\": \"desk.sum\", \"why\": \"" + SECRET + "\"}";
    private static final Path ENDPOINT_SOURCE =
            Path.of("../../../modules/actuator/src/main/java/org/hatask/internal/actuator/endpoint/HaEndpoint.java");

    private static TestNodes nodes;
    private static String taskId;
    private static String batchId;

    @Component("desk")
    static class Desk {

        @HaTask(delivery = Delivery.DURABLE)
        public void mail(@TaskKey String customer) {
            TaskContext.current().step("greet " + customer, String.class, () -> customer);
            TaskContext.current().reportProgress("writing to " + customer);
            throw new IllegalStateException("unknown customer " + customer);
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void remind(String customer) {
            throw new IllegalStateException("cannot remind " + customer);
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void sum() {}
    }

    /** Admits everybody, so that only the endpoint decides. */
    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(Desk.class)
    static class Servlets {

        @Bean
        SecurityFilterChain security(HttpSecurity http) throws Exception {
            return http.httpBasic(Customizer.withDefaults())
                    .csrf(csrf -> csrf.disable())
                    .build();
        }

        @Bean
        InMemoryUserDetailsManager logins() {
            return new InMemoryUserDetailsManager(users());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import({Desk.class, OnNetty.class})
    static class Reactive {

        @Bean
        SecurityWebFilterChain security(ServerHttpSecurity http) {
            return http.httpBasic(Customizer.withDefaults())
                    .anonymous(Customizer.withDefaults())
                    .csrf(csrf -> csrf.disable())
                    .build();
        }

        @Bean
        MapReactiveUserDetailsService logins() {
            return new MapReactiveUserDetailsService(users());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(Desk.class)
    static class Open {}

    private static List<UserDetails> users() {
        return List.of(
                user("operator", "ROLE_OPERATOR"), user("support", "SCOPE_support"), user("customer", "ROLE_USER"));
    }

    private static UserDetails user(String name, String authority) {
        return User.withUsername(name).password("pw").authorities(authority).build();
    }

    private static String login(String user) {
        return "\r\nAuthorization: Basic " + HttpHeaders.encodeBasicAuth(user, "pw", UTF_8);
    }

    @BeforeAll
    static void plantSecrets() throws Exception {
        nodes = new TestNodes(
                        Servlets.class,
                        "spring.main.web-application-type=servlet",
                        "ha.console.show-values=true",
                        "ha.durable.poll-interval=50ms",
                        "management.endpoint.health.show-details=always",
                        "management.endpoint.ha.access=unrestricted")
                .withProtectedEndpoint()
                .withTasksInH2();
        String roles = "management.endpoint.ha.roles=OPERATOR,SCOPE_support";
        nodes.start("mvc", roles);
        nodes.start(Reactive.class, "flux", OnNetty.REACTIVE, roles);
        nodes.awaitAgreement();
        HaTasks tasks = nodes.bean("mvc", HaTasks.class);
        taskId = tasks.prepare("desk.mail", SECRET)
                .idempotencyKey(SECRET)
                .submit()
                .id();
        batchId = tasks.batch("desk.sum", () -> nodes.bean("mvc", Desk.class).mail(SECRET + "-child"));
        HaSchedules schedules = nodes.bean("mvc", HaSchedules.class);
        for (String id : List.of(SECRET, SECRET + "-2")) {
            schedules.put("desk.remind", id, Timing.fixedRate(Duration.ofDays(1)), SECRET);
        }
        schedules.runNow("desk.remind", SECRET, null);
        assertThat(send("mvc", "POST /actuator/ha/durable HTTP/1.1", OPERATOR, PAUSE)
                        .status())
                .isEqualTo(200);
        for (String node : List.of("mvc", "flux")) {
            await().untilAsserted(() -> {
                assertThat(get(node, "/status", OPERATOR).body()).contains("unknown customer " + SECRET);
                assertThat(get(node, "/schedules", OPERATOR).body()).contains("cannot remind " + SECRET);
                assertThat(get(node, "/batches/" + batchId, OPERATOR).body()).contains(SECRET + "-child");
                assertThat(get(node, "/history", OPERATOR).body()).contains(SECRET);
            });
        }
    }

    @AfterAll
    static void stop() throws Exception {
        nodes.close();
    }

    /** Takes the sections from the endpoint's source, so that a new one is tested too. */
    private static List<String> allPaths() throws IOException {
        List<String> paths = new ArrayList<>(List.of("", "/schedules?limit=1", "/matches?action=retry&state=FAILED"));
        Pattern.compile("\"(\\w+)\"(?=(, \"\\w+\")* ->|\\))")
                .matcher(Files.readString(ENDPOINT_SOURCE))
                .results()
                .map(section -> "/" + section.group(1))
                .distinct()
                .forEach(section -> List.of("", "/" + taskId, "/" + batchId, "/desk.remind")
                        .forEach(subject -> paths.add(section + subject)));
        assertThat(paths).contains("/status", "/cluster", "/topology", "/events", "/durable/" + taskId);
        return paths;
    }

    @ParameterizedTest
    @ValueSource(strings = {"mvc", "flux"})
    void noPathRevealsASecretAndEachKeepsItsStatusAndNamesTheProperty(String node) throws Exception {
        for (String path : allPaths()) {
            Reply reply = get(node, path, LOCAL);

            assertThat(reply.body()).as(path).doesNotContain(SECRET);
            assertThat(reply.status())
                    .as(path)
                    .isEqualTo(get(node, path, OPERATOR).status());
            if (reply.status() == 200) {
                assertThat(reply.body()).as(path).contains("management.endpoint.ha.show-details");
            }
        }
        assertThat(get(node, "/status", PROXIED).body()).contains("\"level\":\"DEGRADED\"", "tasks-failed");
        assertThat(get(node, "/durable", PROXIED).body()).contains("\"desk.mail\":{", "\"FAILED\":2");
        assertThat(get(node, "/schedules?limit=1", PROXIED).body()).contains("\"next\":\"(hidden)\"");
        assertThat(send(node, "GET /actuator/health HTTP/1.1", PROXIED, "").body())
                .contains("canRun")
                .doesNotContain(SECRET);
    }

    @ParameterizedTest
    @ValueSource(strings = {"mvc", "flux"})
    void aReaderWithoutDetailsCannotTestAGuess(String node) throws Exception {
        for (String path : List.of(
                "/durable?key=a",
                "/durable?key=a&key=b",
                "/durable?search=a",
                "/durable?error=a",
                "/errors?key=a",
                "/matches?action=retry&key=a",
                "/schedules?search=a",
                "/schedules?after=YQBh",
                "/schedules/desk.remind?id=a")) {
            Reply reply = get(node, path, PROXIED);

            assertThat(reply.status()).as(path).isEqualTo(403);
            assertThat(reply.body()).contains("management.endpoint.ha.roles");
        }
    }

    @ParameterizedTest
    @CsvSource({", false, 403", "customer, false, 403", "support, true, 403", "operator, true, 200"})
    void detailsAndCommandsNeedARoleAlsoOnLocalhost(String user, boolean getsDetails, int command) throws Exception {
        for (String origin : List.of(LOCAL, PROXIED)) {
            String headers = origin + (user == null ? "" : login(user));
            for (String node : List.of("mvc", "flux")) {
                String report = get(node, "", headers).body();
                Reply reply = send(node, "POST /actuator/ha/durable HTTP/1.1", headers, PAUSE);

                assertThat(report.contains(SECRET)).as(node).isEqualTo(getsDetails);
                assertThat(report.contains(COMMAND_ROLES)).as(node).isEqualTo(command == 403);
                assertThat(reply.status()).as(node).isEqualTo(command);
            }
        }
    }

    /** Tomcat removes the header, and takes the first address for the client's if all are private. */
    @Test
    void aForgedLoopbackAddressGetsNeitherDetailsNorCommands() throws Exception {
        nodes.start(Open.class, "proxied", "server.request.header.forwarded.strategy=web-server");
        try {
            String forged = LOCAL + "\r\nX-Forwarded-For: 127.0.0.1, 10.0.0.5";
            Reply drain = send(
                    "proxied", "POST /actuator/ha HTTP/1.1", forged, "{\"action\": \"drain\", \"node\": \"proxied\"}");

            assertThat(drain.status()).isEqualTo(403);
            assertThat(drain.body()).contains(COMMAND_ROLES, "set that property to *", "Nothing was changed");
            assertThat(get("proxied", "/durable", forged).body())
                    .contains(taskId, "management.endpoint.ha.show-details=always")
                    .doesNotContain(SECRET);
        } finally {
            nodes.stop("proxied");
        }
    }

    @Test
    void commandsForEverybodyRevealNoDetails() throws Exception {
        nodes.start(Open.class, "open", COMMAND_ROLES + "=*");
        try {
            String dismiss = "{\"action\": \"dismiss\", \"task\": \"desk.sum\"}";

            assertThat(get("open", "/durable", LOCAL).body()).contains(taskId).doesNotContain(SECRET);
            assertThat(send("open", "POST /actuator/ha/durable HTTP/1.1", LOCAL, dismiss)
                            .body())
                    .contains("The command was accepted", "\"changed\":0");
        } finally {
            nodes.stop("open");
        }
    }

    @Test
    void theCacheOfSpringBootDoesNotPassDetailsToAnotherReader() throws Exception {
        nodes.start("cached", "management.endpoint.ha.cache.time-to-live=1h");
        try {
            await().until(() -> get("cached", "/history", OPERATOR).body().contains(SECRET));

            assertThat(get("cached", "", OPERATOR).body()).contains(SECRET);
            assertThat(get("cached", "", PROXIED).body()).doesNotContain(SECRET);
        } finally {
            nodes.stop("cached");
        }
    }

    @ParameterizedTest
    @CsvSource({"always, true", "never, false"})
    void theOtherValuesOfShowDetailsApplyToEverybody(String value, boolean getsDetails) throws Exception {
        nodes.start(value, "management.endpoint.ha.show-details=" + value);
        try {
            for (String headers : List.of(PROXIED, OPERATOR)) {
                assertThat(get(value, "/durable", headers).body().contains(SECRET))
                        .isEqualTo(getsDetails);
            }
        } finally {
            nodes.stop(value);
        }
    }

    private record Reply(int status, String body) {}

    private static Reply get(String node, String path, String headers) throws IOException {
        return send(node, "GET /actuator/ha" + path + " HTTP/1.1", headers, "");
    }

    /** Avoids the JDK's client, which does not let a test set the {@code Host} header. */
    private static Reply send(String node, String firstLine, String headers, String body) throws IOException {
        String request = firstLine + "\r\nConnection: close\r\nContent-Type: application/json\r\nContent-Length: "
                + body.length() + "\r\n" + headers + "\r\n\r\n" + body;
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), nodes.port(node))) {
            socket.getOutputStream().write(request.getBytes(UTF_8));
            String reply = new String(socket.getInputStream().readAllBytes(), UTF_8);
            String withoutChunks = reply.replaceAll("\r\n\\p{XDigit}+\r\n", "");
            return new Reply(Integer.parseInt(reply.split(" ", 3)[1]), withoutChunks);
        }
    }
}
