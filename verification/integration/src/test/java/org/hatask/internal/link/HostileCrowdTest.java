package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.hatask.HaTask;
import org.hatask.TestNodes;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.node.Engine;
import org.hatask.support.Proof;
import org.hatask.support.process.JavaProcess;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Floods a node with attackers while sixteen legitimate callers on another node keep the node busy. The attackers have all names but no
 * key. To change the load, set {@code -Dha.hostile.connections=10000 -Dha.hostile.handshakes=1000000 -Dha.hostile.rate=2000}, and allow
 * somewhat more file descriptors than connections.
 */
@Timeout(3600)
@Proof
@EnabledOnOs(OS.LINUX)
class HostileCrowdTest {

    private static final int CONNECTIONS = Integer.getInteger("ha.hostile.connections", 2_000);
    private static final int HANDSHAKES = Integer.getInteger("ha.hostile.handshakes", 3_000);
    private static final int RATE = Integer.getInteger("ha.hostile.rate", 500);
    private static final int CALLERS = 16;

    /** The number of concurrent handshakes allowed for the two nodes. The attackers' handshakes fail before they get a connection. */
    private static final int HONEST = 4;

    private static final Duration MEASURED = Duration.ofSeconds(5);
    private static final Duration UNDISTURBED = Duration.ofSeconds(2);
    private static final Duration SLICE = Duration.ofMillis(250);

    static class Desk {

        static final AtomicLong EXECUTED = new AtomicLong();

        @HaTask
        public int price(int amount) {
            EXECUTED.incrementAndGet();
            return 2 * amount;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Application {
        @Bean
        Desk desk() {
            return new Desk();
        }
    }

    private int highest;

    private static TestNodes nodes;
    private static LinkTransport attacked;
    private static Node target;
    private static Desk desk;

    private static final AtomicLong CALLS = new AtomicLong();
    private static final ConcurrentLinkedQueue<Throwable> FAILURES = new ConcurrentLinkedQueue<>();
    private static final AtomicBoolean OVER = new AtomicBoolean();
    private static final AtomicBoolean PAUSED = new AtomicBoolean();
    private static final List<Thread> CALLING = new ArrayList<>();

    @BeforeAll
    static void start() throws Exception {
        nodes = new TestNodes(Application.class);
        nodes.start("caller", "ha.node.accepts-tasks=false", "ha.node.master-eligible=false");
        nodes.start("n1", "server.tomcat.max-connections=20000", "server.tomcat.accept-count=1000");
        nodes.awaitAgreement();
        attacked = nodes.bean("n1", Engine.class).transport();
        target = nodes.bean("n1", ClusterParts.class).state().view().self();
        desk = nodes.bean("caller", Desk.class);
        for (int i = 0; i < CALLERS; i++) {
            Thread caller = new Thread(HostileCrowdTest::call, "caller-" + i);
            CALLING.add(caller);
            caller.start();
        }
        // Warm up.
        long begin = CALLS.get();
        await().until(() -> CALLS.get() > begin + 20_000);
    }

    @AfterAll
    static void stop() throws Exception {
        OVER.set(true);
        for (Thread caller : CALLING) {
            caller.join();
        }
        nodes.close();
    }

    private static void call() {
        while (!OVER.get()) {
            while (PAUSED.get()) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
            }
            try {
                assertThat(desk.price(21)).isEqualTo(42);
                CALLS.incrementAndGet();
            } catch (RuntimeException | AssertionError e) {
                FAILURES.add(e);
            }
        }
    }

    @Test
    void idleConnectionsAreRefusedOrClosedAndHonestCallersGoOn() throws Exception {
        double before = throughput(UNDISTURBED);
        long heap = usedHeap();
        JavaProcess crowd = strangers("idle", CONNECTIONS, 0);
        try {
            CompletableFuture<String> open = line(crowd);
            assertThat(highestUndecidedUntil(open::isDone)).isLessThanOrEqualTo(HONEST);
            assertThat(open.join()).isEqualTo(String.valueOf(CONNECTIONS));
            report(
                    String.format("with %d idle connections (heap %+d KiB)", CONNECTIONS, (usedHeap() - heap) / 1024),
                    before,
                    throughput(MEASURED));
            await().until(() -> attacked.acceptor().pendingHandshakes() == 0);
        } finally {
            crowd.stopByClosingInput(Duration.ofSeconds(20));
        }
    }

