package org.hatask.integration.actuator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.integration.EndpointClient;
import org.hatask.integration.OnNetty;
import org.hatask.integration.OwnJson;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.support.EachGeneration;
import org.hatask.support.Extended;
import org.hatask.support.net.TestHttp;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.handler.MappedInterceptor;

/**
 * Uses the endpoint of applications that have their own JSON. All nodes have unusual settings for Spring Boot's mapper. The node
 * {@code converter} also has {@link OwnJson}, and the node {@code port} has its advices and a management port.
 */
@EachGeneration
@Extended
@Timeout(120)
class EndpointJsonTest {

    private static final boolean USES_JACKSON_3 =
            !SpringBootVersion.getVersion().startsWith("3.");
    private static final TestHttp HTTP = new TestHttp();
    private static final String TIME = "\"\\d{4}-\\d\\d-\\d\\dT.*Z\"";

    /** A pattern for the JSON at a pointer in the response for a path. */
    private record Field(String path, int status, String pointer, String pattern) {}

    private static final List<Field> FIELDS = List.of(
            new Field("", 200, "/now", TIME),
            new Field("", 200, "/master/epoch", "\\d+"),
            new Field("", 200, "/members/0/masterEligible", "true"),
            new Field("", 200, "/departed", "\\[]"),
            new Field("", 200, "/tasks/0/perSecond", "\\d+\\.\\d+"),
            new Field("/status", 200, "/canRun/MASTER", "true"),
            new Field("/groups/imports", 200, "/0/since", TIME),
            new Field("/groups/imports", 200, "/0/epoch", "\\d+"),
            new Field("/schedules", 200, "/schedules/0/dueAt", TIME),
            new Field("/schedules", 200, "/schedules/0/timings/0/rate", "\"PT1H\""),
            new Field("/activity", 200, "/countCap", "\\d+"),
            new Field("/durable?limit=0", 400, "/message", "\"'limit' must .*"));

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    @WithoutLogin
    @Import(Desk.class)
    static class Application {

        /** Causes an exception that the endpoint does not expect. */
        @Bean
        OperationInvokerAdvisor fault() {
            return (endpoint, type, parameters, invoker) -> context -> {
                if (context.getArguments().containsKey("fault")) {
                    throw new IllegalStateException("a secret");
                }
                return invoker.invoke(context);
            };
        }
    }

    @Configuration(proxyBeanMethods = false)
    @Import({Application.class, OwnJson.class})
    static class WithConverter {

