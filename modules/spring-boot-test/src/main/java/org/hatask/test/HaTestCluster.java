package org.hatask.test;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.hatask.HaCluster;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.cluster.CommandHandler;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.coordination.memory.MemoryServer;
import org.hatask.internal.link.MemoryNetwork;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.node.Engine;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.test.context.TestContextAnnotationUtils;

/**
 * Controls the nodes of a {@link HaClusterTest} and injects faults. When the test receives the cluster, all nodes are running. The
 * last node is the master, unless the application's election strategy chooses another one.
 *
 * <p>The other nodes detect a fault immediately, without waiting for a session timeout. Methods that wait for the cluster fail after
 * 30 seconds. Methods with a node id throw {@link IllegalArgumentException} if the id is unknown, and {@link IllegalStateException} if
 * they need a running node and the node is not running.
 *
 * <p>The test fails at its end if two instances of a {@link org.hatask.MasterOnly} bean have run under the same epoch.
 *
 * <p>All nodes share one JVM, so a thread cannot be killed. A method that ignores the interrupt keeps running on a killed node, and
 * its side effects still occur. Its result is discarded.
 */
public final class HaTestCluster {

    static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Class<?> test;
    private final HaClusterTest settings;

    /** Unique per cluster, so that tests that share a database do not share epochs. */
    private final String name = "test-" + UUID.randomUUID().toString().substring(0, 8);

    private final MemoryServer coordination = new MemoryServer();
    private final MemoryNetwork network = new MemoryNetwork();
    private final MovableClock clock = new MovableClock();

    private final RunRecorder runRecorder = new RunRecorder();
    private final ComponentRecorder componentRecorder = new ComponentRecorder();

    /** Copied on write, because other threads of the test may be reading the map. */
    private volatile Map<String, HaTestNode> nodes = new LinkedHashMap<>();

    /** The configuration class of each client, by node id. */
    private final Map<String, Class<?>> clients = new LinkedHashMap<>();

    /** The configuration classes of each application that has initialized the shared database. */
    private final Set<List<Class<?>>> startedApplications = new HashSet<>();

    HaTestCluster(Class<?> test) {
        this.test = test;
        HaClusterTest found = TestContextAnnotationUtils.findMergedAnnotation(test, HaClusterTest.class);
        if (found == null) {
            throw new IllegalStateException(test.getName() + " takes a HaTestCluster, but has no @HaClusterTest");
        }
        this.settings = found;
        for (int i = 1; i <= found.nodes(); i++) {
            nodes.put("n" + i, new HaTestNode("n" + i, this));
        }
        for (Class<?> client : found.clients()) {
            String id = "c" + (clients.size() + 1);
            clients.put(id, client);
            nodes.put(id, new HaTestNode(id, this));
        }
    }

    /** Records the start of an attempt on a node. */
    public interface Run {

        /** Returns the name of the task. */
        String task();

        /** Returns the id of the executing node. */
        String node();

        /** Returns the id of the call, which is the same for all its attempts. */
        String taskId();

        /** Returns the number of the attempt, starting at 1. */
        int attempt();
    }

    record RunValue(String task, String node, String taskId, int attempt) implements Run {}

    void start() {
        for (int i = settings.nodes(); i >= 1; i--) {
            HaTestNode node = node("n" + i);
            node.start(List.of());
            if (node.isClient()) {
                throw new IllegalStateException("Node " + node + " is a client, so it cannot become master. Name the"
                        + " workers' application in @HaClusterTest(classes), and this one in @HaClusterTest(clients).");
            }
            awaitUntil("a master is elected", () -> findMaster() != null);
        }
        clients.forEach(this::startClient);
        awaitAgreementOnMembers();
        if (settings.nodes() > 0) {
            awaitAgreementOnMaster();
        }
    }

    private void startClient(String id, Class<?> application) {
        node(id).start(List.of());
        if (!node(id).isClient()) {
            throw new IllegalStateException("Node " + id + " is no client, because " + application.getName()
                    + " has no @ImportHaTasks, or implements its imports. Keep the implementations out of its"
                    + " component scan, and out of the @Import of the test.");
        }
    }

