package org.hatask.internal.node;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.balance.AvoidingChooser;
import org.hatask.internal.balance.LoadBalancerNodeChooser;
import org.hatask.internal.balance.NodeChooser;
import org.hatask.internal.balance.NodeLoads;
import org.hatask.internal.balance.QueueAvoidingChooser;
import org.hatask.internal.balance.TaskLoadBalancer;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeComponents;
import org.hatask.internal.cluster.NodeLinks;
import org.hatask.internal.cluster.NodeTasks;
import org.hatask.internal.codec.KnownBeans;
import org.hatask.internal.coordination.membership.StoreLinkReports;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.diagnosis.TaskCounter;
import org.hatask.internal.dispatch.Dispatcher;
import org.hatask.internal.dispatch.RetryBudget;
import org.hatask.internal.dispatch.Routing;
import org.hatask.internal.dispatch.ValueCopier;
import org.hatask.internal.dispatch.WaitRules;
import org.hatask.internal.execute.ArgumentChanges;
import org.hatask.internal.execute.Callbacks;
import org.hatask.internal.execute.RunningAttempts;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.execute.TaskInvoker;
import org.hatask.internal.execute.pool.CallbackThreads;
import org.hatask.internal.health.CallCounter;
import org.hatask.internal.health.HealthTimer;
import org.hatask.internal.health.MasterTaskWatch;
import org.hatask.internal.health.NodeBreakers;
import org.hatask.internal.health.NodeHealth;
import org.hatask.internal.health.StuckTaskWatchdog;
import org.hatask.internal.health.Verdict;
import org.hatask.internal.intercept.CallerCheck;
import org.hatask.internal.intercept.DurableCalls;
import org.hatask.internal.intercept.HaTaskInterceptor;
import org.hatask.internal.intercept.MethodSecurity;
import org.hatask.internal.intercept.SubmissionCheck;
import org.hatask.internal.intercept.TaskRegistrar;
import org.hatask.internal.link.Connector;
import org.hatask.internal.link.LinkTransport;
import org.hatask.internal.link.MemoryNetwork;
import org.hatask.internal.link.MemoryPort;
import org.hatask.internal.link.Reachability;
import org.hatask.internal.link.TaskReceiver;
import org.hatask.internal.link.protocol.ClusterKeys;
import org.hatask.internal.link.protocol.NodeReport;
import org.hatask.internal.masteronly.ColdStandby;
import org.hatask.internal.masteronly.ComponentDefinition;
import org.hatask.internal.masteronly.MasterComponents;
import org.hatask.internal.proxy.TestSupport;
import org.hatask.internal.supervision.IdleSleep;
import org.hatask.internal.tracing.ObservationListeners;
import org.hatask.spi.CandidateSupplier;
import org.hatask.spi.TaskMigration;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.reactive.ReactiveLoadBalancer;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClientSpecification;
import org.springframework.cloud.loadbalancer.core.ReactorServiceInstanceLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;

/**
 * Assembles the parts that dispatch and execute the tasks of this node. {@link NodeLifecycle} starts and stops them.
 * Thread-safe.
 */
public final class Engine implements SmartInitializingSingleton, AutoCloseable {

    private final ConfigurableApplicationContext context;
    private final EngineSettings settings;
    private final ShutdownDeadline deadline;
    private final TaskRegistrar registrar;
    private final ClusterKeys keys;
    private final CallbackThreads callbackThreads = CallbackThreads.unlimited("ha-callback-");
    private final Callbacks callbacks;
    private final CallerContexts callers;
    private final TaskInvoker invoker;
    private final SubmissionCheck submissionCheck;
    private final IdleSleep idleSleep = new IdleSleep();
    private final HealthTimer healthTimer;
    private final ClusterParts cluster;
    private final MasterComponents components;
    private final TaskCodec codec;
    private final TaskExecutor executor;
    private final CallCounter callCounter;
    private final NodeHealth health;
    private final StuckTaskWatchdog watchdog = new StuckTaskWatchdog();
    private final Verdict verdict;
    private final MarkPublisher marks;
    private final @Nullable MemoryPort memoryPort;
    private final @Nullable LinkPort linkPort;
    private final LinkTransport transport;
    private final Reachability reachability;
    private final NodeLoads loads;
    private final RetryBudget retryBudget;
    private final NodeChooser chooser;
    private final Dispatcher dispatcher;
    private final CompletableFuture<TaskRegistry> collectedTasks = new CompletableFuture<>();

