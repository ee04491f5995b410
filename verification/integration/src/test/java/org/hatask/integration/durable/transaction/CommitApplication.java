package org.hatask.integration.durable.transaction;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import java.io.EOFException;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.hatask.BatchResult;
import org.hatask.Delivery;
import org.hatask.FailedTask;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.TaskKey;
import org.hatask.integration.WithoutLogin;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.DefaultTransactionStatus;

/** Has one task for each way to declare a transaction. Each task runs the code that the test has registered for its argument. */
@Configuration(proxyBeanMethods = false)
@WithoutLogin
@EnableScheduling
@Import({CommitApplication.Tasks.class, CommitApplication.OnClass.class, CommitApplication.Direct.class})
class CommitApplication {

    static final Map<String, Callable<CompletableFuture<String>>> BODIES = new ConcurrentHashMap<>();

    /** Replaces the next COMMIT of the thread, and receives the real one. */
    static final ThreadLocal<Consumer<Runnable>> NEXT_COMMIT = new ThreadLocal<>();

    record Event(String id) {}

    @Entity
    @Table(name = "effect")
    static class Effect {
        @Id
        String id = UUID.randomUUID().toString();

        String run;
        String label;
    }

    static class Tasks {

        @HaTask(name = "plain", delivery = Delivery.DURABLE)
        @Transactional
        public void plain(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "none", delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 2, delay = "100ms"))
        public void none(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "atMostOnce", delivery = Delivery.DURABLE, onNodeLoss = NodeLoss.FAIL)
        public void atMostOnce(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "twice", delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 2, delay = "100ms"))
        @Transactional
        public void twice(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "lenient", delivery = Delivery.DURABLE)
        @Transactional(noRollbackFor = IOException.class, rollbackFor = EOFException.class)
        public void lenient(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "jakarta", delivery = Delivery.DURABLE)
        @jakarta.transaction.Transactional(dontRollbackOn = EOFException.class)
        public void jakarta(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "advised", delivery = Delivery.DURABLE)
        @Transactional
        public void advised(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "timed", delivery = Delivery.DURABLE, timeout = "1s")
        @Transactional
        public void timed(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "timedAndLenient", delivery = Delivery.DURABLE, timeout = "1s")
        @Transactional(noRollbackFor = Exception.class)
        public void timedAndLenient(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "timedWithoutTransaction", delivery = Delivery.DURABLE, timeout = "1s")
        public void timedWithoutTransaction(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "outer", delivery = Delivery.DURABLE, then = "then")
        public void outer(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "ordered", delivery = Delivery.DURABLE, limit = @Limit(ordered = true))
        @Transactional
        public void ordered(@TaskKey String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "handled", delivery = Delivery.DURABLE, onFailure = "handler")
        public void handled(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "jpa", delivery = Delivery.DURABLE)
        @Transactional("jpa")
        public void jpa(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "other", delivery = Delivery.DURABLE)
        @Transactional("other")
        public void other(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "readOnly", delivery = Delivery.DURABLE)
        @Transactional(readOnly = true)
        public void readOnly(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "supports", delivery = Delivery.DURABLE)
        @Transactional(propagation = Propagation.SUPPORTS)
        public void supports(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "readUncommitted", delivery = Delivery.DURABLE)
        @Transactional(isolation = Isolation.READ_UNCOMMITTED)
        public void readUncommitted(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "readCommitted", delivery = Delivery.DURABLE)
        @Transactional(isolation = Isolation.READ_COMMITTED)
        public void readCommitted(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "repeatableRead", delivery = Delivery.DURABLE)
        @Transactional(isolation = Isolation.REPEATABLE_READ)
        public void repeatableRead(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "serializable", delivery = Delivery.DURABLE)
        @Transactional(isolation = Isolation.SERIALIZABLE)
        public void serializable(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "future", delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 2, delay = "100ms"))
        @Transactional
        public CompletableFuture<String> future(String id) throws Exception {
            return BODIES.get(id).call();
        }

        @HaTask(name = "jpaFuture", delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 2, delay = "100ms"))
        @Transactional("jpa")
        public CompletableFuture<String> jpaFuture(String id) throws Exception {
            return BODIES.get(id).call();
        }

        @HaTask(name = "otherFuture", delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 2, delay = "100ms"))
        @Transactional("other")
        public CompletableFuture<String> otherFuture(String id) throws Exception {
            return BODIES.get(id).call();
        }

        @HaTask(name = "readingFuture", delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 2, delay = "100ms"))
        @Transactional(readOnly = true)
        public CompletableFuture<String> readingFuture(String id) throws Exception {
            return BODIES.get(id).call();
        }

        @HaTask(name = "listener", delivery = Delivery.DURABLE)
        @TransactionalEventListener
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void listener(Event event) throws Exception {
            BODIES.get(event.id()).call();
        }
    }

    @Transactional
    static class OnClass {

        @HaTask(name = "onClass", delivery = Delivery.DURABLE)
        public void onClass(String id) throws Exception {
            BODIES.get(id).call();
        }

        @HaTask(name = "handler", delivery = Delivery.DURABLE)
        public void handler(FailedTask failed) throws Exception {
            BODIES.get("handler").call();
        }

        @HaTask(name = "then", delivery = Delivery.DURABLE)
        public void then(BatchResult result) throws Exception {
            BODIES.get("then").call();
        }

        @HaTask(name = "scheduled")
        @Scheduled(cron = "0 0 0 29 2 *")
        public void scheduled() throws Exception {
            BODIES.get("scheduled").call();
        }
    }

    @HaTask
    @Transactional
    static class Direct {

        public void onClass() {}

        public CompletableFuture<Void> future() {
            return CompletableFuture.completedFuture(null);
        }

        @jakarta.transaction.Transactional
        public void jakarta() {}

        @Transactional(propagation = Propagation.NESTED)
        public void nested() {}

        @Transactional(propagation = Propagation.SUPPORTS)
        public void supports() {}

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void separate() {}

        @Transactional(propagation = Propagation.NOT_SUPPORTED)
        public void pure() {}

        @Transactional(readOnly = true)
        public void reading() {}

        @Transactional("other")
        public void other() {}

        @Transactional("jpa")
        public void jpa() {}
    }

    @Bean
    @org.springframework.context.annotation.Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static Advisor retryAroundTheTransaction() {
        NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor((MethodInterceptor) call -> {
            try {
                return ((ProxyMethodInvocation) call).invocableClone().proceed();
            } catch (RuntimeException e) {
                return call.proceed();
            }
        });
        advisor.setMappedName("advised");
        advisor.setOrder(0);
        return advisor;
    }

    @Bean
    LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource dataSource) {
        LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
        factory.setDataSource(dataSource);
        factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        factory.setManagedTypes(PersistenceManagedTypes.of(Effect.class.getName()));
        return factory;
    }

    @Bean
    JpaTransactionManager jpa(EntityManagerFactory factory) {
        return new JpaTransactionManager(factory);
    }

    @Bean
    @Primary
    @SuppressWarnings("serial")
    JdbcTransactionManager jdbc(DataSource dataSource) {
        return new JdbcTransactionManager(dataSource) {
            @Override
            protected void doCommit(DefaultTransactionStatus status) {
                Consumer<Runnable> commit = Objects.requireNonNullElse(NEXT_COMMIT.get(), Runnable::run);
                NEXT_COMMIT.remove();
                commit.accept(() -> super.doCommit(status));
            }
        };
    }

    @Bean
    JdbcTransactionManager other() {
        return new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:other-database"));
    }
}
