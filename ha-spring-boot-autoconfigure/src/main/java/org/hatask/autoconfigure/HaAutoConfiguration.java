package org.hatask.autoconfigure;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.HaCluster;
import org.hatask.internal.autoconfigure.properties.ForeignVariableHandler;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.autoconfigure.properties.NamedProperties;
import org.hatask.internal.autoconfigure.startup.HaDefaults;
import org.hatask.internal.autoconfigure.startup.HaVersions;
import org.hatask.internal.autoconfigure.startup.OpenInViewCheck;
import org.hatask.internal.autoconfigure.startup.UnusedResilience4j;
import org.hatask.internal.autoconfigure.store.ClusterAccess;
import org.hatask.internal.autoconfigure.store.DurableListenerFactory;
import org.hatask.internal.autoconfigure.store.DurableSlots;
import org.hatask.internal.autoconfigure.store.JdbcStores;
import org.hatask.internal.autoconfigure.store.TaskStoreAdvice;
import org.hatask.internal.codec.KnownBeans;
import org.hatask.internal.config.ConfigurationException;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.DurableSchedules;
import org.hatask.internal.durable.DurableStore;
import org.hatask.internal.durable.DurableTasks;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.TaskStoreAccess;
import org.hatask.internal.durable.transaction.Transaction;
import org.hatask.internal.durable.transaction.TransactionCheck;
import org.hatask.internal.durable.worker.DurableDependencies;
import org.hatask.internal.durable.worker.WorkerSettings;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.intercept.AdviceOrderPostProcessor;
import org.hatask.internal.intercept.HaTaskBeanPostProcessor;
import org.hatask.internal.intercept.TaskImports;
import org.hatask.internal.intercept.TaskRegistrar;
import org.hatask.internal.lifecycle.LocalCluster;
import org.hatask.internal.masteronly.MasterComponents;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.node.ContextPause;
import org.hatask.internal.node.Engine;
import org.hatask.internal.node.LinkClosing;
import org.hatask.internal.node.NodeLifecycle;
import org.hatask.internal.node.ShutdownDeadline;
import org.hatask.internal.node.WorkerKeepAlive;
import org.hatask.internal.proxy.TestSupport;
import org.hatask.internal.supervision.Supervised;
import org.hatask.internal.supervision.Supervisor;
import org.hatask.internal.text.Durations;
import org.hatask.spi.CandidateSupplier;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.LazyInitializationExcludeFilter;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClientSpecification;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListenerFactory;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Configures the engine, which finds the {@link org.hatask.HaTask @HaTask} methods, and dispatches and executes their
 * calls. Also starts and stops the {@link org.hatask.MasterOnly @MasterOnly} beans.
 *
 * <p>Declares the beans {@link HaCluster}, {@link org.hatask.HaTasks} and {@link org.hatask.HaSchedules}. An
 * auto-configuration with a condition on one of these beans must come after this class. All other beans are internal,
 * and exist because Spring must call, start or close them.
 *
 * <p>Needs {@link HaCoordinationAutoConfiguration}.
 */
@AutoConfiguration(
        after = HaCoordinationAutoConfiguration.class,
        afterName = "org.springframework.cloud.loadbalancer.config.LoadBalancerAutoConfiguration")
@Import({HaPropertiesConfiguration.class, HaComponentConfiguration.class})
public class HaAutoConfiguration {

    /** Limits the startup's wait for the coordination database. With a long session timeout, a liveness probe would end the node. */
    private static final Duration MAX_DATABASE_WAIT = Duration.ofSeconds(6);

    /** Distinguishes the beans of HA Task from the application's: their bean methods are in this package. */
    private static final String BEAN_PACKAGE = HaAutoConfiguration.class.getPackageName();

    HaAutoConfiguration() {
        HaVersions.warnIfUntested(SpringBootVersion.getVersion());
    }

    /** Intercepts the task methods. Looks up the dependencies lazily, so that no other bean is created before the post-processors exist. */
    @Bean
    static HaTaskBeanPostProcessor haTaskBeanPostProcessor(
            ConfigurableListableBeanFactory beans, ConfigurableEnvironment environment) {
        return new HaTaskBeanPostProcessor(
                beans,
                () -> beans.getBean(HaProperties.class).definitionFactory(environment),
                () -> beans.getBean(Engine.class)
                        .services(beans.getBean(DurableTasks.class), new TransactionCheck(testSupport(beans), beans)),
                () -> HaDefaults.isStandalone(environment));
    }

