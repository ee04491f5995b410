package org.hatask.integration.actuator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import org.hatask.integration.EndpointClient;
import org.hatask.integration.OnNetty;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.support.EachGeneration;
import org.hatask.support.Extended;
import org.hatask.support.net.TestHttp;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Sends large commands to applications that accept large requests themselves. */
@EachGeneration
@Extended
@Timeout(120)
class LargeCommandsTest {

    private static final int LIMIT = 64 * 1024;
    private static final TestHttp HTTP = new TestHttp();

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(Uploads.class)
    static class Application {}

    @Configuration(proxyBeanMethods = false)
    @Import({Application.class, OnNetty.class})
    static class Reactive {}

    @RestController
    static class Uploads {

        @PostMapping("/upload")
        String upload(@RequestBody String body) {
            return String.valueOf(body.length());
        }
    }

    private static TestNodes nodes;

    @BeforeAll
    static void start() throws Exception {
        nodes = new TestNodes(
                Application.class,
                "management.endpoint.ha.access=unrestricted",
                "spring.http.codecs.max-in-memory-size=100MB");
        nodes.start("mvc");
        nodes.start(Reactive.class, "webflux", OnNetty.REACTIVE);
        nodes.awaitAgreement();
    }

    @AfterAll
    static void stop() throws Exception {
        nodes.close();
    }

    /** Sends a command without an action, which the endpoint can only report after it has read the body. */
    private static HttpResponse<String> post(String node, String path, int bytes, boolean chunked) throws Exception {
        String why = "x".repeat(bytes - "{'why':''}".length());
        BodyPublisher body = BodyPublishers.ofString("{\"why\":\"" + why + "\"}");
        return HTTP.send(HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + nodes.port(node) + path))
                .header("Content-Type", "application/json")
                .POST(chunked ? BodyPublishers.fromPublisher(body) : body)
                .build());
    }

    @ParameterizedTest
    @CsvSource({"mvc, false", "mvc, true", "webflux, false", "webflux, true"})
    void aBodyAboveTheLimitIsRefused(String node, boolean chunked) throws Exception {
        for (int bytes : new int[] {LIMIT + 1, 38_000_000}) {
            for (String path : new String[] {"/actuator/ha", "/actuator/ha/durable"}) {
                HttpResponse<String> response = post(node, path, bytes, chunked);

                assertThat(response.statusCode()).isEqualTo(413);
                assertThat(response.body()).contains("the limit of 64 KiB");
            }
        }

        assertThat(post(node, "/actuator/ha", LIMIT, chunked).body()).contains("'action' must be");
    }

    @ParameterizedTest
    @ValueSource(strings = {"mvc", "webflux"})
    void theRefusalDoesNotWaitForTheBody(String node) throws Exception {
        String head = """
                POST /actuator/ha HTTP/1.1\r
                Host: localhost\r
                Content-Type: application/json\r
                Content-Length: 38000000\r
                \r
                """;
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), nodes.port(node))) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream().write(head.getBytes(UTF_8));

            assertThat(new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8)).readLine())
                    .startsWith("HTTP/1.1 413");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"mvc", "webflux"})
    void aCommandNeedsNoBody(String node) throws Exception {
        assertThat(new EndpointClient(nodes.port(node)).post("?action=drain", "", 400))
                .startsWith("'node' must be");
    }

    @ParameterizedTest
    @ValueSource(strings = {"mvc", "webflux"})
    void theApplicationStillGetsLargeBodies(String node) throws Exception {
        assertThat(post(node, "/upload", 1_000_000, false).body()).isEqualTo("1000000");
    }
}
