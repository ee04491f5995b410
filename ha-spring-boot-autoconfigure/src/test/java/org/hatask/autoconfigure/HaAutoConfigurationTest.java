package org.hatask.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.hatask.Balance;
import org.hatask.HaCluster;
import org.hatask.HaException;
import org.hatask.HaTask;
import org.hatask.NoMasterException;
import org.hatask.NoNodeAvailableException;
import org.hatask.NodeLoss;
import org.hatask.Role;
import org.hatask.internal.actuator.endpoint.HaHealth;
import org.hatask.internal.autoconfigure.startup.HaFailureAnalyzer;
import org.hatask.internal.balance.LoadBalancerNodeChooser;
import org.hatask.internal.balance.NodeChooser;
import org.hatask.internal.cluster.Coordination;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.node.Engine;
import org.hatask.spi.CandidateSupplier;
import org.hatask.support.Extended;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.CustomScopeConfigurer;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.task.TaskExecutionAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.commons.util.UtilAutoConfiguration;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClient;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClients;
import org.springframework.cloud.loadbalancer.config.LoadBalancerAutoConfiguration;
import org.springframework.cloud.loadbalancer.core.CachingServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.core.HealthCheckServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.core.RandomLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ReactorLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.cloud.loadbalancer.support.ServiceInstanceListSuppliers;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Primary;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.support.SimpleThreadScope;
import reactor.core.publisher.Mono;

/** Tests the starter in a single application that cannot reach ZooKeeper. */
class HaAutoConfigurationTest {

