package org.hatask.integration.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.hatask.BatchResult;
import org.hatask.Delivery;
import org.hatask.DurableTask;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.TaskContext;
import org.hatask.TaskSubmission;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** The application submits, retries and starts its tasks from code. */
@HaClusterTest(
        nodes = 1,
        classes = {EngineAlone.Application.class, TypedSubmissionTest.Mails.class})
@TasksInH2
@Timeout(120)
class TypedSubmissionTest {

    private static final Instant PAST = Instant.parse("2020-03-01T02:00:00Z");
    private static final CompletableFuture<Instant> DIGEST_TIME = new CompletableFuture<>();
    private static final CompletableFuture<List<String>> CHILD_RESULTS = new CompletableFuture<>();

    private static HaTasks tasks;
    private static HaSchedules schedules;
    private static Mails mails;

    @EnableScheduling
    static class Mails {

        private final Mails self;

        Mails(@Lazy Mails self) {
            this.self = self;
        }

        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<String> greet(String name, long times) throws IOException {
            return CompletableFuture.completedFuture(name + times);
        }

        @HaTask(name = "unsent", delivery = Delivery.DURABLE)
        public void unsent() {}

        @HaTask
        public int count() {
            throw new AssertionError("must not run");
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void failOnce() throws IOException {
            if (TaskContext.current().attempt() == 1) {
                throw new IOException("no mail server");
            }
        }

        @HaTask(delivery = Delivery.DURABLE, then = "report")
        public void greetAll() {
            tasks.prepare(() -> self.greet("child", 1)).submit();
        }

        @HaTask(name = "report", delivery = Delivery.DURABLE)
        public void report(BatchResult batch) {
            CHILD_RESULTS.complete(batch.results(String.class).toList());
        }

        @Scheduled(initialDelayString = "P300D", fixedDelayString = "P300D")
        @HaTask(name = "digest")
        public void digest() {
            DIGEST_TIME.complete(TaskContext.current().scheduledTime().orElseThrow());
        }

        @EventListener
        public void started(ApplicationStartedEvent event) {
            event.getApplicationContext().getBean(HaSchedules.class).runNow("digest", "", PAST);
        }

        public void prepareOnThis() {
            // The check at startup does not follow a variable.
            Mails target = this;
            tasks.prepare(target::unsent);
        }
    }

    @BeforeAll
    static void share(HaTestCluster cluster) {
        tasks = cluster.node("n1").bean(HaTasks.class);
        schedules = cluster.node("n1").bean(HaSchedules.class);
        mails = cluster.node("n1").bean(Mails.class);
    }

    @Test
    void aCapturedCallRunsWithItsArguments() throws Exception {
        DurableTask task = tasks.prepare(() -> mails.greet("Ann", 2)).submit();

        assertThat(tasks.result(task.id(), String.class).get()).isEqualTo("Ann2");
    }

    @Test
    void aRunningTaskPreparesItsChildren() throws Exception {
        tasks.prepare(mails::greetAll).submit();

        assertThat(CHILD_RESULTS.get()).containsExactly("child1");
    }

    @Test
    void anythingButOneDurableCallIsRejectedAndLaterCallsAreNotCaptured() throws Exception {
        assertThatIllegalArgumentException().isThrownBy(mails::prepareOnThis).withMessageContaining("on 'this'");
        assertRejected("not durable", mails::count);
        assertRejected("has no result", () -> mails.greet("Ann", 1).get());
        assertRejected("2 tasks: [unsent]", () -> {
            mails.unsent();
            mails.unsent();
        });

        assertThat(tasks.list("unsent", Set.of(), 1)).isEmpty();
        assertThat(mails.greet("Bob", 1).get()).isEqualTo("Bob1");
    }

    private static void assertRejected(String message, HaTasks.Call call) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> tasks.prepare(call))
                .withMessageContaining(message);
    }

    @Test
    void aTaskIsDueAtItsStartTimeOrAtOnceIfThatHasPassed() {
        Instant later = Instant.now().plus(Duration.ofDays(2)).truncatedTo(ChronoUnit.DAYS);
        TaskSubmission submission = tasks.prepare(() -> mails.greet("Ann", 1));

        assertThat(submission.startAt(later).submit().dueAt()).isEqualTo(later);
        assertThat(submission.startAfter(Duration.ZERO).submit().dueAt()).isBefore(later);
        DurableTask overdue = submission.startAt(Instant.MIN).submit();
        assertThat(overdue.dueAt()).isEqualTo(overdue.submittedAt());
        assertThatIllegalArgumentException().isThrownBy(submission.startAt(Instant.MAX)::submit);
        assertThatIllegalArgumentException()
                .isThrownBy(submission.startAt(later).timeToLive(Duration.ofHours(1))::submit)
                .withMessageContaining("would expire before its start");
    }

    @Test
    void aFailedTaskCanBeRetriedUntilItSucceeds() throws Exception {
        String id = tasks.prepare(mails::failOnce).submit().id();
        assertThatThrownBy(tasks.result(id, Void.class)::get).hasCauseInstanceOf(IOException.class);

        assertThat(tasks.retry(id)).isTrue();

        tasks.result(id, Void.class).get();
        assertThat(tasks.retry(id)).isFalse();
        assertThat(tasks.retry("unknown")).isFalse();
    }

    @Test
    void aScheduleRunsNowForTheGivenTimeEvenRightAfterTheStart() throws Exception {
        assertThat(DIGEST_TIME.get()).isEqualTo(PAST);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> schedules.runNow("digest", "other", null))
                .withMessageContaining("no schedule");
    }
}
