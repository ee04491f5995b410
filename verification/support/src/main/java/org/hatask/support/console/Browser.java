package org.hatask.support.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.core.ConditionTimeoutException;
import org.hatask.support.process.Programs;
import org.springframework.util.FileSystemUtils;

/**
 * A headless Chromium with one page, controlled through the DevTools protocol over a pair of pipes. Chromium exits when the
 * pipes close, so the browser never outlives this JVM.
 */
public final class Browser implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final ObjectMapper JSON = new ObjectMapper();

    /** Chromium reads from descriptor 3 and writes to 4; a child of this process has only the first three. */
    private static final String PIPES = "exec \"$@\" 3<&0 4>&1 </dev/null >/dev/null";

    private final Process process;
    private final Path profile;
    private final OutputStream requests;
    private final AtomicInteger lastId = new AtomicInteger();
    private final AtomicInteger loads = new AtomicInteger();
    private final Map<Integer, CompletableFuture<JsonNode>> answers = new ConcurrentHashMap<>();
    private final List<String> errors = new CopyOnWriteArrayList<>();
    private final String session;

    private Browser(Process process, Path profile) {
        this.process = process;
        this.profile = profile;
        this.requests = process.getOutputStream();
        Thread reader = new Thread(this::read, "browser");
        reader.setDaemon(true);
        reader.start();
        String target = send("Target.createTarget", Map.of("url", "about:blank"), "")
                .path("targetId")
                .asText();
        this.session = send("Target.attachToTarget", Map.of("targetId", target, "flatten", true), "")
                .path("sessionId")
                .asText();
        List.of("Page.enable", "Runtime.enable", "Log.enable").forEach(method -> command(method, Map.of()));
    }

    /** Starts Chromium. A missing browser skips the test, and fails it in CI. */
    public static Browser start() throws IOException {
        String chromium = Programs.assumeInstalled("chromium", "chromium-browser", "google-chrome");
        Path profile = Files.createTempDirectory("chromium");
        Process process = new ProcessBuilder(
                        "sh",
                        "-c",
                        PIPES,
                        "sh",
                        chromium,
                        "--headless=new",
                        "--remote-debugging-pipe",
                        "--user-data-dir=" + profile,
                        "--no-first-run",
                        "--disable-gpu",
                        "--hide-scrollbars",
                        "--disable-dev-shm-usage",
                        "--disable-background-networking",
                        // Chromium has no sandbox for root, and loads only the test's own pages.
                        "--no-sandbox")
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        return new Browser(process, profile);
    }

    /** Loads a page and waits until loading is complete. */
    public void open(String uri) {
        command("Page.navigate", Map.of("url", uri));
        awaitTrue("document.readyState === 'complete' && location.href !== 'about:blank'");
    }

    /** Evaluates an expression on the page, and waits for the result of a promise. */
    public JsonNode evaluate(String expression) {
        JsonNode answer = command(
                "Runtime.evaluate", Map.of("expression", expression, "awaitPromise", true, "returnByValue", true));
        if (answer.has("exceptionDetails")) {
            throw new AssertionError(expression + " failed: " + answer.path("exceptionDetails"));
        }
        return answer.path("result").path("value");
    }

    public void awaitTrue(String expression) {
        try {
            await().pollDelay(Duration.ofMillis(20))
                    .pollInterval(Duration.ofMillis(50))
                    .atMost(TIMEOUT)
                    .until(() -> evaluate("Boolean(" + expression + ")").asBoolean());
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(
                    "Still false after " + TIMEOUT.toSeconds() + "s: " + expression + " on\n" + text("body"), e);
        }
    }

    /** Waits until the visible text of an element contains all parts. */
    public void awaitText(String selector, String... parts) {
        await().untilAsserted(() -> assertThat(text(selector))
                .as(() -> selector + " on\n" + text("body"))
                .contains(parts));
    }

    /** Returns the visible text of an element, or an empty string if the element does not exist. */
    public String text(String selector) {
        return evaluate("document.querySelector(" + quoted(selector) + ")?.innerText ?? ''")
                .asText();
    }

    public static String quoted(String text) {
        return JSON.valueToTree(text).toString();
    }

    /** Clicks the element as soon as the element exists. */
    public void click(String selector) {
        awaitTrue("(found => (found?.click(), found))(document.querySelector(" + quoted(selector) + "))");
    }

    /** Submits a form and waits for the next page, because expressions can fail during the navigation. */
    public void submit(String selector) {
        int before = loads.get();
        evaluate("document.querySelector(" + quoted(selector) + ").submit()");
        await().untilAsserted(() -> assertThat(loads.get())
                .as("loaded pages, with the errors %s", errors())
                .isGreaterThan(before));
    }

    /** Reloads the page and waits until loading is complete. */
    public void reload() {
        int before = loads.get();
        command("Page.reload", Map.of());
        await().until(() -> loads.get() > before);
    }

    /** Goes to a fragment of the current page, as a link does. */
    public void goTo(String fragment) {
        evaluate("location.hash = " + quoted(fragment));
    }

    /** Presses and releases {@code Tab}, {@code Enter} or {@code Escape}. */
    public void press(String key) {
        int code = Map.of("Tab", 9, "Enter", 13, "Escape", 27).get(key);
        String text = key.equals("Enter") ? "\r" : "";
        command(
                "Input.dispatchKeyEvent",
                Map.of("type", "keyDown", "key", key, "code", key, "windowsVirtualKeyCode", code, "text", text));
        command(
                "Input.dispatchKeyEvent",
                Map.of("type", "keyUp", "key", key, "code", key, "windowsVirtualKeyCode", code));
    }

    public void type(String text) {
        command("Input.insertText", Map.of("text", text));
    }

    public void resize(int width, int height) {
        command(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
    }

    public void preferDark(boolean dark) {
        Map<String, String> scheme = Map.of("name", "prefers-color-scheme", "value", dark ? "dark" : "light");
        command("Emulation.setEmulatedMedia", Map.of("features", List.of(scheme)));
    }

    /** Saves a screenshot of the whole page. */
    public void screenshot(Path file) throws IOException {
        JsonNode size = command("Page.getLayoutMetrics", Map.of()).path("cssContentSize");
        Map<String, Object> clip = Map.of(
                "x",
                0,
                "y",
                0,
                "width",
                size.path("width").asInt(),
                "height",
                size.path("height").asInt(),
                "scale",
                1);
        JsonNode picture = command(
                "Page.captureScreenshot",
                Map.of("format", "png", "optimizeForSpeed", true, "captureBeyondViewport", true, "clip", clip));
        Files.createDirectories(file.getParent());
        Files.write(file, Base64.getDecoder().decode(picture.path("data").asText()));
    }

    /** Returns the errors since the start: script errors, policy violations and failed requests. */
    public List<String> errors() {
        return List.copyOf(errors);
    }

    private JsonNode command(String method, Map<String, ?> parameters) {
        return send(method, parameters, session);
    }

    private JsonNode send(String method, Map<String, ?> parameters, String inSession) {
        int id = lastId.incrementAndGet();
        CompletableFuture<JsonNode> answer = new CompletableFuture<>();
        answers.put(id, answer);
        Map<String, Object> request = new HashMap<>(Map.of("id", id, "method", method, "params", parameters));
        if (!inSession.isEmpty()) {
            request.put("sessionId", inSession);
        }
        try {
            synchronized (requests) {
                requests.write(JSON.writeValueAsBytes(request));
                requests.write(0);
                requests.flush();
            }
            JsonNode message = answer.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            if (message.has("error")) {
                throw new AssertionError(method + " failed: " + message.path("error"));
            }
            return message.path("result");
        } catch (Exception e) {
            throw new AssertionError("Chromium did not respond to " + method, e);
        }
    }

    private void read() {
        ByteArrayOutputStream message = new ByteArrayOutputStream();
        byte[] buffer = new byte[64 * 1024];
        try (InputStream in = process.getInputStream()) {
            for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
                for (int i = 0; i < n; i++) {
                    if (buffer[i] != 0) {
                        message.write(buffer[i]);
                    } else {
                        received(JSON.readTree(message.toString(StandardCharsets.UTF_8)));
                        message.reset();
                    }
                }
            }
        } catch (IOException e) {
            // Chromium has exited; the pending requests fail below.
        }
        answers.values().forEach(answer -> answer.completeExceptionally(new IOException("Chromium has exited")));
    }

    private void received(JsonNode message) {
        if (message.has("id")) {
            CompletableFuture<JsonNode> answer =
                    answers.remove(message.path("id").asInt());
            if (answer != null) {
                answer.complete(message);
            }
            return;
        }
        JsonNode parameters = message.path("params");
        switch (message.path("method").asText()) {
            case "Page.loadEventFired" -> loads.incrementAndGet();
            case "Runtime.exceptionThrown" ->
                errors.add(parameters.path("exceptionDetails").toString());
            case "Log.entryAdded" -> {
                if (parameters.path("entry").path("level").asText().equals("error")) {
                    errors.add(parameters.path("entry").path("text").asText() + " "
                            + parameters.path("entry").path("url").asText());
                }
            }
            default -> {}
        }
    }

    @Override
    public void close() throws IOException {
        List<ProcessHandle> all = new ArrayList<>(process.descendants().toList());
        requests.close();
        try {
            if (!process.waitFor(5, TimeUnit.SECONDS)) {
                process.destroyForcibly().waitFor(5, TimeUnit.SECONDS);
            }
            for (ProcessHandle each : all) {
                each.onExit().get(5, TimeUnit.SECONDS);
            }
        } catch (Exception e) {
            all.forEach(ProcessHandle::destroyForcibly);
        }
        FileSystemUtils.deleteRecursively(profile);
    }
}
