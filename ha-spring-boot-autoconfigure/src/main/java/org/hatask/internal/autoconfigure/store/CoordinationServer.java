package org.hatask.internal.autoconfigure.store;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.autoconfigure.properties.ZooKeeperProperties;
import org.hatask.internal.config.ConfigurationException;
import org.hatask.internal.link.protocol.ClusterKeys;
import org.hatask.internal.node.EmbeddedServer;
import org.hatask.internal.node.NodeIdentity;
import org.hatask.internal.supervision.Supervised;
import org.hatask.internal.zookeeper.DevelopmentServer;
import org.hatask.internal.zookeeper.ServerLogin;
import org.hatask.internal.zookeeper.ZooKeeperSettings;
import org.hatask.internal.zookeeper.ZooKeeperStore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/**
 * The ZooKeeper that this node uses. This is an external ensemble (a group of ZooKeeper servers),
 * or the <em>development server</em>: one embedded server that the nodes of one machine share if nothing is configured.
 * Only this record uses the module {@code ha-zookeeper}, which an application may exclude.
 *
 * @param connectString the addresses of the servers
 * @param login the credentials for the development server; null for an external ensemble
 * @param tickTime the servers' {@code tickTime}, ZooKeeper's basic unit of time
 * @param hosted the server in this process; null for an external ensemble
 */
