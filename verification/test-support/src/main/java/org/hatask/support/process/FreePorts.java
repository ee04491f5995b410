package org.hatask.support.process;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * TCP ports that stay free for who binds them later, or again after a restart. They are below those that the system hands out
 * by itself, and this JVM holds the UDP port of the same number until it ends: so the tests in other JVMs leave them alone.
 */
public final class FreePorts {

    private static final List<DatagramSocket> RESERVED = new ArrayList<>();

    private FreePorts() {}

    public static int one() {
        return inARow(1);
    }

    /** Returns the first of them. */
    public static synchronized int inARow(int count) {
        return ThreadLocalRandom.current()
                .ints(1000, 15_000, 32_000)
                .filter(first -> IntStream.range(first, first + count).allMatch(FreePorts::reserve))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("there are no " + count + " free ports in a row"));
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
