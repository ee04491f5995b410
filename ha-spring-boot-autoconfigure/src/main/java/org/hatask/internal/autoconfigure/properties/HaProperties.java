package org.hatask.internal.autoconfigure.properties;

import static org.hatask.internal.autoconfigure.properties.ValueChecks.require;
import static org.hatask.internal.autoconfigure.properties.ValueChecks.requireClusterName;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.hatask.internal.autoconfigure.properties.ElectionProperties.ElectionMode;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.coordination.election.StoreElection;
import org.hatask.internal.definition.LimitSettings;
import org.hatask.internal.definition.TaskDefaults;
import org.hatask.internal.definition.TaskDefinitionFactory;
import org.hatask.internal.definition.TaskOverride;
import org.hatask.internal.execute.pool.ExecutorSettings;
import org.hatask.internal.jdbc.rows.Encryption;
import org.hatask.internal.node.EngineSettings;
import org.hatask.internal.node.Topology;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.NestedConfigurationProperty;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;

/**
 * The properties below {@code ha}. Each section checks its own values, and this record checks their combinations.
 *
 * @param standalone whether this node is a cluster of its own. It is then the master, and runs every schedule regardless of other
 *     instances. Defaults to true in a @SpringBootTest
 * @param cluster name of the cluster. Nodes with the same name and the same ZooKeeper or database form one cluster.
 *     Defaults to spring.application.name, or else to the application's main class
 * @param topology how roles are assigned to nodes
 * @param standby how much of a backup node is started in the primary-backup topology
 * @param node identity and capabilities of this node
 * @param election election of the master
 * @param coordination store for membership and election
 * @param zookeeper connection to ZooKeeper
 * @param jdbc settings for all tables in the application's database
 * @param dispatch routing, timeouts and retries of calls
 * @param failureDetection thresholds for marking a node as sick
 * @param executor threads that execute calls from other nodes
 * @param link connections between nodes
 * @param security keys that authenticate nodes, and the user of tasks
 * @param taskStore store for durable tasks
 * @param durable execution of durable tasks
 * @param masterOnly beans that run only on the master
 * @param console web page for operators
 * @param alerts messages about concerns to a chat
 * @param groups additional masterships, by group name. By default, each group has one partition
 * @param limits overrides of the limits of durable and scheduled tasks, by limit name. By default, the annotations
 *     apply
 * @param tasks overrides of the annotation's attributes, by task name. Write a name with dots in brackets, such as
 *     [pricing.price]. By default, the annotation applies
 */
