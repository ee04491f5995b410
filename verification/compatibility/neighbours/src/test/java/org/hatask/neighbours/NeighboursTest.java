package org.hatask.neighbours;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.neighbours.Neighbour.EUREKA_THROUGH_A_LIBRARY;
import static org.hatask.neighbours.Neighbour.GATEWAY_MVC;
import static org.hatask.neighbours.Neighbour.GATEWAY_WEBFLUX;
import static org.hatask.neighbours.Neighbour.OPEN_FEIGN;

import com.example.neighbour.Application;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.curator.test.TestingServer;
import org.hatask.support.Proof;
import org.hatask.support.TestZooKeeper;
import org.hatask.support.net.TestHttp;
import org.hatask.support.process.FreePorts;
import org.hatask.support.process.JavaProcess;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Starts {@link Application} beside each {@link Neighbour}. The logs and the files of each start are in {@code target}. */
@Proof
@Timeout(900)
@Execution(ExecutionMode.CONCURRENT)
class NeighboursTest {

    private static final String KEY = Base64.getEncoder().encodeToString(SecureRandom.getSeed(32));
    private static final String SHOP = "--spring.cloud.discovery.client.simple.instances.shop[0].uri=${stub}";
    private static final String EUREKA_REGISTRY = """
            {"applications": {"versions__delta": "1", "apps__hashcode": "UP_1_", "application": [{"name": "SHOP", "instance": [{
              "instanceId": "1", "app": "SHOP", "vipAddress": "shop", "hostName": "127.0.0.1", "ipAddr": "127.0.0.1", "status": "UP",
              "port": {"$": %d, "@enabled": "true"}, "securePort": {"$": 443, "@enabled": "false"},
              "dataCenterInfo": {"@class": "com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo", "name": "MyOwn"}}]}]}}
            """;
    private static final TestHttp HTTP = new TestHttp();

    private static TestingServer zooKeeper;
    private static HttpServer stub;
    private static Path hosts;

    @BeforeAll
    static void startServers() throws Exception {
        hosts = Files.writeString(
                Path.of("target", "hosts"),
                "127.0.0.1 localhost " + InetAddress.getLocalHost().getHostName());
        zooKeeper = TestZooKeeper.start(2000);
        stub = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        // The answer shows which HTTP library the client has chosen.
        stub.createContext(
                "/",
                exchange -> answer(
                        exchange,
                        "text/plain",
                        "the stub answers " + exchange.getRequestHeaders().getFirst("User-Agent")));
        stub.createContext(
                "/eureka",
                exchange -> answer(
                        exchange,
                        "application/json",
                        EUREKA_REGISTRY.formatted(stub.getAddress().getPort())));
        stub.start();
    }

    private static void answer(HttpExchange exchange, String type, String text) throws IOException {
        byte[] body = text.getBytes(UTF_8);
        exchange.getResponseHeaders().set("Content-Type", type);
        exchange.sendResponseHeaders(200, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }

    @AfterAll
    static void stopServers() throws IOException {
        stub.stop(0);
        zooKeeper.close();
    }

    @ParameterizedTest
    @EnumSource
    void theStarterCausesOnlyTheAllowedDifferences(Neighbour neighbour) throws Exception {
        String ownJars = ClassPaths.read(neighbour, false).toString();
        String profiles =
                "--spring.profiles.active=by-url" + (ownJars.contains("spring-cloud-context") ? ",refresh" : "");
        // The application's own load balancer takes the host of the group's URL for the name of a service.
        String ownFailure =
                ownJars.contains("spring-cloud-loadbalancer") ? "|restClientGroup: .*No instances available.*" : "";

        Set<String> without = describe(neighbour, false, profiles);
        Set<String> with = describe(neighbour, true, profiles);

        assertThat(without)
                .as("the application works without the starter")
                .filteredOn(fact -> fact.contains(": "))
                .isNotEmpty()
                .allMatch(fact -> fact.matches("\\w+: the stub answers .*|refreshedValue: new" + ownFailure));
        assertThat(with).contains("endpoint ha");
        List<String> differences = Stream.concat(
                        without.stream().filter(fact -> !with.contains(fact)).map(fact -> "- " + fact),
                        with.stream().filter(fact -> !without.contains(fact)).map(fact -> "+ " + fact))
                .toList();
        assertThat(differences)
                .as("the differences beside %s that are not allowed", neighbour)
                .filteredOn(difference -> !AllowedDifference.covers(neighbour, difference))
                .isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"NACOS_DISCOVERY", "EUREKA", "GATEWAY_WEBFLUX"})
    void twoNodesShareTheCallsOfATask(Neighbour neighbour) throws Exception {
        String[] arguments = {"--spring.profiles.active=tasks", "--ha.cluster=" + neighbour};
        try (RunningApplication first = RunningApplication.start(neighbour, true, arguments);
                RunningApplication second = RunningApplication.start(neighbour, true, arguments)) {
            assertThat(first.facts()).contains("executingNodes: 2");
            assertThat(second.facts()).contains("executingNodes: 2");
        }
    }

