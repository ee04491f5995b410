package com.example.accounts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.aopalliance.intercept.MethodInterceptor;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.support.Extended;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.access.prepost.PreFilter;
import org.springframework.security.authentication.AuthenticationCredentialsNotFoundException;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.core.context.SecurityContextHolderStrategy;
import org.springframework.security.core.context.SecurityContextImpl;

/** Tests the settings that decide whether a task has a user, and the rules that are refused if it has none. */
@Extended
class UserSettingsTest {

    private static final String OFF = "ha.security.propagate-user=false";

    @Configuration(proxyBeanMethods = false)
    @EnableMethodSecurity
    static class Secured {}

    static class Guarded {
        @HaTask
        @PreAuthorize("hasRole('ADMIN')")
        public String run() {
            return "done";
        }
    }

    static class Open {
        @HaTask
        public boolean hasUser() {
            return SecurityContextHolder.getContext().getAuthentication() != null;
        }
    }

    @PreAuthorize("hasRole('ADMIN')")
    static class Nightly {
        @HaTask
        @Scheduled(cron = "0 0 3 * * *")
        public void run() {}
    }

    static class PermittedNightly extends Nightly {
        @Override
        @PreAuthorize("permitAll()")
        public void run() {}
    }

    @EnableScheduling
    static class Job {

        private final Guarded guarded;
        private final CompletableFuture<String> result = new CompletableFuture<>();

        Job(Guarded guarded) {
            this.guarded = guarded;
        }

        @HaTask
        @Scheduled(fixedDelay = 3_600_000)
        public void runJob() {
            result.complete(guarded.run());
        }

        public CompletableFuture<String> result() {
            return result;
        }
    }

    /** An aspect in the form that needs no AspectJ. */
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    @SuppressWarnings("serial")
    static class SystemUser extends DefaultPointcutAdvisor {
        SystemUser() {
            super(AnnotationMatchingPointcut.forMethodAnnotation(Scheduled.class), (MethodInterceptor) run -> {
                SecurityContextHolder.setContext(
                        new SecurityContextImpl(new TestingAuthenticationToken("system", "", "ROLE_ADMIN")));
                try {
                    return run.proceed();
                } finally {
                    SecurityContextHolder.clearContext();
                }
            });
        }
    }

    static class OpenToSomeArguments {
        @HaTask
        @PreAuthorize("#title == 'school principal' or hasRole('ADMIN')")
        public String run(String title) {
            return "done";
        }
    }

    @PreAuthorize("hasRole('ADMIN')")
    static class GuardedBulk {
        @HaTask(delivery = Delivery.DURABLE, bulk = 10, retry = @Retry)
        public void index(List<Long> ids) {}
    }

    static class FilteredBulk {
        @HaTask(delivery = Delivery.DURABLE, bulk = 10, retry = @Retry)
        @PreFilter("@acl.allows(filterObject)")
        public void index(List<Long> ids) {}
    }

    @PreAuthorize("hasRole('ADMIN')")
    static class PermittedBulk {

        static final ScopedValue<String> TENANT = ScopedValue.newInstance();
        static final CompletableFuture<String> SEEN = new CompletableFuture<>();

