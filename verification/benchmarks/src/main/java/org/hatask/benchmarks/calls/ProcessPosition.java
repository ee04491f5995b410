package org.hatask.benchmarks.calls;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The position of one process among the processes of a contender.
 *
 * @param index starts at 0; the last process is the caller, and all others are servers
 * @param ports one port per process
 * @param zooKeeperPort the port of the ZooKeeper server, for contenders that need one
 */
record ProcessPosition(int index, List<Integer> ports, int zooKeeperPort) {

    int port() {
        return ports.get(index);
    }

    List<Integer> serverPorts() {
        return ports.subList(0, ports.size() - 1);
    }

    boolean isCaller() {
        return index == ports.size() - 1;
    }

    @Override
    public String toString() {
        return index + ":" + ports.stream().map(String::valueOf).collect(Collectors.joining(",")) + ":" + zooKeeperPort;
    }

    static ProcessPosition parse(String text) {
        String[] parts = text.split(":");
        List<Integer> ports =
                Arrays.stream(parts[1].split(",")).map(Integer::valueOf).toList();
        return new ProcessPosition(Integer.parseInt(parts[0]), ports, Integer.parseInt(parts[2]));
    }
}
