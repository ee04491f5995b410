package org.hatask.campaign;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.hatask.campaign.app.DatabaseDayNode;
import org.hatask.support.Documentation;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.net.TestHttp;
import org.hatask.support.process.FreePorts;
import org.hatask.support.process.JavaProcess;

/** A PostgreSQL primary with a replica, and node processes with default settings and the URL from the guide. */
final class DatabaseDayCluster implements AutoCloseable {

    static final int NODES = 3;

    private static final String KEY = Base64.getEncoder().encodeToString(SecureRandom.getSeed(32));

    private final Path directory;
    private final TestHttp http = new TestHttp();
    private final List<JavaProcess> nodes = new ArrayList<>();
    private final int[] ports = IntStream.generate(FreePorts::one).limit(NODES).toArray();
    private DatabaseServer primary;
    private DatabaseServer replica;

    /** Starts only the databases. */
    DatabaseDayCluster(Path directory) throws Exception {
        this.directory = Files.createDirectories(directory);
        primary = DatabaseServer.postgreSql();
        replica = primary.replica(FreePorts.one());
    }

    void startNodes() throws IOException {
        for (int node = 0; node < NODES; node++) {
            nodes.add(JavaProcess.mainClass(DatabaseDayNode.class.getName())
                    .lightweight()
                    .logFile(directory.resolve("n" + node + ".log"))
                    .arguments(
                            // The campaign's application.yaml would change the pool and the timeouts.
                            "--spring.config.name=none",
                            "--spring.application.name=day",
                            "--spring.datasource.url=" + urlFromTheGuide(),
                            "--spring.datasource.username=" + primary.user(),
                            "--logging.config=classpath:campaign/logback-node.xml",
                            "--management.endpoints.web.exposure.include=ha",
                            "--management.endpoint.ha.show-details=always",
                            "--server.address=127.0.0.1",
                            "--server.port=" + ports[node],
                            "--ha.node.id=n" + node,
                            "--ha.coordination.type=jdbc",
                            "--ha.jdbc.initialize-schema=always",
                            "--ha.security.key=" + KEY,
                            "--campaign.events=" + directory)
                    .start());
        }
    }

    private String urlFromTheGuide() throws IOException {
        String guide = Files.readString(Documentation.ROOT.resolve("docs/database.md"));
        String parameters = Pattern.compile("jdbc:postgresql://db1,db2/shop(\\S+)")
                .matcher(guide)
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
        return "jdbc:postgresql://127.0.0.1:%d,127.0.0.1:%d/postgres%s"
                .formatted(primary.port(), replica.port(), parameters);
    }

    DatabaseServer primary() {
        return primary;
    }

    DatabaseServer replica() {
        return replica;
    }

    /** Promotes the replica. The old primary stays as it is until {@link #rebuildReplica}. */
    void promote() {
        DatabaseServer old = primary;
        replica.promote();
        primary = replica;
        replica = old;
    }

    /** Replaces the killed old primary with a replica at the same address. */
    void rebuildReplica() throws Exception {
        replica.close();
        replica = primary.replica(replica.port());
    }

    /** Returns the body of the response, or fails unless the status is 200. */
    CompletableFuture<String> request(int node, String method, String path) {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + ports[node] + path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .timeout(Duration.ofMinutes(2))
                .build();
        return http.sendAsync(request).thenApply(response -> {
            if (response.statusCode() != 200) {
                throw new IllegalStateException(response + ": " + response.body());
            }
            return response.body();
        });
    }

    @Override
    public void close() throws Exception {
        nodes.forEach(JavaProcess::close);
        replica.close();
        primary.close();
    }
}
