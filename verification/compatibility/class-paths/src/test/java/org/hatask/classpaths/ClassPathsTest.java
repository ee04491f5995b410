package org.hatask.classpaths;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.example.minimal.MinimalApplication;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.curator.test.TestingServer;
import org.hatask.support.Extended;
import org.hatask.support.Proof;
import org.hatask.support.TestZooKeeper;
import org.hatask.support.net.TestHttp;
import org.hatask.support.process.JavaProcess;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Starts {@link MinimalApplication} with one optional library and one web stack. The other test applications have almost every
 * library, and so cannot show that HA Task loads a class of a missing one.
 */
@Execution(ExecutionMode.CONCURRENT)
class ClassPathsTest {

    private static final Pattern FINISHED = Pattern.compile(Pattern.quote(MinimalApplication.FINISHED) + "(\\d+)\\.");
    private static final String TIME = "\\d{4}-\\d\\d-\\d\\dT.*Z";
    private static final TestHttp HTTP = new TestHttp();

    private static TestingServer zooKeeper;

    @BeforeAll
    static void startZooKeeper() throws Exception {
        zooKeeper = TestZooKeeper.start(2000);
    }

    @AfterAll
    static void stopZooKeeper() throws IOException {
        zooKeeper.close();
    }

    @Extended
    @ParameterizedTest
    @CsvSource({"BOOT4, WEBFLUX, SECURITY", "BOOT4, JERSEY, JDBC", "BOOT3, NONE, NONE"})
    void anOrdinaryApplicationRunsItsTasks(Generation generation, WebStack web, Library library) throws Exception {
        check(generation, web, library);
    }

    @Proof
    @ParameterizedTest
    @MethodSource("table")
    void eachLibraryWorksWithoutTheOthers(Generation generation, WebStack web, Library library) throws Exception {
        check(generation, web, library);
    }

    /**
     * Returns the rows for the proof, in which the generations alternate. A start takes about ten seconds of processor time, so all
     * combinations run only with {@code -Dall-class-paths}.
     */
    static List<Arguments> table() {
        boolean all = Boolean.getBoolean("all-class-paths");
        List<Arguments> rows = new ArrayList<>();
        for (Library library : Library.values()) {
            int turn = library.ordinal();
            for (WebStack web : all ? List.of(WebStack.values()) : webStacks(library)) {
                Generation next = Generation.values()[turn++ % 2];
                for (Generation generation : all ? List.of(Generation.values()) : List.of(next)) {
                    rows.add(Arguments.of(generation, web, library));
                }
            }
        }
        return rows;
    }

    /** Spring Security has classes for each web stack. The other libraries take the stacks in turn. */
    private static List<WebStack> webStacks(Library library) {
        return switch (library) {
            case NONE, SECURITY, OAUTH2 -> List.of(WebStack.values());
            default -> List.of(WebStack.NONE, WebStack.values()[1 + library.ordinal() % 3]);
        };
    }

    private static void check(Generation generation, WebStack web, Library library) throws Exception {
        try (JavaProcess node = start(generation, web, library)) {
            node.await(
                    "its tasks have finished",
                    Duration.ofMinutes(3),
                    () -> FINISHED.matcher(node.log()).find());

            assertThat(node.log())
                    .contains("Copied: true", "Refused: sold out", "User: " + (library.hasUsers() ? "anna" : "none"));
            if (library.hasTaskStore()) {
                assertThat(node.log()).contains("Stored: tea");
            }
            if (web != WebStack.NONE) {
                Matcher port = FINISHED.matcher(node.log());
                assertThat(port.find()).isTrue();
                checkEndpoint("http://127.0.0.1:" + port.group(1), web, library);
            }
            assertThat(node.log()).doesNotContain("NoClassDefFoundError", "ClassNotFoundException", " ERROR ");
        }
    }

