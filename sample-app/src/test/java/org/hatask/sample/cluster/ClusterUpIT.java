package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

@Timeout(600)
@Isolated("nodes that start from the fat jar need all processors")
class ClusterUpIT {

    private static final Duration PATIENCE = Duration.ofSeconds(240);

    private final DeskClient client = new DeskClient(PATIENCE);

    @Test
    void upShowsAClusterThatWorksAndASignalEndsAllOfItWithoutTraces() throws Exception {
        Path directory = Path.of("target/process-tests/up").toAbsolutePath();
        DeskCluster.delete(directory);
        Ports ports = ProcessTest.freePorts();
        Path run = directory.resolve("run/port-" + ports.base());
        List<String> options =
                new ArrayList<>(List.of("-Xmx256m", "-Dsample.run-directory=" + directory.resolve("run")));
        if (System.getProperty("sample.jar") != null) {
            options.add("-Dsample.jar=" + System.getProperty("sample.jar"));
        }
        try (ChildProcess up = new ChildProcess(
                "up", directory.resolve("up.log"), options, ClusterTool.class.getName(), List.of("up"))) {
            up.setEnvironment("BASE_PORT", Integer.toString(ports.base()));
            up.start();
            up.await("showed its addresses", PATIENCE, () -> read(up).contains("Ctrl-C stops all."));
            assertThat(read(up)).contains("http://127.0.0.1:" + ports.node(0) + "/ha");
            order(run, "kill n2");
            up.await("said that n2 died", PATIENCE, () -> read(up).contains("n2 has ended with status 137"));
            order(run, "start n2");
            up.await("started n2 again", PATIENCE, () -> isHealthy(ports.node(1)));
            List<ProcessHandle> children =
                    ProcessHandle.of(up.pid()).orElseThrow().descendants().toList();
            assertThat(children).as("three nodes and a database").hasSize(Ports.NODES + 1);
            assertThat(run).isDirectory();
            for (int i = 0; i < Ports.NODES; i++) {
                String uri = "http://127.0.0.1:" + ports.node(i);
                assertThat(client.report(URI.create(uri)).isOk()).as(uri).isTrue();
            }

            up.terminate();

            assertThat(up.awaitEnd(Duration.ofSeconds(60)))
                    .as("it ends by itself")
                    .isTrue();
            assertThat(children).noneMatch(ProcessHandle::isAlive);
            assertThat(run).doesNotExist();
            ports.requireFree();
            assertThat(withoutBrokenSocketOfZooKeeper(read(up))).doesNotContain("No such process", "Exception");
        }
        DeskCluster.delete(directory);
    }

    /** All nodes end at once: a ZooKeeper server may just be writing to its leader. */
    private static String withoutBrokenSocketOfZooKeeper(String output) {
        return output.replaceAll("ZooKeeperCriticalThread .*\\R(n\\d) \\| \\R\\1 \\| java\\.net\\.SocketException", "");
    }

    /** As {@code sample-app/cluster kill n2} does it in another terminal. */
    private static void order(Path run, String order) throws IOException {
        Files.writeString(run.resolve("order.new"), order);
        Files.move(run.resolve("order.new"), run.resolve("order"));
    }

    private boolean isHealthy(int port) {
        return client.isHealthy(URI.create("http://127.0.0.1:" + port));
    }

    private static String read(ChildProcess process) {
        try {
            return Files.readString(process.log());
        } catch (IOException e) {
            return "";
        }
    }
}
