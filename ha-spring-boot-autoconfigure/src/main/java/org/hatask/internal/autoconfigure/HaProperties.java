package org.hatask.internal.autoconfigure;

import static org.hatask.internal.cluster.Node.MAX_WEIGHT;

import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.hatask.Balance;
import org.hatask.Role;
import org.hatask.internal.cluster.Labels;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.definition.LimitSettings;
import org.hatask.internal.definition.TaskOverride;
import org.hatask.internal.durable.worker.WorkerSettings;
import org.hatask.internal.health.FailureSettings;
import org.hatask.internal.jdbc.Schema;
import org.hatask.internal.jdbc.coordination.JdbcCoordinationSettings;
import org.hatask.internal.jdbc.rows.Encryption;
import org.hatask.internal.link.LinkSettings;
import org.hatask.internal.node.EngineSettings;
import org.hatask.internal.node.LinkPort;
import org.hatask.internal.node.NodeIdentity;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.Name;
import org.springframework.util.unit.DataSize;

/**
 * Configuration properties of HA Task.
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
        @DefaultValue NodeProperties node,
        @DefaultValue ElectionProperties election,
        @DefaultValue CoordinationProperties coordination,
        @DefaultValue ZooKeeperProperties zookeeper,
        @DefaultValue JdbcProperties jdbc,
        @DefaultValue DispatchProperties dispatch,
        @DefaultValue FailureDetectionProperties failureDetection,
        @DefaultValue ExecutorProperties executor,
        @DefaultValue LinkProperties link,
        @DefaultValue SecurityProperties security,
        @DefaultValue TaskStoreProperties taskStore,
        @DefaultValue DurableProperties durable,
        @DefaultValue MasterOnlyProperties masterOnly,
        @DefaultValue ConsoleProperties console,
        @DefaultValue AlertsProperties alerts,
        @DefaultValue Map<String, GroupProperties> groups,
        @DefaultValue Map<String, LimitSettings> limits,
        @DefaultValue Map<String, TaskOverride> tasks) {

    private static final Pattern PERCENT = Pattern.compile("(\\d{1,4})\\s*%");
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._:-]{0,127}");
    private static final Pattern LOG_URL = Pattern.compile("https?://[\\w.:\\[\\]-]+([/?#].*)?");

    /** Matches only braces around a word, because the addresses of log viewers contain JSON and queries. */
    private static final Pattern UNKNOWN_PLACEHOLDER =
            Pattern.compile("\\{(?!(taskId|node|from|to|fromMillis|toMillis)})[\\w.-]+}");

    public HaProperties {
        requireName("ha.cluster", cluster);
        require(
                topology == Topology.CLUSTER
                        || election.strategy() == null
                        || election.strategy() == ElectionMode.MANUAL,
                "ha.election.strategy",
                election.strategy(),
                "manual or left out with ha.topology=" + name(topology)
                        + ", because an operator chooses the master in this topology");
        require(
                standby == Standby.WARM || topology == Topology.PRIMARY_BACKUP,
                "ha.standby",
                name(standby),
                "left out unless ha.topology=primary-backup, the only topology with standby nodes");
        require(
                coordination.type() != CoordinationProperties.CoordinationType.ZOOKEEPER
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

    boolean hasTaskStore() {
        return hasTaskStore(taskStore, coordination);
    }

    /** Returns whether tasks are stored. By default, nodes that coordinate through a database store their tasks there. */
    private static boolean hasTaskStore(TaskStoreProperties taskStore, CoordinationProperties coordination) {
        return taskStore.type() == null
                ? coordination.type() == CoordinationProperties.CoordinationType.JDBC
                : taskStore.type() == TaskStoreProperties.TaskStoreType.JDBC;
    }

    /**
     * Returns the encryption of the JDBC task store. Only a configured key is used, never the generated key of the
     * {@link LocalKeyFile}.
     */
    Encryption taskEncryption() {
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
    @Nullable
    Map<String, Integer> partitions() {
        if (topology != Topology.CLUSTER || strategy() == ElectionMode.MANUAL) {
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
    NodeProperties ownNode() {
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

    /**
     * Returns the effective role of a task. With primary-backup, the master executes every task except ALL tasks. A
     * standalone node is always master and has no workers, so WORKER becomes ANY.
     */
    Role role(Role declared) {
        if (topology == Topology.PRIMARY_BACKUP && declared != Role.ALL) {
            return Role.MASTER;
        }
        return standalone && declared == Role.WORKER ? Role.ANY : declared;
    }

    /** Returns the configured election strategy, or the default of the topology. */
    public ElectionMode strategy() {
        ElectionMode configured = election.strategy();
        return configured != null
                ? configured
                : topology == Topology.CLUSTER ? ElectionMode.LEADER_LATCH : ElectionMode.MANUAL;
    }

    /** Returns the spelling of a constant in configuration files. */
    static String name(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** How roles are assigned to nodes. */
    public enum Topology {
        /** One elected master, all others workers; a new master is elected automatically. */
        CLUSTER,
        /** One master that the operator chooses, all others workers. */
        MASTER_SLAVE,
        /** An operator chooses one primary, which executes all tasks. The other nodes stand by. */
        PRIMARY_BACKUP
    }

    /** How much of a backup node is started. */
    public enum Standby {
        /** All beans are started. A promotion only changes the role. */
        WARM,
        /** Beans marked with {@link org.hatask.MasterOnly} are started only on promotion. */
        COLD
    }

    /** How the master is elected. */
    public enum ElectionMode {
        /** The node that has waited longest becomes master, as with Curator's LeaderLatch. */
        LEADER_LATCH,
        /**
         * The live node with the smallest id is master, and takes over again after a restart. Numbers in ids are
         * compared numerically.
         */
        LOWEST_NODE_ID,
        /** An operator appoints the master. */
        MANUAL
    }

    /**
     * Properties of this node.
     *
     * @param id name of this node, which must be unique among the running nodes. Defaults to the name of the machine
     *     and the port
     * @param host host name or address at which other nodes reach this node. Defaults to server.address if set, to the
     *     loopback address if all nodes are on this machine, and otherwise to the first non-loopback address
     * @param port port in this node's web address and default id, if a container or a proxy maps the web server's port.
     *     Defaults to the port of the web server
     * @param scheme http or https: the scheme of this node's web address, if a proxy in front of the node terminates
     *     TLS. Defaults to the scheme of the web server
     * @param masterEligible whether this node may become master
     * @param acceptsTasks whether this node executes tasks. If false, the node executes only tasks with the role ALL
     * @param weight share of the work relative to other nodes, from 1 to 100. Used for the partitions of groups, and by
     *     the strategies weighted and consistent-hash
     * @param zone location of the node, such as a data center. Calls prefer nodes in the caller's zone. Defaults
     *     to spring.cloud.loadbalancer.zone. An empty value means no zone
     * @param labels abilities of this node, such as gpu. Only nodes with all labels that a task requires execute the
     *     task. By default, a node has no labels
     */
    public record NodeProperties(
            @Nullable String id,
            @Nullable String host,
            @Nullable Integer port,
            @Nullable String scheme,
            @DefaultValue("true") boolean masterEligible,
            @DefaultValue("true") boolean acceptsTasks,
            @DefaultValue("1") int weight,
            @Nullable String zone,
            @DefaultValue Set<String> labels)
            implements NodeIdentity.Settings {

        public NodeProperties {
            requireName("ha.node.id", id);
            require(Labels.areValid(labels), "ha.node.labels", labels, Labels.SYNTAX);
            require(weight >= 1 && weight <= MAX_WEIGHT, "ha.node.weight", weight, "from 1 to " + MAX_WEIGHT);
            require(
                    isBlank(host) || isHost(String.valueOf(host)),
                    "ha.node.host",
                    host,
                    "a host name of letters, digits, hyphens and dots, or an address, without a port (see ha.node.port). "
                            + "Instead of a name with an underscore, use a network alias or the IP address");
            require(port == null || (port >= 1 && port <= 65535), "ha.node.port", port, "between 1 and 65535");
            scheme = isBlank(scheme) ? null : String.valueOf(scheme).toLowerCase(Locale.ROOT);
            require(scheme == null || scheme.matches("https?"), "ha.node.scheme", scheme, "http or https");
        }

        private static boolean isHost(String text) {
            boolean bareIpv6 = text.contains(":") && !text.startsWith("[");
            try {
                URI uri = new URI("http://" + (bareIpv6 ? "[" + text + "]" : text));
                return uri.getHost() != null
                        && uri.getPort() < 0
                        && uri.getRawPath().isEmpty();
            } catch (URISyntaxException e) {
                return false;
            }
        }
    }

    /**
     * Properties of the election.
     *
     * @param strategy how the master is elected. Defaults to leader-latch. The topologies master-slave and
     *     primary-backup always use manual
     * @param waitTime how long a call waits for an eligible node, for example for a master during an election. Should
     *     be longer than the session timeout
     * @param crashTakeover whether a crashed node, detected by refused connections, loses its mastership and its
     *     durable tasks immediately instead of when its session expires. A master that an operator has chosen keeps
     *     its mastership until its session expires
     */
    public record ElectionProperties(
            @Nullable ElectionMode strategy,
            @Name("wait") @DefaultValue("30s") Duration waitTime,
            @DefaultValue("true") boolean crashTakeover) {

        public ElectionProperties {
            require(!waitTime.isNegative(), "ha.election.wait", waitTime, "zero or more");
        }
    }

    /**
     * Properties of a group.
     *
     * @param partitions number of partitions into which the group's keys are divided. Each partition has its own
     *     master. Applies to tasks with a @TaskKey parameter and must be the same on every node. Defaults to 1
     */
    public record GroupProperties(@DefaultValue("1") int partitions) {}

    /**
     * Properties of the coordination store.
     *
     * @param type store that the nodes use for membership and election
     * @param sessionTimeout time without a heartbeat after which a node is removed from the cluster. At least 2s,
     *     and three ticks of an external ZooKeeper
     * @param singleMachine whether all nodes run on one machine. Allows the development server with a configured key,
     *     and that server, an embedded database and a generated key on a cloud platform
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
    }

    /**
     * Properties of all tables in the application's database.
     *
     * @param dataSource bean name of the data source for coordination and for the task store. Defaults to the only or
     *     primary data source
     * @param initializeSchema databases in which the tables are created and upgraded at startup
     * @param tablePrefix start of the names of all tables, optionally with a schema, such as ops.ha_
     */
    public record JdbcProperties(
            @Nullable String dataSource,
            @DefaultValue("embedded") InitializeSchema initializeSchema,
            @DefaultValue("ha_") String tablePrefix) {

        public JdbcProperties {
            require(
                    tablePrefix.matches(Schema.PREFIX_PATTERN),
                    "ha.jdbc.table-prefix",
                    tablePrefix,
                    "a plain SQL name of at most 30 characters that ends with '_', optionally with a schema, such as ops.ha_");
        }

        boolean createsTables() {
            return initializeSchema == InitializeSchema.ALWAYS;
        }
    }

    /** The databases in which missing tables are created. */
    public enum InitializeSchema {
        /** Only H2. In other databases, the application's migrations must create the tables. */
        EMBEDDED,
        /** All databases. The database user needs the permission to create tables. */
        ALWAYS
    }

    /**
     * Properties of ZooKeeper.
     *
     * @param connectString servers of an external ensemble, for example zk1:2181,zk2:2181,zk3:2181. By default, the
     *     development server is used
     * @param tickTime tickTime of the external ensemble. The development server chooses its own
     * @param connectionTimeout timeout of one connection attempt
     * @param auth digest credentials as user:password. If set, only clients with these credentials can read and write
     *     the cluster's znodes. There is no default, and nodes on several machines need credentials
     * @param embedded development server, which runs inside this application
     */
    public record ZooKeeperProperties(
            @Nullable String connectString,
            @DefaultValue("2s") Duration tickTime,
            @DefaultValue("5s") Duration connectionTimeout,
            @Nullable String auth,
            @DefaultValue EmbeddedProperties embedded) {

        private static final String SERVER = "(?:\\[[0-9a-fA-F:.]+]|[^\\s,/:\\[\\]]+)(?::\\d{1,5})?";
        private static final Pattern SERVERS = Pattern.compile(SERVER + "(?:\\s*,\\s*" + SERVER + ")*(?:/\\S*)?");

        public ZooKeeperProperties {
            require(
                    isBlank(connectString)
                            || SERVERS.matcher(String.valueOf(connectString).strip())
                                    .matches(),
                    "ha.zookeeper.connect-string",
                    connectString,
                    "a list of servers, such as zk1:2181,zk2:2181,zk3:2181");
            require(isPositive(tickTime), "ha.zookeeper.tick-time", tickTime, "more than zero");
            require(
                    isPositive(connectionTimeout),
                    "ha.zookeeper.connection-timeout",
                    connectionTimeout,
                    "more than zero");
            require(auth == null || auth.contains(":"), "ha.zookeeper.auth", "(hidden)", "of the form user:password");
        }

        /** Returns whether an external ensemble is configured. */
        boolean isExternal() {
            return !isBlank(connectString);
        }
    }

    /**
     * Properties of the development server, a ZooKeeper that the nodes of one machine share.
     *
     * @param dataDir directory in which the embedded server keeps its data across restarts. Defaults to a directory
     *     below ~/.ha-task
     * @param port port of the embedded development server on the loopback address
     */
    public record EmbeddedProperties(
            @Nullable Path dataDir, @DefaultValue("21810") int port) {

        public EmbeddedProperties {
            require(port > 0 && port < 65536, "ha.zookeeper.embedded.port", port, "a port between 1 and 65535");
        }
    }

    /**
     * Properties of the dispatch of calls.
     *
     * @param timeout timeout of one attempt of a direct call, unless the task sets its own
     * @param balance load balancing strategy, unless the task sets its own
     * @param retryBudget maximum number of retries of this node, as a percentage of its calls. Three retries per
     *     second are always allowed, and unused ones are saved for 30 seconds
     */
    public record DispatchProperties(
            @DefaultValue("10m") Duration timeout,
            @DefaultValue("round-robin") Balance balance,
            @DefaultValue("20%") String retryBudget)
            implements EngineSettings.Dispatch {

        public DispatchProperties {
            require(isPositive(timeout), "ha.dispatch.timeout", timeout, "more than zero");
            require(
                    balance != Balance.DEFAULT,
                    "ha.dispatch.balance",
                    balance,
                    "round-robin, random, weighted, least-active, consistent-hash or local-first");
            requirePercent("ha.dispatch.retry-budget", retryBudget, 0, 1000);
        }

        /** Returns the retry budget as a fraction: 0.2 for 20%. */
        @Override
        public double retryShare() {
            return percent(retryBudget) / 100.0;
        }
    }

    /**
     * Properties of failure detection. The defaults suit an online system that responds within 500ms on average.
     *
     * @param slowAfter duration after which an attempt counts as slow, unless the task sets its own
     * @param badRate percentage of slow or missing responses within the window at which a node is marked as sick
     * @param window length of the sliding window of responses, in whole seconds
     * @param minimumCalls minimum number of responses within the window before a node can be marked as sick
     * @param quarantine how long a sick node gets no tasks before being probed. Doubles after every failed recovery,
     *     up to 5m
     * @param maxExcluded maximum percentage of the live nodes that may be excluded at the same time
     */
    @SuppressWarnings("JavaDurationGetSecondsGetNano") // Only the fraction of a second is meant.
    public record FailureDetectionProperties(
            @DefaultValue("1s") Duration slowAfter,
            @DefaultValue("80%") String badRate,
            @DefaultValue("60s") Duration window,
            @DefaultValue("10") int minimumCalls,
            @DefaultValue("30s") Duration quarantine,
            @DefaultValue("50%") String maxExcluded) {

        private static final Duration LONGEST_QUARANTINE = Duration.ofMinutes(5);

        public FailureDetectionProperties {
            require(isPositive(slowAfter), "ha.failure-detection.slow-after", slowAfter, "more than zero");
            requirePercent("ha.failure-detection.bad-rate", badRate, 1, 100);
            require(
                    window.toSeconds() >= 1 && window.toSeconds() <= 3600 && window.getNano() == 0,
                    "ha.failure-detection.window",
                    window,
                    "whole seconds between 1s and 1h");
            require(minimumCalls >= 1, "ha.failure-detection.minimum-calls", minimumCalls, "at least 1");
            require(quarantine.toMillis() >= 1, "ha.failure-detection.quarantine", quarantine, "at least 1ms");
            requirePercent("ha.failure-detection.max-excluded", maxExcluded, 0, 100);
        }

        FailureSettings settings() {
            return new FailureSettings(
                    percent(badRate),
                    window,
                    minimumCalls,
                    quarantine,
                    quarantine.compareTo(LONGEST_QUARANTINE) > 0 ? quarantine : LONGEST_QUARANTINE,
                    percent(maxExcluded));
        }
    }

    /**
     * Properties of the executor.
     *
     * @param threads maximum number of concurrent calls from other nodes to one task. All tasks together share twice
     *     as many threads. Defaults to 200, or to eight per processor if that is more
     * @param queueCapacity maximum number of calls to one task that wait for a thread. Further calls are refused and
     *     go to other nodes
     */
    public record ExecutorProperties(
            @Nullable Integer threads, @DefaultValue("1000") int queueCapacity) {

        public ExecutorProperties {
            require(threads == null || threads >= 1, "ha.executor.threads", threads, "at least 1");
            require(queueCapacity >= 0, "ha.executor.queue-capacity", queueCapacity, "zero or more");
        }
    }

    /**
     * Properties of the beans that are marked with MasterOnly.
     *
     * @param startTimeout how long the start() of a bean may take. The call is then interrupted and counts as a failed start
     */
    public record MasterOnlyProperties(@DefaultValue("2m") Duration startTimeout) {

        public MasterOnlyProperties {
            require(
                    startTimeout.toSeconds() >= 1 && startTimeout.toHours() < 24,
                    "ha.master-only.start-timeout",
                    startTimeout,
                    "at least 1s and less than a day");
        }
    }

    /**
     * Properties of the console.
     *
     * @param enabled whether to serve a web page at /ha, on the actuator's port, that displays the data of
     *     /actuator/ha
     * @param showValues whether the console and /actuator/ha show the arguments, the result, the checkpoint and the
     *     results of the steps as shortened text, and search the arguments, even if the task store is encrypted
     * @param logUrl http or https address of the log lines of an attempt, in your log viewer. After the host, the address
     *     may have the placeholders {taskId}, {node}, {from}, {to}, {fromMillis} and {toMillis}. By default, an attempt has
     *     no link
     */
    public record ConsoleProperties(
            @DefaultValue("false") boolean enabled,
            @DefaultValue("false") boolean showValues,
            @Nullable String logUrl) {

        public ConsoleProperties {
            require(
                    logUrl == null
                            || logUrl.isEmpty()
                            || (LOG_URL.matcher(logUrl).matches()
                                    && !UNKNOWN_PLACEHOLDER.matcher(logUrl).find()),
                    "ha.console.log-url",
                    logUrl,
                    "an http:// or https:// address without a user name. Placeholders are allowed only after the host, and"
                            + " only these: {taskId}, {node}, {from}, {to}, {fromMillis}, {toMillis}");
        }
    }

    /**
     * Properties of the alerts to a chat.
     *
     * @param webhookUrl secret http or https address to which the nodes post each warning or critical concern that has
     *     lasted 30 seconds, and its end. By default, or if empty, no alerts are sent
     * @param body JSON template of the request, in which {text} is replaced with the escaped message
     */
    public record AlertsProperties(
            @Nullable String webhookUrl,
            @DefaultValue("{\"text\":\"{text}\"}") String body) {

        public AlertsProperties {
            webhookUrl = webhookUrl == null || webhookUrl.isBlank() ? null : webhookUrl.strip();
        }

        /** Hides the URL, and the template, which may contain a token. */
        @Override
        public String toString() {
            return "Alerts[webhookUrl=" + (webhookUrl == null ? "none" : "(hidden)") + "]";
        }
    }

    /**
     * Properties of durable tasks.
     *
     * @param lease how long a node keeps its claimed tasks without renewing its lease in the task store. A node that
     *     drops out of the cluster loses its tasks earlier
     * @param slots maximum number of durable tasks of one name that a node executes at the same time. Several
     *     names share up to twice as many slots. A task may declare its own slots. Defaults to two fifths of the
     *     connection pool (4 with a pool of 10), but to no more than ha.executor.threads if that is set, or else eight per
     *     processor and at least 16
     * @param pollInterval how often a node polls the store for due tasks
     * @param retention how long finished tasks are kept
     * @param onFailure name of the durable task that handles the failures of durable and scheduled tasks without an onFailure of
     *     their own. By default, there is no handler
     * @param retry retry of the durable and scheduled tasks that declare none
     */
    public record DurableProperties(
            @DefaultValue("15s") Duration lease,
            @Nullable Integer slots,
            @DefaultValue("500ms") Duration pollInterval,
            @DefaultValue("7d") Duration retention,
            @Nullable String onFailure,
            @DefaultValue RetryProperties retry) {

        public DurableProperties {
            onFailure = onFailure == null || onFailure.isBlank() ? null : onFailure.strip();
            require(
                    lease.toMillis() >= 1000 && lease.toHours() < 24,
                    "ha.durable.lease",
                    lease,
                    "at least 1s and less than a day");
            require(slots == null || (slots >= 1 && slots <= 10_000), "ha.durable.slots", slots, "between 1 and 10000");
            require(
                    pollInterval.toMillis() >= 10 && pollInterval.compareTo(lease) < 0,
                    "ha.durable.poll-interval",
                    pollInterval,
                    "at least 10ms and less than ha.durable.lease");
            require(
                    !retention.isNegative() && !retention.isZero(),
                    "ha.durable.retention",
                    retention,
                    "more than zero");
        }

        WorkerSettings settings(int effectiveSlots) {
            return new WorkerSettings(lease, effectiveSlots, pollInterval, retention);
        }
    }

    /**
     * Properties of the retry of durable and scheduled tasks that have neither a retry annotation nor onNodeLoss = FAIL.
     *
     * @param maxAttempts maximum number of attempts, including the first one. Defaults to 3 if another retry property is set, and
     *     otherwise to 1
     * @param delay pause before the second attempt. Defaults to 1s
     * @param multiplier factor by which the pause grows after each attempt. Defaults to 2
     * @param maxDelay longest pause between two attempts. Defaults to 10m
     * @param jitter fraction by which each pause varies at random. Defaults to 0.2
     * @param retryFor exceptions that cause a retry, in addition to timeouts. By default, all exceptions do
     * @param noRetryFor exceptions that never cause a retry. By default, there are none
     */
    public record RetryProperties(
            @Nullable Integer maxAttempts,
            @Nullable Duration delay,
            @Nullable Double multiplier,
            @Nullable Duration maxDelay,
            @Nullable Double jitter,
            @Nullable List<Class<? extends Throwable>> retryFor,
            @Nullable List<Class<? extends Throwable>> noRetryFor) {

        public RetryProperties {
            require(
                    maxAttempts == null || maxAttempts >= 1,
                    "ha.durable.retry.max-attempts",
                    maxAttempts,
                    "at least 1");
            require(delay == null || !delay.isNegative(), "ha.durable.retry.delay", delay, "zero or more");
            require(multiplier == null || multiplier >= 1, "ha.durable.retry.multiplier", multiplier, "at least 1");
            require(maxDelay == null || !maxDelay.isNegative(), "ha.durable.retry.max-delay", maxDelay, "zero or more");
            require(
                    jitter == null || (jitter >= 0 && jitter < 1),
                    "ha.durable.retry.jitter",
                    jitter,
                    "at least 0 and less than 1");
            requireExceptions("ha.durable.retry.retry-for", retryFor);
            requireExceptions("ha.durable.retry.no-retry-for", noRetryFor);
        }

        /** Spring Boot binds any class, regardless of the type argument. */
        private static void requireExceptions(String property, @Nullable List<Class<? extends Throwable>> types) {
            if (types != null) {
                types.forEach(type -> require(
                        Throwable.class.isAssignableFrom(type), property, type.getName(), "an exception class"));
            }
        }

        TaskOverride.RetryOverride settings() {
            return new TaskOverride.RetryOverride(
                    maxAttempts, delay, multiplier, maxDelay, jitter, retryFor, noRetryFor);
        }
    }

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
     *     considered unreachable
     * @param connectTimeout timeout for connecting and authenticating with the cluster key
     * @param maxMessageSize maximum size of a message, which limits arguments and results
     * @param ssl TLS settings of links
     */
    public record LinkProperties(
            @DefaultValue("true") boolean enabled,
            @Nullable InetAddress address,
            @Nullable Integer port,
            @Nullable Integer announcedPort,
            @DefaultValue("1s") Duration heartbeatInterval,
            @DefaultValue("2s") Duration connectTimeout,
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
            require(isPositive(heartbeatInterval), "ha.link.heartbeat-interval", heartbeatInterval, "more than zero");
            require(isPositive(connectTimeout), "ha.link.connect-timeout", connectTimeout, "more than zero");
            require(
                    maxMessageSize.toBytes() >= 64 * 1024 && maxMessageSize.toBytes() <= 1024L * 1024 * 1024,
                    "ha.link.max-message-size",
                    maxMessageSize,
                    "between 64KB and 1GB");
        }

        LinkSettings settings() {
            LinkSettings defaults = LinkSettings.defaults();
            int maxMessage = Math.toIntExact(maxMessageSize.toBytes());
            return new LinkSettings(
                    connectTimeout,
                    heartbeatInterval,
                    defaults.missedHeartbeats(),
                    maxMessage,
                    Math.max(defaults.sendQueueSize(), maxMessage),
                    LinkSettings.defaultMaxWaiting(maxMessage),
                    defaults.departedIdle(),
                    defaults.maxHandshakes(),
                    defaults.maxServed(),
                    defaults.flushTimeout());
        }
    }

    /**
     * TLS properties of links.
     *
     * @param bundle name of the SSL bundle with this node's key and the trusted certificates. If set, links require
     *     mutual TLS. By default, only the cluster key authenticates and encrypts links
     */
    public record LinkSsl(@Nullable String bundle) {}

    /**
     * Properties of the cluster key.
     *
     * @param key shared secret of the cluster, the same on every node: at least 32 random bytes in Base64. By default,
     *     the nodes of one machine generate a key. Nodes on several machines need a key for links, ZooKeeper and
     *     encryption
     * @param acceptedKeys additional keys with which other nodes may authenticate during a key rotation: the next key
     *     before the switch, and the previous key until no node uses that key. By default, there are none
     * @param propagateUser whether a task runs as the Spring Security user of its caller
     */
    public record SecurityProperties(
            @Nullable String key,
            @DefaultValue List<String> acceptedKeys,
            @DefaultValue("true") boolean propagateUser) {

        /** A rotation needs no more keys, and each key slows down the handshake of every link. */
        private static final int MAX_ACCEPTED = 4;

        public SecurityProperties {
            if (key != null) {
                requireSecret("ha.security.key", key);
            }
            acceptedKeys = List.copyOf(acceptedKeys);
            for (int i = 0; i < acceptedKeys.size(); i++) {
                requireSecret("ha.security.accepted-keys[" + i + "]", acceptedKeys.get(i));
            }
            require(
                    acceptedKeys.size() <= MAX_ACCEPTED,
                    "ha.security.accepted-keys",
                    acceptedKeys.size() + " keys",
                    "at most " + MAX_ACCEPTED + ": remove those that no node uses as its ha.security.key any more");
        }

        private static void requireSecret(String property, String key) {
            SecretCheck.problem(key).ifPresent(problem -> {
                throw new IllegalArgumentException(property + " " + problem
                        + ". It must be at least 32 random bytes in Base64, for example from: openssl rand -base64 32");
            });
        }

        /** Returns the decoded key, or null if none is configured. */
        byte @Nullable [] keyBytes() {
            return key == null ? null : SecretCheck.bytes(key);
        }

        List<byte[]> acceptedKeyBytes() {
            return acceptedKeys.stream().map(SecretCheck::bytes).toList();
        }

        /** Hides the keys. */
        @Override
        public String toString() {
            return "Security[key=" + (key == null ? "none" : "(hidden)") + ", acceptedKeys=" + acceptedKeys.size()
                    + " (hidden)]";
        }
    }

    /**
     * Properties of the task store.
     *
     * @param type store for durable tasks. Defaults to jdbc with ha.coordination.type=jdbc, and otherwise to none
     * @param dataSource bean name of a separate data source for the tasks. Defaults to ha.jdbc.data-source
     * @param maxPayload maximum size of a task's arguments, of its result and of its checkpoint.
     *     One character counts as one byte
     * @param statementTimeout timeout of one SQL statement, for type jdbc
     * @param metricsRefresh how long the task counts are cached before a scrape of the metrics queries the store again
     * @param encrypt whether to encrypt and authenticate the values of tasks in the database with ha.security.key
     * @param acceptUnencrypted whether a node that encrypts also runs and encrypts unencrypted tasks. Use only while
     *     turning encryption on or off, because anyone who can write to the tables can submit such a task
     */
    public record TaskStoreProperties(
            @Nullable TaskStoreType type,
            @Nullable String dataSource,
            @DefaultValue("1MB") DataSize maxPayload,
            @DefaultValue("10s") Duration statementTimeout,
            @DefaultValue("10s") Duration metricsRefresh,
            boolean encrypt,
            boolean acceptUnencrypted) {

        /** The kind of task store. */
        public enum TaskStoreType {
            /** No store. Direct calls and schedules work, but durable tasks do not. */
            NONE,
            /** The application's database. Submitting a task joins the caller's transaction. */
            JDBC
        }

        public TaskStoreProperties {
            require(
                    maxPayload.toBytes() >= 1024 && maxPayload.toBytes() <= 256L * 1024 * 1024,
                    "ha.task-store.max-payload",
                    maxPayload,
                    "between 1KB and 256MB");
            require(
                    statementTimeout.toMillis() >= 1000 && statementTimeout.toHours() < 24,
                    "ha.task-store.statement-timeout",
                    statementTimeout,
                    "at least 1s and less than a day");
            require(
                    metricsRefresh.toMillis() >= 1000 && metricsRefresh.toHours() < 24,
                    "ha.task-store.metrics-refresh",
                    metricsRefresh,
                    "at least 1s and less than a day");
        }

        int maxCharacters() {
            return (int) maxPayload.toBytes();
        }
    }

    /** Returns 20 for 20%, or -1 for other text. A bare number is invalid, because 1 could mean 1% or 100%. */
    private static int percent(String text) {
        Matcher matcher = PERCENT.matcher(text.strip());
        return matcher.matches() ? Integer.parseInt(matcher.group(1)) : -1;
    }

    private static void requirePercent(String property, String text, int min, int max) {
        require(
                percent(text) >= min && percent(text) <= max,
                property,
                text,
                "a whole percentage from " + min + "% to " + max + "%, written with the % sign");
    }

    private static boolean isPositive(Duration duration) {
        return !duration.isZero() && !duration.isNegative();
    }

    private static boolean isBlank(@Nullable String text) {
        return text == null || text.isBlank();
    }

    private static void requireName(String property, @Nullable String name) {
        require(
                isBlank(name) || NAME.matcher(String.valueOf(name)).matches(),
                property,
                name,
                "letters, digits, dots, colons, hyphens and underscores, starting with a letter or digit");
    }

    private static void require(boolean valid, String property, @Nullable Object value, String expected) {
        if (!valid) {
            throw new IllegalArgumentException(
                    property + " is '" + (value instanceof Duration duration ? Durations.format(duration) : value)
                            + "' but must be " + expected + ".");
        }
    }
}
