package org.hatask.internal.execute.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.hatask.internal.supervision.EngineThreads;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class CachedThreadsTest {

    private static final Duration LONG = Duration.ofMinutes(1);

    private final List<Thread> created = new CopyOnWriteArrayList<>();
    private final CachedThreads threads = new CachedThreads(this::newThread, Duration.ofHours(1));

    private Thread newThread(Runnable work) {
        Thread thread = EngineThreads.create("test", work);
        created.add(thread);
        return thread;
    }

    @AfterEach
    void close() {
        threads.close();
    }

    private Thread awaitIdleThread() {
        await().atMost(LONG).until(() -> created.get(0).getState() == Thread.State.TIMED_WAITING);
        return created.get(0);
    }

    private static void awaitInterrupt() {
        try {
            new CountDownLatch(1).await();
        } catch (InterruptedException expected) {
            // The job ends.
        }
    }

    @Test
    void anIdleThreadSurvivesALateInterruptAndRunsTheNextJobWithoutIt() {
        threads.start(() -> Thread.currentThread().interrupt());
        awaitIdleThread().interrupt();
        await().atMost(LONG).until(() -> !created.get(0).isInterrupted());
        awaitIdleThread();
        CompletableFuture<Boolean> interrupted = new CompletableFuture<>();

        threads.start(() -> interrupted.complete(Thread.currentThread().isInterrupted()));

        assertThat(interrupted).succeedsWithin(LONG).isEqualTo(false);
        assertThat(created).hasSize(1);
    }

    @Test
    void noJobIsLostToAThreadThatEndsOrIsInterrupted() throws InterruptedException {
        CachedThreads shortLived = new CachedThreads(this::newThread, Duration.ofNanos(50_000));
        Semaphore done = new Semaphore(0);
        for (int i = 0; i < 2000; i++) {
            shortLived.start(done::release);
            created.get(created.size() - 1).interrupt();
            assertThat(done.tryAcquire(1, TimeUnit.MINUTES)).isTrue();
        }
    }

    @Test
    void closingInterruptsEveryAcceptedJobAndEndsAllThreads() throws InterruptedException {
        for (int round = 0; round < 100; round++) {
            CachedThreads closing = new CachedThreads(this::newThread, Duration.ofHours(1));
            AtomicInteger open = new AtomicInteger();
            closing.start(() -> {});
            closing.start(closing::close);
            try {
                for (int i = 0; i < 5; i++) {
                    closing.start(() -> {
                        awaitInterrupt();
                        open.decrementAndGet();
                    });
                    open.incrementAndGet();
                }
            } catch (RejectedExecutionException closed) {
                // The remaining jobs are not accepted.
            }
            for (Thread thread : created) {
                thread.join(LONG.toMillis());
                assertThat(thread.isAlive()).isFalse();
            }
            assertThat(open).hasValue(0);
            assertThatThrownBy(() -> closing.start(() -> {})).isInstanceOf(RejectedExecutionException.class);
            created.clear();
        }
    }

    @Test
    void withoutCachingTheIdleThreadsEndAndLaterJobsStillRun() {
        threads.start(() -> {});
        awaitIdleThread();
        CompletableFuture<Boolean> later = new CompletableFuture<>();

        threads.stopCaching();
        threads.start(() -> later.complete(Thread.currentThread().isInterrupted()));

        assertThat(later).succeedsWithin(LONG).isEqualTo(false);
        await().atMost(LONG).until(() -> created.stream().noneMatch(Thread::isAlive));
    }

    @Test
    void anIdleThreadKeepsNoJobInMemory() {
        WeakReference<byte[]> argument = startJobWithArgument();
        awaitIdleThread();

        await().atMost(LONG).until(() -> {
            System.gc();
            return argument.get() == null;
        });
    }

    private WeakReference<byte[]> startJobWithArgument() {
        byte[] argument = new byte[1];
        threads.start(() -> argument[0]++);
        return new WeakReference<>(argument);
    }
}
