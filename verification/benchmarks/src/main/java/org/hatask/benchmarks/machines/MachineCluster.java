package org.hatask.benchmarks.machines;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.hatask.benchmarks.machines.Fault.Victim;
import org.hatask.support.Polling;
import org.hatask.support.net.NetworkNamespace;
import tools.jackson.databind.JsonNode;

/** Three machines, on which this class arranges the roles that a fault needs. Closing the router stops the machines. */
final class MachineCluster {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static final List<String> PROPERTIES = List.of(
            "ZK_AUTH=benchmark:secret",
            "ha.security.key=F/zHe+TieDOBbeqnl1cGavDvMQzHFqXdPvEvlWY/9Uk=",
            "ha.link.port=7820",
            "logging.level.org.hatask=INFO",
            "management.endpoints.web.exposure.include=ha",
            "management.endpoint.ha.show-details=always",
            "management.endpoint.ha.command-roles=*",
            "management.endpoint.ha.access=unrestricted");

    private final Setup setup;
    private final Journal journal;
    private final List<TestMachine> machines = new ArrayList<>();

    MachineCluster(Setup setup, List<String> moreProperties, NetworkNamespace router, Path directory)
            throws IOException {
        this.setup = setup;
        journal = new Journal(directory.resolve("journal"));
        List<String> properties = new ArrayList<>(PROPERTIES);
        properties.add("benchmark.journal=" + journal.file());
        properties.addAll(moreProperties);
        for (int number = 1; number <= 3; number++) {
            machines.add(new TestMachine(number, setup, properties, router, directory, journal));
        }
    }

    Journal journal() {
        return journal;
    }

    List<TestMachine> except(TestMachine... excluded) {
        return machines.stream()
                .filter(machine -> !List.of(excluded).contains(machine))
                .toList();
    }

    /** Restarts a dead machine, and then moves the roles until one machine is such a victim. */
    TestMachine arrange(Victim victim) {
        machines.forEach(TestMachine::restartIfDead);
        awaitAgreement();
        if (!setup.hasZooKeeper()) {
            return victim == Victim.MASTER ? master() : except(master()).get(0);
        }
        TestMachine leader = awaitLeader();
        while ((master() == leader) != (victim == Victim.MASTER_AND_LEADER)) {
            replaceMaster();
        }
        TestMachine master = master();
        TestMachine third = except(master, leader).get(0);
        if (victim == Victim.MASTERS_SERVER) {
            master.moveToZooKeeperOn(third, TIMEOUT);
        } else if (victim == Victim.WORKER && master.usesZooKeeperOn(third)) {
            master.moveToZooKeeperOn(leader, TIMEOUT);
        }
        awaitAgreement();
        return switch (victim) {
            case WORKER, MASTERS_SERVER -> third;
            case MASTER, MASTER_AND_LEADER -> master;
            case LEADER -> leader;
        };
    }

    private TestMachine awaitLeader() {
        await(
                "all ZooKeeper servers serve clients",
                () -> machines.stream()
                        .noneMatch(machine -> machine.zooKeeperMode().isEmpty()));
        return machines.stream()
                .filter(machine -> machine.zooKeeperMode().equals("leader"))
                .findFirst()
                .orElseThrow();
    }

    /** Uses a drain, because a promotion would also decide later elections. */
    private void replaceMaster() {
        TestMachine master = master();
        long epoch = epoch();
        master.command("drain");
        await("another node is master", () -> epoch() > epoch);
        master.command("resume");
        awaitAgreement();
    }

    /** Waits until exactly the living nodes are members, all are healthy, and all name the same master. */
    void awaitAgreement() {
        await("the living nodes are healthy, and agree on the master", () -> {
            List<TestMachine> living = living();
            String master = masterId(living.get(0));
            return living.stream().anyMatch(machine -> machine.id().equals(master))
                    && living.stream()
                            .allMatch(machine -> masterId(machine).equals(master)
                                    && healthOfMembers(machine).equals(Collections.nCopies(living.size(), "UP")));
        });
    }

    private static List<String> healthOfMembers(TestMachine observer) {
        List<String> health = new ArrayList<>();
        for (JsonNode member : observer.read("members").path("members")) {
            health.add(member.at("/health/status").asString());
        }
        return health;
    }

    private List<TestMachine> living() {
        return machines.stream().filter(TestMachine::isOn).toList();
    }

    private TestMachine master() {
        String id = masterId(living().get(0));
        return machines.stream()
                .filter(machine -> machine.id().equals(id))
                .findFirst()
                .orElseThrow();
    }

    private static String masterId(TestMachine observer) {
        return observer.read("master").path("id").asString();
    }

    long epoch() {
        return living().get(0).read("master").path("epoch").asLong();
    }

    long lostSessions() {
        return machines.stream()
                .flatMap(machine -> machine.node().log().lines())
                .filter(line -> line.contains("The ZooKeeper session has expired"))
                .count();
    }

    private void await(String description, BooleanSupplier condition) {
        BooleanSupplier hasCrashed =
                () -> living().stream().anyMatch(machine -> !machine.node().isAlive());
        if (!Polling.until(TIMEOUT, () -> hasCrashed.getAsBoolean() || condition.getAsBoolean())
                || hasCrashed.getAsBoolean()) {
            throw new IllegalStateException("Gave up waiting until " + description
                    + machines.stream().map(machine -> machine.node().logTail()).collect(Collectors.joining()));
        }
    }
}
