package org.hatask.internal.autoconfigure;

import java.time.Clock;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.HaCluster;
import org.hatask.MasterOnly;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.cluster.MasterElection;
import org.hatask.internal.cluster.Membership;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeComponents;
import org.hatask.internal.cluster.NodeTasks;
import org.hatask.internal.codec.KnownBeans;
import org.hatask.internal.component.MasterComponents;
import org.hatask.internal.component.ScheduledMethodProcessor;
import org.hatask.internal.coordination.CrashWitnesses;
import org.hatask.internal.coordination.Store;
import org.hatask.internal.coordination.groups.DeclarationGate;
import org.hatask.internal.coordination.groups.StoreGroups;
import org.hatask.internal.dispatch.CallerCheck;
import org.hatask.internal.dispatch.Dispatcher;
import org.hatask.internal.dispatch.HaTaskInterceptor;
import org.hatask.internal.dispatch.LoadBalancerNodeChooser;
import org.hatask.internal.dispatch.MethodSecurity;
import org.hatask.internal.dispatch.NodeChooser;
import org.hatask.internal.dispatch.NodeLoads;
import org.hatask.internal.dispatch.RetryBudget;
import org.hatask.internal.dispatch.RoleRouter;
import org.hatask.internal.dispatch.Strategies;
import org.hatask.internal.dispatch.SubmissionCheck;
import org.hatask.internal.dispatch.TaskLoadBalancer;
import org.hatask.internal.durable.DurableSchedules;
import org.hatask.internal.durable.DurableTasks;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.submit.Transaction;
import org.hatask.internal.durable.worker.DurableDependencies;
import org.hatask.internal.durable.worker.WorkerSettings;
import org.hatask.internal.execute.ArgumentChanges;
import org.hatask.internal.execute.ArgumentCodec;
import org.hatask.internal.execute.CallerContext;
import org.hatask.internal.execute.ExecutorSettings;
import org.hatask.internal.execute.StateCodec;
import org.hatask.internal.execute.TaskDefaults;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskDefinitionFactory;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.execute.TaskInvoker;
import org.hatask.internal.execute.TaskObserver;
import org.hatask.internal.execute.TaskOverride;
import org.hatask.internal.execute.TaskRegistry;
import org.hatask.internal.execute.ValueCopier;
import org.hatask.internal.failure.NodeHealth;
import org.hatask.internal.lifecycle.ClusterEvents;
import org.hatask.internal.lifecycle.CrashTakeover;
import org.hatask.internal.lifecycle.LocalCluster;
import org.hatask.internal.lifecycle.MasterRole;
import org.hatask.internal.lifecycle.MembershipMonitor;
import org.hatask.internal.lifecycle.NodeLifecycle;
import org.hatask.internal.link.LinkTransport;
import org.hatask.internal.link.MemoryNetwork;
import org.hatask.internal.link.Reachability;
import org.hatask.spi.TaskMigration;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.LazyInitializationExcludeFilter;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.reactive.ReactiveLoadBalancer;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClientSpecification;
import org.springframework.cloud.loadbalancer.core.ReactorServiceInstanceLoadBalancer;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Configures the engine, which finds, dispatches and executes tasks. The node joins the cluster when the application
 * starts, and leaves when the application stops.
 *
 * <p>The engine consists of all beans of HA Task. This class only connects them; each class explains its own purpose. A
 * <em>durable task</em> is a call that is stored before execution, and {@link TaskManager} runs these tasks.
 */
@AutoConfiguration(
        after = {HaCoordinationAutoConfiguration.class, HaLinkAutoConfiguration.class},
        afterName = "org.springframework.cloud.loadbalancer.config.LoadBalancerAutoConfiguration")
@EnableConfigurationProperties(HaProperties.class)
@Import({
    HaAdviceConfiguration.class,
    HaComponentConfiguration.class,
    HaFailureConfiguration.class,
    HaContextConfiguration.class,
    HaSupervisionConfiguration.class,
    HaWarningsConfiguration.class
})
public class HaAutoConfiguration {

    /**
     * Creates the post-processor. The method is static and looks up the dependencies lazily, so that no other bean is
     * created before the post-processors exist.
     */
    @Bean
    static HaTaskBeanPostProcessor haTaskBeanPostProcessor(ConfigurableListableBeanFactory beans) {
        return new HaTaskBeanPostProcessor(
                beans,
                () -> beans.getBean(TaskDefinitionFactory.class),
                () -> new HaTaskInterceptor.Engine(
                        beans.getBean(Dispatcher.class),
                        beans.getBean(TaskInvoker.class),
                        beans.getBean(ClusterState.class),
                        beans.getBean(StoreGroups.class),
                        beans.getBean(DurableTasks.class),
                        beans.getBeanProvider(CallerCheck.class).stream().toList(),
                        beans.getBean(SubmissionCheck.class),
                        beans.getBean(CallerContext.class)));
    }

