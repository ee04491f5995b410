package org.hatask.neighbours;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.traced.TracedApplication;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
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
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.support.net.TestHttp;
import org.hatask.support.process.FreePorts;
import org.hatask.support.process.JavaProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs two nodes of {@link TracedApplication} under the agents of OpenTelemetry and of TransmittableThreadLocal. The spans go to the logs
 * in {@code target}. Each request has its own trace, and every second one has its own tenant.
 */
@Proof
@Timeout(900)
@NeedsDatabase(DatabaseKind.POSTGRESQL)
class AgentsTest {

    private static final int REQUESTS = 40;
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final String KEY = Base64.getEncoder().encodeToString(SecureRandom.getSeed(32));
    private static final String HIKARI = "com.zaxxer.hikari.HikariDataSource";
    private static final String OWN_SCOPE = "org.hatask";
    private static final String AGENT_LOG = "agent-log";
    private static final TestHttp HTTP = new TestHttp();
    private static final ObjectMapper JSON = new ObjectMapper();

    /** The kinds of work that have no caller whose context they could get. */
    private static final Set<String> WITHOUT_CALLER = Set.of("schedule", "event", "cancellation");

    private final DatabaseServer database;
    private final List<JavaProcess> nodes = new ArrayList<>();
    private final int[] ports = {FreePorts.one(), FreePorts.one()};

    AgentsTest(DatabaseServer database) {
        this.database = database;
    }

    /** The context that a piece of work has logged. A missing value is {@code "null"}. */
    private record Work(String kind, int request, String registered, String unregistered, String trace) {}

    private record Span(String service, String scope, String name, String trace, boolean isRoot, String thread) {}

    @AfterEach
    void stopNodes() {
        nodes.forEach(JavaProcess::close);
    }

    @ParameterizedTest
    @EnumSource
    void eachPieceOfWorkHasItsOwnContext(AgentSetup setup) throws Exception {
        nodes.add(start(setup, 0));
        nodes.add(start(setup, 1));
        nodes.forEach(
                node -> node.await("it is ready", PATIENCE, () -> node.log().contains("Started TracedApplication")));

        sendRequests();
        await().atMost(PATIENCE).untilAsserted(() -> {
            assertThat(work()).filteredOn(work -> work.kind().equals("durable")).hasSizeGreaterThanOrEqualTo(REQUESTS);
            assertThat(work()).anyMatch(work -> work.kind().equals("cancellation"));
            assertThat(failures()).anyMatch(line -> requestOf(line) == 0).anyMatch(line -> requestOf(line) == REQUESTS);
        });
        causeEventsInARequest();
        // The agent stops tracing in its own shutdown hook, while the node can still start a scheduled run.
        List<Work> beforeShutdown = List.copyOf(work());
        // A node exports its last spans when it stops.
        nodes.forEach(JavaProcess::terminate);
        nodes.forEach(node -> node.awaitExit(PATIENCE));

        SoftAssertions.assertSoftly(softly -> {
            work().forEach(work -> checkContext(softly, work, setup.hasApi()));
            softly.assertThat(lines().filter(line -> setup.hasApi() && line.has("trace_id")))
                    .as("the lines of the engine's timers")
                    .noneMatch(line -> line.path("thread_name").asText().equals("ha-coordination"));
            failures().forEach(line -> checkFailure(softly, line, setup.hasApi()));
            nodes.forEach(node -> softly.assertThat(node.log().contains("runs without the context value"))
                    .as("a warning about a context value")
                    .isFalse());
        });
        if (setup.hasApi()) {
            checkSpans(beforeShutdown);
        }
    }

    private static void checkContext(SoftAssertions softly, Work work, boolean hasApi) {
        boolean hasCaller = !WITHOUT_CALLER.contains(work.kind());
        String ownTenant = tenant(work.request());
        String ownTrace = trace(work.request());
        softly.assertThat(work.registered()).as("%s", work).isEqualTo(hasCaller ? ownTenant : "null");
        // A callback on a future that is already complete runs on the request's thread.
        softly.assertThat(work.unregistered())
                .as("%s", work)
                .isIn("null", work.kind().equals("callback") ? ownTenant : "null");
        if (hasApi && hasCaller) {
            softly.assertThat(work.trace()).as("%s", work).isEqualTo(ownTrace);
        } else if (!hasApi || !work.kind().equals("schedule")) {
            softly.assertThat(work.trace()).as("%s", work).isIn("null", ownTrace);
        }
    }

