package org.hatask.internal.autoconfigure.properties;

import static org.hatask.internal.autoconfigure.properties.ValueChecks.require;
import static org.hatask.internal.autoconfigure.properties.ValueChecks.requirePositive;

import java.net.InetAddress;
import java.time.Duration;
import org.hatask.internal.link.LinkSettings;
import org.hatask.internal.node.LinkPort;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * Properties of the links between nodes.
 *
 * @param enabled whether this node opens and accepts links. Without links, the node takes part in the election and
 *     executes schedules and durable tasks, but its direct calls run only on this node
 * @param address local address on which this node listens for links. Defaults to server.address if set, to the
 *     loopback address if all nodes are on this machine, and otherwise to all addresses
 * @param port port on which this node listens for links, or 0 for any free port. Defaults to the first free port
 *     from 7820 on. A node without a web server listens only if this property is set
 * @param announcedPort port at which other nodes reach the link port, if a container maps that port. The node then
 *     does not search for a free port. Defaults to the port on which the node listens
 * @param heartbeatInterval time between two heartbeats. After three missed heartbeats, the other node is
 *     considered unreachable. A session timeout above 6s extends that time to half the timeout, up to 15s
 * @param connectTimeout timeout for connecting and authenticating with the cluster key
 * @param maxMessageSize maximum size of a message, which limits arguments and results. A byte array can have almost
 *     this size
 * @param ssl TLS settings of links
 */
public record LinkProperties(
        @DefaultValue("true") boolean enabled,
        @Nullable InetAddress address,
        @Nullable Integer port,
        @Nullable Integer announcedPort,
        @DefaultValue("1s") Duration heartbeatInterval,
        @DefaultValue("3s") Duration connectTimeout,
        @DefaultValue("16MB") DataSize maxMessageSize,
        @DefaultValue LinkSsl ssl)
        implements LinkPort.PortSettings {

    public LinkProperties {
        require(port == null || (port >= 0 && port <= 65535), "ha.link.port", port, "between 0 and 65535");
        require(
                announcedPort == null || (announcedPort >= 1 && announcedPort <= 65535),
                "ha.link.announced-port",
                announcedPort,
                "between 1 and 65535");
        requirePositive("ha.link.heartbeat-interval", heartbeatInterval);
        requirePositive("ha.link.connect-timeout", connectTimeout);
        require(
                maxMessageSize.toBytes() >= 64 * 1024 && maxMessageSize.toBytes() <= 1024L * 1024 * 1024,
                "ha.link.max-message-size",
                maxMessageSize,
                "between 64KB and 1GB");
    }

    /** Tolerates more missed heartbeats with a raised session timeout. The interval stays, because peers may have a shorter timeout. */
    LinkSettings settings(Duration sessionTimeout) {
        Duration silence = Durations.min(sessionTimeout.dividedBy(2), Duration.ofSeconds(15));
        int missed = silence.toMillis() > 3_000 ? (int) Math.max(3, silence.dividedBy(heartbeatInterval)) : 3;
        return LinkSettings.of(connectTimeout, heartbeatInterval, missed, Math.toIntExact(maxMessageSize.toBytes()));
    }

    /**
     * TLS properties of links.
     *
     * @param bundle name of the SSL bundle with this node's key and the trusted certificates. If set, links require
     *     mutual TLS. By default, links use TLS with a generated certificate
     */
    public record LinkSsl(@Nullable String bundle) {}
}
