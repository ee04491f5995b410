package org.hatask.internal.autoconfigure.store;

import java.nio.file.Path;
import java.util.UUID;
import org.hatask.internal.autoconfigure.properties.CoordinationProperties;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.autoconfigure.properties.TaskStoreProperties;
import org.hatask.internal.config.ConfigurationException;
import org.hatask.internal.durable.DurableStore;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.jdbc.coordination.JdbcCoordinationSettings;
import org.hatask.internal.jdbc.coordination.JdbcCoordinationStore;
import org.hatask.internal.jdbc.rows.JdbcStoreSettings;
import org.hatask.internal.jdbc.tasks.JdbcTaskStore;
import org.hatask.internal.link.protocol.ClusterKeys;
import org.hatask.internal.node.EmbeddedServer;
import org.hatask.internal.node.NodeIdentity;
import org.hatask.internal.proxy.TestSupport;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;

/** Creates the coordination store and the task store in the application's database. */
public final class JdbcStores {

    public static final String TASK_STORE_BEAN = "haTaskStore";

    private final HaProperties properties;
    private final ConfigurableApplicationContext context;
    private final CloudCheck cloud;

    public JdbcStores(HaProperties properties, ConfigurableApplicationContext context) {
        this.properties = properties;
        this.context = context;
        this.cloud = new CloudCheck(properties, context.getEnvironment());
    }

    /** Returns the bean, or fails with a message about the property that has selected JDBC. */
    public static JdbcStores require(String property, BeanFactory beans) {
        JdbcStores stores = beans.getBeanProvider(JdbcStores.class).getIfAvailable();
        if (stores == null) {
            throw new ConfigurationException(
                    property + " is jdbc, but Spring JDBC is not on the class path.",
                    "Add spring-boot-starter-jdbc (or spring-boot-starter-data-jpa) and the driver of your database, or set"
                            + " another " + property + ".");
        }
        return stores;
    }

    public ClusterAccess coordination(String cluster) {
        CoordinationProperties settings = properties.coordination();
        ApplicationDataSource source = ApplicationDataSource.find(
                "ha.coordination.type",
                ApplicationDataSource.SHARED,
                properties.jdbc().dataSource(),
                context.getBeanFactory());
        source.registerDependent("haClusterAccess");
        DatabaseAddress database = DatabaseAddress.of(source.dataSource());
        cloud.requireShared(database, "every instance would be the master of its own cluster");
        new ForgottenProfileCheck(properties, context).beforeCoordinationIn(database);
        Path directory = Path.of(context.getEnvironment().getRequiredProperty("user.home"), ".ha-task");
        CoordinationEndpoint endpoint =
                cloud.external(database.endpoint(properties.security().key() != null, directory));
        NodeIdentity identity = new NodeIdentity(properties.ownNode(), endpoint, context);
        ClusterKeys keys = ClusterKeyLookup.find(properties, endpoint, EmbeddedServer.willListen(context));
        JdbcCoordinationStore store = JdbcCoordinationStore.create(
                source.dataSource(),
                new JdbcCoordinationSettings(
                        cluster,
                        identity.id(),
                        source.name(),
                        endpoint.address(),
                        properties.jdbc().tablePrefix(),
                        settings.sessionTimeout(),
                        properties.jdbc().createsTables()));
        return new ClusterAccess(cluster, identity, keys, store, store, null, null);
    }

    public DurableStore tasks() {
        TaskStoreProperties settings = properties.taskStore();
        boolean hasOwnSource = settings.dataSource() != null;
        ApplicationDataSource source = ApplicationDataSource.find(
                "ha.task-store.type",
                hasOwnSource ? "ha.task-store.data-source" : ApplicationDataSource.SHARED,
                hasOwnSource ? settings.dataSource() : properties.jdbc().dataSource(),
                context.getBeanFactory());
        source.registerDependent(TASK_STORE_BEAN);
        DatabaseAddress.configured(source.dataSource())
                .ifPresent(
                        database -> cloud.requireShared(database, "durable tasks would be lost with their instance"));
        boolean isTest = properties.standalone() && TestSupport.isSpringBootTest(context.getEnvironment());
        return new JdbcTaskStore(
                source.dataSource(),
                new JdbcStoreSettings(
                        source.name(),
                        properties.jdbc().tablePrefix(),
                        storedClusterName(isTest),
                        settings.maxCharacters(),
                        settings.statementTimeout(),
                        schemaMode(properties, context),
                        properties.taskEncryption(),
                        /* temporary= */ isTest));
    }

    /** Returns how the task store and the fences treat missing tables. A node outside a real cluster may run after a test's truncation. */
    public static Schema.Mode schemaMode(HaProperties properties, ApplicationContext context) {
        if (properties.jdbc().createsTables()) {
            return Schema.Mode.CREATE;
        }
        return ClusterAccess.isInMemory(properties, context) ? Schema.Mode.CHECK_UNLESS_EMPTY : Schema.Mode.CHECK;
    }

    /**
     * Returns the cluster name in the rows of this node. A standalone node is its own master, so it must not claim the
     * tasks of the real cluster. Spring keeps the contexts of earlier tests open, so each of them needs another name.
     */
    private String storedClusterName(boolean isTest) {
        String name = ClusterName.of(properties, context);
        if (!properties.standalone()) {
            return name;
        }
        return name + (isTest ? ":test-" + UUID.randomUUID() : ":standalone");
    }
}
