package org.hatask.sample.cluster;

import java.util.stream.IntStream;
import org.hatask.support.process.FreePorts;

/**
 * The ports of a cluster, as offsets from a base port: web servers at 0–2, links at 3–5, the database at 10, and
 * ZooKeeper at 40.
 */
record Ports(int base) {

    static final int NODES = 3;
    private static final int HIGHEST = 65535;

    /**
     * @param base the value of {@code BASE_PORT}
     * @throws ClusterException if the value is not a port, or is too high for the offsets
     */
    static Ports of(String base) {
        if (base.matches("\\d{1,5}")) {
            Ports ports = new Ports(Integer.parseInt(base));
            if (ports.base() > 0 && ports.zooKeeper() <= HIGHEST) {
                return ports;
            }
        }
        throw new ClusterException("BASE_PORT is '" + base + "' but must be a number between 1 and "
                + (HIGHEST - new Ports(0).zooKeeper()) + ", such as 8081.");
    }

    int node(int index) {
        return base + index;
    }

    int link(int index) {
        return base + NODES + index;
    }

    int database() {
        return base + 10;
    }

    int zooKeeper() {
        return base + 40;
    }

    /** @throws ClusterException naming the first port of a node or the database that is taken */
    void requireFree() {
        IntStream all = IntStream.concat(
                IntStream.of(database()), IntStream.range(0, NODES).flatMap(i -> IntStream.of(node(i), link(i))));
        all.sorted().forEach(this::requireFree);
    }

    void requireFree(int port) {
        if (FreePorts.isTaken(port)) {
            throw new ClusterException("Port " + port + " is taken. All ports are offsets from BASE_PORT=" + base
                    + ". Choose another base port, for example: BASE_PORT=" + (base + 1000) + " sample-app/cluster up");
        }
    }
}
