package org.hatask.internal.link;

import java.time.Duration;

/**
 * How links behave. The same values on every node are not required, but the smaller {@code maxMessageSize} of two nodes
 * decides what fits between them.
 *
 * @param connectTimeout longest time to connect and to prove to each other who one is
 * @param heartbeatInterval pause between two signs of life
 * @param missedHeartbeats a link is dead after this many intervals without any message
 * @param maxMessageSize largest call or answer in bytes ({@code ha.link.max-message-size})
 * @param sendQueueSize bytes that may wait for a slow peer before further calls to it are not sent; at least one message
 * @param maxWaiting bytes that this node keeps for one peer while no other needs any ({@code ha.link.max-waiting}); all peers
 *     together get twice as much. At least one message
 * @param departedIdle how long a link to a process that is no member any more may be idle before it is closed
 * @param maxHandshakes accepted connections that may be open while their handshake is not over
 * @param maxServed calls of a peer that may be under way over one link: far more than a node has threads and places for, so that one
 *     peer cannot fill the memory of a node that was given more of these
 * @param flushTimeout how long {@code close()} waits for what is queued to be sent
 */
public record LinkSettings(
        Duration connectTimeout,
        Duration heartbeatInterval,
        int missedHeartbeats,
        int maxMessageSize,
        int sendQueueSize,
        long maxWaiting,
        Duration departedIdle,
        int maxHandshakes,
        int maxServed,
        Duration flushTimeout) {

    /** Smallest {@code maxMessageSize}: below it not even an error would fit. */
    static final int MIN_MESSAGE_SIZE = 16 * 1024;

    public LinkSettings {
        requirePositive(connectTimeout, "connect-timeout");
        requirePositive(heartbeatInterval, "heartbeat-interval");
        requirePositive(departedIdle, "departed-idle");
        requirePositive(flushTimeout, "flush-timeout");
        requireAtLeast(1, missedHeartbeats, "missed-heartbeats");
        requireAtLeast(MIN_MESSAGE_SIZE, maxMessageSize, "max-message-size");
        requireAtLeast(MIN_MESSAGE_SIZE, sendQueueSize, "send-queue-size");
        requireAtLeast(maxMessageSize, maxWaiting, "max-waiting");
        requireAtLeast(1, maxHandshakes, "max-handshakes");
        requireAtLeast(1, maxServed, "max-served");
    }

    public static LinkSettings defaults() {
        return new LinkSettings(
                Duration.ofSeconds(2),
                Duration.ofSeconds(1),
                3,
                16 * 1024 * 1024,
                16 * 1024 * 1024,
                defaultMaxWaiting(16 * 1024 * 1024),
                Duration.ofSeconds(10),
                256,
                16 * 1024,
                Duration.ofSeconds(1));
    }

    /** A sixteenth of the heap, and so an eighth for all peers: what becomes of it takes up to six times as much. At least one message. */
    public static long defaultMaxWaiting(int maxMessageSize) {
        return Math.max(Runtime.getRuntime().maxMemory() / 16, maxMessageSize);
    }

    /** A link without any message for this long is dead. */
    Duration heartbeatTimeout() {
        return heartbeatInterval.multipliedBy(missedHeartbeats);
    }

    private static void requirePositive(Duration value, String name) {
        if (value.isZero() || value.isNegative()) {
            throw new IllegalArgumentException("ha.link." + name + " must be positive, not " + value);
        }
    }

    private static void requireAtLeast(long least, long value, String name) {
        if (value < least) {
            throw new IllegalArgumentException("ha.link." + name + " must be at least " + least + ", not " + value);
        }
    }
}
