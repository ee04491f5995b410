package org.hatask.benchmarks.slots;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.hatask.support.net.TcpProxy;
import org.hatask.support.net.TcpProxy.Connection;
import org.hatask.support.net.TcpProxy.Direction;

/** Adds a time to each round trip of one connection, by delaying one direction. The delays of consecutive messages overlap. */
final class RoundTripDelay implements TcpProxy.Interceptor {

    private final ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();
    private final Connection connection;
    private final Duration delay;

    RoundTripDelay(Connection connection, Duration delay) {
        this.connection = connection;
        this.delay = delay;
    }

    @Override
    public boolean intercept(Direction direction, byte[] message) {
        if (direction == Direction.TO_CLIENT) {
            return true;
        }
        sender.schedule(() -> send(message), delay.toNanos(), TimeUnit.NANOSECONDS);
        return false;
    }

    @Override
    public void beforeClose(Direction direction) {
        if (direction == Direction.TO_SERVER) {
            sender.shutdown();
        }
    }

    private void send(byte[] message) {
        try {
            connection.send(Direction.TO_SERVER, message);
        } catch (IOException e) {
            connection.close();
        }
    }
}
