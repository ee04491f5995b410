package org.hatask.integration.intercept;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.MasterOnly;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.autoconfigure.HaTaskStoreAutoConfiguration;
import org.hatask.integration.Boot;
import org.hatask.integration.EngineAlone;
import org.hatask.support.EachGeneration;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.config.AopConfigUtils;
import org.springframework.aop.framework.AopContext;
import org.springframework.aop.framework.autoproxy.BeanNameAutoProxyCreator;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.event.EventListener;
import org.springframework.core.Ordered;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.transaction.annotation.Transactional;

/** Tests that the annotations take effect on each shape of a bean that works with {@code @Transactional}, or that the bean is refused. */
@Extended
@EachGeneration
@Timeout(120)
class BeanShapesTest {

    private static final String PLAIN = "a plain method";

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withAllowCircularReferences(true)
            .withUserConfiguration(EngineAlone.Application.class)
            .withConfiguration(Boot.DATABASE)
            .withConfiguration(AutoConfigurations.of(HaTaskStoreAutoConfiguration.class))
            .withBean(Seen.class)
            .withPropertyValues("ha.standalone=true", "ha.task-store.type=jdbc");

    /** Collects the references that the beans of a shape have received, and the initializations. */
    static class Seen {
        final List<Api> references = new CopyOnWriteArrayList<>();
        final List<Class<?>> initialized = new CopyOnWriteArrayList<>();
    }

    /** Each method returns the name of the task as which it ran. */
    public interface Api {
        String direct();

        CompletableFuture<String> durable();
    }

    static class Desk implements Api, InitializingBean {
        @Autowired
        Seen seen;

        @Override
        @HaTask(role = Role.MASTER)
        public String direct() {
            return currentTask();
        }

        @Override
        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<String> durable() {
            return CompletableFuture.completedFuture(currentTask());
        }

        public Api currentProxy() {
            return (Api) AopContext.currentProxy();
        }

        @Override
        public void afterPropertiesSet() {
            seen.initialized.add(getClass());
        }
    }

    private static String currentTask() {
        return TaskContext.find().map(TaskContext::task).orElse(PLAIN);
    }

    static class TransactionalDesk extends Desk {
        @Override
        @Transactional(readOnly = true)
        public String direct() {
            return super.direct();
        }
    }

    static class InjectsItself extends Desk {
        @Autowired
        void inject(InjectsItself self) {
            seen.references.add(self);
        }
    }

    static class TransactionalInjectsItself extends TransactionalDesk {
        @Autowired
        void inject(TransactionalInjectsItself self) {
            seen.references.add(self);
        }
    }

    /** Spring creates this bean twice, because the post-processor of {@code @Async} has no early references. */
    @EnableAsync(proxyTargetClass = true)
    static class AsyncInjectsItself extends AsyncDesk {
        @Autowired
        AsyncInjectsItself self;

        @Override
        public void afterPropertiesSet() {
            seen.references.add(self);
        }
    }

    @MasterOnly
    static class MasterOnlyInjectsItself extends InjectsItself {
        @EventListener
        public void on(Visit visit) {
            visit.listeners().add(getClass());
        }
    }

    record Visit(List<Class<?>> listeners) {}

    static class Left extends Desk {
        @Autowired
        void inject(Right right) {
            seen.references.add(right);
        }
    }

    static class Right extends Desk {
        @Autowired
        void inject(Left left) {
            seen.references.add(left);
        }
    }

    @Import({Left.class, Right.class})
    static class Cycle {}

    static class Client {
        @Autowired
        void inject(List<Api> desks, Seen seen) {
            seen.references.addAll(desks);
        }
    }

    @Import({Client.class, Left.class, Right.class})
    static class CycleBehindAClient {}

    @Import(Client.class)
    static class CycleWithAPlainBean extends Desk {
        @Autowired
        Client client;
    }

    @EnableAsync
    static class NeededByAPostProcessor {
        @Bean
        static BeanPostProcessor realm(Desk desk, Seen seen) {
            seen.references.add(desk);
            return new BeanPostProcessor() {};
        }

        @Bean
        static Desk desk() {
            return new AsyncDesk();
        }
    }

    static class AsyncDesk extends Desk {
        @Override
        @Async
        public CompletableFuture<String> durable() {
            return super.durable();
        }
    }

    /** Resembles the post-processors that register message listeners. */
    @Import(Desk.class)
    record CollectedByAPostProcessor(Seen seen) implements BeanPostProcessor, Ordered {
        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
            if (bean instanceof Api api) {
                seen.references.add(api);
            }
            return bean;
        }