    /**
     * Replaces Spring's {@code @Scheduled} processor with the subclass {@link ScheduledMethodProcessor}, which leaves
     * out the tasks. The bean is found by type, because its name differs between Spring
     * versions.
     */
    @Bean
    static BeanFactoryPostProcessor haScheduledMethodProcessor() {
        return beans -> {
            BeanDefinitionRegistry registry = (BeanDefinitionRegistry) beans;
            for (String name : beans.getBeanNamesForType(ScheduledAnnotationBeanPostProcessor.class, true, false)) {
                BeanDefinition original = registry.getBeanDefinition(name);
                if (original.getRole() == BeanDefinition.ROLE_INFRASTRUCTURE
                        && !ScheduledMethodProcessor.class.getName().equals(original.getBeanClassName())) {
                    RootBeanDefinition replacement = new RootBeanDefinition(ScheduledMethodProcessor.class);
                    replacement.setRole(BeanDefinition.ROLE_INFRASTRUCTURE);
                    replacement.getPropertyValues().addPropertyValues(original.getPropertyValues());
                    registry.removeBeanDefinition(name);
                    registry.registerBeanDefinition(name, replacement);
                }
            }
        };
    }

    /**
     * Excludes the engine from lazy initialization, because its background work must start even if no bean uses the
     * engine.
     */
    @Bean
    static LazyInitializationExcludeFilter haIsNotLazy() {
        String packagePrefix = HaAutoConfiguration.class.getPackageName() + ".";
        return (name, definition, type) -> definition instanceof AnnotatedBeanDefinition annotated
                && annotated.getFactoryMethodMetadata() != null
                && annotated.getFactoryMethodMetadata().getDeclaringClassName().startsWith(packagePrefix);
    }

    @Bean
    TaskDefinitionFactory haTaskDefinitionFactory(HaProperties properties, Environment environment) {
        TaskDefaults defaults = new TaskDefaults(
                properties.dispatch().timeout(), properties.failureDetection().slowAfter());
        return new TaskDefinitionFactory(
                environment::resolveRequiredPlaceholders,
                defaults,
                properties::role,
                properties.tasks(),
                properties.dispatch().balance(),
                properties.partitions());
    }

    @Bean
    TaskRegistrar haTaskRegistrar(
            ConfigurableListableBeanFactory beans,
            HaTaskBeanPostProcessor processor,
            TaskDefinitionFactory definitions,
            HaProperties properties,
            Environment environment) {
        Map<String, TaskOverride> configured = properties.tasks();
        return new TaskRegistrar(
                beans,
                processor,
                definitions,
                configured.keySet(),
                properties.limits(),
                properties.durable().onFailure(),
                environment);
    }

    /** Declared after the registrar, whose tasks the components are checked against. */
    @Bean
    SmartInitializingSingleton haComponentScan(MasterComponents components, TaskExecutor executor) {
        executor.masterAdmission().refuseTasksOf(components::isStopped);
        return components::scan;
    }

    @Bean
    SmartInitializingSingleton haMethodSecurityCheck(
            ListableBeanFactory beans, TaskRegistrar registrar, HaProperties properties) {
        return () -> MethodSecurity.requireUsers(
                beans, registrar.registry().all(), properties.security().propagateUser());
    }

    @Bean
    SubmissionCheck haSubmissionCheck(ListableBeanFactory beans, CallerContext callerContext) {
        return new SubmissionCheck(beans, callerContext);
    }

    @Bean
    TaskInvoker haTaskInvoker(BeanFactory beans, CallerContext callerContext) {
        return new TaskInvoker(beans, callerContext);
    }

    @Bean
    static KnownBeans haKnownBeans(BeanFactory beans) {
        return new KnownBeans(beans);
    }

    @Bean
    @ConditionalOnMissingBean
    ArgumentCodec haArgumentCodec(HaProperties properties, BeanFactory beans, KnownBeans known) {
        return new StateCodec(
                Math.toIntExact(properties.link().maxMessageSize().toBytes()),
                AutoConfigurationPackages.has(beans) ? AutoConfigurationPackages.get(beans) : List.of(),
                known,
                () -> beans.getBeanProvider(TaskMigration.class).orderedStream().iterator());
    }

