package org.hatask.integration.guides;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.integration.guides.ProductionRecipe.DEPLOYMENT;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.support.GuideCode;
import org.hatask.support.Proof;
import org.hatask.support.console.Browser;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.support.metrics.Documented;
import org.hatask.support.metrics.Prometheus;
import org.hatask.support.net.TestHttp;
import org.hatask.support.process.FreePorts;
import org.hatask.support.process.JavaProcess;
import org.hatask.support.process.Programs;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnNotWebApplication;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.http.HttpHeaders;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.crypto.bcrypt.BCrypt;
import org.springframework.security.web.SecurityFilterChain;

/**
 * Follows the checklist for production from top to bottom. One application combines the blocks of the pages, and runs as
 * two processes behind HAProxy and beside Prometheus. Only addresses and secrets differ from the pages.
 */
@Proof
@Timeout(900)
@EnabledOnOs(OS.LINUX)
@NeedsDatabase(DatabaseKind.POSTGRESQL)
class ProductionChecklistTest {

    private static final Duration STARTUP = Duration.ofMinutes(4);
    private static final String OPERATOR = "operator:first";
    private static final String SCRAPER = "prometheus:second";
    private static final int ORDERS = 20;
    private static final TestHttp HTTP = new TestHttp();

    private final List<Integer> nodePorts = FreePorts.several(2);
    private final int proxyPort = FreePorts.one();
    private final Map<String, String> variables = new HashMap<>();

    @TempDir
    Path folder;

    static class Desk {
        @HaTask(delivery = Delivery.DURABLE)
        public void confirm(int order) {
            throw new IllegalStateException("Order " + order + " is unknown");
        }
    }

    /** Has a login page of its own, and submits tasks when it runs as a one-off command. */
    @EnableAutoConfiguration
    static class Application {

        public static void main(String[] arguments) {
            SpringApplication.run(Application.class, arguments);
        }

        @Bean
        Desk desk() {
            return new Desk();
        }

        @Bean
        @ConditionalOnWebApplication
        SecurityFilterChain shop(HttpSecurity http) throws Exception {
            return http.authorizeHttpRequests(requests -> requests.anyRequest().authenticated())
                    .formLogin(Customizer.withDefaults())
                    .build();
        }

        @Bean
        @ConditionalOnNotWebApplication
        ApplicationRunner command(Desk desk) {
            return arguments -> {
                for (int order = 0; order < ORDERS; order++) {
                    desk.confirm(order);
                }
            };
        }
    }

    @Test
    void theRecipesOfTheChecklistWorkTogether(DatabaseServer database) throws Exception {
        Stream.of("haproxy", "prometheus", "curl").forEach(Programs::assumeInstalled);
        buildApplication(database);
        try (JavaProcess n1 = startNode(0);
                JavaProcess n2 = startNode(1);
                JavaProcess proxy = startProxy()) {
            theProbesNeedNoLogin(n1, nodePorts.get(0));
            theProbesNeedNoLogin(n2, nodePorts.get(1));
            theProbesNeedNoLogin(proxy, proxyPort);
            try (Prometheus prometheus = startPrometheus()) {
                await().ignoreExceptionsInstanceOf(IOException.class)
                        .untilAsserted(() -> assertThat(prometheus.scraped()).hasSize(2));
                eachUserReachesOnlyItsOwnPaths();
                theConsoleSendsCommandsThroughTheProxy();
                aOneOffCommandSubmitsTasksAndExits();
                theDashboardShowsTheFailedTasks(prometheus);
                thePrintedScriptWorksThroughTheProxy();
                await().untilAsserted(() -> assertThat(prometheus.firing()).doesNotContain("HaMetricsMissing"));

                n1.kill();
                n2.kill();

                anAlertFiresAndNoTileHasData(prometheus);
            }
        }
    }

    private void buildApplication(DatabaseServer database) throws IOException {
        Path source =
                Files.writeString(folder.resolve("OperationsSecurity.java"), ProductionRecipe.securityConfiguration());
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", source.toString()))
                .isZero();
        Files.writeString(
                folder.resolve("application-prod.properties"), DEPLOYMENT.sampleWith("properties", "exposure"));
        Files.writeString(
                folder.resolve("application.yaml"), new GuideCode("docs/security.md").sampleWith("yaml", "encrypt"));
        new JdbcTemplate(database.dataSource("")).execute("CREATE DATABASE checklist");
        // This module has a tracer, and Debian's Prometheus 2.42 rejects a scrape that refers to a sampled trace.
        variables.put("MANAGEMENT_TRACING_SAMPLING_PROBABILITY", "0");
        variables.putAll(Map.of(
                "SPRING_PROFILES_ACTIVE",
                "prod",
                "SPRING_MAIN_SOURCES",
                "OperationsSecurity",
                "SPRING_DATASOURCE_URL",
                "jdbc:postgresql://127.0.0.1:" + database.port() + "/checklist",
                "SPRING_DATASOURCE_USERNAME",
                database.user(),
                "DB_PASSWORD",
                "",
                "HA_NODE_HOST",
                "127.0.0.1",
                "HA_KEY",
                Base64.getEncoder().encodeToString(SecureRandom.getSeed(32)),
                "OPERATOR_HASH",
                BCrypt.hashpw(passwordOf(OPERATOR), BCrypt.gensalt("$2y", 5)),
                "PROMETHEUS_HASH",
                BCrypt.hashpw(passwordOf(SCRAPER), BCrypt.gensalt("$2y", 5))));
    }