    /** @param network connects the nodes of one process; null if links use TCP */
    public Engine(
            ClusterParts cluster,
            ClusterKeys keys,
            @Nullable MemoryNetwork network,
            TaskRegistrar registrar,
            MasterComponents components,
            TestSupport tests,
            ConfigurableApplicationContext context) {
        this.cluster = cluster;
        this.keys = keys;
        this.registrar = registrar;
        this.components = components;
        this.context = context;
        settings = cluster.settings;
        deadline = context.getBean(ShutdownDeadline.class);

        ConfigurableListableBeanFactory beans = context.getBeanFactory();
        codec = new TaskCodec(
                settings.link().maxMessageSize(),
                settings.maxPayload(),
                settings.applicationPackages(),
                beans.getBean(KnownBeans.class),
                () -> beans.getBeanProvider(TaskMigration.class).orderedStream().iterator());
        callers = CallerContexts.detect(settings, beans);
        invoker = new TaskInvoker(registrar.proxies(), callers.context());
        submissionCheck = new SubmissionCheck(beans, registrar.proxies(), callers.context());
        TaskObserver observer = newObserver();
        callbacks = new Callbacks(callbackThreads, registrar.proxies().classLoader(), callers.context(), observer);
        RunningAttempts attempts = new RunningAttempts(System::nanoTime);
        callCounter = new CallCounter(settings.failureDetection().window(), attempts::openCalls, System.nanoTime());
        health = newHealth();
        // Links in memory load no certificates, because these may not exist where tests run.
        linkPort = network == null ? new LinkPort(settings, cluster.identity, context) : null;
        verdict = new Verdict(cluster.state()::view, health, System::nanoTime);
        RunHealth runHealth = new RunHealth(
                verdict, new MasterTaskWatch(attempts::usualDuration), new TaskCounter(System.nanoTime()), callCounter);

        // The executor starts a thread, so the actions that the application can make fail come first.
        executor = newExecutor(attempts, observer, tests, runHealth);
        loads = new NodeLoads(this::self, executor::inFlight, settings.link().heartbeatInterval(), System::nanoTime);
        memoryPort = network == null ? null : new MemoryPort(network);
        transport = newTransport(linkPort != null ? linkPort.connector() : Objects.requireNonNull(memoryPort));
        reachability = new Reachability(
                new StoreLinkReports(cluster.store()), cluster.state(), transport, settings.generatedKey());
        marks = new MarkPublisher(
                cluster, executor, runHealth, watchdog, reachability, this::tasks, context, idleSleep);

        retryBudget = new RetryBudget(settings.retryShare(), RetryBudget.MIN_PER_SECOND, System::nanoTime);
        chooser = newChooser();
        dispatcher = new Dispatcher(
                cluster.state(),
                executor,
                transport,
                new Routing(chooser, verdict, retryBudget),
                WaitRules.of(cluster.state(), transport, settings.electionWait(), settings.manualElection()),
                loads,
                callbacks,
                observer,
                new ValueCopier(codec),
                Runtime.getRuntime().maxMemory());

        cluster.state().addObserver(idleSleep::wake);
        cluster.state().addListener((before, after) -> {
            loads.retainOnly(after.members());
            verdict.forgetDepartedNodes();
            transport.setMembers(after.members());
        });
        deadline.failCallsWith(dispatcher, executor, transport);
        healthTimer = new HealthTimer(health, marks::tick, idleSleep);
    }

    private Node self() {
        return cluster.state().view().self();
    }

    private TaskObserver newObserver() {
        List<TaskObserver> observers = new ArrayList<>();
        context.getBeanProvider(TaskObserver.class).orderedStream().forEach(observers::add);
        if (ClassUtils.isPresent("io.micrometer.observation.ObservationRegistry", context.getClassLoader())) {
            ObservationListeners.observer(context, self().id()).ifPresent(observers::add);
        }
        return TaskObserver.of(observers);
    }

