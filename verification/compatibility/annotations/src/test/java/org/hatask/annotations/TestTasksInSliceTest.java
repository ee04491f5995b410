package org.hatask.annotations;

import static org.assertj.core.api.Assertions.assertThat;

import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.support.EachGeneration;
import org.hatask.test.AutoConfigureTestTasks;
import org.hatask.test.TestTasks;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.transaction.AfterTransaction;
import org.springframework.transaction.annotation.Transactional;

/** Checks {@link TestTasks} in a {@code @DataJpaTest}. */
@ContextConfiguration(classes = TestTasksInSliceTest.Application.class)
@TestPropertySource(properties = "ha.coordination.type=jdbc")
@AutoConfigureTestTasks
@DirtiesContext
@EachGeneration
@Timeout(120)
class TestTasksInSliceTest extends JpaSlice {

    static class Shop {
        @Autowired
        private Purchases purchases;

        @HaTask(name = "copy", delivery = Delivery.DURABLE)
        @Transactional
        public void copy(String id) {
            purchases.findById(id).orElseThrow();
            purchases.save(new Purchase("copy of " + id, () -> {}));
        }

        @Scheduled(cron = "0 0 2 * * *")
        @HaTask(name = "purge")
        public void purge() {
            purchases.deleteAll();
        }

        @HaTask
        public long count() {
            return purchases.count();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @AutoConfigurationPackage
    @Import(Shop.class)
    static class Application {}

    @Autowired
    private Shop shop;

    @Autowired
    private Purchases purchases;

    @Autowired
    private TestTasks tasks;

    @BeforeEach
    void buyTea() {
        purchases.save(new Purchase("tea", () -> {}));
    }

    @AfterTransaction
    void nothingRemains() {
        assertThat(purchases.count()).isZero();
    }

    @Test
    void aDurableTaskSeesTheEntitiesOfTheTestAndIsRolledBackWithThem() {
        shop.copy("tea");
        assertThat(tasks.submitted("copy").get(0).arguments()).containsExactly("tea");

        tasks.runDue();

        assertThat(shop.count()).isEqualTo(2);
    }

    @Test
    void aScheduleRunsAlthoughTheSliceDoesNotEnableScheduling() {
        tasks.runSchedule("purge");

        assertThat(shop.count()).isZero();
    }
}
