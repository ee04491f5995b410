package org.hatask.benchmarks.calls;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import org.HdrHistogram.Histogram;

/** Generates load from several threads. Each thread makes its next call after the previous call has returned. */
final class LoadGenerator implements AutoCloseable {

    private static final Duration MAX_LATENCY = Duration.ofMinutes(10);

    /** The number of threads that make short calls at a fixed rate. */
    private static final int PACED_CALLERS = 8;

    /** The time for the background load to start before short calls are measured. */
    private static final int LEAD_MILLIS = 500;

    private final CallContender.Caller caller;
    private final ExecutorService threads = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "caller");
        thread.setDaemon(true);
        return thread;
    });

    LoadGenerator(CallContender.Caller caller) {
        this.caller = caller;
    }

    /**
     * The result of one measurement.
     *
     * @param calls the number of completed calls
     * @param p50Nanos the median latency
     * @param p99Nanos the 99th percentile of the latency
     * @param p999Nanos the 99.9th percentile of the latency
     */
    record Measurement(long calls, double perSecond, long p50Nanos, long p99Nanos, long p999Nanos) {

        private static Measurement of(Histogram times, long nanos) {
            return new Measurement(
                    times.getTotalCount(),
                    times.getTotalCount() / (nanos / 1e9),
                    times.getValueAtPercentile(50),
                    times.getValueAtPercentile(99),
                    times.getValueAtPercentile(99.9));
        }

        @Override
        public String toString() {
            return calls + " " + perSecond + " " + p50Nanos + " " + p99Nanos + " " + p999Nanos;
        }

        static Measurement parse(String text) {
            String[] parts = text.split(" ");
            return new Measurement(
                    Long.parseLong(parts[0]),
                    Double.parseDouble(parts[1]),
                    Long.parseLong(parts[2]),
                    Long.parseLong(parts[3]),
                    Long.parseLong(parts[4]));
        }
    }

    /** Measures calls at the maximum rate. Fails if a call fails or returns a wrong result. */
    Measurement run(int callers, int bytes, int millis) throws Exception {
        String text = "x".repeat(bytes);
        long start = System.nanoTime();
        long end = start + millis * 1_000_000L;
        List<Future<Histogram>> running = new ArrayList<>();
        for (int i = 0; i < callers; i++) {
            int number = i;
            running.add(threads.submit(() -> call(text, number, end)));
        }
        Histogram all = newHistogram();
        for (Future<Histogram> one : running) {
            all.add(one.get());
        }
        return Measurement.of(all, System.nanoTime() - start);
    }

    private Histogram call(String text, int number, long end) throws Exception {
        String expected = CallContender.execute(text, number);
        Histogram times = newHistogram();
        long before = System.nanoTime();
        while (before - end < 0) {
            String answer = caller.work(text, number);
            long after = System.nanoTime();
            if (!expected.equals(answer)) {
                throw new IllegalStateException("A call returned a wrong result");
            }
            times.recordValue(after - before);
            before = after;
        }
        return times;
    }

    /**
     * A workload of short calls at a fixed rate, with long and large calls in the background.
     *
     * @param millis how long the short calls are measured
     * @param perSecond the total rate of short calls from {@link #PACED_CALLERS} threads
     * @param longCallers the number of threads that make long calls
     * @param longMillis the duration of a long call
     * @param largePerSecond the rate of large calls, from one thread
     * @param largeBytes the size of the argument and of the result of a large call
     */
    record Mix(int millis, int perSecond, int longCallers, int longMillis, int largePerSecond, int largeBytes) {

        @Override
        public String toString() {
            return millis + " " + perSecond + " " + longCallers + " " + longMillis + " " + largePerSecond + " "
                    + largeBytes;
        }

        static Mix of(int... numbers) {
            return new Mix(numbers[0], numbers[1], numbers[2], numbers[3], numbers[4], numbers[5]);
        }
    }

    /** Measures the latency of the short calls. Fails if a call fails or returns a wrong result. */
    Measurement runMixed(Mix mix) throws Exception {
        long start = System.nanoTime();
        long measured = start + LEAD_MILLIS * 1_000_000L;
        long end = measured + mix.millis() * 1_000_000L;
        List<Future<?>> background = new ArrayList<>();
        for (int i = 0; i < mix.longCallers(); i++) {
            background.add(threads.submit(() -> {
                while (System.nanoTime() - end < 0) {
                    caller.longCall(mix.longMillis());
                }
                return null;
            }));
        }
        if (mix.largePerSecond() > 0) {
            background.add(threads.submit(
                    () -> callAtFixedRate("x".repeat(mix.largeBytes()), 0, start, mix.largePerSecond(), end)));
        }
        List<Future<Histogram>> running = new ArrayList<>();
        for (int i = 0; i < PACED_CALLERS; i++) {
            int number = i;
            // Stagger the threads.
            long first = measured + i * 1_000_000_000L / mix.perSecond();
            running.add(threads.submit(
                    () -> callAtFixedRate("short", number, first, (double) mix.perSecond() / PACED_CALLERS, end)));
        }
        Histogram all = newHistogram();
        for (Future<Histogram> one : running) {
            all.add(one.get());
        }
        for (Future<?> one : background) {
            one.get();
        }
        return Measurement.of(all, end - measured);
    }

    /** Makes calls at a fixed rate. If a slow call delays the next call, the delay counts as latency of the next call. */
    private Histogram callAtFixedRate(String text, int number, long first, double perSecond, long end)
            throws Exception {
        String expected = CallContender.execute(text, number);
        long interval = (long) (1e9 / perSecond);
        Histogram times = newHistogram();
        for (long due = first; due - end < 0; due += interval) {
            boolean late = System.nanoTime() - due > 0;
            while (System.nanoTime() - due < 0) {
                LockSupport.parkNanos(due - System.nanoTime());
            }
            long before = late ? due : System.nanoTime();
            String answer = caller.work(text, number);
            if (!expected.equals(answer)) {
                throw new IllegalStateException("A call returned a wrong result");
            }
            times.recordValue(System.nanoTime() - before);
        }
        return times;
    }

    Overload runOverload(boolean onMaster, int peakSeconds) throws Exception {
        return Overload.measure(caller, threads, onMaster, peakSeconds);
    }

    /** Makes concurrent long calls, retries each until it succeeds, and returns their start times. */
    String runLongCalls(int calls, int millis) throws Exception {
        List<Future<String>> running = new ArrayList<>();
        for (int i = 0; i < calls; i++) {
            running.add(threads.submit(() -> {
                while (true) {
                    try {
                        return caller.longCall(millis);
                    } catch (Exception e) {
                        // Retry, as an application would.
                    }
                }
            }));
        }
        List<String> began = new ArrayList<>();
        for (Future<String> one : running) {
            began.add(one.get());
        }
        return String.join(" ", began);
    }

    /** Records when calls complete. Failed calls are counted and do not stop the measurement. */
    CompletionTimeline watch(int callers, int bytes, int millis) throws Exception {
        String text = "x".repeat(bytes);
        return watch(callers, millis, number -> callSucceeds(text, number));
    }

    /** Records when calls to the master complete, while background callers keep all servers busy with short calls. */
    CompletionTimeline watchMaster(int callers, int backgroundCallers, int millis) throws Exception {
        Future<?> background = threads.submit(() -> watch(backgroundCallers, 10, millis));
        CompletionTimeline timeline = watch(callers, millis, number -> master() >= 0);
        background.get();
        return timeline;
    }

    /** Returns the index of the master, or -1 if the call fails. */
    int master() {
        try {
            return caller.master();
        } catch (Exception e) {
            return -1;
        }
    }

    private CompletionTimeline watch(int callers, int millis, IntPredicate call) throws Exception {
        long start = System.nanoTime();
        long end = start + millis * 1_000_000L;
        CompletionTimeline timeline = new CompletionTimeline(start, millis);
        List<Future<?>> running = new ArrayList<>();
        for (int i = 0; i < callers; i++) {
            int number = i;
            running.add(threads.submit(() -> watch(() -> call.test(number), end, timeline)));
        }
        for (Future<?> one : running) {
            one.get();
        }
        return timeline;
    }

    private static void watch(BooleanSupplier call, long end, CompletionTimeline timeline) {
        long before = System.nanoTime();
        while (before - end < 0) {
            boolean answered = call.getAsBoolean();
            long after = System.nanoTime();
            if (answered) {
                timeline.ended(before, after);
            } else {
                timeline.failed();
            }
            before = after;
        }
    }

    private boolean callSucceeds(String text, int number) {
        try {
            return CallContender.execute(text, number).equals(caller.work(text, number));
        } catch (Exception e) {
            return false;
        }
    }

    /** Allocates the full range at once, because resizing would distort the measurement. */
    private static Histogram newHistogram() {
        return new Histogram(MAX_LATENCY.toNanos(), 2);
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
