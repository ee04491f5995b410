package org.hatask.internal.link;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.hatask.internal.link.noise.HandshakeState;
import org.hatask.internal.link.protocol.Handshake;

/**
 * Simulates many clients without the cluster key, from 250 addresses. Runs in a separate process, so that the connections and the CPU
 * time do not count against the node. Exits when its standard input closes.
 */
final class UnauthenticatedClients {

    private static final int ADDRESSES = 250;
    private static final int ATTACKERS = 4;

    private final URI address;
    private final Handshake.PeerId target;
    private final AtomicLong handshakes = new AtomicLong();

    private UnauthenticatedClients(URI address, Handshake.PeerId target) {
        this.address = address;
        this.target = target;
    }

    /** Usage: {@code idle|handshakes <link address> <node id> <incarnation> <count> <rate per second>}. */
    public static void main(String[] arguments) throws Exception {
        UnauthenticatedClients crowd =
                new UnauthenticatedClients(URI.create(arguments[1]), new Handshake.PeerId(arguments[2], arguments[3]));
        long count = Long.parseLong(arguments[4]);
        if (arguments[0].equals("idle")) {
            crowd.holdIdleConnections(count);
        } else {
            crowd.attack(count, Long.parseLong(arguments[5]));
        }
    }

    private void holdIdleConnections(long count) throws IOException {
        byte[] incomplete = Arrays.copyOf(RawClient.framed(new byte[Handshake.MAX_GREETING]), Handshake.MAX_GREETING);
        List<SocketChannel> idle = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            SocketChannel channel = SocketChannel.open();
            idle.add(channel);
            channel.bind(new InetSocketAddress(address(i % ADDRESSES), 0));
            channel.connect(new InetSocketAddress("127.0.0.1", address.getPort()));
            // Half of the clients send nothing. The other half send an incomplete greeting.
            if (i % 2 == 0) {
                channel.write(ByteBuffer.wrap(incomplete));
            }
        }
        System.out.println(idle.size());
        while (System.in.read() >= 0) {}
    }

    private void attack(long count, long rate) throws InterruptedException {
        long begin = System.nanoTime();
        List<Thread> attackers = new ArrayList<>();
        for (int i = 0; i < ATTACKERS; i++) {
            Random random = new Random(i);
            Thread attacker = new Thread(() -> attack(random, count, begin, rate));
            attackers.add(attacker);
            attacker.start();
        }
        for (Thread attacker : attackers) {
            attacker.join();
        }
        System.out.println(handshakes.get() + " bad handshakes");
    }

    /** Sends invalid handshakes one after the other at the requested rate. */
    private void attack(Random random, long count, long begin, long rate) {
        for (long number = handshakes.getAndIncrement(); number < count; number = handshakes.getAndIncrement()) {
            LockSupport.parkNanos(begin + number * TimeUnit.SECONDS.toNanos(1) / rate - System.nanoTime());
            try (Socket socket = new Socket()) {
                socket.bind(new InetSocketAddress(address(random.nextInt(ADDRESSES)), 0));
                socket.connect(new InetSocketAddress("127.0.0.1", address.getPort()));
                socket.setSoTimeout(5_000);
                socket.getOutputStream().write(RawClient.framed(greeting(random)));
                socket.getInputStream().readAllBytes();
            } catch (IOException e) {
                // The node may close the connection at any time.
            }
        }
        handshakes.decrementAndGet();
    }

    private static InetAddress address(int host) throws IOException {
        return InetAddress.getByAddress(new byte[] {127, 0, 3, (byte) (host + 1)});
    }

    /** Creates a greeting with correct names, so that the node has to verify the key. */
    private byte[] greeting(Random random) {
        byte[] first = new byte[HandshakeState.OVERHEAD];
        random.nextBytes(first);
        Handshake.PeerId self = new Handshake.PeerId("caller", "x");
        return HandshakeState.concat(
                Handshake.prologue(Handshake.VERSIONS, "test", self, target, address.toString()), first);
    }
}
