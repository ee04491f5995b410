package org.hatask.internal.autoconfigure.properties;

import static org.hatask.internal.autoconfigure.properties.ValueChecks.require;

import java.time.Duration;
import org.hatask.internal.jdbc.coordination.JdbcCoordinationSettings;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of the coordination store.
 *
 * @param type store that the nodes use for membership and election
 * @param sessionTimeout time without a heartbeat after which a node is removed from the cluster. At least 2s,
 *     and three ticks of an external ZooKeeper. Raise it for tight CPU limits or long pauses; the time limits of calls that wait
 *     for a node, of leases and of links follow
 * @param singleMachine whether all nodes run on one machine. Allows the development server with a configured key
 *     or beside an inactive profile with a store, and that server, an embedded database and a generated key on a cloud platform
 */
public record CoordinationProperties(
        @DefaultValue("zookeeper") CoordinationType type,
        @DefaultValue("6s") Duration sessionTimeout,
        @DefaultValue("false") boolean singleMachine) {

    /** The kind of coordination store. */
    public enum CoordinationType {
        /** ZooKeeper, see ha.zookeeper. */
        ZOOKEEPER,
        /** The application's database. */
        JDBC
    }

    public CoordinationProperties {
        require(
                sessionTimeout.compareTo(JdbcCoordinationSettings.MIN_SESSION) >= 0 && sessionTimeout.toHours() < 1,
                "ha.coordination.session-timeout",
                sessionTimeout,
                "at least 2s and less than an hour");
    }

    public boolean usesDatabase() {
        return type == CoordinationType.JDBC;
    }
}