    private void checkFailure(SoftAssertions softly, JsonNode line, boolean hasApi) {
        List<JsonNode> ownLines = lines().filter(
                        other -> other.path("ha.task.id").equals(line.get("ha.task.id")))
                .filter(other -> other.path("logger_name").asText().endsWith(".Tenants"))
                .toList();
        softly.assertThat(ownLines)
                .as("the lines of the task of %s", line.get("message"))
                .isNotEmpty();
        softly.assertThat(line.has("trace_id"))
                .as("a trace id in %s", line.get("message"))
                .isEqualTo(hasApi);
        softly.assertThat(ownLines)
                .anyMatch(own -> Stream.of("ha.task.name", "ha.task.attempt", "trace_id")
                        .allMatch(field -> own.path(field).equals(line.path(field))));
    }

    private void checkSpans(List<Work> beforeShutdown) throws IOException {
        List<Span> spans = spans();
        assertThat(spans).extracting(Span::service).containsOnly("shop");
        assertThat(spans)
                .as("the traces that neither a request nor the start of the application has caused")
                .filteredOn(span -> span.isRoot() && !span.thread().equals("main"))
                .extracting(Span::name)
                .containsOnly("desk.tick run");
        assertThat(beforeShutdown)
                .filteredOn(work -> work.kind().equals("schedule"))
                .extracting(Work::trace)
                .isNotEmpty()
                .doesNotHaveDuplicates()
                .doesNotContain("null")
                .noneMatch(trace -> trace.startsWith("abcdef"));
        for (int request = 1; request <= REQUESTS; request++) {
            String trace = trace(request);
            List<Span> ofRequest =
                    spans.stream().filter(span -> span.trace().equals(trace)).toList();
            assertThat(ofRequest)
                    .extracting(Span::name)
                    .containsOnlyOnce("desk.call", "desk.future", "desk.store submit", "desk.store run");
            assertThat(ofRequest)
                    .filteredOn(span -> !span.scope().equals(OWN_SCOPE))
                    .extracting(Span::name)
                    .containsExactly("GET /work");
        }
        assertThat(spans)
                .as("the spans of a remote call")
                .anyMatch(span -> span.name().equals("desk.call run"));
    }

    private void sendRequests() {
        IntStream.rangeClosed(1, REQUESTS)
                .mapToObj(number -> HTTP.sendAsync(
                        request(number, "/work?request=" + number).build()))
                .toList()
                .forEach(response -> assertThat(response.join().statusCode()).isEqualTo(200));
    }

