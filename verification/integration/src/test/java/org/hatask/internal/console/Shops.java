package org.hatask.internal.console;

import static org.awaitility.Awaitility.await;
import static org.hatask.internal.console.ConsoleFixture.nodes;

import com.example.shop.Orders;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.TaskState;
import org.hatask.integration.WithoutLogin;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.stereotype.Component;

/** The applications that several tests of the console start as a cluster of one node. */
final class Shops {

    private static final AtomicInteger SHOPS = new AtomicInteger();

    private Shops() {}

    @Component("mail")
    static class Mail {

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 2, delay = "1ms"))
        public void send(@TaskKey String customer, int order) throws IOException {
            if (order % 10 == 3) {
                throw new IOException("the mailbox for order " + order + " is full");
            }
            // The first attempt after an operator's retry succeeds.
            if (order % 10 < 2 && TaskContext.current().attempt() <= 2) {
                throw new IllegalStateException("order " + order + " is locked");
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(Mail.class)
    static class Shop {}

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import({Orders.class, Mail.class})
    static class Shipping {}

    static class Printer {

        private final CountDownLatch printed = new CountDownLatch(1);

        @HaTask(
                name = "print",
                delivery = Delivery.DURABLE,
                slots = 1,
                retry = @Retry(maxAttempts = 2, delay = "1h", maxDelay = "1h"))
        public void print(boolean jams) throws InterruptedException {
            if (jams) {
                throw new IllegalStateException("the paper has jammed");
            }
            printed.await();
        }

        public void finish() {
            printed.countDown();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(Printer.class)
    static class Printing {}

    static HaTasks startShop(String... properties) {
        // Each test has its own cluster, because the database keeps the tasks of earlier tests.
        Stream<String> own = Stream.of("ha.cluster=shop-" + SHOPS.incrementAndGet());
        return nodes.start(
                        Shop.class,
                        "shop",
                        Stream.concat(own, Stream.of(properties)).toArray(String[]::new))
                .getBean(HaTasks.class);
    }

    static HaTasks startShipping() {
        return nodes.start(
                        Shipping.class,
                        "shipping",
                        "ha.cluster=shipping-" + SHOPS.incrementAndGet(),
                        "ha.console.show-values=true",
                        "ha.console.log-url=https://logs.example.com/{node}?q={taskId}&ms={fromMillis}-{toMillis}&at={from}/{to}")
                .getBean(HaTasks.class);
    }

    /** Waits until all mails have finished. Of ten mails, two fail until they are retried, and one always fails. */
    static void sendMails(HaTasks durable, int count) {
        IntStream.range(0, count)
                .forEach(order -> durable.prepare("mail.send", "customer-" + order % 7, order)
                        .submit());
        await().until(() -> count(durable, TaskState.SUCCEEDED) + count(durable, TaskState.FAILED) == count);
    }

    static int count(HaTasks durable, TaskState state) {
        return durable.list("mail.send", Set.of(state), 1000).size();
    }
}