    @Test
    void badHandshakesCostLittleAndRunNothing() throws Exception {
        int alone = Math.max(1, HANDSHAKES / 10);
        PAUSED.set(true);
        long idle = processorNanos(() -> throughput(UNDISTURBED));
        AtomicReference<String> quiet = new AtomicReference<>();
        long quietSince = System.nanoTime();
        long busy = processorNanos(() -> quiet.set(badHandshakes(alone)));
        PAUSED.set(false);
        double rest = (double) idle / UNDISTURBED.toNanos();
        System.out.printf(
                "%s, while nobody calls: %.0f µs of processor time each%n",
                quiet, (busy - rest * (System.nanoTime() - quietSince)) / 1e3 / alone);

        double before = throughput(UNDISTURBED);
        long heap = usedHeap();
        long begin = System.nanoTime();
        AtomicReference<String> made = new AtomicReference<>();
        CompletableFuture<Double> rate = CompletableFuture.supplyAsync(
                () -> throughputUntil(() -> made.get() != null || OVER.get()), work -> new Thread(work).start());
        long cpu = processorNanos(() -> made.set(badHandshakes(HANDSHAKES)));
        double seconds = (System.nanoTime() - begin) / 1e9;
        double under = rate.join();
        long grown = usedHeap() - heap;
        report(
                String.format(
                        "with %s (%.0f a second, at most %d undecided, %.2f CPUs, heap %+d KiB)",
                        made, HANDSHAKES / seconds, highest, cpu / 1e9 / seconds, grown / 1024),
                before,
                under);
        assertThat(highest).isLessThanOrEqualTo(HONEST);
        assertThat(made.get()).isEqualTo(HANDSHAKES + " bad handshakes");
        assertThat(grown).isLessThan(128L * 1024 * 1024);
        await().until(() -> attacked.acceptor().pendingHandshakes() == 0);
    }

    /** Runs the invalid handshakes and returns their reported number. */
    private String badHandshakes(int count) throws Exception {
        JavaProcess crowd = strangers("handshakes", count, RATE);
        try {
            CompletableFuture<String> made = line(crowd);
            highest = Math.max(highest, highestUndecidedUntil(made::isDone));
            return made.join();
        } finally {
            crowd.stopByClosingInput(Duration.ofSeconds(20));
        }
    }

    private static JavaProcess strangers(String what, int count, int rate) throws IOException {
        return JavaProcess.mainClass(UnauthenticatedClients.class.getName())
                .lightweight()
                .arguments(
                        what,
                        target.uri().toString(),
                        target.id(),
                        target.incarnation(),
                        String.valueOf(count),
                        String.valueOf(rate))
                .inheritErrors()
                .start();
    }

    private static CompletableFuture<String> line(JavaProcess process) {
        return CompletableFuture.supplyAsync(() -> {
            try {
                return String.valueOf(process.process().inputReader().readLine());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private static int highestUndecidedUntil(BooleanSupplier over) {
        int most = 0;
        while (!over.getAsBoolean()) {
            most = Math.max(most, attacked.acceptor().pendingHandshakes());
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
        }
        return most;
    }

    private static long processorNanos(ThrowingCallable work) throws Exception {
        OperatingSystemMXBean system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        long before = system.getProcessCpuTime();
        try {
            work.call();
        } catch (Exception | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
        return system.getProcessCpuTime() - before;
    }

    /** Prints the throughput, and asserts that only legitimate calls were executed and that none of them failed. */
    private static void report(String what, double before, double under) {
        System.out.printf(
                "%d honest callers: %.0f calls a second alone, %.0f %s: %.0f %%%n",
                CALLERS, before, under, what, 100 * under / before);
        assertThat(FAILURES).isEmpty();
        // Every counted call has been executed, and each caller has at most one executed call that is not yet counted.
        long counted = CALLS.get();
        long executed = Desk.EXECUTED.get();
        assertThat(executed).isBetween(counted, CALLS.get() + CALLERS);
        // The ratio is above 80 % with enough CPU. Here the attackers, the callers and the node share the processors.
        assertThat(under / before).isGreaterThan(0.3);
    }

    private static double throughput(Duration during) {
        long begin = System.nanoTime();
        return throughputUntil(() -> System.nanoTime() - begin > during.toNanos());
    }

    /** Returns the calls per second as the median of short intervals, so that a pause of the machine affects only one interval. */
    private static double throughputUntil(BooleanSupplier over) {
        List<Double> rates = new ArrayList<>();
        while (rates.size() < 5 || !over.getAsBoolean()) {
            long begin = System.nanoTime();
            long before = CALLS.get();
            LockSupport.parkNanos(SLICE.toNanos());
            rates.add((CALLS.get() - before) / ((System.nanoTime() - begin) / 1e9));
        }
        rates.sort(null);
        return rates.get(rates.size() / 2);
    }

    private static long usedHeap() {
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }
}
