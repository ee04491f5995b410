package org.hatask.sample.cluster;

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
import org.hatask.support.metrics.Documented;

/**
 * Runs the installed Prometheus with the documented alerts, accelerated: a minute of {@code for} takes 1s, and a minute of a
 * range 5s.
 */
final class Prometheus implements AutoCloseable {

    /** Kills Prometheus when its input closes, which happens however this JVM exits. */
    private static final String LEASH = "prometheus \"$@\" & read line; kill -9 $!; wait";

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Process process;
    private final URI query;

    Prometheus(Path directory, int port, List<URI> nodes) throws IOException {
        String rules = Files.readString(Documented.ALERTS).replaceAll("for: (\\d+)m", "for: $1s");
        Files.createDirectories(directory);
        Files.writeString(
                directory.resolve("alerts.yml"),
                Pattern.compile("(\\d+)m\\b")
                        .matcher(rules)
                        .replaceAll(time -> 5 * Integer.parseInt(time.group(1)) + "s"));
        Files.writeString(directory.resolve("prometheus.yml"), """
                global: {scrape_interval: 900ms, evaluation_interval: 500ms}
                rule_files: [alerts.yml]
                scrape_configs: [{job_name: desk, metrics_path: /actuator/prometheus, static_configs: [{targets: %s}]}]
                """.formatted(JSON.writeValueAsString(
                nodes.stream().map(URI::getAuthority).toList())));
        process = new ProcessBuilder(
                        "sh",
                        "-c",
                        LEASH,
                        "sh",
                        "--config.file=prometheus.yml",
                        "--storage.tsdb.path=data",
                        "--web.listen-address=127.0.0.1:" + port)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        query = URI.create("http://127.0.0.1:" + port + "/api/v1/query?query=");
    }

    static List<String> documentedAlerts() throws IOException {
        return Pattern.compile("alert: (\\w+)")
                .matcher(Files.readString(Documented.ALERTS))
                .results()
                .map(alert -> alert.group(1))
                .toList();
    }

    /** Returns the nodes that Prometheus can scrape. */
    Set<String> scraped() throws IOException {
        return labels("up == 1", "instance");
    }

    Set<String> firing() throws IOException {
        return labels("ALERTS{alertstate='firing'}", "alertname");
    }

    private Set<String> labels(String expression, String label) throws IOException {
        try (InputStream answer = URI.create(query + URLEncoder.encode(expression, StandardCharsets.UTF_8))
                .toURL()
                .openStream()) {
            return new TreeSet<>(JSON.readTree(answer).findValuesAsText(label));
        }
    }

    @Override
    public void close() throws IOException, InterruptedException {
        process.getOutputStream().close();
        process.waitFor();
    }
}
