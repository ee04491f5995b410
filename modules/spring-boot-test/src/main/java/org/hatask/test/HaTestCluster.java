package org.hatask.test;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.hatask.HaCluster;
import org.hatask.HaNode;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.CommandHandler;
import org.hatask.internal.cluster.OperatorAction;
import org.hatask.internal.coordination.memory.MemoryServer;
import org.hatask.internal.durable.MemoryTaskStore;
import org.hatask.internal.execute.TaskObserver;
import org.hatask.internal.link.MemoryNetwork;
import org.hatask.spi.TaskStore;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.test.context.TestContextAnnotationUtils;

/**
 * The nodes of an application in one process, with all that can happen to them. A test of a class with {@link HaClusterTest} takes it as a
 * parameter: all its nodes are up then, and the last one leads, unless the application's election strategy wants another.
 *
 * <p>What happens to a node the others see at once, without waiting for the end of a session. What one JVM cannot do: a method that goes on
 * when its thread is interrupted goes on also on a killed node, and what it changes outside is changed; nobody gets its result.
 */
public final class HaTestCluster {

    static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Class<?> test;
    private final HaClusterTest settings;

    /** Of its own, so that the epochs of another test are none of this one's in a database that both use. */
    private final String name = "test-" + UUID.randomUUID().toString().substring(0, 8);

    private final MemoryServer coordination = new MemoryServer();
    private final MemoryNetwork network = new MemoryNetwork();
    private final MovableClock clock = new MovableClock();
    /** By cluster name. */
    private final Map<String, TaskStore> memoryStores = new ConcurrentHashMap<>();

    private final RunRecorder runs = new RunRecorder();

    /** Replaced when one is added: threads of the test may be reading it. */
    private volatile Map<String, HaTestNode> nodes = new LinkedHashMap<>();