@ConfigurationProperties("ha")
public record HaProperties(
        @DefaultValue("false") boolean standalone,
        @Nullable String cluster,
        @DefaultValue("cluster") Topology topology,
        @DefaultValue("warm") Standby standby,
        @NestedConfigurationProperty @DefaultValue NodeProperties node,
        @NestedConfigurationProperty @DefaultValue ElectionProperties election,
        @NestedConfigurationProperty @DefaultValue CoordinationProperties coordination,
        @NestedConfigurationProperty @DefaultValue ZooKeeperProperties zookeeper,
        @NestedConfigurationProperty @DefaultValue JdbcProperties jdbc,
        @NestedConfigurationProperty @DefaultValue DispatchProperties dispatch,
        @NestedConfigurationProperty @DefaultValue FailureDetectionProperties failureDetection,
        @NestedConfigurationProperty @DefaultValue ExecutorProperties executor,
        @NestedConfigurationProperty @DefaultValue LinkProperties link,
        @NestedConfigurationProperty @DefaultValue SecurityProperties security,
        @NestedConfigurationProperty @DefaultValue TaskStoreProperties taskStore,
        @NestedConfigurationProperty @DefaultValue DurableProperties durable,
        @NestedConfigurationProperty @DefaultValue MasterOnlyProperties masterOnly,
        @NestedConfigurationProperty @DefaultValue ConsoleProperties console,
        @NestedConfigurationProperty @DefaultValue AlertsProperties alerts,
        @DefaultValue Map<String, GroupProperties> groups,
        @DefaultValue Map<String, LimitSettings> limits,
        @DefaultValue Map<String, TaskOverride> tasks) {

    public HaProperties {
        requireClusterName(cluster);
        require(
                topology.allowsElection() || election.strategy() == null || election.strategy() == ElectionMode.MANUAL,
                "ha.election.strategy",
                election.strategy(),
                "manual or left out with ha.topology=" + name(topology)
                        + ", because an operator chooses the master in this topology");
        require(
                standby == Standby.WARM || topology.hasBackups(),
                "ha.standby",
                name(standby),
                "left out unless ha.topology=primary-backup, the only topology with standby nodes");
        require(
                coordination.usesDatabase()
                        || !zookeeper.isExternal()
                        || coordination
                                        .sessionTimeout()
                                        .compareTo(zookeeper.tickTime().multipliedBy(3))
                                >= 0,
                "ha.coordination.session-timeout",
                coordination.sessionTimeout(),
                "at least three ticks of the ZooKeeper servers. Raise it, or set ha.zookeeper.tick-time, which is "
                        + Durations.format(zookeeper.tickTime())
                        + ", to the tickTime of your servers if that is shorter");
        durable.checkLease(coordination.sessionTimeout());
        if (taskStore.encrypt()) {
            require(
                    hasTaskStore(taskStore, coordination),
                    "ha.task-store.encrypt",
                    true,
                    "left out with ha.task-store.type=none, which stores no tasks. To store tasks, set"
                            + " ha.coordination.type=jdbc, or with ZooKeeper ha.task-store.type=jdbc");
            if (security.key() == null) {
                throw new IllegalArgumentException("ha.task-store.encrypt needs a key that is the same on all nodes and"
                        + " survives restarts. Set ha.security.key, for example from: openssl rand -base64 32");
            }
        }
        groups = Map.copyOf(groups);
        groups.forEach((name, group) -> require(
                group.partitions() >= 1 && group.partitions() <= Partition.MAX_COUNT,
                "ha.groups." + name + ".partitions",
                group.partitions(),
                "between 1 and " + Partition.MAX_COUNT));
        limits = Map.copyOf(limits);
        tasks = Map.copyOf(tasks);
    }

    /** Translates the properties for the engine, which does not depend on these records. */
    public EngineSettings engineSettings(ApplicationContext context) {
        boolean virtualThreads =
                context.getEnvironment().getProperty("spring.threads.virtual.enabled", Boolean.class, false);
        return new EngineSettings(
                standalone,
                topology,
                switch (strategy()) {
                    case LEADER_LATCH -> StoreElection.ElectionStrategy.OLDEST;
                    case LOWEST_NODE_ID -> StoreElection.ElectionStrategy.LOWEST_NODE_ID;
                    case MANUAL -> StoreElection.ElectionStrategy.ASSIGNED;
                },
                election.effectiveWait(coordination.sessionTimeout()),
                election.crashTakeover(),
                partitions(),
                dispatch.retryShare(),
                new ExecutorSettings(executor.threads(), executor.queueCapacity(), virtualThreads),
                failureDetection.settings(),
                link,
                link.settings(coordination.sessionTimeout()),
                taskStore.maxCharacters(),
                link.ssl().bundle(),
                coordination.usesDatabase() && security.keyBytes() == null,
                security.propagateUser(),
                AutoConfigurationPackages.has(context) ? AutoConfigurationPackages.get(context) : List.of());
    }

    /** Returns a factory that applies the configured defaults and overrides to the annotation of each task. */
    public TaskDefinitionFactory definitionFactory(Environment environment) {
        TaskDefaults defaults = new TaskDefaults(
                dispatch.timeout(),
                failureDetection.slowAfter(),
                durable.retry().settings());
        return new TaskDefinitionFactory(
                environment::resolveRequiredPlaceholders,
                defaults,
                role -> topology.executingRole(role, standalone),
                new NamedProperties(this, environment)::task,
                dispatch.balance(),
                partitions());
    }

    public boolean hasTaskStore() {
        return hasTaskStore(taskStore, coordination);
    }

    /** Returns whether tasks are stored. By default, nodes that coordinate through a database store their tasks there. */
    private static boolean hasTaskStore(TaskStoreProperties taskStore, CoordinationProperties coordination) {
        return taskStore.type() == null
                ? coordination.usesDatabase()
                : taskStore.type() == TaskStoreProperties.TaskStoreType.JDBC;
    }

    /**
     * Returns the encryption of the JDBC task store. Only a configured key is used, never the generated key of a
     * single machine.
     */
    public Encryption taskEncryption() {
        Encryption.Mode mode = !taskStore.encrypt()
                ? Encryption.Mode.OFF
                : taskStore.acceptUnencrypted() ? Encryption.Mode.ACCEPT_UNENCRYPTED : Encryption.Mode.ON;
        byte[] key = security.keyBytes();
        return key == null
                ? Encryption.NONE
                : new Encryption(
                        mode,
                        Stream.concat(Stream.of(key), security.acceptedKeyBytes().stream())
                                .toList());
    }

    /** Returns the number of partitions by group, or null with manual election, which has only one master. */
    public @Nullable Map<String, Integer> partitions() {
        if (strategy() == ElectionMode.MANUAL) {
            return null;
        }
        Map<String, Integer> partitions = new HashMap<>();
        groups.forEach((name, group) -> partitions.put(name, group.partitions()));
        return partitions;
    }

    /**
     * Returns the properties of this node. A standalone node is always eligible and accepts tasks, because no other
     * node exists.
     */
    public NodeProperties ownNode() {
        return standalone
                ? new NodeProperties(
                        node.id(),
                        node.host(),
                        node.port(),
                        node.scheme(),
                        true,
                        true,
                        node.weight(),
                        node.zone(),
                        node.labels())
                : node;
    }

    /** Returns the configured election strategy, or the default of the topology. */
    public ElectionMode strategy() {
        ElectionMode configured = election.strategy();
        return configured != null
                ? configured
                : topology.allowsElection() ? ElectionMode.LEADER_LATCH : ElectionMode.MANUAL;
    }

    /** Returns the spelling of a constant in configuration files. */
    public static String name(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** How much of a backup node is started. */
    public enum Standby {
        /** All beans are started. A promotion only changes the role. */
        WARM,
        /** Beans marked with {@link org.hatask.MasterOnly} are started only on promotion. */
        COLD
    }
}