    private void awaitAgreementOnMaster() {
        awaitUntil("all nodes agree on the master", this::agreeOnMaster);
    }

    private boolean agreeOnMaster() {
        return activeNodes().stream()
                .allMatch(node -> node.bean(HaCluster.class)
                        .master()
                        .filter(master -> node(master.id()).isMaster())
                        .isPresent());
    }

    private List<HaTestNode> activeNodes() {
        return nodes.values().stream()
                .filter(node -> node.isActive() && isInTestCluster(node))
                .toList();
    }

    /** Returns false for a node of another application, which has another {@code ha.cluster}. */
    private boolean isInTestCluster(HaTestNode node) {
        return name.equals(node.clusterName());
    }

    /** Starts a node. All nodes share Spring Boot's embedded test database. */
    NodeProcess startProcess(HaTestNode node, List<String> additional) {
        Class<?> client = clients.get(node.id());
        List<Class<?>> classes = client == null ? List.of(settings.classes()) : List.of(client);
        List<String> properties = new ArrayList<>(List.of(settings.properties()));
        properties.addAll(List.of(
                "ha.standalone=false",
                "ha.coordination.single-machine=true", // The build may run on a cloud platform.
                "ha.task-store.encrypt=false", // Encryption would need the key of production.
                "ha.cluster=" + name,
                "ha.node.id=" + node.id(),
                "spring.datasource.generate-unique-name=false",
                "spring.datasource.name=" + name));
        if (!startedApplications.isEmpty()) {
            // Another application may have further entities, and must not drop the tables that are in use.
            String ddl = startedApplications.contains(classes) ? "none" : "update";
            properties.addAll(List.of("spring.sql.init.mode=never", "spring.jpa.hibernate.ddl-auto=" + ddl));
        }
        startedApplications.add(classes);
        if (client != null) {
            properties.addAll(List.of(settings.clientProperties()));
        }
        for (String labels : settings.labels()) {
            String[] parts = labels.split("=", 2);
            if (parts.length < 2) {
                throw new IllegalArgumentException(
                        "@HaClusterTest(labels = \"" + labels + "\") names no node. Use the form n1=gpu,eu.");
            }
            if (parts[0].strip().equals(node.id())) {
                properties.add("ha.node.labels=" + parts[1]);
            }
        }
        properties.addAll(additional);
        TaskStoreConnection taskStoreConnection = new TaskStoreConnection(clock);
        CompletableFuture<NodeProcess> process = new CompletableFuture<>();
        TaskObserver observer = runRecorder.observer(node.id(), process);
        ConfigurableApplicationContext started = NodeBootstrapper.start(
                test, classes, properties, (context, configuration) -> share(context, taskStoreConnection, observer));
        runRecorder.registerTaskNames(started.getBean(Engine.class).tasks());
        process.complete(new NodeProcess(node.id(), started, taskStoreConnection));
        return process.join();
    }

    /** Registers the in-memory coordination and network that all nodes of the test share, and wraps the task store. */
    private void share(
            ConfigurableApplicationContext context, TaskStoreConnection taskStoreConnection, TaskObserver observer) {
        ConfigurableListableBeanFactory beans = context.getBeanFactory();
        beans.registerSingleton("haMemoryServer", coordination);
        beans.registerSingleton("haMemoryNetwork", network);
        ConfigurableEnvironment environment = context.getEnvironment();
        beans.registerSingleton(
                "haTestComponents",
                componentRecorder.observer(
                        environment.getRequiredProperty("ha.cluster"), environment.getRequiredProperty("ha.node.id")));
        beans.addBeanPostProcessor(taskStoreConnection);
        // Register the observer after the conditions are evaluated.
        // An existing TaskObserver bean would disable the task metrics.
        context.addBeanFactoryPostProcessor(beanFactory -> beanFactory.registerSingleton("haTestRuns", observer));
    }

