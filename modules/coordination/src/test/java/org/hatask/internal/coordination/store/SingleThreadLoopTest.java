package org.hatask.internal.coordination.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.supervision.Supervised.STALL_CHECKS;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SingleThreadLoopTest {

    private final SingleThreadLoop loop = new SingleThreadLoop("loop");

    @AfterEach
    void close() {
        loop.close();
    }

    private void awaitEarlierTasks() {
        CompletableFuture.runAsync(() -> {}, loop).join();
    }

    @Test
    void errorFailsTheCheckAndLaterTasksStillRun() {
        loop.execute(() -> {
            throw new StackOverflowError("injected");
        });
        awaitEarlierTasks();

        assertThat(loop.check()).isEqualTo("thread loop was interrupted by java.lang.StackOverflowError: injected");
    }

    @Test
    void errorOnALoopThatWorksForThisLoopFailsTheCheck() {
        try (SingleThreadLoop statements = new SingleThreadLoop("statements", loop)) {
            statements.execute(() -> {
                throw new OutOfMemoryError("injected");
            });

            await().untilAsserted(() -> assertThat(loop.check()).contains("OutOfMemoryError: injected"));
        }
    }

    @Test
    void errorInTheCallbackOfAFutureFailsTheCheck() {
        CompletableFuture.completedFuture(1)
                .thenRunAsync(
                        () -> {
                            throw new OutOfMemoryError("injected");
                        },
                        loop)
                .whenComplete(loop::reportFailure);

        await().untilAsserted(() -> assertThat(loop.check()).contains("OutOfMemoryError: injected"));
    }

    @Test
    void neitherAnExceptionNorIdlenessFailsTheCheck() {
        loop.execute(() -> {
            throw new IllegalStateException("injected");
        });
        loop.schedule(Duration.ofHours(1), () -> {});
        awaitEarlierTasks();

        await().until(() -> {
            for (int i = 0; i < 2 * STALL_CHECKS; i++) {
                loop.check();
            }
            return loop.check() == null;
        });
    }

    @Test
    void blockedTaskFailsTheCheckOnlyAfterManyChecks() {
        CompletableFuture<Void> started = new CompletableFuture<>();
        CompletableFuture<Void> release = new CompletableFuture<>();
        loop.execute(() -> {
            started.complete(null);
            release.join();
        });
        started.join();

        for (int i = 1; i < STALL_CHECKS; i++) {
            assertThat(loop.check()).isNull();
        }
        assertThat(loop.check()).contains("no progress");
        release.complete(null);
    }
}
