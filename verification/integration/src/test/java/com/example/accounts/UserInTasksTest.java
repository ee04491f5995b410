package com.example.accounts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.context.ContextRegistry;
import jakarta.annotation.security.RolesAllowed;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.validation.ConstraintViolationException;
import jakarta.validation.constraints.NotNull;
import jakarta.validation.constraints.Positive;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.hatask.Delivery;
import org.hatask.FailedTask;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTaskRejectedException;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TaskOperator;
import org.hatask.integration.TasksInH2;
import org.hatask.spi.TaskUserResolver;
import org.hatask.support.EachGeneration;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.hibernate.Hibernate;
import org.hibernate.collection.spi.PersistentBag;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.access.annotation.Secured;
import org.springframework.security.access.prepost.PostAuthorize;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.access.prepost.PreFilter;
import org.springframework.security.authentication.AuthenticationCredentialsNotFoundException;
import org.springframework.security.authentication.AuthenticationServiceException;
import org.springframework.security.authentication.LockedException;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.authorization.AuthorizationDeniedException;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.core.AuthenticatedPrincipal;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.userdetails.UsernameNotFoundException;
import org.springframework.util.StopWatch;
import org.springframework.validation.annotation.Validated;
import org.springframework.validation.beanvalidation.MethodValidationPostProcessor;
import reactor.core.publisher.Mono;

/** Tests that tasks run as their caller, and that durable tasks are checked at submission. Node n2 is the master. */
@EachGeneration
@HaClusterTest(nodes = 2, classes = UserInTasksTest.Application.class)
@Timeout(120)
@TasksInH2
class UserInTasksTest {

    record Member(String login) implements AuthenticatedPrincipal {

        @Override
        public String getName() {
            return login;
        }
    }

    /** Stands for a class that a release has changed: the id "old" can be written, but not read. */
    record Tenant(String id) {

        Tenant {
            if (id.equals("old") && TENANT.get() == null) {
                throw new IllegalArgumentException("not an id of this release");
            }
        }
    }

    @Entity
    static class Account {
        @Id
        long id = 7;

        @ElementCollection
        List<String> orders;
    }

    @Retention(RetentionPolicy.RUNTIME)
    @PreAuthorize("hasRole('ADMIN')")
    @interface AdminOnly {}

    private static final Queue<String> SEEN = new ConcurrentLinkedQueue<>();
    private static final BlockingQueue<String> HANDLED = new LinkedBlockingQueue<>();
    private static final ThreadLocal<Object> TENANT = new ThreadLocal<>();
    private static HaTestCluster cluster;

    static String user() {
        Authentication user = SecurityContextHolder.getContext().getAuthentication();
        return user == null ? "nobody" : ((Member) user.getPrincipal()).login();
    }

    static class Inner {

        @HaTask(role = Role.WORKER)
        public String who() {
            return user();
        }
    }

    @Validated
    static class Office {

        private final Inner inner;

        Office(Inner inner) {
            this.inner = inner;
        }

        @HaTask(name = "office.guarded", role = Role.MASTER, retry = @Retry(maxAttempts = 3))
        @PreAuthorize("hasRole('ADMIN') and principal.login == 'ann'")
        public String guarded() {
            return user();
        }

        @HaTask(role = Role.MASTER)
        public String nested() {
            return user() + " " + inner.who();
        }

        @HaTask(role = Role.MASTER, retry = @Retry(maxAttempts = 2))
        public String secondAttempt() {
            if (TaskContext.current().attempt() == 1) {
                SecurityContextHolder.clearContext();
                throw new IllegalStateException("first attempt");
            }
            return user();
        }

        @HaTask(role = Role.MASTER)
        public CompletableFuture<String> future() {
            return CompletableFuture.completedFuture(user());
        }

        @HaTask(role = Role.MASTER)
        public String entity() {
            Account account = (Account)
                    SecurityContextHolder.getContext().getAuthentication().getPrincipal();
            return account.id + " " + Hibernate.isInitialized(account.orders);
        }

        @HaTask(role = Role.MASTER)
        public Mono<String> mono() {
            return Mono.just(user());
        }