    @Bean
    TaskExecutor haTaskExecutor(
            HaProperties properties,
            StoreGroups masterships,
            ClusterState cluster,
            TaskInvoker invoker,
            ObjectProvider<TaskObserver> observers,
            CallerContext callerContext,
            ArgumentCodec codec,
            TestSupport tests,
            Environment environment) {
        boolean virtualThreads = Runtime.version().feature() >= 21
                && environment.getProperty("spring.threads.virtual.enabled", Boolean.class, false);
        return new TaskExecutor(
                new ExecutorSettings(
                        properties.executor().effectiveThreads(),
                        properties.executor().queueCapacity(),
                        virtualThreads),
                masterships,
                () -> cluster.view().self(),
                invoker,
                System::nanoTime,
                TaskObserver.of(observers.orderedStream().toList()),
                callerContext,
                properties.dispatch().warnOfChangedArguments()
                        ? new ArgumentChanges(codec, System::nanoTime)
                        : ArgumentChanges.IGNORED,
                tests::isInTestTransaction);
    }

    /** Tracks the number of tasks in flight on every node. */
    @Bean
    NodeLoads haNodeLoads(
            HaProperties properties, ClusterState cluster, TaskExecutor executor, LinkTransport transport) {
        NodeLoads loads = new NodeLoads(
                () -> cluster.view().self(),
                executor::inFlight,
                properties.link().heartbeatInterval(),
                System::nanoTime);
        transport.addReportListener(loads);
        cluster.addListener((before, after) -> loads.retainOnly(after.members()));
        return loads;
    }

    @Bean
    Strategies haStrategies(HaProperties properties, ClusterState cluster, NodeLoads loads, TaskExecutor executor) {
        return new Strategies(
                () -> cluster.view().self(),
                loads,
                executor.threads(),
                properties.dispatch().preferZone(),
                bound -> ThreadLocalRandom.current().nextInt(bound));
    }

    /**
     * Registers {@link HaLoadBalancerConfiguration} with Spring Cloud LoadBalancer, which selects the node for a call.
     * The annotation {@code @LoadBalancerClient} would do the same, but causes a warning on an auto-configuration.
     *
     * <p>A later specification for a service replaces an earlier one, and auto-configurations come last. This
     * specification therefore includes the application's configurations, and lists them first so that their beans take
     * precedence.
     */
    @Bean
    @ConditionalOnBean(LoadBalancerClientFactory.class)
    @Order(Ordered.LOWEST_PRECEDENCE)
    static LoadBalancerClientSpecification haLoadBalancerSpecification(
            ObjectProvider<LoadBalancerClientSpecification> others) {
        Stream<Class<?>> applicationConfigurations = others.stream()
                .filter(other -> LoadBalancerNodeChooser.SERVICE_ID.equals(other.getName()))
                .flatMap(other -> Arrays.stream(other.getConfiguration()));
        return new LoadBalancerClientSpecification(
                LoadBalancerNodeChooser.SERVICE_ID,
                Stream.concat(applicationConfigurations, Stream.of(HaLoadBalancerConfiguration.class))
                        .toArray(Class<?>[]::new));
    }

    @Bean
    @ConditionalOnMissingBean
    NodeChooser haNodeChooser(ObjectProvider<LoadBalancerClientFactory> factory, Strategies strategies) {
        return new LoadBalancerNodeChooser(() -> balancer(factory.getIfAvailable()), strategies);
    }

    /**
     * Falls back to the default balancer if the application has disabled Spring Cloud LoadBalancer, or lacks spring-web,
     * without which that library cannot create its context on Spring Boot 4.
     */
    private static ReactiveLoadBalancer<ServiceInstance> balancer(@Nullable LoadBalancerClientFactory factory) {
        ReactiveLoadBalancer<ServiceInstance> configuredBalancer = factory == null
                        || !ClassUtils.isPresent(
                                "org.springframework.web.client.RestClient", HaAutoConfiguration.class.getClassLoader())
                ? null
                : factory.getInstance(LoadBalancerNodeChooser.SERVICE_ID, ReactorServiceInstanceLoadBalancer.class);
        return configuredBalancer != null ? configuredBalancer : new TaskLoadBalancer();
    }

