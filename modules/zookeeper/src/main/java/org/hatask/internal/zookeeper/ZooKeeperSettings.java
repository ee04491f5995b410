package org.hatask.internal.zookeeper;

import java.time.Duration;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;

/**
 * Holds the validated settings for the connection to ZooKeeper. A <em>tick</em> is the servers' basic time unit. The
 * {@linkplain SessionLease lease}, during which a master may act, is computed from the tick and the session timeout.
 *
 * @param cluster the name of the cluster; all its data is below {@code /ha/<cluster>}
 * @param connectString the servers, in the form {@code host:port,host:port}
 * @param sessionTimeout the requested timeout; the server may grant another value, which then applies
 * @param tickTime the tick time of the servers; a value below their real tick time makes the lease unsafe
 * @param connectionTimeout the timeout of one connection attempt
 * @param auth {@code user:password} for digest authentication, or null for open access
 * @param login the credentials for the development server; null for external servers
 */
public record ZooKeeperSettings(
        String cluster,
        String connectString,
        Duration sessionTimeout,
        Duration tickTime,
        Duration connectionTimeout,
        @Nullable String auth,
        @Nullable ServerLogin login) {

    /** The minimum length of a session in ticks. A shorter session leaves no time to renew the lease. */
    static final int MIN_TICKS = 3;

    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if a value is invalid; the message names the property
     */
    public ZooKeeperSettings {
        if (cluster.isBlank() || cluster.contains("/") || cluster.equals(".") || cluster.equals("..")) {
            throw new IllegalArgumentException(
                    "ha.cluster is '" + cluster + "': it must be a name that is not empty and has no slash");
        }
        if (connectString.isBlank()) {
            throw new IllegalArgumentException("ha.zookeeper.connect-string is empty: it must be host:port,host:port");
        }
        requirePositive("ha.zookeeper.tick-time", tickTime);
        requirePositive("ha.zookeeper.connection-timeout", connectionTimeout);
        if (sessionTimeout.compareTo(tickTime.multipliedBy(MIN_TICKS)) < 0) {
            throw new IllegalArgumentException("ha.coordination.session-timeout is " + Durations.format(sessionTimeout)
                    + ", but must be at least three ticks of the ZooKeeper server, which is "
                    + Durations.format(tickTime.multipliedBy(MIN_TICKS))
                    + ". Raise it, or set ha.zookeeper.tick-time to the tickTime of your servers if that is shorter than "
                    + Durations.format(tickTime));
        }
        if (auth != null && auth.indexOf(':') < 1) {
            throw new IllegalArgumentException("ha.zookeeper.auth must be user:password");
        }
    }

    private static void requirePositive(String property, Duration value) {
        if (value.isNegative() || value.toMillis() == 0) {
            throw new IllegalArgumentException(
                    property + " is " + Durations.format(value) + ", but must be at least 1ms");
        }
    }

    /** Returns a description that omits the password. */
    @Override
    public String toString() {
        return "cluster " + cluster + " at " + connectString + ", session timeout " + Durations.format(sessionTimeout)
                + ", tick " + Durations.format(tickTime) + (auth == null ? "" : ", authenticated");
    }
}
