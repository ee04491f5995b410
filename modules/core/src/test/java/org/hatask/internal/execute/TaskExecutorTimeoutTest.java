package org.hatask.internal.execute;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.hatask.TaskContext;
import org.hatask.internal.attempt.Outcome;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests how the {@link TaskExecutor} stops and logs an attempt that exceeds its timeout. */
class TaskExecutorTimeoutTest extends TaskExecutorFixture {

    @Test
    void anAttemptWakesTheWatchdogOfAnIdleNode() throws InterruptedException {
        Thread watchdog = watchdogThread();
        await().until(() -> Stream.of(watchdog.getStackTrace())
                .anyMatch(frame -> frame.getMethodName().equals("timedWait")));
        CompletableFuture<Outcome> outcome = RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"a"});
        desk.entered.await();

        pass(LONG);

        assertThat(outcome).succeedsWithin(LONG).isInstanceOf(Outcome.Unknown.class);
    }

    @Test
    void theWatchdogSurvivesAnError() throws InterruptedException {
        CompletableFuture<Outcome> outcome = RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"a"});
        desk.entered.await();
        watchdogErrors.set(2);
        await().until(() -> watchdogErrors.get() <= 0);

        pass(LONG);

        assertThat(outcome).succeedsWithin(LONG).isInstanceOf(Outcome.Unknown.class);
    }

    @Test
    void anOverdueTaskIsInterruptedAndItsOutcomeUnknown() throws InterruptedException {
        CompletableFuture<Outcome> outcome = RemoteCalls.submit(executor, attempt("hold"), () -> new Object[] {"a"});
        desk.entered.await();

        pass(LONG);

        assertThat(outcome)
                .succeedsWithin(LONG)
                .isInstanceOfSatisfying(
                        Outcome.Unknown.class,
                        unknown -> assertThat(unknown.timedOut()).isTrue());
        assertThat(desk.interrupted).isTrue();
    }

    @Test
    void anInterruptOfATaskNeverReachesItsCallersThread() {
        local(attempt("hold"), () -> {
                    pass(LONG);
                    while (!TaskContext.current().isCancelled()) {
                        Thread.onSpinWait();
                    }
                    return "ignored the interrupt";
                })
                .join();

        assertThat(Thread.currentThread().isInterrupted()).isFalse();
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void manyTimeoutsOfATaskLogOneStackInTenSeconds(CapturedOutput output) throws InterruptedException {
        frozenNanos = System.nanoTime();

        for (int i = 0; i < 4; i++) {
            CountDownLatch started = new CountDownLatch(1);
            CompletableFuture<Outcome> outcome = local(attempt("hold", Duration.ofSeconds(3), 0), () -> {
                started.countDown();
                return desk.hold("a");
            });
            started.await();
            frozenNanos += Duration.ofSeconds(4).toNanos();
            assertThat(outcome).succeedsWithin(LONG);
        }

        await().untilAsserted(() -> assertThat(output.getAll().lines())
                .filteredOn(line -> line.contains("exceeded its timeout of"))
                .map(line -> line.contains("The stack of its thread"))
                .containsExactly(true, false, false, true));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTimeoutThatTheCallerAlsoNoticesIsLoggedOnceWithTheStackOfTheMethod(boolean remote) throws Exception {
        CompletableFuture<Outcome> outcome = local(attempt("hold"), () -> desk.hold("a"));
        desk.entered.await();

        try (BlockedLog log = new BlockedLog()) {
            pass(LONG);
            await().until(() -> !log.messages.isEmpty());
            if (remote) {
                executor.attempts().cancel("t1", 1, "test");
            } else {
                outcome.cancel(true);
            }

            assertThat(log.messages).singleElement().asString().contains("exceeded its timeout", "Desk.hold(");
        }
    }

    @Test
    void aBlockedLogDoesNotDelayTheInterruptOfATimeout() throws InterruptedException {
        CompletableFuture<Outcome> outcome = local(attempt("hold"), () -> desk.hold("a"));
        desk.entered.await();

        try (BlockedLog log = new BlockedLog()) {
            pass(LONG);
            await().until(() -> !log.messages.isEmpty());

            assertThat(outcome).succeedsWithin(Duration.ofSeconds(20)).isInstanceOf(Outcome.Unknown.class);
        }
    }

    /** Records the messages about stops, and blocks each thread that logs one, except that of the test. */
    private static final class BlockedLog extends UnsynchronizedAppenderBase<ILoggingEvent> implements AutoCloseable {

        final List<String> messages = new CopyOnWriteArrayList<>();
        private final Logger logger = (Logger) LoggerFactory.getLogger(RunningAttempts.class);
        private final Thread testThread = Thread.currentThread();
        private final CompletableFuture<Void> closed = new CompletableFuture<>();

        BlockedLog() {
            start();
            logger.addAppender(this);
        }

        @Override
        protected void append(ILoggingEvent event) {
            if (event.getLevel().isGreaterOrEqual(Level.INFO)) {
                messages.add(event.getFormattedMessage());
                if (Thread.currentThread() != testThread) {
                    closed.join();
                }
            }
        }

        @Override
        public void close() {
            logger.detachAppender(this);
            closed.complete(null);
        }
    }

    @Test
    void aFutureThatCannotBeCancelledDelaysNoOtherTimeout() {
        AtomicBoolean tried = new AtomicBoolean();
        CompletableFuture<Object> stubborn = new CompletableFuture<>() {
            @Override
            public boolean cancel(boolean mayInterrupt) {
                tried.set(true);
                throw new UnsupportedOperationException("not this one");
            }
        };
        returning(stubborn);
        pass(LONG);
        await().untilTrue(tried);
        CompletableFuture<Object> future = new CompletableFuture<>();

        returning(future);
        pass(LONG);

        await().atMost(LONG).until(future::isCancelled);
    }
}
