package org.hatask.benchmarks.calls;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.hatask.TaskException;
import org.hatask.TaskOutcome;

/**
 * The result of a peak: calls of half a second arrive at seven eighths of the capacity, and their rate doubles for a while. A call does
 * not wait for earlier calls.
 *
 * @param goodputPercent the calls that succeeded during the peak, relative to the capacity
 * @param recoverySeconds the time from the end of the peak to the start of the last call that failed
 * @param notRun how many calls were refused
 * @param otherFailures how many calls failed in another way, such as a timeout
 */
record Overload(double goodputPercent, double recoverySeconds, double notRun, double otherFailures) {

    /** The value of {@code ha.executor.threads}. The default would need thousands of calling threads for an overload. */
    static final int THREADS = 16;

    private static final int CALL_MILLIS = 500;
    private static final int SECONDS_BEFORE = 3;
    private static final int SECONDS_AFTER = 15;
    private static final double USUAL_LOAD = 7.0 / 8;

    private enum Result {
        SUCCEEDED,
        NOT_RUN,
        FAILED
    }

    private record Call(long start, long end, Result result) {}

    /** @param onMaster whether only the master executes the calls */
    static Overload measure(CallContender.Caller caller, ExecutorService threads, boolean onMaster, int peakSeconds)
            throws Exception {
        double capacity = (onMaster ? 1 : ProcessGroup.SERVERS) * THREADS * 1000.0 / CALL_MILLIS;
        long usualGap = (long) (1e9 / (USUAL_LOAD * capacity));
        long due = System.nanoTime();
        long peakStart = due + TimeUnit.SECONDS.toNanos(SECONDS_BEFORE);
        long peakEnd = peakStart + TimeUnit.SECONDS.toNanos(peakSeconds);
        List<Future<Call>> running = new ArrayList<>();
        while (due - peakEnd < TimeUnit.SECONDS.toNanos(SECONDS_AFTER)) {
            LockSupport.parkNanos(due - System.nanoTime());
            running.add(threads.submit(() -> call(caller, onMaster)));
            due += isBetween(due, peakStart, peakEnd) ? usualGap / 2 : usualGap;
        }
        List<Call> calls = new ArrayList<>();
        for (Future<Call> one : running) {
            calls.add(one.get());
        }
        long good = with(Result.SUCCEEDED, calls)
                .filter(call -> isBetween(call.end(), peakStart, peakEnd))
                .count();
        long recoveryNanos = calls.stream()
                .filter(call -> call.result() != Result.SUCCEEDED)
                .mapToLong(call -> call.start() - peakEnd)
                .reduce(0, Math::max);
        return new Overload(
                100 * good / (capacity * peakSeconds),
                recoveryNanos / 1e9,
                with(Result.NOT_RUN, calls).count(),
                with(Result.FAILED, calls).count());
    }

    private static Call call(CallContender.Caller caller, boolean onMaster) {
        long start = System.nanoTime();
        Result result = Result.SUCCEEDED;
        try {
            caller.callWithTimeout(onMaster, CALL_MILLIS);
        } catch (TaskException e) {
            result = e.outcome() == TaskOutcome.NOT_RUN ? Result.NOT_RUN : Result.FAILED;
        }
        return new Call(start, System.nanoTime(), result);
    }

    private static Stream<Call> with(Result result, List<Call> calls) {
        return calls.stream().filter(call -> call.result() == result);
    }

    private static boolean isBetween(long time, long start, long end) {
        return time - start >= 0 && time - end < 0;
    }

    @Override
    public String toString() {
        return goodputPercent + " " + recoverySeconds + " " + notRun + " " + otherFailures;
    }

    static Overload parse(String text) {
        double[] parts =
                Stream.of(text.split(" ")).mapToDouble(Double::parseDouble).toArray();
        return new Overload(parts[0], parts[1], parts[2], parts[3]);
    }
}
