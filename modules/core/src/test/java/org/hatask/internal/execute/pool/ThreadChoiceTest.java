package org.hatask.internal.execute.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ThreadChoiceTest {

    private static final Duration LONG = Duration.ofMinutes(1);

    private final AtomicInteger resumes = new AtomicInteger();
    private final ThreadChoice choice =
            new ThreadChoice(Thread.ofPlatform().daemon().factory(), resumes::incrementAndGet);
    private final AtomicBoolean computes = new AtomicBoolean(true);
    private final CompletableFuture<Boolean> end = new CompletableFuture<>();

    @AfterEach
    void stop() {
        computes.set(false);
        end.complete(true);
    }

    @Test
    void aCallGetsNoRoomWhileTheYoungestThreadsCompute() {
        ThrottledJob next = new ThrottledJob(new Throttle(1, false, 0), choice, false, 0, 1, () -> {});
        assertThat(next.room()).isPositive();

        for (int i = ProcessorLimit.toleratedCalls(Runtime.getRuntime().availableProcessors()); i > 0; i--) {
            Thread.ofVirtual().start(() -> choice.run(this::computeAndWait));
        }
        await().atMost(LONG).until(() -> next.room() == 0 && resumes.get() > 0);

        computes.set(false);
        await().atMost(LONG).until(() -> next.room() > 0);
    }

    private boolean computeAndWait() {
        while (computes.get()) {
            Thread.onSpinWait();
        }
        return end.join();
    }
}
