package org.hatask.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.scheduling.annotation.Scheduled;

/** Checks which applications must set the property. {@code OpenInViewTest} uses Spring Boot's real interceptor. */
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

    static class Pricing {
        @HaTask
        public void price() {}
    }

    static class Reminders {
        @HaTask(delivery = Delivery.DURABLE)
        public void remind() {}
    }

    static class Closing {
        @HaTask
        @Scheduled(cron = "-")
        public void close() {}
    }

    @ParameterizedTest
    @ValueSource(classes = {Pricing.class, Reminders.class, Closing.class})
    void anyTaskFailsTheStart(Class<?> bean) {
        runner.withBean(bean)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContainingAll(
                                "spring.jpa.open-in-view=false", "lazy loading", "reload", "@Version"));
    }

    @Test
    void anApplicationStartsWithThePropertyOrWithoutTheInterceptorOrWithoutATask() {
        List.of(
                        runner.withBean(Pricing.class).withPropertyValues("spring.jpa.open-in-view=true"),
                        withoutInterceptor.withBean(Pricing.class),
                        runner)
                .forEach(application ->
                        application.run(context -> assertThat(context).hasNotFailed()));
    }
}