    @Bean
    RetryBudget haRetryBudget(HaProperties properties) {
        return new RetryBudget(
                properties.dispatch().retryShare(), properties.dispatch().retryBudgetMinimum(), System::nanoTime);
    }

    @Bean
    Dispatcher haDispatcher(
            HaProperties properties,
            ClusterState cluster,
            TaskExecutor executor,
            LinkTransport transport,
            NodeChooser chooser,
            NodeHealth health,
            NodeLoads loads,
            RetryBudget budget,
            HaThreads threads,
            ArgumentCodec codec,
            ObjectProvider<TaskObserver> observers) {
        return new Dispatcher(
                cluster,
                executor,
                transport,
                chooser,
                health,
                properties.strategy() == HaProperties.ElectionMode.MANUAL,
                loads,
                budget,
                properties.election().waitTime(),
                threads.callbacks(),
                TaskObserver.of(observers.orderedStream().toList()),
                new ValueCopier(codec));
    }

    /**
     * Creates the manager of durable tasks. The bean depends on the node lifecycle, so that the manager starts after
     * the node and stops before the node. The node leaves the cluster only after the manager's last write.
     */
    @Bean
    TaskManager haTaskManager(
            HaProperties properties,
            ConfigurableListableBeanFactory beans,
            ClusterState cluster,
            StoreGroups masterships,
            TaskExecutor executor,
            ArgumentCodec codec,
            TaskRegistrar registrar,
            HaThreads threads,
            ClusterEvents events,
            LinkTransport transport,
            Dispatcher dispatcher,
            Store coordination,
            NodeLifecycle node) {
        Supplier<TaskStore> store = beans.containsBean(HaTaskStoreAutoConfiguration.STORE_BEAN)
                ? SingletonSupplier.of(() -> store(beans))
                : null;
        TaskManager manager = new TaskManager(
                store,
                () -> workerSettings(properties.durable(), executor, registrar.registry(), beans),
                new DurableDependencies(
                        cluster,
                        coordination,
                        masterships,
                        executor,
                        transport,
                        codec,
                        registrar::registry,
                        dispatcher::totals,
                        task -> isScheduleEnabled(task, beans),
                        threads.callbacks(),
                        events::publish));
        node.setBeforeLeaving(manager::finish);
        return manager;
    }

    /** Follows Spring, which needs {@code @EnableScheduling} and does not schedule the methods of a mock. */
    private static boolean isScheduleEnabled(TaskDefinition task, ConfigurableListableBeanFactory beans) {
        Object bean = beans.getSingleton(task.beanName());
        return beans.getBeanNamesForType(ScheduledAnnotationBeanPostProcessor.class, true, false).length > 0
                && (bean == null || !TestSupport.isMock(bean) || TestSupport.isSpy(bean));
    }

    private static WorkerSettings workerSettings(
            HaProperties.DurableProperties durable, TaskExecutor executor, TaskRegistry tasks, BeanFactory beans) {
        int storedTaskCount =
                (int) tasks.all().stream().filter(TaskDefinition::isStored).count();
        return durable.settings(
                DurableConcurrency.choose(durable.concurrency(), executor.threads(), storedTaskCount, beans));
    }

    /**
     * Creates the store on first use, and registers a dependency so that the store is closed after the manager's last
     * write.
     */
    private static TaskStore store(ConfigurableListableBeanFactory beans) {
        beans.registerDependentBean(HaTaskStoreAutoConfiguration.STORE_BEAN, "haTaskManager");
        return beans.getBean(HaTaskStoreAutoConfiguration.STORE_BEAN, TaskStore.class);
    }

    @Bean
    DurableTasks haTasks(
            TaskRegistrar registrar,
            ClusterState cluster,
            ArgumentCodec codec,
            TaskManager manager,
            TaskExecutor executor,
            SubmissionCheck submissionCheck) {
        return new DurableTasks(
                registrar::registry, cluster, codec, manager, executor.callerContext(), submissionCheck);
    }

    @Bean
    static BeanPostProcessor haTransactionPostProcessor() {
        return Transaction.postProcessor();
    }

    @Bean
    DurableSchedules haSchedules(DurableTasks tasks, TaskManager manager) {
        return new DurableSchedules(tasks, manager);
    }

    @Bean
    HaCluster haCluster(ClusterName name, ClusterState cluster, StoreGroups masterships, HaProperties properties) {
        return new LocalCluster(name.value(), cluster, masterships, properties.partitions() != null);
    }