    /** Finds {@link org.hatask.ImportHaTasks}, which cannot use {@code @Import}, because the API does not depend on Spring. */
    @Bean
    static TaskImports haTaskImports() {
        return new TaskImports();
    }

    @Bean
    static UnusedResilience4j haUnusedResilience4j(ConfigurableListableBeanFactory beans, Environment environment) {
        return new UnusedResilience4j(beans, environment);
    }

    /** Ignores the environment variables of other programs that look like a section of the properties. */
    @Bean
    static ConfigurationPropertiesBindHandlerAdvisor haForeignVariables() {
        return ForeignVariableHandler::new;
    }

    private static TestSupport testSupport(ConfigurableListableBeanFactory beans) {
        return new TestSupport(
                beans.getBean(HaProperties.class).standalone(),
                () -> Transaction.isOpen() || Transaction.isIgnored(),
                beans.getBeanClassLoader());
    }

    @Bean
    static AdviceOrderPostProcessor haAdviceOrderPostProcessor(
            ConfigurableListableBeanFactory beans, HaTaskBeanPostProcessor tasks) {
        return new AdviceOrderPostProcessor(beans, tasks);
    }

    @Bean
    @ConditionalOnClass(name = "org.springframework.transaction.event.TransactionalEventListener")
    static EventListenerFactory haDurableListenerFactory(ListableBeanFactory beans) {
        return new DurableListenerFactory(beans);
    }

    @Bean
    static BeanPostProcessor haTransactionPostProcessor() {
        return Transaction.postProcessor();
    }

    /**
     * Excludes the engine from lazy initialization, because its background work must start even if no bean uses the
     * engine.
     */
    @Bean
    static LazyInitializationExcludeFilter haIsNotLazy() {
        return (name, definition, type) -> definition instanceof AnnotatedBeanDefinition annotated
                && annotated.getFactoryMethodMetadata() != null
                && BEAN_PACKAGE.equals(ClassUtils.getPackageName(
                        annotated.getFactoryMethodMetadata().getDeclaringClassName()));
    }

    @Bean
    static KnownBeans haKnownBeans(BeanFactory beans) {
        return new KnownBeans(beans);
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
                .filter(other -> CandidateSupplier.SERVICE_ID.equals(other.getName()))
                .flatMap(other -> Arrays.stream(other.getConfiguration()));
        return new LoadBalancerClientSpecification(
                CandidateSupplier.SERVICE_ID,
                Stream.concat(applicationConfigurations, Stream.of(HaLoadBalancerConfiguration.class))
                        .toArray(Class<?>[]::new));
    }

    /** Limits the whole shutdown, including the close of the beans that may wait for an unreachable store. */
    @Bean
    static ShutdownDeadline haShutdownDeadline(ApplicationContext context) {
        return new ShutdownDeadline(
                context, BEAN_PACKAGE, List.of(TaskManager.class, DurableStore.class, ClusterAccess.class));
    }

    /** Creates the membership and the election on the coordination store. */
    @Bean
    ClusterParts haClusterParts(HaProperties properties, ClusterAccess access, ConfigurableApplicationContext context) {
        Duration connectWait = access.server() == null
                ? Durations.min(properties.coordination().sessionTimeout(), MAX_DATABASE_WAIT)
                : properties.zookeeper().connectionTimeout();
        return new ClusterParts(
                properties.engineSettings(context),
                access.name(),
                access.identity(),
                access.store(),
                access.coordination(),
                connectWait,
                context);
    }

    /** Creates the parts that take a call to its result: the dispatcher, the links and the executor. */
    @Bean
    Engine haEngine(
            HaProperties properties,
            ClusterParts cluster,
            ClusterAccess access,
            HaTaskBeanPostProcessor processor,
            MasterComponents components,
            ConfigurableApplicationContext context) {
        ConfigurableListableBeanFactory beans = context.getBeanFactory();
        TaskRegistrar registrar = new TaskRegistrar(
                beans,
                processor,
                new NamedProperties(properties, context.getEnvironment()),
                properties.durable().onFailure());
        return new Engine(cluster, access.keys(), access.network(), registrar, components, testSupport(beans), context);
    }

