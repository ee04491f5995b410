package org.hatask.versions;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.hatask.versions.ShopNode.ShopResponse;

/** Calls one node in a loop on its own thread. The test closes a customer before stopping the node, as a load balancer would. */
final class Customer implements AutoCloseable {

    private final ShopNode node;
    private final Supplier<Duration> pause;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final AtomicInteger served = new AtomicInteger();
    private final List<String> failures = new CopyOnWriteArrayList<>();
    private final Thread thread = new Thread(this::shop, "customer");

    Customer(ShopNode node, Supplier<Duration> pause) {
        this.pause = pause;
        this.node = node;
        thread.start();
    }

    private void shop() {
        try {
            do {
                expect(node.post("/orders/tea?pieces=2"), 200, "2 tea by ");
                expect(node.post("/parcels/tea"), 200, "tea by ");
                expect(node.post("/orders/tea?pieces=100"), 409, "no 100 tea at ");
                expect(node.post("/parcels/air"), 409, "no air at ");
            } while (!stopped.await(pause.get().toMillis(), TimeUnit.MILLISECONDS));
        } catch (InterruptedException e) {
            failures.add(e.toString());
        }
    }

    private void expect(ShopResponse answer, int status, String begin) {
        if (answer.status() == status && answer.body().startsWith(begin)) {
            served.incrementAndGet();
        } else {
            failures.add(node.id() + " should have returned " + begin + ": " + answer);
        }
    }

    int served() {
        return served.get();
    }

    List<String> failures() {
        return failures;
    }

    /** Stops calling and waits for the last call to return. */
    @Override
    public void close() throws InterruptedException {
        stopped.countDown();
        thread.join();
    }
}