    /**
     * A late node may be dead, which its heartbeats show only after seconds, so it comes after a slow node. It may also have paused only
     * for a moment, so it keeps the calls that follow a key.
     */
    private NodeChooser newChooser() {
        NodeChooser balancer = new LoadBalancerNodeChooser(this::findLoadBalancer);
        NodeChooser withRoom = new QueueAvoidingChooser(balancer, health::hasQueue, loads);
        return new AvoidingChooser(
                new AvoidingChooser(withRoom, (task, node) -> health.isAvoided(node)),
                (task, node) -> task.placement().takesAnyNode() && transport.isLate(node));
    }

    private TaskExecutor newExecutor(
            RunningAttempts attempts, TaskObserver observer, TestSupport tests, RunHealth runHealth) {
        ArgumentChanges changes = new ArgumentChanges(codec, System::nanoTime);
        return new TaskExecutor(
                settings.executor(),
                cluster.groups(),
                this::self,
                invoker,
                System::nanoTime,
                attempts,
                observer,
                callers.context(),
                changes,
                tests::isInTestTransaction,
                idleSleep,
                components,
                runHealth);
    }

    /**
     * Keeps the nodes' circuit breakers in the application's registry if there is one. The lambdas read their fields later, because no
     * order avoids this circle: the health needs the links, which feed the executor, whose outcomes count for the health.
     */
    private NodeHealth newHealth() {
        CircuitBreakerRegistry registry =
                context.getBeanProvider(CircuitBreakerRegistry.class).getIfUnique(CircuitBreakerRegistry::ofDefaults);
        return new NodeHealth(
                settings.failureDetection(),
                new NodeBreakers(registry, settings.failureDetection(), System::nanoTime, Clock.systemUTC()),
                cluster.state()::view,
                node -> transport.isReachable(node),
                () -> HealthReports.latest(self(), executor, callCounter, transport.links()),
                new HealthReports(cluster.eventThread, cluster.events()),
                System::nanoTime,
                Clock.systemUTC(),
                idleSleep);
    }

    private LinkTransport newTransport(Connector connector) {
        TaskReceiver receiver = new TaskReceiver(() -> tasks().executable(), codec, executor);
        Supplier<NodeReport> report = () -> HealthReports.own(executor, callCounter)
                .withEpoch(cluster.election().mastership().heldEpoch());
        return new LinkTransport(
                cluster.name(),
                this::self,
                keys,
                codec,
                receiver,
                report,
                settings.link(),
                connector,
                loads,
                idleSleep);
    }

    /** Creates the built-in load balancer, which chooses among the instances of the supplier. */
    public TaskLoadBalancer newLoadBalancer(ServiceInstanceListSupplier supplier) {
        return new TaskLoadBalancer(supplier, self().zone(), loads, executor.busyThreshold());
    }

    /**
     * Lets Spring Cloud LoadBalancer create its child context only for a configuration of the application, because the
     * application's listeners also receive the events of that context. On Spring Boot 4, the context needs spring-web.
     */
    private ReactiveLoadBalancer<ServiceInstance> findLoadBalancer() {
        LoadBalancerClientFactory factory =
                context.getBeanProvider(LoadBalancerClientFactory.class).getIfAvailable();
        ReactiveLoadBalancer<ServiceInstance> configuredBalancer = factory == null
                        || !isLoadBalancerConfigured()
                        || !ClassUtils.isPresent(
                                "org.springframework.web.client.RestClient", Engine.class.getClassLoader())
                ? null
                : factory.getProvider(CandidateSupplier.SERVICE_ID, ReactorServiceInstanceLoadBalancer.class)
                        .getIfAvailable();
        return configuredBalancer != null ? configuredBalancer : newLoadBalancer(new CandidateSupplier());
    }

    void checkChildContext(ConfigurableApplicationContext child) {
        registrar.checkChildContext(child.getBeanFactory());
    }

    /** Creates the load balancer now if the application has configured it, so that a mistake there stops the startup. */
    void checkLoadBalancer() {
        if (isLoadBalancerConfigured()) {
            findLoadBalancer();
        }
    }

    private boolean isLoadBalancerConfigured() {
        long specifications = context.getBeanProvider(LoadBalancerClientSpecification.class).stream()
                .filter(each -> CandidateSupplier.SERVICE_ID.equals(each.getName()))
                .count();
        // One specification is HA Task's own.
        return specifications > 1;
    }

