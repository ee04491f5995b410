package org.hatask.benchmarks.overload;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import javax.sql.DataSource;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.support.Polling;
import org.springframework.jdbc.datasource.DataSourceUtils;
import reactor.core.publisher.Mono;

/**
 * Has one task for each {@link Load}, so that no load learns from another. Like most real code, a computation and a query ignore an
 * interrupt, but a wait for a connection or for a partner does not.
 */
class Tasks {

    static final int CONNECTIONS = 10;

    private static final DataSource POOL = EmptyConnections.pool(CONNECTIONS);
    private static final byte[] NO_BYTES = new byte[0];
    private static final byte[] LARGE_ARGUMENT = new byte[512 * 1024];
    private static final int MEMORY_OF_CALL = 5 << 20;
    private static final long STEPS_PER_MILLISECOND = calibrate();

    /** Ends all work while it is set, so that a backlog does not disturb the next run. */
    static volatile boolean abandoned;

    /** Calls the task of a load, and waits for the result. */
    static long call(Tasks tasks, Load load, int millis) throws InterruptedException, ExecutionException {
        return switch (load) {
            case KILL_20MS -> tasks.kill20ms(millis);
            case KILL_500MS -> tasks.kill500ms(millis);
            case KILL_POOL -> tasks.killPool(millis);
            case BURST2 -> tasks.burst2(millis);
            case BURST5 -> tasks.burst5(millis);
            case BURST_MONO -> tasks.burstMono(millis).blockOptional().orElseThrow();
            case POOL2 -> tasks.pool2(millis);
            case FUTURE_POOL -> tasks.futurePool(millis).get();
            case WAITING -> tasks.waiting(millis);
            case SLOW_PARTNER -> tasks.slowPartner(millis);
            case HANGING -> tasks.hanging(millis);
            case MIXED -> tasks.mixed(millis);
            case LARGE -> tasks.large(millis, LARGE_ARGUMENT);
            case MEMORY -> tasks.memory(millis);
        };
    }

    /** Makes a call with the argument and the memory of a load, but without its work. */
    static void callEmpty(Tasks tasks, Load load) {
        tasks.empty(load == Load.LARGE ? LARGE_ARGUMENT : NO_BYTES, load == Load.MEMORY ? MEMORY_OF_CALL : 0);
    }

    @HaTask(timeout = "1m")
    public int empty(byte[] argument, int memory) {
        return argument.length + System.identityHashCode(new byte[memory]);
    }

    @HaTask(timeout = "1s", retry = @Retry(maxAttempts = 3))
    public long kill20ms(int millis) {
        return compute(millis);
    }

    @HaTask(timeout = "3s")
    public long kill500ms(int millis) {
        return compute(millis);
    }

    @HaTask(timeout = "1s")
    public long killPool(int millis) throws InterruptedException {
        return query(millis);
    }

    @HaTask(timeout = "1s")
    public long burst2(int millis) {
        return compute(millis);
    }

    @HaTask(timeout = "1s")
    public long burst5(int millis) {
        return compute(millis);
    }

    @HaTask(timeout = "1s")
    public Mono<Long> burstMono(int millis) {
        return Mono.fromCallable(() -> compute(millis));
    }

    @HaTask(timeout = "1s")
    public long pool2(int millis) throws InterruptedException {
        return query(millis);
    }

    @HaTask(timeout = "1s")
    public CompletableFuture<Long> futurePool(int millis) {
        CompletableFuture<Long> result = new CompletableFuture<>();
        Thread.startVirtualThread(() -> {
            try {
                result.complete(query(millis));
            } catch (InterruptedException e) {
                result.completeExceptionally(e);
            }
        });
        return result;
    }

    @HaTask(timeout = "3s")
    public long waiting(int millis) throws InterruptedException {
        return askPartner(millis);
    }

    @HaTask(timeout = "1s")
    public long slowPartner(int millis) throws InterruptedException {
        return askPartner(millis);
    }

    @HaTask(timeout = "1s")
    public long hanging(int millis) throws InterruptedException {
        return askPartner(millis);
    }

    @HaTask
    public long mixed(int millis) {
        return compute(millis);
    }

    @HaTask(timeout = "1s")
    public long large(int millis, byte[] argument) {
        return compute(millis) + argument[argument.length - 1];
    }

    @HaTask
    public long memory(int millis) {
        byte[] memory = new byte[MEMORY_OF_CALL];
        return memory[Math.floorMod(compute(millis), memory.length)];
    }

    private static long askPartner(int millis) throws InterruptedException {
        Thread.sleep(millis);
        return millis;
    }

    private static long query(int millis) throws InterruptedException {
        Connection connection = connect();
        try {
            long end = System.nanoTime() + millis * Load.MILLISECOND;
            boolean interrupted = false;
            while (!abandoned && end - System.nanoTime() > 0) {
                Polling.pause(Duration.ofNanos(end - System.nanoTime()));
                interrupted |= Thread.interrupted();
            }
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
            return millis;
        } finally {
            DataSourceUtils.releaseConnection(connection, null);
        }
    }

    private static Connection connect() throws InterruptedException {
        try {
            return POOL.getConnection();
        } catch (SQLException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException("The wait for a connection was interrupted");
            }
            throw new IllegalStateException(e);
        }
    }

    /** Does a fixed amount of work, which takes longer on a shared processor. */
    private static long compute(int millis) {
        long value = 1;
        for (int i = 0; i < millis && !abandoned; i++) {
            value = scramble(value, STEPS_PER_MILLISECOND);
        }
        return value;
    }

    private static long scramble(long seed, long steps) {
        long value = seed;
        for (long i = 0; i < steps; i++) {
            value = (value ^ (value >>> 29)) * 0x9E3779B97F4A7C15L + 1;
        }
        return value;
    }

    /** Takes the median of several samples, because the first ones run before the compilation. */
    private static long calibrate() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long steps = 500_000;
        long[] samples = new long[200];
        long value = 1;
        for (int i = 0; i < samples.length; i++) {
            long before = threads.getCurrentThreadCpuTime();
            value = scramble(value, steps);
            // Using the value keeps the compiler from removing the work.
            samples[i] = threads.getCurrentThreadCpuTime() - before + (value & 1);
        }
        Arrays.sort(samples);
        return steps * Load.MILLISECOND / samples[samples.length / 2];
    }
}
