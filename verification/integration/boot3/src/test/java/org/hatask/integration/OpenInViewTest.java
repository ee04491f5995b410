package org.hatask.integration;

import static org.assertj.core.api.Assertions.assertThat;

import jakarta.persistence.EntityManager;
import jakarta.persistence.PersistenceContext;
import org.hatask.HaTask;
import org.hatask.support.EachGeneration;
import org.hatask.support.Extended;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration;
import org.springframework.boot.autoconfigure.orm.jpa.HibernateJpaAutoConfiguration;
import org.springframework.boot.test.context.runner.AbstractApplicationContextRunner;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;

/** Checks the refusal of the default {@code open-in-view} against Spring Boot's own configuration of JPA. */
@EachGeneration
@Extended
class OpenInViewTest {

    static class Shipping {

        @PersistenceContext
        EntityManager entities;

        @HaTask
        public void ship() {}
    }

    @Test
    void onlyAServletApplicationWithoutThePropertyIsRefused() {
        withJpa(new WebApplicationContextRunner())
                .run(context -> assertThat(context).getFailure().hasMessageContaining("spring.jpa.open-in-view=false"));

        withJpa(new WebApplicationContextRunner())
                .withPropertyValues("spring.jpa.open-in-view=false")
                .run(context -> assertThat(context).hasNotFailed());
        withJpa(new ApplicationContextRunner())
                .run(context -> assertThat(context).hasNotFailed());
        withJpa(new ReactiveWebApplicationContextRunner())
                .run(context -> assertThat(context).hasNotFailed());
    }

    private static <R extends AbstractApplicationContextRunner<R, ?, ?>> R withJpa(R runner) {
        return runner.withConfiguration(
                        AutoConfigurations.of(DataSourceAutoConfiguration.class, HibernateJpaAutoConfiguration.class))
                .withUserConfiguration(EngineAlone.Application.class)
                .withPropertyValues("ha.standalone=true")
                .withBean(Shipping.class);
    }
}
