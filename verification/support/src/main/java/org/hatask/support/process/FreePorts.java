package org.hatask.support.process;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Finds TCP ports that stay free until the caller binds them, also across a restart of the server. The ports are below the
 * ephemeral range, and this JVM holds the UDP port with the same number until the JVM exits, so that tests in other JVMs skip them.
 */
public final class FreePorts {

    private static final List<DatagramSocket> RESERVED = new ArrayList<>();

    private FreePorts() {}

    public static int one() {
        return inARow(1);
    }

    public static List<Integer> several(int count) {
        return Stream.generate(FreePorts::one).limit(count).toList();
    }

    /** Reserves consecutive ports and returns the first. */
    public static synchronized int inARow(int count) {
        return ThreadLocalRandom.current()
                .ints(1000, 15_000, 32_000)
                .filter(first -> IntStream.range(first, first + count).allMatch(FreePorts::reserve))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("Found no " + count + " consecutive free ports"));
    }

    /** Returns whether a server is listening on this TCP port of the loopback interface. */
    public static boolean isTaken(int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress("127.0.0.1", port));
            return false;
        } catch (IOException e) {
            return true;
        }
    }

    private static boolean reserve(int port) {
        try {
            RESERVED.add(new DatagramSocket(new InetSocketAddress("127.0.0.1", port)));
            new ServerSocket(port).close();
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