    private static JavaProcess start(Generation generation, WebStack web, Library library) throws IOException {
        String name = generation + "-" + web + "-" + library;
        List<String> artifactIds = new ArrayList<>(web.artifactIds(generation));
        artifactIds.addAll(library.artifactIds(generation));
        List<Path> classPath = new ArrayList<>(List.of(Path.of("target", "test-classes")));
        classPath.addAll(generation.classPath(artifactIds));
        Path directory = Files.createTempDirectory(name + "-");
        return JavaProcess.mainClass(MinimalApplication.class.getName())
                .name(name)
                .classPath(classPath)
                .lightweight()
                .logFile(directory.resolve("node.log"))
                .arguments(
                        "--server.address=127.0.0.1",
                        "--server.port=0",
                        "--spring.security.user.password=secret",
                        "--spring.security.user.roles=OPERATOR",
                        "--management.endpoints.web.exposure.include=health,ha",
                        "--management.endpoint.ha.access=unrestricted",
                        "--management.endpoint.ha.command-roles=*",
                        // The application has no message broker.
                        "--management.health.jms.enabled=false",
                        "--spring.jpa.open-in-view=false",
                        "--ha.cluster=" + directory.getFileName(),
                        "--ha.node.host=127.0.0.1",
                        "--ha.console.enabled=true",
                        "--ha.security.key=" + Base64.getEncoder().encodeToString(SecureRandom.getSeed(32)),
                        "--ha.zookeeper.connect-string=" + zooKeeper.getConnectString(),
                        "--minimal.own-data-source=" + (library == Library.JDBC_WITHOUT_POOL))
                .arguments(library.hasTaskStore() ? List.of("--ha.task-store.type=jdbc") : List.of())
                .start();
    }

    private static void checkEndpoint(String node, WebStack web, Library library) throws Exception {
        assertThat(json(request(node + "/actuator/health")).path("status").asText())
                .isEqualTo("UP");
        assertThat(json(request(node + "/actuator/ha")).path("now").asText()).matches(TIME);
        if (library != Library.OAUTH2) {
            assertThat(json(request(node + "/actuator/ha")).has("detailsHidden"))
                    .as("only an application with a login knows the operator")
                    .isEqualTo(library != Library.SECURITY);
        }
        if (web != WebStack.JERSEY) {
            assertThat(send(request(node + "/ha")).statusCode()).isEqualTo(200);
        }
        if (library.hasTaskStore()) {
            checkCommands(node + "/actuator/ha/durable");
        }
    }

    /** Another site can make a browser send a request without a type, or with the type of a form. */
    private static void checkCommands(String section) throws Exception {
        String forged = section + "?action=cancel&state=PENDING";
        assertThat(send(request(forged).POST(BodyPublishers.noBody())).statusCode())
                .isEqualTo(415);
        assertThat(send(post(forged, "text/plain", "")).statusCode()).isEqualTo(415);

        JsonNode result = json(post(section, "application/json", "{\"action\": \"cancel\", \"state\": \"PENDING\"}"));

        assertThat(result.path("changed").asInt()).as(result.toString()).isEqualTo(1);
        assertThat(result.path("asOf").asText()).matches(TIME);
    }

    private static HttpRequest.Builder request(String uri) {
        return HttpRequest.newBuilder(URI.create(uri))
                .timeout(Duration.ofMinutes(1))
                .header("Authorization", "Basic " + Base64.getEncoder().encodeToString("user:secret".getBytes(UTF_8)));
    }

    private static HttpRequest.Builder post(String uri, String type, String body) {
        return request(uri).header("Content-Type", type).POST(BodyPublishers.ofString(body));
    }

    private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
        return HTTP.send(request.build());
    }

    private static JsonNode json(HttpRequest.Builder request) throws Exception {
        HttpResponse<String> response = send(request);
        assertThat(response.statusCode()).as(response + " " + response.body()).isEqualTo(200);
        return new ObjectMapper().readTree(response.body());
    }
}