    private static String passwordOf(String login) {
        return login.split(":")[1];
    }

    private JavaProcess.Builder application(String name) {
        Map<String, String> environment = new HashMap<>(variables);
        if (name.equals("n2")) {
            // The recipes for systemd and Kubernetes set the properties themselves, and not their placeholders.
            environment.put("HA_SECURITY_KEY", environment.remove("HA_KEY"));
            environment.put("SPRING_DATASOURCE_PASSWORD", environment.remove("DB_PASSWORD"));
        }
        return JavaProcess.mainClass(Application.class.getName())
                .name(name)
                .lightweight()
                .classPath(folder + File.pathSeparator + System.getProperty("java.class.path"))
                .environment(environment)
                .logFile(folder.resolve(name + ".log"));
    }

    private JavaProcess startNode(int index) {
        String id = "n" + (index + 1);
        return application(id)
                .arguments(
                        "--ha.node.id=" + id,
                        "--server.port=" + nodePorts.get(index),
                        "--ha.link.port=" + FreePorts.one())
                .start();
    }

    /** Sends the requests to the two nodes in turn, also those of one connection. */
    private JavaProcess startProxy() throws IOException {
        Path settings = Files.writeString(
                folder.resolve("haproxy.cfg"), """
                global
                  maxconn 100
                listen desk
                  bind 127.0.0.1:%d
                  mode http
                  option forwardfor
                  timeout connect 1m
                  timeout client 1m
                  timeout server 1m
                  balance roundrobin
                  server n1 127.0.0.1:%d
                  server n2 127.0.0.1:%d
                """.formatted(proxyPort, nodePorts.get(0), nodePorts.get(1)));
        return JavaProcess.program(List.of(Programs.assumeInstalled("haproxy"), "-db", "-f", settings.toString()))
                .logFile(folder.resolve("haproxy.log"))
                .start();
    }

    private Prometheus startPrometheus() throws IOException {
        Path directory = Files.createDirectory(folder.resolve("prometheus"));
        Files.writeString(directory.resolve("desk-password"), passwordOf(SCRAPER) + "\n");
        return new Prometheus(
                directory,
                FreePorts.one(),
                scrapeConfiguration()
                        .replace("server1:8080", "127.0.0.1:" + nodePorts.get(0))
                        .replace("server2:8080", "127.0.0.1:" + nodePorts.get(1)));
    }

    private static String scrapeConfiguration() throws IOException {
        return new GuideCode("docs/metrics.md").sampleWith("yaml", "scrape_configs");
    }

    private void theProbesNeedNoLogin(JavaProcess server, int port) throws IOException {
        List<String> probes = Pattern.compile("/actuator/[\\w/]+")
                .matcher(DEPLOYMENT.sampleWith("yaml", "readinessProbe"))
                .results()
                .map(MatchResult::group)
                .toList();
        assertThat(probes).isNotEmpty();
        server.await("the probes succeed", STARTUP, () -> probes.stream().allMatch(path -> succeeds(port, path)));
    }

