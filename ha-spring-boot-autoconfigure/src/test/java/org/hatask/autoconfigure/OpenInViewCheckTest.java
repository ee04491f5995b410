package org.hatask.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;

/** Checks which beans count as writers of the database. {@code OpenInViewTest} uses Spring Boot's real interceptor. */
class OpenInViewCheckTest {

    private final ApplicationContextRunner withoutInterceptor = new ApplicationContextRunner()
            .withConfiguration(Contexts.DATABASE)
            .withConfiguration(AutoConfigurations.of(
                    HaAutoConfiguration.class,
                    HaCoordinationAutoConfiguration.class,
                    HaTaskStoreAutoConfiguration.class))
            .withPropertyValues("ha.standalone=true", "ha.task-store.type=jdbc");

    private final ApplicationContextRunner runner =
            withoutInterceptor.withBean("openEntityManagerInViewInterceptorConfigurer", Object.class);

    interface Shipper {}

    record Parcels(DataSource database) implements Shipper {}

    static class Shipping {
        ObjectProvider<Shipper> shippers;

        @HaTask
        public void ship() {}
    }

    static class Stamping {
        @HaTask
        @Transactional
        public void stamp() {}
    }

    static class Counting {
        Supplier<JdbcTemplate> jdbc;

        @HaTask
        public void count() {}
    }

    static class Pricing<T extends Comparable<T>> {
        HaTasks tasks;
        HaCluster cluster;
        ApplicationContext context;
        Pricing<T> self;
        Object lock;
        List<T> prices;

        @HaTask
        public void price() {}
    }

    @Transactional
    static class Jobs {
        @HaTask(delivery = Delivery.DURABLE)
        public void remind() {}

        @HaTask
        @Scheduled(cron = "-")
        public void close() {}
    }

    @Test
    void aDirectTaskThatReachesTheDatabaseFailsTheStart() {
        assertRefused(runner.withBean("stamping", Stamping.class), "its bean 'stamping' is transactional");
        assertRefused(runner.withBean("counting", Counting.class), "uses " + JdbcTemplate.class.getName());
        assertRefused(
                runner.withBean("shipping", Shipping.class).withBean("parcels", Parcels.class),
                "task shipping.ship can change the database: its bean 'shipping' uses bean 'parcels', which uses javax.sql.DataSource");
    }

    private static void assertRefused(ApplicationContextRunner application, String place) {
        application.run(context -> assertThat(context)
                .getFailure()
                .hasMessageContainingAll(place, "spring.jpa.open-in-view=false", "lazy loading"));
    }

    @Test
    void anApplicationStartsWithThePropertyOrWithoutTheInterceptorOrWithoutSuchATask() {
        List.of(
                        runner.withBean(Stamping.class).withPropertyValues("spring.jpa.open-in-view=true"),
                        withoutInterceptor.withBean(Stamping.class),
                        runner.withBean(Pricing.class).withBean(Jobs.class).withBean(Parcels.class))
                .forEach(application ->
                        application.run(context -> assertThat(context).hasNotFailed()));
    }
}
