package com.example;

import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/** Reserves ports as the class of this name in test-tools does, which a user's application has not. */
public final class FreePorts {

    private static final List<DatagramSocket> RESERVED = new ArrayList<>();

    private FreePorts() {}

    public static synchronized int one() throws IOException {
        int port = ThreadLocalRandom.current().nextInt(15_000, 32_000);
        try {
            RESERVED.add(new DatagramSocket(new InetSocketAddress("127.0.0.1", port)));
            new ServerSocket(port).close();
            return port;
        } catch (BindException e) {
            return one();
        }
    }
}
