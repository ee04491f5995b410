package org.hatask.benchmarks.fleet;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.hatask.benchmarks.fleet.FleetBenchmark.Setup;
import org.hatask.benchmarks.fleet.FleetExperiment.Plan;
import org.hatask.support.net.NetworkNamespace;
import org.hatask.support.process.JavaProcess;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientException;
import tools.jackson.databind.JsonNode;

/** The nodes of one cluster, which are dealt to the zones in turn, and the faults of their network. Not thread-safe. */
final class Fleet implements AutoCloseable {

    static final int ZONES = 3;
    static final int ZOOKEEPER_PORT = 2181;

    private static final int FIRST_WEB_PORT = 8000;
    private static final int FIRST_LINK_PORT = 9000;
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** The nodes of zone 0 have the address 10.0.0.2, and reach the router at 10.0.0.1. */
    record Zone(int number, NetworkNamespace host) {

        static Zone attach(int number, NetworkNamespace router) {
            return new Zone(number, router.attach("10.0." + number));
        }

        String address() {
            return "10.0." + number + ".2";
        }

        String routerAddress() {
            return "10.0." + number + ".1";
        }
    }

    record Member(String id, Zone zone, JavaProcess process, RestClient http) {

        void send(String command) {
            http.post().uri(command).retrieve().toBodilessEntity();
        }

        <T> T ask(String command, Class<T> type) {
            return Objects.requireNonNull(http.post().uri(command).retrieve().body(type));
        }

        private JsonNode read(String section) {
            return Objects.requireNonNull(
                    http.get().uri("/actuator/ha/" + section).retrieve().body(JsonNode.class));
        }

        /** Returns the health of each member according to this node, or an empty list if the node does not respond. */
        private List<String> healthOfMembers() {
            List<String> health = new ArrayList<>();
            try {
                read("members")
                        .path("members")
                        .forEach(
                                member -> health.add(member.at("/health/status").asString()));
            } catch (RestClientException e) {
                return List.of();
            }
            return health;
        }
    }

    private final NetworkNamespace router;
    private final List<Zone> zones;
    private final List<Member> members = new ArrayList<>();

    /** Starts the nodes, but only one for each core at a time, because the running nodes would lose their sessions. */
    Fleet(Plan plan, Setup setup, NetworkNamespace router, List<Zone> zones, Chat chat) {
        this.router = router;
        this.zones = zones;
        int cores = Runtime.getRuntime().availableProcessors();
        for (int number = 0; number < plan.nodes(); number++) {
            if (number >= cores) {
                Member earlier = members.get(number - cores);
                earlier.process()
                        .await(
                                "it responds",
                                TIMEOUT,
                                () -> !earlier.healthOfMembers().isEmpty());
            }
            members.add(start(number, plan, setup, chat));
        }
    }

    private Member start(int number, Plan plan, Setup setup, Chat chat) {
        String id = "n%03d".formatted(number + 1);
        Zone zone = zones.get(number % ZONES);
        int port = FIRST_WEB_PORT + number;
        JavaProcess.Builder jvm = JavaProcess.mainClass(FleetNode.class.getName())
                .lightweight()
                .options(plan.javaOptions())
                .arguments(
                        Integer.toString(port),
                        "server.address=" + zone.address(),
                        "ha.cluster=" + setup,
                        "ha.node.id=" + id,
                        "ha.link.port=" + (FIRST_LINK_PORT + number),
                        "ha.zookeeper.connect-string=" + zone.routerAddress() + ":" + ZOOKEEPER_PORT,
                        "ha.zookeeper.auth=benchmark:secret",
                        "ha.security.key=F/zHe+TieDOBbeqnl1cGavDvMQzHFqXdPvEvlWY/9Uk=",
                        "ha.alerts.webhook-url=http://" + zone.routerAddress() + ":" + chat.port(),
                        "logging.level.org.hatask=INFO",
                        "management.endpoints.web.exposure.include=ha",
                        "management.endpoint.ha.show-details=always")
                .arguments(setup == Setup.WITH_ZONES ? List.of("ha.node.zone=z" + zone.number()) : List.of())
                .arguments(plan.properties());
        SimpleClientHttpRequestFactory requests = new SimpleClientHttpRequestFactory();
        requests.setReadTimeout(TIMEOUT);
        RestClient http = RestClient.builder()
                .requestFactory(requests)
                .baseUrl("http://" + zone.address() + ":" + port)
                .build();
        return new Member(id, zone, zone.host().start(setup + "-" + id, jvm), http);
    }

    List<Member> members() {
        return members;
    }

    /** Waits until all nodes are healthy, and have opened the links that their calls need. */
    void prepare() {
        awaitHealthy(members);
        // One node after the other, because the TLS handshakes of all new JVMs at once would overload the cores.
        members.forEach(member -> member.send("/warm-up/" + 2 * members.size()));
        awaitHealthy(members);
    }

    /** Waits until each of these nodes sees as many members, and all as healthy. */
    void awaitHealthy(List<Member> living) {
        List<String> expected = Collections.nCopies(living.size(), "UP");
        for (Member member : living) {
            member.process()
                    .await(
                            "it sees " + living.size() + " healthy members",
                            TIMEOUT,
                            () -> member.healthOfMembers().equals(expected));
        }
    }

    /** Returns the zones, starting with that of the master. */
    List<Zone> zonesFromMaster() {
        String id = members.get(0).read("master").path("id").asString();
        Member master = members.stream()
                .filter(member -> member.id().equals(id))
                .findFirst()
                .orElseThrow();
        List<Zone> rotated = new ArrayList<>(zones);
        Collections.rotate(rotated, -master.zone().number());
        return rotated;
    }

    /**
     * Drops all packets of the zone, and returns the other nodes. The nodes of the zone are paused instead of killed. Their peers
     * cannot see the difference, and the zone can return without the cost of new JVMs.
     */
    List<Member> lose(Zone zone) {
        router.addRule("filter", "prerouting", "ip saddr " + zone.address() + " drop");
        router.addRule("filter", "postrouting", "ip daddr " + zone.address() + " drop");
        members.stream()
                .filter(member -> member.zone().equals(zone))
                .forEach(member -> member.process().pause());
        return members.stream().filter(member -> !member.zone().equals(zone)).toList();
    }

    /** Drops the packets between two zones. Those within a zone do not pass the router. */
    void split(Zone one, Zone other) {
        router.addRule(
                "filter",
                "forward",
                "ip saddr %1$s ip daddr %1$s drop".formatted("{ " + one.address() + ", " + other.address() + " }"));
    }

    /** Ends a loss or a split. */
    void repair() {
        router.removeRules();
        members.forEach(member -> member.process().resume());
    }

    /** Counts each link once, at the node that has accepted it. */
    long links() {
        String linkPorts = "sport >= :" + FIRST_LINK_PORT + " and sport < :" + (FIRST_LINK_PORT + members.size());
        return zones.stream()
                .flatMap(zone -> zone.host()
                        .execute("ss", "-Htn", "state", "established", linkPorts)
                        .output()
                        .lines())
                .count();
    }

    @Override
    public void close() {
        members.forEach(member -> member.process().kill());
    }
}
