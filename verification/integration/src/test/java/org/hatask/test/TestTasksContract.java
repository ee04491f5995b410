package org.hatask.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.hatask.Delivery.DURABLE;
import static org.mockito.Mockito.doThrow;
import static org.mockito.Mockito.verify;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.Period;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.hatask.BatchResult;
import org.hatask.FailedTask;
import org.hatask.HaSchedule;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Limit;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.SnoozeException;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.bean.override.mockito.MockitoSpyBean;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Checks the behaviour of {@link TestTasks} that is the same with and without a test transaction. */
@SpringBootTest(
        classes = TestTasksContract.Application.class,
        webEnvironment = SpringBootTest.WebEnvironment.NONE,
        properties = "ha.task-store.type=jdbc")
@AutoConfigureTestTasks
@DirtiesContext
@Timeout(120)
abstract class TestTasksContract {

    static final List<String> events = new CopyOnWriteArrayList<>();

    static class Shop {
        @Autowired
        @Lazy
        private Shop self;

        @HaTask(delivery = DURABLE)
        @Transactional
        public void mail(String text) {
            events.add(text);
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void mailAndRollBack() {
            self.mail("rolled back");
            throw new IllegalStateException("sold out");
        }

        @HaTask(delivery = DURABLE, retry = @Retry(maxAttempts = 2, delay = "1m"), onFailure = "shop.alert")
        public void export() throws IOException {
            int page = TaskContext.current().checkpoint(Integer.class).orElse(0) + 1;
            TaskContext.current().saveCheckpoint(page);
            throw new IOException("page " + page);
        }

        @HaTask(delivery = DURABLE, retry = @Retry(maxAttempts = 2, delay = "1m"))
        public void order() {
            TaskContext context = TaskContext.current();
            context.step("charge", () -> events.add("charged"));
            if (context.attempt() == 1) {
                throw new SnoozeException(Duration.ofMinutes(1));
            }
            context.step("mail", () -> events.add("mailed"));
        }

        @HaTask(delivery = DURABLE)
        public void alert(FailedTask failed) {
            self.mail("alert");
        }

        @HaTask(delivery = DURABLE, limit = @Limit(ordered = true), retry = @Retry(maxAttempts = 2, delay = "1m"))
        public void book(@TaskKey String account, int amount) {
            events.add(account + amount);
        }

        @HaTask(delivery = DURABLE, role = Role.WORKER)
        public CompletableFuture<Integer> price() {
            return CompletableFuture.completedFuture(7);
        }

        @HaTask(delivery = DURABLE)
        public CompletableFuture<Integer> total() {
            return CompletableFuture.completedFuture(
                    self.price().join() + self.price().join());
        }

        @Scheduled(fixedDelay = 1)
        @HaTask(role = Role.MASTER, then = "shop.settled")
        @Transactional
        public void settle() {
            self.mail("for " + TaskContext.current().scheduledTime().orElseThrow());
        }

        @Scheduled(cron = "-")
        @HaTask(retry = @Retry(maxAttempts = 2, delay = "1m"), then = "shop.settled")
        public void remind() {
            self.mail("reminder");
        }

        @HaTask(delivery = DURABLE)
        public void settled(BatchResult result) {
            events.add("settled");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableScheduling
    static class Application {
        @Bean
        Shop shop() {
            return new Shop();
        }
    }

    @MockitoSpyBean
    Shop shop;

    @Autowired
    TestTasks testTasks;

    @Autowired
    private HaTasks tasks;

    @Autowired
    private HaSchedules schedules;

    @BeforeEach
    void clearEvents() {
        events.clear();
    }

    @Test
    void tasksWaitForTheTestAndRunInTheOrderOfTheirSubmission() {
        List<String> texts = IntStream.range(0, 40).mapToObj(i -> "mail " + i).toList();
        texts.forEach(shop::mail);

        assertThat(testTasks.submitted("shop.mail"))
                .flatMap(TestTasks.Task::arguments)
                .isEqualTo(texts);
        assertThat(events).isEmpty();
        assertThat(testTasks.runDue()).extracting(TestTasks.Task::state).containsOnly(TaskState.SUCCEEDED);
        assertThat(events).isEqualTo(texts);
        assertThat(testTasks.submitted()).flatMap(TestTasks.Task::arguments).isEqualTo(texts);
        verify(shop).mail("mail 0");
    }

    @Test
    void aFinishedStepDoesNotRunAgain() {
        shop.order();
        testTasks.runDue();
        testTasks.moveClock(Duration.ofMinutes(2));
        testTasks.runDue();

        assertThat(events).containsExactly("charged", "mailed");
    }

    @Test
    void schedulesAreListedInPages() {
        List.of("bob", "ann", "cy")
                .forEach(id -> schedules.put("shop.mail", id, Timing.fixedRate(Duration.ofDays(1)), id));

        List<HaSchedule> first = schedules.list(null, 2);
        assertThat(first).extracting(HaSchedule::id).containsExactly("", "ann");
        assertThat(schedules.list("shop.mail", 2)).extracting(HaSchedule::id).containsExactly("ann", "bob");
        schedules.remove("shop.mail", "ann");
        assertThat(schedules.list(null, first.get(1), 3))
                .extracting(HaSchedule::id)
                .containsExactly("bob", "cy");
        for (int size : List.of(0, 1001)) {
            assertThatThrownBy(() -> schedules.list(null, size)).hasMessageContaining("1 to 1000");
        }
    }

    @RepeatedTest(2)
    void eachTestStartsWithoutTheTasksKeysSchedulesAndTimeOfOtherTests() {
        assertThat(testTasks.submitted()).isEmpty();
        assertThat(schedules.list(null, 100)).extracting(HaSchedule::task).containsExactly("shop.settle");
        assertThat(testTasks.clock().instant()).isBefore(Instant.now().plus(Duration.ofDays(1)));

        tasks.prepare("shop.mail", "first").idempotencyKey("key").submit();
        tasks.prepare("shop.mail", "second").idempotencyKey("key").submit();
        schedules.put("shop.mail", "ann", Timing.cron("0 0 2 * * *", ZoneOffset.UTC), "digest");
        testTasks.moveClock(Duration.ofDays(1000));
        testTasks.runSchedule("shop.mail", "ann", Instant.EPOCH);
        testTasks.runDue();
        shop.book("left", 1);

        assertThat(events).containsExactly("digest", "first");
    }

    @Test
    void aScheduleWithAStartUsesTheClockOfTheTest() {
        testTasks.moveClock(Duration.ofDays(10));
        ZonedDateTime first =
                testTasks.clock().instant().atZone(ZoneOffset.UTC).withNano(0).minusDays(2);
        Timing weekly = Timing.every(Period.ofWeeks(1), first);

        assertThat(schedules.put("shop.mail", "ann", weekly, "digest").nextTime())
                .isEqualTo(first.plusWeeks(1).toInstant());
        assertThat(schedules
                        .put("shop.mail", "ann", weekly.until(first.toInstant()), "digest")
                        .ended())
                .isTrue();
        ZonedDateTime recent = first.plusHours(25);
        assertThat(schedules
                        .put("shop.mail", "bob", Timing.every(Period.ofWeeks(1), recent), "digest")
                        .nextTime())
                .isEqualTo(recent.toInstant());
        testTasks.runSchedule("shop.mail", "ann", first.toInstant());

        assertThat(events).containsExactly("digest");
    }

    @Test
    void onlyTheTestMovesTheClock() {
        tasks.prepare("shop.mail", "later").startAfter(Duration.ofHours(1)).submit();
        tasks.prepare("shop.mail", "expired").timeToLive(Duration.ofMinutes(1)).submit();

        testTasks.moveClock(Duration.ofHours(1).minusMillis(1));
        assertThat(testTasks.runDue()).isEmpty();
        testTasks.moveClock(Duration.ofMillis(1));
        testTasks.runDue();

        assertThat(testTasks.submitted())
                .extracting(TestTasks.Task::state)
                .containsExactly(TaskState.SUCCEEDED, TaskState.FAILED);
    }

    @Test
    void aFailureIsThrownRetriedFromItsCheckpointAndHandled() throws IOException {
        shop.export();

        assertThatThrownBy(testTasks::runDue).isInstanceOf(IOException.class).hasMessage("page 1");
        assertThat(testTasks.runDue()).isEmpty();
        testTasks.moveClock(Duration.ofHours(1));
        assertThatThrownBy(testTasks::runDue).hasMessage("page 2");
        assertThat(events).containsExactly("alert");
    }

    @Test
    void aWaitingTaskKeepsItsPlaceInItsKey() {
        doThrow(new IllegalStateException("busy")).doCallRealMethod().when(shop).book("a", 1);
        shop.book("a", 1);
        shop.book("a", 2);
        shop.book("b", 1);

        assertThatThrownBy(testTasks::runDue).hasMessage("busy");
        testTasks.moveClock(Duration.ofHours(1));
        testTasks.runDue();

        assertThat(events).containsExactly("b1", "a1", "a2");
    }

    @Test
    void theTasksOfAKeyAreCancelledAndDeleted() {
        shop.book("a", 1);
        shop.book("b", 1);

        assertThat(tasks.cancelByKey("shop.book", "a").changed()).isOne();
        assertThat(tasks.deleteByKey("shop.book", "a").changed()).isOne();

        testTasks.runDue();
        assertThat(testTasks.submitted()).hasSize(1);
        assertThat(events).containsExactly("b1");
    }

    @Test
    void runNowKeepsTheCheckpointAndTheAttempts() throws IOException {
        shop.export();
        assertThatThrownBy(testTasks::runDue).hasMessage("page 1");

        assertThat(tasks.runNow(testTasks.submitted().get(0).id())).isTrue();

        assertThatThrownBy(testTasks::runDue).hasMessage("page 2");
        assertThat(events).containsExactly("alert");
    }

    @Test
    void runNowRevivesNoExpiredTask() {
        String id = tasks.prepare("shop.export")
                .timeToLive(Duration.ofSeconds(10))
                .submit()
                .id();
        assertThatThrownBy(testTasks::runDue).hasMessage("page 1");
        testTasks.moveClock(Duration.ofSeconds(10));

        assertThat(tasks.runNow(id)).isFalse();
    }

    @Test
    void aSnoozeIsNoFailure() {
        doThrow(new SnoozeException(Duration.ofHours(1))).when(shop).mail("busy");
        shop.mail("busy");

        assertThat(testTasks.runDue()).extracting(TestTasks.Task::state).containsExactly(TaskState.RETRY_WAIT);
    }

    @Test
    void theResultIsCompleteAfterTheRun() {
        CompletableFuture<Integer> price = shop.price();

        String id = testTasks.runDue().get(0).id();

        assertThat(price).isCompletedWithValue(7);
        assertThat(tasks.result(id, Integer.class)).isCompletedWithValue(7);
    }

    @Test
    void aScheduleRunsForAnyTimeAndLeavesItsBatchToTheTest() {
        testTasks.runSchedule("shop.settle", "", Instant.parse("2099-01-01T02:00:00Z"));

        assertThat(testTasks.submitted()).extracting(TestTasks.Task::task).containsExactly("shop.settle", "shop.mail");
        assertThatThrownBy(() -> testTasks.runSchedule("shop.settle")).hasMessageContaining("has not finished");
        testTasks.runDue();
        assertThat(events).containsExactly("for 2099-01-01T02:00:00Z", "settled");

        doThrow(new IllegalStateException("no data")).when(shop).settle();
        assertThatThrownBy(() -> testTasks.runSchedule("shop.settle")).hasMessage("no data");
    }

    @Test
    void aScheduleThatIsSwitchedOffRunsWithItsRetriesAndItsBatch() {
        doThrow(new IllegalStateException("busy")).doCallRealMethod().when(shop).remind();

        assertThatThrownBy(() -> testTasks.runSchedule("shop.remind")).hasMessage("busy");
        testTasks.moveClock(Duration.ofHours(1));
        testTasks.runDue();

        assertThat(events).containsExactly("reminder", "settled");
        assertThatThrownBy(() -> schedules.runNow("shop.remind")).hasMessageContaining("cron = \"-\"");
    }

    @Test
    void aTransactionOfTheApplicationStillRollsBackItsTasks() {
        assertThatThrownBy(shop::mailAndRollBack).hasMessage("sold out");

        assertThat(testTasks.submitted()).isEmpty();
    }

    @Test
    void aMisspelledNameIsRejected() {
        assertThatThrownBy(() -> testTasks.submitted("shop.male")).hasMessageContaining("shop.mail");
    }
}