    @Test
    void feignAndAnHttpServiceGroupFindAServiceThroughTheApplicationsDiscoveryClient() throws Exception {
        assertThat(describe(OPEN_FEIGN, true, "--spring.profiles.active=own-discovery"))
                .anyMatch(fact -> fact.startsWith("declaredFeign: the stub answers"))
                .anyMatch(fact -> fact.startsWith("restClientGroup: the stub answers"));
    }

    @Test
    void theGatewayForWebFluxAndALoadBalancedClientFindAServiceByItsName() throws Exception {
        assertThat(describe(
                        GATEWAY_WEBFLUX,
                        true,
                        SHOP,
                        "--route=lb://shop",
                        "--spring.profiles.active=balanced-web-client"))
                .anyMatch(fact -> fact.startsWith("route: the stub answers"))
                .anyMatch(fact -> fact.startsWith("webClient: the stub answers"));
    }

    @Test
    void theGatewayForMvcAndALoadBalancedClientFindAServiceByItsName() throws Exception {
        assertThat(describe(GATEWAY_MVC, true, SHOP, "--route=lb://shop", "--spring.profiles.active=balanced-template"))
                .anyMatch(fact -> fact.startsWith("route: the stub answers"))
                .anyMatch(fact -> fact.startsWith("restTemplate: the stub answers"));
    }

    @Test
    void aLoadBalancedClientWorksIfOnlyALibraryBringsTheLoadBalancersStarter() throws Exception {
        assertThat(ClassPaths.read(EUREKA_THROUGH_A_LIBRARY, false).toString()).contains("evictor");
        assertThat(ClassPaths.read(EUREKA_THROUGH_A_LIBRARY, true).toString()).doesNotContain("evictor");

        assertThat(describe(
                        EUREKA_THROUGH_A_LIBRARY,
                        true,
                        "--eureka.client.should-enforce-fetch-registry-at-init=true",
                        "--registry=true",
                        "--eureka.client.service-url.defaultZone=${stub}/eureka/",
                        "--spring.profiles.active=balanced-template"))
                .anyMatch(fact -> fact.startsWith("restTemplate: the stub answers"));
    }

    /** Starts the application, and returns the facts that it prints and that a request can show. */
    private static Set<String> describe(Neighbour neighbour, boolean withStarter, String... arguments)
            throws Exception {
        try (RunningApplication node = RunningApplication.start(neighbour, withStarter, arguments)) {
            Set<String> facts = node.facts();
            node.json("/actuator").path("_links").fieldNames().forEachRemaining(id -> facts.add("endpoint " + id));
            node.json("/actuator/health")
                    .path("components")
                    .fieldNames()
                    .forEachRemaining(name -> facts.add("health " + name));
            if (neighbour == GATEWAY_WEBFLUX || neighbour == GATEWAY_MVC) {
                facts.add("route: " + node.get("/routed"));
            }
            return facts;
        }
    }

    private record RunningApplication(JavaProcess process, int port) implements AutoCloseable {

        static RunningApplication start(Neighbour neighbour, boolean withStarter, String... arguments)
                throws IOException {
            String name = ClassPaths.name(neighbour, withStarter);
            Path directory = Files.createTempDirectory(name + "-");
            List<Path> classPath = new ArrayList<>(List.of(Path.of("target", "test-classes")));
            classPath.addAll(ClassPaths.read(neighbour, withStarter));
            int port = FreePorts.one();
            JavaProcess process = JavaProcess.mainClass(Application.class.getName())
                    .name(name)
                    .classPath(classPath)
                    .lightweight()
                    // Nacos, Sentinel and Dubbo write into the home directory.
                    .options("-Duser.home=" + directory, "-Dha.cluster=" + directory.getFileName())
                    // No name is looked up in the DNS.
                    .options("-Djdk.net.hosts.file=" + hosts)
                    .logFile(directory.resolve("log"))
                    .arguments(
                            "--stub=http://127.0.0.1:" + stub.getAddress().getPort(),
                            "--spring.http.serviceclient.configured.base-url=${stub}",
                            "--spring.application.name=neighbour",
                            "--server.address=127.0.0.1",
                            "--server.port=" + port,
                            "--management.endpoints.web.exposure.include=*",
                            "--management.endpoint.health.show-components=always",
                            "--ha.node.host=127.0.0.1",
                            "--ha.link.port=" + FreePorts.one(),
                            "--ha.security.key=" + KEY,
                            "--ha.zookeeper.connect-string=" + zooKeeper.getConnectString())
                    .arguments(neighbour.project.properties)
                    .arguments(arguments)
                    .start();
            return new RunningApplication(process, port);
        }

        Set<String> facts() {
            process.await(
                    "it has printed its facts",
                    Duration.ofMinutes(5),
                    () -> process.log().contains(Application.FINISHED));
            return new TreeSet<>(process.log()
                    .lines()
                    .filter(line -> line.startsWith(Application.FACT))
                    .map(line -> line.substring(Application.FACT.length()))
                    .toList());
        }

        String get(String path) throws Exception {
            return HTTP.get("http://127.0.0.1:" + port + path).body();
        }

        JsonNode json(String path) throws Exception {
            return new ObjectMapper().readTree(get(path));
        }

        @Override
        public void close() {
            process.close();
        }
    }
}