    RunRecorder runs() {
        return runRecorder;
    }

    /** Returns the node with this id, for example {@code n1}, whether running or not. */
    public HaTestNode node(String id) {
        HaTestNode node = nodes.get(id);
        if (node == null) {
            throw new IllegalArgumentException("There is no node " + id + ". The nodes are " + nodes.keySet());
        }
        return node;
    }

    /** Returns the master. Waits if an election is in progress. */
    public HaTestNode master() {
        awaitUntil("a master is elected", () -> findMaster() != null);
        HaTestNode found = findMaster();
        return found != null ? found : master();
    }

    /**
     * Returns the running nodes that are neither the {@link #master()}, nor clients, nor paused, nor cut off. The list starts with
     * {@code n1} and ends with the nodes that the test has added.
     */
    public List<HaTestNode> workers() {
        HaTestNode master = master();
        return activeNodes().stream()
                .filter(node -> node != master && !node.isClient())
                .toList();
    }

    /**
     * Starts an additional node with the {@link HaClusterTest#classes}. Returns when the node is a member and has learned the current master, if there is one.
     *
     * <p>A node with its own {@code ha.cluster} is another application on the same database. {@link #master()} and {@link #workers()}
     * ignore such a node.
     *
     * @param properties additional properties of this node, each in the form {@code name=value}
     * @throws IllegalArgumentException if a node with this id is running
     */
    public synchronized HaTestNode add(String id, String... properties) {
        Map<String, HaTestNode> additional = new LinkedHashMap<>(nodes);
        HaTestNode node = additional.computeIfAbsent(id, free -> new HaTestNode(id, this));
        if (node.isRunning()) {
            throw new IllegalArgumentException("Node " + id + " is already running. Give the new node another id.");
        }
        nodes = additional;
        restart(id, properties);
        return node;
    }

    private @Nullable HaTestNode findMaster() {
        return nodes.values().stream()
                .filter(node -> node.isMaster() && isInTestCluster(node))
                .findFirst()
                .orElse(null);
    }

    /** {@linkplain #kill Kills} the master and returns that node. */
    public HaTestNode killMaster() {
        HaTestNode master = master();
        kill(master.id());
        return master;
    }

    /**
     * Kills a node, as a crash does. Its connections break, its tasks are interrupted, and their results are lost. Returns when the
     * other nodes have detected the loss and the node's connection pools are closed. Its context is closed afterwards.
     *
     * <p>If a data source is not a pool, a method that ignores the interrupt can still commit through it.
     */
    public void kill(String id) {
        NodeProcess process = node(id).requireProcess();
        process.kill();
        process.awaitHalted();
        awaitAgreementOnMembers();
    }

    /**
     * Kills the next node that executes this task, after the method has returned but before the result is reported. If the method
     * returns a future, the node is killed when that future completes. Use this to test that a task is idempotent: its side effects
     * have occurred, and the task may run again. The node's other tasks are interrupted and its pools are closed shortly afterwards.
     *
     * <p>The test fails at its end if no node has started the task, or if that node is still running.
     *
     * @param task the name of the task, for example {@code reports.nightly}
     * @throws IllegalArgumentException if no node has declared this task
     */
    public void killAfter(String task) {
        runRecorder.killAfter(task);
    }

    /**
     * Pauses a node, like a garbage collection that lasts longer than the session timeout. The node stops communicating and does not
     * detect that the other nodes have removed it. Task methods that are already running on the node continue.
     */
    public void pause(String id) {
        node(id).requireProcess().pause();
        awaitAgreementOnMembers();
    }

    /** Cuts a node off from the other nodes and from the task store. Unlike a paused node, the node detects the disconnection. */
    public void cut(String id) {
        node(id).requireProcess().cut();
        awaitAgreementOnMembers();
    }

    /**
     * Resumes a node that was paused or cut off. Returns when the node is a member again, or has been rejected because its task
     * declarations conflict with those of the cluster.
     */
    public void resume(String id) {
        node(id).requireProcess().resume();
        awaitAgreementOnMembers();
    }