        @HaTask(name = "stored", delivery = Delivery.DURABLE)
        @PreAuthorize("hasRole('ADMIN')")
        public @NotNull CompletableFuture<String> stored(@Positive int amount) {
            return CompletableFuture.completedFuture(user());
        }

        @HaTask(name = "secured", delivery = Delivery.DURABLE)
        @Secured("ROLE_ADMIN")
        public void secured() {}

        @HaTask(name = "jsr250", delivery = Delivery.DURABLE)
        @RolesAllowed("ADMIN")
        public void jsr250() {}

        @HaTask(name = "meta", delivery = Delivery.DURABLE)
        @AdminOnly
        public void meta() {}

        @HaTask(delivery = Delivery.DURABLE)
        @PreFilter("filterObject == principal.login")
        public CompletableFuture<String> filtered(List<String> names) {
            return CompletableFuture.completedFuture(names.toString());
        }

        @HaTask(name = "afterwards", delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 3, delay = "100ms"))
        @PostAuthorize("hasRole('ADMIN')")
        public CompletableFuture<String> afterwards() {
            return CompletableFuture.completedFuture("done");
        }

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 3, delay = "100ms"), onFailure = "giveUp")
        public CompletableFuture<String> retried() {
            return CompletableFuture.completedFuture(
                    user() + " " + TaskContext.current().attempt());
        }

        @HaTask(name = "giveUp", delivery = Delivery.DURABLE)
        public void giveUp(FailedTask failed) {
            HANDLED.add(user() + " " + failed.attempts());
        }

        @HaTask(name = "periodic", delivery = Delivery.DURABLE)
        public void periodic() {
            SEEN.add(user());
        }
    }

    @AdminOnly
    static class Vault {

        @HaTask(name = "onClass", delivery = Delivery.DURABLE)
        public void open() {}
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @AutoConfigurationPackage
    @EnableMethodSecurity(securedEnabled = true, jsr250Enabled = true)
    @Import({Inner.class, Office.class, Vault.class})
    static class Application {

        @Bean
        TaskUserResolver taskUsers() {
            return (name, authorities) -> {
                if (name.equals("unlucky") && TaskContext.current().attempt() == 1) {
                    throw new AuthenticationServiceException("The directory does not respond");
                }
                return switch (name) {
                    case "revoked" -> null;
                    case "deleted" -> throw new UsernameNotFoundException(name);
                    case "locked" -> throw new LockedException(name);
                    default -> UsernamePasswordAuthenticationToken.authenticated(new Member(name), null, authorities);
                };
            };
        }

        @Bean
        static MethodValidationPostProcessor validation() {
            return new MethodValidationPostProcessor();
        }
    }

    @BeforeAll
    static void start(HaTestCluster started) {
        cluster = started;
        ContextRegistry.getInstance()
                .registerThreadLocalAccessor(
                        "tenant",
                        TENANT::get,
                        tenant -> {
                            if (tenant.equals("deleted")) {
                                throw new IllegalStateException("unknown tenant");
                            }
                            TENANT.set(tenant);
                        },
                        TENANT::remove);
    }

    @AfterAll
    static void removeAccessor() {
        ContextRegistry.getInstance().removeThreadLocalAccessor("tenant");
    }

    @AfterEach
    void logOut() {
        TENANT.remove();
        SecurityContextHolder.clearContext();
    }

    private static void logIn(String login, String... authorities) {
        SecurityContextHolder.getContext()
                .setAuthentication(UsernamePasswordAuthenticationToken.authenticated(
                        new Member(login), "hush", AuthorityUtils.createAuthorityList(authorities)));
    }

    private static Office office(String node) {
        return cluster.node(node).bean(Office.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2"})
    void everyKindOfCallRunsAsItsCaller(String node) {
        Office office = office(node);
        logIn("ann", "ROLE_ADMIN");

        assertThat(office.guarded()).isEqualTo("ann");
        assertThat(office.nested()).isEqualTo("ann ann");
        assertThat(office.secondAttempt()).isEqualTo("ann");
        assertThat(office.stored(1).join()).isEqualTo("ann");
        Mono<String> mono = office.mono();
        CompletableFuture<String> chain = office.future().thenCompose(first -> office.future());
        assertThat(chain.join()).isEqualTo("ann");

        logOut();
        assertThat(mono.block()).isEqualTo("ann");
        assertThat(office.nested()).isEqualTo("nobody nobody");
    }

    @Test
    void aTenantThatCannotBeCopiedRefusesTheCall() {
        TENANT.set(new StopWatch());

        for (Runnable call : List.<Runnable>of(office("n1")::nested, office("n1")::periodic)) {
            assertThatThrownBy(call::run)
                    .isInstanceOf(HaTaskRejectedException.class)
                    .hasMessageContainingAll("'tenant'", "@AutoConfigurationPackage");
        }
    }

    @Test
    void aTenantThatCannotBeSetFailsTheAttemptsButNotTheFailureHandler() throws InterruptedException {
        logIn("ann");
        TENANT.set("deleted");

        assertThatThrownBy(office("n1")::nested).hasMessageContaining("'tenant' cannot be set");
        assertThatThrownBy(office("n1").retried()::join).hasMessageContaining("'tenant' cannot be set");
        assertThat(HANDLED.take()).isEqualTo("ann 3");
    }

    @Test
    void aTenantThatCannotBeReadRefusesADirectCallAndKeepsAStoredTaskWaiting() {
        TENANT.set("writable");
        TENANT.set(new Tenant("old"));
        HaTasks tasks = cluster.node("n1").bean(HaTasks.class);

        assertThatThrownBy(office("n1")::nested)
                .isInstanceOf(HaTaskRejectedException.class)
                .hasMessageContaining("'tenant' cannot be read");
        String id = tasks.prepare("periodic").submit().id();

        TaskOperator operator = TaskOperator.at(cluster.node("n1"));
        await().untilAsserted(() -> assertThat(operator.detail("durable", id).toString())
                .contains("\"unreadable\":true", "'tenant' cannot be read"));
        assertThat(tasks.find(id).orElseThrow().state()).isEqualTo(TaskState.PENDING);
        tasks.cancel(id);
    }

    @Test
    void anEntityAsPrincipalReachesTheTaskWithUnloadedRelations() {
        PersistentBag<String> unloaded = new PersistentBag<>();
        unloaded.setSnapshot(7L, "Account.orders", null);
        Account account = new Account();
        account.orders = unloaded;
        SecurityContextHolder.getContext()
                .setAuthentication(UsernamePasswordAuthenticationToken.authenticated(account, null, List.of()));

        assertThat(office("n1").entity()).isEqualTo("7 false");
    }

    @Test
    void aUserWithManyAuthoritiesReachesAnotherNode() {
        logIn("ann", IntStream.range(0, 1000).mapToObj(i -> "PERMISSION_" + i).toArray(String[]::new));

        assertThat(office("n1").nested()).isEqualTo("ann ann");
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2"})
    void aDenialKeepsItsTypeAndIsNotRetried(String node) {
        int runsBefore = cluster.runsOf("office.guarded").size();

        assertThatThrownBy(office(node)::guarded).isInstanceOf(AuthenticationCredentialsNotFoundException.class);
        logIn("bob", "ROLE_USER");
        assertThatThrownBy(office(node)::guarded).isInstanceOf(AuthorizationDeniedException.class);

        assertThat(cluster.runsOf("office.guarded")).hasSize(runsBefore + 2);
    }

    @Test
    void aDurableTaskIsAuthorizedAtSubmission() {
        HaTestNode node = cluster.node("n1");
        HaTasks tasks = node.bean(HaTasks.class);
        Office office = office("n1");
        List<Runnable> calls = List.of(office::secured, office::jsr250, office::meta, node.bean(Vault.class)::open);
        List<String> names = List.of("secured", "jsr250", "meta", "onClass");
        Consumer<Class<? extends Throwable>> assertAllFail = error -> {
            calls.forEach(call -> assertThatThrownBy(call::run).isInstanceOf(error));
            names.forEach(name -> assertThatThrownBy(() -> tasks.prepare(name)).isInstanceOf(error));
            assertThatThrownBy(() -> office.stored(1)).isInstanceOf(error);
        };

        assertAllFail.accept(AuthenticationCredentialsNotFoundException.class);
        logIn("bob", "ROLE_USER");
        assertAllFail.accept(AccessDeniedException.class);
        names.forEach(name -> assertThat(tasks.list(name, Set.of(TaskState.values()), null, 10))
                .isEmpty());

        logIn("ann", "ROLE_ADMIN");
        names.forEach(name ->
                tasks.result(tasks.prepare(name).submit().id(), Void.class).join());
        assertThat(tasks.result(tasks.prepare("stored", 1).submit().id(), String.class)
                        .join())
                .isEqualTo("ann");
    }

    @Test
    void theDetailsOfATaskShowItsUser() {
        logIn("ann", "ROLE_ADMIN");
        HaTasks tasks = cluster.node("n1").bean(HaTasks.class);
        String id = tasks.prepare("stored", 1).submit().id();
        tasks.result(id, String.class).join();

        assertThat(TaskOperator.at(cluster.node("n2"))
                        .detail("durable", id)
                        .path("user")
                        .asText())
                .isEqualTo("ann");
    }

    @Test
    void aTaskRunsAgainAsItsOriginalUserAndNotAsTheOperator() {
        logIn("ann", "ROLE_ADMIN");
        HaTasks tasks = cluster.node("n1").bean(HaTasks.class);
        String id = tasks.prepare("stored", 1).submit().id();
        tasks.result(id, String.class).join();
        logIn("olga", "ROLE_OPERATOR");

        String copy = TaskOperator.at(cluster.node("n2"))
                .command("durable", "rerun", "id=" + id)
                .at("/task/id")
                .asText();

        assertThat(copy).isNotEqualTo(id);
        assertThat(tasks.result(copy, String.class).join()).isEqualTo("ann");
    }

    @Test
    void aDurableTaskIsValidatedAtSubmission() {
        logIn("ann", "ROLE_ADMIN");

        assertThatThrownBy(() -> office("n1").stored(-1)).isInstanceOf(ConstraintViolationException.class);
        assertThatThrownBy(() -> cluster.node("n1").bean(HaTasks.class).prepare("stored", -1))
                .isInstanceOf(ConstraintViolationException.class);
    }

    @Test
    void argumentsAreFilteredAndRulesAboutTheResultRunWithTheTask() {
        logIn("bob", "ROLE_USER");

        assertThat(office("n1").filtered(new ArrayList<>(List.of("ann", "bob"))).join())
                .isEqualTo("[bob]");
        CompletableFuture<String> denied = office("n1").afterwards();
        assertThatThrownBy(denied::join).hasCauseInstanceOf(AuthorizationDeniedException.class);
        assertThat(cluster.runsOf("afterwards")).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"revoked", "deleted", "locked"})
    void theTaskOfARejectedUserFailsAtOnceAndItsHandlerRunsWithoutAUser(String login) throws InterruptedException {
        logIn(login);

        assertThatThrownBy(office("n1").retried()::join)
                .hasCauseInstanceOf(AccessDeniedException.class)
                .hasMessageContaining("rejected its user '" + login + "'");
        assertThat(HANDLED.take()).isEqualTo("nobody 1");
    }

    @Test
    void aFailureOfTheResolverIsRetried() {
        logIn("unlucky");

        assertThat(office("n1").retried().join()).isEqualTo("unlucky 2");
    }

    @Test
    void aScheduleHasNoUser() {
        HaSchedules schedules = cluster.node("n1").bean(HaSchedules.class);
        Timing timing = Timing.fixedDelay(Duration.ofSeconds(1));
        logIn("ann", "ROLE_ADMIN");

        assertThatThrownBy(() -> schedules.put("meta", "a", timing))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("@PreAuthorize needs a user");
        schedules.put("periodic", "a", timing);
        await().atMost(Duration.ofMinutes(1)).until(() -> !SEEN.isEmpty());
        schedules.remove("periodic", "a");

        assertThat(SEEN).containsOnly("nobody");
    }
}