        @Bean
        MappedInterceptor accessRule() {
            return new MappedInterceptor(new String[] {"/actuator/ha/limits"}, new HandlerInterceptor() {
                @Override
                public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler) {
                    response.setStatus(401);
                    return false;
                }
            });
        }
    }

    @Configuration(proxyBeanMethods = false)
    @Import({Application.class, OwnJson.Envelopes.class})
    static class WithAdvices {}

    @Configuration(proxyBeanMethods = false)
    @Import({Application.class, OnNetty.class})
    static class Reactive {}

    static class Desk {

        @Scheduled(fixedRate = 1, initialDelay = 1, timeUnit = TimeUnit.HOURS)
        @HaTask(name = "close")
        public void close() {}

        @HaTask(role = Role.MASTER, group = "imports")
        public void load() {}
    }

    private static TestNodes nodes;

    @BeforeAll
    static void start() throws Exception {
        nodes = new TestNodes(
                        Application.class,
                        "management.endpoint.ha.access=unrestricted",
                        "management.endpoints.web.cors.allowed-origins=https://ops.example",
                        "spring.jackson.property-naming-strategy=SNAKE_CASE",
                        "spring.jackson.default-property-inclusion=non_empty",
                        "spring.jackson.%s.write-dates-as-timestamps=true"
                                .formatted(USES_JACKSON_3 ? "datatype.datetime" : "serialization"),
                        "spring.jackson.%s.write-numbers-as-strings=true"
                                .formatted(USES_JACKSON_3 ? "json.write" : "generator"))
                .withTasksInH2();
        nodes.start(WithConverter.class, "converter");
        nodes.start(
                WithAdvices.class,
                "port",
                "management.server.port=0",
                // Tomcat and Netty are both on the class path, and both offer a management server.
                "spring.main.allow-bean-definition-overriding=true",
                TestNodes.ALL_AUTO_CONFIGURATIONS,
                "spring.jmx.enabled=true",
                "management.endpoints.jmx.domain=endpoint-json",
                "management.endpoints.jmx.exposure.include=ha");
        nodes.start(Reactive.class, "webflux", OnNetty.REACTIVE);
        nodes.awaitAgreement();
        await().until(() ->
                endpoint("webflux").get("/schedules").path("schedules").size() == 1);
    }

    @AfterAll
    static void stop() throws Exception {
        nodes.close();
    }

    private static EndpointClient endpoint(String node) {
        return new EndpointClient(
                nodes.node(node).getEnvironment().getProperty("local.management.port", int.class, nodes.port(node)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"converter", "port", "webflux"})
    void readsKeepTheirNamesAndFormats(String node) throws Exception {
        EndpointClient endpoint = endpoint(node);
        for (Field field : FIELDS) {
            assertThat(endpoint.get(field.path()).at(field.pointer()).toString())
                    .as("%s", field)
                    .matches(field.pattern());
            assertThat(endpoint.status(field.path())).as("%s", field).isEqualTo(field.status());
        }
        assertThat(endpoint.status("/durable/unknown")).isEqualTo(404);
    }

    @ParameterizedTest
    @ValueSource(strings = {"converter", "port", "webflux"})
    void commandsArriveAndRespondUnchanged(String node) throws Exception {
        EndpointClient endpoint = endpoint(node);

        JsonNode refused = endpoint.send("", "{'action': 'promote', 'node': 'n9', 'epoch': 0, 'why': '<维护>'}", 409);
        JsonNode done = endpoint.send("/durable", "{'action': 'cancel', 'task': 'none'}", 200);

        assertThat(refused.path("why").asText()).isEqualTo("<维护>");
        assertThat(done.path("asOf").toString()).matches(TIME);
        assertThat(done.path("changed").toString()).isEqualTo("0");
        assertThat(endpoint.post("/durable", "{'action': 'cancel', 'keys': 'a'}", 400))
                .startsWith("'keys' is not");
    }

    @ParameterizedTest
    @ValueSource(strings = {"converter", "port"})
    void springMvcReportsErrorsWithoutTheApplicationsExceptionHandler(String node) throws Exception {
        EndpointClient endpoint = endpoint(node);
        for (String body : List.of("{'action'", "['cancel']", "{'task': ['a']}", "{'action': 'cancel'} {'key': 'a'}")) {
            assertThat(endpoint.post("/durable", body, 400)).as(body).startsWith("The body must be");
        }
        for (String body : List.of("", "null")) {
            assertThat(endpoint.post("", body, 400)).as(body).startsWith("'action' must be");
        }
        assertThat(endpoint.status("/status?fault=1")).isEqualTo(500);
        assertThat(endpoint.get("/status?fault=1").path("message").asText()).startsWith("The request has failed");
    }

    @Test
    void theApplicationKeepsItsJsonItsInterceptorsAndItsCorsSettings() throws Exception {
        HttpResponse<String> echo = send(request("/echo")
                .header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString("{\"a\": \"<\"}")));
        HttpResponse<String> report = send(
                request("/actuator/ha").header("Origin", "https://ops.example").header("Accept", "application/json"));

        assertThat(echo.body()).isEqualTo("{\"data\":{\"request\":\"{a=&lt;}\"}}");
        assertThat(endpoint("converter").status("/limits")).isEqualTo(401);
        assertThat(report.headers().firstValue("Access-Control-Allow-Origin")).hasValue("https://ops.example");
        assertThat(report.headers().firstValue("Content-Type")).hasValue("application/json");
        assertThat(report.body()).contains("\"standby\":null");
    }

    @Test
    void jmxReturnsTheSameReport() throws Exception {
        Object report = nodes.bean("port", MBeanServer.class)
                .invoke(new ObjectName("endpoint-json:type=Endpoint,name=Ha"), "report", new Object[0], new String[0]);

        JsonNode json = new ObjectMapper().valueToTree(report);
        assertThat(report.getClass().getPackageName()).isEqualTo("java.util");
        assertThat(json.path("now").toString()).matches(TIME);
        assertThat(json.at("/tasks/0/perSecond").isMissingNode()).isFalse();
    }

    private static HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + nodes.port("converter") + path));
    }

    private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
        return HTTP.send(request.build());
    }
}
