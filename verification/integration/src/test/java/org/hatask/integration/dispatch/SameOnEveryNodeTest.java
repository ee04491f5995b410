package org.hatask.integration.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.context.ContextRegistry;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.hatask.Delivery;
import org.hatask.HaException;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.MDC;
import org.springframework.aop.config.AopConfigUtils;
import org.springframework.aop.framework.AopContext;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.CommandLineRunner;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.context.i18n.LocaleContextHolder;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Checks that a caller cannot detect which node executed a task. Each row of the table runs twice, once on a node that dispatches every
 * call and once on the node that executes every call. The results must be equal.
 */
@HaClusterTest(
        nodes = 0,
        classes = SameOnEveryNodeTest.Application.class,
        properties = "ha.dispatch.balance=local-first")
@Timeout(180)
@TasksInH2
class SameOnEveryNodeTest {

    private static final ThreadLocal<String> TENANT = new ThreadLocal<>();
    private static final InheritableThreadLocal<String> USER = new InheritableThreadLocal<>();

    /** The application configures these two thread-locals for propagation. */
    private static final ThreadLocal<String> REGION = new ThreadLocal<>();

    private static final ThreadLocal<Locale> ZONE = new ThreadLocal<>();

    private static HaTestCluster nodes;

    // --- kinds of beans

    @Service
    @HaTask
    static class OnTheClass implements CommandLineRunner {

        public String call(String text) {
            return "class " + text;
        }

        /** Container callbacks are not tasks, so their parameters need not be serializable. */
        @Override
        public void run(String... args) {}

        @EventListener
        public void started(ContextRefreshedEvent event) {}
    }

    @HaTask
    interface Contract {
        String call(String text);
    }

    static class ByContract implements Contract {
        @Override
        public String call(String text) {
            return "interface " + text;
        }
    }

    abstract static class Base<T> {
        @HaTask
        public String call(T value) {
            return value.getClass().getSimpleName() + " " + value;
        }

        @HaTask
        public abstract T next(T value);
    }

    static class Numbers extends Base<Long> {
        @Override
        public Long next(Long value) {
            return value + 1;
        }
    }

    @HaTask
    static class Inheriting extends OnTheClass {}

    @Transactional
    @HaTask
    static class InTransaction {
        public boolean call() {
            return TransactionSynchronizationManager.isActualTransactionActive();
        }
    }

    static class Cached {
        @HaTask
        @Cacheable("words")
        public String call(String text) {
            return "cached " + text;
        }
    }

    static class Exposed {
        @HaTask
        @Transactional
        public String call(String text) {
            return ((Exposed) AopContext.currentProxy()).plain(text);
        }

        public String plain(String text) {
            return "exposed " + text;
        }
    }

    /** Imitates a Spring Data repository. The proxy's target has other methods and does not implement the interface. */
    interface Repository extends org.springframework.core.Ordered {
        @HaTask
        String findByDesk(String desk);

        String notATask();
    }

    static class RepositoryFactory implements FactoryBean<Repository> {
        @Override
        public Repository getObject() {
            ProxyFactory factory = new ProxyFactory();
            factory.setTarget(new Object());
            factory.setInterfaces(Repository.class);
            factory.addAdvice((MethodInterceptor) query -> query.getMethod().getName() + " "
                    + String.join(
                            ",",
                            Stream.of(query.getArguments()).map(String::valueOf).toList()));
            return (Repository) factory.getProxy();
        }

        @Override
        public Class<?> getObjectType() {
            return Repository.class;
        }
    }

    /** Imitates a generated client or mapper, which is a plain JDK proxy that Spring did not create. */
    @HaTask
    interface Client {
        String call(String text);
    }

    /** Tasks that read and modify the context of their thread. */
    static class Context {

        @HaTask
        public String seen() {
            return TENANT.get() + " " + USER.get() + " " + MDC.get("request") + " "
                    + LocaleContextHolder.getLocaleContext() + " "
                    + TransactionSynchronizationManager.isActualTransactionActive() + " "
                    + Thread.currentThread().getContextClassLoader();
        }

        @HaTask
        public void leave(String value) {
            set(value);
        }

        @HaTask
        public CompletableFuture<String> later() {
            return CompletableFuture.completedFuture(seen());
        }

        @HaTask
        public String named() {
            return REGION.get() + " " + ZONE.get() + " " + TENANT.get();
        }

        @HaTask(name = "context.recorded", delivery = Delivery.DURABLE)
        public CompletableFuture<String> recorded() {
            return CompletableFuture.completedFuture(named());
        }

        @HaTask(timeout = "3s")
        public void tooLong() throws InterruptedException {
            new CountDownLatch(1).await();
        }

        /** Ignores interrupts. */
        @HaTask(timeout = "3s")
        public String late() {
            return new CompletableFuture<String>()
                    .completeOnTimeout("late", 3300, TimeUnit.MILLISECONDS)
                    .join();
        }