    private final WebApplicationContextRunner runner = new WebApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    HaAutoConfiguration.class,
                    HaCoordinationAutoConfiguration.class,
                    HaEndpointAutoConfiguration.class,
                    ApplicationAvailabilityAutoConfiguration.class,
                    TaskExecutionAutoConfiguration.class,
                    LoadBalancerAutoConfiguration.class,
                    UtilAutoConfiguration.class))
            .withPropertyValues(
                    Contexts.KEY,
                    "ha.zookeeper.connect-string=127.0.0.1:1",
                    "ha.zookeeper.connection-timeout=10ms",
                    "ha.election.wait=100ms",
                    "ha.cluster=test");

    static class Desk {
        @HaTask
        public int any() {
            return 1;
        }

        @HaTask(role = Role.MASTER)
        public int master() {
            return 2;
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class WithDesk {
        @Bean
        Desk desk() {
            return new Desk();
        }
    }

    @Test
    void withoutZooKeeperTheApplicationStartsAndReportsNotReady() {
        runner.withUserConfiguration(WithDesk.class).run(context -> {
            assertThat(context).hasNotFailed();
            AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);

            assertThat(context.getBean(ApplicationAvailability.class).getReadinessState())
                    .isEqualTo(ReadinessState.REFUSING_TRAFFIC);
            assertThat(context.getBean(HaHealth.class).report()).satisfies(health -> {
                assertThat(health.status()).isEqualTo("OUT_OF_SERVICE");
                assertThat(health.details().get("reason").toString())
                        .contains("has not joined", "CONNECTING")
                        .doesNotContain("127.0.0.1:1");
            });
            assertThat(context.getBean(ClusterParts.class)
                            .coordination()
                            .status()
                            .state())
                    .isEqualTo(Coordination.Connectivity.CONNECTING);
            HaCluster cluster = context.getBean(HaCluster.class);
            assertThat(cluster.name()).isEqualTo("test");
            assertThat(cluster.isMaster()).isFalse();
            assertThat(cluster.members()).isEmpty();
        });
    }

    @Test
    void callsThatFindNoClusterFailWithAClearError() {
        runner.withUserConfiguration(WithDesk.class).run(context -> {
            Desk desk = context.getBean(Desk.class);
            assertThatExceptionOfType(NoNodeAvailableException.class)
                    .isThrownBy(desk::any)
                    .withMessageContaining("has not joined");
            assertThatExceptionOfType(NoMasterException.class).isThrownBy(desk::master);
        });
    }

    @Test
    void whenDisabledTheApplicationIsASingleNodeCluster() {
        runner.withUserConfiguration(WithDesk.class)
                .withPropertyValues("ha.standalone=true")
                .run(context -> {
                    assertThat(context.getBean(HaCluster.class).isMaster()).isTrue();
                    assertThat(context.getBean(Desk.class).any()).isEqualTo(1);
                    assertThat(context.getBean(HaHealth.class).report().status())
                            .isEqualTo("UP");
                });
    }

    @Test
    void configurationOverridesTheAnnotation() {
        runner.withUserConfiguration(WithDesk.class)
                .withPropertyValues(
                        "ha.tasks.[desk.any].retry.max-attempts=5",
                        "ha.tasks.[desk.any].timeout=3s",
                        "ha.tasks.[desk.any].slow-after=200ms",
                        "ha.tasks.[desk.any].on-node-loss=fail",
                        "ha.tasks.[desk.any].role=worker")
                .run(context -> {
                    TaskDefinition any = context.getBean(Engine.class)
                            .tasks()
                            .find("desk.any")
                            .orElseThrow();
                    assertThat(any.retry().maxAttempts()).isEqualTo(5);
                    assertThat(any.direct().timeout()).isEqualTo(Duration.ofSeconds(3));
                    assertThat(any.direct().slowAfter()).isEqualTo(Duration.ofMillis(200));
                    assertThat(any.retry().onNodeLoss()).isEqualTo(NodeLoss.FAIL);
                    assertThat(any.placement().role()).isEqualTo(Role.WORKER);
                });
    }

    @Test
    void slowAfterIsFixedOnlyIfItIsSet() {
        assertSlowAfterIsSet(false);
        assertSlowAfterIsSet(true, "ha.failure-detection.slow-after=1s");
    }

    private void assertSlowAfterIsSet(boolean isSet, String... properties) {
        runner.withUserConfiguration(WithDesk.class)
                .withPropertyValues(properties)
                .run(context -> {
                    TaskRegistry tasks = context.getBean(Engine.class).tasks();
                    assertThat(tasks.find("desk.any").orElseThrow().direct().slowAfterIsSet())
                            .isEqualTo(isSet);
                });
    }

    @Test
    void theBalanceOfATaskComesFromConfigurationThenAnnotationThenDefault() {
        runner.withUserConfiguration(WithDesk.class)
                .withPropertyValues("ha.dispatch.balance=least-active", "ha.tasks.[desk.any].balance=local-first")
                .run(context -> {
                    TaskRegistry tasks = context.getBean(Engine.class).tasks();
                    assertThat(tasks.find("desk.any")
                                    .orElseThrow()
                                    .placement()
                                    .balance()
                                    .strategy())
                            .isEqualTo(Balance.LOCAL_FIRST);
                    assertThat(tasks.find("desk.master")
                                    .orElseThrow()
                                    .placement()
                                    .balance()
                                    .strategy())
                            .isEqualTo(Balance.LEAST_ACTIVE);
                });
    }

    @Test
    void consistentHashWithoutAKeyFailsStartupWithARemedy() {
        runner.withUserConfiguration(WithDesk.class)
                .withPropertyValues("ha.dispatch.balance=consistent-hash")
                .run(context -> {
                    FailureAnalysis analysis = analyze(context.getStartupFailure());
                    assertThat(analysis.getDescription()).contains("any").contains("'desk'");
                    assertThat(analysis.getAction()).contains("@TaskKey").contains("ha.tasks.\"[desk.any]\".balance");
                });
    }

    @Configuration(proxyBeanMethods = false)
    @LoadBalancerClient(name = "ha-task", configuration = LastOne.class)
    static class WithOwnStrategy {}

    static class LastOneOfWiderType {
        @Bean
        ReactorLoadBalancer<ServiceInstance> lastOne(ServiceInstanceListSupplier candidates) {
            return new LastOne().balancer(candidates);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @LoadBalancerClient(name = "ha-task", configuration = LastOneOfWiderType.class)
    static class WithOwnStrategyOfWiderType {}

    @ParameterizedTest
    @ValueSource(classes = {WithOwnStrategy.class, WithOwnStrategyOfWiderType.class})
    void theApplicationsStrategyReplacesTheBuiltInStrategy(Class<?> strategy) {
        List<Node> nodes = List.of(node("n1"), node("n2"), node("n3"));
        runner.withUserConfiguration(WithDesk.class, strategy)
                .run(context -> assertThat(threeChoices(context.getBean(Engine.class), nodes))
                        .containsOnly(nodes.get(2)));
    }

    @Configuration(proxyBeanMethods = false)
    @LoadBalancerClient(name = "ha-task", configuration = SameNode.class)
    static class WithOwnChain {}

    @ParameterizedTest
    @ValueSource(classes = {WithDefaultStrategy.class, ForAllServices.class})
    void theApplicationsSupplierChainNarrowsTheCandidates(Class<?> defaults) {
        List<Node> nodes = new ArrayList<>(List.of(node("n1"), node("n2"), node("n3")));
        runner.withUserConfiguration(WithDesk.class, defaults, WithOwnChain.class)
                .run(context -> {
                    List<Node> chosen = threeChoices(context.getBean(Engine.class), nodes);
                    assertThat(chosen).containsOnly(chosen.get(0));

                    nodes.remove(chosen.get(0));
                    assertThat(threeChoices(context.getBean(Engine.class), nodes))
                            .isSubsetOf(nodes);
                });
    }

    static class Broken {
        @Bean
        ServiceInstanceListSupplier chain() {
            throw new IllegalStateException("a broken chain");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @LoadBalancerClient(name = "ha-task", configuration = Broken.class)
    static class WithBrokenChain {}

    @Test
    void aBrokenBalancerConfigurationFailsStartup() {
        runner.withUserConfiguration(WithDesk.class, WithBrokenChain.class)
                .run(context -> assertThat(context).getFailure().hasRootCauseMessage("a broken chain"));
    }

    @Test
    void anUnsuitableChainFailsTheCallWithARemedy() {
        runner.withUserConfiguration(WithDesk.class).run(context -> {
            Engine engine = context.getBean(Engine.class);
            assertChainFails(
                    engine,
                    new CachingServiceInstanceListSupplier(new CandidateSupplier(), new ConcurrentMapCacheManager()),
                    "Remove caching");
            assertChainFails(
                    engine,
                    new HealthCheckServiceInstanceListSupplier(
                            new CandidateSupplier(),
                            context.getBean(LoadBalancerClientFactory.class),
                            (instance, path) -> Mono.just(true)),
                    "health checks");
            assertChainFails(
                    engine,
                    ServiceInstanceListSuppliers.from(
                            "shop", new DefaultServiceInstance("s1", "shop", "shop", 1, false)),
                    "s1, which is not a candidate for task desk.any");
        });
    }

    private static void assertChainFails(Engine engine, ServiceInstanceListSupplier chain, String message) {
        NodeChooser chooser = new LoadBalancerNodeChooser(() -> engine.newLoadBalancer(chain));
        TaskDefinition any = engine.tasks().find("desk.any").orElseThrow();
        assertThatExceptionOfType(HaException.class)
                .isThrownBy(() -> chooser.choose(any, null, List.of(node("n1"), node("n2"))))
                .withMessageContaining(message);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "call-get-with-request-on-delegates=false",
                "configurations=health-check",
                "zone=west",
                "enabled=false"
            })
    @Extended
    void theLoadBalancerSettingsOfOtherClientsDoNotChangeTheChosenNode(String setting) {
        List<Node> nodes = List.of(
                aNode("n1", "a").zone("east").build(),
                aNode("n2", "b").zone("west").build());
        runner.withUserConfiguration(WithDesk.class)
                .withPropertyValues("ha.node.zone=east", "spring.cloud.loadbalancer." + setting)
                .run(context -> assertThat(threeChoices(context.getBean(Engine.class), nodes))
                        .containsOnly(nodes.get(0)));
    }

    /** The strategy and the instances for all services of an application. */
    static class ForAllServices {
        @Bean
        @Primary
        ServiceInstanceListSupplier discovered() {
            return ServiceInstanceListSuppliers.from("any");
        }

        @Bean
        @Primary
        ReactorLoadBalancer<ServiceInstance> random(ObjectProvider<ServiceInstanceListSupplier> instances) {
            return new RandomLoadBalancer(instances, "any");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @LoadBalancerClients(defaultConfiguration = ForAllServices.class)
    static class WithDefaultStrategy {}

    @ParameterizedTest
    @ValueSource(classes = {WithDefaultStrategy.class, ForAllServices.class})
    @Extended
    void theApplicationsDefaultStrategyAppliesOnlyToItsOwnServices(Class<?> defaults) {
        List<Node> nodes = List.of(node("n1"), node("n2"), node("n3"));
        runner.withUserConfiguration(WithDesk.class, defaults).run(context -> {
            assertThat(threeChoices(context.getBean(Engine.class), nodes)).containsExactlyInAnyOrderElementsOf(nodes);
            assertThat(context.getBean(LoadBalancerClientFactory.class).getInstance("orders"))
                    .isInstanceOf(RandomLoadBalancer.class);
        });
        runner.withUserConfiguration(WithDesk.class, defaults, WithOwnStrategy.class)
                .run(context -> assertThat(threeChoices(context.getBean(Engine.class), nodes))
                        .containsOnly(nodes.get(2)));
    }

    @ParameterizedTest
    @ValueSource(classes = {WithDesk.class, WithDefaultStrategy.class})
    void theApplicationsListenersGetNoEventOfAnotherContextWhenANodeIsChosen(Class<?> application) {
        List<Node> nodes = List.of(node("n1"), node("n2"), node("n3"));
        List<ApplicationContext> sources = new CopyOnWriteArrayList<>();
        runner.withUserConfiguration(WithDesk.class, application)
                .withInitializer(context -> context.addApplicationListener(event -> {
                    if (event instanceof ApplicationContextEvent ofContext) {
                        sources.add(ofContext.getApplicationContext());
                    }
                }))
                .run(context -> {
                    assertThat(threeChoices(context.getBean(Engine.class), nodes))
                            .containsExactlyInAnyOrderElementsOf(nodes);
                    assertThat(sources).containsExactly(context.getSourceApplicationContext());
                });
    }

    private static List<Node> threeChoices(Engine engine, List<Node> nodes) {
        TaskDefinition any = engine.tasks().find("desk.any").orElseThrow();
        return Stream.generate(() -> engine.chooser().choose(any, null, nodes).orElseThrow())
                .limit(3)
                .toList();
    }

    private static Node node(String id) {
        return aNode(id, id + "-a").build();
    }

    @Test
    void theApplicationsDefaultExecutorStays() {
        runner.run(context -> assertThat(context).hasBean("applicationTaskExecutor"));
    }

    @Configuration(proxyBeanMethods = false)
    static class SameName {
        static class Other {
            @HaTask(name = "desk.any")
            public int something() {
                return 3;
            }
        }

        @Bean
        Other other() {
            return new Other();
        }
    }

    @Test
    void twoTasksWithTheSameNameFailStartup() {
        runner.withUserConfiguration(WithDesk.class, SameName.class).run(context -> {
            FailureAnalysis analysis = analyze(context.getStartupFailure());
            assertThat(analysis.getDescription())
                    .contains("'desk.any'")
                    .contains("bean 'desk'")
                    .contains("bean 'other'");
            assertThat(analysis.getAction()).contains("@HaTask(name");
        });
    }

    @Configuration(proxyBeanMethods = false)
    static class TooEarly {
        @Bean
        static BeanFactoryPostProcessor needsTheDesk(Desk desk) {
            return beans -> {};
        }

        @Bean
        static Desk desk() {
            return new Desk();
        }
    }

    @Test
    void aBeanCreatedTooEarlyToBeInterceptedFailsStartup() {
        runner.withUserConfiguration(TooEarly.class).run(context -> {
            FailureAnalysis analysis = analyze(context.getStartupFailure());
            assertThat(analysis.getDescription()).contains("'desk'").contains("not intercepted");
            assertThat(analysis.getAction()).contains("post-processor");
        });
    }

    interface Greeting {
        String greet();
    }

    static class BehindAnInterface implements Greeting {
        @Override
        public String greet() {
            return "hello";
        }

        @HaTask
        public int hidden() {
            return 5;
        }
    }

    /** Wraps the bean in a proxy that exposes only its interface, as older advice does. */
    @Configuration(proxyBeanMethods = false)
    static class InterfaceProxy {
        @Bean
        static BeanPostProcessor interfaceProxies() {
            return new BeanPostProcessor() {
                @Override
                public Object postProcessAfterInitialization(Object bean, String name) {
                    if (!(bean instanceof BehindAnInterface)) {
                        return bean;
                    }
                    ProxyFactory factory = new ProxyFactory(Greeting.class);
                    factory.setTarget(bean);
                    return factory.getProxy();
                }
            };
        }

        @Bean
        Greeting greeting() {
            return new BehindAnInterface();
        }
    }

    @Test
    void aTaskMissingFromTheInterfacesOfItsProxyFailsStartup() {
        runner.withUserConfiguration(InterfaceProxy.class).run(context -> {
            FailureAnalysis analysis = analyze(context.getStartupFailure());
            assertThat(analysis.getDescription())
                    .contains("'greeting.hidden'")
                    .contains("bean 'greeting'")
                    .contains("interface proxy");
            assertThat(analysis.getAction()).contains("spring.aop.proxy-target-class=true");
        });
    }

    static final class FinalDesk {
        @HaTask
        public int any() {
            return 1;
        }
    }

    @Test
    void aFinalClassFailsStartupWithARemedy() {
        runner.withBean("finalDesk", FinalDesk.class, FinalDesk::new).run(context -> {
            FailureAnalysis analysis = analyze(context.getStartupFailure());
            assertThat(analysis.getDescription()).contains("'finalDesk'").contains("final");
            assertThat(analysis.getAction()).contains("Remove 'final'");
        });
    }

    interface Quote {
        @HaTask
        int quote();
    }

    static final class FinalQuote implements Quote {
        @Override
        public int quote() {
            return 4;
        }
    }

    @Test
    void aFinalClassBehindAnInterfaceCanHaveTasks() {
        runner.withBean("quote", Quote.class, FinalQuote::new).run(context -> {
            assertThat(context).hasNotFailed();
            assertThat(context.getBean(Engine.class).tasks().find("quote.quote"))
                    .isPresent();
        });
    }

    @Configuration(proxyBeanMethods = false)
    static class Prototype {
        @Bean
        @Scope("prototype")
        Desk cart() {
            return new Desk();
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class OfTheSession {
        @Bean
        @Scope(value = "session", proxyMode = ScopedProxyMode.TARGET_CLASS)
        Desk cart() {
            return new Desk();
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class OfTheThread {
        @Bean
        @Scope("thread")
        Desk cart() {
            return new Desk();
        }

        @Bean
        static CustomScopeConfigurer scopes() {
            CustomScopeConfigurer scopes = new CustomScopeConfigurer();
            scopes.addScope("thread", new SimpleThreadScope());
            return scopes;
        }
    }

    @ParameterizedTest
    @CsvSource({
        "prototype, org.hatask.autoconfigure.HaAutoConfigurationTest$Prototype",
        "session, org.hatask.autoconfigure.HaAutoConfigurationTest$OfTheSession",
        "thread, org.hatask.autoconfigure.HaAutoConfigurationTest$OfTheThread"
    })
    void aBeanWhoseStateBelongsToItsCallerFailsStartupWithARemedy(String scope, Class<?> configuration) {
        runner.withUserConfiguration(configuration).run(context -> {
            FailureAnalysis analysis = analyze(context.getStartupFailure());
            assertThat(analysis.getDescription()).contains("'cart'", "scope '" + scope + "'", Desk.class.getName());
            assertThat(analysis.getAction()).contains("singleton", "arguments");
        });
    }

    private static FailureAnalysis analyze(Throwable failure) {
        return new HaFailureAnalyzer().analyze(failure);
    }

    @Test
    void invalidSettingsFailStartupWithThePropertyAndItsValidValues() {
        assertRefused("ha.node.weight=0", "ha.node.weight is '0' but must be from 1 to 100");
        assertRefused("ha.node.weight=101", "ha.node.weight is '101' but must be from 1 to 100");
        assertRefused("ha.zookeeper.embedded.port=0", "ha.zookeeper.embedded.port is '0' but must be a port");
        assertRefused("ha.node.host=my_host", "ha.node.host is 'my_host' but must be a host name");
        assertRefused("ha.node.host=host:8080", "ha.node.host is 'host:8080' but must be a host name");
        assertRefused("ha.node.id=a/b", "ha.node.id is 'a/b'");
        assertRefused("ha.dispatch.timeout=0s", "ha.dispatch.timeout");
        assertRefused("ha.dispatch.timeout=0", "ha.dispatch.timeout is '0s' but must be more than zero");
        assertRefused("ha.dispatch.balance=default", "ha.dispatch.balance");
        assertRefused("ha.dispatch.retry-budget=-1", "ha.dispatch.retry-budget is '-1' but must be a whole percentage");
        assertRefused("ha.dispatch.retry-budget=1001%", "ha.dispatch.retry-budget");
        assertRefused("ha.durable.retry.max-attempts=0", "ha.durable.retry.max-attempts is '0' but must be at least 1");
        assertRefused("ha.durable.retry.delay=-1s", "ha.durable.retry.delay is '-1s'");
        assertRefused("ha.durable.retry.jitter=1", "ha.durable.retry.jitter is '1.0'");
        assertRefused("ha.durable.retry.retry-for=java.lang.String", "must be an exception class");
        assertRefused("ha.executor.threads=0", "ha.executor.threads");
        assertRefused("ha.failure-detection.slow-after=0s", "ha.failure-detection.slow-after");
        assertRefused("ha.failure-detection.bad-rate=101%", "from 1% to 100%");
        assertRefused("ha.failure-detection.bad-rate=80", "written with the % sign");
        assertRefused("ha.failure-detection.window=1500ms", "whole seconds");
        assertRefused("ha.failure-detection.max-excluded=half", "from 0% to 100%");
        assertRefused("ha.coordination.session-timeout=3s", "ha.coordination.session-timeout");
        assertRefused("ha.topology=pair", "Topology");
        assertRefused("ha.standby=cold", "left out unless ha.topology=primary-backup");
    }

    @ParameterizedTest
    @CsvSource({
        "ha.tasks.desk.any.role=MASTER, A name with dots needs the brackets",
        "ha.tasks.desk.any.retry.max-attempts=3, A name with dots needs the brackets",
        "ha.tasks[desk.any].retry.max-atempts=3, 'Valid names are: max-attempts, delay'",
        "ha.tasks[desk.any].limit.concurrency=1, 'Valid names are: name'",
        "ha.tasks[desk.any].delivery=durable, 'with one of the settings role, group, timeout'"
    })
    void anIneffectiveTaskSettingFailsStartupWithTheCorrectForm(String property, String cure) {
        runner.withUserConfiguration(WithDesk.class)
                .withPropertyValues(property)
                .run(context -> assertThat(analyze(context.getStartupFailure()).getAction())
                        .contains(cure));
    }

    @ParameterizedTest
    @ValueSource(strings = {"ha.security.key", "ha.security.accepted-keys", "ha.zookeeper.auth"})
    void theErrorForAMissingSecretNamesItsPlaceholder(String property) {
        runner.withPropertyValues(property + "=${UNSET_SECRET}")
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContainingAll(property, "${UNSET_SECRET}"));
    }

    @Test
    void aStoppedContextCannotBeStartedAgain() {
        runner.withUserConfiguration(WithDesk.class)
                .withPropertyValues("ha.standalone=true")
                .run(context -> {
                    context.start();
                    assertThat(context.getBean(Desk.class).master()).isEqualTo(2);

                    context.stop();
                    assertThatThrownBy(context::start).rootCause().hasMessageContaining("cannot be started again");
                });
    }

    static class Hasty {
        Hasty(Desk desk) {
            desk.any();
        }
    }

    @Test
    void aTaskCalledByTheStartupThreadIsRefusedAtOnce() {
        runner.withUserConfiguration(WithDesk.class, Hasty.class)
                .run(context -> assertThat(context.getStartupFailure())
                        .hasStackTraceContaining("the thread that starts the application called the task")
                        .hasStackTraceContaining("ApplicationRunner"));
    }

    @Test
    void topologiesThatAnOperatorSwitchesAllowNoOtherElection() {
        runner.withPropertyValues("ha.topology=master-slave", "ha.election.strategy=leader-latch")
                .run(context -> assertThat(context.getStartupFailure())
                        .hasStackTraceContaining("ha.election.strategy is 'LEADER_LATCH' but must be manual or left out"
                                + " with ha.topology=master-slave"));
    }

    @Test
    void aDurationNeedsAUnit() {
        assertRefused("ha.durable.retry.delay=30", "ha.durable.retry.delay is '30' but must be a number with a unit");
    }

    private void assertRefused(String property, String reason) {
        runner.withPropertyValues(property).run(context -> {
            assertThat(context).hasFailed();
            assertThat(context.getStartupFailure()).hasStackTraceContaining(reason);
        });
    }

    @ParameterizedTest
    @CsvSource({
        "ha.zookeeper.tick-time=1m, at least three ticks",
        "ha.zookeeper.tick-time=500us, at least 1ms",
        "ha.zookeeper.auth=:secret, user:password"
    })
    void anInvalidZooKeeperPropertyFailsTheStartup(String property, String requirement) {
        runner.withPropertyValues(property)
                .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining(requirement));
    }
}