        @Override
        public int getOrder() {
            return LOWEST_PRECEDENCE;
        }
    }

    @Import(Desk.class)
    static class BehindAForeignWrapper implements BeanPostProcessor {
        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
            if (!(bean instanceof Api)) {
                return bean;
            }
            return Proxy.newProxyInstance(
                    Api.class.getClassLoader(), new Class<?>[] {Api.class}, (any, method, args) -> {
                        assertThat(currentTask())
                                .as("the wrapper runs only for the caller")
                                .isEqualTo(PLAIN);
                        return method.invoke(bean, args);
                    });
        }
    }

    static class BehindASecondAutoProxy {
        @Bean
        static BeanNameAutoProxyCreator creator() {
            BeanNameAutoProxyCreator creator = new BeanNameAutoProxyCreator();
            creator.setBeanNames("desk");
            creator.setInterceptorNames("advice");
            return creator;
        }

        @Bean
        MethodInterceptor advice() {
            return call -> {
                assertThat(currentTask()).as("advice runs only in the task").isNotEqualTo(PLAIN);
                return call.proceed();
            };
        }

        @Bean
        Desk desk() {
            return new Desk();
        }

        @Bean
        InitializingBean injectedByClass(Desk desk, Seen seen) {
            return () -> seen.references.add(desk);
        }
    }

    static class Alias {
        @Bean
        Api api(Desk desk) {
            return desk;
        }
    }

    @Import({Desk.class, Alias.class})
    static class WithAlias {}

    @Import({TransactionalDesk.class, Alias.class})
    static class TransactionalWithAlias {}

    @Import(Client.class)
    static class ProductOfAFactory implements FactoryBean<Api> {
        @Override
        public Api getObject() {
            return new Desk();
        }

        @Override
        public Class<?> getObjectType() {
            return Api.class;
        }
    }

    @Lazy
    static class LazyDesk extends Desk {}

    @ParameterizedTest
    @ValueSource(
            classes = {
                InjectsItself.class,
                TransactionalInjectsItself.class,
                MasterOnlyInjectsItself.class,
                AsyncInjectsItself.class,
                Cycle.class,
                CycleBehindAClient.class,
                CycleWithAPlainBean.class,
                NeededByAPostProcessor.class,
                CollectedByAPostProcessor.class,
                BehindAForeignWrapper.class,
                BehindASecondAutoProxy.class,
                WithAlias.class,
                TransactionalWithAlias.class,
                ProductOfAFactory.class,
                LazyDesk.class
            })
    void aCallThroughEveryReferenceIsATask(Class<?> shape) {
        runner.withUserConfiguration(shape).run(context -> {
            Seen seen = context.getBean(Seen.class);
            seen.references.addAll(context.getBeansOfType(Api.class).values());

            assertThat(seen.references).isNotEmpty();
            for (Api reference : seen.references) {
                assertRunsTasks(reference);
            }
            if (context.containsBean("api")) {
                assertThat(seen.references.stream().map(Api::direct).distinct()).hasSize(1);
            } else {
                // Spring itself initializes an alias a second time.
                assertThat(seen.initialized).doesNotHaveDuplicates();
            }
        });
    }

    private static void assertRunsTasks(Api reference) throws Exception {
        assertThat(reference.direct()).endsWith(".direct");
        assertThat(reference.durable().get(30, TimeUnit.SECONDS)).endsWith(".durable");
    }

    /** Has the effect of {@code @EnableAspectJAutoProxy(exposeProxy = true)}, without AspectJ. */
    static class Exposing implements BeanFactoryPostProcessor {
        @Override
        public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
            AopConfigUtils.forceAutoProxyCreatorToExposeProxy((BeanDefinitionRegistry) beans);
        }
    }

    @RefreshScope
    static class RefreshableDesk extends Desk {}

    @ParameterizedTest
    @ValueSource(classes = {Desk.class, TransactionalDesk.class, RefreshableDesk.class})
    void aCallThroughTheExposedProxyIsATask(Class<?> shape) {
        runner.withUserConfiguration(Exposing.class, shape)
                .withConfiguration(AutoConfigurations.of(RefreshAutoConfiguration.class))
                .run(context -> assertRunsTasks(context.getBean(Desk.class).currentProxy()));
    }

    static class LazyBehindAnInterface {
        @Bean
        @Lazy
        Api hidden() {
            return new Desk();
        }

        @Bean
        @Lazy
        Object hiddenPoller() {
            return new Poller();
        }
    }

    @Test
    void aLazyBeanWhoseTypeHidesMasterOnlyIsRefusedWhenItIsCreated() {
        runner.withUserConfiguration(LazyBehindAnInterface.class)
                .run(context -> assertThatThrownBy(() -> context.getBean("hiddenPoller"))
                        .hasMessageContainingAll("'hiddenPoller'", "@Bean method"));
    }

    @Test
    void aLazyBeanWhoseTypeHidesItsTasksIsRefusedWhenItIsCreated() {
        runner.withUserConfiguration(LazyBehindAnInterface.class)
                .run(context -> assertThatThrownBy(() -> context.getBean(Api.class))
                        .hasMessageContainingAll("'hidden'", "Declare its type as " + Desk.class.getName()));
    }

    @MasterOnly
    static class Jobs implements SchedulingConfigurer {
        @Override
        public void configureTasks(ScheduledTaskRegistrar registrar) {}
    }

    @Test
    void aMasterOnlyBeanThatRegistersItsOwnJobsIsRefused() {
        runner.withUserConfiguration(Jobs.class)
                .run(context -> assertThat(context).getFailure().hasMessageContaining("jobs on every node"));
    }

    @Import(Poller.class)
    record OrderedRealm(Poller poller) implements BeanPostProcessor, Ordered {
        @Override
        public int getOrder() {
            return LOWEST_PRECEDENCE;
        }
    }

    @Test
    void aMasterOnlyListenerThatAnOrderedPostProcessorNeedsIsRefused() {
        runner.withUserConfiguration(OrderedRealm.class)
                .run(context -> assertThat(context).getFailure().hasMessageContaining("would run on every node"));
    }

    record Owner(Api desk) {}

    @Test
    void anInnerBeanIsRefused() {
        runner.withBean(
                        "owner",
                        Owner.class,
                        (Supplier<Owner>) null,
                        owner -> owner.getConstructorArgumentValues()
                                .addGenericArgumentValue(new RootBeanDefinition(Desk.class)))
                .run(context -> assertThat(context.getStartupFailure())
                        .rootCause()
                        .hasMessageContainingAll(Desk.class.getName(), "'owner'", "top-level bean"));
    }

    @Test
    void anObjectWithoutABeanDefinitionFailsOnlyAtTheCallOfATask() {
        runner.run(context -> {
            Desk job = context.getAutowireCapableBeanFactory().createBean(Desk.class);

            job.afterPropertiesSet();
            assertThatThrownBy(job::durable).hasMessageContainingAll(Desk.class.getName(), "singleton bean");
        });
    }

    @MasterOnly
    static class Poller {
        @Scheduled(fixedDelay = 1, timeUnit = TimeUnit.DAYS)
        public void poll() {}

        @EventListener
        public void on(Visit visit) {
            visit.listeners().add(getClass());
        }
    }

    @EnableScheduling
    static class Pollers {
        @Bean
        static BeanPostProcessor realm(Poller early) {
            return new BeanPostProcessor() {};
        }

        @Bean
        static Poller early() {
            return new Poller();
        }

        @Bean
        static Poller late() {
            return new Poller();
        }
    }

    @Nested
    @HaClusterTest(
            nodes = 2,
            classes = {EngineAlone.Application.class, Pollers.class, Listener.class},
            properties = "spring.main.allow-circular-references=true")
    class OnTwoNodes {

        @Test
        void earlyAndCircularComponentsRunOnlyOnTheMaster(HaTestCluster cluster) {
            Visit onMaster = new Visit(new ArrayList<>());
            Visit onWorker = new Visit(new ArrayList<>());
            cluster.master().context().publishEvent(onMaster);
            var worker = cluster.workers().get(0);
            worker.context().publishEvent(onWorker);
            worker.bean(Listener.class).self().on(onWorker);

            assertThat(onMaster.listeners()).hasSize(3);
            assertThat(onWorker.listeners()).isEmpty();
            assertThat(cluster.master().bean(ScheduledTaskHolder.class).getScheduledTasks())
                    .hasSize(3);
            assertThat(worker.bean(ScheduledTaskHolder.class).getScheduledTasks())
                    .isEmpty();
        }
    }

    @MasterOnly
    static class Listener extends Poller {
        @Autowired
        Listener self;

        public Listener self() {
            return self;
        }
    }
}
