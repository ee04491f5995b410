package org.hatask.benchmarks.durable;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Records when each task was submitted and started, and how often it ran. All processes of a deployment map the same file into memory,
 * so a record needs no message and survives a killed process. Times are values of {@link System#nanoTime}, which has the same origin in all
 * processes on Linux. Tasks are numbered from 0. Thread-safe.
 */
final class TaskLog {

    private static final VarHandle LONG = MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.nativeOrder());

    /** The file is sparse, so only the used part takes space. */
    private static final int FILE_BYTES = 1 << 30;

    // The offsets in the header.
    private static final int SUBMITTED = 0;
    private static final int STARTED = 64;
    private static final int TASK_MILLIS = 128;
    private static final int TENANTS = 136;
    private static final int CLAIMS = 192;
    private static final int HEADER_BYTES = 256;

    // The offsets in the record of a task.
    private static final int SUBMITTED_NANOS = 0;
    private static final int STARTED_NANOS = 8;
    private static final int WORKER = 16;
    private static final int RUNS = 24;
    private static final int RECORD_BYTES = 32;

    private static final Duration PROGRESS_TIMEOUT = Duration.ofMinutes(1);

    private final ByteBuffer memory;

    TaskLog(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            memory = channel.map(FileChannel.MapMode.READ_WRITE, 0, FILE_BYTES);
        }
    }

    /** Records a submission that is about to be made, and returns the argument for the task. */
    String recordSubmission() {
        long task = (long) LONG.getAndAdd(memory, SUBMITTED, 1L);
        LONG.setVolatile(memory, offset(task, SUBMITTED_NANOS), System.nanoTime());
        return task + " an order of a hundred shares, for one desk";
    }

    static long taskOf(String argument) {
        return Long.parseLong(argument, 0, argument.indexOf(' '), 10);
    }

    /** Records a start, and returns for how many milliseconds the task must sleep. A repeated run does not sleep. */
    long recordStart(String argument, int worker) {
        long task = taskOf(argument);
        long millis = get(TASK_MILLIS);
        LONG.setVolatile(memory, offset(task, STARTED_NANOS), System.nanoTime());
        LONG.setVolatile(memory, offset(task, WORKER), (long) worker);
        if ((long) LONG.getAndAdd(memory, offset(task, RUNS), 1L) > 0) {
            return 0;
        }
        LONG.getAndAdd(memory, STARTED, 1L);
        return millis;
    }

    /** Sets the duration of the tasks that start from now on. */
    void setTaskMillis(long millis) {
        LONG.setVolatile(memory, TASK_MILLIS, millis);
    }

    /** Sets the number of tenants that submit in turn, before the nodes start. */
    void setTenants(int tenants) {
        LONG.setVolatile(memory, TENANTS, (long) tenants);
    }

    long tenants() {
        return get(TENANTS);
    }

    void recordClaim() {
        LONG.getAndAdd(memory, CLAIMS, 1L);
    }

    /** Returns the claims of the nodes of HA Task that both submit and execute. */
    long claims() {
        return get(CLAIMS);
    }

    /** Returns the number of submitted tasks, which is also the number of the next task. */
    long submitted() {
        return get(SUBMITTED);
    }

    /** Returns the number of tasks that have started at least once. */
    long started() {
        return get(STARTED);
    }

    long submittedNanos(long task) {
        return get(offset(task, SUBMITTED_NANOS));
    }

    /** Returns the time of the latest start. */
    long startedNanos(long task) {
        return get(offset(task, STARTED_NANOS));
    }

    /** Returns the worker of the latest start. */
    int worker(long task) {
        return (int) get(offset(task, WORKER));
    }

    long runs(long task) {
        return get(offset(task, RUNS));
    }

    /** Waits until all submitted tasks have started. Fails if no task starts for a minute. */
    void awaitStarts() throws InterruptedException {
        while (started() < submitted()) {
            long started = started();
            await("the start of a task", () -> started() > started || started() == submitted());
        }
    }

    /** Polls until a condition holds. Fails after a minute. */
    static void await(String event, BooleanSupplier condition) throws InterruptedException {
        await(event, 5, condition);
    }

    static void await(String event, long pollMillis, BooleanSupplier condition) throws InterruptedException {
        long end = System.nanoTime() + PROGRESS_TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - end > 0) {
                throw new IllegalStateException(
                        "Gave up waiting for " + event + " after " + PROGRESS_TIMEOUT.toSeconds() + "s.");
            }
            Thread.sleep(pollMillis);
        }
    }

    private long get(int offset) {
        return (long) LONG.getVolatile(memory, offset);
    }

    private static int offset(long task, int field) {
        return Math.toIntExact(HEADER_BYTES + task * RECORD_BYTES + field);
    }
}
