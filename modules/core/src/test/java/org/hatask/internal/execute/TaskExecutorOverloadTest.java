package org.hatask.internal.execute;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.execute.pool.ExecutorSettings;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Shows with real threads that computing calls are throttled, and hold up no other thread. {@code ThrottleTest} has the figures. */
class TaskExecutorOverloadTest extends TaskExecutorFixture {

    private static final int PROCESSORS = Runtime.getRuntime().availableProcessors();
    private static final ThreadLocal<String> LEFTOVER = new ThreadLocal<>();

    private final TaskExecutor virtual = newExecutor(new ExecutorSettings(null, null, true));
    private final AtomicBoolean mayReturn = new AtomicBoolean();
    private final AtomicInteger computing = new AtomicInteger();
    private final List<CompletableFuture<Outcome>> outcomes = new ArrayList<>();

    @AfterEach
    void stop() {
        mayReturn.set(true);
        virtual.close();
    }

    private Object compute() {
        computing.incrementAndGet();
        while (!mayReturn.get()) {
            Thread.onSpinWait();
        }
        return "done";
    }

    private CompletableFuture<Outcome> withVirtualThreads(String method, Callable<Object> body) {
        return virtual.submitLocal(attempt(method), BodyInvoker.running(body));
    }

    private void assertAllSucceed() {
        assertThat(outcomes)
                .allSatisfy(outcome -> assertThat(outcome).succeedsWithin(LONG).isInstanceOf(Outcome.Succeeded.class));
    }

    @Test
    void callsWaitWhileManyComputeAndThenSucceed() {
        await().atMost(LONG).pollInterval(Duration.ofMillis(20)).until(() -> {
            outcomes.add(local(attempt("context"), this::compute));
            return executor.overloadedTasks().contains("bean.context");
        });

        assertThat(computing.get()).isLessThan(outcomes.size());
        assertThat(local(attempt("hold"), () -> "other task")).succeedsWithin(LONG);
        mayReturn.set(true);
        assertAllSucceed();
    }

    @Test
    void lateCallsThatShareAProcessorGetMoreTimeBeforeTheyCountAsStuck() {
        for (int i = 0; i < 2 * PROCESSORS; i++) {
            outcomes.add(local(attempt("context"), this::compute));
        }
        await().atMost(LONG).until(() -> computing.get() == 2 * PROCESSORS);

        pass(attempt("context").timeout().plusHours(3));

        assertThat(executor.attempts().overruns(Duration.ofHours(2))).isEmpty();
        assertThat(executor.attempts().overruns(Duration.ofHours(1))).hasSize(2 * PROCESSORS);
    }

    @Test
    void computingCallsLeaveTheCarriersToVirtualThreads() throws InterruptedException {
        for (int i = 0; i < PROCESSORS; i++) {
            outcomes.add(withVirtualThreads("context", this::compute));
        }
        await().atMost(LONG).until(() -> computing.get() == PROCESSORS);

        assertThat(Thread.ofVirtual().start(() -> {}).join(Duration.ofSeconds(30)))
                .isTrue();
        assertThat(withVirtualThreads("hold", () -> "urgent")).succeedsWithin(LONG);
        mayReturn.set(true);
        assertAllSucceed();
    }

    @Test
    void aLightTaskGetsVirtualThreadsUntilItComputes() {
        await().atMost(LONG).pollInterval(Duration.ofMillis(1)).until(this::runsOnVirtualThread);

        for (boolean isVirtual = false; !isVirtual; ) {
            CompletableFuture<Boolean> started = new CompletableFuture<>();
            outcomes.add(withVirtualThreads("context", () -> {
                started.complete(Thread.currentThread().isVirtual());
                return Thread.currentThread().isVirtual() ? compute() : "sampled";
            }));
            isVirtual = started.join();
        }

        // With one processor, the computing call holds the only carrier.
        if (PROCESSORS > 1) {
            await().atMost(LONG).until(() -> IntStream.range(0, 10).noneMatch(_ -> runsOnVirtualThread()));
        }
        mayReturn.set(true);
        assertAllSucceed();
    }

    private boolean runsOnVirtualThread() {
        Outcome outcome = withVirtualThreads("context", () -> {
                    assertThat(LEFTOVER.get()).isNull();
                    LEFTOVER.set("tenant");
                    return Thread.currentThread().isVirtual();
                })
                .join();
        assertThat(outcome).isInstanceOf(Outcome.Succeeded.class);
        return outcome.equals(new Outcome.Succeeded(true));
    }

    @Test
    void tenThousandWaitingCallsOfANewTaskNeedFewPlatformThreads() {
        CountDownLatch all = new CountDownLatch(10_000);
        AtomicInteger onPlatformThreads = new AtomicInteger();

        Stream.generate(() -> withVirtualThreads("context", () -> {
                    onPlatformThreads.addAndGet(Thread.currentThread().isVirtual() ? 0 : 1);
                    all.countDown();
                    all.await();
                    return "done";
                }))
                .limit(10_000)
                .forEach(outcomes::add);

        assertAllSucceed();
        assertThat(onPlatformThreads.get()).isLessThanOrEqualTo(200 + PROCESSORS);
    }
}