    private boolean hasDatabase;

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
    }

    /**
     * A task was begun on a node.
     *
     * @param task its name
     * @param node id of the node
     * @param taskId id of the execution, the same for all its attempts
     * @param attempt its number, from 1
     */
    public record Run(String task, String node, String taskId, int attempt) {}

    void start() {
        List<HaTestNode> lastFirst = new ArrayList<>(nodes.values());
        Collections.reverse(lastFirst);
        for (HaTestNode node : lastFirst) {
            node.start(List.of());
            awaitUntil("a node leads", () -> findMaster() != null);
        }
        awaitAgreementOnMembers();
        awaitAgreementOnMaster();
    }

    private void awaitAgreementOnMaster() {
        awaitUntil("all nodes know who leads", this::agreeOnMaster);
    }

    private boolean agreeOnMaster() {
        return activeNodes().stream().allMatch(node -> node.bean(HaCluster.class)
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

    /** Nodes share what a cluster has, and the database that Spring Boot makes for tests: the first one sets it up. */
    NodeProcess startProcess(HaTestNode node, List<String> more) {
        List<String> properties = new ArrayList<>(List.of(
                "ha.enabled=true",
                "ha.task-store.encrypt=false", // Encryption would need the key of production.
                "ha.cluster=" + name,
                "ha.node.id=" + node.id(),
                "spring.datasource.generate-unique-name=false",
                "spring.datasource.name=" + name));
        if (hasDatabase) {
            properties.addAll(List.of("spring.sql.init.mode=never", "spring.jpa.hibernate.ddl-auto=none"));
        }
        hasDatabase = true;
        properties.addAll(more);
        TaskStoreConnection tasks = new TaskStoreConnection(clock);
        CompletableFuture<NodeProcess> process = new CompletableFuture<>();
        TaskObserver observer = runs.observer(node.id(), process);
        ConfigurableApplicationContext started = NodeBootstrapper.start(
                test, settings, properties, (context, configuration) -> share(context, tasks, observer));
        runs.registerTaskNames(started.getBean(ClusterState.class).view().self());
        process.complete(new NodeProcess(node.id(), started, tasks));
        return process.join();
    }

    private void share(ConfigurableApplicationContext context, TaskStoreConnection tasks, TaskObserver observer) {
        ConfigurableListableBeanFactory beans = context.getBeanFactory();
        beans.registerSingleton("haMemoryServer", coordination);
        beans.registerSingleton("haMemoryNetwork", network);
        ConfigurableEnvironment environment = context.getEnvironment();
        if (usesDatabaseForTasks(environment)) {
            // The type may follow from ha.coordination.type, but the nodes of a test coordinate in memory.
            TestPropertyValues.of("ha.task-store.type=jdbc").applyTo(environment);
            beans.addBeanPostProcessor(tasks);
        } else {
            TaskStore store = memoryStores.computeIfAbsent(
                    environment.getRequiredProperty("ha.cluster"),
                    cluster -> new MemoryTaskStore(clock, Integer.MAX_VALUE));
            beans.registerSingleton("haTaskStore", tasks.wrap(store));
        }
        // When all conditions have been looked at: where somebody observes tasks, they are not measured.
        context.addBeanFactoryPostProcessor(complete -> complete.registerSingleton("haTestRuns", observer));
    }

    private static boolean usesDatabaseForTasks(Environment environment) {
        String byDefault = environment.getProperty("ha.coordination.type", "");
        return "jdbc".equalsIgnoreCase(environment.getProperty("ha.task-store.type", byDefault));
    }

    RunRecorder runs() {
        return runs;
    }

    /** The node of that name, running or not: {@code n1}, {@code n2} and so on. */
    public HaTestNode node(String id) {
        HaTestNode node = nodes.get(id);
        if (node == null) {
            throw new IllegalArgumentException("There is no node " + id + ", but " + nodes.keySet());
        }
        return node;
    }

    /** The node that leads. Waits while there is an election. */
    public HaTestNode master() {
        awaitUntil("a node leads", () -> findMaster() != null);
        HaTestNode found = findMaster();
        return found != null ? found : master();
    }

    /** All but the {@link #master()} that run and are neither paused nor cut off: {@code n1} first, those that were added last. */
    public List<HaTestNode> workers() {
        HaTestNode master = master();
        return activeNodes().stream().filter(node -> node != master).toList();
    }

    /**
     * Starts one more node. Returns when it is a member, and knows the master if there is one.
     *
     * <p>A node with its own {@code ha.cluster} is another application on the same database. {@link #master()} and {@link #workers()} ignore
     * such a node.
     *
     * @param properties that it has beside those of all, as {@code name=value}
     * @throws IllegalArgumentException if a node of that name runs
     */
    public synchronized HaTestNode add(String id, String... properties) {
        Map<String, HaTestNode> more = new LinkedHashMap<>(nodes);
        HaTestNode node = more.computeIfAbsent(id, free -> new HaTestNode(id, this));
        if (node.isRunning()) {
            throw new IllegalArgumentException("Node " + id + " runs already: give the new one another name");
        }
        nodes = more;
        restart(id, properties);
        return node;
    }

    private @Nullable HaTestNode findMaster() {
        return nodes.values().stream()
                .filter(node -> node.isMaster() && isInTestCluster(node))
                .findFirst()
                .orElse(null);
    }

    /** Kills the node that leads, and returns it. */
    public HaTestNode killMaster() {
        HaTestNode master = master();
        kill(master.id());
        return master;
    }

    /**
     * The node dies, without a word to anybody: its connections break, its tasks are interrupted, and what comes of them is lost. Returns when
     * the others know it and its connection pools are closed; its context is closed afterwards. Through a data source that is no pool, a
     * method that ignores the interrupt can still commit.
     */
    public void kill(String id) {
        NodeProcess process = node(id).requireProcess();
        process.kill();
        process.awaitHalted();
        awaitAgreementOnMembers();
    }

    /**
     * The node that executes this task next dies when the method has returned and its future, if any, is complete, before anybody hears
     * of it: what the method did is done, and it may be done again. Its other tasks are interrupted and its pools closed a moment later.
     * The test fails at its end if no node has begun the task, or if the one that has still runs.
     *
     * @param task its name, such as {@code reports.nightly}
     * @throws IllegalArgumentException if no node has had such a task
     */
    public void killAfter(String task) {
        runs.killAfter(task);
    }

    /**
     * The node hears nothing from now on, nobody hears of it, and it does not know that: as during a long garbage collection, or on a
     * machine that stands still, for longer than its session lasts. A method that it executes goes on all the same.
     */
    public void pause(String id) {
        node(id).requireProcess().pause();
        awaitAgreementOnMembers();
    }

    /** The node is cut off from all others and from the store of durable tasks, and knows it. */
    public void cut(String id) {
        node(id).requireProcess().cut();
        awaitAgreementOnMembers();
    }

    /** Resumes a node that was paused or cut off. Returns when it is a member again, or is refused for its declarations. */
    public void resume(String id) {
        node(id).requireProcess().resume();
        awaitAgreementOnMembers();
    }

    /**
     * Stops the node as SIGTERM does, and returns when it has stopped. Tasks that do not finish in time are interrupted. A short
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
     * Starts the node again, after it has stopped in order if it runs. Returns when it is a member.
     *
     * @param properties that it has beside those of all, as {@code name=value}: for another version of the application
     */
    public void restart(String id, String... properties) {
        HaTestNode node = node(id);
        if (node.isRunning()) {
            stop(id);
        }
        node.start(List.of(properties));
        awaitAgreementOnMembers();
        awaitUntil("all nodes know who leads, if one does", () -> findMaster() == null || agreeOnMaster());
    }

    /** Makes the node master, as an operator does. Returns when it leads. */
    public void promote(String id) {
        if (node(id).requireProcess().isIsolated()) {
            throw new IllegalStateException("Node " + id + " is paused or cut off: resume it first");
        }
        node(id).bean(CommandHandler.class)
                .submit(new CommandHandler.Command(OperatorAction.CommandKind.PROMOTE, id, null, "test", null))
                .join();
        awaitUntil(id + " leads", node(id)::isMaster);
        awaitAgreementOnMaster();
    }

    /**
     * Durable tasks and schedules by {@code cron} see a later time from now on. What was due in between is due at once; the application's own
     * clocks go on as they did.
     */
    public void moveClock(Duration further) {
        clock.move(further);
    }

    /**
     * Where and how often the task was begun, in this order.
     *
     * @throws IllegalArgumentException if no node has had such a task
     */
    public List<Run> runsOf(String task) {
        return runs.runsOf(task);
    }

    /** All that can reach each other know each other, and nobody else. */
    private void awaitAgreementOnMembers() {
        awaitUntil("all nodes know who is there", () -> {
            Map<String, List<HaTestNode>> byCluster = nodes.values().stream()
                    .filter(HaTestNode::isActive)
                    .collect(Collectors.groupingBy(HaTestNode::clusterName));
            return byCluster.values().stream().allMatch(HaTestCluster::agreeOnMembers);
        });
    }

    private static boolean agreeOnMembers(List<HaTestNode> members) {
        Set<String> ids = members.stream().map(HaTestNode::id).collect(Collectors.toSet());
        return members.stream().allMatch(node -> node.bean(HaCluster.class).members().stream()
                .map(HaNode::id)
                .collect(Collectors.toSet())
                .equals(ids));
    }

    static void awaitUntil(String what, BooleanSupplier condition) {
        await(what)
                .atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(5))
                .ignoreException(IllegalStateException.class) // A node ends just now.
                .until(condition::getAsBoolean);
    }

    void close() {
        try {
            runs.verifyKills();
        } finally {
            nodes.values().forEach(HaTestNode::kill);
            nodes.values().forEach(HaTestNode::awaitClosed);
        }
    }
}