public record CoordinationServer(
        String connectString,
        @Nullable ServerLogin login,
        Duration tickTime,
        @Nullable DevelopmentServer hosted) implements AutoCloseable, Supervised {

    private static final Logger log = LoggerFactory.getLogger(CoordinationServer.class);

    /** Creates the store, and starts the development server if there is no other. No server starts if the cluster key is missing. */
    public static ClusterAccess open(String cluster, HaProperties properties, ApplicationContext context) {
        ZooKeeperProperties zookeeper = properties.zookeeper();
        CloudCheck cloud = new CloudCheck(properties, context.getEnvironment());
        CoordinationEndpoint endpoint =
                zookeeper.isExternal() ? cloud.external(endpoint(properties)) : cloud.embedded(endpoint(properties));
        if (!zookeeper.isExternal() && !properties.coordination().singleMachine()) {
            new ForgottenProfileCheck(properties, context).beforeDevelopmentServer();
            refuseSettingsForSeveralMachines(properties, context.getEnvironment());
        }
        NodeIdentity identity = new NodeIdentity(properties.ownNode(), endpoint, context);
        ClusterKeys keys = ClusterKeyLookup.find(properties, endpoint, EmbeddedServer.willListen(context));
        CoordinationServer server = zookeeper.isExternal()
                ? external(zookeeper, cluster, endpoint)
                : development(properties, endpoint, keys);
        try {
            ZooKeeperStore store = new ZooKeeperStore(server.clientSettings(cluster, properties));
            return new ClusterAccess(cluster, identity, keys, store, store, server, null);
        } catch (RuntimeException e) {
            server.close();
            throw e;
        }
    }

    private static void refuseSettingsForSeveralMachines(HaProperties properties, Environment environment) {
        if (environment.containsProperty("spring.cloud.zookeeper.connect-string")) {
            throw missingStore("spring.cloud.zookeeper.connect-string is set, but HA Task does not use that property");
        }
        // A placeholder with a default, such as ${ZK:}, says that the development server is meant.
        String written = new Binder(ConfigurationPropertySources.get(environment))
                .bind("ha.zookeeper.connect-string", String.class)
                .orElseGet(() -> "");
        if (written.matches("\\$\\{[^:]+}")) {
            throw missingStore("ha.zookeeper.connect-string is " + written + ", and that variable is empty");
        }
        if (properties.security().key() != null) {
            throw missingStore(
                    "ha.security.key is set as for several machines, but no coordination store is configured");
        }
    }

    private ZooKeeperSettings clientSettings(String cluster, HaProperties properties) {
        ZooKeeperProperties zookeeper = properties.zookeeper();
        return new ZooKeeperSettings(
                cluster,
                connectString,
                properties.coordination().sessionTimeout(),
                tickTime,
                zookeeper.connectionTimeout(),
                zookeeper.auth(),
                login);
    }

    private static String connectString(ZooKeeperProperties zookeeper) {
        String external = zookeeper.connectString();
        return StringUtils.hasText(external)
                ? external
                : "127.0.0.1:" + zookeeper.embedded().port();
    }

    static CoordinationEndpoint endpoint(HaProperties properties) {
        ZooKeeperProperties zookeeper = properties.zookeeper();
        String servers = connectString(zookeeper);
        String host = properties.ownNode().host();
        // A loopback address does not prove that all nodes are local: each machine may run a server of the ensemble,
        // or a proxy. A configured cluster key together with a non-loopback ha.node.host indicates other machines.
        boolean expectsOtherMachines = zookeeper.isExternal()
                && properties.security().key() != null
                && StringUtils.hasText(host)
                && !host.equals("::1")
                && !NodeIdentity.isLoopback(host);
        return new CoordinationEndpoint(
                servers,
                NodeIdentity.isLoopback(servers) && !expectsOtherMachines,
                auth(zookeeper) == null,
                directory(zookeeper));
    }

    /**
     * Returns {@code ha.zookeeper.auth}, or null if its password is empty, which happens if the password comes from a
     * missing file or variable.
     */
    private static @Nullable String auth(ZooKeeperProperties zookeeper) {
        String auth = zookeeper.auth();
        return auth == null || auth.matches("[^:]*:\\s*") ? null : auth;
    }

    /**
     * Returns the directory of the {@link LocalKeyFile}. The development server uses its data directory, so that
     * exactly the processes that share the data also share the key.
     */
    private static Path directory(ZooKeeperProperties zookeeper) {
        if (zookeeper.isExternal()) {
            return CoordinationEndpoint.DEFAULT_DIRECTORY;
        }
        Path configured = zookeeper.embedded().dataDir();
        return configured != null
                ? configured
                : DevelopmentServer.defaultDataDir(zookeeper.embedded().port());
    }

    private static CoordinationServer external(
            ZooKeeperProperties zookeeper, String cluster, CoordinationEndpoint endpoint) {
        if (endpoint.isUnauthenticated()) {
            log.info(
                    "[{}] no ha.zookeeper.auth is set. Any client that reaches ZooKeeper at {} can change the"
                            + " members and the master. Set ha.zookeeper.auth to prevent that",
                    cluster,
                    endpoint.address());
        }
        return new CoordinationServer(endpoint.address(), null, zookeeper.tickTime(), null);
    }

    private static CoordinationServer development(
            HaProperties properties, CoordinationEndpoint endpoint, ClusterKeys keys) {
        ZooKeeperProperties zookeeper = properties.zookeeper();
        // Applications with different keys share this server, so the key file beside its data is accepted, too.
        List<byte[]> accepted = new ArrayList<>(keys.all());
        try {
            accepted.add(ClusterKeyLookup.readLocalKey(endpoint));
        } catch (MissingSecretException e) {
            log.debug(
                    "No key file in {}: only ha.security.key admits nodes to the development server",
                    endpoint.directory(),
                    e);
        }
        ServerLogin login = new ServerLogin(accepted, auth(zookeeper));
        Duration tick = DevelopmentServer.tickTime(
                zookeeper.tickTime(), properties.coordination().sessionTimeout());
        DevelopmentServer server =
                new DevelopmentServer(zookeeper.embedded().port(), endpoint.directory(), tick, login);
        log.warn(
                "No ZooKeeper is configured: the nodes of this machine share a development server at {}. Two machines would"
                        + " have two masters, so set ha.coordination.type=jdbc or ha.zookeeper.connect-string for several machines",
                server.connectString());
        server.start();
        return new CoordinationServer(server.connectString(), login, tick, server);
    }

    @Override
    public @Nullable String check() {
        return hosted == null ? null : hosted.check();
    }

    @Override
    public void close() {
        if (hosted != null) {
            hosted.close();
        }
    }

    private static ConfigurationException missingStore(String problem) {
        return new ConfigurationException(
                problem + ". Each machine would start its own development ZooKeeper, and elect its own master.",
                "Set ha.coordination.type=jdbc to use the application's database, or set ha.zookeeper.connect-string."
                        + " If all nodes run on one machine, add --ha.coordination.single-machine=true to the command line.");
    }
}
