package org.hatask.internal.actuator.alert;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.hatask.HaException;
import org.hatask.internal.config.ConfigurationException;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.text.Durations;
import org.hatask.internal.text.OneLine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.core.io.JsonStringEncoder;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.MissingNode;

/** Posts messages to a chat. The URL is a secret, so no log line or exception contains it. Immutable. */
public final class Webhook {

    private static final Logger log = LoggerFactory.getLogger(Webhook.class);

    private static final ObjectMapper JSON = JsonMapper.builderWithJackson2Defaults()
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();

    private static final String PLACEHOLDER = "{text}";
    private static final int MAX_RESPONSE_BYTES = 4096;
    private static final int MAX_LOGGED_LENGTH = 200;

    /** A shorter part of the URL is a word such as "send", and not a token. */
    private static final int MIN_TOKEN_LENGTH = 8;

    /** The statuses of a chat that is busy or unreachable, whatever the text. */
    private static final Set<Integer> UNAVAILABLE = Set.of(429, 502, 503, 504);

    /** The codes with which DingTalk, WeCom and Feishu report their rate limit, in a response with status 200. */
    private static final Set<Long> BUSY_CODES = Set.of(130101L, 410100L, 45009L, 11232L);

    /** Keeps a wrong header from ending the alerts for good. */
    private static final Duration MAX_RETRY_AFTER = Duration.ofHours(1);

    /**
     * The result of posting one message.
     *
     * @param refused whether the chat has responded with an error that the text may have caused
     * @param retryAfter the pause that the chat has asked for, or zero
     */
    record Result(boolean accepted, boolean refused, Duration retryAfter) {}

    private final URI url;
    private final String template;

    /** @throws HaException if the URL or the template is invalid */
    public Webhook(String url, String template) {
        this.url = parse(url);
        this.template = template;
        if (!template.contains(PLACEHOLDER) || readJson(body("a \"text\"")).isMissingNode()) {
            throw new ConfigurationException(
                    "The property ha.alerts.body is not JSON with {text} inside a string.",
                    "Correct it, for example to {\"text\":\"{text}\"}. In YAML, put the value in single quotes.");
        }
    }

    private static URI parse(String url) {
        try {
            return HttpRequest.newBuilder(URI.create(url)).build().uri();
        } catch (IllegalArgumentException e) {
            // The cause would quote the URL.
            throw new ConfigurationException(
                    "The property ha.alerts.webhook-url is not an http:// or https:// address. Its value is secret, and not shown.",
                    "Copy the address from the chat again, and check that its placeholders have values."
                            + " The host name must not contain an underscore.");
        }
    }

    private String body(String text) {
        return template.replace(
                PLACEHOLDER, new String(JsonStringEncoder.getInstance().quoteAsCharArray(text)));
    }

    /** Posts the text, and logs the result. */
    Result post(HttpClient http, String text, Duration timeout) throws InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(url)
                .header("Content-Type", "application/json; charset=utf-8")
                .POST(HttpRequest.BodyPublishers.ofString(body(text)))
                .build();
        ByteArrayOutputStream start = new ByteArrayOutputStream();
        // sendAsync would complete in the common pool, and the timeout of a request would not cover the body of the
        // response.
        FutureTask<HttpResponse<Void>> response = new FutureTask<>(() -> http.send(
                request,
                HttpResponse.BodyHandlers.ofByteArrayConsumer(chunk -> chunk.ifPresent(
                        bytes -> start.write(bytes, 0, Math.min(bytes.length, MAX_RESPONSE_BYTES - start.size()))))));
        EngineThreads.create("ha-alerts-post", response).start();
        String failure;
        boolean refused = false;
        Duration retryAfter = Duration.ZERO;
        try {
            HttpResponse<Void> received = response.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
            int status = received.statusCode();
            String result = "status " + status + ", response '" + loggable(start.toString(UTF_8)) + "'";
            long code = errorCode(start.toString(UTF_8));
            if (status / 100 == 2 && code == 0) {
                log.info("Posted alerts to the webhook: {}", result);
                return new Result(true, false, Duration.ZERO);
            }
            failure = result;
            refused = !UNAVAILABLE.contains(status) && !BUSY_CODES.contains(code);
            retryAfter =
                    parseRetryAfter(received.headers().firstValue("Retry-After").orElse("0"));
        } catch (ExecutionException e) {
            failure = loggable(String.valueOf(e.getCause()));
        } catch (TimeoutException e) {
            failure = "no response within " + Durations.format(timeout);
        } finally {
            response.cancel(true);
        }
        log.warn(
                "Posting alerts to the webhook failed: {}. The node tries again after a pause. If the failure lasts, check ha.alerts.webhook-url and ha.alerts.body",
                failure);
        return new Result(false, refused, retryAfter);
    }

    /** Reads seconds or a date, and returns zero for any other value. */
    private static Duration parseRetryAfter(String header) {
        try {
            long seconds = header.matches("\\d+(\\.\\d+)?")
                    ? (long) Math.ceil(Double.parseDouble(header))
                    : Duration.between(Instant.now(), DateTimeFormatter.RFC_1123_DATE_TIME.parse(header, Instant::from))
                            .toSeconds();
            return Durations.min(Duration.ofSeconds(Math.max(0, seconds)), MAX_RETRY_AFTER);
        } catch (DateTimeParseException e) {
            return Duration.ZERO;
        }
    }

    /** Returns the error that DingTalk, WeCom and Feishu send with status 200, or 0. Other services repeat that status as their code. */
    private static long errorCode(String response) {
        JsonNode json = readJson(response);
        long errcode = (long) json.path("errcode").asDouble(0);
        long code = (long) json.path("code").asDouble(0);
        return errcode != 0 || code == 200 ? errcode : code;
    }

    /** Returns a missing node if the text is not JSON. */
    private static JsonNode readJson(String text) {
        try {
            return JSON.readTree(text);
        } catch (JacksonException e) {
            return MissingNode.getInstance();
        }
    }

    /** Hides the URL and its tokens, which an error page may quote. */
    private String loggable(String text) {
        String hidden = text.replace(url.toString(), "***");
        for (String part : url.toString().split("[/?&=:@]", -1)) {
            hidden = part.length() < MIN_TOKEN_LENGTH ? hidden : hidden.replace(part, "***");
        }
        return OneLine.of(hidden, MAX_LOGGED_LENGTH);
    }
}
