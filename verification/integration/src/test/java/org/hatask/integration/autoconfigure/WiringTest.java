package org.hatask.integration.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.support.Extended;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Checks what the starter costs an application that uses few of its features. */
@Timeout(240)
@Extended
class WiringTest {

    static class Desk {
        @HaTask
        public int answer() {
            return 42;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Application {
        @Bean
        Desk desk() {
            return new Desk();
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class OwnBreakers {
        @Bean
        CircuitBreakerRegistry breakers(HaCluster cluster) {
            return CircuitBreakerRegistry.ofDefaults();
        }
    }

    private static ConfigurableApplicationContext start(Class<?>... sources) {
        return new SpringApplicationBuilder(sources)
                .web(WebApplicationType.NONE)
                .run("--ha.standalone=true", "--ha.task-store.type=jdbc");
    }

    @Test
    void aBeanThatTheEngineUsesCanInjectTheCluster() {
        try (var context = start(Application.class, OwnBreakers.class)) {
            assertThat(context.getBean(Desk.class).answer()).isEqualTo(42);
        }
    }

    @Test
    void unusedFeaturesStartNoThread() throws Exception {
        // New threads inherit the group, which tells them from the threads of other tests.
        ThreadGroup group = new ThreadGroup("application");
        FutureTask<List<String>> names = new FutureTask<>(() -> {
            try (var context = start(Application.class)) {
                context.getBean(Desk.class).answer();
                Thread[] threads = new Thread[1000];
                return Arrays.stream(threads, 0, group.enumerate(threads))
                        .map(Thread::getName)
                        .toList();
            }
        });
        new Thread(group, names).start();

        assertThat(names.get())
                .contains("ha-supervisor")
                .noneMatch(name -> name.matches("ha-(durable|schedules|component|standby|fence).*"));
    }
}