    @Bean
    ClusterEvents haClusterEvents(
            ClusterName name, ClusterState cluster, Store store, ApplicationEventPublisher publisher) {
        ClusterEvents events = new ClusterEvents(name.value(), publisher, store.loop(), store.problems());
        cluster.addListener(events);
        return events;
    }

    @Bean
    RoleReadiness haRoleReadiness(
            HaProperties properties,
            ClusterState cluster,
            MasterRole role,
            ConfigurableApplicationContext context,
            HaThreads threads) {
        boolean onlyMasterAcceptsTraffic = properties.topology() == HaProperties.Topology.PRIMARY_BACKUP;
        RoleReadiness readiness = new RoleReadiness(
                context, cluster, () -> !onlyMasterAcceptsTraffic || role.isActive(), threads.readiness());
        cluster.addListener(readiness);
        return readiness;
    }

    @Bean(initMethod = "start")
    MembershipMonitor haMembershipMonitor(
            Store store, ClusterState cluster, LinkTransport transport, RoleReadiness readiness) {
        return new MembershipMonitor(store, cluster, transport::links, Clock.systemUTC(), readiness::update);
    }

    @Bean
    @ConditionalOnProperty(prefix = "ha.election", name = "crash-takeover", matchIfMissing = true)
    CrashTakeover haCrashTakeover(
            ClusterState cluster,
            MasterElection election,
            StoreGroups groups,
            Store store,
            TaskManager durable,
            LinkTransport transport) {
        // Only a node with stored tasks loses something if it answers its witnesses too late.
        cluster.addListener((before, after) -> {
            if (after.isJoined() && durable.hasTasks()) {
                store.pollOften();
            }
        });
        CrashWitnesses witnesses = new CrashWitnesses(
                store,
                cluster,
                incarnation -> transport.links().stream()
                        .anyMatch(link -> link.incarnation().equals(incarnation)),
                durable::onProcessDied);
        return new CrashTakeover(cluster, election, groups::reportDead, witnesses, transport);
    }

    @Bean
    NodeLifecycle haNodeLifecycle(
            ClusterName name,
            ClusterState cluster,
            NodeIdentity identity,
            TaskRegistrar registrar,
            Coordination coordination,
            DeclarationGate gate,
            Membership membership,
            MasterElection election,
            StoreGroups groups,
            TaskExecutor executor,
            LinkTransport transport,
            Reachability reachability,
            Dispatcher dispatcher,
            MasterComponents components,
            BeanFactory beans,
            HaProperties properties,
            Environment environment) {
        cluster.addListener((before, after) -> transport.setMembers(after.members()));
        return new NodeLifecycle(
                name.value(),
                cluster,
                () -> {
                    RequiredLabels labels = new RequiredLabels(identity.complete(), !properties.enabled())
                            .addTasks(registrar.registry().all());
                    components
                            .definitions()
                            .forEach(bean ->
                                    labels.addForMaster("Bean '" + bean.name() + "'", bean.group(), bean.requires()));
                    Node self = labels.node().withComponents(new NodeComponents(components.groups(), Set.of()));
                    identity.warnAboutDefaults(self, properties.strategy() == HaProperties.ElectionMode.MANUAL);
                    return self.withTasks(NodeTasks.of(registrar.registry().signatures()))
                            .withLimits(registrar.registry().limits())
                            .withTaskStore(beans.containsBean(HaTaskStoreAutoConfiguration.STORE_BEAN));
                },
                coordination,
                gate::admit,
                membership,
                election,
                groups,
                executor,
                transport,
                reachability,
                dispatcher::awaitCalls,
                task -> RoleRouter.anotherNodeCanExecute(cluster.view(), task),
                HaCoordinationAutoConfiguration.drainLimits(properties, environment),
                properties.strategy() == HaProperties.ElectionMode.MANUAL);
    }

    @Bean
    WorkerKeepAlive haWorkerKeepAlive(
            HaProperties properties, NodeIdentity identity, TaskRegistrar registrar, ApplicationContext context) {
        boolean inMemory = context.getBeanNamesForType(MemoryNetwork.class, true, false).length > 0;
        return new WorkerKeepAlive(
                context,
                identity.id(),
                !inMemory && properties.ownNode().acceptsTasks(),
                () -> registrar.registry().all().stream().anyMatch(task -> task.isDurable() || task.scheduled())
                        || context.getBeanNamesForAnnotation(MasterOnly.class).length > 0);
    }

    @Bean
    static ShutdownDeadline haShutdownDeadline(ApplicationContext context) {
        return new ShutdownDeadline(context);
    }
}
