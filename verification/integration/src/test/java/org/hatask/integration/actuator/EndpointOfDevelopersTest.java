package org.hatask.integration.actuator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.curator.test.TestingServer;
import org.hatask.integration.Boot;
import org.hatask.integration.OnNetty;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.hatask.support.TestZooKeeper;
import org.hatask.support.net.TestHttp;
import org.hatask.support.process.FreePorts;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.actuate.endpoint.jmx.JmxEndpointsSupplier;
import org.springframework.boot.actuate.endpoint.web.WebEndpointsSupplier;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.web.filter.ForwardedHeaderFilter;
import org.springframework.web.servlet.DispatcherServlet;

/** Tests access to the endpoint with default settings, and to operator commands in an application without a login. */
@Timeout(180)
@Extended
class EndpointOfDevelopersTest {

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    static class Application {}

    @Configuration(proxyBeanMethods = false)
    @Import({Application.class, OnNetty.class})
    static class Reactive {}

    /** Adds the filter that reads proxy headers and hides them from all later filters. */
    @Configuration(proxyBeanMethods = false)
    static class BehindProxy extends Application {

        @Bean
        @SuppressWarnings("removal") // Deprecated in Spring 7.2, but applications still use this filter.
        ForwardedHeaderFilter forwardedHeaders() {
            return new ForwardedHeaderFilter();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration(
            excludeName = {
                "org.springframework.boot.autoconfigure.web.servlet.DispatcherServletAutoConfiguration",
                "org.springframework.boot.autoconfigure.web.servlet.error.ErrorMvcAutoConfiguration",
                "org.springframework.boot.webmvc.autoconfigure.DispatcherServletAutoConfiguration",
                "org.springframework.boot.webmvc.autoconfigure.error.ErrorMvcAutoConfiguration"
            })
    static class WithoutSpringMvc {

        @Bean
        Boot.ServletPath servletPath() {
            return () -> "/";
        }
    }

    /** Registers a servlet under an application path, as a substitute for Jersey's servlet. */
    @Configuration(proxyBeanMethods = false)
    @Import({Application.class, WithoutSpringMvc.class})
    static class WithAnotherServlet {

        @Bean
        ServletRegistrationBean<HttpServlet> anotherServlet() {
            HttpServlet servlet = new HttpServlet() {
                @Override
                protected void service(HttpServletRequest request, HttpServletResponse response) {}
            };
            return new ServletRegistrationBean<>(servlet, "/api/*");
        }
    }

    @TempDir
    Path directory;

    private ConfigurableApplicationContext start(WebApplicationType type, String... properties) throws Exception {
        return start(type == WebApplicationType.REACTIVE ? Reactive.class : Application.class, type, properties);
    }

    private ConfigurableApplicationContext start(Class<?> application, WebApplicationType type, String... properties)
            throws Exception {
        return TestNodes.application(application)
                .web(type)
                .properties(
                        "ha.zookeeper.embedded.port=" + FreePorts.one(), "ha.zookeeper.embedded.data-dir=" + directory)
                .properties(properties)
                .run();
    }

    /** Returns the response status. Avoids the JDK's client, which does not send a foreign {@code Host} header. */
    private static String ask(ConfigurableApplicationContext node, String method, String path, String... headers)
            throws IOException {
        return send(node, method + " " + path + " HTTP/1.1", headers);
    }

    private static String send(ConfigurableApplicationContext node, String firstLine, String... headers)
            throws IOException {
        int port = port(node);
        String body = firstLine.startsWith("POST") ? "{\"action\": \"drain\", \"node\": \"nobody\"}" : "";
        String request = firstLine + "\r\nConnection: close\r\nContent-Type: application/json\r\n" + "Content-Length: "
                + body.length() + "\r\n" + String.join("\r\n", headers) + "\r\n\r\n" + body;
        try (Socket socket = new Socket(InetAddress.getByName("127.0.0.1"), port)) {
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            String answer = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return answer.split(" ")[1];
        }
    }

    private static int port(ConfigurableApplicationContext node) {
        return Integer.parseInt(
                node.getEnvironment().resolveRequiredPlaceholders("${local.management.port:${local.server.port}}"));
    }

    /** Sends the request that a local nginx forwards with {@code proxy_http_version 1.1}. No header reveals the proxy. */
    private static JsonNode throughNginx(ConfigurableApplicationContext node, String path) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port(node) + path))
                .build();
        return new ObjectMapper().readTree(new TestHttp().send(request).body());
    }

    private static void collectLeaves(String path, JsonNode json, Set<String> leaves) {
        if (json.isObject() && !path.endsWith("canRun")) {
            json.properties().forEach(field -> collectLeaves(path + "/" + field.getKey(), field.getValue(), leaves));
        } else if (json.isArray()) {
            json.forEach(element -> collectLeaves(path, element, leaves));
        } else {
            leaves.add(path);
        }
    }

    private static void assertShowsOnlyTheOverview(ConfigurableApplicationContext node) throws Exception {
        await().atMost(Duration.ofSeconds(60))
                .until(
                        () -> throughNginx(node, "/actuator/ha"),
                        ha -> ha.hasNonNull("master") && !ha.path("members").isEmpty());
        Set<String> leaves = new HashSet<>();
        collectLeaves("", throughNginx(node, "/actuator/ha"), leaves);
        assertThat(leaves)
                .containsExactlyInAnyOrder(
                        "/status/level",
                        "/status/canRun",
                        "/node/id",
                        "/node/role",
                        "/node/state",
                        "/master/id",
                        "/master/epoch",
                        "/members/id",
                        "/members/role",
                        "/members/state",
                        "/members/health/status",
                        "/more");
        assertThat(throughNginx(node, "/actuator/ha").path("more").asText()).contains("Other machines cannot join");
        for (String section :
                List.of("status", "members", "tasks", "durable", "schedules", "history", "durable/1", "groups/x")) {
            assertThat(ask(node, "GET", "/actuator/ha/" + section, "Host: localhost"))
                    .as(section)
                    .isEqualTo("404");
        }
        assertThat(ask(node, "GET", "/ha", "Host: localhost")).isEqualTo("404");
        assertThat(ask(node, "POST", "/actuator/ha", "Host: localhost")).isIn("404", "405");
        assertThat(ask(node, "POST", "/actuator/ha/durable", "Host: localhost")).isIn("404", "405");
        assertThat(ask(node, "GET", "/actuator/ha", "Host: evil.example")).isEqualTo("404");
    }

    @Proof
    @ParameterizedTest
    @EnumSource(
            value = WebApplicationType.class,
            names = {"SERVLET", "REACTIVE"})
    void aManagementPortShowsOnlyTheOverviewRegardlessOfOtherSettings(WebApplicationType type) throws Exception {
        try (ConfigurableApplicationContext node = start(
                type,
                "management.server.port=0",
                // Tomcat and Netty are both on the class path, and both offer a management server.
                "spring.main.allow-bean-definition-overriding=true",
                "management.endpoint.ha.access=unrestricted",
                "management.endpoint.health.show-details=always",
                "spring.autoconfigure.exclude=",
                // An IDE sets these.
                "spring.jmx.enabled=true",
                "spring.jmx.unique-names=true",
                "management.endpoints.jmx.exposure.include=*")) {
            assertShowsOnlyTheOverview(node);

            Set<String> leaves = new HashSet<>();
            collectLeaves("", throughNginx(node, "/actuator/health").at("/components/ha/details"), leaves);
            assertThat(leaves)
                    .containsExactlyInAnyOrder(
                            "/node",
                            "/role",
                            "/master",
                            "/epoch",
                            "/members",
                            "/coordination",
                            "/status/level",
                            "/status/canRun");
            assertThat(node.getBean(JmxEndpointsSupplier.class).getEndpoints())
                    .filteredOn(endpoint -> endpoint.getEndpointId().toString().equals("ha"))
                    .singleElement()
                    .satisfies(endpoint -> assertThat(endpoint.getOperations()).hasSizeGreaterThan(1));
        }
    }

    @Proof
    @ParameterizedTest
    @ValueSource(strings = {"ha.console.enabled=true", "management.endpoints.web.exposure.include=*"})
    void enablingTheConsoleOrExposingTheEndpointExplicitlyShowsTheFullReport(String property) throws Exception {
        try (ConfigurableApplicationContext node =
                start(WebApplicationType.SERVLET, property, "management.endpoint.health.show-details=always")) {
            assertThat(throughNginx(node, "/actuator/ha").has("events")).isTrue();
            assertThat(ask(node, "GET", "/actuator/ha/node", "Host: localhost")).isEqualTo("200");
            assertThat(throughNginx(node, "/actuator/health")
                            .at("/components/ha/details/status")
                            .fieldNames())
                    .toIterable()
                    .containsExactlyInAnyOrder("level", "canRun");
        }
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void withAnExternalZooKeeperTheLogNamesTheExposureProperty(CapturedOutput output) throws Exception {
        try (TestingServer zooKeeper = TestZooKeeper.start(100);
                ConfigurableApplicationContext node = start(
                        WebApplicationType.SERVLET,
                        TestNodes.KEY,
                        "ha.zookeeper.connect-string=" + zooKeeper.getConnectString(),
                        "ha.console.enabled=true",
                        "logging.level.org.hatask=INFO")) {
            assertThat(ask(node, "GET", "/actuator/ha", "Host: localhost")).isEqualTo("404");
            assertThat(output).containsOnlyOnce("add ha to management.endpoints.web.exposure.include");
            await().untilAsserted(() -> assertThat(output.toString().lines())
                    .as("the first connection has no duration")
                    .anyMatch(line -> line.endsWith("Connected to ZooKeeper at " + zooKeeper.getConnectString())));
        }
    }

    /** Jersey serves every endpoint that Spring Boot discovers, and only in an application without a {@code DispatcherServlet}. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aServletApplicationWithoutSpringMvcExposesNothingThoughWebFluxIsOnItsClassPath(boolean console)
            throws Exception {
        try (ConfigurableApplicationContext node =
                start(WithoutSpringMvc.class, WebApplicationType.SERVLET, "ha.console.enabled=" + console)) {
            assertThat(node.getBeanNamesForType(DispatcherServlet.class)).isEmpty();
            assertThat(node.getBean(WebEndpointsSupplier.class).getEndpoints())
                    .extracting(endpoint -> endpoint.getEndpointId().toString())
                    .containsExactly("health");
        }
    }

    @Test
    void theStatusSaysThatOtherMachinesCannotJoin() throws Exception {
        try (ConfigurableApplicationContext node =
                start(WebApplicationType.SERVLET, "management.endpoints.web.exposure.include=ha")) {
            assertThat(throughNginx(node, "/actuator/ha").at("/status/summary").asText())
                    .contains("Other machines cannot join");
            assertThat(throughNginx(node, "/actuator/ha/status").path("summary").asText())
                    .contains("Other machines cannot join");
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = WebApplicationType.class,
            names = {"SERVLET", "REACTIVE"})
    void withoutSettingsAnUndetectedProxyGetsOnlyTheOverview(WebApplicationType type) throws Exception {
        try (ConfigurableApplicationContext node = start(type)) {
            assertShowsOnlyTheOverview(node);

            String unexposed = ask(node, "GET", "/actuator/env", "Host: localhost");
            for (String path :
                    new String[] {"/actuator/ha", "/actuator/ha/node", "/actuator/%68a", "/actuator/ha;x=y"}) {
                assertThat(ask(node, "GET", path, "Host: localhost", "X-Forwarded-For: 127.0.0.1"))
                        .as(path)
                        .isEqualTo(unexposed);
                assertThat(ask(node, "GET", path, "Host: evil.example"))
                        .as(path)
                        .isEqualTo(unexposed);
            }
            assertThat(ask(node, "GET", "/actuator/health", "Host: evil.example", "X-Forwarded-For: 10.0.0.9"))
                    .isNotEqualTo(unexposed);
        }
    }

    @Test
    void aDetectedProxyGetsNothingEvenWithTheConsole() throws Exception {
        try (ConfigurableApplicationContext node =
                start(BehindProxy.class, WebApplicationType.SERVLET, "ha.console.enabled=true")) {
            assertThat(ask(node, "GET", "/actuator/ha", "Host: localhost")).isEqualTo("200");
            assertThat(ask(node, "GET", "/actuator/ha", "Host: localhost", "X-Forwarded-For: 203.0.113.9"))
                    .isEqualTo("404");
            // HAProxy forwards the original Host header.
            assertThat(ask(node, "GET", "/actuator/ha", "Host: 203.0.113.5")).isEqualTo("404");
            // nginx with only proxy_pass configured.
            assertThat(send(node, "GET /actuator/ha HTTP/1.0", "Host: 127.0.0.1"))
                    .isEqualTo("404");
        }
    }

    @ParameterizedTest
    @CsvSource({"SERVLET, web-server", "SERVLET, framework", "REACTIVE, web-server", "REACTIVE, framework"})
    void anApplicationThatEvaluatesTheHeadersOfProxiesExposesNothingByDefault(WebApplicationType type, String strategy)
            throws Exception {
        try (ConfigurableApplicationContext node =
                start(type, "ha.console.enabled=true", "server.request.header.forwarded.strategy=" + strategy)) {
            assertThat(ask(node, "GET", "/actuator/ha", "Host: localhost", "X-Forwarded-For: 127.0.0.1, 10.0.0.5"))
                    .isEqualTo("404");
            assertThat(ask(node, "GET", "/actuator/ha", "Host: localhost")).isEqualTo("404");
        }
    }

    @Test
    void theDefaultExposureGivesALocalRequestNeitherDetailsNorCommands() throws Exception {
        try (ConfigurableApplicationContext node = start(
                WebApplicationType.SERVLET, "ha.console.enabled=true", "management.endpoint.ha.access=unrestricted")) {
            assertThat(throughNginx(node, "/actuator/ha").path("detailsHidden").asText())
                    .contains("management.endpoint.ha.show-details=always");
            assertThat(ask(node, "POST", "/actuator/ha", "Host: localhost")).isEqualTo("403");
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = WebApplicationType.class,
            names = {"SERVLET", "REACTIVE"})
    void aDnsRebindingPageCannotSendCommands(WebApplicationType type) throws Exception {
        try (ConfigurableApplicationContext node = start(
                type,
                "management.endpoints.web.exposure.include=ha",
                "management.endpoint.ha.access=unrestricted",
                "management.endpoint.ha.command-roles=*",
                "ha.election.wait=100ms")) {
            assertThat(ask(node, "POST", "/actuator/ha", "Host: evil.example", "X-Forwarded-Host: localhost"))
                    .isEqualTo("403");
            assertThat(ask(node, "GET", "/actuator/ha", "Host: anybody.example"))
                    .isEqualTo("200");
            assertThat(ask(node, "POST", "/actuator/ha", "Host: localhost:8080"))
                    .isNotEqualTo("403");
        }
    }

    @Test
    void commandsAreCheckedForTheirHostWithoutSpringMvcToo() throws Exception {
        try (ConfigurableApplicationContext node = start(
                WithAnotherServlet.class, WebApplicationType.SERVLET, "management.endpoints.web.exposure.include=ha")) {
            for (String path : List.of("/api/actuator/ha", "/api/actuator/%68a;x=y/durable")) {
                assertThat(ask(node, "POST", path, "Host: evil.example")).isEqualTo("403");
                assertThat(ask(node, "POST", path, "Host: localhost")).isEqualTo("200");
                assertThat(ask(node, "GET", path, "Host: evil.example")).isEqualTo("200");
            }
            assertThat(ask(node, "POST", "/api/actuator/hats", "Host: evil.example"))
                    .isEqualTo("200");
        }
    }
}
