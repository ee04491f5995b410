package org.hatask.benchmarks.overload;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.hatask.HaTaskTimeoutException;
import org.hatask.TaskException;
import org.hatask.TaskOutcome;
import org.hatask.benchmarks.overload.Load.Arrival;
import org.hatask.support.Polling;

/**
 * Makes the calls of a load once. Each call has its own platform thread, which starts before the run and sleeps until the planned time.
 * A single generating thread, or the carrier of virtual threads, would fall behind on a crowded processor, and so would lower the load.
 */
final class Run {

    /** The default of Tomcat, which limits a method without the annotation. */
    private static final int REQUEST_THREADS = 200;

    private enum Outcome {
        SUCCESS,
        REFUSED,
        TIMEOUT,
        OTHER_FAILURE,
        UNFINISHED
    }

    private final Load load;
    private final Tasks tasks;
    private final boolean plain;
    private final long peakEnd;
    private final List<Call> calls = new ArrayList<>();
    private final CompletableFuture<Long> start = new CompletableFuture<>();
    private final CompletableFuture<Boolean> finished = new CompletableFuture<>();
    private final Semaphore requestThreads = new Semaphore(REQUEST_THREADS, true);
    private final Set<Class<?>> reportedFailures = ConcurrentHashMap.newKeySet();

    /** Starts the threads. The calls go to the bean, or to an object without a proxy if they are {@code plain}. */
    Run(Load load, Tasks bean, boolean plain, int peakSeconds, long seed) {
        this.load = load;
        this.tasks = plain ? new Tasks() : bean;
        this.plain = plain;
        this.peakEnd = Load.PEAK_START + peakSeconds * Load.SECOND;
        load.arrivals(peakEnd, seed).forEach(arrival -> calls.add(new Call(arrival)));
        calls.forEach(call -> call.thread.start());
    }

    /** Makes the calls from the given {@link System#nanoTime} on, and then ends the work that is left. */
    Score play(long startNanos, long costNanos) throws InterruptedException {
        start.complete(startNanos);
        long end = peakEnd + load.timeAfterPeak() + (Math.min(load.timeoutMillis, 3000) + 200) * Load.MILLISECOND;
        for (Call call : calls) {
            boolean _ = call.made.await(end - now(), TimeUnit.NANOSECONDS);
        }
        Tasks.abandoned = true;
        finished.complete(true);
        for (Call call : calls) {
            call.thread.interrupt();
        }
        for (Call call : calls) {
            call.thread.join();
        }
        // Some methods outlive their callers.
        Polling.pause(Duration.ofMillis(300));
        Tasks.abandoned = false;
        return score(costNanos);
    }

    private long now() {
        return System.nanoTime() - start.join();
    }

    private Score score(long costNanos) {
        boolean healthy = load.kind == Load.Kind.HEALTHY;
        // An overloaded node is judged by what it finishes during the peak, and a healthy one by the calls that arrive
        // then.
        List<Call> successes = calls.stream()
                .filter(call -> call.outcome == Outcome.SUCCESS && inPeak(healthy ? call.arrival.time() : call.ended))
                .toList();
        long[] latencies = successes.stream()
                .filter(call -> load != Load.MIXED || call.arrival.millis() == load.millis)
                .mapToLong(call -> call.ended - call.arrival.time())
                .toArray();
        long[] lateStarts = calls.stream()
                .mapToLong(call -> call.started - call.arrival.time())
                .toArray();
        return new Score(
                successes.size(),
                healthy ? possibleSuccesses() : idealSuccesses(costNanos),
                count(Outcome.REFUSED),
                count(Outcome.TIMEOUT),
                count(Outcome.OTHER_FAILURE),
                count(Outcome.UNFINISHED),
                recoveryMillis(),
                quantileMillis(latencies, 0.5),
                quantileMillis(latencies, 1),
                quantileMillis(lateStarts, 0.99));
    }

    private boolean inPeak(long time) {
        return time >= Load.PEAK_START && time < peakEnd;
    }

    private long count(Outcome outcome) {
        return calls.stream().filter(call -> call.outcome == outcome).count();
    }

    private long possibleSuccesses() {
        return calls.stream()
                .filter(call -> inPeak(call.arrival.time()) && call.arrival.millis() < load.timeoutMillis)
                .count();
    }

    /** Counts the calls that a node finishes during the peak if it wastes no work, and never rests while a call waits. */
    private long idealSuccesses(long costNanos) {
        PriorityQueue<Long> busyUntil = new PriorityQueue<>();
        long finished = 0;
        for (Call call : calls) {
            long free = busyUntil.size() < load.servers ? 0 : busyUntil.remove();
            long end = Math.max(free, call.arrival.time()) + call.arrival.millis() * Load.MILLISECOND + costNanos;
            busyUntil.add(end);
            finished += inPeak(end) ? 1 : 0;
        }
        return finished;
    }

    private long recoveryMillis() {
        if (calls.getLast().outcome != Outcome.SUCCESS) {
            return Score.NEVER;
        }
        long lastFailure = calls.stream()
                .filter(call -> call.outcome != Outcome.SUCCESS)
                .mapToLong(call -> call.arrival.time())
                .max()
                .orElse(0);
        return Math.max(0, lastFailure - peakEnd) / Load.MILLISECOND;
    }

    private static long quantileMillis(long[] nanos, double quantile) {
        long[] sorted = LongStream.of(nanos).sorted().toArray();
        return sorted.length == 0 ? 0 : sorted[(int) (quantile * (sorted.length - 1))] / Load.MILLISECOND;
    }

    /** Only the call's thread writes the fields, and the run reads them after that thread has ended. */
    private final class Call {

        private final Arrival arrival;
        private final Thread thread = Thread.ofPlatform().daemon().unstarted(this::make);
        private final CountDownLatch made = new CountDownLatch(1);
        private Outcome outcome = Outcome.UNFINISHED;
        private long started;
        private long ended;

        Call(Arrival arrival) {
            this.arrival = arrival;
        }

        private void make() {
            Polling.pause(Duration.ofNanos(start.join() + arrival.time() - System.nanoTime()));
            started = now();
            Outcome result;
            try {
                callTask();
                // With retry, each attempt gets the full timeout.
                boolean retries = load == Load.KILL_20MS && !plain;
                boolean late = now() - arrival.time() > load.timeoutMillis * Load.MILLISECOND;
                result = late && !retries ? Outcome.TIMEOUT : Outcome.SUCCESS;
            } catch (ExecutionException e) {
                result = classify(e.getCause() == null ? e : e.getCause());
            } catch (InterruptedException | RuntimeException | OutOfMemoryError e) {
                result = classify(e);
            }
            ended = now();
            outcome = Tasks.abandoned ? Outcome.UNFINISHED : result;
            made.countDown();
            // The end of a thread takes CPU time that a server, which reuses its threads, would not spend.
            finished.join();
        }

        private void callTask() throws InterruptedException, ExecutionException {
            if (plain) {
                requestThreads.acquire();
            }
            try {
                Tasks.call(tasks, load, arrival.millis());
            } finally {
                if (plain) {
                    requestThreads.release();
                }
            }
        }

        private Outcome classify(Throwable failure) {
            if (failure instanceof TaskException e && e.outcome() == TaskOutcome.NOT_RUN) {
                return Outcome.REFUSED;
            }
            if (failure instanceof HaTaskTimeoutException) {
                return Outcome.TIMEOUT;
            }
            if (!Tasks.abandoned && reportedFailures.add(failure.getClass())) {
                System.err.println(load.title() + ": " + failure);
            }
            return Outcome.OTHER_FAILURE;
        }
    }
}
