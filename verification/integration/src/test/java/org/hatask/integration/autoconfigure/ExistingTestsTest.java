package org.hatask.integration.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.anyString;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.get;
import static org.springframework.test.web.servlet.result.MockMvcResultMatchers.content;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTaskRejectedException;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.support.EachGeneration;
import org.hatask.support.Extended;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestClassOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.MDC;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.bean.override.mockito.MockitoBean;
import org.springframework.test.context.bean.override.mockito.MockitoSpyBean;
import org.springframework.test.context.transaction.AfterTransaction;
import org.springframework.test.context.transaction.TestTransaction;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import reactor.core.publisher.Mono;

/** Checks that the tests that an application had before it used tasks still pass, without any property for tests. */
@Timeout(120)
@EachGeneration
@ExtendWith(OutputCaptureExtension.class)
@TestClassOrder(ClassOrderer.OrderAnnotation.class)
@TestPropertySource(properties = "ha.task-store.type=jdbc")
@Extended
class ExistingTestsTest {

    static class Stock {

        private final JdbcTemplate jdbc;

        Stock(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
            jdbc.execute("create table stock (amount int)");
        }

        @HaTask
        @Transactional
        public int add(int amount) {
            jdbc.update("update stock set amount = amount + ?", amount);
            return total();
        }

        @HaTask(role = Role.MASTER)
        public CompletableFuture<Integer> totalLater() {
            return CompletableFuture.completedFuture(total());
        }

        @HaTask
        public Mono<Integer> totalAsMono() {
            return Mono.fromSupplier(this::total);
        }

        @HaTask
        public String describe(List<String> notes) {
            notes.clear();
            return TaskContext.current().task() + " on "
                    + Thread.currentThread().getName();
        }

        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<String> order(String article) {
            return CompletableFuture.completedFuture(article + " ordered");
        }

        private int total() {
            return jdbc.queryForObject("select coalesce(sum(amount), 0) from stock", Integer.class);
        }
    }

    static class Shop {

        @Transactional
        public int writing(IntSupplier work) {
            return work.getAsInt();
        }

        @Transactional(readOnly = true)
        public int reading(IntSupplier work) {
            return work.getAsInt();
        }
    }

    static class Deliveries {

        @Autowired
        private Stock stock;

        @HaTask
        public int receive() {
            return stock.add(1);
        }
    }

    static class Prices {
        @HaTask
        public int of(String article) {
            return 1;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import({Shop.class, Deliveries.class})
    static class Application {

        @Bean
        Stock stock(JdbcTemplate jdbc) {
            return new Stock(jdbc);
        }

        @Bean
        Prices prices() {
            return new Prices();
        }
    }

    @Nested
    @Order(1)
    @SpringBootTest(classes = Application.class)
    @Transactional
    class InATestTransaction {

        @Autowired
        private Stock stock;

        @Autowired
        private JdbcTemplate jdbc;

        @RestController
        class Counter {
            @GetMapping("/add")
            String add() {
                return "total " + stock.add(1);
            }
        }

        @BeforeEach
        void insertARow() {
            if (TestTransaction.isActive()) {
                jdbc.update("insert into stock values (5)");
            }
        }

        @AfterTransaction
        void nothingRemains() {
            assertThat(jdbc.queryForList("select * from stock")).isEmpty();
        }

        @Test
        void aTaskSeesTheDataOfTheTestAndIsRolledBackWithIt(CapturedOutput output) throws Exception {
            assertThat(stock.add(2)).isEqualTo(7);
            assertThat(stock.totalLater().get(60, TimeUnit.SECONDS)).isEqualTo(7);
            assertThat(stock.totalAsMono().block()).isEqualTo(7);
            MockMvcBuilders.standaloneSetup(new Counter())
                    .build()
                    .perform(get("/add"))
                    .andExpect(content().string("total 8"));
            assertThat(output).doesNotContain("holds a connection");
        }

        @Test
        void aCallIsRefusedOnlyIfProductionWouldRefuseIt(@Autowired Shop shop, @Autowired Deliveries deliveries) {
            assertThat(shop.reading(() -> stock.add(1))).isEqualTo(6);
            assertThat(deliveries.receive()).isEqualTo(7);
            assertThatThrownBy(() -> shop.writing(deliveries::receive)).isInstanceOf(HaTaskRejectedException.class);
            assertThatThrownBy(() -> shop.writing(() -> stock.add(1))).isInstanceOf(HaTaskRejectedException.class);
        }

        @Test
        void aTaskStillHasItsContextAndCopiesAndLeavesTheThreadUnchanged() {
            List<String> notes = new ArrayList<>(List.of("kept"));
            try (MDC.MDCCloseable entry = MDC.putCloseable("test", "kept")) {
                assertThat(stock.describe(notes))
                        .isEqualTo("stock.describe on " + Thread.currentThread().getName());
                assertThat(MDC.getCopyOfContextMap()).containsOnlyKeys("test");
            }
            assertThat(notes).containsExactly("kept");
            assertThat(TaskContext.find()).isEmpty();
        }

        @Test
        @Transactional(propagation = Propagation.NOT_SUPPORTED)
        void withoutATransactionATaskRunsOnItsOwnThread() {
            assertThat(stock.describe(new ArrayList<>())).contains("on ha-task-");
        }

        @Test
        void aDurableTaskRunsAfterTheCommitAndAnEarlierWaitFailsAtOnce() {
            CompletableFuture<String> ordered = stock.order("tea");
            assertThatIllegalStateException().isThrownBy(ordered::join);

            jdbc.update("delete from stock");
            TestTransaction.flagForCommit();
            TestTransaction.end();

            await().until(ordered::isDone);
            assertThat(ordered).isCompletedWithValue("tea ordered");
        }
    }

    @Nested
    @Order(2)
    @SpringBootTest(classes = Application.class, webEnvironment = SpringBootTest.WebEnvironment.NONE)
    @DirtiesContext
    class WithMocks {

        @MockitoBean
        private Prices prices;

        @MockitoSpyBean
        private Stock stock;

        @Test
        void aMockOfATaskBeanIsStubbedAndVerified() {
            when(prices.of(anyString())).thenReturn(9);

            assertThat(prices.of("tea")).isEqualTo(9);
            verify(prices).of("tea");
        }

        @Test
        void aSpyOfATaskBeanIsStubbedAndVerified() {
            doReturn(42).when(stock).add(1);

            assertThat(stock.add(1)).isEqualTo(42);
            assertThat(stock.add(2)).isZero();
            verify(stock).add(2);
            verify(stock, never()).order(anyString());
        }

        @Test
        void theMethodsOfASpyAreStillTasks() throws Exception {
            doAnswer(call -> CompletableFuture.completedFuture(
                            TaskContext.current().task()))
                    .when(stock)
                    .order(anyString());

            assertThat(stock.order("tea").get(60, TimeUnit.SECONDS)).isEqualTo("stock.order");
            assertThat(stock.describe(new ArrayList<>())).contains("on ha-task-");
            verify(stock).order(anyString());
        }
    }

    /** Spring 7 stops the beans of a cached context while another context is in use, and restarts them afterwards. */
    @Nested
    @Order(3)
    @SpringBootTest(classes = Application.class)
    @DirtiesContext
    class InTheFirstContextAgain {

        @Test
        void tasksRunAfterSpringHasRestartedTheCachedContext(@Autowired Stock stock) throws Exception {
            assertThat(stock.totalLater().get(30, TimeUnit.SECONDS)).isZero();
            assertThat(stock.order("tea").get(30, TimeUnit.SECONDS)).isEqualTo("tea ordered");
        }
    }
}