    /**
     * Stops the node as SIGTERM does, and returns when the node has stopped. Tasks that do not finish in time are interrupted. A short
     * {@code spring.lifecycle.timeout-per-shutdown-phase} makes that happen sooner.
     */
    public void stop(String id) {
        node(id).requireProcess().stop();
        awaitAgreementOnMembers();
    }

    /**
     * Starts to {@linkplain #stop stop} the node, and returns as soon as the node drains. The test can then make calls during the drain, or
     * {@link #kill} the node as a platform does at the end of its grace period.
     *
     * @return completes when the node has stopped
     * @throws IllegalStateException if the node does not run or is paused
     */
    public CompletableFuture<Void> beginStop(String id) {
        return node(id).requireProcess().beginStop().thenRun(this::awaitAgreementOnMembers);
    }

    /**
     * Restarts a node, and first {@linkplain #stop stops} it if it is running. Returns when the node is a member.
     *
     * @param properties additional properties of this node, each in the form {@code name=value}, for example to simulate a new version
     */
    public void restart(String id, String... properties) {
        HaTestNode node = node(id);
        if (node.isRunning()) {
            stop(id);
        }
        node.start(List.of(properties));
        awaitAgreementOnMembers();
        awaitUntil("all nodes agree on the master, if there is one", () -> findMaster() == null || agreeOnMaster());
    }

    /**
     * Promotes a node, as an operator does. Returns when the node is the master.
     *
     * @throws IllegalStateException if the node is paused or cut off
     */
    public void promote(String id) {
        if (node(id).requireProcess().isIsolated()) {
            throw new IllegalStateException("Node " + id + " is paused or cut off: resume it first");
        }
        node(id).bean(ClusterParts.class)
                .commands()
                .submit(new CommandHandler.Command(OperatorAction.CommandKind.PROMOTE, id, null, "test", null))
                .join();
        awaitUntil(id + " is the master", node(id)::isMaster);
        awaitAgreementOnMaster();
    }

    /**
     * Advances the clock of the task store, which durable tasks and cron schedules use. Tasks that were due in the skipped period
     * become due immediately. The application's own clocks are not affected.
     */
    public void moveClock(Duration amount) {
        clock.move(amount);
    }

    /**
     * Returns the attempts of a task on all nodes, in the order in which they started.
     *
     * @throws IllegalArgumentException if no node has declared this task
     */
    public List<Run> runsOf(String task) {
        return runRecorder.runsOf(task);
    }

    /** Waits until the member list of every active node contains exactly the active nodes of its cluster. */
    private void awaitAgreementOnMembers() {
        awaitUntil("all nodes agree on the members", () -> {
            Map<String, List<HaTestNode>> byCluster = nodes.values().stream()
                    .filter(HaTestNode::isActive)
                    .collect(Collectors.groupingBy(HaTestNode::clusterName));
            return byCluster.values().stream().allMatch(HaTestCluster::agreeOnMembers);
        });
    }

    private static boolean agreeOnMembers(List<HaTestNode> members) {
        Set<String> ids = members.stream().map(HaTestNode::id).collect(Collectors.toSet());
        return members.stream()
                .allMatch(node -> node.bean(ClusterParts.class).state().view().members().stream()
                        .filter(member -> !member.marks().starting())
                        .map(Node::id)
                        .collect(Collectors.toSet())
                        .equals(ids));
    }

    static void awaitUntil(String description, BooleanSupplier condition) {
        await(description)
                .atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(5))
                .ignoreException(IllegalStateException.class) // Thrown by a node that is just stopping.
                .until(condition::getAsBoolean);
    }

    void close() {
        try {
            runRecorder.verifyKills();
            componentRecorder.verify();
        } finally {
            nodes.values().forEach(HaTestNode::kill);
            nodes.values().forEach(HaTestNode::awaitClosed);
        }
    }
}
