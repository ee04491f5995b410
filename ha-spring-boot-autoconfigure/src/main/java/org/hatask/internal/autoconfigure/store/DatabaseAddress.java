package org.hatask.internal.autoconfigure.store;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.internal.node.NodeIdentity;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;

/**
 * The address of a database, taken from its JDBC URL. The address appears in messages, and shows whether nodes on other
 * machines could use the database for coordination.
 *
 * @param text the URL without credentials and parameters, which may contain a password
 */
record DatabaseAddress(String text, boolean isOnThisMachine) {

    private static final Logger log = LoggerFactory.getLogger(DatabaseAddress.class);
    private static final Pattern SERVERS = Pattern.compile("jdbc:[^/]*://(?:[^/@]*@)?([^/?;]*).*");

    static DatabaseAddress of(DataSource dataSource) {
        try (Connection connection = dataSource.getConnection()) {
            DatabaseAddress reported = of(connection.getMetaData().getURL());
            // Connector/J makes up such a URL for each connection of jdbc:mysql:replication.
            return reported.text().contains("**internally_generated**")
                    ? configured(dataSource).orElse(reported)
                    : reported;
        } catch (SQLException e) {
            log.warn(
                    "The coordination database cannot be reached yet: {}. The node keeps trying to connect, and joins the "
                            + "cluster only then. If this lasts, check the database and the settings of its data source",
                    e.getMessage());
            return configured(dataSource).orElse(new DatabaseAddress("an address that is not known yet", false));
        }
    }

    /** Returns the URL that is configured in the pool. Pools use different property names for the URL. */
    static Optional<DatabaseAddress> configured(DataSource dataSource) {
        BeanWrapper pool = PropertyAccessorFactory.forBeanPropertyAccess(dataSource);
        return Stream.of("jdbcUrl", "url")
                .filter(pool::isReadableProperty)
                .map(pool::getPropertyValue)
                .filter(String.class::isInstance)
                .map(url -> of((String) url))
                .findFirst();
    }

    static DatabaseAddress of(String url) {
        String urlWithoutSecrets =
                url.replaceFirst("[?;].*", "").replaceFirst("//[^/@]*@", "//").replaceAll(",password=[^,)]*", "");
        Matcher servers = SERVERS.matcher(url);
        // A URL without a host is local if it names an embedded H2 database.
        boolean local = servers.matches()
                ? servers.group(1).isEmpty() || NodeIdentity.isLoopback(servers.group(1))
                : url.startsWith("jdbc:h2:");
        return new DatabaseAddress(urlWithoutSecrets, local);
    }

    /** Returns whether the database runs inside this process. */
    boolean isEmbedded() {
        return text.startsWith("jdbc:h2:") && !text.contains("://");
    }

    /**
     * Returns the coordination endpoint. Databases are often reached through a proxy on each machine, so a loopback
     * address is not conclusive. Nodes on a single machine need no {@code ha.security.key}, so a configured key
     * ({@code hasKey}) indicates several machines.
     */
    CoordinationEndpoint endpoint(boolean hasKey, Path directory) {
        return new CoordinationEndpoint(text, isOnThisMachine && !hasKey, false, directory);
    }
}
