package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.jayway.jsonpath.JsonPath;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.hatask.HaCluster;
import org.hatask.HaNode;
import org.hatask.support.process.FreePorts;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.FileSystemUtils;

/** Runs the application with AOT processing and with DevTools. A second node in this JVM makes the calls and is never master. */
@Timeout(180)
class ShopProcessesIT {

    private static final Path CLASSES = Path.of("target", "classes").toAbsolutePath();
    private static final String DEVTOOLS = "spring-boot-devtools";

    @TempDir
    static Path directory;

    private static List<String> common;
    private static ConfigurableApplicationContext here;
    private static HaCluster cluster;

    @BeforeAll
    static void startTheNodeHere() throws IOException {
        common = List.of(
                "spring.application.name=shop",
                "ha.zookeeper.embedded.port=" + FreePorts.one(),
                "ha.zookeeper.embedded.data-dir=" + directory.resolve("zookeeper"));
        List<String> properties = new ArrayList<>(common);
        properties.addAll(List.of("ha.node.id=here", "ha.node.master-eligible=false", "server.port=0"));
        here = new SpringApplicationBuilder(ShopApplication.class)
                .properties(properties.toArray(String[]::new))
                .run();
        cluster = here.getBean(HaCluster.class);
    }

    @AfterAll
    static void stopTheNodeHere() {
        here.close();
    }

    @Test
    void anAotProcessedApplicationBecomesMasterAndExecutesCallsOfAnotherNode() throws Exception {
        try (ShopProcess process = new ShopProcess(
                CLASSES,
                jar -> !jar.startsWith(DEVTOOLS),
                directory.resolve("ahead.log"),
                List.of("-Dspring.aot.enabled=true"),
                properties("ahead", "server.port=0"))) {
            eventually().until(() -> master().equals(Optional.of("ahead")));

            assertThat(here.getBean(Shop.class).order(new Order("tea", 2))).isEqualTo("2 tea by ahead");
            assertThat(process.log()).contains("Starting AOT-processed ShopApplication");
        }
        eventually().until(() -> cluster.members().size() == 1);
    }

    @Test
    void aotProcessingGeneratesHintsForTasksAndTheirArguments() throws IOException {
        String hints = hints();

        assertThat(hints).contains(Shop.class.getName(), Order.class.getName());
        assertThat(hints).contains("\"order\"", "\"pack\"", "\"article\"", "\"pieces\"");
    }

    /** Returns the reflection hints. Spring 6 and 7 use different file names. */
    private static String hints() throws IOException {
        try (Stream<Path> files = Files.walk(CLASSES.resolve("META-INF/native-image"))) {
            Path file = files.filter(
                            each -> each.endsWith("reflect-config.json") || each.endsWith("reachability-metadata.json"))
                    .findFirst()
                    .orElseThrow();
            return Files.readString(file);
        }
    }

    @Test
    void aNodeRestartedByDevtoolsRejoinsTheClusterAndLeaksNoThread() throws Exception {
        Path classes = directory.resolve("classes");
        FileSystemUtils.copyRecursively(CLASSES, classes);
        int port = FreePorts.one();
        try (ShopProcess process = new ShopProcess(
                classes,
                jar -> true,
                directory.resolve("devtools.log"),
                List.of(),
                properties(
                        "dev",
                        "server.port=" + port,
                        "spring.devtools.restart.poll-interval=200ms",
                        "spring.devtools.restart.quiet-period=100ms",
                        "management.endpoints.web.exposure.include=ha,threaddump"))) {
            eventually().until(() -> master().equals(Optional.of("dev")));
            assertThat(process.log()).contains("restartedMain");
            assertThat(here.getBean(Shop.class).order(new Order("tea", 2))).isEqualTo("2 tea by dev");
            Map<Long, String> before = threads(port);
            // All engines of a JVM share this thread, so it stays if a restart takes less than its idle second.
            before.values().remove("ha-timeout");
            assertThat(before.values()).anyMatch(name -> name.startsWith("ha-link-timer-"));

            for (int restart = 1; restart <= 2; restart++) {
                String incarnation = incarnation().orElseThrow();
                Files.setLastModifiedTime(
                        classes.resolve("com/example/shop/Shop.class"),
                        FileTime.from(Instant.now().plusSeconds(restart)));

                eventually()
                        .until(() -> cluster.master()
                                .filter(master -> !master.incarnation().equals(incarnation))
                                .filter(master -> incarnation().equals(Optional.of(master.incarnation())))
                                .isPresent());
                assertThat(cluster.members()).extracting(HaNode::id).containsExactlyInAnyOrder("here", "dev");
                assertThat(here.getBean(Shop.class).order(new Order("tea", 2))).isEqualTo("2 tea by dev");
            }
            eventually()
                    .untilAsserted(() -> assertThat(threads(port))
                            .as("no thread of the first run survives")
                            .doesNotContainKeys(before.keySet().toArray(Long[]::new)));
        }
        eventually().until(() -> cluster.members().size() == 1);
    }

    private static Optional<String> incarnation() {
        return cluster.members().stream()
                .filter(node -> node.id().equals("dev"))
                .map(HaNode::incarnation)
                .findFirst();
    }

    /**
     * Returns by id the names of the threads of the engine, the ZooKeeper client and the web server. Excludes request threads.
     */
    private static Map<Long, String> threads(int port) throws IOException {
        URL endpoint =
                URI.create("http://localhost:" + port + "/actuator/threaddump").toURL();
        List<Map<String, Object>> threads = JsonPath.read(endpoint.openStream(), "$.threads");
        Map<Long, String> names = new TreeMap<>();
        for (Map<String, Object> thread : threads) {
            String name = (String) thread.get("threadName");
            if (name.matches("ha-.*|Curator-.*|.*-(Event|Send)Thread.*|container-.*")) {
                names.put(((Number) thread.get("threadId")).longValue(), name);
            }
        }
        return names;
    }

    private static Optional<String> master() {
        return cluster.master().map(HaNode::id);
    }

    private static ConditionFactory eventually() {
        return await().atMost(Duration.ofSeconds(60));
    }

    private static String[] properties(String id, String... more) {
        List<String> properties = new ArrayList<>(common);
        properties.add("ha.node.id=" + id);
        properties.addAll(List.of(more));
        return properties.toArray(String[]::new);
    }
}