        @HaTask(timeout = "3s")
        public CompletableFuture<String> never() {
            return new CompletableFuture<>();
        }
    }

    static class Ledger {

        private final JdbcTemplate database;

        Ledger(DataSource database) {
            this.database = new JdbcTemplate(database);
        }

        @HaTask
        public void write(String entry) {
            database.update("insert into ledger values (?)", entry);
        }

        int count(String entry) {
            return database.queryForObject("select count(*) from ledger where entry = ?", Integer.class, entry);
        }
    }

    private static void set(String value) {
        TENANT.set(value);
        USER.set(value);
        MDC.put("request", value);
        LocaleContextHolder.setLocale(Locale.forLanguageTag(value));
        REGION.set("Süd-" + value);
        ZONE.set(Locale.forLanguageTag(value));
    }

    private static void clear() {
        REGION.remove();
        ZONE.remove();
        TENANT.remove();
        USER.remove();
        MDC.remove("request");
        LocaleContextHolder.resetLocaleContext();
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @EnableTransactionManagement
    @EnableCaching
    @Import({
        OnTheClass.class,
        ByContract.class,
        Numbers.class,
        Inheriting.class,
        InTransaction.class,
        Cached.class,
        Exposed.class,
        RepositoryFactory.class,
        Context.class,
        Ledger.class
    })
    static class Application {

        @Bean
        static BeanFactoryPostProcessor proxiesAreExposed() {
            return beans -> AopConfigUtils.forceAutoProxyCreatorToExposeProxy((BeanDefinitionRegistry) beans);
        }

        @Bean
        @Lazy
        OnTheClass lazy() {
            return new OnTheClass();
        }

        @Bean
        Client client() {
            InvocationHandler handler = (proxy, method, arguments) -> method.getDeclaringClass() == Object.class
                    ? method.invoke(this, arguments)
                    : "client " + arguments[0];
            return (Client)
                    Proxy.newProxyInstance(Client.class.getClassLoader(), new Class<?>[] {Client.class}, handler);
        }

        @Bean
        ConcurrentMapCacheManager cacheManager() {
            return new ConcurrentMapCacheManager();
        }

        @Bean
        DataSource dataSource() {
            return new DriverManagerDataSource("jdbc:h2:mem:same;DB_CLOSE_DELAY=-1");
        }

        @Bean
        DataSourceTransactionManager transactionManager(DataSource database) {
            return new DataSourceTransactionManager(database);
        }
    }

    @BeforeAll
    static void startOneThatCallsAndOneThatExecutes(HaTestCluster cluster) {
        new JdbcTemplate(new DriverManagerDataSource("jdbc:h2:mem:same;DB_CLOSE_DELAY=-1"))
                .execute("create table ledger (entry varchar(100))");
        ContextRegistry.getInstance().registerThreadLocalAccessor("region", REGION);
        ContextRegistry.getInstance().registerThreadLocalAccessor("zone", ZONE);
        nodes = cluster;
        nodes.add("caller", "ha.node.accepts-tasks=false");
        nodes.add("executor");
    }

    @AfterAll
    static void stop() {
        ContextRegistry.getInstance().removeThreadLocalAccessor("region");
        ContextRegistry.getInstance().removeThreadLocalAccessor("zone");
    }

    /** An action of a caller that returns the observed result. */
    interface Deed {
        Object with(ApplicationContext node) throws Exception;
    }

    private static Arguments line(String name, Deed deed, Object expected) {
        return Arguments.of(name, deed, expected);
    }

    static Stream<Arguments> table() {
        return Stream.of(
                line(
                        "on a class",
                        node -> node.getBean(OnTheClass.class.getName(), OnTheClass.class)
                                .call("a"),
                        "class a"),
                line("on an interface", node -> node.getBean(Contract.class).call("a"), "interface a"),
                line(
                        "on a generic superclass",
                        node -> node.getBean(Numbers.class).call(5L),
                        "Long 5"),
                line(
                        "on a method with a bridge",
                        node -> node.getBean(Numbers.class).next(5L),
                        6L),
                line("on a subclass", node -> node.getBean(Inheriting.class).call("a"), "class a"),
                line(
                        "with a transaction",
                        node -> node.getBean(InTransaction.class).call(),
                        true),
                line("with a cache", node -> node.getBean(Cached.class).call("a"), "cached a"),
                line(
                        "with an exposed proxy",
                        node -> node.getBean(Exposed.class).call("a"),
                        "exposed a"),
                line(
                        "on a lazy bean",
                        node -> node.getBean("lazy", OnTheClass.class).call("a"),
                        "class a"),
                line("on a repository", node -> node.getBean(Repository.class).findByDesk("a"), "findByDesk a"),
                line("on a client", node -> node.getBean(Client.class).call("a"), "client a"),
                line(
                        "what a task sees of its caller",
                        node -> inContext(
                                "de", () -> node.getBean(Context.class).seen()),
                        "null null null null false " + Thread.currentThread().getContextClassLoader()),
                line(
                        "what a task with a future sees",
                        node -> inContext(
                                "de", () -> node.getBean(Context.class).later().get()),
                        "null null null null false " + Thread.currentThread().getContextClassLoader()),
                line(
                        "what the application names",
                        node -> inContext(
                                "de", () -> node.getBean(Context.class).named()),
                        "Süd-de de null"),
                line(
                        "what the application names, in a durable task",
                        node -> inContext(
                                "de",
                                () -> node.getBean(Context.class).recorded().get()),
                        "Süd-de de null"),
                line(
                        "a durable task submitted in a transaction that is rolled back",
                        SameOnEveryNodeTest::submitAndRollBack,
                        0),
                line(
                        "a durable task submitted in a transaction that is committed",
                        SameOnEveryNodeTest::submitAndCommit,
                        1),
                line("what a task leaves", SameOnEveryNodeTest::leftBehind, "null null null null"),
                line("a call in a transaction that is rolled back", SameOnEveryNodeTest::writeAndRollBack, 1));
    }

    private static Object inContext(String value, Callable<Object> call) throws Exception {
        set(value);
        try {
            return call.call();
        } finally {
            clear();
        }
    }

    private static Object timeout(Callable<Object> call) throws Exception {
        try {
            return call.call();
        } catch (ExecutionException e) {
            return e.getCause().getClass().getSimpleName();
        } catch (HaException e) {
            return e.getClass().getSimpleName();
        }
    }

    private static Object submitAndRollBack(ApplicationContext node) {
        return submitted(node, true);
    }

    private static Object submitAndCommit(ApplicationContext node) {
        return submitted(node, false);
    }

    /** Returns the number of tasks after the transaction, and checks that no task existed before the transaction ended. */
    private static Object submitted(ApplicationContext node, boolean rollBack) {
        HaTasks tasks = node.getBean(HaTasks.class);
        String id = new TransactionTemplate(node.getBean(DataSourceTransactionManager.class)).execute(status -> {
            if (rollBack) {
                status.setRollbackOnly();
            }
            String submitted = tasks.prepare("context.recorded").submit().id();
            assertThat(tasks.find(submitted)).isEmpty();
            return submitted;
        });
        return tasks.find(id).isPresent() ? 1 : 0;
    }

    private static Object leftBehind(ApplicationContext node) {
        node.getBean(Context.class).leave("fr");
        return TENANT.get() + " " + USER.get() + " " + MDC.get("request") + " "
                + LocaleContextHolder.getLocaleContext();
    }

    private static Object writeAndRollBack(ApplicationContext node) {
        String entry = node.getId() + System.nanoTime();
        new TransactionTemplate(node.getBean(DataSourceTransactionManager.class)).executeWithoutResult(status -> {
            node.getBean(Ledger.class).write(entry);
            status.setRollbackOnly();
        });
        return node.getBean(Ledger.class).count(entry);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("table")
    void theOutcomeOfACallDoesNotDependOnTheExecutingNode(String name, Deed deed, Object expected) {
        Map<String, Object> outcomes = Map.of("caller", outcome("caller", deed), "executor", outcome("executor", deed));

        assertThat(outcomes).isEqualTo(Map.of("caller", expected, "executor", expected));
    }

    /** Runs all calls concurrently. The timeout is long enough for each call to start on a busy machine. */
    @Test
    void aSlowCallTimesOutOnEveryNode() {
        // Establish the link first, so that connecting does not count against the timeouts.
        for (String node : List.of("caller", "executor")) {
            nodes.node(node).bean(Context.class).seen();
            nodes.node(node).bean(Context.class).later().join();
        }
        Map<String, CompletableFuture<Object>> outcomes = new HashMap<>();
        Map<String, Deed> deeds = Map.of(
                "a task that takes too long",
                        node -> timeout(() -> {
                            node.getBean(Context.class).tooLong();
                            return null;
                        }),
                "a task that returns too late",
                        node -> timeout(() -> node.getBean(Context.class).late()),
                "a task whose future takes too long",
                        node -> timeout(
                                () -> node.getBean(Context.class).never().get()));
        for (String node : List.of("caller", "executor")) {
            deeds.forEach((name, deed) ->
                    outcomes.put(name + " on " + node, CompletableFuture.supplyAsync(() -> outcome(node, deed))));
        }

        outcomes.forEach((name, outcome) -> assertThat(outcome.join()).as(name).isEqualTo("HaTaskTimeoutException"));
    }

    private static Object outcome(String node, Deed deed) {
        try {
            return deed.with(nodes.node(node).context());
        } catch (Exception e) {
            return e;
        }
    }
}
