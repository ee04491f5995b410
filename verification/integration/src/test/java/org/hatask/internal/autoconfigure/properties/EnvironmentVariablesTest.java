package org.hatask.internal.autoconfigure.properties;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.HaTask;
import org.hatask.autoconfigure.HaAutoConfiguration;
import org.hatask.autoconfigure.HaCoordinationAutoConfiguration;
import org.hatask.internal.definition.LimitSettings;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.node.Engine;
import org.hatask.support.EachGeneration;
import org.hatask.support.Extended;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.commons.util.UtilAutoConfiguration;
import org.springframework.cloud.loadbalancer.config.LoadBalancerAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** Tests environment variables whose names start with {@code HA_}. */
@EachGeneration
@Extended
@ExtendWith(OutputCaptureExtension.class)
class EnvironmentVariablesTest {

    static class Orders {
        @HaTask
        public void fulfil() {}

        @HaTask(name = "close-books")
        public void closeBooks() {}

        @HaTask(name = "step.2")
        public void second() {}

        @HaTask(name = "send.mail")
        public void mail() {}

        @HaTask(name = "sendMail")
        public void otherMail() {}
    }

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration({
        HaAutoConfiguration.class,
        HaCoordinationAutoConfiguration.class,
        ApplicationAvailabilityAutoConfiguration.class,
        LoadBalancerAutoConfiguration.class,
        UtilAutoConfiguration.class
    })
    static class Application {
        @Bean
        Orders orders() {
            return new Orders();
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class NoBeans {}

    /** @param variables names and values with an equals sign, separated by blanks */
    private static SpringApplicationBuilder with(Class<?> application, String variables) {
        Map<String, Object> values = Stream.of(variables.split(" "))
                .map(variable -> variable.split("="))
                .collect(Collectors.toMap(parts -> parts[0], parts -> parts[1]));
        String source = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
        StandardEnvironment environment = new StandardEnvironment();
        environment.getPropertySources().replace(source, new SystemEnvironmentPropertySource(source, values));
        return new SpringApplicationBuilder(application)
                .environment(environment)
                .web(WebApplicationType.NONE)
                .bannerMode(Banner.Mode.OFF)
                .properties(application == NoBeans.class ? Map.of() : Map.of("ha.standalone", true));
    }

    @ParameterizedTest
    @CsvSource({"HA_ENABLED=false, --other", "HA_STANDALONE=true, --ha.enabled=false", "OTHER=1, --ha.enabled=true"})
    void aSwitchNamedEnabledStopsTheStartAndExplainsStandalone(String variable, String argument) {
        assertThatThrownBy(() -> with(NoBeans.class, variable).run(argument))
                .hasMessageContainingAll(
                        "ha.standalone=true: each instance is then a master",
                        "ha.node.accepts-tasks=false",
                        "test kit");
    }

    @ParameterizedTest
    @CsvSource({"HA_ENABLED=true", "HA_ENABLED=yes", "HA_ENABLED=false HA_STANDALONE=false"})
    void aVariableNamedEnabledMayBelongToAnotherProgram(String variables, CapturedOutput output) {
        with(NoBeans.class, variables).run().close();

        assertThat(output).doesNotContain("HA_ENABLED");
    }

    @ParameterizedTest
    @CsvSource({
        "HA_TASKSTORE_ENCRYPTED, ha.task-store.encrypt",
        "HA_TASK_STORE_ENCRYPTION, ha.task-store.encrypt",
        "HA_TASK_STORE_MAXPAYLOAD, ha.task-store.max-payload",
        "HA_SECURITY_ACCEPTEDKEY_0, ha.security.accepted-keys",
        "HA_TASKS_ORDERS_FULFIL_TIMOUT, ha.tasks.orders.fulfil.timeout",
        "HA_LIMITS_ERP_CONCURENCY, ha.limits.erp.concurrency",
        "HA_GROUPS_MY_GROUP_PARTITIONS, ha.groups.my.group.partitions"
    })
    void aMisspeltNameCausesAWarningWithoutTheValue(String variable, String property, CapturedOutput output) {
        with(NoBeans.class, variable + "=s3cret").run().close();

        assertThat(output)
                .contains("variable " + variable + " has no effect", "property " + property + ".")
                .doesNotContain("s3cret");
    }

    @Test
    void anUnknownPropertyOfARealTaskOrLimitCausesOneWarningWithoutTheValue(CapturedOutput output) {
        String variables = "HA_TASKS_CLOSEBOOKS_MAXATTEMPTS=s3cret HA_TASKS_ORDERS_FULFIL_RETRIES=s3cret"
                + " HA_TASKS_CLOSEBOOKS_TIMOUT=s3cret HA_LIMITS_ERP_API_THREADS=s3cret";
        try (ConfigurableApplicationContext context =
                with(Application.class, variables).run()) {
            new NamedProperties(context.getBean(HaProperties.class), context.getEnvironment())
                    .limits(List.of("erp-api"));
        }

        for (String variable : variables.split(" ")) {
            assertThat(output).containsOnlyOnce(variable.replace("=s3cret", " has no effect"));
        }
        assertThat(output).contains("retry.max-attempts").doesNotContain("s3cret");
    }

    @Test
    void variablesOfOtherProgramsAndCorrectNamesCauseNoWarning(CapturedOutput output) {
        String foreign = "HA_KEY=x HA_CONSOLE=x HA_TASKS_PORT=tcp://10.0.0.1:80 HA_TASKS_PORT_80_TCP_PORT=80"
                + " HA_TASKS_SERVICE_HOST=10.0.0.1 HA_LIMITS_PORT=x HA_GROUPS=x HA_CLUSTER_SERVICE_PORT=80";
        String correct = "HA_TASKSTORE_MAXPAYLOAD=2MB HA_TASK_STORE_STATEMENT_TIMEOUT=5s HA_GROUPS_A_PARTITIONS=2";

        with(Application.class, foreign + " " + correct).run().close();

        assertThat(output).doesNotContain("no effect");
    }

    @Test
    void aVariableAppliesToTheTaskWithTheSameLettersAndKeepsItsPrecedence(CapturedOutput output) {
        String variables = "HA_TASKS_ORDERS_FULFIL_RETRY_MAXATTEMPTS=9 HA_TASKS_ORDERS_FULFIL_SLOW_AFTER=1s"
                + " HA_TASKS_CLOSEBOOKS_REQUIRES_0=books HA_TASKS_STEP_2_TIMEOUT=7s";
        try (ConfigurableApplicationContext context = with(Application.class, variables)
                .properties(
                        "ha.tasks[orders.fulfil].retry.max-attempts=2",
                        "ha.tasks[orders.fulfil].timeout=5s",
                        "ha.tasks.close-books.timeout=6s")
                .run("--ha.tasks[orders.fulfil].slow-after=2s")) {
            TaskRegistry tasks = context.getBean(Engine.class).tasks();

            TaskDefinition fulfil = tasks.find("orders.fulfil").orElseThrow();
            assertThat(fulfil.retry().maxAttempts()).isEqualTo(9);
            assertThat(fulfil.direct().timeout()).isEqualTo(Duration.ofSeconds(5));
            assertThat(fulfil.direct().slowAfter()).isEqualTo(Duration.ofSeconds(2));
            TaskDefinition closeBooks = tasks.find("close-books").orElseThrow();
            assertThat(closeBooks.placement().requires()).containsExactly("books");
            assertThat(closeBooks.direct().timeout()).isEqualTo(Duration.ofSeconds(6));
            assertThat(tasks.find("step.2").orElseThrow().direct().timeout()).isEqualTo(Duration.ofSeconds(7));
            assertThat(output).doesNotContain("no effect");
        }
    }

    @Test
    void aVariableAppliesToALimitAndAnUnknownNameOnlyCausesAWarning(CapturedOutput output) {
        String variables = "HA_LIMITS_ERP_API_CONCURRENCY=3 HA_TASKS_ORDERS_CANCEL_TIMEOUT=1s";
        try (ConfigurableApplicationContext context =
                with(Application.class, variables).run()) {
            NamedProperties properties =
                    new NamedProperties(context.getBean(HaProperties.class), context.getEnvironment());

            assertThat(properties.limits(List.of("erp-api")))
                    .isEqualTo(Map.of("erp-api", new LimitSettings(3, null, null, null)));
            assertThat(output).contains("HA_TASKS_ORDERS_CANCEL_TIMEOUT has no effect");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "HA_TASKS_SEND_MAIL_TIMEOUT=1s, HA_TASKS_SEND_MAIL_TIMEOUT can mean each of",
        "HA_TASKS_ORDERS_FULFIL_SLOW_AFTER=30, must be a number with a unit",
        "HA_TASKS_ORDERS_FULFIL_RETRY_MAX_DELAY=30, must be a number with a unit",
        "HA_TASKS_ORDERS_FULFIL_TIMEOUT=soon, ha.tasks[orders.fulfil].timeout",
        "HA_NODE_WEIGHT=heavy, ha.node.weight"
    })
    void anAmbiguousNameOrAnInvalidValueStopsTheStartup(String variable, String message, CapturedOutput output) {
        assertThatThrownBy(() -> with(Application.class, variable).run().close())
                .hasStackTraceContaining(message);

        assertThat(output).contains("APPLICATION FAILED TO START", message);
    }
}