    /** Finds and checks the application's tasks and components. */
    @Override
    public void afterSingletonsInstantiated() {
        cluster.role.prepare();
        registrar.collect();
        collectedTasks.complete(tasks());
        components.scan();
        callers.values().prepare();
        MethodSecurity.requireUsers(context.getBeanFactory(), tasks().all(), settings.propagateUser());
        context.getBeanProvider(ColdStandby.class)
                .ifAvailable(cold -> tasks().all().stream()
                        .filter(task -> task.isDurable()
                                && cold.contains(task.signature().beanName()))
                        .forEach(task -> MethodSecurity.requireNoRule(context.getBeanFactory(), task)));
        cluster.readiness.listenForStartup();
    }

    /** Starts accepting links, and returns this node with its addresses. Called at startup, when the web server is running. */
    @SuppressWarnings("ReferenceEquality") // NONE is a marker.
    Node openLinks() {
        Node node = cluster.identity.complete(memoryPort != null);
        if (linkPort != null) {
            return linkPort.open(node, keys != ClusterKeys.NONE, transport.acceptor());
        }
        Objects.requireNonNull(memoryPort).serve(transport.acceptor());
        return node.withLinks(settings.linkPort().enabled() ? NodeLinks.BOTH : NodeLinks.NONE);
    }

    /** Adds the tasks and components of this node to its member record. */
    Node describeSelf(Node announced) {
        TaskRegistry tasks = tasks().executable();
        RequiredLabels labels = new RequiredLabels(announced, settings.standalone()).addTasks(tasks.all());
        for (ComponentDefinition bean : components.definitions()) {
            labels.addForMaster("Bean '" + bean.name() + "'", bean.group(), bean.requires());
        }
        Node self = labels.node().withComponents(new NodeComponents(components.groups(), Set.of()));
        cluster.identity.warnAboutDefaults(self, settings.manualElection());
        return self.withTasks(NodeTasks.of(tasks.signatures()))
                .withSlots(settings.executor().callSlots(tasks.all()))
                .withLimits(tasks.limits())
                .withSchedulingOff(!registrar.isSchedulingOn());
    }

    /** Returns the parts that a call passes through, together with the given parts of the module for durable tasks. */
    public HaTaskInterceptor.Services services(DurableCalls durable, CallerCheck transactionCheck) {
        List<CallerCheck> checks = new ArrayList<>(callers.checks());
        checks.add(transactionCheck);
        return new HaTaskInterceptor.Services(
                dispatcher,
                invoker,
                cluster.state(),
                cluster.groups(),
                durable,
                checks,
                submissionCheck,
                callers.context());
    }

    /**
     * Returns the tasks of this node.
     *
     * @throws IllegalStateException if the singletons are not yet created
     */
    public TaskRegistry tasks() {
        return registrar.registry();
    }

    /** Passes the tasks of this node to the action as soon as the singletons are created. */
    public void whenTasksAreKnown(Consumer<TaskRegistry> action) {
        collectedTasks.thenAccept(action);
    }

    public TaskRegistrar registrar() {
        return registrar;
    }

    public Callbacks callbacks() {
        return callbacks;
    }

    public SubmissionCheck submissionCheck() {
        return submissionCheck;
    }

    public ClusterParts cluster() {
        return cluster;
    }

    public MasterComponents components() {
        return components;
    }

    public TaskCodec codec() {
        return codec;
    }

    public TaskExecutor executor() {
        return executor;
    }

    public NodeHealth health() {
        return health;
    }

    public boolean isStandalone() {
        return settings.standalone();
    }

    public Verdict verdict() {
        return verdict;
    }

    public MarkPublisher marks() {
        return marks;
    }

    public StuckTaskWatchdog watchdog() {
        return watchdog;
    }

    public @Nullable MemoryPort memoryPort() {
        return memoryPort;
    }

    public LinkTransport transport() {
        return transport;
    }

    public Reachability reachability() {
        return reachability;
    }

    public RetryBudget retryBudget() {
        return retryBudget;
    }

    public NodeChooser chooser() {
        return chooser;
    }

    public Dispatcher dispatcher() {
        return dispatcher;
    }

    @Override
    public void close() {
        dispatcher.close();
        healthTimer.close();
        marks.close();
        deadline.close(transport, "the links");
        executor.close();
        callbackThreads.close();
    }
}
