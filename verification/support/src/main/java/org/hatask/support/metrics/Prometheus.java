package org.hatask.support.metrics;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.hatask.support.process.Programs;

/**
 * Runs the installed Prometheus with the documented alerts, accelerated: a minute of {@code for} takes 1s, and a minute of a
 * range 5s.
 */
public final class Prometheus implements AutoCloseable {

    /** Kills Prometheus when its input closes, which happens however this JVM exits. */
    private static final String LEASH = "prometheus \"$@\" & read line; kill -9 $!; wait";

    private static final ObjectMapper JSON = new ObjectMapper();

    private static final String SETTINGS = """
            global: {scrape_interval: 900ms, evaluation_interval: 500ms}
            rule_files: [alerts.yml]
            """;

    private final Path configuration;
    private final Process process;
    private final URI query;

    public Prometheus(Path directory, int port, List<URI> nodes) throws IOException {
        this(
                directory,
                port,
                "scrape_configs: [{job_name: desk, metrics_path: /actuator/prometheus, static_configs: [{targets: %s}]}]"
                        .formatted(JSON.writeValueAsString(
                                nodes.stream().map(URI::getAuthority).toList())));
    }

    /** @param scrapeConfigs the section {@code scrape_configs}, whose paths are relative to the directory */
    public Prometheus(Path directory, int port, String scrapeConfigs) throws IOException {
        configuration = directory.resolve("prometheus.yml");
        String rules = Files.readString(Documented.ALERTS).replaceAll("for: (\\d+)m", "for: $1s");
        Files.createDirectories(directory);
        Files.writeString(
                directory.resolve("alerts.yml"),
                Pattern.compile("(\\d+)m\\b")
                        .matcher(rules)
                        .replaceAll(time -> 5 * Integer.parseInt(time.group(1)) + "s"));
        Files.writeString(configuration, SETTINGS + scrapeConfigs);
        process = new ProcessBuilder(
                        "sh",
                        "-c",
                        LEASH,
                        "sh",
                        "--config.file=prometheus.yml",
                        "--web.enable-lifecycle",
                        "--storage.tsdb.path=data",
                        "--web.listen-address=127.0.0.1:" + port)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        query = URI.create("http://127.0.0.1:" + port + "/api/v1/query?query=");
    }

    /** Replaces the section {@code scrape_configs}, and keeps the stored series. */
    public void reload(String scrapeConfigs) throws IOException {
        Files.writeString(configuration, SETTINGS + scrapeConfigs);
        Programs.run(List.of(
                "curl",
                "-fsS",
                "--noproxy",
                "*",
                "-X",
                "POST",
                query.resolve("/-/reload").toString()));
    }

    public static List<String> documentedAlerts() throws IOException {
        return Pattern.compile("alert: (\\w+)")
                .matcher(Files.readString(Documented.ALERTS))
                .results()
                .map(alert -> alert.group(1))
                .toList();
    }

    /** Returns the nodes that Prometheus can scrape. */
    public Set<String> scraped() throws IOException {
        return labels("up == 1", "instance");
    }

    public Set<String> firing() throws IOException {
        return labels("ALERTS{alertstate='firing'}", "alertname");
    }

    /** Returns the values of a label in the result of an expression. */
    public Set<String> labels(String expression, String label) throws IOException {
        return new TreeSet<>(query(expression).findValuesAsText(label));
    }

    /** Returns the series that the expression has now. */
    public JsonNode query(String expression) throws IOException {
        try (InputStream answer = URI.create(query + URLEncoder.encode(expression, StandardCharsets.UTF_8))
                .toURL()
                .openStream()) {
            return JSON.readTree(answer).at("/data/result");
        }
    }

    @Override
    public void close() throws IOException, InterruptedException {
        process.getOutputStream().close();
        process.waitFor();
    }
}