        @HaTask(delivery = Delivery.DURABLE, bulk = 10, retry = @Retry)
        @PreAuthorize("permitAll()")
        public void index(List<Long> ids) {
            SEEN.complete(SecurityContextHolder.getContext().getAuthentication() + " of " + TENANT.get());
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class Tenants {
        @Bean
        ScopedValue<String> tenant() {
            return PermittedBulk.TENANT;
        }
    }

    static class OwnHolder implements SecurityContextHolderStrategy {

        private final ThreadLocal<SecurityContext> context = ThreadLocal.withInitial(SecurityContextImpl::new);

        @Override
        public void clearContext() {
            context.remove();
        }

        @Override
        public SecurityContext getContext() {
            return context.get();
        }

        @Override
        public void setContext(SecurityContext value) {
            context.set(value);
        }

        @Override
        public SecurityContext createEmptyContext() {
            return new SecurityContextImpl();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    static class Application {}

    private static ConfigurableApplicationContext start(String property, Class<?>... beans) {
        return new SpringApplicationBuilder(Application.class)
                .sources(beans)
                .web(WebApplicationType.NONE)
                .properties("ha.standalone=true", "spring.main.banner-mode=off", property)
                .run();
    }

    @AfterEach
    void logOut() {
        SecurityContextHolder.clearContext();
    }

    @Test
    void anAspectGivesAScheduledRunASystemUser() {
        try (ConfigurableApplicationContext node =
                start("ha.task-store.type=jdbc", Secured.class, Guarded.class, Job.class, SystemUser.class)) {
            assertThat(node.getBean(Job.class).result())
                    .succeedsWithin(TestNodes.TIMEOUT)
                    .isEqualTo("done");
        }
    }

    @Test
    void theUserIsPropagatedThroughTheApplicationsSecurityContextHolderBean() {
        try (var context = start("ha.executor.threads=1", Secured.class, Guarded.class, OwnHolder.class)) {
            OwnHolder holder = context.getBean(OwnHolder.class);
            holder.getContext().setAuthentication(new TestingAuthenticationToken("ann", "", "ROLE_ADMIN"));
            assertThat(context.getBean(Guarded.class).run()).isEqualTo("done");

            holder.clearContext();
            assertThatThrownBy(context.getBean(Guarded.class)::run)
                    .isInstanceOf(AuthenticationCredentialsNotFoundException.class);
        }
    }

    @Test
    void withUserPropagationOffATaskHasNoUserAndRulesWithoutAUserAreAccepted() {
        try (var context = start(OFF, Secured.class, Open.class, PermittedNightly.class)) {
            SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("ann", ""));

            assertThat(context.getBean(Open.class).hasUser()).isFalse();
        }
    }

    @Test
    void aRuleThatCanNeverPassIsRefusedAtStartup() {
        assertThatThrownBy(() -> start(OFF, Secured.class, Guarded.class))
                .hasMessageContaining("has @PreAuthorize, but ha.security.propagate-user is false");
        assertThatThrownBy(() -> start("ha.security.propagate-user=true", Secured.class, Nightly.class))
                .hasMessageContaining("has @Scheduled and @PreAuthorize");
    }

    @Test
    void aTaskWithBulkMayHaveNoRuleThatNeedsAUserAndNoFilter() {
        assertThatThrownBy(() -> start("ha.security.propagate-user=true", Secured.class, GuardedBulk.class))
                .hasMessageContainingAll("has bulk and @PreAuthorize", "Move the rule");
        assertThatThrownBy(() -> start("ha.security.propagate-user=true", Secured.class, FilteredBulk.class))
                .hasMessageContaining("has bulk and @PreFilter");
    }

    @Test
    void aTaskWithBulkRunsWithTheTenantButNotAsTheUserOfItsCaller() {
        try (var context = start("ha.task-store.type=jdbc", Secured.class, PermittedBulk.class, Tenants.class)) {
            SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("ann", ""));

            ScopedValue.where(PermittedBulk.TENANT, "ash")
                    .run(() -> context.getBean(PermittedBulk.class).index(List.of(1L)));

            assertThat(PermittedBulk.SEEN).succeedsWithin(TestNodes.TIMEOUT).isEqualTo("null of ash");
        }
    }

    @Test
    void aRuleThatReadsTheUserOnlyForSomeCallsIsAccepted() {
        try (var context = start(OFF, Secured.class, OpenToSomeArguments.class)) {
            assertThat(context.getBean(OpenToSomeArguments.class).run("school principal"))
                    .isEqualTo("done");
        }
    }

    @Test
    void aRuleWithoutMethodSecurityIsIgnored() {
        try (var context = start(OFF, Guarded.class, Nightly.class)) {
            assertThat(context.getBean(Guarded.class).run()).isEqualTo("done");
        }
    }
}