    private static boolean succeeds(int port, String path) {
        try {
            return HTTP.get("http://127.0.0.1:" + port + path).statusCode() == 200;
        } catch (IOException e) {
            return false;
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private void eachUserReachesOnlyItsOwnPaths() throws Exception {
        for (String path : List.of(
                "/ha", "/ha/console.js", "/actuator", "/actuator/health", "/actuator/ha", "/actuator/ha/durable")) {
            for (String stranger : List.of("", "operator:guess")) {
                HttpResponse<String> refused = get(path, stranger);
                assertThat(refused.statusCode()).as(path).isEqualTo(401);
                assertThat(refused.headers().allValues("WWW-Authenticate")).anyMatch(text -> text.startsWith("Basic"));
            }
            assertThat(get(path, SCRAPER).statusCode()).as(path).isEqualTo(403);
            assertThat(get(path, OPERATOR).statusCode()).as(path).isEqualTo(200);
        }
        assertThat(get("/actuator/prometheus", "").statusCode()).isEqualTo(401);
        HttpResponse<String> withoutToken = HTTP.send(request("/actuator/ha/durable", OPERATOR)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString("{}"))
                .build());
        assertThat(withoutToken.statusCode())
                .as("curl takes a redirect to the login for a success")
                .isEqualTo(403);
        assertThat(get("/orders", OPERATOR).headers().firstValue("Location").orElseThrow())
                .contains("/login");
        assertThat(get("/ha", OPERATOR).headers().allValues("Set-Cookie"))
                .singleElement()
                .asString()
                .startsWith("HA-XSRF-TOKEN=");
    }

    /** Requests a path through the proxy as a browser does. The login is {@code name:password}, or empty. */
    private HttpResponse<String> get(String path, String login) throws Exception {
        return HTTP.send(request(path, login).build());
    }

    private HttpRequest.Builder request(String path, String login) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + proxyPort + path))
                .header("Accept", "text/html, */*");
        if (!login.isEmpty()) {
            request.header(
                    "Authorization",
                    "Basic " + HttpHeaders.encodeBasicAuth(login.split(":")[0], passwordOf(login), UTF_8));
        }
        return request;
    }

    private void theConsoleSendsCommandsThroughTheProxy() throws IOException {
        // Chromium resolves every name below localhost.
        String console = "desk.localhost:" + proxyPort + "/ha";
        try (Browser browser = Browser.start()) {
            // The browser keeps the login, but a page with a login in its address cannot send requests.
            browser.open("http://" + OPERATOR + "@" + console + "/console.css");
            browser.open("http://" + console + "#/nodes");
            for (String command : List.of("Drain n2", "Resume n2", "Drain n1", "Resume n1")) {
                browser.click("button[aria-label='" + command + "']");
                browser.execute("document.getElementById('notice-button').click()");
                browser.click("#confirm-yes");
                browser.awaitTrue("document.querySelector('#notice[data-kind=done]:not([hidden])')");
            }
        }
    }

    private void aOneOffCommandSubmitsTasksAndExits() throws IOException {
        List<String> options = new ArrayList<>(List.of(
                DEPLOYMENT.sampleWith("bash", "--ha.node.accepts-tasks=false").split("\\s+")));
        options.removeIf(word -> !word.startsWith("--"));
        try (JavaProcess command = application("command").arguments(options).start()) {
            assertThat(command.awaitExit(STARTUP)).as(command::log).isZero();
        }
    }

    private void theDashboardShowsTheFailedTasks(Prometheus prometheus) throws IOException {
        Map<String, String> panels = Documented.panels();
        for (String title : List.of("Runs by task", "Failures by task")) {
            await().untilAsserted(() -> assertThat(prometheus
                            .query(filled(panels.get(title)))
                            .at("/0/value/1")
                            .asDouble())
                    .as(title)
                    .isEqualTo(ORDERS));
        }
        for (String query : (panels.get("Duration by task") + panels.get("Backlog by task")).split("\n")) {
            assertThat(prometheus.labels(filled(query), "task")).as(query).containsExactly("desk.confirm");
        }
        String filter = Documented.dashboardExpressions().stream()
                .filter(query -> query.matches("label_values\\(.*, task\\)"))
                .findFirst()
                .orElseThrow();
        assertThat(prometheus.labels(filled(filter.replaceAll("^label_values\\(|, task\\)$", "")), "task"))
                .containsExactly("desk.confirm");
        for (String title :
                List.of("Status", "Failing tasks", "Masters", "Members up", "Current time without a master")) {
            await().untilAsserted(() -> assertThat(prometheus.query(filled(panels.get(title))))
                    .as(title)
                    .hasSize(1));
        }
    }

    /** Fills in the variables of a query, as Grafana does. */
    private static String filled(String query) {
        return query.replace("$job", "desk").replace("$task", ".*");
    }

    private void thePrintedScriptWorksThroughTheProxy() throws Exception {
        Files.writeString(folder.resolve(".curlrc"), """
                connect-to = "localhost:8081:127.0.0.1:%d"
                noproxy = "*"
                write-out = "\\nstatus=%%{http_code}\\n"
                """.formatted(proxyPort));

        Programs.Result result = Programs.run(
                List.of("env", "CURL_HOME=" + folder, "LOGIN=" + OPERATOR, "sh", "-c", ProductionRecipe.script()));

        assertThat(result.output()).contains("status=200");
    }

    private void anAlertFiresAndNoTileHasData(Prometheus prometheus) throws IOException {
        await().untilAsserted(() -> assertThat(prometheus.firing()).contains("HaMetricsMissing"));
        // Service discovery drops the targets.
        prometheus.reload(scrapeConfiguration().replaceFirst("targets: .*", "targets: []"));
        await().until(() -> prometheus.query("up").isEmpty());

        assertThat(prometheus.labels("ALERTS{alertname='HaMetricsMissing', alertstate='firing'}", "job"))
                .containsExactly("desk");
        for (JsonNode tile : Documented.tiles().values()) {
            String query = filled(tile.path("expr").asText());
            assertThat(prometheus.query(query)).as(query).isEmpty();
        }
    }
}
