package org.hatask.internal.execute;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

/** Only a thread that waits for another thread can be part of a deadlock that more threads resolve. */
class BlockedThreadsTest {

    @Test
    void aThreadThatWaitsForAnHttpResponseIsNotJoining() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + silent.getLocalPort()))
                    .timeout(Duration.ofMinutes(1))
                    .build();
            Thread caller = new Thread(new FutureTask<>(
                    () -> HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.discarding())));
            caller.start();
            try (Socket accepted = silent.accept()) {
                await().until(() -> caller.getState() == Thread.State.WAITING);

                assertThat(DeadlockDetector.isJoining(caller)).isFalse();
            } finally {
                caller.interrupt();
            }
        }
    }

    @Test
    void theCallbackPoolGrowsOnlyForCallbacksThatWaitForFutures() {
        GrowingPool pool = new GrowingPool(2, "test-");
        Semaphore connections = new Semaphore(0);
        CompletableFuture<Void> last = new CompletableFuture<>();
        try {
            for (int i = 0; i < 10; i++) {
                pool.execute(() -> {
                    connections.acquireUninterruptibly();
                    last.join();
                });
            }
            pool.execute(() -> last.complete(null));
            await().during(Duration.ofMillis(500)).until(() -> pool.getLargestPoolSize() == 2);

            connections.release(10);

            assertThat(last).succeedsWithin(Duration.ofSeconds(60));
        } finally {
            pool.shutdownNow();
        }
    }
}
