package org.hatask.versions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.hatask.support.process.FreePorts;
import org.hatask.support.process.JavaProcess;

/** A node of the application, in a process that can be exchanged for one on another Spring Boot. One thread starts and ends it. */
final class ShopNode implements AutoCloseable {

    static final Duration PATIENCE = Duration.ofSeconds(300);

    private static final HttpClient HTTP = HttpClient.newHttpClient();

    private final String id;
    private final int port;
    private final Path directory;
    private final String zooKeeper;
    private JavaProcess process;

    ShopNode(String id, Path directory, String zooKeeper) throws IOException {
        this.id = id;
        this.port = FreePorts.one();
        this.directory = Files.createDirectories(directory);
        this.zooKeeper = zooKeeper;
    }

    String id() {
        return id;
    }

    /** Returns at once. */
    void start(UserApp app) throws IOException {
        process = JavaProcess.mainClass(UserApp.MAIN)
                .name(id)
                .classPath(app.classPath())
                .lightweight()
                .options("-Duser.home=" + directory.toAbsolutePath())
                .logFile(directory.resolve(id + ".log"))
                .arguments(
                        "--server.port=" + port,
                        "--spring.application.name=shop",
                        "--ha.node.id=" + id,
                        "--ha.election.strategy=lowest-node-id",
                        "--ha.zookeeper.tick-time=500ms",
                        "--management.endpoints.web.exposure.include=health,ha",
                        "--ha.zookeeper.connect-string=" + zooKeeper)
                .start();
    }

    /** Until its web server answers anything, or it has ended. */
    void awaitAnswer() {
        await().atMost(PATIENCE)
                .until(() -> !process.isAlive() || get("/actuator/health").status() != 0);
    }

    /** Until it is ready and sees that many nodes and this one as their master. */
    void awaitMaster(String master, int members) throws IOException {
        await().atMost(PATIENCE)
                .failFast(() -> assertThat(process.isAlive()).as(process.log()).isTrue())
                .untilAsserted(() -> {
                    assertThat(get("/actuator/health").status()).isEqualTo(200);
                    JsonNode report =
                            new ObjectMapper().readTree(get("/actuator/ha").body());
                    assertThat(report.path("master").path("id").asText()).isEqualTo(master);
                    assertThat(report.path("members")).hasSize(members);
                });
    }

    /** SIGTERM: an orderly stop. */
    void stop() throws InterruptedException {
        process.terminate();
        process.awaitExit(PATIENCE);
    }

    void kill9() throws InterruptedException {
        process.close();
    }

    record Answer(int status, String body) {}

    Answer post(String path) {
        return send(path, "POST");
    }

    Answer get(String path) {
        return send(path, "GET");
    }

    private Answer send(String path, String method) {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .timeout(PATIENCE)
                .build();
        try {
            HttpResponse<String> response = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
            return new Answer(response.statusCode(), response.body());
        } catch (IOException e) {
            return new Answer(0, e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new Answer(0, e.toString());
        }
    }

    String log() throws IOException {
        return process.log();
    }

    @Override
    public void close() throws InterruptedException {
        if (process != null) {
            process.close();
        }
    }
}