    /** Follows the engine, which collects the tasks, because Spring calls the beans in the order of their definitions. */
    @Bean
    OpenInViewCheck haOpenInViewCheck(ConfigurableListableBeanFactory beans, Environment environment, Engine engine) {
        return new OpenInViewCheck(beans, environment, engine::tasks);
    }

    @Bean
    LinkClosing haLinkClosing(Engine engine) {
        return new LinkClosing(engine.transport());
    }

    @Bean
    ContextPause haContextPause(Engine engine) {
        return new ContextPause(
                engine.executor(), engine.components(), engine.cluster().state());
    }

    /** Joins the cluster when the application starts, and leaves the cluster when the application stops. */
    @Bean
    @DependsOn("haContextPause")
    NodeLifecycle haNodeLifecycle(Engine engine, ApplicationContext context) {
        return new NodeLifecycle(engine, context);
    }

    /** Runs durable tasks and schedules. Depends on the node, so that the manager starts after the node and stops before the node. */
    @Bean
    TaskManager haTaskManager(
            HaProperties properties,
            ConfigurableListableBeanFactory beans,
            Environment environment,
            Engine engine,
            NodeLifecycle node) {
        Supplier<DurableStore> store = properties.hasTaskStore() && beans.containsBean(JdbcStores.TASK_STORE_BEAN)
                ? SingletonSupplier.of(() -> store(beans))
                : null;
        String advice = TaskStoreAdvice.of(properties, environment, beans);
        return new TaskManager(
                new TaskStoreAccess(store, engine.registrar(), advice),
                () -> workerSettings(properties, engine.executor(), engine.tasks(), beans),
                new DurableDependencies(engine, advice));
    }

    private static WorkerSettings workerSettings(
            HaProperties properties, TaskExecutor executor, TaskRegistry tasks, BeanFactory beans) {
        int storedTaskCount = tasks.executable().storedNames().size();
        int slots = DurableSlots.choose(properties.durable().slots(), executor.busyThreshold(), storedTaskCount, beans);
        return properties.durable().settings(slots, properties.coordination().sessionTimeout());
    }

    /**
     * Creates the store on first use, and registers a dependency so that the store is closed after the manager's last
     * write.
     */
    private static DurableStore store(ConfigurableListableBeanFactory beans) {
        beans.registerDependentBean(JdbcStores.TASK_STORE_BEAN, "haTaskManager");
        return beans.getBean(JdbcStores.TASK_STORE_BEAN, DurableStore.class);
    }

    /** Depends on the node and the task manager, so that the supervisor starts after them and stops before them. */
    @Bean
    Supervisor haSupervisor(NodeLifecycle node, TaskManager manager, List<Supervised> parts) {
        return node.newSupervisor(parts);
    }

    @Bean
    WorkerKeepAlive haWorkerKeepAlive(ApplicationContext context, Engine engine) {
        return new WorkerKeepAlive(context, engine.cluster().state(), engine::tasks, engine.memoryPort() != null);
    }

    /** Implements {@link org.hatask.HaTasks}. */
    @Bean
    DurableTasks haTasks(Engine engine, TaskManager manager) {
        return manager.newTasks(engine);
    }

    /** Implements {@link org.hatask.HaSchedules}. */
    @Bean
    DurableSchedules haSchedules(DurableTasks tasks, TaskManager manager) {
        return manager.newSchedules(tasks);
    }

    @Bean
    HaCluster haCluster(ClusterParts cluster, HaProperties properties) {
        return new LocalCluster(cluster.name(), cluster.state(), cluster.groups(), properties.partitions() != null);
    }

    /** Rejects a webhook to which nothing would post, because {@link HaEndpointAutoConfiguration} is not active. */
    @Bean
    SmartInitializingSingleton haAlertsCheck(HaProperties properties, BeanFactory beans) {
        return () -> {
            if (properties.alerts().webhookUrl() != null && !beans.containsBean("haAlertSender")) {
                throw new ConfigurationException(
                        "The property ha.alerts.webhook-url is set, but alerts need Spring Boot's actuator.",
                        "Add spring-boot-starter-actuator to the class path, or remove the property.");
            }
        };
    }
}
