package org.hatask.internal.actuator.alert;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@ExtendWith(OutputCaptureExtension.class)
@Timeout(60)
class WebhookTest {

    private static final String TEMPLATE = "{\"content\":\"{text}\"}";
    private static final Duration LONG = Duration.ofSeconds(30);

    private final HttpClient http = HttpClient.newHttpClient();
    private final AtomicReference<String> received = new AtomicReference<>();
    private HttpServer server;
    private Webhook webhook;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.start();
        webhook = new Webhook(
                "http://127.0.0.1:" + server.getAddress().getPort() + "/secret-path?key=secret-key", TEMPLATE);
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private HttpHandler respond(int status, String body) {
        return exchange -> {
            received.set(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            exchange.sendResponseHeaders(status, 0);
            exchange.getResponseBody().write(body.getBytes(UTF_8));
            exchange.close();
        };
    }

    @Test
    void theTextIsEscapedAndTheStartOfTheResponseIsLogged(CapturedOutput log) throws Exception {
        server.createContext("/", respond(200, "{\"errcode\":0}" + "x".repeat(100_000)));

        assertThat(webhook.post(http, "\"错\"\n\\ $1 {text}", LONG).accepted()).isTrue();

        assertThat(received).hasValue("{\"content\":\"\\\"错\\\"\\n\\\\ $1 {text}\"}");
        assertThat(log).contains("status 200, response '{\"errcode\":0}").doesNotContain("x".repeat(300));
    }

    @Test
    void onlyQuotesBackslashesAndControlCharactersAreEscaped() throws Exception {
        server.createContext("/", respond(200, ""));

        webhook.post(http, "a/b \t\u001f é😀", LONG);

        assertThat(received).hasValue("{\"content\":\"a/b \\t\\u001F é😀\"}");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"errcode":130101} | false
            {"errcode":-1}     | true
            {"code":11232}     | false
            {"errcode":310000} | true
            {"code":"9499"}    | true
            """)
    void anErrorCodeWithStatus200IsAFailureAndBlamesTheTextUnlessTheChatIsBusy(String response, boolean refused)
            throws Exception {
        server.createContext("/", respond(200, response));

        assertThat(webhook.post(http, "text", LONG)).isEqualTo(new Webhook.Result(false, refused, Duration.ZERO));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "ok",
                "1",
                "{\"code\":0,\"data\":{\"code\":7}}",
                "{\"code\":200}",
                "{\"code\":\"ok\",\"errcode\":{}}"
            })
    void otherResponsesWithStatus200AreSuccesses(String response) throws Exception {
        server.createContext("/", respond(200, response));

        assertThat(webhook.post(http, "text", LONG).accepted()).isTrue();
    }

    @Test
    void failuresAreLoggedWithoutTheUrl(CapturedOutput log) throws Exception {
        server.createContext("/", respond(404, "Cannot POST /secret-path?key=secret-key"));
        assertThat(webhook.post(http, "text", LONG).accepted()).isFalse();
        assertThat(new Webhook("http://127.0.0.1:1/secret-path", TEMPLATE)
                        .post(http, "text", LONG)
                        .accepted())
                .isFalse();

        assertThat(log)
                .contains("status 404, response 'Cannot POST", "ConnectException")
                .doesNotContain("secret");
    }

    @Test
    void aResponseThatNeverEndsTimesOut(CapturedOutput log) throws Exception {
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().flush();
        });

        assertThat(webhook.post(http, "text", Duration.ofMillis(300)).accepted())
                .isFalse();
        assertThat(log).contains("no response within 300ms");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"https://chat/t0ken with space", "ftp://chat/t0ken", "chat/t0ken", "https:///t0ken", "${t0ken}"})
    void anInvalidUrlIsRejectedAndNotShown(String url) {
        assertThatThrownBy(() -> new Webhook(url, TEMPLATE))
                .hasMessageContaining("ha.alerts.webhook-url")
                .hasMessageNotContaining("t0ken")
                .hasNoCause();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{\"text\":\"fixed\"}", "{\"text\":{text}}", "text={text}", "{\"text\":\"{text}\"}}"})
    void anInvalidTemplateIsRejected(String template) {
        assertThatThrownBy(() -> new Webhook("https://chat/hook", template)).hasMessageContaining("ha.alerts.body");
    }
}