    /** Drains the second node, which changes its readiness, and the master if that node was the master. */
    private void causeEventsInARequest() throws Exception {
        long before =
                work().stream().filter(work -> work.kind().equals("event")).count();
        HttpResponse<String> response = HTTP.send(request(REQUESTS + 1, "/actuator/ha")
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString("{\"action\": \"drain\", \"node\": \"n1\"}"))
                .build());
        assertThat(response.statusCode()).as(response.body()).isLessThan(300);
        await().atMost(PATIENCE)
                .until(() -> work().stream()
                                .filter(work -> work.kind().equals("event"))
                                .count()
                        > before);
    }

    private HttpRequest.Builder request(int number, String path) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + ports[1] + path))
                .header("traceparent", "00-" + trace(number) + "-1111111111111111-01");
        return tenant(number).equals("null") ? request : request.header("tenant", tenant(number));
    }

    private static String trace(int request) {
        return "abcdef%026d".formatted(request);
    }

    private static String tenant(int request) {
        return request % 2 == 0 ? "null" : "tenant-" + request;
    }

    private JavaProcess start(AgentSetup setup, int index) throws IOException {
        List<Path> classPath = new ArrayList<>(List.of(Path.of("target", "test-classes")));
        List<String> agents = new ArrayList<>();
        for (Path jar : ClassPaths.read(setup.name())) {
            if (jar.getFileName().toString().matches("(opentelemetry-javaagent|transmittable-thread-local)-.*")) {
                agents.add("-javaagent:" + jar);
            } else {
                classPath.add(jar);
            }
        }
        assertThat(agents).hasSize(2);
        Path directory = Files.createTempDirectory(setup + "-");
        return JavaProcess.mainClass(TracedApplication.class.getName())
                .name(setup + "-" + index)
                .classPath(classPath)
                .lightweight()
                .virtualThreads(setup.virtualThreads)
                .options(agents)
                .options(
                        "-Dotel.service.name=shop",
                        "-Dotel.traces.exporter=logging-otlp",
                        "-Dotel.metrics.exporter=none",
                        "-Dotel.logs.exporter=none")
                .logFile(directory.resolve("log"))
                .errorFile(directory.resolve(AGENT_LOG))
                .arguments(
                        "--logging.structured.format.console=logstash",
                        "--spring.datasource.url=" + database.url(),
                        "--spring.datasource.username=" + database.user(),
                        // HA Task borrows its connections from any other data source than HikariCP's.
                        "--spring.datasource.type=" + (index == 0 ? HIKARI : "org.postgresql.ds.PGSimpleDataSource"),
                        "--server.address=127.0.0.1",
                        "--server.port=" + ports[index],
                        "--management.endpoints.web.exposure.include=health,ha",
                        "--management.endpoint.ha.access=unrestricted",
                        "--management.endpoint.ha.command-roles=*",
                        // HA Task polls this group, whose indicator runs the query.
                        "--management.endpoint.health.group.readiness.include=db",
                        "--spring.datasource.hikari.connection-test-query=SELECT 1",
                        "--ha.cluster=" + setup,
                        "--ha.coordination.type=jdbc",
                        "--ha.jdbc.initialize-schema=always",
                        "--ha.node.id=n" + index,
                        "--ha.node.host=127.0.0.1",
                        "--ha.link.port=" + FreePorts.one(),
                        "--ha.security.key=" + KEY)
                .start();
    }

    private List<Work> work() {
        return lines().filter(line -> line.path("logger_name").asText().endsWith(".Tenants"))
                .map(line -> {
                    String[] words = line.get("message").asText().split(" ");
                    String trace = line.path("trace_id").asText("null");
                    return new Work(words[0], Integer.parseInt(words[1]), words[2], words[3], trace);
                })
                .toList();
    }

    /** Returns the log lines with the exception of a task. */
    private List<JsonNode> failures() {
        return lines().filter(line -> line.path("stack_trace").asText().contains("Exception: broken "))
                .toList();
    }

    private static int requestOf(JsonNode failure) {
        return Integer.parseInt(failure.get("stack_trace").asText().replaceFirst("(?s).*?broken (\\d+).*", "$1"));
    }

    private List<Span> spans() throws IOException {
        List<JsonNode> exports = new ArrayList<>();
        for (JavaProcess node : nodes) {
            exports.addAll(jsonIn(Files.readString(node.logFile().resolveSibling(AGENT_LOG))).toList());
        }
        List<Span> spans = new ArrayList<>();
        exports.stream().filter(line -> line.has("scopeSpans")).forEach(export -> {
            String service = attribute(export.get("resource"), "service.name");
            for (JsonNode scope : export.get("scopeSpans")) {
                for (JsonNode span : scope.get("spans")) {
                    spans.add(new Span(
                            service,
                            scope.at("/scope/name").asText(),
                            span.get("name").asText(),
                            span.get("traceId").asText(),
                            span.path("parentSpanId").asText().isEmpty(),
                            attribute(span, "thread.name")));
                }
            }
        });
        return spans;
    }

    private static String attribute(JsonNode owner, String key) {
        for (JsonNode attribute : owner.get("attributes")) {
            if (attribute.get("key").asText().equals(key)) {
                return attribute.at("/value/stringValue").asText();
            }
        }
        return "";
    }

    private Stream<JsonNode> lines() {
        return nodes.stream().flatMap(node -> jsonIn(node.log()));
    }

    /** The agent writes a prefix before its spans. */
    private static Stream<JsonNode> jsonIn(String log) {
        return log.lines()
                .filter(line -> line.contains("{\"") && line.endsWith("}"))
                .flatMap(line -> parse(line.substring(line.indexOf("{\""))));
    }

    private static Stream<JsonNode> parse(String text) {
        try {
            return Stream.of(JSON.readTree(text));
        } catch (JsonProcessingException stillBeingWritten) {
            return Stream.empty();
        }
    }
}
