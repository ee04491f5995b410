package org.hatask.integration.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.context.ContextRegistry;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.test.AutoConfigureTestTasks;
import org.hatask.test.TestTasks;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.transaction.annotation.Transactional;

/** Tests a bean of the type {@link ScopedValue} at the start, and with {@link TestTasks}. */
@SpringBootTest(
        classes = ScopedValueBeansTest.Application.class,
        webEnvironment = SpringBootTest.WebEnvironment.NONE,
        properties = "ha.task-store.type=jdbc")
@AutoConfigureTestTasks
@DirtiesContext
class ScopedValueBeansTest {

    private static final ScopedValue<String> CUSTOMER = ScopedValue.newInstance();

    static class Shop {

        private final List<String> mailed = new CopyOnWriteArrayList<>();

        @HaTask(delivery = Delivery.DURABLE)
        public void mail() {
            mailed.add(CUSTOMER.orElse("default"));
        }

        List<String> takeMailed() {
            List<String> copy = List.copyOf(mailed);
            mailed.clear();
            return copy;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(Shop.class)
    static class Application {

        @Bean
        static ScopedValue<String> customer() {
            return CUSTOMER;
        }
    }

    @Autowired
    private Shop shop;

    @Autowired
    private TestTasks testTasks;

    @Test
    void runDueRunsEachTaskWithTheValueOfItsSubmitter() {
        ScopedValue.where(CUSTOMER, "ash").run(shop::mail);
        shop.mail();

        ScopedValue.where(CUSTOMER, "birch").run(testTasks::runDue);

        assertThat(shop.takeMailed()).containsExactlyInAnyOrder("ash", "default");
    }

    @Test
    @Transactional
    void aTaskOnTheThreadOfATransactionalTestHasTheValueOfItsSubmitter() {
        ScopedValue.where(CUSTOMER, "ash").run(shop::mail);

        testTasks.runDue();

        assertThat(shop.takeMailed()).containsExactly("ash");
    }

    @Test
    void anAccessorWithTheNameOfTheBeanFailsTheStart() {
        ContextRegistry.getInstance().registerThreadLocalAccessor("customer", new ThreadLocal<>());
        try {
            assertThatThrownBy(() -> new SpringApplicationBuilder(Application.class)
                            .web(WebApplicationType.NONE)
                            .run("--ha.standalone=true", "--ha.task-store.type=jdbc")
                            .close())
                    .hasStackTraceContaining(
                            "The ScopedValue bean 'customer' and a ThreadLocalAccessor have the same key");
        } finally {
            ContextRegistry.getInstance().removeThreadLocalAccessor("customer");
        }
    }
}
